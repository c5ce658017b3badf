//! The exceptions report as a page of output.

use registry_audit::exceptions::{Exception, Level, Report};
use registry_client::amount::format_fen;
use registry_presentation::language::{self, translate};
use registry_presentation::output::{Page, Record, moment, title};
use registry_presentation::say;
use serde_json::Value;

/// The keys of the values that are printed below the description of an entry in the exceptions
/// report. Empty values are omitted.
const FACTS: [&str; 9] = [
    "operation",
    "maker",
    "checker",
    "account_id",
    "bank_id",
    "amount_yuan",
    "quantity_tco2e",
    "instrument",
    "document",
];
const SEPARATOR: &str = " · ";

/// Returns the headline and the totals of a day's exceptions report.
pub(crate) fn summary(date: &str, report: &Report, is_over: bool) -> Page {
    let [value, control, routine] =
        [Level::Value, Level::Control, Level::Routine].map(|level| report.count(level));
    let record = Record::default()
        .with("date", date)
        .with("day_over", is_over)
        .with("controls", report.controls.code())
        .with_detail("controls_at_start", report.controls_at_start.code())
        .with("events", report.event_count)
        .with("value_count", value)
        .with("control_count", control)
        .with("routine_count", routine);
    let headline = say!("exceptions that put value at risk on {date}: {value}");
    Page::default().with_headline(headline).one(record)
}

/// Adds the list of exceptions. Table output prints each exception as a paragraph, because its
/// description does not fit in a row with all the other columns.
pub(crate) fn with_lines(page: Page, report: &Report) -> Page {
    if report.lines.is_empty() {
        // A CSV file needs its header row even if there are no exceptions.
        return page.list("exceptions", &[], |_: &()| record(None));
    }
    let records = report.lines.iter().map(with_paragraph);
    page.told("exceptions", records.collect())
}

fn with_paragraph(line: &Exception) -> Record {
    let record = record(Some(line));
    let fact = |key: &str| {
        let value = record.words(key);
        (!value.is_empty()).then(|| format!("{} {value}", title(key)))
    };
    let heading = [record.words("level"), record.words("kind"), record.words("ledger_time_ms")];
    let heading: Vec<String> = heading.into_iter().chain(fact("event")).collect();
    let facts: Vec<String> = FACTS.into_iter().filter_map(fact).collect();
    let texts = [heading.join(SEPARATOR), line.description.clone(), facts.join(SEPARATOR)];
    texts.into_iter().fold(record, Record::with_text)
}

/// Returns the record of one exception, or an empty record that supplies the column names. The
/// title and the description are translated here, so that CSV files and the console also get them
/// in the user's language.
fn record(line: Option<&Exception>) -> Record {
    let text = |field: fn(&Exception) -> &str| line.map_or("", field);
    let kind_title = translate(text(|line| line.kind.title())).into_owned();
    let level = line.map_or("", |line| level_title(line.kind.level())).to_owned();
    let operation = text(|line| &line.operation);
    let operation_title = language::chosen().field(operation).unwrap_or(operation).to_owned();
    let time = Value::from(line.map(|line| line.ledger_time_ms));
    Record::default()
        .with("event", line.map(|line| line.event))
        .with_words("kind", text(|line| line.kind.code()), kind_title.clone())
        .with("ledger_time_ms", time.clone())
        .with("maker", text(|line| &line.maker))
        .with("checker", line.and_then(|line| line.checker.as_deref()).unwrap_or_default())
        .with("account_id", line.and_then(|line| line.account))
        .with("bank_id", line.and_then(|line| line.bank))
        .with("amount_yuan", line.and_then(|line| line.fen).map(format_fen))
        .with("quantity_tco2e", line.and_then(|line| line.tonnes).map(|tonnes| tonnes.to_string()))
        .with("instrument", line.and_then(|line| line.instrument).map(|code| code.to_string()))
        .with_words("operation", operation, operation_title)
        .with_words("level", text(|line| line.kind.level().code()), level)
        .with("description", translate(text(|line| &line.description)).into_owned())
        .with("document", text(|line| &line.document))
        .with_detail("kind_title", kind_title)
        .with_detail("beijing_time", moment("ledger_time_ms", &time))
}

fn level_title(level: Level) -> &'static str {
    match level {
        Level::Value => "value at risk",
        Level::Control => "control matter",
        Level::Routine => "routine operation",
    }
}
