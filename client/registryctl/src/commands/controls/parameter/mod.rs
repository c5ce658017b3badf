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

/// Dated parameters.
#[derive(Debug, Subcommand)]
pub(crate) enum ParameterCommand {
    /// Propose a parameter's value from a given day (registry).
    ///
    /// The value applies until another entry with the same name and scope takes effect. An entry
    /// for a specific instrument or year overrides a general entry.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Set(Set),
    /// Show the values in force on a day, and whether each is a default.
    List(List),
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Name {
    /// Price limit for listed trades, in per cent of the previous close; by instrument.
    ListedBand,
    /// Price limit for block trades, in per cent of the previous close; by instrument.
    BlockBand,
    /// Minimum tonnes of a block trade; listed trades must be smaller; by instrument.
    BlockThreshold,
    /// Hours of listed trades in Beijing, such as 09:30-11:30,13:00-15:00; by instrument.
    ListedHours,
    /// Hours of block trades in Beijing, such as 13:00-15:00; by instrument.
    BlockHours,
    /// A year's non-trading days, such as 01-01..01-03,04-06, or none; needs --year.
    ClosedDays,
    /// Per cent of an obligation that CCER may offset; by year of emissions.
    CcerShare,
    /// Last day to surrender for a year of emissions; needs --year.
    SurrenderDeadline,
    /// Vintages accepted until a year's deadline, such as 2025-2026; needs --year.
    Vintages,
    /// Vintages accepted after the deadline, such as 2019-2026; needs --year.
    ArrearsVintages,
    /// Pre-allocation limit, in per cent of a firm's last verified emissions; by vintage.
    PreAllocationShare,
    /// Tonnes that every account may carry over; by the vintage carried into.
    CarryOverBase,
    /// Additional carry-over, in per cent of net sales; by the vintage carried into.
    CarryOverShare,
    /// Whether new repos can be made: on or off.
    Repos,
    /// Whether accounts without limits must use maker-checker: on or off.
    SecondPerson,
    /// Whether accounts can be opened for persons: on or off.
    Persons,
    /// Whether CCER arrive as offsets from the CCER registry: on or off.
    CcerBridge,
    /// Earliest registration day of the CCER accepted for a year; needs --year.
    CcerRegisteredFrom,
    /// CCER registered before this day belong to the old scheme.
    OldCcerBefore,
    /// Last day to apply with CCER of the old scheme.
    OldCcerUntil,
    /// Minutes that a buyer has to top up, if longer than the day's window.
    BuyerDeadline,
    /// Minutes that a seller has to top up, if longer than the day's window.
    SellerDeadline,
    /// Sources that cover a buyer's shortfall, such as reserve,fees, or none.
    BuyerCover,
    /// Sources that cover a seller's shortfall, such as registered,reserve, or none.
    SellerCover,
    /// Number of the account that holds the reserve's allowances, or 0.
    ReserveAccount,
    /// Whether a trade that is short of money stays held until covered: on or off.
    MustCover,
    /// Fee that buyer and seller each pay, in per cent of the trade's amount.
    TradingFee,
    /// Base carry-over for steel, cement and aluminium; by the vintage carried into.
    CarryOverBaseIndustry,
    /// First day whose trades count for a carry-over; needs --year.
    CarryOverSalesFrom,
    /// Last day whose trades and closing holdings count for a carry-over; needs --year.
    CarryOverCutOff,
    /// Last day to apply for a carry-over; needs --year.
    CarryOverDeadline,
    /// Years whose deadline a firm must have met, such as 2023-2024; needs --year.
    CarryOverYears,
    /// Weights of the vintages in the composite index, such as 2024=40,2025=60, or none.
    IndexWeights,
    /// Minimum number of firms in a group whose total is published.
    MinimumGroup,
    /// Level of internal controls: basic or strict.
    Controls,
    /// Yuan that one account may owe the reserve under strict controls.
    CoverLimit,
    /// Days to repay the reserve before the collateral can be taken.
    RepaymentDays,
    /// Delivered tonnes that a price needs to trigger margin calls; by instrument.
    MarginVolume,
    /// Days to apply after emissions rose or a surrender was declined.
    GraceDays,
    /// Pre-allocation share of steel, cement and aluminium; by vintage.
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
    /// Effective date, YYYY-MM-DD. Default: the first day, starting today, whose values are not yet
    /// fixed.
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
    /// Show the values for this year of emissions and vintage. Default: the year before that of
    /// --date.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    year: u32,
    /// Also list every entry ever made, regardless of its day and scope.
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
