//! Recovery epochs: this node's epoch, and its reaction to a peer in a different epoch.
//!
//! Each recovery from the loss of a city begins a new epoch. Nodes in different epochs reject each
//! other's calls. A node that hears of a later epoch requests the statement with which a survivor
//! began that epoch. Only such a statement supersedes the node, which then stops voting and
//! serving. The statement must be signed by a node, and name a plan that a maker and a checker
//! approved. An epoch number in a header or a file is not enough.
//!
//! - A survivor signs the statement with its peer key before it closes its storage, and stores it
//!   in `recovery.epoch`. A node refuses to start if that statement has an invalid signature or
//!   names another cluster. It also refuses if it was not a survivor of that recovery and its
//!   ledger contradicts the statement.
//! - A superseded node stays superseded after a restart (`recovery.later`, shown as `aside` in its
//!   status). If the plan names it as a survivor, it waits for the recovery to be completed on it.
//!   Otherwise it may be wiped.
//! - If two plans have the same epoch number, the plan that the ledger recorded wins. Unless a loss
//!   was accepted, any two plans share a survivor. A node leaves a plan only while its log has no
//!   entry of that plan, so at most one plan can be recorded.
//! - If two ledgers both serve, the module `precedence` decides which of them continues. The module
//!   `split` makes sure that they meet. Two operators can overrule the result (see `choice`).
//! - If the operators accept a loss, the voters that are missing from the plan could run a recovery
//!   of their own. Survivors therefore refuse the plan while a missing voter responds, and the plan
//!   names the missing voters.
//! - One survivor may begin a recovery and then fail, while the lost city returns and the old epoch
//!   continues. A statement whose recovery is not recorded in the ledger therefore does not
//!   supersede a node whose log has grown since the plan was made.
//! - The signer's TLS certificate must have been valid at the time of signing. While the peer CA is
//!   being replaced, both CAs must stay in `tls.peer_ca`, or old signatures cannot be verified.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::RwLock;
use prost::Message as _;
use registry_core::signed::{PeerAuthority, verify_statement};
use registry_proto::peer::{EpochProofReply, EpochProofRequest};
use registry_proto::registry::{EpochStatement, RecoveryPlan, SignedDocument};
use registry_wording::text;
use tokio::sync::mpsc;
use tonic::Request;

use super::precedence::{lacks_quorum, supersedes};
use crate::config::Config;
use crate::raft::consensus::Consensus;
use crate::security::signed::{SignError, sign};
use crate::storage::recovery::epoch::{self, EpochId, FORMAT, RecoveryEpochRecord, Standing};
use crate::storage::{LogEnd, StorageError};

/// The label that is signed together with an epoch statement, so that the signature cannot be
/// reused for another kind of document.
const PURPOSE: &str = "recovery-epoch";
const PROOF_TIMEOUT: Duration = Duration::from_secs(2);
/// Minimum interval between requests for proof of a peer's recovery epoch.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// Maximum number of peers that wait to be asked for proof of their recovery epoch.
const QUEUE: usize = 16;

/// Why the signed statement that begins a recovery epoch is rejected.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub(in crate::raft) enum InvalidEpochProof {
    /// The statement that begins the recovery epoch has no valid node signature.
    #[error("{0}")]
    NotSigned(String),
    /// The statement that begins the recovery epoch is inconsistent, or belongs to another cluster.
    #[error("{0}")]
    Contradiction(&'static str),
}

/// This node's recovery epoch, and the later epoch that supersedes it, if any.
pub(crate) struct Epochs {
    config: Arc<Config>,
    state: RwLock<State>,
    told: mpsc::Sender<u64>,
    /// The queue of nodes to ask for proof of their recovery epoch. The `run` task takes this
    /// receiver when it starts.
    to_ask: parking_lot::Mutex<Option<mpsc::Receiver<u64>>>,
}

#[derive(Default)]
struct State {
    own: Option<Arc<RecoveryEpochRecord>>,
    later: Option<Arc<RecoveryEpochRecord>>,
    /// The operators' latest choice of this node's ledger. It shares a file with `later`.
    chosen: Option<Arc<RecoveryEpochRecord>>,
}

