//! Applies the events of the topic `compliance` to the auditor's books.

use super::{Auditor, Step, without_check};
use crate::compliance::{self, in_force};
use crate::controls::awaited::Awaited;
use crate::finding::CheckResult;
use crate::journal::event::{Event, EventKind};
use crate::pledge::must_post;

/// First rules version in which a province cannot allocate from an account under a court freeze.
const FREEZE_BINDS_PROVINCES: u32 = 4;
/// First rules version in which a carry-over must wait until no settlement day in its sales period
/// can still be opened.
const CARRY_OVER_EXCLUDES_OPENABLE_DAYS: u32 = 4;

impl Auditor {
    pub(super) fn check_compliance_event(
        &mut self,
        event: &Event,
        step: &mut Step<'_>,
    ) -> CheckResult {
        let rules_version = self.cluster.rules_version();

        if rules_version >= FREEZE_BINDS_PROVINCES {
            compliance::check_allocation_not_frozen(event, &self.books)?;
        }
        if rules_version >= CARRY_OVER_EXCLUDES_OPENABLE_DAYS
            && let EventKind::CarriedOver { sold_from, sold_to, .. } = event.what
        {
            self.check_sold_days(sold_from, sold_to)?;
        }
        self.check_surrendered_purchase(event)?;
        let open_day = self.day.as_ref().map(|day| day.date);
        let in_force = in_force!(self, event);
        self.compliance.take(event, &self.books, open_day, in_force)?;
        step.follows.extend(compliance::publication_of(event, rules_version));
        if let EventKind::HelpDeclined { surrender: after_surrender, .. } = event.what
            && let Some(&Awaited::Closure { account, .. }) = step.awaited
        {
            step.follows.push(Awaited::Closure { account, after_repo: u64::MAX, after_surrender });
        }
        Ok(())
    }

    pub(super) fn check_recall_event(&mut self, event: &Event, step: &Step<'_>) -> CheckResult {
        if let EventKind::RecallSecured { account } = event.what {
            // If the event is awaited, a day's opening has determined the account and the postings.
            if step.awaited.is_none() {
                let recall = self.check_move_for_recall(event, account)?;
                self.following.add(event, vec![recall]);
            }
            return Ok(());
        }
        let EventKind::PendingRecallSet { account, instrument, tonnes, .. } = &event.what else {
            return Err(without_check(event));
        };
        self.compliance.set_pending_recall((*account, *instrument), *tonnes, &self.books)?;
        must_post(event, &self.recall_postings(event, (*account, *instrument), *tonnes))
    }

    pub(super) fn check_offset_event(&mut self, event: &Event, step: &mut Step<'_>) -> CheckResult {
        let in_force = in_force!(self, event);
        let accounts = (&self.books, &self.holders);
        step.follows.extend(self.compliance.take_offset(
            event,
            step.awaited,
            accounts,
            in_force,
        )?);
        Ok(())
    }

    pub(super) fn check_carry_over_event(
        &mut self,
        event: &Event,
        step: &mut Step<'_>,
    ) -> CheckResult {
        match &event.what {
            EventKind::CarryOverLimitFixed { limit } => {
                self.fix_limit(event, limit)?;
                step.follows.push(Awaited::RestOfOrder { kind: event.what.name() });
            }
            EventKind::CarryOverApplied { .. }
            | EventKind::CarryOverProcessed { .. }
            | EventKind::CarryOverDeclined { .. } => {
                let in_force = in_force!(self, event);
                step.follows.extend(self.compliance.take_application(
                    event,
                    step.awaited,
                    &self.books,
                    in_force,
                )?);
            }
            _ => return Err(without_check(event)),
        }
        Ok(())
    }
}
