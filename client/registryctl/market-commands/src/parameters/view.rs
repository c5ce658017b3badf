//! Formats the market's parameters, whose values take effect on a given date: their descriptions,
//! units, list rows and proposed changes.

use registry_client::proto::{Parameter, ParameterChange, ParameterName as Name};
use registry_presentation::language::say;
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::word;
use registry_presentation::words::grouped;

/// The format of a parameter's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    Percent,
    Tonnes,
    Day,
    Vintages,
    Hours,
    Days,
    Switch,
    Minutes,
    /// A number without a unit.
    Whole,
    /// Comma-separated words or weights, or `none`.
    List,
    /// A parameter from a newer release.
    Unknown,
}

/// Returns a parameter's format and its description.
fn described(name: Name) -> (Form, &'static str) {
    match name {
        Name::ListedBand => (Form::Percent, "the price band of listed trades"),
        Name::BlockBand => (Form::Percent, "the price band of block trades"),
        Name::BlockThreshold => (Form::Tonnes, "the minimum size of a block trade"),
        Name::ListedHours => (Form::Hours, "the hours of listed trades"),
        Name::BlockHours => (Form::Hours, "the hours of block trades"),
        Name::ClosedDays => (Form::Days, "the days without trading"),
        Name::CcerShare => {
            (Form::Percent, "the maximum share of an obligation that CCER may offset")
        }
        Name::SurrenderDeadline => (Form::Day, "the surrender deadline"),
        Name::Vintages => {
            (Form::Vintages, "the vintages that can be surrendered until the deadline")
        }
        Name::ArrearsVintages => {
            (Form::Vintages, "the vintages that can be surrendered after the deadline")
        }
        Name::PreAllocationShare => (Form::Percent, "the maximum pre-allocation share"),
        Name::CarryOverBase => (Form::Tonnes, "the carry-over base quantity"),
        Name::CarryOverShare => (Form::Percent, "the share of net sales in carry-over"),
        Name::Repos => (Form::Switch, "the permission for new repos"),
        Name::SecondPerson => (Form::Switch, "the need for a second person"),
        Name::Persons => (Form::Switch, "the permission for individuals to open accounts"),
        Name::CcerBridge => (Form::Switch, "the bridge to the CCER registry"),
        Name::CcerRegisteredFrom => (Form::Day, "the earliest registration date of usable CCER"),
        Name::OldCcerBefore => (Form::Day, "the end date of the old CCER scheme"),
        Name::OldCcerUntil => (Form::Day, "the last day to use old CCER"),
        Name::BuyerDeadline => (Form::Minutes, "a buyer's time to top up"),
        Name::SellerDeadline => (Form::Minutes, "a seller's time to top up"),
        Name::BuyerCover => (Form::List, "the sources that cover a buyer's default"),
        Name::SellerCover => (Form::List, "the sources that cover a seller's default"),
        Name::ReserveAccount => (Form::Whole, "the account that holds the reserve's allowances"),
        Name::MustCover => (Form::Switch, "the rule that a buyer's default must be covered"),
        Name::TradingFee => (Form::Percent, "the trading fee"),
        Name::CarryOverBaseIndustry => {
            (Form::Tonnes, "the carry-over base quantity for steel, cement and aluminium")
        }
        Name::CarryOverSalesFrom => (Form::Day, "the first day of sales for carry-over"),
        Name::CarryOverCutOff => (Form::Day, "the carry-over cut-off date"),
        Name::CarryOverDeadline => (Form::Day, "the deadline for carry-over applications"),
        Name::CarryOverYears => {
            (Form::Vintages, "the years in which a firm must have complied on time to carry over")
        }
        Name::IndexWeights => (Form::List, "the weights of the composite index"),
        Name::MinimumGroup => (Form::Whole, "the minimum number of firms in a published group"),
        Name::Controls => (Form::List, "the level of controls"),
        Name::CoverLimit => (Form::Whole, "the limit of an account's debt to the reserve"),
        Name::RepaymentDays => (Form::Whole, "the days to repay the reserve"),
        Name::MarginVolume => (Form::Tonnes, "the minimum volume for margin calls"),
        Name::GraceDays => (Form::Whole, "the days of grace for a surrender"),
        Name::PreAllocationShareIndustry => {
            (Form::Percent, "the maximum pre-allocation share for steel, cement and aluminium")
        }
        Name::ShortBankHold => (Form::Switch, "the hold on withdrawals at a short bank"),
        Name::SaleProceeds => (Form::Switch, "the use of sale proceeds for orders"),
        Name::ExtraControls => (Form::Switch, "the set of extra controls"),
        Name::PrivatePledges => (Form::Switch, "the privacy of pledges"),
        Name::Unspecified => (Form::Unknown, "a parameter that this version does not know"),
    }
}

