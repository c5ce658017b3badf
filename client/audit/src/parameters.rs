//! Dated parameters: the changes (rows) that officers entered, and the values in force on a day.
//!
//! Days are counted from 1970-01-01, and shares and price bands are in basis points. A parameter
//! without a row has its default value. Before version 7 of the rules, no rows exist.

mod controls;
pub(crate) mod events;
mod market;
mod plausibility;
mod value;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::market::Source;
use registry_wording::text;

use self::value::Value;
pub(crate) use self::value::read_hours;
use super::finding::{CheckResult, Violation, same};
use super::journal::code::{
    Date, Instrument, ParameterName as Name, Sector, TradeWay, beijing_days,
};
use super::journal::event::{Event, EventKind};
use super::state::stored_books::kept;

/// 100 per cent, in basis points.
pub(crate) const WHOLE_BP: i64 = 10_000;
const MAX_ROWS: u64 = 2_000;

/// The instrument or the year to which a parameter change applies. If both are `None`, it applies
/// to all instruments and years.
type Scope = (Option<Instrument>, Option<u64>);
const ALL: Scope = (None, None);

/// Values by name, scope and first day. A later entry for the same day permanently replaces the
/// earlier entry.
type Rows<T> = BTreeMap<(Name, Scope, i64), T>;

/// An inclusive range: its first and last value.
pub(crate) type InclusiveSpan = (i64, i64);

/// The parameter rows entered so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Parameters {
    entered: u64,
    numbers: Rows<i64>,
    stretches: Rows<Vec<InclusiveSpan>>,
    /// The first day under rules without modes.
    fixed_from: Option<i64>,
}

kept!(Parameters: entered, numbers, stretches, fixed_from);

impl Parameters {
    /// Checks and records a parameter change. `last_opened` is the last settlement day that was
    /// opened.
    pub(crate) fn take(&mut self, event: &Event, last_opened: Option<Date>) -> CheckResult {
        let EventKind::ParameterSet {
            parameter, name, instrument, year, value, valid_from, ..
        } = &event.what
        else {
            return Ok(());
        };
        same("number of a new parameter change", self.entered + 1, *parameter)?;
        if *parameter > MAX_ROWS {
            return Err(Violation::new(
                "number of parameter changes",
                text!("at most {MAX_ROWS}"),
                parameter,
            ));
        }
        let scope = (*instrument, *year);
        check_scope(*name, scope)?;
        check_first_day(*name, *valid_from, last_opened, beijing_days(event.ledger_time_ms))?;
        let key = (*name, scope, valid_from.days());
        match Value::read(*name, value) {
            Some(Value::Number(number)) => {
                self.numbers.insert(key, number);
            }
            Some(Value::Stretches(stretches)) => {
                self.stretches.insert(key, stretches);
            }
            None => {
                let expected = "a value within the parameter's range, in canonical form";
                return Err(Violation::new(
                    text!("value of {name}"),
                    expected,
                    format!("{value:?}"),
                ));
            }
        }
        self.entered = *parameter;
        Ok(())
    }

    /// Returns the maximum deviation of a price from the previous close.
    pub(crate) fn band_bp(&self, way: TradeWay, of: Instrument, day: i64) -> i64 {
        let (name, default) = match way {
            TradeWay::Listed => (Name::ListedBand, 1_000),
            TradeWay::Block | TradeWay::Auction => (Name::BlockBand, 3_000),
        };
        self.number(name, (Some(of), None), day).unwrap_or(default)
    }

    /// Returns the minimum quantity of a block trade.
    pub(crate) fn block_threshold_tonnes(&self, of: Instrument, day: i64) -> i64 {
        self.number(Name::BlockThreshold, (Some(of), None), day).unwrap_or(100_000)
    }

    /// Returns the trading hours, as ranges of seconds of the day in Beijing.
    pub(crate) fn hours(&self, way: TradeWay, of: Instrument, day: i64) -> &[InclusiveSpan] {
        let name = match way {
            TradeWay::Listed => Name::ListedHours,
            TradeWay::Block | TradeWay::Auction => Name::BlockHours,
        };
        self.stretches(name, (Some(of), None), day).unwrap_or(&[(0, 86_400)])
    }

    /// Returns whether the date is among the closed days of its year.
    pub(crate) fn is_closed(&self, date: Date) -> bool {
        let closed = self.stretches(Name::ClosedDays, (None, Some(date.year())), date.days());
        within(closed.unwrap_or_default(), date.month_and_day())
    }

