//! Applies the events of the topic `controls` to the auditor's books.

use super::{Auditor, Step, without_check};
use crate::cluster::ACCOUNT_LIFECYCLE;
use crate::controls::awaited::Awaited;
use crate::finding::CheckResult;
use crate::journal::event::{Event, EventKind};

impl Auditor {
    pub(super) fn check_proposals_event(&mut self, event: &Event, step: &Step<'_>) -> CheckResult {
        let rules_version = self.cluster.rules_version();
        match &event.what {
            EventKind::Approved { proposal, maker } => {
                self.check_approved_rows(*proposal, step.awaited)?;
                self.controls.identities.check_approval(maker, &event.actor)?;
                self.proposals.approve(event, step.awaited)?;
                if let Some(Awaited::MaybeOrder(deed)) = step.awaited {
                    self.holders.uncount(deed);
                }
            }
            EventKind::Declined { proposal, .. } => {
                if rules_version >= ACCOUNT_LIFECYCLE {
                    self.proposals.check_decliner(*proposal, &event.actor)?;
                }
                self.proposals.take(event)?;
            }
            EventKind::Proposed { .. }
            | EventKind::ProposalWithdrawn { .. }
            | EventKind::ProposalExpired { .. } => self.proposals.take(event)?,
            _ => return Err(without_check(event)),
        }
        Ok(())
    }

    pub(super) fn check_corrections_event(
        &mut self,
        event: &Event,
        step: &mut Step<'_>,
    ) -> CheckResult {
        match &event.what {
            EventKind::BankSecondPersonSet { bank, required, .. } => {
                self.set_bank_second_person(*bank, *required);
            }
            EventKind::TimeSetBack { from_ms, .. } => self.set_time_back(event, *from_ms)?,
            _ => step.follows.extend(self.take_control(event, step.awaited)?),
        }
        Ok(())
    }
}