impl State {
    /// Returns the record of this node's ledger, with its standing and the latest choice of it.
    fn ledger(&self, config: &Config, standing: Standing) -> RecoveryEpochRecord {
        let plan = RecoveryPlan { cluster_id: config.cluster_id.clone(), ..Default::default() };
        let first = RecoveryEpochRecord { plan, ..Default::default() };
        let own = self.own.as_deref().unwrap_or(&first);
        let chosen = self.chosen.as_deref().filter(|it| it.choice > own.choice).unwrap_or(own);
        let RecoveryEpochRecord { choice, chosen_by, overruled, .. } = chosen.clone();
        RecoveryEpochRecord { standing, choice, chosen_by, overruled, ..own.clone() }
    }
}

impl Epochs {
    /// Loads the recovery epoch state from the data folder.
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
                "ignoring the file recovery.later, because it is not a valid proof of a \
                 recovery; if the cluster was recovered, this node will learn of that again \
                 from its peers"
            );
        };
        let stored = match epoch::read_later(data) {
            Err(damaged @ StorageError::Corrupt { .. }) => {
                not_believed(&damaged);
                None
            }
            stored => stored?,
        };
        let stored = stored.filter(|stored| match check(stored.document.clone(), config) {
            Ok(_) => true,
            Err(why) => {
                not_believed(&why);
                false
            }
        });
        let mut state = State { own: own.map(Arc::new), ..State::default() };
        // The node decided to yield when it stored the file, so it now defends nothing.
        let own = state.ledger(config, Standing::default());
        match stored.map(Arc::new) {
            Some(stored) if stored.id == own.id => state.chosen = Some(stored),
            stored => state.later = stored.filter(|stored| supersedes(stored, &own)),
        }
        Ok(Self::new(config.clone(), state))
    }

    /// Creates the recovery epoch state of a read-only copy, which has no peers. `number` is the
    /// recovery epoch in the copy's ledger.
    pub(in crate::raft) fn of_copy(config: &Arc<Config>, number: u64) -> Self {
        let id = EpochId { number, ..EpochId::default() };
        let own = (number > 0).then(|| Arc::new(RecoveryEpochRecord { id, ..Default::default() }));
        Self::new(config.clone(), State { own, ..State::default() })
    }

    fn new(config: Arc<Config>, state: State) -> Self {
        let (told, to_ask) = mpsc::channel(QUEUE);
        Self { config, state: state.into(), told, to_ask: Some(to_ask).into() }
    }

    /// Returns the id of this node's recovery epoch.
    pub(in crate::raft) fn own_id(&self) -> EpochId {
        self.state.read().own.as_ref().map_or_else(EpochId::default, |begun| begun.id)
    }

    /// Returns the signed statement that began this node's recovery epoch, or `None` in epoch 0.
    pub(in crate::raft) fn own(&self) -> Option<Arc<RecoveryEpochRecord>> {
        self.state.read().own.clone()
    }

    /// Returns the record of this node's ledger, with this standing and the latest choice of it.
    pub(super) fn ledger(&self, standing: Standing) -> RecoveryEpochRecord {
        self.state.read().ledger(&self.config, standing)
    }

    /// Returns the signed statement of the recovery epoch that has stopped this node, if any.
    pub(in crate::raft) fn later(&self) -> Option<Arc<RecoveryEpochRecord>> {
        self.state.read().later.clone()
    }

    /// Returns whether the files `recovery.epoch` and `recovery.later` must exist.
    pub(in crate::raft) fn stored_files(&self) -> [bool; 2] {
        let state = self.state.read();
        [state.own.is_some(), state.later.is_some() || state.chosen.is_some()]
    }

    /// Writes the statements of both epochs again, to replace a damaged file.
    pub(in crate::raft) fn store_again(&self) -> Result<(), StorageError> {
        let (state, data) = (self.state.write(), &self.config.node.data_dir);
        state.own.iter().try_for_each(|own| epoch::write(data, own))?;
        let second = state.later.as_ref().or(state.chosen.as_ref());
        second.into_iter().try_for_each(|second| epoch::write_later(data, second))
    }

    /// Returns the proof of the ledger that continues, as far as this node knows. `standing` is that
    /// of this node's own ledger.
    pub(in crate::raft) fn proof(
        &self,
        standing: Standing,
    ) -> Result<Option<SignedDocument>, SignError> {
        if let Some(later) = self.later() {
            return Ok(Some(later.document.clone()));
        }
        let ledger = self.ledger(standing);
        // Nodes of release 1.0.0 accept only a survivor's statement, and compare no bookings.
        let may_sign =
            ledger.names(self.config.node.id) || standing != Standing::used(ledger.id.number);
        match standing.is_recorded && may_sign {
            true => state(&self.config, &ledger).map(Some),
            false => Ok(self.own().map(|own| own.document.clone())),
        }
    }

    /// Checks that the signed statement of this node's recovery epoch can be verified with the
    /// current peer CA file. The next start requires that.
    ///
    /// If verification fails because the CA was replaced, a survivor of the recovery signs the
    /// statement again with its renewed TLS certificate. Any other node requests the new statement
    /// from the survivors.
    pub(in crate::raft) fn check_proof(&self) -> Result<(), String> {
        let (config, Some(own)) = (&self.config, self.own()) else { return Ok(()) };
        let Err(why) = check(own.document.clone(), config) else { return Ok(()) };
        let needed = |why: String| text!("the proof of recovery epoch {}: {why}", own.id.number);
        if !own.names(config.node.id) {
            for survivor in &own.plan.survivors {
                // If the queue is full, the next call of this function requests the proof of the
                // recovery epoch again.
                let _ = self.told.try_send(survivor.node_id);
            }
            return Err(needed(text!("{why}; requesting a newly signed proof from the survivors")));
        }
        let anew = state(config, &own);
        let anew = anew.map_err(|error| needed(error.to_string()))?;
        let anew = check(anew, config).map_err(|error| needed(error.to_string()))?;
        self.replace_own(anew).map_err(|error| needed(error.to_string()))
    }

    /// Replaces the statement of this node's recovery epoch with a newly signed statement for the
    /// same epoch.
    fn replace_own(&self, anew: RecoveryEpochRecord) -> Result<(), StorageError> {
        let mut state = self.state.write();
        epoch::write(&self.config.node.data_dir, &anew)?;
        tracing::info!(epoch = anew.id.number, "the proof of the recovery epoch was signed again");
        state.own = Some(Arc::new(anew));
        Ok(())
    }

    /// Verifies the statement of an operators' choice, and returns it if it chooses this node's
    /// ledger.
    pub(super) fn if_chosen(
        &self,
        choice: SignedDocument,
    ) -> anyhow::Result<Option<RecoveryEpochRecord>> {
        Ok(Some(check(choice, &self.config)?).filter(|chosen| chosen.id == self.own_id()))
    }

    /// Stores that operators have chosen this node's ledger. The next start then ignores the epoch
    /// that has stopped this node. Returns whether this node needs that start.
    pub(super) fn adopt_choice(&self, chosen: RecoveryEpochRecord) -> anyhow::Result<bool> {
        let mut state = self.state.write();
        let own = state.ledger(&self.config, Standing::default());
        let is_latest = chosen.choice > state.later.as_deref().unwrap_or(&own).choice;
        if is_latest {
            epoch::write_later(&self.config.node.data_dir, &chosen)?;
            state.chosen = Some(Arc::new(chosen));
        }
        Ok(is_latest && state.later.is_some())
    }

    /// Moves the data folder into the epoch of a recovery that has stopped this node. The node must
    /// restart afterwards.
    pub(super) fn enter(&self, begun: &RecoveryEpochRecord) -> anyhow::Result<()> {
        let begun = RecoveryEpochRecord { evidence: None, ..begun.clone() };
        let own = check(state(&self.config, &begun)?, &self.config)?;
        let mut state = self.state.write();
        epoch::enter(&self.config.node.data_dir, &own)?;
        state.own = Some(Arc::new(own));
        Ok(())
    }

    /// Returns whether a peer is in the same recovery epoch as this node. `its` is the peer's
    /// epoch. If that epoch may be newer, this also queues a request to the peer for proof of it.
    pub(in crate::raft) fn met(&self, node_id: u64, its: &str) -> bool {
        let (own, its) = (self.own_id(), its.parse::<EpochId>());
        let Ok(its) = its else { return false };
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::EpochUnchecked) {
            return true;
        }
        let is_news = its.number >= own.number
            && its != own
            && self.later().is_none_or(|it| it.id.number < its.number || !it.standing.is_recorded);
        if is_news {
            // If the queue is full, the peer's next message triggers the request for proof again.
            let _ = self.told.try_send(node_id);
        }
        its == own
    }

    /// Verifies a peer's proof of a recovery epoch, and stores it if that epoch is later than this
    /// node's epoch.
    ///
    /// `log` is the end of this node's log, or `None` if the log is empty. `standing` is that of
    /// this node's own epoch.
    fn take(
        &self,
        document: SignedDocument,
        log: Option<LogEnd>,
        standing: Standing,
    ) -> anyhow::Result<()> {
        let begun = check(document, &self.config)?;
        if let Some(own) = self.own().filter(|own| own.id == begun.id)
            && !own.names(self.config.node.id)
            && check(own.document.clone(), &self.config).is_err()
        {
            return Ok(self.replace_own(begun)?);
        }
        let mut state = self.state.write();
        let own = state.ledger(&self.config, standing);
        let is_news = match state.later.as_deref() {
            Some(later) if later.id == begun.id => {
                begun.standing.is_recorded && !later.standing.is_recorded
            }
            Some(later) => begun.id != own.id && supersedes(&begun, later),
            None => supersedes(&begun, &own) && !(standing.is_independent && lacks_quorum(&begun)),
        };
        if !is_news {
            return Ok(());
        }
        let (data, epoch) = (&self.config.node.data_dir, begun.id.number);
        let Some(log) = log else {
            anyhow::ensure!(epoch > 0, "this node has already adopted a later recovery epoch");
            epoch::write(data, &begun)?;
            tracing::info!(
                epoch,
                "this node has no log yet, so it adopts the cluster's recovery epoch"
            );
            state.own = Some(Arc::new(begun));
            return Ok(());
        };
        anyhow::ensure!(
            begun.standing.is_recorded
                || !old_epoch_continued(&begun.plan, self.config.node.id, &log),
            text!(
                "node {} began a recovery (epoch {epoch}) that was never completed, and the cluster \
             has continued in the old epoch since then: replace that node (`registryctl runbook \
             node-replaced`)",
                begun.said_by
            )
        );
        epoch::write_later(data, &begun)?;
        match epoch == own.id.number + 1 && begun.names(self.config.node.id) {
            true => tracing::error!(
                epoch,
                "other nodes began a recovery that includes this node, but this node has not \
                 executed it yet: run the same `registryctl failover recover` command again"
            ),
            false => tracing::error!(
                epoch,
                approved_by = ?begun.approved_by,
                "the cluster was recovered without this node, which is no longer a member; \
                 `registryctl cluster status` shows whether it may be wiped"
            ),
        }
        state.later = Some(Arc::new(begun));
        Ok(())
    }
}

