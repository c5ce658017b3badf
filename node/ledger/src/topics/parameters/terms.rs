//! Typed lookups of the parameters, for use by the rules.

use super::{
    Hours, ParameterName as Name, Percent, Scope, Source, Sources, Value, Vintages, Weights,
    YearDays, messages,
};
use crate::base::calendar::is_weekend;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, Date, Fen, InstrumentCode, Price, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::{ComplianceYear, Sector};
use crate::topics::settlement::price::limits;

/// The lowest and highest allowed price for each kind of trade on a day. A pair is `None` if its
/// upper limit would overflow `Price`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PriceLimits {
    pub listed: Option<(Price, Price)>,
    pub block: Option<(Price, Price)>,
}

/// The limits on trades in one instrument on one day.
pub(crate) struct TradingTerms {
    pub(crate) limits: PriceLimits,
    pub(crate) block_from: Quantity,
    pub(crate) listed_hours: Hours,
    pub(crate) block_hours: Hours,
}

/// The terms for surrendering against a year's obligation, as in force on one day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SurrenderTerms {
    /// The last day to surrender.
    pub deadline: Date,
    /// Whether the surrender deadline has passed, so that any unmet obligation is overdue.
    pub is_late: bool,
    pub vintages: Vintages,
    /// Maximum share of the obligation that may be offset with CCER.
    pub ccer_share: Percent,
}

/// The dates that decide which CCER are eligible for a compliance year, based on when the CCER were
/// registered.
pub(crate) struct OffsetTerms {
    pub(crate) registered_from: Date,
    pub(crate) old_before: Date,
    pub(crate) old_until: Date,
}

/// The deadlines and sources for covering a party's shortfall on a settlement day.
pub(crate) struct CoverTerms {
    pub(crate) buyer_deadline_ms: i64,
    pub(crate) seller_deadline_ms: i64,
    pub(crate) buyer_cover: Vec<Source>,
    pub(crate) seller_cover: Vec<Source>,
    /// The account that holds the reserve's allowances, if it is set and not closed.
    pub(crate) reserve_account: Option<AccountId>,
    pub(crate) must_cover: bool,
}

/// The dates that govern a carry-over into a vintage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CarryOverTerms {
    pub sold_from: Date,
    pub cut_off: Date,
    /// The last day to apply for a carry-over.
    pub deadline: Date,
    /// The compliance years whose surrender deadlines a firm must have met in order to carry over.
    pub years: Vintages,
}

/// Defines a typed getter for each form of value. `Setting::parse` and the defaults ensure that a
/// parameter has values of only one form.
macro_rules! typed {
    ($($getter:ident: $form:ident -> $type:ty;)+) => {$(
        fn $getter(&self, name: Name, scope: Scope, on: Date) -> $type {
            match self.parameter(name, scope, on) {
                Value::$form(value) => value,
                _ => <$type>::default(),
            }
        }
    )+};
}

impl Ledger {
    typed! {
        percent: Percent -> Percent;
        tonnes: Tonnes -> Quantity;
        vintages: Vintages -> Vintages;
        hours: Hours -> Hours;
        year_days: Days -> YearDays;
        switch: Switch -> bool;
        whole: Whole -> u32;
        sources: Sources -> Sources;
        weights: Weights -> Weights;
    }

    pub(super) fn date(&self, name: Name, scope: Scope, on: Date) -> Date {
        if let Value::Day(date) = self.parameter(name, scope, on) { date } else { on }
    }

    /// Returns an instrument's price limits on `date`, given its previous close.
    #[must_use]
    pub fn price_limits(
        &self,
        instrument: InstrumentCode,
        date: Date,
        close: Price,
    ) -> PriceLimits {
        let of = |band| limits(self.percent(band, Scope::Instrument(instrument), date), close);
        PriceLimits { listed: of(Name::ListedBand), block: of(Name::BlockBand) }
    }

    pub(crate) fn trading_terms(
        &self,
        instrument: InstrumentCode,
        date: Date,
        previous_close: Price,
    ) -> TradingTerms {
        let scope = Scope::Instrument(instrument);
        TradingTerms {
            limits: self.price_limits(instrument, date, previous_close),
            block_from: self.tonnes(Name::BlockThreshold, scope, date),
            listed_hours: self.hours(Name::ListedHours, scope, date),
            block_hours: self.hours(Name::BlockHours, scope, date),
        }
    }

    /// Returns whether the date is in the list of holidays or among its year's closed days.
    pub(crate) fn is_holiday(&self, date: Date) -> bool {
        let year = ComplianceYear::from_year(date.yyyymmdd() / 10_000);
        let closed = year.map(|year| self.year_days(Name::ClosedDays, Scope::Year(year), date));
        self.parameters.holidays.contains(&date)
            || closed.is_some_and(|closed| closed.contains(date))
    }

