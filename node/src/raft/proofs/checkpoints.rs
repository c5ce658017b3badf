//! Collects cosignatures for log checkpoints. The leader runs a round every second while events
//! arrive, and immediately when a client waits for a proof.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use registry_proof::{Checkpoint, KeyKind, NoteSignature, Policy, SignedCheckpoint};
use registry_proto::peer::CosignRequest;
use registry_proto::storage::HandOverPolicy;
use registry_proto::storage::log_command::Command;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tonic::Request;

use super::cosigner::{APPLIED_WITHIN, signing_under};
use crate::raft::consensus::{Consensus, Unavailable};
use crate::security::signing_keys;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Minimum average interval between rounds of signing log checkpoints, because each round costs
/// every node an fsync. `BURST` allows a few rounds back to back.
const ROUND_INTERVAL: Duration = Duration::from_millis(100);
const BURST: Duration = Duration::from_millis(400);
/// How long the leader waits for one node to sign a log checkpoint.
const ROUND: Duration = APPLIED_WITHIN.saturating_add(Duration::from_millis(500));
/// How long the leader keeps retrying a log checkpoint that has too few signatures, unless a client
/// waits for a newer checkpoint. If it always moved on to the newest checkpoint, lagging nodes
/// could never sign.
const CHECKPOINT_RETRY_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval at which the journal's Merkle tree is signed again even if it is unchanged, so that
/// monitors can see that the registry is alive.
const SIGNATURE_REFRESH_INTERVAL: Duration = Duration::from_secs(60);
/// How long a proof request waits for enough signatures. After that it gets the signatures
/// collected so far.
const PROOF_WAIT_TIMEOUT: Duration = Duration::from_secs(3);
/// How long log checkpoints may go without enough signatures before an alarm is raised.
const STALLS_AFTER: Duration = Duration::from_secs(15);
/// Interval between handover attempts. In a handover, the keys of the previous signing policy sign
/// a checkpoint that contains the new policy.
const HANDOVER_RETRY: Duration = Duration::from_secs(10);
/// Number of failed handovers after which the leader retries only hourly, if the new signing policy
/// has itself been replaced since.
///
/// In a handover, the previous policy's keys sign a checkpoint that contains the new policy. Those
/// keys may be permanently lost.
const QUICK_HANDOVERS: u32 = 30;
const SLOW_HANDOVER_RETRY: Duration = Duration::from_secs(3_600);

/// A log checkpoint with the signatures collected for it.
pub(crate) struct Collected {
    pub(crate) signed: SignedCheckpoint,
    /// Why the signatures do not satisfy the signing policy, or `None` if they satisfy it.
    pub(crate) lacking: Option<String>,
    policy_event: u64,
    begun: Instant,
}

/// The leader's signature collection state. Empty on other nodes.
#[derive(Default)]
pub(in crate::raft) struct Checkpoints {
    latest: watch::Sender<Option<Arc<Collected>>>,
    /// The largest number of events for which a client has requested a log checkpoint.
    wanted: Mutex<u64>,
    waiting: Notify,
    lacking_since: Mutex<Option<Instant>>,
}

impl Collected {
    fn size(&self) -> u64 {
        self.signed.checkpoint.size
    }
}

impl Consensus {
    /// Returns a log checkpoint that covers at least `size` applied events. It is signed under the
    /// signing policy that the event `policy_event` introduced, or under a later policy.
    ///
    /// If the signatures do not arrive in time, the checkpoint is returned with too few signatures.
    pub(crate) async fn checkpoint(
        &self,
        policy_event: u64,
        size: u64,
    ) -> Result<Arc<Collected>, Unavailable> {
        self.must_lead()?;
        #[cfg(feature = "planted")]
        let size = if crate::planted::is(crate::planted::Bug::SignsLess) { 0 } else { size };
        let checkpoints = &self.inner.checkpoints;
        let mut latest = checkpoints.latest.subscribe();
        let fits = |it: &Arc<Collected>| it.policy_event >= policy_event && it.size() >= size;
        let is_whole = |it: &Option<Arc<Collected>>| {
            it.as_ref().is_some_and(|it| fits(it) && it.lacking.is_none())
        };
        if !is_whole(&latest.borrow()) {
            let mut wanted = checkpoints.wanted.lock();
            *wanted = size.max(*wanted);
            checkpoints.waiting.notify_one();
        }
        let whole = async { latest.wait_for(is_whole).await.ok().and_then(|it| it.clone()) };
        let found = timeout(PROOF_WAIT_TIMEOUT, whole).await;
        found.unwrap_or_else(|_| latest.borrow().clone().filter(fits)).ok_or(Unavailable::NoQuorum)
    }

