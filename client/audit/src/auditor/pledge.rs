//! Applies the events of the topic `pledge` to the auditor's books.

use super::{Auditor, Step};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::event::{Event, EventKind};

/// First rules version in which a pledge cannot be accepted or activated after its loan's maturity.
const MATURITY_ENDS_OFFERS: u32 = 4;

impl Auditor {
    pub(super) fn check_pledge_event(&mut self, event: &Event, step: &mut Step<'_>) -> CheckResult {
        let rules_version = self.cluster.rules_version();

        self.announced(event, step.awaited)?;
        if rules_version >= MATURITY_ENDS_OFFERS {
            self.pledges.check_maturity(event)?;
        }
        step.follows.extend(self.take_amendment(event)?);
        step.follows.extend(self.pledges.take(event, step.awaited, &self.books, rules_version)?);
        Ok(())
    }

    /// Checks an event that is valid only as the result of an earlier event: a payment of proceeds,
    /// a margin call or its cure.
    ///
    /// The proceeds must match their enforcement sale, so this function also records each such
    /// sale.
    fn announced(&mut self, event: &Event, awaited: Option<&Awaited>) -> CheckResult {
        match (&event.what, awaited) {
            (EventKind::PledgedSold { parties, tonnes, .. }, _) => {
                self.selling = Some((*parties, *tonnes));
            }
            (EventKind::ProceedsPaid { fen, disposed, .. }, awaited) => {
                let Some(Awaited::Proceeds { fen: due, disposed: done, .. }) = awaited else {
                    return Err(Violation::new(
                        "payment of enforcement proceeds",
                        "an enforcement sale directly before this event",
                        "no such event",
                    ));
                };
                same("proceeds due to the pledgee, in fen", *due, *fen)?;
                same("whether the enforcement of the pledge is complete", *done, *disposed)?;
            }
            (EventKind::MarginCalled { .. } | EventKind::MarginCured { .. }, None) => {
                let found = event.what.name();
                return Err(Violation::new(
                    "required follow-up event",
                    "no margin call or cure",
                    found,
                ));
            }
            _ => {}
        }
        Ok(())
    }
}
