//! The table of parameters, each with the default that applies until officers set another value.
//! `docs/market/parameters.md` has the source of each default.
//!
//! A default is part of the rules and must never change, because old log entries were decided with
//! it. When a regulator changes a value, two officers enter a new row.

use std::fmt;

use super::lists::{Source, Sources, Weights};
use super::value::{Controls, Form, Hours, Percent, Value, Vintages, YearDays};
use crate::compliance::ComplianceYear;
use crate::encoding::stored::stored_numbers;
use crate::rules::{ACCOUNT_LIFECYCLE, DATED_PARAMETERS, FINANCIAL_CONTROLS, RULES_V9};
use crate::types::{Date, InstrumentCode, Quantity};

/// The instrument or year to which a row applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// Every instrument or year that has no row of its own.
    All,
    Instrument(InstrumentCode),
    Year(ComplianceYear),
}

/// The scopes that a parameter supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scoped {
    /// Only one value for the whole registry.
    Never,
    ByInstrument,
    ByYear,
    /// By year only. No row can apply to all years.
    AlwaysByYear,
}

/// The date that selects the row in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dated {
    ByTradeDate,
    /// The day in Beijing on which the command is decided.
    ByToday,
}

macro_rules! parameters {
    ($(
        $(#[doc = $doc:literal])+
        $number:literal $name:ident $code:literal: $form:expr, $scoped:ident, $dated:ident,
            |$year:pat_param $(, $on:pat_param)?| $default:expr;
    )+) => {
        /// A value that a regulator sets and changes from time to time.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum ParameterName { $($(#[doc = $doc])+ $name = $number,)+ }

        stored_numbers!(ParameterName, "parameter": $($name = $number),+);

        impl ParameterName {
            pub const ALL: &[Self] = &[$(Self::$name,)+];

            /// Returns the name that users type, such as `listed-band`.
            #[must_use]
            pub fn code(self) -> &'static str {
                match self { $(Self::$name => $code,)+ }
            }

            #[must_use]
            pub fn scoped(self) -> Scoped {
                match self { $(Self::$name => Scoped::$scoped,)+ }
            }

            #[cfg(test)]
            pub(super) fn description(self) -> &'static str {
                match self { $(Self::$name => concat!($($doc),+),)+ }
            }

            pub(super) fn form(self) -> Form {
                match self { $(Self::$name => $form,)+ }
            }

            pub(super) fn dated(self) -> Dated {
                match self { $(Self::$name => Dated::$dated,)+ }
            }

            /// Returns the value that applies if there is no row.
            pub(super) fn default_of(self, year: u16, on: Date) -> Value {
                match self {
                    $(Self::$name => {
                        let $year = year;
                        $(let $on = on;)?
                        $default
                    })+
                }
            }
        }
    };
}

/// A number of minutes, up to seven days.
const MINUTES: Form = Form::Whole(0, 10_080);
const MONEY: [Source; 2] = [Source::Reserve, Source::Fees];
const TONNES: [Source; 2] = [Source::Registered, Source::Reserve];