/// Signs the statement with which this node declares that it begins the plan's recovery epoch.
pub(in crate::raft) fn state(
    config: &Config,
    epoch: &RecoveryEpochRecord,
) -> Result<SignedDocument, SignError> {
    let statement = EpochStatement { format: FORMAT, node_id: config.node.id, ..epoch.statement() };
    sign(&config.tls, PURPOSE, statement.encode_to_vec())
}

/// Returns whether the cluster kept committing in the old recovery epoch after the recovery plan
/// was made.
///
/// If so, a majority of the surviving city is still in the old epoch, and too few nodes remain to
/// execute the plan. This does not apply to a plan that the ledger has recorded, because that plan
/// was already executed.
pub(super) fn old_epoch_continued(plan: &RecoveryPlan, own: u64, log: &LogEnd) -> bool {
    match plan.survivors.iter().find(|survivor| survivor.node_id == own) {
        Some(survivor) => survivor.position() != log.position(),
        None => log.committed_index > plan.last_log_index(),
    }
}

/// Validates the signed statement that began this node's recovery epoch, as found in the data
/// folder.
fn check_own(begun: &RecoveryEpochRecord, config: &Config) -> anyhow::Result<()> {
    let data = config.node.data_dir.display();
    anyhow::ensure!(
        begun.plan.cluster_id == config.cluster_id,
        text!(
            "the file recovery.epoch under {data} belongs to cluster {}, but this node is \
         configured for {}: start the node with its own data folder",
            begun.plan.cluster_id,
            config.cluster_id
        )
    );
    anyhow::ensure!(
        !begun.names(config.node.id) || begun.said_by == config.node.id,
        text!(
            "the file recovery.epoch under {data} was written by node {}, but node {} survived that \
         recovery too and must have its own file: move the data folder away, and let the node \
         rejoin with an empty data folder under a new node id",
            begun.said_by,
            config.node.id
        )
    );
    check(begun.document.clone(), config).map(drop).map_err(|why| {
        anyhow::anyhow!(text!(
            "the file recovery.epoch under {data} cannot be verified ({why}). If the peer CA \
             was replaced, keep both the old and the new CA in tls.peer_ca. Otherwise the file \
             was modified or belongs to another data folder, and you must restore this node's \
             own file"
        ))
    })
}

