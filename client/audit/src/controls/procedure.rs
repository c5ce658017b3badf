//! Checks the requirements that versions 12 and 13 of the rules added to older kinds of event.

use super::actors::institution;
use crate::auditor::Auditor;
use crate::cluster::AUTOMATIC_DAYS;
use crate::controls::actors::{by_role, is_officer};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, between, label, same};
use crate::journal::code::{DAY_MS, Date, TransferCause, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::pledge::Stage;
use crate::repo::RepoTerms;

/// The earliest year for which emissions can be recorded.
const FIRST_YEAR: u64 = 2019;

impl Auditor {
    /// Checks an event before it changes the books, and returns the events that follow it.
    pub(crate) fn check_procedure(&self, event: &Event) -> CheckResult<Vec<Awaited>> {
        let is_strict = self.is_strict(event);
        if is_strict {
            self.check_under_strict(event)?;
            self.check_extra_controls(event)?;
        }
        // The commands below may be submitted directly or proposed to a checker. Under strict
        // controls, an officer must propose those that are risky.
        let order = |is_risky: bool| match is_strict && is_risky && is_officer(&event.actor) {
            true => Awaited::Approval { province: None, by_operators: false },
            false => Awaited::MaybeApproval,
        };
        Ok(match &event.what {
            EventKind::Deposited {}
            | EventKind::SuspenseDeposited { .. }
            | EventKind::ReserveFunded { .. } => {
                vec![Awaited::Reference { is_required: is_strict }]
            }
            EventKind::SuspenseAllocated { .. } | EventKind::SuspenseReturned { .. } => {
                vec![Awaited::Reference { is_required: false }, order(true)]
            }
            EventKind::DayOpened { date, topup_window_ms } => {
                let is_short = self.is_short_window(event, *topup_window_ms);
                let is_risky =
                    is_short || *topup_window_ms > DAY_MS || self.skips_a_trading_day(*date);
                if is_risky && self.cluster.rules_version() >= AUTOMATIC_DAYS {
                    by_role(event, "registry")?;
                }
                vec![order(is_risky)]
            }
            EventKind::BankOpened { .. }
            | EventKind::InstrumentRegistered { .. }
            | EventKind::UsableUntilSet { .. }
            | EventKind::HolidaysSet { .. }
            | EventKind::FeeCharged { .. }
            | EventKind::ProvinceAssigned { .. }
            | EventKind::EmissionsRecorded { .. }
            | EventKind::CarryOverDeclined { .. } => vec![order(true)],
            EventKind::PledgeProposed { pledge, .. } => {
                vec![Awaited::Ceiling { pledge: *pledge, is_required: is_strict }]
            }
            EventKind::PledgeDefaulted { parties, claim_fen, .. } => {
                self.check_claim(event, parties.pledge, *claim_fen)?;
                Vec::new()
            }
            EventKind::ClaimCorrected { parties, claim_fen, .. } => {
                self.check_corrected_claim(parties.pledge, *claim_fen)?;
                Vec::new()
            }
            EventKind::ReserveRepaid { claim_fen: 0 } => self.release_after(event),
            EventKind::ParameterSet { .. } => {
                self.check_plausible(event)?;
                Vec::new()
            }
            _ => Vec::new(),
        })
    }

    /// Checks an event that declines a pledge offer, and returns the event that may or must follow
    /// it.
    ///
    /// A checker's approval is normally optional. Under strict controls, it is required when an
    /// officer declines an accepted pledge, unless a court freeze ends the offer.
    pub(crate) fn check_offer_refusal(
        &self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Option<Awaited>> {
        let is_for_freeze = matches!(awaited, Some(Awaited::ApprovalOrFreeze | Awaited::Freeze));
        Ok(match &event.what {
            EventKind::PledgeDeclined { .. } | EventKind::SubstitutionEnded { .. }
                if is_for_freeze =>
            {
                Some(Awaited::Freeze)
            }
            EventKind::PledgeDeclined { parties } if is_officer(&event.actor) => {
                let is_accepted = self.pledges.get(parties.pledge)?.stage == Stage::Accepted;
                Some(match is_accepted && self.is_strict(event) {
                    true => Awaited::ApprovalOrFreeze,
                    false => Awaited::MaybeApproval,
                })
            }
            _ => None,
        })
    }

    fn skips_a_trading_day(&self, date: Date) -> bool {
        self.last_date.is_some_and(|last| self.has_trading_day(last.days() + 1, date.days() - 1))
    }

    fn check_under_strict(&self, event: &Event) -> CheckResult {
        let today = beijing_days(event.ledger_time_ms);
        let by_bank =
            |bank: u64| same("actor", format!("bank/{bank}").as_str(), institution(&event.actor));
        let mut givers = event.postings.iter().filter_map(Posting::giver);
        match &event.what {
            EventKind::Deposited {}
            | EventKind::SuspenseDeposited { .. }
            | EventKind::ReserveFunded { .. } => {
                event.postings.iter().filter_map(Posting::bank).try_for_each(by_bank)
            }
            EventKind::BalanceReported { bank, .. } => by_bank(*bank),
            EventKind::AccountsLoaded { .. } if self.has_further_controls(event) => {
                let has_money = event.postings.iter().any(|posting| posting.bank().is_some());
                same("whether the imported accounts include cash balances", false, has_money)
            }
            EventKind::Issued { .. } | EventKind::Allocated { .. } => {
                self.controls.documents.check_unused(event)
            }
            EventKind::AccountClosed { account, .. } => self.check_all_is_booked(*account, today),
            EventKind::RepoProposed { terms, .. } => {
                self.check_no_debt(terms.seller)?;
                self.check_repo_prices(terms, today)
            }
            EventKind::RepoOpened { repo, .. } => {
                givers.try_for_each(|giver| self.check_no_debt(giver))?;
                self.repos.terms(*repo).map_or(Ok(()), |terms| self.check_repo_prices(terms, today))
            }
            EventKind::PledgeProposed { pledgor, terms, .. } => {
                self.check_no_debt(*pledgor)?;
                between(
                    "cure period of the pledge, in ms",
                    (DAY_MS, 90 * DAY_MS),
                    terms.cure_period_ms,
                )
            }
            EventKind::UndertakingMade { account, .. } => self.check_no_debt(*account),
            EventKind::Transferred { cause: TransferCause::Court, .. } => Ok(()),
            EventKind::Transferred { .. }
            | EventKind::PledgeAdded { .. }
            | EventKind::SubstitutionOffered { .. }
            | EventKind::ClaimPaid { .. }
            | EventKind::ClaimTakenOver { .. }
            | EventKind::LockOffered { .. }
            | EventKind::HelpGiven { .. }
            | EventKind::UnitsCancelled { .. } => givers.try_for_each(|it| self.check_no_debt(it)),
            _ => Ok(()),
        }
    }

    pub(crate) fn check_no_debt(&self, account: u64) -> CheckResult {
        let what = label!("whether account {account} owes the reserve");
        same(what, false, self.dues.owes_reserve(account))
    }

    fn check_repo_prices(&self, terms: &RepoTerms, today: i64) -> CheckResult {
        let close_fen = self.valuation_fen(terms.instrument);
        let band = self.parameters.block_band_fen(terms.instrument, close_fen, today);
        between("opening price of a repo, in fen", band, terms.opening_price_fen)?;
        between("return price of a repo, in fen", band, terms.return_price_fen)
    }

    /// Checks that an account's fees have been charged and its emissions recorded before it is
    /// closed.
    fn check_all_is_booked(&self, account: u64, today: i64) -> CheckResult {
        let rate_bp = self.day.as_ref().map_or(0, |day| self.parameters.trading_fee_bp(day.date));
        let unpaid = self.fees.unpaid_fen(account, self.day.as_ref(), rate_bp);
        same(label!("unpaid trading fees of account {account}, in fen"), 0, unpaid)?;
        if self.compliance.province_of(account).is_err() {
            return Ok(());
        }
        let this_year = Date::from_days(today).map_or(0, Date::year);
        (this_year.saturating_sub(1).max(FIRST_YEAR)..=this_year).try_for_each(|year| {
            let is_verified = self.compliance.verified_and_surrendered(account, year).is_some();
            let found = if is_verified { "verified" } else { "none" };
            same(label!("emissions of account {account} in {year}"), "verified", found)
        })
    }
}
