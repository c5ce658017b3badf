//! Applies the events of the topic `holder` to the auditor's books.

use super::{Auditor, Loaded, Step, without_check};
use crate::books::Holder;
use crate::finding::{CheckResult, same};
use crate::holder::check_consent;
use crate::journal::code::{HolderKind, beijing_days};
use crate::journal::event::{Event, EventKind};

impl Auditor {
    pub(super) fn check_holder_event(&mut self, event: &Event, step: &mut Step<'_>) -> CheckResult {
        match &event.what {
            EventKind::HoldingMoved {} => self.books.must_be_free(&event.postings)?,
            EventKind::AccountOpened { account, uscc, name, holder } => {
                if *holder == HolderKind::Person {
                    let admitted =
                        self.parameters.admits_persons(beijing_days(event.ledger_time_ms));
                    same("whether natural persons may open accounts", true, admitted)?;
                }
                let called = (uscc.clone(), name.clone());
                let holder = Holder { called, kind: Some(*holder) };
                self.books.open_account(*account, Some(holder))?;
            }
            EventKind::AccountChanged { account, uscc, name, former_uscc, former_name, .. } => {
                let former = (former_uscc.clone(), former_name.clone());
                self.compliance.files.rename(*account, former_uscc)?;
                self.books.rename(*account, former, (uscc.clone(), name.clone()))?;
            }
            EventKind::AccountRestricted { account, .. }
            | EventKind::RestrictionLifted { account, .. } => {
                self.books.account(*account)?;
                step.follows.extend(self.holders.restrict(event, self.cluster.ids.id_of(event))?);
            }
            EventKind::LimitsSet { account, limits, .. } => {
                self.books.account(*account)?;
                self.holders.set_limits(*account, *limits)?;
            }
            EventKind::AccountClosed { .. } => self.close_account(event)?,
            EventKind::Reorganised { .. } => {
                let reviews_successions = self.has_extra_controls(event);
                self.compliance.publish(event, step.awaited, &self.books, reviews_successions)?
            }
            EventKind::AccountsLoaded { first, count, accounts_sha256: sha256, .. } => {
                for account in *first..first.saturating_add(*count) {
                    self.books.open_account(account, None)?;
                }
                self.loaded.push(Loaded { first: *first, count: *count, sha256: *sha256 });
            }
            EventKind::ConsentSet { .. } => check_consent(event, &self.books)?,
            _ => return Err(without_check(event)),
        }
        Ok(())
    }
}