/// Verifies the statement that begins a recovery epoch. Two different people must have approved the
/// plan. Until the recovery is recorded, only its survivors may sign.
fn check(
    document: SignedDocument,
    config: &Config,
) -> Result<RecoveryEpochRecord, InvalidEpochProof> {
    let not_signed = |why: String| InvalidEpochProof::NotSigned(why);
    let authority = PeerAuthority::from_file(&config.tls.peer_ca);
    let authority = authority.map_err(|e| not_signed(e.to_string()))?;
    let verified = verify_statement::<EpochStatement>(&document, PURPOSE, &authority);
    verified.map_err(|e| not_signed(e.to_string()))?;
    let begun = RecoveryEpochRecord::of(document).map_err(not_signed)?;
    let wrong = |what| Err(InvalidEpochProof::Contradiction(what));
    let are_two = |people: &[String]| people.iter().any(|person| *person != people[0]);
    match () {
        () if begun.plan.cluster_id != config.cluster_id => {
            wrong("the proof of the recovery epoch belongs to another cluster")
        }
        () if !begun.standing.is_recorded && !begun.names(begun.said_by) => {
            wrong("the signer is not a survivor in the recovery plan")
        }
        () if (begun.id.number > 0 && !are_two(&begun.approved_by))
            || (begun.choice > 0 && !are_two(&begun.chosen_by)) =>
        {
            wrong("the recovery plan was not approved by two people")
        }
        () => Ok(begun),
    }
}

