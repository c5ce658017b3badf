//! Recovery epochs: who is in which, and what a node does that hears of another one.
//!
//! Nodes of different epochs have nothing to say to each other but this: the one that
//! hears of a later epoch asks for the statement by which a survivor began it. Only
//! that, signed by a survivor of a plan that maker and checker approved, supersedes
//! a node; a number in a header or a file does not.
//!
//! - A survivor signs with its peer key before it closes its storage (`recovery.epoch`). No node
//!   starts on a statement without a valid signature, or on one that neither a recovery of its own
//!   nor its ledger's record bears out. A proof must be of this cluster.
//! - A superseded node stays so after a restart (`recovery.later`; `aside` in its status). If the
//!   plan names it, it waits to be finished; otherwise it may be wiped.
//! - Of two plans of one number the one went on that the ledger has recorded. Without an accepted
//!   loss any two share a survivor, and a node begins only one, so at most one can be recorded.
//! - After an accepted loss those who were missing could recover apart. So survivors refuse while
//!   a missing voter answers, and the plan names them.
//! - One survivor may have begun and gone, while the lost city came back and the old epoch went
//!   on. Its word stops nobody whose log has gone on since the plan, unless it was recorded.
//! - The signer's certificate must have been valid when it signed. While the peer authority is
//!   replaced both stay in `tls.peer_ca`, or old signatures would prove nothing.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use prost::Message as _;
use registry_core::signed::{PeerAuthority, verify};
use registry_proto::peer::EpochProofRequest;
use registry_proto::registry::{EpochStatement, Evidence, RecoveryPlan, SignedDocument};
use tokio::sync::mpsc;
use tonic::Request;

use crate::config::Config;
use crate::raft::consensus::Consensus;
use crate::security::signed::{SignError, sign};
use crate::storage::epoch::{self, Begun, EpochId, FORMAT};
use crate::storage::{LogEnd, StorageError};

/// What a statement is signed as.
const PURPOSE: &str = "recovery-epoch";
const PROOF_TIMEOUT: Duration = Duration::from_secs(2);
/// A question to the same node is retried after so long at the earliest.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// Nodes that may wait to be asked.
const QUEUE: usize = 16;

/// Why a statement proves nothing to this node.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub(in crate::raft) enum NoProof {
    /// It is not what a node signed.
    #[error("{0}")]
    NotSigned(String),
    /// It contradicts itself, or is of another cluster.
    #[error("{0}")]
    Contradiction(&'static str),
}

/// The epoch of this node, and the later one that it was told of.
pub(crate) struct Epochs {
    config: Arc<Config>,
    state: RwLock<State>,
    told: mpsc::Sender<u64>,
    /// For the one task that asks.
    to_ask: parking_lot::Mutex<Option<mpsc::Receiver<u64>>>,
}

#[derive(Default)]
struct State {
    own: Option<Arc<Begun>>,
    later: Option<Arc<Begun>>,
}

impl Epochs {
    /// As the data folder says.
    pub(in crate::raft) fn open(config: &Arc<Config>) -> anyhow::Result<Self> {
        let data = &config.node.data_dir;
        let own = epoch::read(data)?;
        if let Some(begun) = &own {
            check_own(begun, config)?;
        }
        let not_believed = |why: &dyn std::fmt::Display| {
            tracing::error!(
                %why,
                folder = %data.display(),
                "recovery.later proves nothing and is not believed; if others have gone on, \
                 this node will be told again"
            );
        };
        let later = match epoch::read_later(data) {
            Err(damaged @ StorageError::Corrupt { .. }) => {
                not_believed(&damaged);
                None
            }
            later => later?.filter(|later| is_later(later, own.as_ref())),
        };
        let later = later.filter(|later| match check(later.document.clone(), config) {
            Ok(_) => true,
            Err(why) => {
                not_believed(&why);
                false
            }
        });
        Ok(Self::new(config.clone(), own, later))
    }

