//! Calls the function with which each command reads its file.

use std::path::Path;

use anyhow::Result;
use clap::ValueEnum as _;
use registry_client::proto::{Factor, Installation, InstallationClass};
use registry_market_files::emissions::{Factors, read_months_with};
use registry_market_files::sample::{Population, read_published_days_with, read_trade_table_with};
use registry_support::reporter::Reporter;
use registry_tables::Options;

use super::known::{KnownTable, TABLES, YEAR};
use crate::compliance::files::step::Step;
use crate::compliance::files::verification_reports::VerificationReport;
use crate::compliance::{carry_over, files};
use crate::holder::books;
use crate::inclusive;
use crate::template::Import;

/// Describes the values that an import takes from a file, without their line numbers.
pub(super) fn read(import: &str, file: &[u8], confirmed: bool) -> Result<String, String> {
    let options = Options { confirmed, ..Options::default() };
    describe(import, file, options).map_err(|error| format!("{error:#}"))
}

fn describe(import: &str, file: &[u8], options: Options) -> Result<String> {
    Ok(match Import::from_str(import, false).expect("an import") {
        Import::Trades => format!("{:?}", read_trade_table_with(file, options)?.rows),
        Import::Figures => format!("{:?}", read_published_days_with(file, options)?.rows),
        Import::Population => format!("{:?}", Population::read_table_with(file, options)?.0),
        Import::CarryOver => format!("{:?}", carry_over::file::read(file, options)?.rows),
        Import::Inclusive => {
            let rows = inclusive::file::read(file, options)?.rows;
            format!("{:?}", rows.iter().map(|row| (row.owner, row.grams)).collect::<Vec<_>>())
        }
        Import::Accounts => {
            let mut opening = books::file::Books::default();
            books::file::read(file, options, &mut opening)?;
            let accounts: Vec<_> = opening.accounts.iter().map(|it| &it.books).collect();
            format!("{accounts:?} {:?}", opening.steps)
        }
        Import::BankStatement => statement(file, options)?,
        Import::Emissions => declaration(file, options)?,
        _ => compliance(Step::from_str(import, false).expect("a step"), file, options)?,
    })
}

fn compliance(step: Step, file: &[u8], options: Options) -> Result<String> {
    let verified = TABLES
        .iter()
        .filter(|table| step == Step::VerifiedEmissions && table.import == "verified-emissions");
    let reports: Vec<_> = verified
        .flat_map(KnownTable::rows)
        .map(|row| VerificationReport { path: row[0].into(), sha256: [7; 32] })
        .collect();
    let options = Options { year: Some(YEAR.into()), ..options };
    let (mut content, _) = files::read::read(file, step, options, &reports)?;
    content.rows.iter_mut().for_each(|row| row.line = 0);
    Ok(format!("{content:?}"))
}

fn declaration(file: &[u8], options: Options) -> Result<String> {
    let class = InstallationClass::CoalLarge.into();
    let installation = Installation { name: "1#机组".to_owned(), class, ..Default::default() };
    let factors =
        [("heat-value", "20"), ("carbon", "0.03"), ("oxidation", "1")].map(|(name, value)| {
            Factor {
                name: format!("{name}/power/coal"),
                value: value.to_owned(),
                ..Default::default()
            }
        });
    let factors = Factors::new(YEAR.into(), &factors).expect("factors");
    let months = read_months_with(file, &[installation], &factors, options)?.rows;
    Ok(format!("{:?}", months.iter().map(|month| month.figures(0)).collect::<Vec<_>>()))
}

fn statement(file: &[u8], options: Options) -> Result<String> {
    let mut reporter = Reporter::SILENT;
    if options.confirmed {
        reporter.options = |_| Options { confirmed: true, ..Options::default() };
    }
    let (path, notes) = (Path::new("statement"), &mut Vec::new());
    let mut parts = Vec::new();
    for statement in
        registry_bank_statements::file::parse_in_layout(path, file, None, notes, reporter)?
    {
        let balances = statement.balances.map(|it| (it.opening_fen, it.closing_fen));
        let entries = statement.entries.into_iter().map(|it| {
            (it.reference, it.date, it.fen, it.currency, it.is_final, it.counterparty, it.texts)
        });
        parts.push((balances, entries.collect::<Vec<_>>()));
    }
    Ok(format!("{parts:?}"))
}

/// Returns the numbers that an import must take from a known table.
fn known_numbers(table: &KnownTable) -> Vec<String> {
    let computed: &[&str] = match table.import {
        // January is 100,000 t × 0.55 × 99 % × 44/12, or 90,750 t × 20 × 0.03 × 44/12.
        "emissions" => &["199650", "240000", "163350", "210000"],
        "bank-statement" => &["100000000", "80000000", "-123456", "5000050", "184876594"],
        _ => &[],
    };
    if !computed.is_empty() {
        return computed.iter().map(ToString::to_string).collect();
    }
    let cells = table.rows().into_iter().flat_map(|row| row.into_iter().zip(table.fields()));
    cells
        .filter(|(value, field)| !value.is_empty() && (field.is_amount() || field.unit == "id"))
        .map(|(value, field)| {
            let is_in_fen = field.unit.starts_with('元') && table.import != "accounts";
            if is_in_fen { value.replace('.', "") } else { value.to_owned() }
        })
        .collect()
}

#[test]
fn plain_files_give_the_known_numbers() {
    for table in TABLES {
        let found = read(table.import, table.plain().as_bytes(), false).expect(table.import);
        let words = found.split(|c: char| !c.is_alphanumeric() && !"-.".contains(c));
        let numbers: Vec<f64> = words.filter_map(|word| word.parse().ok()).collect();
        for number in known_numbers(table) {
            assert!(numbers.contains(&number.parse().expect("a number")), "{number}: {found}");
        }
    }
}

#[test]
fn every_import_has_a_known_table() {
    for import in Import::value_variants() {
        let value = import.to_possible_value().expect("a name");
        assert!(TABLES.iter().any(|table| table.import == value.get_name()), "{import:?}");
    }
}
