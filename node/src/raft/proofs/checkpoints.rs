//! The leader collects signatures of what it has applied: every second while events come, and at
//! once when somebody waits for a proof.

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

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// Between two rounds on average, for each costs every node an fsync; a few may follow at once.
const PACE: Duration = Duration::from_millis(100);
const BURST: Duration = Duration::from_millis(400);
/// For a node's answer.
const ROUND: Duration = APPLIED_WITHIN.saturating_add(Duration::from_millis(500));
/// A checkpoint that lacks signatures is asked for again so long, unless a later one is waited
/// for: nodes that lag would never sign the very newest.
const ASKED_AGAIN_FOR: Duration = Duration::from_secs(10);
/// An unchanged tree is signed anew, so that who follows the log sees that it lives.
const SIGNED_ANEW_AFTER: Duration = Duration::from_secs(60);
/// Who waits for a proof gets what there is after this time.
const WAITED_FOR: Duration = Duration::from_secs(3);
/// People are told when signatures lack for so long.
const STALLS_AFTER: Duration = Duration::from_secs(15);
/// Between two attempts to have a policy signed under the one before.
const HANDOVER_RETRY: Duration = Duration::from_secs(10);
/// After so many of them a policy that is over is tried hourly: its keys may be lost for good.
const QUICK_HANDOVERS: u32 = 30;
const SLOW_HANDOVER_RETRY: Duration = Duration::from_secs(3_600);

/// A checkpoint with the signatures that it has.
pub(crate) struct Collected {
    pub(crate) signed: SignedCheckpoint,
    /// Why they are not enough.
    pub(crate) lacking: Option<String>,
    policy_event: u64,
    begun: Instant,
}

/// What a leader has; nothing on the others.
#[derive(Default)]
pub(in crate::raft) struct Checkpoints {
    latest: watch::Sender<Option<Arc<Collected>>>,
    /// The most events that anybody has waited for.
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
    /// A checkpoint of at least so many events that this leader has applied, under a policy. It
    /// lacks signatures when they do not come in time.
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
        let found = timeout(WAITED_FOR, whole).await;
        found.unwrap_or_else(|_| latest.borrow().clone().filter(fits)).ok_or(Unavailable::NoQuorum)
    }

    /// Why this leader has had no checkpoint with enough signatures for a while.
    pub(crate) fn checkpoints_stall(&self) -> Option<String> {
        let checkpoints = &self.inner.checkpoints;
        checkpoints.lacking_since.lock().filter(|since| since.elapsed() > STALLS_AFTER)?;
        checkpoints.latest.borrow().as_ref()?.lacking.clone()
    }

    /// This node's tree as it is, to be signed under a policy.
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

    /// Asks every member, until enough have signed or all have answered.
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
                Ok((witness.ok_or("its signature does not fit")?.name.as_str(), line))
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
        match signing_keys::among(&self.inner.config.tls, KeyKind::Log, policy.log_keys().iter()) {
            Ok((key, secret)) => it.signed.signatures.insert(0, key.sign(&secret, &text, 0)),
            Err(why) => it.lacking = Some(why),
        }
        it
    }

    /// Each question runs to its end, also when nobody waits for it any more.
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
                let signed = asked.await.unwrap_or_else(|_| Err("it does not answer".to_owned()));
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
            return self.cosign_to_the_end(policy_event, checkpoint).await;
        }
        let mut client = self.inner.peers.client(node_id).ok_or("nobody knows where it is")?;
        let request = CosignRequest { policy_event, checkpoint: checkpoint.to_string() };
        let reply = client.cosign(Request::new(request)).await;
        let line = reply.map_err(|refused| refused.message().to_owned())?.into_inner().signature;
        line.parse().map_err(|why: registry_proof::Malformed| why.to_string())
    }

    /// As [`Consensus::cosign`], also when who asked gives up: the first one reads all events, and
    /// none must be left between its look at the disk and its write.
    pub(in crate::raft) async fn cosign_to_the_end(
        &self,
        policy_event: u64,
        checkpoint: Checkpoint,
    ) -> Result<NoteSignature, String> {
        let consensus = self.clone();
        let signing =
            tokio::spawn(async move { consensus.cosign(policy_event, &checkpoint).await });
        signing.await.map_err(|why| why.to_string())?.map_err(|why| why.to_string())
    }

    /// One round, if one is due.
    async fn sign_what_is_due(&self, policy_event: u64) {
        let checkpoints = &self.inner.checkpoints;
        let Some((policy, mut next)) = self.begin(policy_event).await else { return };
        let last = checkpoints.latest.borrow().clone();
        if let Some(last) = last.filter(|last| last.policy_event == policy_event) {
            let (age, wanted) = (last.begun.elapsed(), *checkpoints.wanted.lock());
            match last.lacking {
                None if last.size() == next.size() && age < SIGNED_ANEW_AFTER => return,
                Some(_) if wanted <= last.size() && age < ASKED_AGAIN_FOR => {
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

    /// Has the tree with a policy's event signed under the policy before, and the ledger keep that:
    /// the former keys may be gone when a court asks.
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
            tracing::warn!(policy_event, %why, "the policy is not signed under the one before yet");
        }
    }
}

/// Looks until the node stops.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let checkpoints = &consensus.inner.checkpoints;
    let (mut free_at, mut handed_over) = (Instant::now(), BTreeMap::new());
    loop {
        tokio::select! {
            biased;
            () = checkpoints.waiting.notified() => {}
            () = sleep(LOOK_EVERY) => {}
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
        free_at = free_at.max(Instant::now()) + PACE;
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
