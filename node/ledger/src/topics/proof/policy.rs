//! Signing policies, which say whose signatures a log checkpoint needs. Each new policy replaces
//! the previous one.

use super::{ProofEvent, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::validation::text;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// Defines the signatures that a valid log checkpoint needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SigningPolicy {
    /// The name of the public log, which every log checkpoint states.
    pub origin: String,
    /// The policy's text, in the format of c2sp.org/tlog-policy.
    pub text: String,
    /// The previous policy's endorsement of this policy: a log checkpoint that includes this
    /// policy's event and is signed under the previous policy. Empty if there is none.
    pub handover: String,
    /// Whether the policy is void, because events that were signed under it may have been lost. No
    /// further log checkpoint is signed under a void policy.
    pub is_void: bool,
}

stored_struct!(SigningPolicy: origin, text, handover, is_void);

impl Ledger {
    /// Iterates over all policies with the numbers of their events, oldest first.
    pub fn signing_policies(&self) -> impl DoubleEndedIterator<Item = (u64, &SigningPolicy)> {
        self.proof.policies.iter().map(|(event, policy)| (*event, policy))
    }

    /// Returns the policy in force, with the number of its event.
    ///
    /// # Errors
    /// `NO_POLICY`.
    pub fn signing_policy(&self) -> Result<(u64, &SigningPolicy), Rejection> {
        let message = match self.signing_policies().next_back() {
            Some(found @ (_, SigningPolicy { is_void: false, .. })) => return Ok(found),
            Some(_) => messages::log_ended(),
            None => messages::no_policy(),
        };
        Err(Rejection::new(Reason::NoPolicy, "", message))
    }

    /// Returns the body that issues certificates, as a comment in the latest policy names it. The
    /// name is empty if there is no such comment.
    pub(crate) fn issuer_name(&self) -> String {
        let policy = self.signing_policies().next_back().map_or("", |(_, it)| it.text.as_str());
        let name = policy.lines().find_map(|line| line.strip_prefix("# issuer "));
        name.unwrap_or_default().to_owned()
    }

    /// Iterates over the signing policies that have not yet been endorsed under the previous
    /// policy. A policy is skipped if the previous policy is void.
    ///
    /// Each item is the policy's event number, followed by the previous policy's event number and
    /// the previous policy itself.
    pub fn awaited_handovers(&self) -> impl Iterator<Item = (u64, (u64, &SigningPolicy))> {
        let pairs = self.signing_policies().skip(1).zip(self.signing_policies());
        pairs
            .filter(|((_, later), (_, before))| later.handover.is_empty() && !before.is_void)
            .map(|((event, _), before)| (event, before))
    }

    pub(super) fn set_policy(&mut self, origin: &str, text: &str) -> Result<Receipt, Rejection> {
        text::check_line(origin, "policy")?;
        text::check_page(text, "policy")?;
        if self.proof.policies.values().any(|former| former.is_void && former.origin == origin) {
            let message = messages::origin_ended(origin);
            return Err(Rejection::new(Reason::OriginEnded, "policy", message));
        }

        let (origin, policy) = (origin.to_owned(), text.to_owned());
        let row =
            SigningPolicy { origin, text: policy.clone(), handover: String::new(), is_void: false };
        self.put(record::Policy(self.next_event()), row);
        Ok(self.recorded(EventKind::Proof(ProofEvent::PolicySet { policy })))
    }

    /// Stores the log checkpoint with which the previous policy endorses a new policy. Repeating
    /// the command changes nothing.
    pub(super) fn hand_over(
        &mut self,
        policy_event: u64,
        checkpoint: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_page(checkpoint, "checkpoint")?;
        if self.awaited_handovers().any(|(event, _)| event == policy_event) {
            let checkpoint = checkpoint.to_owned();
            self.change(record::Policy(policy_event), |row| row.handover.clone_from(&checkpoint));
            self.record(ProofEvent::PolicyHandedOver { policy_event, checkpoint }, Vec::new());
        }
        Ok(Receipt::Done)
    }

    /// Voids all signing policies after a restore, or after a failover that may have lost events.
    /// Otherwise new log checkpoints could contradict those that third parties already hold.
    pub(crate) fn void_policies(&mut self) {
        let valid = self.signing_policies().filter(|(_, policy)| !policy.is_void);
        for event in valid.map(|(event, _)| event).collect::<Vec<_>>() {
            self.change(record::Policy(event), |row| row.is_void = true);
        }
    }
}
