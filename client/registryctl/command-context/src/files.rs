//! Reads and writes table files (CSV and workbooks), and adds the file name to errors.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use registry_client::proto::Trade;
use registry_market_files::load::wire_day_trade;
use registry_market_files::sample::{
    DayTrade, Population, SampleFileError, read_trade_table_with, write_day_trades,
};
use registry_presentation::say;
use registry_support::output_file::{Audience, OutputFile};
use registry_support::table_file::{Rows, misread, opened, report_notes, rows};
use registry_tables::{Cell, Fault, Options, Sheet, Table, write_workbook};

use crate::notes::{REPORTER, options};

/// The columns that are written to a workbook as text rather than as numbers.
const TEXT_COLUMNS: [&str; 5] = ["uscc", "name", "kind", "instrument", "traded_at"];

/// Extensions of office formats that we cannot write. Office programs would fail to open our output
/// under such a name.
const UNSUPPORTED_EXTENSIONS: [&str; 7] = ["xls", "xlsm", "et", "ods", "doc", "docx", "pdf"];

/// Reads a table, and prints any notes about it.
pub fn table<T>(
    path: &Path,
    read: impl FnOnce(File, Options) -> Result<Table<T>, Fault>,
) -> Result<Rows<T>> {
    rows(path, read(opened(path)?, options(path)), REPORTER)
}

/// Reads the trades of a day. A title that names another day needs the user's confirmation.
fn trade_table(path: &Path, date: &str) -> Result<Rows<DayTrade>> {
    let day = registry_support::date::date(date).ok();
    table(path, |input, options| read_trade_table_with(input, Options { day, ..options }))
}

pub fn trades(path: &Path) -> Result<Vec<DayTrade>> {
    Ok(table(path, read_trade_table_with)?.rows)
}

/// Reads trades whose account numbers are already the registry's own.
pub fn wire_trade_table(path: &Path, date: &str) -> Result<Rows<Trade>> {
    let Rows { rows, lines, file, notes } = trade_table(path, date)?;
    Ok(Rows { rows: rows.iter().map(wire_day_trade).collect(), lines, file, notes })
}

/// Reads a file that must contain exactly one trade.
pub fn single_trade_table(path: &Path, date: &str) -> Result<Rows<Trade>> {
    let table = wire_trade_table(path, date)?;
    if table.rows.len() != 1 {
        bail!(say!(
            "{} contains {} trades, but must contain exactly one",
            path.display(),
            table.rows.len()
        ));
    }
    Ok(table)
}

pub fn single_trade(path: &Path, date: &str) -> Result<Trade> {
    Ok(single_trade_table(path, date)?.rows.remove(0))
}

pub fn population(path: &Path) -> Result<Population> {
    Ok(population_with_notes(path)?.0)
}

/// Reads the firms, and also returns the notes that were shown about the file.
pub fn population_with_notes(path: &Path) -> Result<(Population, Vec<String>)> {
    let read = Population::read_table_with(opened(path)?, options(path));
    let (population, notes) = read.map_err(|fault| misread(fault, path, REPORTER))?;
    Ok((population, report_notes(&notes, path, REPORTER)))
}

pub fn write_population(path: &Path, population: &Population) -> Result<()> {
    write_table(path, "firms", |output| population.write(output))
}

pub fn write_trade_file(path: &Path, trades: &[DayTrade]) -> Result<()> {
    write_table(path, "trades", |output| write_day_trades(output, trades))
}

/// Writes a confidential document that must not replace an existing file.
pub fn write_new(path: &Path, text: &str) -> Result<()> {
    registry_support::output_file::create_new(path, text.as_bytes(), Audience::Owner)
}

pub fn is_called(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|kind| kind.eq_ignore_ascii_case(extension))
}

/// Parses the name of an output file that cannot be a workbook.
pub fn plain_name(text: &str) -> Result<PathBuf, String> {
    match is_called(Path::new(text), "xlsx") {
        true => {
            Err("this command cannot write a workbook: choose a name that does not end in .xlsx"
                .to_owned())
        }
        false => table_name(text),
    }
}

/// Parses the name of an output file that is always a workbook.
pub fn workbook_name(text: &str) -> Result<PathBuf, String> {
    let path = PathBuf::from(text);
    match is_called(&path, "xlsx") {
        true => Ok(path),
        false => Err("this command writes a workbook: choose a name that ends in .xlsx".to_owned()),
    }
}

