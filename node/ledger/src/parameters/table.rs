//! The table of parameters: a row for each, with the value that stands until officers set
//! another. `docs/market/parameters.md` has the source of each default.
//!
//! A default is part of the rules: old entries were decided by it, so it never changes. What an
//! authority changes, two officers enter.

use std::fmt;

use super::lists::{Source, Sources, Weights};
use super::value::{Controls, Form, Hours, Percent, Value, Vintages, YearDays};
use crate::compliance::ComplianceYear;
use crate::rules::{ACCOUNTS_LIVE, FINANCIAL_CONTROLS, MARKET_RULES, REAL_MARKET};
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
            |$year:pat_param $(, $on:pat_param)?| $default:expr;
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

/// Up to seven days.
const MINUTES: Form = Form::Whole(0, 10_080);
const MONEY: [Source; 2] = [Source::Reserve, Source::Fees];
const TONNES: [Source; 2] = [Source::Registered, Source::Reserve];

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
    /// Whether an account without limits of its own needs a checker for every deed.
    15 SecondPerson "second-person": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Whether persons get accounts.
    16 Persons "persons": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Whether certified reductions come from the other registry, and none is issued here.
    17 CcerBridge "ccer-bridge": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// The first day of registration of reductions that a year takes.
    18 CcerRegisteredFrom "ccer-registered-from": Form::Day, AlwaysByYear, ByToday,
        |year| if year <= 2024 { day(1990, 1, 1) } else { day(2024, 1, 22) };
    /// Reductions that were registered before it are of the old scheme.
    19 OldCcerBefore "old-ccer-before": Form::Day, Never, ByToday, |_| day(2017, 3, 14);
    /// The last day to apply with those.
    20 OldCcerUntil "old-ccer-until": Form::Day, Never, ByToday, |_| last_day_of(2024);
    /// How long after delivery a buyer may top up, if that is longer than the day's window.
    21 BuyerDeadline "buyer-deadline": MINUTES, Never, ByTradeDate, |_| Value::Whole(0);
    /// The same of a seller.
    22 SellerDeadline "seller-deadline": MINUTES, Never, ByTradeDate, |_| Value::Whole(0);
    /// Where the money comes from that a buyer lacks after that.
    23 BuyerCover "buyer-cover": Form::Sources(MONEY), Never, ByToday,
        |_| Value::Sources(Sources(MONEY.to_vec()));
    /// The same of a seller's tonnes.
    24 SellerCover "seller-cover": Form::Sources(TONNES), Never, ByToday,
        |_| Value::Sources(Sources(TONNES.to_vec()));
    /// The account that has the reserve's tonnes; 0 for none.
    25 ReserveAccount "reserve-account": Form::Whole(0, u32::MAX), Never, ByToday,
        |_| Value::Whole(0);
    /// Whether a trade that lacks money stays held until it can be covered.
    26 MustCover "must-cover": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// What buyer and seller each pay of a trade's amount.
    27 TradingFee "trading-fee": Form::Percent(0, 1_000), Never, ByTradeDate, |_| percent(0);
    /// The base of carry-over for steel, cement and aluminium.
    28 CarryOverBaseIndustry "carry-over-base-industry": Form::Tonnes(0), ByYear, ByToday,
        |_| Value::Tonnes(Quantity(100_000));
    /// The first day whose trades count for a carry-over into a vintage.
    29 CarryOverSalesFrom "carry-over-sales-from": Form::Day, AlwaysByYear, ByToday,
        |year| day(year.saturating_sub(1), 1, 1);
    /// The last of them; what is held at its end bounds the carry-over.
    30 CarryOverCutOff "carry-over-cut-off": Form::Day, AlwaysByYear, ByToday,
        |year| last_day_of(year);
    /// The last day to apply. No rule is known but for 2025, so other years leave no time.
    31 CarryOverDeadline "carry-over-deadline": Form::Day, AlwaysByYear, ByToday,
        |year| if year == 2025 { day(2026, 6, 10) } else { last_day_of(year) };
    /// Who missed the deadline of one of these years carries nothing over.
    32 CarryOverYears "carry-over-years": Form::Vintages, AlwaysByYear, ByToday,
        |year| vintages(year.saturating_sub(2).max(2019), year.saturating_sub(1).max(2019));
    /// What the composite index is made of.
    33 IndexWeights "index-weights": Form::Weights, Never, ByTradeDate,
        |_, on| Value::Weights(Weights(match on.yyyymmdd() {
            ..20_230_828 => vec![(2020, Percent::WHOLE)],
            20_260_105.. => vec![(2025, Percent::WHOLE)],
            _ => Vec::new(),
        }));
    /// Fewest firms whose tonnes are published as a sum.
    34 MinimumGroup "minimum-group": Form::Whole(3, 10_000), Never, ByToday, |_| Value::Whole(10);
    /// Whether the stricter procedures of `docs/controls.md` apply.
    35 Controls "controls": Form::Controls, Never, ByToday, |_| Value::Controls(Controls::Basic);
    /// Under `strict`, the most that one account may owe the reserve, in yuan.
    36 CoverLimit "cover-limit": Form::Whole(0, u32::MAX), Never, ByToday,
        |_| Value::Whole(10_000_000);
    /// Under `strict`, the days after which the security for a debt to the reserve can be taken.
    37 RepaymentDays "repayment-days": Form::Whole(1, 365), Never, ByToday, |_| Value::Whole(5);
    /// Under `strict`, the least delivered listed volume of a day that can trigger margin calls.
    38 MarginVolume "margin-volume": Form::Tonnes(1), ByInstrument, ByToday,
        |_| Value::Tonnes(Quantity(1_000));
    /// The days that a firm has to apply after its emissions rose or an application was declined.
    39 GraceDays "grace-days": Form::Whole(1, 365), Never, ByToday, |_| Value::Whole(30);
    /// `pre-allocation-share` for steel, cement and aluminium.
    40 PreAllocationShareIndustry "pre-allocation-share-industry": Form::Percent(0, 10_000),
        ByYear, ByToday, |year| percent(if year <= 2025 { 7_000 } else { 5_000 });
}

impl ParameterName {
    /// The version of the rules that brings it.
    #[must_use]
    pub fn since(self) -> u32 {
        match self as u8 {
            ..=14 => MARKET_RULES,
            15 | 16 => ACCOUNTS_LIVE,
            17..=34 => REAL_MARKET,
            _ => FINANCIAL_CONTROLS,
        }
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

fn day(year: u16, month: u32, day: u32) -> Value {
    Date::from_ymd(year.into(), month, day).map_or_else(|| last_day_of(year), Value::Day)
}

fn last_day_of(year: u16) -> Value {
    Value::Day(Date::last_of_year(year))
}
