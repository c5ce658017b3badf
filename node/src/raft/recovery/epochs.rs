//! Recovery epochs: this node's epoch, and its reaction to a peer in a different epoch.
//!
//! Each recovery from the loss of a city begins a new epoch. Nodes in different epochs reject each
//! other's calls. A node that hears of a later epoch requests the statement with which a survivor
//! began that epoch. Only such a statement supersedes the node, which then stops voting and
//! serving. The statement must be signed by a survivor of a plan that a maker and a checker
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
//!   was accepted, any two plans share a survivor. A node begins only one plan, so at most one plan
//!   can be recorded.
//! - If both cities have failed over, both plans were recorded. A side without bookings of its own
//!   yields to a side that has some (see `standing`). Otherwise [`precedence`] decides.
//!   The module `split` makes sure that the two sides meet. Two operators can overrule the result
//!   (see `choice`).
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
        let later = match epoch::read_later(data) {
            Err(damaged @ StorageError::Corrupt { .. }) => {
                not_believed(&damaged);
                None
            }
            // The node decided to yield when it stored the file, so the precedence is not checked.
            later => later?.filter(|later| is_later(later, own.as_ref(), Standing::Unrecorded)),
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

    /// Creates the recovery epoch state of a read-only copy, which has no peers. `number` is the
    /// recovery epoch in the copy's ledger.
    pub(in crate::raft) fn of_copy(config: &Arc<Config>, number: u64) -> Self {
        let id = EpochId { number, ..EpochId::default() };
        let own =
            (number > 0).then(|| RecoveryEpochRecord { id, ..RecoveryEpochRecord::default() });
        Self::new(config.clone(), own, None)
    }

    fn new(
        config: Arc<Config>,
        own: Option<RecoveryEpochRecord>,
        later: Option<RecoveryEpochRecord>,
    ) -> Self {
        let (told, to_ask) = mpsc::channel(QUEUE);
        let state = State { own: own.map(Arc::new), later: later.map(Arc::new) };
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

    /// Returns the signed statement that began a recovery epoch newer than this node's epoch, if
    /// this node has received such a statement.
    pub(in crate::raft) fn later(&self) -> Option<Arc<RecoveryEpochRecord>> {
        self.state.read().later.clone()
    }

    /// Writes the statements of both epochs again, to replace a damaged file.
    pub(in crate::raft) fn store_again(&self) -> Result<(), StorageError> {
        let (state, data) = (self.state.write(), &self.config.node.data_dir);
        state.own.iter().try_for_each(|own| epoch::write(data, own))?;
        state.later.iter().try_for_each(|later| epoch::write_later(data, later))
    }

    /// Returns the proof of the latest recovery epoch that this node knows of. `standing` is that of
    /// this node's own epoch.
    pub(in crate::raft) fn proof(
        &self,
        standing: Standing,
    ) -> Result<Option<SignedDocument>, SignError> {
        let (own, later) = (self.own(), self.later());
        match (later, own) {
            (Some(later), _) => Ok(Some(later.document.clone())),
            (None, Some(own))
                if standing > Standing::Unrecorded && own.names(self.config.node.id) =>
            {
                state(&self.config, &RecoveryEpochRecord { standing, ..(*own).clone() }).map(Some)
            }
            (None, own) => Ok(own.map(|own| own.document.clone())),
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
        let Some(own) = self.own() else { return Ok(false) };
        let is_freed =
            self.later().is_some_and(|later| !is_later(&later, Some(&chosen), Standing::Used));
        if chosen.choice > own.choice {
            let RecoveryEpochRecord { choice, chosen_by, mut document, standing, .. } = chosen;
            if own.names(self.config.node.id) {
                let own = RecoveryEpochRecord { choice, chosen_by, standing, ..(*own).clone() };
                document = state(&self.config, &own)?;
            }
            self.replace_own(check(document, &self.config)?)?;
        }
        Ok(is_freed)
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
            && self.later().is_none_or(|later| later.id.number < its.number);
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
        let own = state.own.as_ref().map_or_else(EpochId::default, |own| own.id);
        let supersedes = match state.later.as_deref() {
            Some(later) => begun.id != own && is_later(&begun, Some(later), later.standing),
            None => is_later(&begun, state.own.as_deref(), standing),
        };
        if !supersedes {
            return Ok(());
        }
        let (data, epoch) = (&self.config.node.data_dir, begun.id.number);
        let Some(log) = log else {
            epoch::write(data, &begun)?;
            tracing::info!(
                epoch,
                "this node has no log yet, so it adopts the cluster's recovery epoch"
            );
            state.own = Some(Arc::new(begun));
            return Ok(());
        };
        anyhow::ensure!(
            begun.standing > Standing::Unrecorded
                || !old_epoch_continued(&begun.plan, self.config.node.id, &log),
            text!(
                "node {} began a recovery (epoch {epoch}) that was never completed, and the cluster \
             has continued in the old epoch since then: replace that node (`registryctl runbook \
             node-replaced`)",
                begun.said_by
            )
        );
        epoch::write_later(data, &begun)?;
        match epoch == own.number + 1 && begun.names(self.config.node.id) {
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
fn old_epoch_continued(plan: &RecoveryPlan, own: u64, log: &LogEnd) -> bool {
    match plan.survivors.iter().find(|survivor| survivor.node_id == own) {
        Some(survivor) => survivor.position() != log.position(),
        None => log.committed_index > plan.last_log_index(),
    }
}

/// Returns whether the recovery epoch `begun` supersedes the epoch `than`, which has this
/// `standing`.
///
/// If their numbers are equal, the operators' latest choice wins, and then the epoch that has come
/// further. If both were recorded and have come equally far, their precedence decides.
fn is_later(
    begun: &RecoveryEpochRecord,
    than: Option<&RecoveryEpochRecord>,
    standing: Standing,
) -> bool {
    let Some(than) = than else { return begun.id.number > 0 };
    let wins_tie = begun.id != than.id
        && begun.standing > Standing::Unrecorded
        && (begun.choice, begun.standing, precedence(begun))
            > (than.choice, standing, precedence(than));
    begun.id.number > than.id.number || (begun.id.number == than.id.number && wins_tie)
}

/// Orders two recorded epochs of the same number. The greater epoch continues.
///
/// The recovery city needs no override, so it wins. Next, a recovery that lost nothing wins. The
/// plan's hash makes the order total, so that both sides reach the same verdict without a vote.
fn precedence(epoch: &RecoveryEpochRecord) -> (bool, bool, [u8; 32]) {
    (!epoch.plan.with_override, !epoch.plan.with_possible_loss, epoch.id.plan_sha256)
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

/// Verifies the statement that begins a recovery epoch. The signer must be a survivor in the
/// recovery plan, and two different people must have approved the plan.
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
        () if !begun.names(begun.said_by) => {
            wrong("the signer is not a survivor in the recovery plan")
        }
        () if !are_two(&begun.approved_by) || (begun.choice > 0 && !are_two(&begun.chosen_by)) => {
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
    let log = (consensus.has_log() || consensus.is_repairing()).then(|| consensus.log_end());
    directory.epochs().take(document, log, consensus.defended_standing())?;
    step_down_if_superseded(consensus);
    Ok(())
}

#[cfg(test)]
#[path = "epochs_tests.rs"]
mod tests;