    /// Returns the dates that `SetHolidays` entered, in order.
    pub fn holidays(&self) -> impl Iterator<Item = Date> {
        self.parameters.holidays.iter().copied()
    }

    /// Returns whether any holiday or any row of `closed-days` has been entered for a year.
    #[must_use]
    pub fn has_calendar(&self, year: u32) -> bool {
        let has_row = |of: ComplianceYear| {
            self.parameter_row(Name::ClosedDays, Scope::Year(of), Date::last_of_year(of.year()))
                .is_some()
        };
        self.holidays().any(|date| date.yyyymmdd() / 10_000 == year)
            || ComplianceYear::from_year(year).is_some_and(has_row)
    }

    pub(crate) fn is_trading_day(&self, date: Date) -> bool {
        !is_weekend(date) && !self.is_holiday(date)
    }

    /// Returns a year's surrender terms as in force today, by ledger time.
    #[must_use]
    pub fn surrender_terms(&self, year: ComplianceYear) -> SurrenderTerms {
        self.surrender_terms_on(year, self.today())
    }

    #[must_use]
    pub fn surrender_terms_on(&self, year: ComplianceYear, today: Date) -> SurrenderTerms {
        let scope = Scope::Year(year);
        let deadline = self.date(Name::SurrenderDeadline, scope, today);
        let is_late = today > deadline;
        let name = if is_late { Name::ArrearsVintages } else { Name::Vintages };
        let vintages = if self.replays(OldRule::FixedVintages) {
            year.fixed_vintages()
        } else {
            self.vintages(name, scope, today)
        };
        let ccer_share = self.percent(Name::CcerShare, scope, today);
        SurrenderTerms { deadline, is_late, vintages, ccer_share }
    }

    /// Returns a firm's maximum pre-allocation share.
    ///
    /// Emissions are not recorded by sector, so a firm in several sectors gets the highest of their
    /// shares. A firm without recorded sectors gets the share of the power sector.
    pub(crate) fn pre_allocation_share(
        &self,
        vintage: ComplianceYear,
        sectors: &[Sector],
    ) -> Percent {
        let share = |sector: &Sector| {
            let name = match sector {
                Sector::Power => Name::PreAllocationShare,
                Sector::Steel | Sector::Cement | Sector::Aluminium => {
                    Name::PreAllocationShareIndustry
                }
            };
            self.percent(name, Scope::Year(vintage), self.today())
        };
        sectors.iter().map(share).max().unwrap_or_else(|| share(&Sector::Power))
    }

    /// Returns the most that a firm may carry over into a vintage. This is the base quantity of
    /// each of its sectors, plus a share of its net sales that is rounded down.
    pub(crate) fn carry_over_limit(
        &self,
        into: ComplianceYear,
        sectors: &[Sector],
        net_sold: i128,
    ) -> i128 {
        let (scope, today) = (Scope::Year(into), self.today());
        let of_sales = self.percent(Name::CarryOverShare, scope, today).of(net_sold.max(0));
        sectors.iter().fold(of_sales, |limit, sector| {
            let base = match sector {
                Sector::Power => Name::CarryOverBase,
                Sector::Steel | Sector::Cement | Sector::Aluminium => Name::CarryOverBaseIndustry,
            };
            limit.saturating_add(self.tonnes(base, scope, today).0.into())
        })
    }

    pub(crate) fn cover_limit(&self) -> Fen {
        Fen(i64::from(self.whole(Name::CoverLimit, Scope::All, self.today())).saturating_mul(100))
    }

    pub(crate) fn repayment_days(&self) -> i64 {
        self.whole(Name::RepaymentDays, Scope::All, self.today()).into()
    }

    pub(crate) fn margin_volume(&self, instrument: InstrumentCode) -> Quantity {
        self.tonnes(Name::MarginVolume, Scope::Instrument(instrument), self.today())
    }

    /// Returns whether a short bank's withdrawals are held today.
    pub(crate) fn holds_short_banks(&self) -> bool {
        self.switch(Name::ShortBankHold, Scope::All, self.today())
    }

    /// Returns whether the proceeds of reserved sales back purchases on a settlement day.
    pub(crate) fn counts_sale_proceeds(&self, date: Date) -> bool {
        self.switch(Name::SaleProceeds, Scope::All, date)
    }

    pub(crate) fn has_private_pledges(&self, today: Date) -> bool {
        self.switch(Name::PrivatePledges, Scope::All, today)
    }

