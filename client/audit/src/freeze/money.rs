//! Payments of frozen money, and the notices that a freeze of an account sends to its banks.

use super::Freeze;
use crate::auditor::Auditor;
use crate::cluster::FREEZES_HAVE_TERMS;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between};
use crate::journal::code::CashPot;
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::{Posting, money_paid_into};
use crate::journal::terms::FreezeTarget;
use crate::pledge::must_post;

impl Freeze {
    /// Audits the payment of frozen money out of the market on a court's order.
    pub(super) fn pay_out(&mut self, event: &Event) -> CheckResult {
        let FreezeTarget::Money { account, bank, .. } = self.target else {
            return Err(Violation::new(
                "target of the freeze",
                "money",
                format!("{:?}", self.target),
            ));
        };
        let fen = match event.postings.last() {
            Some(Posting::CashPot { fen, .. }) => *fen,
            _ => 0,
        };
        between("frozen money that is paid out, in fen", (1, self.fen), fen)?;
        must_post(event, &money_paid_into(CashPot::Withdrawn, account, bank, fen))?;
        self.fen -= fen;
        Ok(())
    }
}

impl Auditor {
    /// Returns the events that must notify banks when an account has just been frozen or unfrozen:
    /// one for each of its open withdrawals.
    pub(super) fn notices_to_banks(&self, account: u64, was_frozen: bool) -> Vec<Awaited> {
        let has_changed = self.books.is_frozen(account) != was_frozen;
        if !has_changed || self.cluster.rules_version() < FREEZES_HAVE_TERMS {
            return Vec::new();
        }
        let notice = |(withdrawal, bank)| match was_frozen {
            true => EventKind::WithdrawalResumed { withdrawal, account, bank },
            false => EventKind::WithdrawalHeld { withdrawal, account, bank },
        };
        let open = self.dues.withdrawals_of(account);
        open.map(|withdrawal| Awaited::consequence(notice(withdrawal), 0)).collect()
    }
}