/// Requests proof from each peer that claims to be in a newer recovery epoch. Runs until the node
/// stops.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let epochs = consensus.directory().epochs();
    let Some(mut to_ask) = epochs.to_ask.lock().take() else { return };
    step_down_if_superseded(&consensus);
    let mut told = String::new();
    while let Some(node_id) = to_ask.recv().await {
        let reply = ask(&consensus, node_id, EpochProofRequest::default()).await;
        let refused = reply.and_then(|reply| accept(&consensus, reply.document)).err();
        let refused = refused.map(|error| format!("{error:#}")).unwrap_or_default();
        if !refused.is_empty() && refused != told {
            tracing::warn!(
                node_id,
                error = refused,
                "a node claims a later recovery epoch, but no acceptable proof was obtained \
                 from it"
            );
        }
        told = refused;
        tokio::time::sleep(RETRY_AFTER).await;
        // Drop the requests for proof of a recovery epoch that were queued in the meantime. If a
        // peer is in a later epoch, its next call queues a new request.
        while to_ask.try_recv().is_ok() {}
    }
}

/// Stops a superseded node's heartbeats and elections. Its followers then contact other nodes and
/// learn of the new epoch.
fn step_down_if_superseded(consensus: &Consensus) {
    if consensus.directory().later_epoch().is_some() {
        consensus.raft().runtime_config().heartbeat(false);
        consensus.raft().runtime_config().elect(false);
    }
}

/// Requests the proof of a peer's latest recovery epoch.
pub(super) async fn ask(
    consensus: &Consensus,
    node_id: u64,
    request: EpochProofRequest,
) -> anyhow::Result<EpochProofReply> {
    let client = consensus.inner.peers.client(node_id);
    let mut client = client.ok_or_else(|| anyhow::anyhow!("the node's address is unknown"))?;
    let mut request = Request::new(request);
    request.set_timeout(PROOF_TIMEOUT);
    Ok(tokio::time::timeout(PROOF_TIMEOUT, client.epoch_proof(request)).await??.into_inner())
}

/// Verifies a peer's encoded proof of a recovery epoch, and stops this node if that epoch
/// supersedes it.
pub(in crate::raft) fn accept(consensus: &Consensus, document: Bytes) -> anyhow::Result<()> {
    anyhow::ensure!(!document.is_empty(), "the node has no proof of its recovery epoch");
    accept_document(consensus, SignedDocument::decode(document)?)
}

/// Like [`accept`], for a decoded proof.
pub(super) fn accept_document(
    consensus: &Consensus,
    document: SignedDocument,
) -> anyhow::Result<()> {
    let directory = consensus.directory();
    // A node that is being refilled has a past, so it must not adopt the epoch as a new node does.
    let log = (consensus.has_log() || consensus.is_repairing())
        .then(|| consensus.end_of_intact_log().unwrap_or_else(|| consensus.log_end()));
    // The signature is verified before the statement has any effect.
    let other = RecoveryEpochRecord::of(document.clone()).map_err(anyhow::Error::msg)?;
    directory.epochs().take(document, log, consensus.standing_against(&other))?;
    step_down_if_superseded(consensus);
    Ok(())
}

#[cfg(test)]
#[path = "epochs_tests.rs"]
mod tests;
