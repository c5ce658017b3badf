//! Recomputes the report of a search for encumbrances from the events before it.

use super::certificates::equal;
use crate::auditor::Auditor;
use crate::cluster::GRACE_IN_SEARCHES;
use crate::compliance::in_force;
use crate::controls::outflows::needed_for_trades;
use crate::finding::CheckResult;
use crate::journal::code::{Instrument, PositionPart, RestrictionScope, beijing_days};
use crate::journal::event::Event;
use crate::journal::posting::Posting;
use crate::journal::terms::{EncumbranceReport, FreezeTarget, InstrumentEncumbrances};

fn total(tonnes: impl Iterator<Item = i64>) -> i64 {
    tonnes.fold(0, i64::saturating_add)
}

impl Auditor {
    pub(crate) fn check_encumbrance_report(
        &self,
        event: &Event,
        report: &EncumbranceReport,
    ) -> CheckResult {
        let (account, today) = (report.account, beijing_days(event.ledger_time_ms));
        self.check_certified_holder(account, &report.uscc, &report.name)?;
        self.check_issuer(&report.issuer)?;
        let is_restricted =
            self.holders.check_free(account, &[RestrictionScope::Units], i64::MAX).is_err();
        equal(
            "freeze, restriction and debt stated in the search report",
            &[self.books.is_frozen(account), is_restricted, self.dues.owes_reserve(account)],
            &[report.is_frozen, report.is_restricted, report.owes_reserve],
        )?;

        let is_blocked = self.is_barred_from_pledging(event, report);
        let mut lines = Vec::new();
        for &instrument in self.books.instruments.keys() {
            let mut line = self.encumbrances_of(account, instrument)?;
            let last_day = self.pledges.usable_until.get(&instrument);
            if is_blocked || last_day.is_some_and(|last| last.days() <= today) {
                line.free = 0;
            }
            if line != InstrumentEncumbrances::default() {
                lines.push((instrument, line));
            }
        }
        equal("quantities stated in the search report", &lines, &report.instruments)?;
        self.check_coming_surrenders(event, report)
    }

    /// Returns whether the account can pledge nothing. The report's flags have been checked.
    fn is_barred_from_pledging(&self, event: &Event, report: &EncumbranceReport) -> bool {
        let account = report.account;
        // The events do not reveal whether an imported account is a province's.
        let may_be_provincial = self.books.kind(account).is_none()
            && report.instruments.iter().all(|(_, line)| line.free == 0);

        report.is_frozen
            || report.is_restricted
            || (report.owes_reserve && self.is_strict(event))
            || may_be_provincial
            || self.check_not_provincial(account).is_err()
    }

    /// Returns an instrument's line, assuming that the account may pledge the instrument.
    fn encumbrances_of(
        &self,
        account: u64,
        instrument: Instrument,
    ) -> CheckResult<InstrumentEncumbrances> {
        let tonnes = |part| self.books.tonnes(account, instrument, part);
        let positions = self.books.account(account)?.holdings.get(&instrument);
        let [pledged, offered, stayed] = self.collateral_totals(account, instrument)?;
        let locks = self.locks.held().filter(|(of, code, _)| (*of, *code) == (account, instrument));
        let locked = total(locks.map(|(.., tonnes)| tonnes));
        let freezes = self.freezes.active_after(0).filter(|(_, freeze)| {
            freeze.account == account
                && matches!(freeze.target, FreezeTarget::Tonnes { instrument: of, .. } if of == instrument)
        });
        let repos = || self.repos.open_terms().filter(|terms| terms.instrument == instrument);
        let undertakings =
            self.pledges.undertakings_of(account).filter(|it| it.instrument == instrument);

        let debit = Posting::Goods { account, instrument, part: PositionPart::Trading, tonnes: -1 };
        let sold = self.day.as_ref().map_or(0, |day| needed_for_trades(day, &debit));
        let needed = sold.max(self.controls.reservations.needs(0)(&debit));
        let trading = tonnes(PositionPart::Trading);
        let committed = i64::try_from(needed).unwrap_or(i64::MAX).min(trading);
        let recalled = self.compliance.pending_recall((account, instrument));
        Ok(InstrumentEncumbrances {
            held: total(positions.into_iter().flatten().copied()),
            free: (tonnes(PositionPart::Registered) - recalled)
                .saturating_add(trading - committed)
                .max(0),
            pledged,
            offered,
            reserve_security: tonnes(PositionPart::Pledged) - pledged - offered,
            frozen: tonnes(PositionPart::Frozen),
            stayed,
            queued: total(freezes.map(|(_, freeze)| freeze.queued)),
            locked,
            set_aside: tonnes(PositionPart::PendingOut) - locked,
            committed,
            bought_today: tonnes(PositionPart::PendingIn),
            repo_bought: total(repos().filter(|it| it.buyer == account).map(|it| it.tonnes)),
            repo_sold: total(repos().filter(|it| it.seller == account).map(|it| it.tonnes)),
            undertaken: total(undertakings.map(|terms| terms.tonnes)),
            recalled,
        })
    }

    /// Returns the pledged, the offered and the stayed tonnes.
    fn collateral_totals(&self, account: u64, instrument: Instrument) -> CheckResult<[i64; 3]> {
        let (mut pledged, mut offered, mut stayed) = (0, 0, 0);
        for number in self.pledges.by_pledgor.get(&account).into_iter().flatten() {
            let pledge = self.pledges.get(*number)?;
            let tonnes_if = |counts: bool| {
                if counts && pledge.instrument == instrument { pledge.tonnes } else { 0 }
            };
            pledged += tonnes_if(pledge.is_active());
            offered += tonnes_if(pledge.is_offer());
            stayed += tonnes_if(pledge.stays > 0);
            offered +=
                pledge.other.filter(|it| it.instrument == instrument).map_or(0, |it| it.tonnes);
        }
        Ok([pledged, offered, stayed])
    }

    fn check_coming_surrenders(&self, event: &Event, report: &EncumbranceReport) -> CheckResult {
        let in_force = in_force!(self, event);
        let mut expected = Vec::new();
        for year in self.compliance.years().into_iter().rev() {
            let owed = self.compliance.verified_and_surrendered(report.account, year);
            let Some((verified, surrendered)) = owed else { continue };
            let shortfall = (i128::from(verified) - surrendered).max(0);
            if shortfall > 0 || expected.is_empty() {
                let deadline = (shortfall > 0 && in_force.rules_version >= GRACE_IN_SEARCHES)
                    .then(|| self.compliance.extended_deadline(report.account, year, in_force))
                    .flatten()
                    .or_else(|| self.parameters.surrender_deadline(year, in_force.today));
                expected.insert(0, (year, verified, shortfall, deadline));
            }
        }
        let stated = report.surrenders.iter();
        let stated = stated
            .map(|it| (it.year, it.verified, i128::from(it.shortfall), Some(it.deadline.days())));
        equal("obligations stated in the search report", &expected, &stated.collect())
    }
}
