//! The table of parameters, each with the default that applies until officers set another value.
//! `docs/market/parameters.md` has the source of each default.
//!
//! A default is part of the rules. It changes only with a rules version, and `replay` then keeps the
//! earlier default. When a regulator changes a value, two officers enter a new row.

use std::fmt;

use super::lists::{Source, Sources, Weights};
use super::value::{Controls, Form, Hours, Percent, Value, Vintages, YearDays};
use crate::base::encoding::stored::stored_numbers;
use crate::base::types::{Date, InstrumentCode, Quantity};
use crate::topics::compliance::ComplianceYear;

/// The instrument or year to which a row applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// The value applies to every instrument or year for which no specific value is set.
    All,
    Instrument(InstrumentCode),
    Year(ComplianceYear),
}

/// Whether a parameter can have a different value for each instrument or for each year.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scoped {
    /// The parameter has one value for the whole registry. It cannot be set per instrument or year.
    Never,
    ByInstrument,
    ByYear,
    /// Each value is set for one year. A value cannot be set for all years together.
    AlwaysByYear,
}

/// Which date is used to look up a parameter's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dated {
    ByTradeDate,
    /// The parameter is looked up by the date in Beijing on which the command is applied.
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

            /// Returns the parameter's default value, which applies if officers have not set a
            /// value.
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
    /// How far a listed trade's price may be above or below the previous close, in per cent.
    1 ListedBand "listed-band": Form::Percent(1, 9_999), ByInstrument, ByTradeDate,
        |_| percent(1_000);
    /// How far a block trade's price may be above or below the previous close, in per cent.
    2 BlockBand "block-band": Form::Percent(1, 9_999), ByInstrument, ByTradeDate,
        |_| percent(3_000);
    /// Minimum quantity of a block trade, in tonnes. A listed trade must be smaller than this.
    3 BlockThreshold "block-threshold": Form::Tonnes(1), ByInstrument, ByTradeDate,
        |_| Value::Tonnes(Quantity(100_000));
    /// Trading hours for listed trades, in Beijing time.
    4 ListedHours "listed-hours": Form::Hours, ByInstrument, ByTradeDate,
        |_| Value::Hours(Hours::all_day());
    /// Trading hours for block trades, in Beijing time.
    5 BlockHours "block-hours": Form::Hours, ByInstrument, ByTradeDate,
        |_| Value::Hours(Hours::all_day());
    /// The days of a year on which the market is closed, in addition to weekends.
    6 ClosedDays "closed-days": Form::Days, AlwaysByYear, ByTradeDate,
        |_| Value::Days(YearDays::default());
    /// The largest share of a year's obligation that a firm may offset with CCER, in per cent.
    7 CcerShare "ccer-share": Form::Percent(0, 10_000), ByYear, ByToday, |_| percent(500);
    /// The last day on which a firm may surrender allowances for a compliance year. After that day,
    /// any shortfall is in arrears (欠缴).
    8 SurrenderDeadline "surrender-deadline": Form::Day, AlwaysByYear, ByToday,
        |year| last_day_of(period_end(year).saturating_add(1));
    /// The vintages that a firm may surrender for a compliance year, up to that year's surrender
    /// deadline.
    9 Vintages "vintages": Form::Vintages, AlwaysByYear, ByToday,
        |year| match year {
            ..=2024 => vintages(2019, period_end(year)),
            _ => vintages(2025, year.max(2026)),
        };
    /// The vintages that a firm may surrender to settle its arrears for a compliance year, after
    /// that year's surrender deadline.
    10 ArrearsVintages "arrears-vintages": Form::Vintages, AlwaysByYear, ByToday,
        |year| match year {
            ..=2024 => vintages(2019, 2026),
            _ => vintages(2025, 2099),
        };
    /// The most that a power-sector firm may be pre-allocated of one vintage, in per cent of its
    /// latest verified emissions. It also applies to a firm with no recorded sector.
    11 PreAllocationShare "pre-allocation-share": Form::Percent(0, 10_000), ByYear, ByToday,
        |year| percent(if year <= 2024 { 7_000 } else { 5_000 });
    /// The tonnes that a power-sector firm may carry over into a vintage, even if it has no net
    /// sales.
    12 CarryOverBase "carry-over-base": Form::Tonnes(0), ByYear, ByToday,
        |_| Value::Tonnes(Quantity(10_000));
    /// How much a firm may carry over in addition to its base quantity, in per cent of its net
    /// sales.
    13 CarryOverShare "carry-over-share": Form::Percent(0, 100_000), ByYear, ByToday,
        |_| percent(15_000);
    /// Whether new repos may be offered and accepted. Repos that are already open can still be
    /// returned.
    14 Repos "repos": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Always on. A firm that has set no daily limits needs a second person to approve each
    /// operation that commits its assets, such as a withdrawal, pledge or surrender.
    15 SecondPerson "second-person": Form::Switch, Never, ByToday, |_| Value::Switch(true);
    /// Whether individuals may open accounts.
    16 Persons "persons": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// Whether the link to the CCER registry is in use. If it is, firms use CCER that are held in
    /// that registry, and this registry issues no CCER.
    17 CcerBridge "ccer-bridge": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// CCER can be used for a compliance year only if they were registered on or after this date.
    18 CcerRegisteredFrom "ccer-registered-from": Form::Day, AlwaysByYear, ByToday,
        |year| if year <= 2024 { day(1990, 1, 1) } else { day(2024, 1, 22) };
    /// CCER that were registered before this date belong to the old scheme, and can be used only
    /// until `old-ccer-until`.
    19 OldCcerBefore "old-ccer-before": Form::Day, Never, ByToday, |_| day(2017, 3, 14);
    /// The last day on which a firm may apply to surrender CCER of the old scheme (see
    /// `old-ccer-before`).
    20 OldCcerUntil "old-ccer-until": Form::Day, Never, ByToday, |_| last_day_of(2024);
    /// How many minutes a buyer has to add the missing money after its trade is held. If the
    /// settlement day's top-up window is longer, that window applies instead.
    21 BuyerDeadline "buyer-deadline": MINUTES, Never, ByTradeDate, |_| Value::Whole(0);
    /// How many minutes a seller has to add the missing allowances after its trade is held. If the
    /// settlement day's top-up window is longer, that window applies instead.
    22 SellerDeadline "seller-deadline": MINUTES, Never, ByTradeDate, |_| Value::Whole(0);
    /// Where the missing money is taken from, in order, if a buyer has not topped up by its
    /// deadline: the reserve, the registry's fee income, or both.
    23 BuyerCover "buyer-cover": Form::Sources(MONEY), Never, ByToday,
        |_| Value::Sources(Sources(MONEY.to_vec()));
    /// Where the missing allowances are taken from, in order, if a seller has not topped up by its
    /// deadline: its own registered position, the reserve, or both.
    24 SellerCover "seller-cover": Form::Sources(TONNES), Never, ByToday,
        |_| Value::Sources(Sources(TONNES.to_vec()));
    /// The number of the account that holds the reserve's allowances, or 0 if there is no such
    /// account.
    25 ReserveAccount "reserve-account": Form::Whole(0, u32::MAX), Never, ByToday,
        |_| Value::Whole(0);
    /// Whether a trade stays held, instead of failing, when the sources in `buyer-cover` cannot yet
    /// supply the buyer's missing money.
    26 MustCover "must-cover": Form::Switch, Never, ByToday, |_| Value::Switch(false);
    /// The fee that the buyer and the seller each pay, in per cent of the trade's amount.
    27 TradingFee "trading-fee": Form::Percent(0, 1_000), Never, ByTradeDate, |_| percent(0);
    /// The tonnes that a steel, cement or aluminium firm may carry over into a vintage, even if it
    /// has no net sales.
    28 CarryOverBaseIndustry "carry-over-base-industry": Form::Tonnes(0), ByYear, ByToday,
        |_| Value::Tonnes(Quantity(100_000));
    /// The first day whose trades count towards a firm's net sales, for a carry-over into this
    /// vintage.
    29 CarryOverSalesFrom "carry-over-sales-from": Form::Day, AlwaysByYear, ByToday,
        |year| day(year.saturating_sub(1), 1, 1);
    /// The last day whose trades count towards a firm's net sales, for a carry-over into this
    /// vintage. A firm may carry over at most the quantity that it held at the end of this day.
    30 CarryOverCutOff "carry-over-cut-off": Form::Day, AlwaysByYear, ByToday,
        |year| last_day_of(year);
    /// The last day to apply for a carry-over into this vintage. The official deadline is known
    /// only for 2025, and the default for other years has the same month and day.
    31 CarryOverDeadline "carry-over-deadline": Form::Day, AlwaysByYear, ByToday,
        |year| day(year.saturating_add(1), 6, 10);
    /// A firm that missed the surrender deadline of any of these years may not carry over.
    32 CarryOverYears "carry-over-years": Form::Vintages, AlwaysByYear, ByToday,
        |year| vintages(year.saturating_sub(2).max(2019), year.saturating_sub(1).max(2019));
    /// The weight of each vintage in the composite price index, in per cent.
    33 IndexWeights "index-weights": Form::Weights, Never, ByTradeDate,
        |_, on| Value::Weights(Weights(match on.yyyymmdd() {
            ..20_230_828 => vec![(2020, Percent::WHOLE)],
            20_260_105.. => vec![(2025, Percent::WHOLE)],
            _ => Vec::new(),
        }));
    /// A group's compliance totals are published only if it has at least this many firms, so that
    /// no single firm's figures can be inferred.
    34 MinimumGroup "minimum-group": Form::Whole(3, 10_000), Never, ByToday, |_| Value::Whole(10);
    /// Always `strict`. No officer can move assets alone, and debts to the reserve are secured.
    35 Controls "controls": Form::Controls, Never, ByToday, |_| Value::Controls(Controls::Strict);
    /// The most that one account may owe the reserve, in yuan.
    36 CoverLimit "cover-limit": Form::Whole(0, u32::MAX), Never, ByToday,
        |_| Value::Whole(10_000_000);
    /// The number of days that an account has to repay the reserve. After
    /// that, two officers can seize its security.
    37 RepaymentDays "repayment-days": Form::Whole(1, 365), Never, ByToday, |_| Value::Whole(5);
    /// A day's price can trigger margin calls only if at least this many
    /// tonnes of listed trades were delivered on that day.
    38 MarginVolume "margin-volume": Form::Tonnes(1), ByInstrument, ByToday,
        |_| Value::Tonnes(Quantity(1_000));
    /// The number of extra days that a firm has to apply to surrender after its emissions are
    /// raised, its application is declined or its purchase is delivered late.
    39 GraceDays "grace-days": Form::Whole(1, 365), Never, ByToday, |_| Value::Whole(30);
    /// The most that a steel, cement or aluminium firm may be pre-allocated of one vintage, in per
    /// cent of its latest verified emissions.
    40 PreAllocationShareIndustry "pre-allocation-share-industry": Form::Percent(0, 10_000),
        ByYear, ByToday, |year| percent(if year <= 2025 { 7_000 } else { 5_000 });
    /// Always on. A withdrawal is rejected at a bank whose latest report is below the
    /// registry's books.
    41 ShortBankHold "short-bank-hold": Form::Switch, Never, ByToday, |_| Value::Switch(true);
    /// Whether the proceeds of an accepted sale can back the seller's later purchases on that day,
    /// if both sides of the sale are reserved.
    42 SaleProceeds "sale-proceeds": Form::Switch, Never, ByTradeDate, |_| Value::Switch(false);
    /// Always on. Controls apply to top-up windows, pending recalls, the delivered
    /// price, successions between provinces and the accounts of inclusive platforms.
    43 ExtraControls "extra-controls": Form::Switch, Never, ByToday, |_| Value::Switch(true);
    /// Always on. A bank needs the firm's search consent or a verification code to read a pledge to
    /// another bank.
    44 PrivatePledges "private-pledges": Form::Switch, Never, ByToday, |_| Value::Switch(true);
}

impl ParameterName {
    /// Returns whether the parameter names a control that always has its default value.
    #[must_use]
    pub fn is_fixed(self) -> bool {
        matches!(
            self,
            Self::Controls
                | Self::ExtraControls
                | Self::PrivatePledges
                | Self::SecondPerson
                | Self::ShortBankHold
        )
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

/// Returns the last year of the compliance period that contains `year`. The periods 2019-2020 and
/// 2021-2022 had two years each, and later periods have one.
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