    /// Returns why this leader cannot collect enough signatures, if it has been failing for longer
    /// than `STALLS_AFTER`.
    pub(crate) fn checkpoints_stall(&self) -> Option<String> {
        let checkpoints = &self.inner.checkpoints;
        checkpoints.lacking_since.lock().filter(|since| since.elapsed() > STALLS_AFTER)?;
        checkpoints.latest.borrow().as_ref()?.lacking.clone()
    }

    /// Builds an unsigned checkpoint of this node's current Merkle tree. It is to be signed under
    /// the signing policy that the event `policy_event` introduced.
    async fn begin(&self, policy_event: u64) -> Option<(Policy, Collected)> {
        let ledger = &self.ledger().read().await.ledger;
        let (policy, tree) = (signing_under(ledger, policy_event)?, ledger.journal());
        let origin = policy.origin().to_owned();
        let checkpoint = Checkpoint { origin, size: tree.leaves(), root: tree.root() };
        #[cfg(feature = "planted")]
        let checkpoint = super::planted::forged(self, policy_event, checkpoint);
        let signed = SignedCheckpoint { checkpoint, signatures: Vec::new() };
        Some((policy, Collected { signed, lacking: None, policy_event, begun: Instant::now() }))
    }

    /// Requests a signature from every member, and waits until the signatures satisfy the signing
    /// policy or all members have responded.
    async fn collect(&self, policy: &Policy, mut it: Collected) -> Collected {
        let text = it.signed.checkpoint.to_string();
        let mut answers = self.ask_all(it.policy_event, &it.signed.checkpoint);
        let (mut by_witness, mut refusals) = (BTreeMap::new(), Vec::new());
        let mut met = policy.is_met_by(&[].into());
        while met.is_err()
            && let Some((node, answer)) = answers.recv().await
        {
            let checked = answer.and_then(|line| {
                let mut all = policy.witnesses().iter();
                let witness = all.find(|of| of.key.signed_at_s(&text, &line).is_some());
                Ok((witness.ok_or("the node's signature is not valid")?.name.as_str(), line))
            });
            match checked {
                Ok((witness, line)) => drop(by_witness.insert(witness, line)),
                Err(why) => refusals.push(format!("; {node}: {why}")),
            }
            met = policy.is_met_by(&by_witness.keys().copied().collect());
        }
        refusals.sort();
        it.lacking = met.err().map(|why| format!("{why}{}", refusals.concat()));
        it.signed.signatures = by_witness.into_values().collect();
        match self.sign_as_log(policy, &text).await {
            Ok(line) => it.signed.signatures.insert(0, line),
            Err(why) => it.lacking = Some(why),
        }
        it
    }

    async fn sign_as_log(&self, policy: &Policy, text: &str) -> Result<NoteSignature, String> {
        let named = policy.log_keys().iter();
        let key = signing_keys::among(&self.inner.config.tls, KeyKind::Log, named)?;
        self.inner.cosigner.module_keys.sign(key, text, 0).await
    }

    /// Asks every member to sign the checkpoint. Each request runs to completion, even if the
    /// returned receiver is dropped.
    fn ask_all(
        &self,
        policy_event: u64,
        checkpoint: &Checkpoint,
    ) -> mpsc::UnboundedReceiver<(String, Result<NoteSignature, String>)> {
        let (answer, answers) = mpsc::unbounded_channel();
        for member in self.directory().present() {
            let (consensus, checkpoint, answer) =
                (self.clone(), checkpoint.clone(), answer.clone());
            tokio::spawn(async move {
                let asked = timeout(ROUND, consensus.ask(member.id, policy_event, checkpoint));
                let signed =
                    asked.await.unwrap_or_else(|_| Err("the node does not respond".to_owned()));
                let _ = answer.send((member.name, signed));
            });
        }
        answers
    }

    async fn ask(
        &self,
        node_id: u64,
        policy_event: u64,
        checkpoint: Checkpoint,
    ) -> Result<NoteSignature, String> {
        if node_id == self.inner.config.node.id {
            return self.cosign_detached(policy_event, checkpoint).await;
        }
        let mut client = self.inner.peers.client(node_id).ok_or("the node's address is unknown")?;
        let request = CosignRequest { policy_event, checkpoint: checkpoint.to_string() };
        let reply = client.cosign(Request::new(request)).await;
        let line = reply.map_err(|refused| refused.message().to_owned())?.into_inner().signature;
        line.parse().map_err(|why: registry_proof::Malformed| why.to_string())
    }