    /// Of a copy, which talks to no other node: as its ledger says.
    pub(in crate::raft) fn of_copy(config: &Arc<Config>, number: u64) -> Self {
        let id = EpochId { number, ..EpochId::default() };
        let own = (number > 0).then(|| Begun { id, ..Begun::default() });
        Self::new(config.clone(), own, None)
    }

    fn new(config: Arc<Config>, own: Option<Begun>, later: Option<Begun>) -> Self {
        let (told, to_ask) = mpsc::channel(QUEUE);
        let state = State { own: own.map(Arc::new), later: later.map(Arc::new) };
        Self { config, state: state.into(), told, to_ask: Some(to_ask).into() }
    }

    /// This node's.
    pub(in crate::raft) fn own_id(&self) -> EpochId {
        self.state.read().own.as_ref().map_or_else(EpochId::default, |begun| begun.id)
    }

    /// What began this node's; none in epoch 0.
    pub(in crate::raft) fn own(&self) -> Option<Arc<Begun>> {
        self.state.read().own.clone()
    }

    /// What began a later one without this node.
    pub(in crate::raft) fn later(&self) -> Option<Arc<Begun>> {
        self.state.read().later.clone()
    }

    /// What proves the latest one that this node knows of; `recorded` when its ledger
    /// says so of its own.
    pub(in crate::raft) fn proof(
        &self,
        recorded: bool,
    ) -> Result<Option<SignedDocument>, SignError> {
        let (own, later) = (self.own(), self.later());
        match (later, own) {
            (Some(later), _) => Ok(Some(later.document.clone())),
            (None, Some(own)) if recorded && own.names(self.config.node.id) => {
                let (plan, evidence) = (own.plan.encode_to_vec(), own.evidence.clone());
                state(&self.config, plan, own.approved_by.clone(), evidence, true).map(Some)
            }
            (None, own) => Ok(own.map(|own| own.document.clone())),
        }
    }

    /// Whether the next start would believe what began this node's epoch, by the peer
    /// authority as its file is now. Once that was replaced a survivor says it anew with
    /// its renewed certificate, and the others ask one.
    pub(in crate::raft) fn check_proof(&self) -> Result<(), String> {
        let (config, Some(own)) = (&self.config, self.own()) else { return Ok(()) };
        let Err(why) = check(own.document.clone(), config) else { return Ok(()) };
        let needed = |why: String| format!("what began recovery epoch {}: {why}", own.id.number);
        if !own.names(config.node.id) {
            for survivor in &own.plan.survivors {
                // Whom there is no room for is asked at the next look.
                let _ = self.told.try_send(survivor.node_id);
            }
            return Err(needed(format!("{why}; its survivors are being asked for it anew")));
        }
        let (plan, evidence) = (own.plan.encode_to_vec(), own.evidence.clone());
        let anew = state(config, plan, own.approved_by.clone(), evidence, own.recorded);
        let anew = anew.map_err(|error| needed(error.to_string()))?;
        let anew = check(anew, config).map_err(|error| needed(error.to_string()))?;
        self.replace_own(anew).map_err(|error| needed(error.to_string()))
    }

    /// The same epoch, said by somebody whose certificate is good.
    fn replace_own(&self, anew: Begun) -> Result<(), StorageError> {
        let mut state = self.state.write();
        epoch::write(&self.config.node.data_dir, &anew)?;
        tracing::info!(epoch = anew.id.number, "what began the recovery epoch was signed anew");
        state.own = Some(Arc::new(anew));
        Ok(())
    }

