//! `parameter`: the dated market parameters that the regulators set.

pub(in crate::commands) mod typed;

use anyhow::Result;
use clap::builder::{NonEmptyStringValueParser, TypedValueParser as _};
use clap::{Args, Subcommand, ValueEnum, value_parser};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{ListParametersRequest, ParameterChange, ParameterName};

use super::control;
use crate::args::Global;
use crate::date::Day;
use crate::instrument_arg::instrument;
use crate::later;
use crate::output::{Page, Record};
use crate::views::{parameter, stamp};

/// Market parameters, such as price limits and deadlines. Each value applies from a given day.
#[derive(Debug, Subcommand)]
pub(crate) enum ParameterCommand {
    /// Propose a new value for a parameter, from a given day on (registry).
    ///
    /// The value applies until a later value for the same parameter and the same instrument or year
    /// takes effect. A value for one instrument or year overrides the general value.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Set(Set),
    /// Show the values in force on a day, and whether each is a default.
    List(List),
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Name {
    /// Price limit for listed trades, in per cent of the previous close; can be set per instrument.
    ListedBand,
    /// Price limit for block trades, in per cent of the previous close; can be set per instrument.
    BlockBand,
    /// Minimum tonnes of a block trade. Listed trades must be smaller; can be set per instrument.
    BlockThreshold,
    /// Hours of listed trades in Beijing time, such as 09:30-11:30,13:00-15:00; can be set per
    /// instrument.
    ListedHours,
    /// Hours of block trades in Beijing time, such as 13:00-15:00; can be set per instrument.
    BlockHours,
    /// A year's non-trading days, such as 01-01..01-03,04-06, or none; needs --year.
    ClosedDays,
    /// Per cent of an obligation that CCER may offset; can be set per year of emissions.
    CcerShare,
    /// Last day to surrender for a year of emissions; needs --year.
    SurrenderDeadline,
    /// Vintages accepted until a year's deadline, such as 2025-2026; needs --year.
    Vintages,
    /// Vintages accepted after the deadline, such as 2019-2026; needs --year.
    ArrearsVintages,
    /// Pre-allocation limit, in per cent of a firm's last verified emissions; can be set per
    /// vintage.
    PreAllocationShare,
    /// Tonnes that every account may carry over regardless of its sales; can be set per target
    /// vintage.
    CarryOverBase,
    /// Additional quantity that an account may carry over, in per cent of its net sales; can be set
    /// per target vintage.
    CarryOverShare,
    /// Whether new repos can be made: on or off.
    Repos,
    /// Whether an account without daily limits needs a second person to approve each surrender,
    /// pledge, withdrawal or similar operation: on or off.
    SecondPerson,
    /// Whether individuals may open accounts: on or off.
    Persons,
    /// Whether CCER arrive as offsets from the CCER registry: on or off.
    CcerBridge,
    /// Earliest registration date of the CCER that may be surrendered for a year; needs --year.
    CcerRegisteredFrom,
    /// CCER registered before this day count as old-scheme CCER, which can be used only until
    /// old-ccer-until.
    OldCcerBefore,
    /// Last day to apply to surrender CCER that were registered before old-ccer-before.
    OldCcerUntil,
    /// Minutes that the buyer of a held trade has to add money. The day's top-up window applies if
    /// it is longer.
    BuyerDeadline,
    /// Minutes that the seller of a held trade has to add allowances. The day's top-up window
    /// applies if it is longer.
    SellerDeadline,
    /// Sources that cover a buyer's shortfall, such as reserve,fees, or none.
    BuyerCover,
    /// Sources that cover a seller's shortfall, such as registered,reserve, or none.
    SellerCover,
    /// Number of the account that holds the reserve's allowances, or 0 if there is none.
    ReserveAccount,
    /// Whether a trade whose buyer is short of money stays held, instead of failing, until the
    /// shortage can be covered: on or off.
    MustCover,
    /// Fee that buyer and seller each pay, in per cent of the trade's amount.
    TradingFee,
    /// Tonnes that a steel, cement or aluminium firm may carry over regardless of its sales; can be
    /// set per target vintage.
    CarryOverBaseIndustry,
    /// First day whose trades count towards net sales for a carry-over; needs --year.
    CarryOverSalesFrom,
    /// Last day whose trades count for a carry-over. A firm may carry over at most its holding at
    /// the end of that day; needs --year.
    CarryOverCutOff,
    /// Last day to apply for a carry-over; needs --year.
    CarryOverDeadline,
    /// Years for which a firm must have surrendered on time to be allowed a carry-over, such as
    /// 2023-2024; needs --year.
    CarryOverYears,
    /// Weights of the vintages in the composite index, such as 2024=40,2025=60, or none.
    IndexWeights,
    /// Minimum number of firms that a group needs before its totals are published.
    MinimumGroup,
    /// Level of internal controls: basic or strict.
    Controls,
    /// Yuan that one account may owe the reserve under strict controls.
    CoverLimit,
    /// Days that an account has to repay the reserve. After that, two officers can take its
    /// security.
    RepaymentDays,
    /// Minimum tonnes of delivered listed trades that a day needs before its price can trigger
    /// margin calls; can be set per instrument.
    MarginVolume,
    /// Extra days that a firm has to apply for a surrender after its emissions were raised or its
    /// application was declined.
    GraceDays,
    /// Pre-allocation limit for steel, cement and aluminium firms, in per cent; can be set per
    /// vintage.
    PreAllocationShareIndustry,
}

#[derive(Debug, Args)]
pub(crate) struct Set {
    /// Name of the parameter; --help explains each one.
    #[arg(value_enum, ignore_case = true)]
    name: Name,
    /// New value, such as 7.5%, 100,000, 2026-12-31 or off.
    ///
    /// Chinese notation and full-width digits are also accepted: `10万吨`, `9:30~11:30、13:00~15:00`,
    /// `1月1日至1月3日`.
    #[arg(allow_negative_numbers = true)]
    value: String,
    /// Only for this instrument, such as CEA-2025. Default: all instruments.
    #[arg(
        long,
        conflicts_with = "year",
        value_parser = NonEmptyStringValueParser::new().try_map(|typed| instrument(&typed))
    )]
    instrument: Option<String>,
    /// Only for this year or vintage, such as 2025. Default: all years.
    #[arg(long, value_parser = value_parser!(u32).range(1..))]
    year: Option<u32>,
    /// Effective date, YYYY-MM-DD. Default: the earliest day, from today on, whose parameters can
    /// still be changed.
    #[arg(long, value_name = "DATE", default_value = "")]
    from: Day,
    /// Reference of the authority's notice, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub(crate) struct List {
    /// Day whose values are shown, YYYY-MM-DD. Default: today.
    #[arg(long, default_value = "")]
    date: Day,
    /// Show the values for this instrument. Default: the general values.
    #[arg(long, value_parser = instrument, default_value = "")]
    instrument: String,
    /// Show the values for this year of emissions or vintage. Default: the calendar year before
    /// --date.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    year: u32,
    /// Also list every value that was ever set, for all dates, instruments and years.
    #[arg(long)]
    all: bool,
}