    /// Runs [`Consensus::cosign`] in a task that continues if the caller is cancelled.
    ///
    /// The first signing after a start is slow, because it reads all events. Signing must also not
    /// be interrupted between reading the last signed checkpoint and storing the new checkpoint.
    pub(in crate::raft) async fn cosign_detached(
        &self,
        policy_event: u64,
        checkpoint: Checkpoint,
    ) -> Result<NoteSignature, String> {
        let consensus = self.clone();
        let signing =
            tokio::spawn(async move { consensus.cosign(policy_event, &checkpoint).await });
        signing.await.map_err(|why| why.to_string())?.map_err(|why| why.to_string())
    }

    /// Collects the members' signatures for a log checkpoint, unless the latest checkpoint is still
    /// current and has enough signatures.
    async fn sign_what_is_due(&self, policy_event: u64) {
        let checkpoints = &self.inner.checkpoints;
        let Some((policy, mut next)) = self.begin(policy_event).await else { return };
        let last = checkpoints.latest.borrow().clone();
        if let Some(last) = last.filter(|last| last.policy_event == policy_event) {
            let (age, wanted) = (last.begun.elapsed(), *checkpoints.wanted.lock());
            match last.lacking {
                None if last.size() == next.size() && age < SIGNATURE_REFRESH_INTERVAL => return,
                Some(_) if wanted <= last.size() && age < CHECKPOINT_RETRY_TIMEOUT => {
                    (next.signed.checkpoint, next.begun) =
                        (last.signed.checkpoint.clone(), last.begun);
                }
                _ => {}
            }
        }
        let collected = self.collect(&policy, next).await;
        let mut since = checkpoints.lacking_since.lock();
        *since = collected.lacking.as_ref().map(|_| since.unwrap_or(collected.begun));
        checkpoints.latest.send_replace(Some(Arc::new(collected)));
    }

    /// Performs the handover to a new signing policy: the previous policy's keys sign a checkpoint
    /// that contains the new policy's event.
    ///
    /// The signed checkpoint is stored in the ledger, because the old keys may be gone by the time
    /// a court needs the proof.
    async fn hand_over(self, policy_event: u64, before: u64) {
        let Some((policy, begun)) = self.begin(before).await else { return };
        let collected = self.collect(&policy, begun).await;
        let kept = match collected.lacking {
            Some(why) => Err(anyhow::anyhow!(why)),
            None => {
                let signed =
                    HandOverPolicy { policy_event, checkpoint: collected.signed.to_string() };
                self.propose_own(Command::HandOverPolicy(signed)).await
            }
        };
        if let Err(why) = kept {
            tracing::warn!(policy_event, %why, "the new signing policy has not been signed with the keys of the previous \
                 policy yet");
        }
    }
}

/// Collects signatures for log checkpoints, and has each new signing policy signed with the
/// previous policy's keys. Runs until the node stops.
pub(in crate::raft) async fn run(consensus: Consensus) {
    consensus.watch_key_modules();
    let checkpoints = &consensus.inner.checkpoints;
    let (mut free_at, mut handed_over) = (Instant::now(), BTreeMap::new());
    loop {
        tokio::select! {
            biased;
            () = checkpoints.waiting.notified() => {}
            () = sleep(CHECK_INTERVAL) => {}
        }
        let signing = match consensus.leads() {
            true => {
                let ledger = &consensus.ledger().read().await.ledger;
                let awaited = ledger.awaited_handovers().map(|(event, before)| (event, before.0));
                ledger.signing_policy().ok().map(|(event, _)| (event, awaited.collect::<Vec<_>>()))
            }
            false => None,
        };
        let Some((policy_event, awaited)) = signing else {
            *checkpoints.lacking_since.lock() = None;
            checkpoints.latest.send_replace(None);
            continue;
        };
        if free_at > Instant::now() + BURST {
            sleep_until(free_at - BURST).await;
        }
        free_at = free_at.max(Instant::now()) + ROUND_INTERVAL;
        consensus.sign_what_is_due(policy_event).await;
        for (event, before) in awaited {
            let (at, attempts): &mut (Option<Instant>, u32) = handed_over.entry(event).or_default();
            let is_urgent = event == policy_event || *attempts < QUICK_HANDOVERS;
            let pause = if is_urgent { HANDOVER_RETRY } else { SLOW_HANDOVER_RETRY };
            if at.is_none_or(|at| at.elapsed() > pause) {
                (*at, *attempts) = (Some(Instant::now()), attempts.saturating_add(1));
                tokio::spawn(consensus.clone().hand_over(event, before));
            }
        }
    }
}