    /// A node says that it is in this epoch: whether that is this node's own. If it may
    /// be a later one, that node is asked for its proof.
    pub(in crate::raft) fn met(&self, node_id: u64, its: &str) -> bool {
        let (own, its) = (self.own_id(), its.parse::<EpochId>());
        let Ok(its) = its else { return false };
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::EpochUnchecked) {
            return true;
        }
        let is_news = its.number >= own.number
            && its != own
            && self.later().is_none_or(|later| later.id.number < its.number);
        if is_news {
            // Whoever is told of it is told again soon.
            let _ = self.told.try_send(node_id);
        }
        its == own
    }

    /// Takes note of a proof, if it is one and of a later epoch. `log` is where this
    /// node's ends, none if it has none; `is_recorded` says that the ledger here has
    /// recorded this node's own.
    fn take(
        &self,
        document: SignedDocument,
        log: Option<LogEnd>,
        is_recorded: bool,
    ) -> anyhow::Result<()> {
        let begun = check(document, &self.config)?;
        if let Some(own) = self.own().filter(|own| own.id == begun.id)
            && !own.names(self.config.node.id)
            && check(own.document.clone(), &self.config).is_err()
        {
            return Ok(self.replace_own(begun)?);
        }
        let mut state = self.state.write();
        let known = state.later.as_deref().or(state.own.as_deref());
        if !is_later(&begun, known) {
            return Ok(());
        }
        let own = state.own.as_ref().map_or(0, |own| own.id.number);
        anyhow::ensure!(
            begun.id.number > own || !is_recorded,
            "there are two recoveries of epoch {own}, and both were recorded: the cluster is split"
        );
        let (data, epoch) = (&self.config.node.data_dir, begun.id.number);
        let Some(log) = log else {
            epoch::write(data, &begun)?;
            tracing::info!(epoch, "this empty node joins the cluster in its recovery epoch");
            state.own = Some(Arc::new(begun));
            return Ok(());
        };
        anyhow::ensure!(
            begun.recorded || !has_gone_on(&begun.plan, self.config.node.id, &log),
            "node {} began recovery epoch {epoch}, which was never finished, and this cluster has gone on since: replace that node (`registryctl runbook node-replaced`)",
            begun.said_by
        );
        epoch::write_later(data, &begun)?;
        match begun.id.number == own + 1 && begun.names(self.config.node.id) {
            true => tracing::error!(
                epoch,
                "a recovery that goes on with this node was begun by others and waits to be \
                 finished here: run the same `registryctl failover recover` again"
            ),
            false => tracing::error!(
                epoch,
                approved_by = ?begun.approved_by,
                "the cluster was recovered without this node: it takes no part any more; wipe it \
                 (`registryctl failover wipe`) and let it join under a new node id"
            ),
        }
        state.later = Some(Arc::new(begun));
        Ok(())
    }
}

/// A statement of this node that it begins the plan's epoch.
pub(in crate::raft) fn state(
    config: &Config,
    plan: Vec<u8>,
    approved_by: Vec<String>,
    evidence: Option<Evidence>,
    recorded: bool,
) -> Result<SignedDocument, SignError> {
    let (format, node_id, plan) = (FORMAT, config.node.id, plan.into());
    let statement = EpochStatement { format, node_id, plan, approved_by, recorded, evidence };
    sign(&config.tls, PURPOSE, statement.encode_to_vec())
}

/// Whether the epoch before went on after the plan was made: then most of its city did,
/// and too few are left that could carry the plan out. One that was recorded was.
fn has_gone_on(plan: &RecoveryPlan, own: u64, log: &LogEnd) -> bool {
    match plan.survivors.iter().find(|survivor| survivor.node_id == own) {
        Some(survivor) => survivor.position() != log.position(),
        None => log.committed_index > plan.last_log_index(),
    }
}

/// Of two plans of the same number the one that was recorded went on, and the other
/// never will: without a loss accepted, any two have a survivor in common.
fn is_later(begun: &Begun, than: Option<&Begun>) -> bool {
    let than = than.map_or_else(EpochId::default, |than| than.id);
    begun.id.number > than.number
        || (begun.id.number == than.number && begun.id != than && begun.recorded)
}

