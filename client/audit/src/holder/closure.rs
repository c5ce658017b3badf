//! Audits account closure, which is permanent and requires that the account holds and owes nothing.

use super::Holders;
use crate::auditor::Auditor;
use crate::finding::{CheckResult, Violation, label};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

#[derive(Clone, Debug)]
pub(super) struct Closure {
    pub(super) successor: Option<u64>,
    pub(super) document: String,
    pub(super) closed_at_ms: i64,
}

kept!(Closure: successor, document, closed_at_ms);

impl Auditor {
    pub(crate) fn close_account(&mut self, event: &Event) -> CheckResult {
        let EventKind::AccountClosed { account, successor, document } = &event.what else {
            return Ok(());
        };
        if let Some(successor) = *successor {
            self.books.account(successor)?;
            self.holders.check_open(successor)?;
            if successor == *account {
                return Err(Violation::new(
                    "successor",
                    "an account other than the closed account",
                    successor,
                ));
            }
        }
        if let Some(obstacle) = self.obstacle(*account)? {
            let what = label!("obstacle to closing account {account}");
            return Err(Violation::new(what, "nothing", obstacle));
        }
        let (successor, document) = (*successor, document.clone());
        let closure = Closure { successor, document, closed_at_ms: event.ledger_time_ms };
        self.holders.closed.insert(*account, closure);
        Ok(())
    }

    /// Returns the first obstacle to closing the account. Pledges and open withdrawals need no
    /// check of their own, because their allowances and money are still in the account.
    fn obstacle(&self, account: u64) -> CheckResult<Option<&'static str>> {
        let books = self.books.account(account)?;
        let obstacles = [
            ("allowances", books.holdings.values().flatten().any(|tonnes| *tonnes != 0)),
            ("money", books.cash.values().flatten().any(|fen| *fen != 0)),
            ("a debt to the reserve", self.dues.owes_reserve(account)),
            ("a pending recall", self.compliance.has_pending_recall(account)),
            ("offsets", self.compliance.has_offsets_left(account)),
            ("allowances that are locked for this account", self.locks.has_for(account)),
            ("an open undertaking to pledge", self.pledges.undertaking_count(account) > 0),
            ("a remaining deduction", self.compliance.entitlements.remaining(account) > 0),
            ("the claim of an open pledge", self.pledges.has_insured_claim(account)),
            ("a freeze", self.freezes.active_after(0).any(|(_, one)| one.account == account)),
            ("a restriction", self.holders.restrictions.contains_key(&account)),
            ("an undecided surrender", self.compliance.has_surrender_waiting(account)),
            ("an unmet surrender obligation", self.compliance.has_unmet_obligation(account)),
            ("an unfinished repo", self.repos.has_running(account)),
            (
                "an undelivered trade",
                self.day.as_ref().is_some_and(|day| day.has_trade_waiting(account)),
            ),
            (
                "the account is a province's own account",
                self.compliance.is_provincial_account(account, &self.books),
            ),
        ];
        Ok(obstacles.into_iter().find_map(|(obstacle, stands)| stands.then_some(obstacle)))
    }
}

impl Holders {
    /// Checks that the event does not involve a closed account. Trades are checked separately.
    pub(crate) fn check_none_closed(&self, event: &Event) -> CheckResult {
        if self.closed.is_empty() {
            return Ok(());
        }
        let mut posted = event.postings.iter().filter_map(Posting::account);
        posted.try_for_each(|account| self.check_open(account))?;
        match &event.what {
            EventKind::AccountChanged { account, .. }
            | EventKind::AccountRestricted { account, .. }
            | EventKind::LimitsSet { account, .. }
            | EventKind::SectorsSet { account, .. }
            | EventKind::PendingRecallSet { account, .. }
            | EventKind::SurrenderReversed { account, .. }
            | EventKind::AccountClosed { account, .. }
            | EventKind::Frozen { account, .. }
            | EventKind::ProvinceAssigned { account, .. }
            | EventKind::EmissionsRecorded { account, .. }
            | EventKind::EmissionsCorrected { account, .. }
            | EventKind::InstallationsSet { account, .. }
            | EventKind::InstallationsVerified { account, .. }
            | EventKind::EmissionsDeclared { account, .. }
            | EventKind::DeductionOrdered { account, .. }
            | EventKind::DeductionWithheld { account, .. }
            | EventKind::AllocationFinalized { account, .. }
            | EventKind::SearchConsentSet { account, .. }
            | EventKind::IntensityConsentSet { account, .. }
            | EventKind::MeasureRecorded { account, .. }
            | EventKind::UndertakingMade { account, .. }
            | EventKind::InsurerNamed { insurer: account, .. }
            | EventKind::HelpAsked { helper: account, .. } => self.check_open(*account),
            EventKind::LockOffered { parties, .. } | EventKind::LockRestored { parties, .. } => {
                self.check_open(parties.house)
            }
            EventKind::AuctionAnnounced { notice, .. } => self.check_open(notice.applicant),
            EventKind::RepoProposed { terms, .. } => {
                self.check_open(terms.seller)?;
                self.check_open(terms.buyer)
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn is_closed(&self, account: u64) -> bool {
        self.closed.contains_key(&account)
    }

    pub(crate) fn check_open(&self, account: u64) -> CheckResult {
        match self.is_closed(account) {
            false => Ok(()),
            true => Err(Violation::new("account", "an account that is not closed", account)),
        }
    }
}