impl ParameterCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Set(set) => {
                control::propose(global, Command::ParameterChange(set.change())).await
            }
            Self::List(list) => list.run(global).await,
        }
    }
}

impl Name {
    fn on_wire(self) -> ParameterName {
        match self {
            Self::ListedBand => ParameterName::ListedBand,
            Self::BlockBand => ParameterName::BlockBand,
            Self::BlockThreshold => ParameterName::BlockThreshold,
            Self::ListedHours => ParameterName::ListedHours,
            Self::BlockHours => ParameterName::BlockHours,
            Self::ClosedDays => ParameterName::ClosedDays,
            Self::CcerShare => ParameterName::CcerShare,
            Self::SurrenderDeadline => ParameterName::SurrenderDeadline,
            Self::Vintages => ParameterName::Vintages,
            Self::ArrearsVintages => ParameterName::ArrearsVintages,
            Self::PreAllocationShare => ParameterName::PreAllocationShare,
            Self::CarryOverBase => ParameterName::CarryOverBase,
            Self::CarryOverShare => ParameterName::CarryOverShare,
            Self::Repos => ParameterName::Repos,
            Self::SecondPerson => ParameterName::SecondPerson,
            Self::Persons => ParameterName::Persons,
            Self::CcerBridge => ParameterName::CcerBridge,
            Self::CcerRegisteredFrom => ParameterName::CcerRegisteredFrom,
            Self::OldCcerBefore => ParameterName::OldCcerBefore,
            Self::OldCcerUntil => ParameterName::OldCcerUntil,
            Self::BuyerDeadline => ParameterName::BuyerDeadline,
            Self::SellerDeadline => ParameterName::SellerDeadline,
            Self::BuyerCover => ParameterName::BuyerCover,
            Self::SellerCover => ParameterName::SellerCover,
            Self::ReserveAccount => ParameterName::ReserveAccount,
            Self::MustCover => ParameterName::MustCover,
            Self::TradingFee => ParameterName::TradingFee,
            Self::CarryOverBaseIndustry => ParameterName::CarryOverBaseIndustry,
            Self::CarryOverSalesFrom => ParameterName::CarryOverSalesFrom,
            Self::CarryOverCutOff => ParameterName::CarryOverCutOff,
            Self::CarryOverDeadline => ParameterName::CarryOverDeadline,
            Self::CarryOverYears => ParameterName::CarryOverYears,
            Self::IndexWeights => ParameterName::IndexWeights,
            Self::MinimumGroup => ParameterName::MinimumGroup,
            Self::Controls => ParameterName::Controls,
            Self::CoverLimit => ParameterName::CoverLimit,
            Self::RepaymentDays => ParameterName::RepaymentDays,
            Self::MarginVolume => ParameterName::MarginVolume,
            Self::GraceDays => ParameterName::GraceDays,
            Self::PreAllocationShareIndustry => ParameterName::PreAllocationShareIndustry,
        }
    }
}

impl Set {
    fn change(&self) -> ParameterChange {
        let (name, year) = (self.name.on_wire(), self.year.unwrap_or_default());
        ParameterChange {
            name: name.into(),
            instrument: self.instrument.clone().unwrap_or_default(),
            year,
            value: typed::value(parameter::form(name), &self.value, year),
            valid_from_date: self.from.to_string(),
            document: self.document.clone(),
        }
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListParametersRequest {
            date: self.date.to_string(),
            instrument: self.instrument.clone(),
            year: self.year,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_parameters(request).await;
        let reply = reply.map_err(|error| later::upgraded(error, global, later::PUBLIC))?;
        let page = Page::default().one(Record::default().with("date", reply.date));
        let page = page.list("parameters", &reply.in_force, parameter::parameter);
        let page = match self.all {
            true => page.list("rows", &reply.rows, parameter::parameter),
            false => page,
        };
        Ok(page.stamp(stamp(reply.stamp)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_parameter_of_the_wire_is_typed_as_it_is_listed() {
        let on_wire = (1..100).filter_map(|number| ParameterName::try_from(number).ok());
        for name in on_wire {
            let typed = Name::from_str(&parameter::code(name), false);
            assert_eq!(typed.map(Name::on_wire), Ok(name));
        }
    }
}
