//! `template`: an empty workbook for each kind of import.

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, ValueEnum};
use registry_bank_statements::table;
use registry_command_context::files;
use registry_market_files::emissions;
use registry_market_files::sample::{FIGURE_COLUMNS, POPULATION_COLUMNS, TRADE_COLUMNS};
use registry_presentation::language::{self, Language};
use registry_presentation::output::{Page, Record};
use registry_support::output_file;
use registry_tables::{Column, write_template};

use crate::compliance::carry_over;
use crate::compliance::files::step::Step;
use crate::holder::books;
use crate::inclusive;

/// The columns of a bank statement that a person fills in. The import recognises further columns,
/// which are alternatives that banks use in their exports.
const STATEMENT_COLUMNS: [&str; 8] = [
    "bank_reference",
    "date",
    "credit_yuan",
    "debit_yuan",
    "balance_yuan",
    "registry_account",
    "counterparty",
    "remittance",
];

/// Write an empty workbook with the columns that an import reads.
///
/// The headings are in the language that --lang selects. Identifiers are formatted as text, so that
/// a spreadsheet does not round them.
#[derive(Debug, Args)]
pub struct Template {
    /// The kind of file to prepare.
    import: Import,
    /// New workbook to write. Its name must end in .xlsx.
    #[arg(long, value_parser = files::workbook_name)]
    out: PathBuf,
}

/// A kind of table that a command imports.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Import {
    /// A day's trades, for `day submit` and `settle-day`.
    Trades,
    /// Opening balances, for `account load`.
    Accounts,
    /// A bank statement, for `bank import`.
    BankStatement,
    /// The firms that carry over, for `carry-over fix-limits`.
    CarryOver,
    /// A province's list of emitters, for `year submit`.
    Emitters,
    /// A province's pre-allocation, for `year submit`.
    PreAllocation,
    /// A province's verified emissions, for `year submit`.
    VerifiedEmissions,
    /// A province's final allocation, for `year submit`.
    FinalAllocation,
    /// A province's deductions, for `year submit`.
    Deductions,
    /// A province's compliance notices, for `year submit`.
    Notices,
    /// A province's surrender decisions, for `year submit`.
    SurrenderDecisions,
    /// A province's compliance certificates, for `year submit`.
    Certificates,
    /// A firm's fuels, materials and output by month, for `emissions declare`.
    Emissions,
    /// Individuals' emission reductions, for `inclusive load` and `inclusive credit`.
    Inclusive,
    /// Sample firms, for `load-population` and `generate-day`.
    Population,
    /// Published daily figures, for `generate-day`.
    Figures,
}

impl Import {
    fn columns(self) -> &'static [Column] {
        match self {
            Self::Trades => TRADE_COLUMNS,
            Self::Accounts => books::COLUMNS,
            Self::BankStatement => table::COLUMNS,
            Self::CarryOver => carry_over::COLUMNS,
            Self::Emitters => Step::Emitters.columns(),
            Self::PreAllocation => Step::PreAllocation.columns(),
            Self::VerifiedEmissions => Step::VerifiedEmissions.columns(),
            Self::FinalAllocation => Step::FinalAllocation.columns(),
            Self::Deductions => Step::Deductions.columns(),
            Self::Notices => Step::Notices.columns(),
            Self::SurrenderDecisions => Step::SurrenderDecisions.columns(),
            Self::Certificates => Step::Certificates.columns(),
            Self::Emissions => emissions::COLUMNS,
            Self::Inclusive => inclusive::COLUMNS,
            Self::Population => POPULATION_COLUMNS,
            Self::Figures => FIGURE_COLUMNS,
        }
    }

    /// Encodes the template as an xlsx workbook.
    pub fn workbook(self, language: Language) -> Result<Vec<u8>> {
        let is_offered = |column: &&Column| match self {
            Self::BankStatement => STATEMENT_COLUMNS.contains(&column.name),
            // Only a bank books money.
            Self::Accounts => !["bank_id", "amount_yuan"].contains(&column.name),
            // `year submit` computes the hashes from the reports.
            _ => column.name != "report_sha256",
        };
        let columns: Vec<&Column> = self.columns().iter().filter(is_offered).collect();
        Ok(write_template(&columns, language == Language::Zh)?)
    }
}

impl Template {
    pub fn run(&self, language: Option<Language>) -> Result<Page> {
        let book = self.import.workbook(language::of_files(language))?;
        output_file::create_new(&self.out, &book, output_file::Audience::Owner)?;
        Ok(Page::default().one(Record::default().with("file", self.out.display().to_string())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_import_recognises_all_headings_of_its_template() {
        for import in Import::value_variants() {
            for language in [Language::En, Language::Zh] {
                let book = import.workbook(language).expect("a workbook");
                let table = registry_tables::read(&*book, import.columns(), |_| Ok(()));
                let table = table.expect("a table");
                assert_eq!((table.rows, table.notes), (vec![], vec![]), "{import:?}");
            }
        }
    }

    #[test]
    fn a_template_never_replaces_a_file() {
        let out = std::env::temp_dir().join(format!("template-{}.xlsx", std::process::id()));
        std::fs::write(&out, "filled in").expect("a file");
        assert!(Template { import: Import::Trades, out: out.clone() }.run(None).is_err());
        assert_eq!(std::fs::read(&out).expect("a file"), b"filled in");
        std::fs::remove_file(&out).expect("removed");
        assert!(files::workbook_name("trades.csv").is_err());
    }
}