    /// Returns whether a day is neither a weekend day, nor a holiday, nor a closed day.
    pub(crate) fn is_trading_day(&self, day: i64, holidays: &BTreeSet<Date>) -> bool {
        let is_closed = |date: Date| holidays.contains(&date) || self.is_closed(date);
        // 1970-01-01 was a Thursday, so the remainders 2 and 3 are Saturday and Sunday.
        !matches!(day.rem_euclid(7), 2 | 3) && !Date::from_days(day).is_some_and(is_closed)
    }

    /// Returns the maximum share of a year's obligation that may be offset with CCER.
    pub(crate) fn ccer_share_bp(&self, year: u64, today: i64) -> i64 {
        self.number(Name::CcerShare, (None, Some(year)), today).unwrap_or(500)
    }

    /// Returns whether the year's surrender deadline has passed.
    pub(crate) fn is_in_arrears(&self, year: u64, today: i64) -> bool {
        self.surrender_deadline(year, today).is_some_and(|deadline| deadline < today)
    }

    /// Returns the deadline for surrendering allowances for `year`, in days since 1970-01-01.
    pub(crate) fn surrender_deadline(&self, year: u64, today: i64) -> Option<i64> {
        let default = || {
            let due_in = match year {
                ..=2020 => 2021,
                2021..=2022 => 2023,
                _ => year.saturating_add(1),
            };
            Date::from_text(&format!("{due_in}-12-31")).map(Date::days)
        };
        let deadline = self.number(Name::SurrenderDeadline, (None, Some(year)), today);
        deadline.or_else(default)
    }

    /// Returns the range of vintages that can be surrendered for `year` today.
    pub(crate) fn vintages(&self, year: u64, today: i64) -> InclusiveSpan {
        let (name, default) = match (self.is_in_arrears(year, today), year) {
            (true, ..=2024) => (Name::ArrearsVintages, (2019, 2026)),
            (true, _) => (Name::ArrearsVintages, (2025, 2099)),
            (false, 2019 | 2021) => (Name::Vintages, (2019, year.cast_signed() + 1)),
            (false, ..=2024) => (Name::Vintages, (2019, year.cast_signed())),
            (false, _) => (Name::Vintages, (2025, year.max(2026).cast_signed())),
        };
        let entered = self.stretches(name, (None, Some(year)), today);
        entered.and_then(<[InclusiveSpan]>::first).copied().unwrap_or(default)
    }

    /// Returns the maximum pre-allocation, as a share of a firm's latest verified emissions.
    pub(crate) fn pre_allocation_share_bp(&self, vintage: u64, sector: Sector, today: i64) -> i64 {
        let (name, last_at_70) = match sector {
            Sector::Power => (Name::PreAllocationShare, 2024),
            Sector::Steel | Sector::Cement | Sector::Aluminium => {
                (Name::PreAllocationShareIndustry, 2025)
            }
        };
        let default = if vintage <= last_at_70 { 7_000 } else { 5_000 };
        self.number(name, (None, Some(vintage)), today).unwrap_or(default)
    }

    /// Returns the maximum that a firm with net sales of `sold` may carry over into a vintage.
    pub(crate) fn carry_over_limit_tonnes(
        &self,
        vintage: u64,
        sectors: &[Sector],
        sold: i128,
        today: i64,
    ) -> i128 {
        let scope = (None, Some(vintage));
        let base = |sector: &Sector| match sector {
            Sector::Power => self.number(Name::CarryOverBase, scope, today).unwrap_or(10_000),
            Sector::Steel | Sector::Cement | Sector::Aluminium => {
                self.number(Name::CarryOverBaseIndustry, scope, today).unwrap_or(100_000)
            }
        };
        let share_bp = self.number(Name::CarryOverShare, scope, today).unwrap_or(15_000);
        sectors.iter().map(base).map(i128::from).sum::<i128>()
            + share_rounded_down(sold.max(0), share_bp)
    }

    /// Checks that no repo is offered or opened while repos are switched off.
    pub(crate) fn check_repo(&self, event: &Event) -> CheckResult {
        if !matches!(event.what, EventKind::RepoProposed { .. } | EventKind::RepoOpened { .. }) {
            return Ok(());
        }
        let today = beijing_days(event.ledger_time_ms);
        let is_off =
            self.number(Name::Repos, ALL, today).map_or(self.has_no_modes(today), |it| it == 0);
        same("whether repos are switched off", false, is_off)
    }