/// The statement in the data folder must be one that this node's epoch can rest on.
fn check_own(begun: &Begun, config: &Config) -> anyhow::Result<()> {
    let data = config.node.data_dir.display();
    anyhow::ensure!(
        begun.plan.cluster_id == config.cluster_id,
        "recovery.epoch under {data} is of cluster {}, this node is configured for {}: put the right data folder in its place",
        begun.plan.cluster_id,
        config.cluster_id
    );
    anyhow::ensure!(
        !begun.names(config.node.id) || begun.said_by == config.node.id,
        "recovery.epoch under {data} was written by node {}, not by node {}, which survived as well: the file is from elsewhere; move the data folder away and let the node rejoin empty under a new node id",
        begun.said_by,
        config.node.id
    );
    check(begun.document.clone(), config).map(drop).map_err(|why| {
        anyhow::anyhow!(
            "recovery.epoch under {data} proves nothing ({why}): if the peer authority was replaced, keep the old one in tls.peer_ca beside the new one; otherwise the file was changed or is from elsewhere, and the log and the ledger beside it are not: put this node's own file back"
        )
    })
}

/// Whoever signed must be a survivor of the plan, which maker and checker must have approved.
fn check(document: SignedDocument, config: &Config) -> Result<Begun, NoProof> {
    let not_signed = |why: String| NoProof::NotSigned(why);
    let authority = PeerAuthority::from_file(&config.tls.peer_ca);
    let authority = authority.map_err(|e| not_signed(e.to_string()))?;
    let signer = verify(&document, PURPOSE, &authority).map_err(|e| not_signed(e.to_string()))?;
    let begun = Begun::of(document).map_err(not_signed)?;
    let wrong = |what| Err(NoProof::Contradiction(what));
    let mut people = begun.approved_by.clone();
    people.sort_unstable();
    people.dedup();
    match () {
        () if begun.format != FORMAT => wrong("it has a format that this version does not read"),
        () if begun.plan.cluster_id != config.cluster_id => wrong("it is of another cluster"),
        () if signer.node_id != begun.said_by => wrong("another node signed it than it says"),
        () if !begun.names(signer.node_id) => wrong("no survivor of the plan signed it"),
        () if people.len() < 2 => wrong("two people did not approve the plan"),
        () => Ok(begun),
    }
}

/// Asks those who said that they are in a later epoch.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let epochs = consensus.directory().epochs();
    let Some(mut to_ask) = epochs.to_ask.lock().take() else { return };
    step_down_if_superseded(&consensus);
    let mut told = String::new();
    while let Some(node_id) = to_ask.recv().await {
        let refused = ask(&consensus, node_id).await.err();
        let refused = refused.map(|error| format!("{error:#}")).unwrap_or_default();
        if !refused.is_empty() && refused != told {
            tracing::warn!(
                node_id,
                error = refused,
                "a node says that it is in a later recovery epoch, and is not followed there"
            );
        }
        told = refused;
        step_down_if_superseded(&consensus);
        tokio::time::sleep(RETRY_AFTER).await;
        // Those who asked meanwhile will come again.
        while to_ask.try_recv().is_ok() {}
    }
}

/// Whoever hears nothing from a leader that is superseded asks others, and learns why.
fn step_down_if_superseded(consensus: &Consensus) {
    if consensus.directory().later_epoch().is_some() {
        consensus.raft().runtime_config().heartbeat(false);
        consensus.raft().runtime_config().elect(false);
    }
}

async fn ask(consensus: &Consensus, node_id: u64) -> anyhow::Result<()> {
    let client = consensus.inner.peers.client(node_id);
    let mut client = client.ok_or_else(|| anyhow::anyhow!("nobody has told where it is"))?;
    let mut request = Request::new(EpochProofRequest {});
    request.set_timeout(PROOF_TIMEOUT);
    let reply = tokio::time::timeout(PROOF_TIMEOUT, client.epoch_proof(request)).await??;
    let document = reply.into_inner().document;
    anyhow::ensure!(!document.is_empty(), "it has none");
    let document = SignedDocument::decode(document)?;
    let directory = consensus.directory();
    let log = consensus.has_log().then(|| consensus.log_end());
    directory.epochs().take(document, log, directory.is_epoch_recorded())
}

#[cfg(test)]
#[path = "epochs_tests.rs"]
mod tests;
