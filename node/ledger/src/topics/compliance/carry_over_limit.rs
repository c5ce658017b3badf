//! Decides which firms may carry over allowances, and how many.
//!
//! A firm's limit is a base quantity plus a share of its net sales, but at most the quantity that
//! it held on the cut-off date.

use std::collections::BTreeSet;

use super::{
    CARRY_OVERS_PER_ORDER, CarryOverFigures, CarryOverLimit, ComplianceEvent, ComplianceYear,
    QUANTITY, Sector, messages, plus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, Date, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::parameters::{CarryOverTerms, Vintages};

const ACCOUNT: &str = "account_id";

/// An account's eligibility, limit and used quantity for the carry-over into one vintage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CarryOverStanding {
    pub fixed: Option<CarryOverLimit>,
    /// The quantity that the account has already carried over or applied to carry over.
    pub used: Quantity,
    pub terms: CarryOverTerms,
    /// The account's net sales, computed from the trades that this registry settled.
    pub net_sold: Quantity,
    pub is_emitter: bool,
    pub missed_years: Vec<ComplianceYear>,
}

impl Ledger {
    /// # Errors
    /// Rejects with `UNKNOWN_ACCOUNT`, `WRONG_INSTRUMENT` or `VINTAGE_NOT_ALLOWED`.
    pub fn carry_over_standing(
        &self,
        account: AccountId,
        to: InstrumentCode,
    ) -> Result<CarryOverStanding, Rejection> {
        let kind = self.known_account(account, ACCOUNT)?.kind;
        let vintage = self.later_vintage(to)?;
        let terms = self.carry_over_terms(vintage);
        let net_sold = self.net_sold(account, vintage.year(), terms.sold_from, terms.cut_off);
        Ok(CarryOverStanding {
            fixed: self.compliance.carry_over_limits.get(&(account, to)).cloned(),
            used: self.carry_over_used(account, to)?,
            terms,
            net_sold: saturated(net_sold),
            is_emitter: kind == AccountKind::Emitter,
            missed_years: self.missed_years(account, terms.years),
        })
    }

    pub(super) fn fix_carry_over_limits(
        &mut self,
        to: InstrumentCode,
        cut_off: Date,
        firms: &[CarryOverFigures],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const CUT_OFF: &str = "cut_off_date";
        let vintage = self.later_vintage(to)?;
        check_count(firms.len(), "firms")?;
        text::check_line(document, "document")?;
        let terms = self.carry_over_terms(vintage);
        if cut_off != terms.cut_off {
            let message = messages::cut_off_differs(to, terms.cut_off, cut_off);
            return Err(Rejection::new(Reason::OutOfRange, CUT_OFF, message));
        }
        self.check_window(terms.sold_from, cut_off)
            .map_err(|refused| Rejection { field: CUT_OFF.to_owned(), ..refused })?;
        let (mut seen, mut limits) = (BTreeSet::new(), Vec::with_capacity(firms.len()));
        for (index, figures) in firms.iter().enumerate() {
            let limit = self.limit_from(figures, vintage, terms, &mut seen);
            limits.push(CarryOverLimit {
                figures: *figures,
                to,
                sold_from: terms.sold_from,
                cut_off,
                limit: limit.map_err(|refused| refused.inside(&format!("firms[{index}]")))?,
                document: document.to_owned(),
            });
        }

        for limit in &limits {
            self.put(record::CarryOverLimit(limit.figures.account, to), limit.clone());
            let what = ComplianceEvent::CarryOverLimitFixed { limit: Box::new(limit.clone()) };
            self.record(what, Vec::new());
        }
        Ok(MarketReceipt::Limits { limits }.into())
    }

    fn limit_from(
        &self,
        figures: &CarryOverFigures,
        vintage: ComplianceYear,
        terms: CarryOverTerms,
        seen: &mut BTreeSet<AccountId>,
    ) -> Result<Quantity, Rejection> {
        let CarryOverFigures { account, sector, held, net_sold, .. } = *figures;
        let refuse = |reason, field: &str, message| Err(Rejection::new(reason, field, message));
        self.require_may_carry_over(account, vintage)?;
        if !seen.insert(account) {
            let message = messages::account_repeated(account.0);
            return refuse(Reason::Malformed, ACCOUNT, message);
        }
        if held.0 < 0 {
            let message = messages::held_negative(held.0);
            return refuse(Reason::OutOfRange, "held_tco2e", message);
        }
        if figures.is_taken_over {
            if self.all_days().keys().next().is_some_and(|first| *first <= terms.sold_from) {
                let message = messages::own_figures_required(terms.sold_from);
                return refuse(Reason::FiguresDiffer, "taken_over", message);
            }
        } else {
            let own = self.net_sold(account, vintage.year(), terms.sold_from, terms.cut_off);
            if own != i128::from(net_sold.0) {
                let message = messages::net_sales_differ(account.0, own, net_sold.0);
                return refuse(Reason::FiguresDiffer, "net_sold_tco2e", message);
            }
        }
        let days = (terms.sold_from, terms.cut_off);
        Ok(held.min(saturated(self.firms_limit(account, sector, vintage, net_sold.0.into(), days))))
    }

