//! The table of parameters: a row for each, with the value that stands until officers set
//! another. `docs/market/parameters.md` has the source of each default.
//!
//! A default is part of the rules: old entries were decided by it, so it never changes. What an
//! authority changes, two officers enter.

use std::fmt;

use super::value::{Form, Hours, Percent, Value, Vintages, YearDays};
use crate::compliance::ComplianceYear;
use crate::rules::{ACCOUNTS_LIVE, MARKET_RULES};
use crate::stored::stored_numbers;
use crate::types::{Date, InstrumentCode, Quantity};

/// What a row holds for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// Every instrument, or every year, that has no row of its own.
    All,
    Instrument(InstrumentCode),
    Year(ComplianceYear),
}

/// Which scopes a parameter has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scoped {
    /// The whole registry alone.
    Never,
    ByInstrument,
    ByYear,
    /// By year, and no row is for all of them.
    AlwaysByYear,
}

/// The day whose row counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dated {
    ByTradeDate,
    /// The day in Beijing on which the command is decided.
    ByToday,
}

macro_rules! parameters {
    ($(
        $(#[$doc:meta])+
        $number:literal $name:ident $code:literal: $form:expr, $scoped:ident, $dated:ident,
            |$year:pat_param| $default:expr;
    )+) => {
        /// Something that an authority sets, and changes from time to time.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum ParameterName { $($(#[$doc])+ $name = $number,)+ }

        stored_numbers!(ParameterName, "parameter": $($name = $number),+);

        impl ParameterName {
            pub const ALL: &[Self] = &[$(Self::$name,)+];

            /// As people write it.
            #[must_use]
            pub fn code(self) -> &'static str {
                match self { $(Self::$name => $code,)+ }
            }

            #[must_use]
            pub fn scoped(self) -> Scoped {
                match self { $(Self::$name => Scoped::$scoped,)+ }
            }

            pub(super) fn form(self) -> Form {
                match self { $(Self::$name => $form,)+ }
            }

            pub(super) fn dated(self) -> Dated {
                match self { $(Self::$name => Dated::$dated,)+ }
            }

            /// What stands without a row.
            pub(super) fn default_of(self, year: u16) -> Value {
                match (self, year) { $((Self::$name, $year) => $default,)+ }
            }
        }
    };
}

parameters! {
    /// How far a listed trade's price may be from the previous close.
    1 ListedBand "listed-band": Form::Percent(1, 9_999), ByInstrument, ByTradeDate,
        |_| percent(1_000);
    /// The same of a block trade.
    2 BlockBand "block-band": Form::Percent(1, 9_999), ByInstrument, ByTradeDate,
        |_| percent(3_000);
    /// Listed trades are below it, block trades are not.
    3 BlockThreshold "block-threshold": Form::Tonnes(1), ByInstrument, ByTradeDate,
        |_| Value::Tonnes(Quantity(100_000));
    /// When listed trades are made.
    4 ListedHours "listed-hours": Form::Hours, ByInstrument, ByTradeDate,
        |_| Value::Hours(Hours::all_day());
    /// When block trades are made.
    5 BlockHours "block-hours": Form::Hours, ByInstrument, ByTradeDate,
        |_| Value::Hours(Hours::all_day());
    /// Days of a year without trading, beside weekends.
    6 ClosedDays "closed-days": Form::Days, AlwaysByYear, ByTradeDate,
        |_| Value::Days(YearDays::default());
    /// How much of a year's obligation certified reductions may meet.
    7 CcerShare "ccer-share": Form::Percent(0, 10_000), ByYear, ByToday, |_| percent(500);
    /// The last day to surrender for a year; what is owed after it is arrears (欠缴).
    8 SurrenderDeadline "surrender-deadline": Form::Day, AlwaysByYear, ByToday,
        |year| last_day_of(period_end(year).saturating_add(1));
    /// Allowances that meet a year's obligation until its deadline.
    9 Vintages "vintages": Form::Vintages, AlwaysByYear, ByToday,
        |year| match year {
            ..=2024 => vintages(2019, period_end(year)),
            _ => vintages(2025, year.max(2026)),
        };
    /// Those that meet it afterwards.
    10 ArrearsVintages "arrears-vintages": Form::Vintages, AlwaysByYear, ByToday,
        |year| match year {
            ..=2024 => vintages(2019, 2026),
            _ => vintages(2025, 2099),
        };
    /// Most that a firm is pre-allocated of a vintage, of its last verified emissions.
    11 PreAllocationShare "pre-allocation-share": Form::Percent(0, 10_000), ByYear, ByToday,
        |year| percent(if year <= 2024 { 7_000 } else { 5_000 });
    /// What every account may carry over into a vintage.
    12 CarryOverBase "carry-over-base": Form::Tonnes(0), ByYear, ByToday,
        |_| Value::Tonnes(Quantity(10_000));
    /// What it may carry over beside that, of what it sold net.
    13 CarryOverShare "carry-over-share": Form::Percent(0, 100_000), ByYear, ByToday,
        |_| percent(15_000);
    /// Whether repos can be made.
    14 Repos "repos": Form::Switch, Never, ByToday, |_| Value::Switch(true);
    /// Whether an account without limits of its own needs two people for every deed.
    15 SecondPerson "second-person": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Whether persons get accounts.
    16 Persons "persons": Form::Switch, Never, ByToday, |_| Value::Switch(false);
}

impl ParameterName {
    /// The version of the rules that brings it.
    #[must_use]
    pub fn since(self) -> u32 {
        if self < Self::SecondPerson { MARKET_RULES } else { ACCOUNTS_LIVE }
    }

    /// The value that a text is of this parameter, if any.
    #[must_use]
    pub fn value_of(self, text: &str) -> Option<Value> {
        self.form().parse(text)
    }
}

impl fmt::Display for ParameterName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

fn percent(hundredths: u32) -> Value {
    Value::Percent(Percent(hundredths))
}

fn vintages(first: u16, last: u16) -> Value {
    Value::Vintages(Vintages(first, last))
}

/// The first two compliance periods had two years each.
fn period_end(year: u16) -> u16 {
    match year {
        ..=2020 => 2020,
        2021..=2022 => 2022,
        _ => year,
    }
}

fn last_day_of(year: u16) -> Value {
    Value::Day(Date::last_of_year(year))
}
