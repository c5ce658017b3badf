//! Installations, deductions and monthly declarations.

use registry_client::proto::{Activity, Declaration, EmissionsFlag, Emitter, InstallationActivity};
use registry_presentation::language;
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::message::columns;
use registry_presentation::views::word;
use registry_presentation::words::grouped;

const FLAG_PREFIX: &str = "EMISSIONS_FLAG_";

pub(crate) fn activity_of(declaration: &Declaration) -> Activity {
    declaration.figures.as_ref().and_then(|figures| figures.activity.clone()).unwrap_or_default()
}

fn figures(figures: &InstallationActivity) -> Record {
    let Activity { emissions, output, heat, running_hours, exemption } =
        figures.activity.clone().unwrap_or_default();
    Record::default()
        .with("emissions_tco2e", emissions)
        .with("output", output)
        .with_wide("heat_gj", heat)
        .with_wide("running_hours", running_hours)
        .with_wide("exemption", exemption)
}

pub(crate) fn declaration(declaration: &Declaration) -> Record {
    let of_month = declaration.figures.clone().unwrap_or_default();
    let names = || declaration.flags().map(|flag| flag.as_str_name());
    let codes: Vec<String> = names().map(|name| word(name, FLAG_PREFIX)).collect();
    let words =
        names().zip(&codes).map(|(name, code)| language::chosen().field(name).unwrap_or(code));
    let words = words.collect::<Vec<_>>().join(" ");
    Record::default()
        .with("number", declaration.number)
        .with("installation", of_month.installation.as_str())
        .with("month", declaration.month)
        .and(figures(&of_month))
        .with_words("flags", codes, words)
        .with_wide("corrects_number", declaration.corrects_number)
}

/// Returns one sentence for each flag that suggests a wrong figure. Being late is not such a flag.
pub(crate) fn doubts(declaration: &Declaration) -> impl Iterator<Item = String> {
    let name = declaration.figures.as_ref().map_or("", |figures| &figures.installation);
    let Activity { emissions, output, .. } = activity_of(declaration);
    let (month, tonnes, output) = (declaration.month, grouped(emissions), grouped(output));
    declaration.flags().filter_map(move |flag| match flag {
        EmissionsFlag::Unspecified | EmissionsFlag::Late => None,
        EmissionsFlag::AboveCapacity => Some(sentence!("in month {month}, the output of {output} is more than {name} can produce")),
        EmissionsFlag::Intensity => Some(sentence!("in month {month}, {tonnes} t of emissions are unusual for an output of {output} from {name}")),
        EmissionsFlag::Jump => Some(sentence!("in month {month}, the emissions or the output of {name} differ at least fivefold from the month before")),
    })
}

fn of_firm(firm: &Emitter) -> Record {
    columns(&firm.firm.clone().unwrap_or_default(), &["account_id", "name"])
        .narrowed_to(&["account_id"])
}

pub(crate) fn installations(firm: &Emitter) -> impl Iterator<Item = Record> {
    firm.installations.iter().map(|installation| {
        let named = of_firm(firm).with("installation", installation.name.as_str());
        named.and(columns(installation, &["class", "capacity", "retired"]))
    })
}

pub(crate) fn deductions(firm: &Emitter) -> impl Iterator<Item = Record> {
    firm.deductions.iter().map(|deduction| {
        of_firm(firm)
            .and(columns(deduction, &["event", "quantity_tco2e", "reason", "document"]))
            .and(columns(firm, &["deduction_remaining_tco2e"]))
    })
}

pub(crate) fn verified(firm: &Emitter) -> impl Iterator<Item = Record> {
    firm.verified
        .iter()
        .map(|it| of_firm(firm).with("installation", it.installation.as_str()).and(figures(it)))
}