/// Parses the name of an output table, rejecting office formats that we cannot write.
pub fn table_name(text: &str) -> Result<PathBuf, String> {
    let path = PathBuf::from(text);
    match UNSUPPORTED_EXTENSIONS.iter().find(|kind| is_called(&path, kind)) {
        Some(kind) => Err(say!("this command cannot write a .{kind} file: choose another name")),
        None => Ok(path),
    }
}

/// Writes a table as CSV, or as a workbook if the file name ends in `.xlsx`.
fn write_table(
    path: &Path,
    sheet: &str,
    write: impl FnOnce(&mut dyn Write) -> Result<(), SampleFileError>,
) -> Result<()> {
    let named = || path.display().to_string();
    if !is_called(path, "xlsx") {
        let mut output = OutputFile::create(path, Audience::Owner)?;
        write(&mut output).with_context(named)?;
        return output.finish();
    }
    let mut csv = Vec::new();
    write(&mut csv).with_context(named)?;
    let book = workbook(&csv, sheet).with_context(named)?;
    registry_support::output_file::replace(path, &book, Audience::Owner)
}

/// Converts a CSV table to a workbook.
fn workbook(csv: &[u8], sheet: &str) -> Result<Vec<u8>> {
    let mut file = csv::Reader::from_reader(csv);
    let header = file.headers()?.clone();
    let records = file.records().collect::<Result<Vec<_>, _>>()?;
    let cells = |record| {
        let cells = header.iter().zip(record);
        cells.map(|(column, cell): (_, &str)| match TEXT_COLUMNS.contains(&column) {
            true => Cell::Text(cell.into()),
            false => Cell::Number(cell.into()),
        })
    };
    let rows = records.iter().map(|record| cells(record).collect()).collect();
    Ok(write_workbook(&[Sheet { name: sheet, header: header.iter().collect(), rows }])?)
}

#[cfg(test)]
mod tests {
    use registry_market_files::sample::read_trade_table;
    use registry_support::errors::{Advice, Place};
    use registry_tables::Problem;

    use super::*;
    use crate::exit;

    #[test]
    fn a_file_called_xlsx_is_a_workbook_with_the_same_table() {
        let trades = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
            seller_bank,quantity_tco2e,price_yuan,traded_at\n\
            2021121600000010,listed,CEA-2020,17,4,102,308,500,43.65,2021-12-16T09:30:00.000+08:00\n";
        let trades = read_trade_table(trades.as_bytes()).expect("trades").rows;
        let folder = std::env::temp_dir().join(format!("written-tables-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a folder");
        let [book, csv] = ["day.XLSX", "day.csv"].map(|name| folder.join(name));
        for path in [&book, &csv] {
            write_trade_file(path, &trades).expect("written");
            assert_eq!(self::trades(path).expect("trades"), trades);
        }
        let population = Population::generate(20, 1);
        write_population(&book, &population).expect("written");
        assert_eq!(self::population(&book).expect("firms"), population);
        let begin = |path| std::fs::read(path).expect("a file")[..4].to_vec();
        assert_eq!((begin(&book), begin(&csv)), (b"PK\x03\x04".to_vec(), b"trad".to_vec()));
        std::fs::remove_dir_all(&folder).expect("removed");
    }

    #[test]
    fn a_fault_is_told_with_its_place_and_what_to_do() {
        let mut fault = Fault::of_file(Problem::DecimalComma);
        fault.place.line = Some(3);
        fault.place.sheet = Some("持仓".to_owned());
        fault.place.heading = "成交价".to_owned();
        let error = misread(fault, Path::new("day.xlsx"), REPORTER);
        let place = error.downcast_ref::<Place>().expect("a place");
        assert_eq!(place.0, "line 3, column 成交价 of day.xlsx, sheet 持仓");
        let advice = error.downcast_ref::<Advice>().expect("advice");
        assert!(advice.0.starts_with("write a point before decimals"), "{advice}");
        assert!(error.downcast_ref::<Fault>().is_some() && exit::code(&error) == 1);
        let asked =
            crate::advice::AdviceContext { task: crate::task::Task::Read, role: String::new() };
        let cell = &exit::as_json(&error, &asked)["cell"];
        assert_eq!((&cell["file"], &cell["line"]), (&"day.xlsx".into(), &3.into()));
        assert_eq!(cell["remedy"], advice.0);
    }
}