pub(crate) fn form(name: Name) -> Form {
    described(name).0
}

pub(crate) fn meaning(name: Name) -> &'static str {
    described(name).1
}

/// Returns the parameter's name on the command line, such as `listed-band`.
pub(crate) fn code(name: Name) -> String {
    word(name.as_str_name(), "PARAMETER_NAME_").to_ascii_lowercase().replace('_', "-")
}

/// Formats a value with its unit, for use in a sentence.
pub(crate) fn measured(name: Name, value: &str) -> String {
    match form(name) {
        Form::Percent => format!("{value}%"),
        Form::Tonnes => format!("{} t", grouped(value)),
        Form::Minutes => sentence!("{value} minutes"),
        _ => value.to_owned(),
    }
}

/// Returns the instrument or year to which a parameter's value applies, or `None` if the value has
/// no such limit.
pub(crate) fn scope(instrument: &str, year: u32) -> Option<String> {
    match (instrument, year) {
        ("", 0) => None,
        ("", year) => Some(year.to_string()),
        (instrument, _) => Some(instrument.to_owned()),
    }
}

/// Returns the record of a parameter's value, which is either a value that officers set or the
/// built-in default.
pub(crate) fn parameter(row: &Parameter) -> Record {
    setting(row.name(), &row.value, &row.instrument, row.year)
        .with("default", row.parameter_id == 0)
        .with("valid_from_date", row.valid_from_date.as_str())
        .with("document", row.document.as_str())
        .with("parameter_id", row.parameter_id)
        .with("decided_at_ms", row.decided_at_ms)
        .narrowed_to(&["name", "value", "unit", "instrument", "year", "default", "valid_from_date"])
}

pub(crate) fn change(change: &ParameterChange) -> Record {
    let record = setting(change.name(), &change.value, &change.instrument, change.year);
    let record = match change.valid_from_date.as_str() {
        "" => record.with_words("valid_from_date", "", FIRST_FREE_DAY.to_owned()),
        day => record.with("valid_from_date", day),
    };
    record.with("document", change.document.as_str())
}

/// The text that is shown as the start date of a parameter change that gives no date.
pub(crate) const FIRST_FREE_DAY: &str = "the first day for which the value can still change";

fn setting(name: Name, value: &str, instrument: &str, year: u32) -> Record {
    let record = Record::default()
        .with("name", code(name))
        .with_words("meaning", meaning(name), meaning(name).to_owned())
        .with("value", value);
    let record = match form(name) {
        Form::Percent => record.with("unit", "%"),
        Form::Tonnes => record.with_words("unit", "t", say("t").into_owned()),
        Form::Minutes => record.with_words("unit", "minutes", say("minutes").into_owned()),
        _ => record.with("unit", ""),
    };
    record.with("instrument", instrument).with("year", (year != 0).then_some(year))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_default_says_that_it_is_one_and_has_no_number_or_year() {
        let name = Name::ListedBand.into();
        let default = Parameter { name, value: "10".to_owned(), ..Default::default() };
        let told = ["name", "value", "unit", "default", "year", "parameter_id"]
            .map(|key| parameter(&default).words(key));
        assert_eq!(told, ["listed-band", "10", "%", "yes", "", ""]);
        assert_eq!(parameter(&Parameter { parameter_id: 1, ..default }).words("default"), "no");
    }
}