    /// Returns whether an account without daily limits is treated as having limits of zero, so that
    /// it always needs a checker.
    pub(crate) fn needs_second_person(&self, today: i64) -> bool {
        self.has_control(Name::SecondPerson, today)
    }

    /// Returns whether natural persons may open accounts.
    pub(crate) fn admits_persons(&self, today: i64) -> bool {
        self.number(Name::Persons, ALL, today) == Some(1)
    }

    fn number(&self, name: Name, scope: Scope, day: i64) -> Option<i64> {
        standing(&self.numbers, name, scope, day).copied()
    }

    fn stretches(&self, name: Name, scope: Scope, day: i64) -> Option<&[InclusiveSpan]> {
        standing(&self.stretches, name, scope, day).map(Vec::as_slice)
    }
}

/// Returns a share of a non-negative quantity, rounded down.
pub(crate) fn share_rounded_down(tonnes: i128, share_bp: i64) -> i128 {
    tonnes.saturating_mul(share_bp.into()) / i128::from(WHOLE_BP)
}

/// Returns whether any of the ranges contains `at`.
pub(crate) fn within(stretches: &[InclusiveSpan], at: i64) -> bool {
    stretches.iter().any(|(first, last)| (*first..=*last).contains(&at))
}

/// Returns the value in force on `day`: the latest change for this instrument or year, or else the
/// latest general change.
fn standing<T>(rows: &Rows<T>, name: Name, scope: Scope, day: i64) -> Option<&T> {
    let last = |scope| rows.range((name, scope, i64::MIN)..=(name, scope, day)).next_back();
    last(scope).or_else(|| last(ALL)).map(|(_, value)| value)
}

fn check_scope(name: Name, (instrument, year): Scope) -> CheckResult {
    let (expected, fits) = match name {
        Name::ListedBand
        | Name::BlockBand
        | Name::BlockThreshold
        | Name::ListedHours
        | Name::MarginVolume
        | Name::BlockHours => ("one instrument or all instruments", year.is_none()),
        Name::ClosedDays
        | Name::SurrenderDeadline
        | Name::Vintages
        | Name::ArrearsVintages
        | Name::CcerRegisteredFrom
        | Name::CarryOverSalesFrom
        | Name::CarryOverCutOff
        | Name::CarryOverDeadline
        | Name::CarryOverYears => ("a year", instrument.is_none() && year.is_some()),
        Name::CcerShare
        | Name::PreAllocationShare
        | Name::PreAllocationShareIndustry
        | Name::CarryOverBase
        | Name::CarryOverShare
        | Name::CarryOverBaseIndustry => ("one year or all years", instrument.is_none()),
        Name::Repos
        | Name::SecondPerson
        | Name::Persons
        | Name::CcerBridge
        | Name::OldCcerBefore
        | Name::OldCcerUntil
        | Name::BuyerDeadline
        | Name::SellerDeadline
        | Name::BuyerCover
        | Name::SellerCover
        | Name::ReserveAccount
        | Name::MustCover
        | Name::TradingFee
        | Name::IndexWeights
        | Name::Controls
        | Name::CoverLimit
        | Name::RepaymentDays
        | Name::GraceDays
        | Name::ShortBankHold
        | Name::SaleProceeds
        | Name::ExtraControls
        | Name::PrivatePledges
        | Name::MinimumGroup => ("none", (instrument, year) == ALL),
    };
    if fits {
        return Ok(());
    }
    let named = instrument.map(|of| of.to_string()).into_iter();
    let named: Vec<String> = named.chain(year.map(|year| year.to_string())).collect();
    let found = if named.is_empty() { "all".to_owned() } else { named.join(" and ") };
    Err(Violation::new(text!("scope of {name}"), expected, found))
}

/// Checks that a parameter change does not take effect on a past day, or on a settlement day that
/// was already opened.
fn check_first_day(name: Name, from: Date, last_opened: Option<Date>, today: i64) -> CheckResult {
    let goes_by_trade_date = name <= Name::ClosedDays
        || matches!(
            name,
            Name::BuyerDeadline
                | Name::SellerDeadline
                | Name::TradingFee
                | Name::IndexWeights
                | Name::SaleProceeds
        );
    let expected = match last_opened {
        Some(last) if goes_by_trade_date && from <= last => text!("a day after {last}"),
        _ if !goes_by_trade_date && from.days() < today => "today or later".to_owned(),
        _ => return Ok(()),
    };
    Err(Violation::new(text!("effective date of {name}"), expected, from))
}
