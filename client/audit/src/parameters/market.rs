//! The parameters added in version 9 of the rules: offsets, defaults, fees and carry-over.

use std::ops::{Range, RangeInclusive};

use super::{ALL, Parameters};
use crate::journal::code::{Date, ParameterName as Name};

const MINUTE_MS: i64 = 60_000;

/// A source of the money or the allowances that a defaulting party is short of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// The source other than the reserve. A seller's shortfall is covered from its own `registered`
    /// allowances, and a buyer's from the registry's fee income.
    Own,
    Reserve,
}

/// Returns a date as days since 1970-01-01, or `i64::MAX` if the year is too large to have dates.
fn day(year: u64, month_and_day: &str) -> i64 {
    Date::from_text(&format!("{year:04}-{month_and_day}")).map_or(i64::MAX, Date::days)
}

impl Parameters {
    pub(crate) fn has_bridge(&self, today: i64) -> bool {
        self.number(Name::CcerBridge, ALL, today) == Some(1)
    }

    /// Returns whether CCER registered on the date `registered` can be used for `year` today.
    pub(crate) fn takes_reductions(&self, year: u64, registered: Date, today: i64) -> bool {
        let first = if year <= 2024 { day(1990, "01-01") } else { day(2024, "01-22") };
        let first =
            self.number(Name::CcerRegisteredFrom, (None, Some(year)), today).unwrap_or(first);
        let old_before = self.number(Name::OldCcerBefore, ALL, today).unwrap_or(day(2017, "03-14"));
        let old_until = self.number(Name::OldCcerUntil, ALL, today).unwrap_or(day(2024, "12-31"));
        registered.days() >= first && (registered.days() >= old_before || today <= old_until)
    }

    /// Returns the `buyer-deadline` or `seller-deadline` for a trade date.
    pub(crate) fn deadline_ms(&self, name: Name, date: Date) -> i64 {
        self.number(name, ALL, date.days()).unwrap_or(0) * MINUTE_MS
    }

    /// Returns the sources of `buyer-cover` or `seller-cover`, in order of use.
    pub(crate) fn cover(&self, name: Name, today: i64) -> Vec<Source> {
        let source =
            |(code, _): &(i64, i64)| if *code == 0 { Source::Own } else { Source::Reserve };
        match self.stretches(name, ALL, today) {
            Some(sources) => sources.iter().map(source).collect(),
            None if name == Name::BuyerCover => vec![Source::Reserve, Source::Own],
            None => vec![Source::Own, Source::Reserve],
        }
    }

    pub(crate) fn reserve_account(&self, today: i64) -> Option<u64> {
        let number = self.number(Name::ReserveAccount, ALL, today);
        number.filter(|number| *number > 0).map(i64::cast_unsigned)
    }

    pub(crate) fn holds_short_banks(&self, today: i64) -> bool {
        self.has_control(Name::ShortBankHold, today)
    }

    pub(crate) fn counts_sale_proceeds(&self, date: Date) -> bool {
        self.number(Name::SaleProceeds, ALL, date.days()) == Some(1)
    }

    pub(crate) fn must_cover(&self, today: i64) -> bool {
        self.number(Name::MustCover, ALL, today) == Some(1)
    }

    pub(crate) fn trading_fee_bp(&self, date: Date) -> i64 {
        self.number(Name::TradingFee, ALL, date.days()).unwrap_or(0)
    }

    /// Returns the first day whose trades count for a carry-over into a vintage, and the cut-off
    /// day.
    pub(crate) fn carry_over_days(&self, vintage: u64, today: i64) -> (i64, i64) {
        let entered = |name| self.number(name, (None, Some(vintage)), today);
        (
            entered(Name::CarryOverSalesFrom).unwrap_or(day(vintage.saturating_sub(1), "01-01")),
            entered(Name::CarryOverCutOff).unwrap_or(day(vintage, "12-31")),
        )
    }

    /// Returns the last day to apply for a carry-over. The default does not move when officers move
    /// the cut-off.
    pub(crate) fn carry_over_deadline(&self, vintage: u64, today: i64) -> i64 {
        let default = match vintage {
            2025 => day(2026, "06-10"),
            _ if self.has_no_modes(today) => day(vintage.saturating_add(1), "06-10"),
            _ => day(vintage, "12-31"),
        };
        self.number(Name::CarryOverDeadline, (None, Some(vintage)), today).unwrap_or(default)
    }

    /// Returns the years whose surrender deadlines a firm must have met in order to carry over.
    pub(crate) fn carry_over_years(&self, vintage: u64, today: i64) -> RangeInclusive<u64> {
        match self.stretches(Name::CarryOverYears, (None, Some(vintage)), today) {
            Some([(first, last)]) => first.cast_unsigned()..=last.cast_unsigned(),
            _ => vintage.saturating_sub(2).max(2019)..=vintage.saturating_sub(1),
        }
    }

    /// Returns whether any of `days` is a carry-over cut-off: 31 December by default, or a day that
    /// officers have set.
    pub(crate) fn has_cut_off_in(&self, days: &Range<i64>) -> bool {
        let year = |day| Date::from_days(day).map(Date::year);
        let mut entered =
            self.numbers.iter().filter(|((name, ..), _)| *name == Name::CarryOverCutOff);
        year(days.start) != year(days.end) || entered.any(|(_, day)| days.contains(day))
    }
}
