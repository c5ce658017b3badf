//! Checks that an event is not one of the operations that version 9 of the rules forbids, such as a
//! withdrawal by an account that owes the reserve.

use registry_wording::text;

use crate::auditor::Auditor;
use crate::cluster::OUTFLOWS_GATED;
use crate::controls::outflows::needed_for_trades;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::code::{Date, HolderKind, Instrument, ParameterName, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::settlement::day::{Day, State};

/// The first vintage. It has no instrument of its own: allowances of 2019 are booked as `CEA-2020`.
pub(crate) const FIRST_VINTAGE: u64 = 2019;

impl Auditor {
    /// Checks that version 9 of the rules does not forbid the event. Called before the event
    /// changes the books.
    pub(crate) fn check_not_refused(&self, event: &Event) -> CheckResult {
        let today = beijing_days(event.ledger_time_ms);
        match &event.what {
            EventKind::InstrumentRegistered { instrument, .. }
                if instrument.vintage() == Some(FIRST_VINTAGE) =>
            {
                Err(Violation::new(
                    "instrument",
                    "CEA-2020, which includes the 2019 vintage",
                    instrument,
                ))
            }
            EventKind::Issued { .. } | EventKind::AccountsLoaded { .. }
                if self.parameters.has_bridge(today) =>
            {
                let issues = event.postings.iter().any(|posting| {
                    matches!(posting, Posting::Goods { instrument, .. } if instrument.vintage().is_none())
                });
                same(
                    "whether this registry issues CCER while the CCER bridge is switched on",
                    false,
                    issues,
                )
            }
            EventKind::ParameterSet { name: ParameterName::ReserveAccount, value, .. } => {
                match value.parse() {
                    Ok(keeper @ 1..) => self.books.must_be_of_kind(keeper, HolderKind::Institution),
                    _ => Ok(()),
                }
            }
            EventKind::WithdrawalRequested { .. } => {
                let owes = event
                    .postings
                    .iter()
                    .filter_map(Posting::giver)
                    .any(|of| self.dues.owes_reserve(of));
                same("whether the withdrawing account owes the reserve", false, owes)
            }
            EventKind::PledgeAccepted { parties } | EventKind::PledgeActivated { parties, .. } => {
                let pledge = self.pledges.get(parties.pledge)?;
                let is_disputed = self
                    .day_of_last_close(pledge.instrument)
                    .is_some_and(|day| day.state == State::Disputed);
                same("whether the last close is disputed", false, is_disputed)?;
                // An overdue loan is rejected by a separate check.
                self.check_usable_on(pledge.instrument, pledge.terms.maturity)
            }
            // An early default, which officers confirm, does not rest on a close.
            EventKind::PledgeDefaulted { parties, .. } if event.actor.starts_with("bank/") => {
                let pledge = self.pledges.get(parties.pledge)?;
                let stands = self.day_of_last_close(pledge.instrument).is_none_or(Day::stands);
                let has_matured = event.ledger_time_ms >= pledge.matured_ms();
                same(
                    "whether the close that a default is based on is confirmed",
                    true,
                    stands || has_matured,
                )
            }
            EventKind::RepoProposed { terms, .. } => {
                self.check_usable_on(terms.instrument, terms.return_date)
            }
            EventKind::RepoOpened { repo, .. } => self
                .repos
                .terms(*repo)
                .map_or(Ok(()), |terms| self.check_usable_on(terms.instrument, terms.return_date)),
            _ => Ok(()),
        }
    }

    /// Checks, after an event is booked, that each debited account still has enough allowances and
    /// money for its undelivered trades.
    pub(crate) fn check_deliverable(&self, event: &Event) -> CheckResult {
        let is_bound = matches!(
            event.what,
            EventKind::HoldingMoved {}
                | EventKind::PledgeProposed { .. }
                | EventKind::PledgeAdded { .. }
                | EventKind::SubstitutionOffered { .. }
                | EventKind::ClaimPaid { .. }
                | EventKind::ClaimTakenOver { .. }
                | EventKind::WithdrawalRequested { .. }
                | EventKind::RepoOpened { .. }
                | EventKind::TradeReversed { .. }
                | EventKind::TradeCorrected { .. }
        );
        let is_bound_since_12 = matches!(
            event.what,
            EventKind::FeeCharged { .. }
                | EventKind::TradingFeesCharged { .. }
                | EventKind::ReserveRepaid { .. }
        );
        let is_bound =
            is_bound || (is_bound_since_12 && self.cluster.rules_version() >= OUTFLOWS_GATED);
        let Some(day) = self.day.as_ref().filter(|_| is_bound) else { return Ok(()) };
        for posting in &event.postings {
            let (account, left) = match *posting {
                Posting::Goods { account, instrument, part, .. } => {
                    (account, self.books.tonnes(account, instrument, part))
                }
                Posting::Cash { account, bank, part, .. } => {
                    (account, self.books.fen(account, bank, part))
                }
                _ => continue,
            };
            let needed = needed_for_trades(day, posting);
            if needed > left.into() {
                let what =
                    text!("balance that account {account} has left for its undelivered trades");
                return Err(Violation::new(what, text!("{needed} or more"), left));
            }
        }
        Ok(())
    }

    /// Returns the settlement day in progress, if the instrument's latest closing price is from
    /// that day.
    fn day_of_last_close(&self, instrument: Instrument) -> Option<&Day> {
        let closed_on = self.books.instruments.get(&instrument)?.last_close_date;
        self.day.as_ref().filter(|day| Some(day.date) == closed_on)
    }

    fn check_usable_on(&self, instrument: Instrument, date: Date) -> CheckResult {
        match self.pledges.usable_until.get(&instrument).filter(|until| **until < date) {
            None => Ok(()),
            Some(until) => Err(Violation::new(
                text!("last usable day of {instrument}"),
                text!("{date} or later"),
                until,
            )),
        }
    }
}