    pub(crate) fn grace_days(&self, on: Date) -> i64 {
        self.whole(Name::GraceDays, Scope::All, on).into()
    }

    /// Returns the account that holds the reserve's allowances today.
    pub(crate) fn open_reserve_account(&self) -> Result<AccountId, Rejection> {
        self.cover_terms(self.today()).reserve_account.ok_or_else(|| {
            let message = messages::no_reserve_account();
            Rejection::new(Reason::SwitchedOff, "", message)
        })
    }

    #[must_use]
    pub fn carry_over_terms(&self, into: ComplianceYear) -> CarryOverTerms {
        let (scope, today) = (Scope::Year(into), self.today());
        CarryOverTerms {
            sold_from: self.date(Name::CarryOverSalesFrom, scope, today),
            cut_off: self.date(Name::CarryOverCutOff, scope, today),
            deadline: self.date(Name::CarryOverDeadline, scope, today),
            years: self.vintages(Name::CarryOverYears, scope, today),
        }
    }

    pub(crate) fn offset_terms(&self, year: ComplianceYear) -> OffsetTerms {
        let today = self.today();
        OffsetTerms {
            registered_from: self.date(Name::CcerRegisteredFrom, Scope::Year(year), today),
            old_before: self.date(Name::OldCcerBefore, Scope::All, today),
            old_until: self.date(Name::OldCcerUntil, Scope::All, today),
        }
    }

    /// Checks that the bridge to the CCER registry is switched on. Releasing an offset and
    /// recording that registry's responses skip this check, so they still work after it is switched
    /// off.
    pub(crate) fn require_bridge(&self) -> Result<(), Rejection> {
        if self.switch(Name::CcerBridge, Scope::All, self.today()) {
            return Ok(());
        }
        let message = messages::bridge_off();
        Err(Rejection::new(Reason::SwitchedOff, "", message))
    }

    /// Rejects the issuance of CCER while the bridge is on. CCER either come through the bridge or
    /// are issued here, never both.
    pub(crate) fn require_issued_here(
        &self,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<(), Rejection> {
        if instrument != InstrumentCode::CCER || self.require_bridge().is_err() {
            return Ok(());
        }
        let message = messages::ccer_kept_elsewhere();
        Err(Rejection::new(Reason::NotIssuedHere, field, message))
    }

    pub(crate) fn cover_terms(&self, date: Date) -> CoverTerms {
        let today = self.today();
        let ms = |name| i64::from(self.whole(name, Scope::All, date)).saturating_mul(60_000);
        let reserve = AccountId(self.whole(Name::ReserveAccount, Scope::All, today));
        CoverTerms {
            buyer_deadline_ms: ms(Name::BuyerDeadline),
            seller_deadline_ms: ms(Name::SellerDeadline),
            buyer_cover: self.sources(Name::BuyerCover, Scope::All, today).0,
            seller_cover: self.sources(Name::SellerCover, Scope::All, today).0,
            reserve_account: Some(reserve).filter(|it| self.known_balances(*it, "").is_ok()),
            must_cover: self.switch(Name::MustCover, Scope::All, today),
        }
    }

    pub(crate) fn trading_fee(&self, date: Date) -> Percent {
        self.percent(Name::TradingFee, Scope::All, date)
    }

    pub(crate) fn index_weights(&self, date: Date) -> Weights {
        self.weights(Name::IndexWeights, Scope::All, date)
    }

    pub(crate) fn minimum_group(&self, today: Date) -> usize {
        usize::try_from(self.whole(Name::MinimumGroup, Scope::All, today)).unwrap_or(usize::MAX)
    }

    pub(crate) fn needs_second_person(&self) -> bool {
        self.switch(Name::SecondPerson, Scope::All, self.today())
    }

    /// Checks that an account of this kind may be opened. Switching `persons` off does not affect
    /// existing accounts.
    pub(crate) fn require_admitted(&self, kind: AccountKind) -> Result<(), Rejection> {
        if kind != AccountKind::Person || self.switch(Name::Persons, Scope::All, self.today()) {
            return Ok(());
        }
        let message = messages::persons_off();
        Err(Rejection::new(Reason::SwitchedOff, "kind", message))
    }

    /// Checks that new repos are allowed. Switching them off does not affect the return of open
    /// repos.
    pub(crate) fn require_repos_on(&self) -> Result<(), Rejection> {
        if self.switch(Name::Repos, Scope::All, self.today()) {
            return Ok(());
        }
        let message = messages::repos_off();
        Err(Rejection::new(Reason::SwitchedOff, "", message))
    }
}
