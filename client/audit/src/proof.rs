//! Audits the signing policies for log checkpoints, proof certificates and participants'
//! signatures.

mod certificates;
mod encumbrances;
pub(crate) mod events;
mod signatures;

use std::collections::BTreeMap;

pub(crate) use certificates::Cancellations;
use registry_proof::{Policy, SignedCheckpoint};
pub(crate) use signatures::Signatures;

use crate::controls::actors::by_role;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::event::{Event, EventKind};
use crate::state::stored_books::kept;

/// The text of each policy, by the number of the event that set it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Policies {
    texts: BTreeMap<u64, String>,
}

kept!(Policies: texts);

fn policy(text: &str) -> CheckResult<Policy> {
    text.parse().map_err(|why| Violation::new("text of the signing policy", "a valid policy", why))
}

impl Policies {
    pub(crate) fn take(&mut self, event: &Event) -> CheckResult {
        match &event.what {
            EventKind::PolicySet { policy: text } => {
                policy(text)?;
                self.texts.insert(event.number, text.clone());
                Ok(())
            }
            EventKind::PolicyHandedOver { policy_event, checkpoint } => {
                by_role(event, "node")?;
                self.check_handover(*policy_event, checkpoint, event.number)
            }
            _ => Ok(()),
        }
    }

    /// Returns the issuing body that the latest policy names.
    fn issuer(&self) -> Option<&str> {
        self.texts.values().next_back()?.lines().find_map(|line| line.strip_prefix("# issuer "))
    }

    fn check_handover(&self, policy_event: u64, checkpoint: &str, now: u64) -> CheckResult {
        let before = self.texts.range(..policy_event).next_back();
        let Some((_, before)) = before.filter(|_| self.texts.contains_key(&policy_event)) else {
            return Err(Violation::new(
                "event that the policy handover refers to",
                "an event that replaces an earlier signing policy",
                policy_event,
            ));
        };
        let unsigned = |why: String| {
            Violation::new(
                "log checkpoint of the policy handover",
                "the signatures that the previous policy requires",
                why,
            )
        };
        let signed =
            checkpoint.parse::<SignedCheckpoint>().map_err(|why| unsigned(why.to_string()))?;
        policy(before)?.check(&signed).map_err(|why| unsigned(why.to_string()))?;
        let has_it = (policy_event..now).contains(&signed.checkpoint.size);
        same("whether the log checkpoint includes the event that set the new policy", true, has_it)
    }
}
