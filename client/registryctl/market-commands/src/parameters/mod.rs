//! `parameter`: the dated market parameters that the regulators set.

pub(crate) mod typed;
pub(crate) mod view;

use anyhow::Result;
use clap::builder::{NonEmptyStringValueParser, TypedValueParser as _};
use clap::{Args, Subcommand, ValueEnum, value_parser};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{ListParametersRequest, ParameterChange, ParameterName};
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;

use crate::controls::control;

/// Market parameters, such as price limits and deadlines. Each value applies from a given day.
#[derive(Debug, Subcommand)]
pub enum ParameterCommand {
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
    /// Minimum size of a block trade, in tonnes. A listed trade must be smaller than this. Can be
    /// set per instrument.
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
    /// Deadline for surrendering allowances for a year's emissions; needs --year.
    SurrenderDeadline,
    /// Vintages that can be surrendered for a year until its deadline, such as 2025-2026; needs
    /// --year.
    Vintages,
    /// Vintages that can be surrendered for a year after its deadline, such as 2019-2026; needs
    /// --year.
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
    /// Accounts without daily limits always need a second person's approval. This
    /// applies to surrenders, pledges, withdrawals and similar operations.
    SecondPerson,
    /// Whether individuals may open accounts: on or off.
    Persons,
    /// Whether firms can use offsets, which are CCER that the CCER registry has frozen for
    /// surrender here: on or off.
    CcerBridge,
    /// Only CCER registered on or after this date may be surrendered for the year. Needs --year.
    CcerRegisteredFrom,
    /// Date that separates the old CCER scheme from the new one. CCER registered before it can be
    /// used only until the date in old-ccer-until.
    OldCcerBefore,
    /// Last day on which a firm can apply to surrender old-scheme CCER, which were registered
    /// before the date in old-ccer-before.
    OldCcerUntil,
    /// Minutes that the buyer of a held trade has to add money. If the day's top-up window is
    /// longer, that window applies instead.
    BuyerDeadline,
    /// Minutes that the seller of a held trade has to add allowances. If the day's top-up window is
    /// longer, that window applies instead.
    SellerDeadline,
    /// Sources of the money that a buyer fails to pay, in the order of use. Give `reserve`, `fees`
    /// (the collected fees), both as in reserve,fees, or `none`.
    BuyerCover,
    /// Sources of the allowances that a seller fails to deliver, in the order of use. Give
    /// `registered` (the seller's registered position), `reserve`, both as in registered,reserve,
    /// or `none`.
    SellerCover,
    /// Number of the account that holds the reserve's allowances, or 0 if there is none.
    ReserveAccount,
    /// Whether a trade whose buyer is short of money stays held until the money can be covered: on
    /// or off. With off, such a trade can fail.
    MustCover,
    /// Fee that buyer and seller each pay, in per cent of the trade's amount.
    TradingFee,
    /// Tonnes that a steel, cement or aluminium firm may carry over regardless of its sales; can be
    /// set per target vintage.
    CarryOverBaseIndustry,
    /// First day whose trades count towards net sales for a carry-over; needs --year.
    CarryOverSalesFrom,
    /// Last day whose trades count towards a firm's net sales for a carry-over. The firm's holding
    /// at the end of that day also limits its carry-over. Needs --year.
    CarryOverCutOff,
    /// Last day to apply for a carry-over; needs --year.
    CarryOverDeadline,
    /// Years for which a firm must have surrendered on time, such as 2023-2024. A firm that was
    /// late cannot carry over. Needs --year.
    CarryOverYears,
    /// Weights of the vintages in the composite index, such as 2024=40,2025=60, or none.
    IndexWeights,
    /// Minimum number of firms in a group whose totals are published.
    MinimumGroup,
    /// Level of internal controls, which is always strict.
    Controls,
    /// Maximum amount that one account may owe the reserve, in yuan.
    CoverLimit,
    /// Days that an account has to repay the reserve. After that, two officers can take the assets
    /// that are locked as security for the debt.
    RepaymentDays,
    /// Minimum daily volume, in tonnes of delivered listed trades. Below it, the day's price
    /// triggers no margin calls. Can be set per instrument.
    MarginVolume,
    /// Extra days that a firm has to apply for a surrender after its emissions were raised or its
    /// application was declined.
    GraceDays,
    /// Pre-allocation limit for steel, cement and aluminium firms, in per cent of their last
    /// verified emissions; can be set per vintage.
    PreAllocationShareIndustry,
    /// Withdrawals are always refused at a bank whose latest report is below the books.
    ShortBankHold,
    /// Whether the proceeds of a fully reserved sale can back a purchase on that day: on or off.
    SaleProceeds,
    /// The extra controls, which are always on.
    ExtraControls,
    /// A bank always needs a consent or a code to read another bank's pledge.
    PrivatePledges,
}

#[derive(Debug, Args)]
pub struct Set {
    /// Name of the parameter; --help explains each one.
    #[arg(value_enum, ignore_case = true)]
    name: Name,
    /// New value, such as 7.5%, 100,000, 2026-12-31 or off.
    ///
    /// Chinese notation and full-width digits are also accepted: `10万吨`, `9:30~11:30、13:00~15:00`,
    /// `1月1日至1月3日`.
    #[arg(allow_negative_numbers = true)]
    value: String,
    /// Set the value only for this instrument, such as CEA-2025. Default: all instruments.
    #[arg(
        long,
        conflicts_with = "year",
        value_parser = NonEmptyStringValueParser::new().try_map(|typed| instrument(&typed))
    )]
    instrument: Option<String>,
    /// Set the value only for this year of emissions or vintage, such as 2025. Default: all years.
    #[arg(long, value_parser = value_parser!(u32).range(1..))]
    year: Option<u32>,
    /// Effective date, YYYY-MM-DD. Default: the earliest day, from today on, whose parameters can
    /// still be changed.
    #[arg(long, value_name = "DATE", default_value = "")]
    from: Day,
    /// Reference of the regulator's notice, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct List {
    /// Day whose values are shown, YYYY-MM-DD. Default: today.
    #[arg(long, default_value = "")]
    date: Day,
    /// Show the values for this instrument. Default: the general values, which are not specific to
    /// an instrument.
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
            Self::ShortBankHold => ParameterName::ShortBankHold,
            Self::SaleProceeds => ParameterName::SaleProceeds,
            Self::ExtraControls => ParameterName::ExtraControls,
            Self::PrivatePledges => ParameterName::PrivatePledges,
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
            value: typed::value(view::form(name), &self.value, year),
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
        let reply = global.reads()?.list_parameters(request).await?;
        let page = Page::default().one(Record::default().with("date", reply.date));
        let page = page.list("parameters", &reply.in_force, view::parameter);
        let page = match self.all {
            true => page.list("rows", &reply.rows, view::parameter),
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
            let typed = Name::from_str(&view::code(name), false);
            assert_eq!(typed.map(Name::on_wire), Ok(name));
        }
    }
}