    /// Returns a firm's carry-over limit, before it is capped at the firm's holdings. `sector` is a
    /// fallback for a firm that has no recorded sectors.
    pub(super) fn firms_limit(
        &self,
        account: AccountId,
        sector: Sector,
        vintage: ComplianceYear,
        net_sold: i128,
        (from, to): (Date, Date),
    ) -> i128 {
        let (recorded, named) = (self.sectors_of(account), [sector]);
        let net_sold =
            net_sold.saturating_sub(self.bought_by_repo(account, vintage.year(), from, to));
        self.carry_over_limit(
            vintage,
            if recorded.is_empty() { &named } else { recorded },
            net_sold,
        )
    }

    /// Checks that the account may carry allowances over into `vintage`. It must belong to a key
    /// emitter that met its surrender deadlines for the years in `CarryOverTerms::years`.
    pub(super) fn require_may_carry_over(
        &self,
        account: AccountId,
        vintage: ComplianceYear,
    ) -> Result<(), Rejection> {
        if self.known_account(account, ACCOUNT)?.kind != AccountKind::Emitter {
            let message = messages::not_an_emitter(account.0);
            return Err(Rejection::new(Reason::AccountKind, ACCOUNT, message));
        }
        let missed = self.missed_years(account, self.carry_over_terms(vintage).years);
        let Some(year) = missed.first() else { return Ok(()) };
        let message = messages::deadline_missed(account.0, year);
        Err(Rejection::new(Reason::DeadlineMissed, ACCOUNT, message))
    }

    fn missed_years(&self, account: AccountId, years: Vintages) -> Vec<ComplianceYear> {
        let owed = self.obligations_of(account).into_iter();
        let counted = owed.filter(|line| years.contains(line.year.year()));
        counted.filter(|line| self.has_missed(line, self.today())).map(|line| line.year).collect()
    }

    /// Checks that `quantity` plus the quantity already `used` does not exceed the limit.
    pub(super) fn check_within_carry_over_limit(
        limit: &CarryOverLimit,
        used: Quantity,
        quantity: Quantity,
    ) -> Result<(), Rejection> {
        let all = plus(used, quantity)?;
        if all <= limit.limit {
            return Ok(());
        }
        let message =
            messages::carry_over_limit(limit.figures.account.0, all.0, limit.to, limit.limit.0);
        Err(Rejection::new(Reason::CarryOverLimit, QUANTITY, message))
    }

    pub(super) fn carry_over_used(
        &self,
        account: AccountId,
        to: InstrumentCode,
    ) -> Result<Quantity, Rejection> {
        let applied = self.compliance.books.applied_into.get(&(account, to)).copied();
        plus(self.compliance.books.carried_into(account, to), applied.unwrap_or_default())
    }

    fn later_vintage(&self, to: InstrumentCode) -> Result<ComplianceYear, Rejection> {
        const FIELD: &str = "to_instrument";
        self.known_instrument(to, FIELD)?;
        let message = || messages::not_an_allowance(to);
        to.vintage_year().ok_or_else(|| Rejection::new(Reason::VintageNotAllowed, FIELD, message()))
    }
}

pub(super) fn check_count(count: usize, field: &str) -> Result<(), Rejection> {
    if count == 0 {
        return Err(Rejection::new(Reason::FieldMissing, field, messages::field_missing(field)));
    }
    if count <= CARRY_OVERS_PER_ORDER {
        return Ok(());
    }
    let message = messages::too_many_lines(field, count, CARRY_OVERS_PER_ORDER);
    Err(Rejection::new(Reason::TooLong, field, message))
}

fn saturated(tonnes: i128) -> Quantity {
    Quantity(i64::try_from(tonnes).unwrap_or(if tonnes < 0 { i64::MIN } else { i64::MAX }))
}
