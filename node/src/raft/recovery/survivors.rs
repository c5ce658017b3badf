//! Executes a recovery from the loss of a city on this node.
//!
//! Two operators approve the same plan on every survivor. Before it executes the plan, each
//! survivor checks that:
//!
//! - no node in the lost city responds
//! - its own city may recover
//! - its log matches the plan
//!
//! It then closes its storage, copies it, and restarts in the next recovery epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use registry_core::fitness::Fitness;
use registry_core::sealed_override::{OVERRIDE_FORMAT, verify_override};
use registry_core::signed::PeerAuthority;
use registry_ledger::Topology;
use registry_proto::peer::HelloReply;
use registry_proto::registry::{
    ApproveRecoveryReply, Evidence, OverrideStatement, RecoveryPlan, RecoveryRehearsal,
    SignedDocument,
};
use registry_proto::storage::RecordRecovery;
use registry_proto::storage::log_command::Command;
use sha2::{Digest as _, Sha256};
use tokio::sync::watch;

use super::choice::Choosers;
use crate::config::MemberConfig;
use crate::raft::consensus::Consensus;
use crate::raft::membership::hello::{self, HelloError};
use crate::raft::peers::network::epoch_of;
use crate::raft::recovery::epochs;
use crate::raft::recovery::plan;
use crate::raft::recovery::plan::{
    RecoveryError, accepts_all_risks, check_cities, check_right, check_signers, check_survivors,
    check_whole, decode_plan,
};
use crate::storage::LogEnd;
use crate::storage::recovery::epoch::{EpochId, RecoveryEpochRecord, Standing};
use crate::storage::scrub::Damage;

/// A node that does not respond within this time counts as down.
const PROBE_TIMEOUT: Duration = Duration::from_millis(1_500);
/// Maximum number of recovery plans whose approvals this node remembers.
const PLANS: usize = 16;
const INTERVAL: Duration = Duration::from_millis(200);

/// A node's response to a hello request.
enum ProbeResult {
    Hello(Box<HelloReply>),
    /// The node is in an earlier recovery epoch, so it does not know of the recovery that began
    /// this node's epoch.
    OfEarlierEpoch,
    /// The node rejected the request for another reason.
    Refused,
}

/// The operators that approved each plan on this node, by plan hash.
#[derive(Default)]
struct Approvals {
    by_plan: Mutex<BTreeMap<[u8; 32], BTreeSet<String>>>,
}

/// The in-memory state of a recovery.
#[derive(Default)]
pub(in crate::raft) struct Recovering {
    approvals: Approvals,
    pub(super) choosers: Mutex<Choosers>,
    /// The recovery or wipe that was requested, if any. It runs once the storage is closed.
    asked: watch::Sender<Option<Closed>>,
}

/// An action that runs while the storage is closed.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Closed {
    /// Begin the next recovery epoch.
    Recover(Box<RecoveryEpochRecord>),
    /// Delete the node's data and exit.
    Wipe,
    /// Start again without the data, to be refilled.
    Repair(Damage),
    /// Replace the damaged data with the copy from a peer.
    Refilled,
    /// Start again, because operators have chosen this node's stopped ledger.
    Chosen,
}

impl Consensus {
    /// Signals the process to close the storage for `action`, unless another action was requested.
    pub(in crate::raft) fn close_for(&self, action: Closed) {
        self.inner.recovering.asked.send_modify(|asked| {
            asked.get_or_insert(action);
        });
    }

    /// Returns the position at which this node's log ends.
    pub(crate) fn log_end(&self) -> LogEnd {
        self.inner.log.last()
    }

    /// Returns this node's record of the entries that each member acknowledged in the current
    /// recovery epoch.
    pub(crate) fn evidence(&self) -> Evidence {
        self.inner.durability.evidence()
    }

    /// Returns the recovery that began this epoch, if this node was one of its survivors. Returns
    /// `None` in epoch 0, or if the node joined later.
    pub(crate) fn survived(&self) -> Option<Arc<RecoveryEpochRecord>> {
        let own = self.inner.config.node.id;
        self.directory().epochs().own().filter(|begun| begun.names(own))
    }

