//! `parameter`: what authorities change from time to time.

pub(super) mod typed;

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
    /// Propose a parameter's value from a day on (registry).
    ///
    /// It holds until another row of the same name and scope begins. A row of an instrument or a
    /// year goes before one for all.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Set(Set),
    /// Show what stands on a day, and whether it is a default.
    List(List),
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Name {
    /// Per cent that a listed trade's price may be off the previous close; by instrument.
    ListedBand,
    /// Per cent that a block trade's price may be off the previous close; by instrument.
    BlockBand,
    /// Tonnes that a block trade has at least, and a listed one never; by instrument.
    BlockThreshold,
    /// Hours of listed trades in Beijing, such as 09:30-11:30,13:00-15:00; by instrument.
    ListedHours,
    /// Hours of block trades in Beijing, such as 13:00-15:00; by instrument.
    BlockHours,
    /// All of a year's days without trading, such as 01-01..01-03,04-06, or none; needs --year.
    ClosedDays,
    /// Per cent of an obligation that CCER may meet; by year of emissions.
    CcerShare,
    /// Last day to surrender for a year of emissions; needs --year.
    SurrenderDeadline,
    /// Allowances that a year takes until its deadline, such as 2025-2026; needs --year.
    Vintages,
    /// Allowances that it takes afterwards, such as 2019-2026; needs --year.
    ArrearsVintages,
    /// Per cent of a firm's last verified emissions that it may be pre-allocated; by vintage.
    PreAllocationShare,
    /// Tonnes that every account may carry over; by the vintage carried into.
    CarryOverBase,
    /// Per cent of its net sales that it may carry over too; by the vintage carried into.
    CarryOverShare,
    /// Whether new repos can be made: on or off.
    Repos,
    /// Whether an account without limits needs two people for every deed: on or off.
    SecondPerson,
    /// Whether accounts can be opened for persons: on or off.
    Persons,
    /// Whether CCER come as offsets from their own registry: on or off.
    CcerBridge,
    /// First day of registration of the CCER that a year takes; needs --year.
    CcerRegisteredFrom,
    /// CCER that were registered before this day are of the old scheme.
    OldCcerBefore,
    /// Last day to apply with CCER of the old scheme.
    OldCcerUntil,
    /// Minutes that a buyer has to top up, if longer than the day's window.
    BuyerDeadline,
    /// Minutes that a seller has to top up, if longer than the day's window.
    SellerDeadline,
    /// Where money comes from that a buyer lacks, such as reserve,fees, or none.
    BuyerCover,
    /// Where tonnes come from that a seller lacks, such as registered,reserve, or none.
    SellerCover,
    /// Number of the account that has the reserve's tonnes, or 0.
    ReserveAccount,
    /// Whether a trade that lacks money stays held until it is covered: on or off.
    MustCover,
    /// Per cent of a trade's amount that buyer and seller each pay.
    TradingFee,
    /// Base of carry-over for steel, cement and aluminium; by the vintage carried into.
    CarryOverBaseIndustry,
    /// First day whose trades count for a carry-over; needs --year.
    CarryOverSalesFrom,
    /// Last such day, at whose end the holdings count; needs --year.
    CarryOverCutOff,
    /// Last day to apply for a carry-over; needs --year.
    CarryOverDeadline,
    /// Years whose deadline a firm must have met, such as 2023-2024; needs --year.
    CarryOverYears,
    /// Vintages and per cent in the composite index, such as 2024=40,2025=60, or none.
    IndexWeights,
    /// Fewest firms whose tonnes are published as a sum.
    MinimumGroup,
    /// Which procedures apply: basic or strict.
    Controls,
    /// Yuan that one account may owe the reserve under strict controls.
    CoverLimit,
    /// Days to repay the reserve before the security can be taken.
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
    /// Which parameter; --help says what each one means.
    #[arg(value_enum, ignore_case = true)]
    name: Name,
    /// Its new value, such as 7.5%, 100,000, 2026-12-31 or off.
    ///
    /// Chinese forms and full-width digits are taken too: `10万吨`, `9:30~11:30、13:00~15:00`,
    /// `1月1日至1月3日`.
    #[arg(allow_negative_numbers = true)]
    value: String,
    /// Only for this instrument, such as CEA-2025; left out, for all.
    #[arg(
        long,
        conflicts_with = "year",
        value_parser = NonEmptyStringValueParser::new().try_map(|typed| instrument(&typed))
    )]
    instrument: Option<String>,
    /// Only for this year or vintage, such as 2025; left out, for all.
    #[arg(long, value_parser = value_parser!(u32).range(1..))]
    year: Option<u32>,
    /// First day on which it holds, YYYY-MM-DD; left out, the first from today on that is not
    /// decided.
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
    /// Day on which they stand, YYYY-MM-DD; left out, today.
    #[arg(long, default_value = "")]
    date: Day,
    /// As they stand for this instrument; left out, for those without rows of their own.
    #[arg(long, value_parser = instrument, default_value = "")]
    instrument: String,
    /// As they stand for this year of emissions and this vintage; left out, the year before the
    /// day's.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    year: u32,
    /// List also every row that was ever entered, whatever its day and scope.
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
