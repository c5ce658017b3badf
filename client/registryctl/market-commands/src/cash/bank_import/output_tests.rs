//! A payer's text on its way into the ledger and into spreadsheets.

use std::path::Path;

use registry_bank_statements::file;
use registry_bank_statements::plan::decide;
use registry_bank_statements::statement::Statement;
use registry_support::reporter::Reporter;

use super::{booking, report};

fn table(rows: &str) -> Statement {
    let text = format!("date,bank_reference,credit,debit,remittance\n{rows}");
    let read = file::parse(Path::new("f"), text.as_bytes(), &mut Vec::new(), Reporter::SILENT);
    read.expect("a valid statement").remove(0)
}

#[test]
fn a_suspense_description_fits_the_ledgers_limits() {
    let description =
        |text: &str| booking::description(&table(&format!("2021-12-16,A,1,,{text}\n")).entries[0]);
    assert_eq!(description(""), "A");
    assert_eq!(description(&"款".repeat(100)), "款".repeat(66));
    assert_eq!(description("a\u{202e}b"), r"a\u{202e}b");
}

#[test]
fn a_payers_text_stays_text_in_csv_output() {
    let statements = [table("2021-12-16,000123,1,,=1+1\n")];
    let items = decide(&statements, &[], Reporter::SILENT).expect("a plan");
    let sheet = report::dry_run(&statements, &items, &[]).into_sheet(Some("entries")).expect("CSV");
    assert!(sheet.contains(",'000123,1.00,") && sheet.contains(",'=1+1,"), "{sheet}");
}