    /// Returns the id of this node's recovery epoch.
    pub(crate) fn epoch_id(&self) -> EpochId {
        self.directory().epochs().own_id()
    }

    /// Returns the newer recovery epoch that other nodes have begun, if any.
    pub(crate) fn later(&self) -> Option<Arc<RecoveryEpochRecord>> {
        self.directory().epochs().later()
    }

    /// Returns the names of the nodes in `city` that respond, even if only with a rejection. Nodes
    /// that are in an earlier recovery epoch, or know that a recovery has excluded them, are left
    /// out.
    pub(crate) async fn answering_in(&self, city: &str) -> Vec<String> {
        let members = self.directory().present().into_iter().filter(|member| member.city == city);
        let asked = members.map(async |member| match self.probe_member(&member).await? {
            ProbeResult::Hello(hello) => (hello.later_epoch == 0).then_some(member.name),
            ProbeResult::OfEarlierEpoch => None,
            ProbeResult::Refused => Some(member.name),
        });
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Returns the names of responding voters that have a log, are outside the lost city and are
    /// missing from the plan.
    ///
    /// A plan that loses nothing may omit a voter that reports itself as sick, or that has come back
    /// only after another survivor began the plan. Its survivors have every acknowledged entry, and
    /// no quorum can form without them. A plan with a possible loss has neither guarantee.
    async fn left_out(&self, topology: &Topology, plan: &RecoveryPlan) -> Vec<String> {
        let voters = plan::voters(topology);
        let is_begun = self.later().is_some_and(|begun| begun.plan == *plan);
        let is_left_out = |member: &MemberConfig| {
            let votes = voters.contains(&member.id);
            let survives = plan.survivors.iter().any(|of| of.node_id == member.id);
            votes && !survives && member.city != plan.lost_city
        };
        let members = self.directory().present().into_iter().filter(is_left_out);
        let asked = members.map(async |member| match self.probe_member(&member).await? {
            ProbeResult::Hello(hello) => {
                let is_sick = Fitness::from_alarms(&hello.alarm_codes).sickness().is_some();
                let may_be_omitted = (is_sick || is_begun) && !plan.with_possible_loss;
                (hello.has_log && !may_be_omitted).then_some(member.name)
            }
            ProbeResult::OfEarlierEpoch | ProbeResult::Refused => None,
        });
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Sends a hello request to a member. Returns `None` if it does not respond.
    async fn probe_member(&self, member: &MemberConfig) -> Option<ProbeResult> {
        let refused = match hello::probe(&self.inner.peers, member.id, false, PROBE_TIMEOUT).await {
            Ok(hello) => return Some(ProbeResult::Hello(Box::new(hello))),
            Err(HelloError::Nowhere | HelloError::Unreachable(_)) => return None,
            Err(HelloError::Refused(refused)) => refused,
        };
        let its_epoch = epoch_of(&refused).and_then(|epoch| epoch.parse::<EpochId>().ok());
        let own = self.directory().recovery_epoch();
        let is_earlier = its_epoch.is_some_and(|its| its.number < own);
        Some(if is_earlier { ProbeResult::OfEarlierEpoch } else { ProbeResult::Refused })
    }

    /// Records an operator's approval of a plan.
    pub(crate) async fn approve_recovery(
        &self,
        bytes: &[u8],
        actor: String,
    ) -> Result<ApproveRecoveryReply, RecoveryError> {
        let (plan, sha256) = decode_plan(bytes)?;
        self.check_plan(&plan)?;
        let by_plan = &self.inner.recovering.approvals.by_plan;
        // Skip the dry run of the recovery if this operator has already approved the plan. The
        // first operator's command repeats its approval while it waits for the second operator.
        let is_repeated = by_plan.lock().get(&sha256).is_some_and(|people| people.contains(&actor));
        if !is_repeated {
            self.check_no_obstacles().await?;
        }
        let mut by_plan = by_plan.lock();
        if by_plan.len() >= PLANS && !by_plan.contains_key(&sha256) {
            by_plan.pop_first();
        }
        let approved_by = by_plan.entry(sha256).or_default();
        tracing::warn!(actor, lost_city = plan.lost_city, "an operator approved a recovery plan");
        approved_by.insert(actor);
        let approved_by = approved_by.iter().cloned().collect();
        Ok(ApproveRecoveryReply { plan_sha256: sha256.to_vec().into(), approved_by, is_repeated })
    }

    /// Runs the checks of [`Self::recover`], except that the plan needs no approvals yet.
    pub(crate) async fn rehearse_recovery(
        &self,
        rehearsal: &RecoveryRehearsal,
    ) -> Result<(), RecoveryError> {
        let (plan, _) = decode_plan(&rehearsal.plan)?;
        let RecoveryRehearsal { override_secret_sha256, override_statements, .. } = rehearsal;
        self.check_recovery(&plan, override_secret_sha256, override_statements).await
    }

    /// Checks the plan, the city's right to recover, the other nodes and this node's disk.
    async fn check_recovery(
        &self,
        plan: &RecoveryPlan,
        secret_sha256: &[u8],
        statements: &[SignedDocument],
    ) -> Result<(), RecoveryError> {
        let topology = self.check_plan(plan)?;
        check_right(&topology, plan, secret_sha256)?;
        if plan.with_override {
            self.check_sealed(&topology, secret_sha256, statements)?;
        }
        let (answering, left_out, own_disk) = futures::join!(
            self.answering_in(&plan.lost_city),
            self.left_out(&topology, plan),
            self.check_no_obstacles()
        );
        if !answering.is_empty() {
            let (lost, answering) = (plan.lost_city.clone(), answering.join(", "));
            return Err(RecoveryError::Answering { lost, answering });
        }
        if !left_out.is_empty() {
            return Err(RecoveryError::LeftOut(left_out.join(", ")));
        }
        own_disk
    }

    /// Runs all checks on the plan, then signals the process to begin the recovery.
    pub(crate) async fn recover(
        &self,
        bytes: &[u8],
        secret: &[u8],
        statements: &[SignedDocument],
    ) -> Result<(), RecoveryError> {
        let (plan, sha256) = decode_plan(bytes)?;
        self.check_recovery(&plan, &Sha256::digest(secret), statements).await?;
        let approved_by: Vec<String> = {
            let by_plan = self.inner.recovering.approvals.by_plan.lock();
            by_plan.get(&sha256).into_iter().flatten().cloned().collect()
        };
        if approved_by.len() < 2 {
            let so_far = if approved_by.is_empty() { "nobody" } else { &approved_by[0] };
            return Err(RecoveryError::Approvals(so_far.to_owned()));
        }
        let unsigned = self.statement_for(&plan, approved_by.clone());
        let document = epochs::state(&self.inner.config, &unsigned)
            .map_err(|error| RecoveryError::NotSigned(error.to_string()))?;
        let begun = RecoveryEpochRecord::of(document).map_err(RecoveryError::NotSigned)?;
        tracing::warn!(
            ?approved_by,
            lost_city = plan.lost_city,
            recovery_epoch = plan.recovery_epoch,
            "recovery begins: closing the storage"
        );
        self.inner.recovering.asked.send_replace(Some(Closed::Recover(Box::new(begun))));
        Ok(())
    }

    /// Returns the content of the statement with which this node begins a plan.
    fn statement_for(&self, plan: &RecoveryPlan, approved_by: Vec<String>) -> RecoveryEpochRecord {
        let previous_epoch = plan.recovery_epoch.saturating_sub(1);
        let booked_through = match self.defended_standing().booked_through {
            (epoch, log_index) if epoch < previous_epoch => (epoch, log_index),
            _ => (previous_epoch, plan.last_log_index()),
        };
        let standing = Standing { booked_through, ..Default::default() };
        let evidence = match self.survived().filter(|_| self.replaces_own_plan(plan)) {
            Some(replaced) => replaced.evidence.clone(),
            None => Some(self.evidence()),
        };
        let plan = plan.clone();
        RecoveryEpochRecord { plan, approved_by, evidence, standing, ..Default::default() }
    }

    /// Returns whether `plan` is a newer plan for this node's own epoch, and may replace the plan
    /// that this node has begun. That is safe until the first plan has written to the node's log.
    fn replaces_own_plan(&self, plan: &RecoveryPlan) -> bool {
        self.survived().is_some_and(|begun| {
            plan.recovery_epoch == begun.id.number
                && plan.new_term > begun.plan.new_term
                && self.log_end().last_term < begun.plan.new_term
        })
    }

    /// Lets a damaged survivor enter the epoch of the recovery that it has missed, because only the
    /// nodes of that epoch can repair it. `log` is the end of its log, unless the log is lost.
    /// Returns whether the node must restart.
    pub(in crate::raft) fn enter_missed_epoch(&self, log: Option<LogEnd>) -> bool {
        let own = self.inner.config.node.id;
        let missed = self.directory().unfinished().filter(|begun| {
            match log {
                Some(log) => !epochs::old_epoch_continued(&begun.plan, own, &log),
                // Until the recovery is recorded, the other survivors may lack the log with which the
                // epoch begins.
                None => begun.standing.is_recorded,
            }
        });
        let Some(missed) = missed else { return false };
        let entered = self.directory().epochs().enter(&missed);
        match &entered {
            Ok(()) => tracing::warn!(epoch = missed.id.number, "joining the recovery for a repair"),
            Err(error) => tracing::error!(%error, "the recovery could not be joined"),
        }
        entered.is_ok()
    }

    async fn check_no_obstacles(&self) -> Result<(), RecoveryError> {
        let obstacles = self.recovery_obstacles().await;
        if obstacles.is_empty() {
            Ok(())
        } else {
            Err(RecoveryError::Obstacles(obstacles.join("; ")))
        }
    }

    /// Returns the statement with which this node attests that a failover override was issued.
    /// Returns `None` if the local ledger does not contain that override.
    pub(crate) fn override_statement(&self, secret_sha256: &[u8]) -> Option<OverrideStatement> {
        let (config, topology) = (&self.inner.config, self.directory().topology()?);
        let issued = topology.overrides.iter().find(|of| of.secret_sha256[..] == *secret_sha256)?;
        Some(OverrideStatement {
            format: OVERRIDE_FORMAT,
            cluster_id: config.cluster_id.clone(),
            recovery_epoch: topology.recovery_epoch,
            city: issued.city.clone(),
            secret_sha256: issued.secret_sha256.to_vec().into(),
            issued_at_ms: issued.issued_at.0,
            node_id: config.node.id,
            node_city: config.node.city.clone(),
        })
    }

    /// Checks that the override is sealed: in each main city, a node has signed a statement that
    /// its ledger contains the override.
    fn check_sealed(
        &self,
        topology: &Topology,
        secret_sha256: &[u8],
        statements: &[SignedDocument],
    ) -> Result<(), RecoveryError> {
        let not_sealed = |why: String| RecoveryError::NotSealed(why);
        let authority = PeerAuthority::from_file(&self.inner.config.tls.peer_ca);
        let authority = authority.map_err(|e| not_sealed(e.to_string()))?;
        let said =
            verify_override(statements, &authority).map_err(|e| not_sealed(e.to_string()))?;
        let OverrideStatement { node_id, node_city, .. } = said.statement.clone();
        let own = self.override_statement(secret_sha256);
        let own = own.map(|own| OverrideStatement { node_id, node_city, ..own });
        if own.as_ref() != Some(&said.statement) {
            return Err(not_sealed(
                "the nodes' signed statements about the override do not match this node's ledger"
                    .into(),
            ));
        }
        check_signers(topology, &said.signed_by)
    }

    /// Returns whether the cluster has continued without this node, so that its data is obsolete.
    pub(crate) fn may_be_wiped(&self) -> bool {
        let directory = self.directory();
        let went_another_way =
            directory.unfinished().is_some_and(|begun| self.check_own_end(&begun.plan).is_err());
        directory.superseded_by().is_some() || directory.is_retired() || went_another_way
    }

    /// Signals the process to delete its data and exit.
    pub(crate) fn wipe(&self) {
        self.inner.recovering.asked.send_replace(Some(Closed::Wipe));
    }

    /// Resolves when a recovery or a wipe needs the storage to be closed.
    pub(crate) async fn to_be_closed(&self) -> Closed {
        let mut asked = self.inner.recovering.asked.subscribe();
        loop {
            if let Some(closed) = asked.borrow_and_update().clone() {
                return closed;
            }
            if asked.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Runs the checks of a recovery plan that this node can make without contacting other nodes.
    fn check_plan(&self, plan: &RecoveryPlan) -> Result<Arc<Topology>, RecoveryError> {
        let config = &self.inner.config;
        // Inspect the unapplied entries before reading the topology, so that a cluster change that
        // is applied in between is not missed.
        let uncertain = self.uncertain();
        let topology = self.directory().topology().ok_or(RecoveryError::NotBootstrapped)?;
        if plan.cluster_id != config.cluster_id {
            let (plan, own) = (plan.cluster_id.clone(), config.cluster_id.clone());
            return Err(RecoveryError::OtherCluster { plan, own });
        }
        let own_epoch = self.directory().recovery_epoch();
        if plan.recovery_epoch != own_epoch + 1 && !self.replaces_own_plan(plan) {
            return Err(RecoveryError::Epoch { plan: plan.recovery_epoch, own: own_epoch });
        }
        check_cities(&topology, plan)?;
        if plan.lost_city == config.node.city {
            return Err(RecoveryError::OwnCity(plan.lost_city.clone()));
        }
        self.check_own_end(plan)?;
        if !uncertain.is_empty() && !accepts_all_risks(plan) {
            return Err(RecoveryError::Uncertain(uncertain.join("; ")));
        }
        check_survivors(&topology, plan)?;
        check_whole(&topology, plan, &self.inner.durability.positions())?;
        Ok(topology)
    }

    fn check_own_end(&self, plan: &RecoveryPlan) -> Result<(), RecoveryError> {
        let end = self.log_end();
        let own = self.inner.config.node.id;
        let mut own = plan.survivors.iter().filter(|survivor| survivor.node_id == own);
        if own.any(|own| own.position() == end.position() && plan.new_term > end.vote_term) {
            return Ok(());
        }
        let LogEnd { last_term, last_index, .. } = end;
        Err(RecoveryError::Outdated { last_term, last_index })
    }
}

/// Records the recovery in the ledger, once the new epoch has a leader.
pub(in crate::raft) async fn record(consensus: Consensus) {
    let Some(begun) = consensus.survived() else { return };
    let RecoveryEpochRecord { plan, approved_by, .. } = &*begun;
    let own = consensus.inner.config.node.id;
    loop {
        let recorded = consensus.directory().topology();
        if recorded.is_some_and(|topology| topology.recovery_epoch >= plan.recovery_epoch) {
            return;
        }
        if consensus.current_leader() == Some(own) {
            let record = RecordRecovery {
                recovery_epoch: plan.recovery_epoch,
                lost_city: plan.lost_city.clone(),
                survivors: plan.survivors.iter().map(|survivor| survivor.node_id).collect(),
                approved_by: approved_by.clone(),
                last_log_index: plan.last_log_index(),
                with_override: plan.with_override,
                with_possible_loss: plan.with_possible_loss,
            };
            let answer = consensus.propose_own(Command::RecordRecovery(record)).await;
            tracing::info!(?answer, "recovery recorded");
        }
        tokio::time::sleep(INTERVAL).await;
    }
}