parameters! {
    /// Maximum deviation of a listed trade's price from the previous close.
    1 ListedBand "listed-band": Form::Percent(1, 9_999), ByInstrument, ByTradeDate,
        |_| percent(1_000);
    /// Maximum deviation of a block trade's price from the previous close.
    2 BlockBand "block-band": Form::Percent(1, 9_999), ByInstrument, ByTradeDate,
        |_| percent(3_000);
    /// Minimum quantity of a block trade. Listed trades must be smaller.
    3 BlockThreshold "block-threshold": Form::Tonnes(1), ByInstrument, ByTradeDate,
        |_| Value::Tonnes(Quantity(100_000));
    /// Trading hours for listed trades.
    4 ListedHours "listed-hours": Form::Hours, ByInstrument, ByTradeDate,
        |_| Value::Hours(Hours::all_day());
    /// Trading hours for block trades.
    5 BlockHours "block-hours": Form::Hours, ByInstrument, ByTradeDate,
        |_| Value::Hours(Hours::all_day());
    /// A year's days without trading, in addition to weekends.
    6 ClosedDays "closed-days": Form::Days, AlwaysByYear, ByTradeDate,
        |_| Value::Days(YearDays::default());
    /// Maximum share of a year's obligation that may be offset with CCER.
    7 CcerShare "ccer-share": Form::Percent(0, 10_000), ByYear, ByToday, |_| percent(500);
    /// The last day to surrender for a year. Any shortfall after it is in arrears (欠缴).
    8 SurrenderDeadline "surrender-deadline": Form::Day, AlwaysByYear, ByToday,
        |year| last_day_of(period_end(year).saturating_add(1));
    /// Vintages that can be surrendered for a year until its deadline.
    9 Vintages "vintages": Form::Vintages, AlwaysByYear, ByToday,
        |year| match year {
            ..=2024 => vintages(2019, period_end(year)),
            _ => vintages(2025, year.max(2026)),
        };
    /// Vintages that can be surrendered for a year after its deadline.
    10 ArrearsVintages "arrears-vintages": Form::Vintages, AlwaysByYear, ByToday,
        |year| match year {
            ..=2024 => vintages(2019, 2026),
            _ => vintages(2025, 2099),
        };
    /// Maximum pre-allocation of a vintage, as a share of the firm's latest verified emissions.
    11 PreAllocationShare "pre-allocation-share": Form::Percent(0, 10_000), ByYear, ByToday,
        |year| percent(if year <= 2024 { 7_000 } else { 5_000 });
    /// Base quantity that a firm may carry over into a vintage regardless of its sales.
    12 CarryOverBase "carry-over-base": Form::Tonnes(0), ByYear, ByToday,
        |_| Value::Tonnes(Quantity(10_000));
    /// Additional quantity that a firm may carry over, as a share of its net sales.
    13 CarryOverShare "carry-over-share": Form::Percent(0, 100_000), ByYear, ByToday,
        |_| percent(15_000);
    /// Whether new repos are allowed.
    14 Repos "repos": Form::Switch, Never, ByToday, |_| Value::Switch(true);
    /// Whether an account without its own limits needs a checker for every limit-controlled
    /// operation.
    15 SecondPerson "second-person": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Whether natural persons may open accounts.
    16 Persons "persons": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Whether CCER come through the bridge from the CCER registry, in which case none are issued
    /// here.
    17 CcerBridge "ccer-bridge": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Earliest registration date of the CCER that can be used for a year.
    18 CcerRegisteredFrom "ccer-registered-from": Form::Day, AlwaysByYear, ByToday,
        |year| if year <= 2024 { day(1990, 1, 1) } else { day(2024, 1, 22) };
    /// CCER registered before this date belong to the old scheme.
    19 OldCcerBefore "old-ccer-before": Form::Day, Never, ByToday, |_| day(2017, 3, 14);
    /// The last day to apply to surrender CCER of the old scheme.
    20 OldCcerUntil "old-ccer-until": Form::Day, Never, ByToday, |_| last_day_of(2024);
    /// Minutes after the delivery attempt in which a buyer may top up. The day's top-up window
    /// applies if it is longer.
    21 BuyerDeadline "buyer-deadline": MINUTES, Never, ByTradeDate, |_| Value::Whole(0);
    /// Minutes after the delivery attempt in which a seller may top up. The day's top-up window
    /// applies if it is longer.
    22 SellerDeadline "seller-deadline": MINUTES, Never, ByTradeDate, |_| Value::Whole(0);
    /// The sources that cover a buyer's shortfall of money after its deadline.
    23 BuyerCover "buyer-cover": Form::Sources(MONEY), Never, ByToday,
        |_| Value::Sources(Sources(MONEY.to_vec()));
    /// The sources that cover a seller's shortfall of allowances after its deadline.
    24 SellerCover "seller-cover": Form::Sources(TONNES), Never, ByToday,
        |_| Value::Sources(Sources(TONNES.to_vec()));
    /// The account that holds the reserve's allowances, or 0 for none.
    25 ReserveAccount "reserve-account": Form::Whole(0, u32::MAX), Never, ByToday,
        |_| Value::Whole(0);
    /// Whether a trade that is short of money stays held until it can be covered.
    26 MustCover "must-cover": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// The share of a trade's amount that the buyer and the seller each pay as a fee.
    27 TradingFee "trading-fee": Form::Percent(0, 1_000), Never, ByTradeDate, |_| percent(0);
    /// The carry-over base quantity for steel, cement and aluminium.
    28 CarryOverBaseIndustry "carry-over-base-industry": Form::Tonnes(0), ByYear, ByToday,
        |_| Value::Tonnes(Quantity(100_000));
    /// The first day whose trades count for a carry-over into a vintage.
    29 CarryOverSalesFrom "carry-over-sales-from": Form::Day, AlwaysByYear, ByToday,
        |year| day(year.saturating_sub(1), 1, 1);
    /// The last day whose trades count for a carry-over. The holding at the end of this day caps
    /// the carry-over.
    30 CarryOverCutOff "carry-over-cut-off": Form::Day, AlwaysByYear, ByToday,
        |year| last_day_of(year);
    /// The last day to apply for a carry-over. A rule is known only for 2025, so the default for
    /// other years leaves no time to apply.
    31 CarryOverDeadline "carry-over-deadline": Form::Day, AlwaysByYear, ByToday,
        |year| if year == 2025 { day(2026, 6, 10) } else { last_day_of(year) };
    /// A firm that missed the surrender deadline of any of these years may not carry over.
    32 CarryOverYears "carry-over-years": Form::Vintages, AlwaysByYear, ByToday,
        |year| vintages(year.saturating_sub(2).max(2019), year.saturating_sub(1).max(2019));
    /// The weights of the vintages in the composite index.
    33 IndexWeights "index-weights": Form::Weights, Never, ByTradeDate,
        |_, on| Value::Weights(Weights(match on.yyyymmdd() {
            ..20_230_828 => vec![(2020, Percent::WHOLE)],
            20_260_105.. => vec![(2025, Percent::WHOLE)],
            _ => Vec::new(),
        }));
    /// Minimum number of firms in a group whose totals are published.
    34 MinimumGroup "minimum-group": Form::Whole(3, 10_000), Never, ByToday, |_| Value::Whole(10);
    /// The level of financial controls: `basic`, or `strict` for the stricter procedures.
    35 Controls "controls": Form::Controls, Never, ByToday, |_| Value::Controls(Controls::Basic);
    /// Under `strict`, the maximum debt of one account to the reserve, in yuan.
    36 CoverLimit "cover-limit": Form::Whole(0, u32::MAX), Never, ByToday,
        |_| Value::Whole(10_000_000);
    /// Under `strict`, the number of days after which the security for a debt to the reserve can be
    /// taken.
    37 RepaymentDays "repayment-days": Form::Whole(1, 365), Never, ByToday, |_| Value::Whole(5);
    /// Under `strict`, the minimum delivered listed volume of a day that can trigger margin calls.
    38 MarginVolume "margin-volume": Form::Tonnes(1), ByInstrument, ByToday,
        |_| Value::Tonnes(Quantity(1_000));
    /// Number of days that a firm has to apply after its emissions were raised or an application
    /// was declined.
    39 GraceDays "grace-days": Form::Whole(1, 365), Never, ByToday, |_| Value::Whole(30);
    /// `pre-allocation-share` for steel, cement and aluminium.
    40 PreAllocationShareIndustry "pre-allocation-share-industry": Form::Percent(0, 10_000),
        ByYear, ByToday, |year| percent(if year <= 2025 { 7_000 } else { 5_000 });
}

impl ParameterName {
    /// Returns the rules version that introduced this parameter.
    #[must_use]
    pub fn since(self) -> u32 {
        match self as u8 {
            ..=14 => DATED_PARAMETERS,
            15 | 16 => ACCOUNT_LIFECYCLE,
            17..=34 => RULES_V9,
            _ => FINANCIAL_CONTROLS,
        }
    }

    /// Parses a value of this parameter. Returns `None` if the text is invalid.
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

/// Returns the last year of the compliance period that contains `year`. The first two periods had
/// two years each.
fn period_end(year: u16) -> u16 {
    match year {
        ..=2020 => 2020,
        2021..=2022 => 2022,
        _ => year,
    }
}

fn day(year: u16, month: u32, day: u32) -> Value {
    Date::from_ymd(year.into(), month, day).map_or_else(|| last_day_of(year), Value::Day)
}

fn last_day_of(year: u16) -> Value {
    Value::Day(Date::last_of_year(year))
}
