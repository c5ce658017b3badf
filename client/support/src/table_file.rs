//! Adds a file's name to the table that was read from it, and to the table's faults.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use anyhow::{Context as _, Error, Result};
use registry_tables::{Fault, Lines, Note, Table};

use crate::errors::{Advice, Place};
use crate::reporter::Reporter;

/// The rows of a file, with their line numbers.
#[derive(Clone, Debug)]
pub struct Rows<T> {
    pub rows: Vec<T>,
    pub lines: Lines,
    /// The name of the file, including the sheet if it is a workbook.
    pub file: String,
    /// The notes about the file that were shown to the user.
    pub notes: Vec<String>,
}

impl<T> Rows<T> {
    /// Wraps rows as if they came from a file with a single header line.
    pub fn below_a_header(rows: Vec<T>, file: &str) -> Self {
        let lines = (2..).take(rows.len()).collect();
        Self { rows, lines, file: file.to_owned(), notes: Vec::new() }
    }
}

/// Adds the file's name to a table that has been read, or to its fault, and reports its notes.
pub fn rows<T>(path: &Path, table: Result<Table<T>, Fault>, reporter: Reporter) -> Result<Rows<T>> {
    let table = table.map_err(|fault| misread(fault, path, reporter))?;
    let (file, notes) =
        (named(path, table.sheet.as_deref(), reporter), report_notes(&table.notes, path, reporter));
    Ok(Rows { rows: table.rows, lines: table.lines, file, notes })
}

/// Reports the notes about a file, and returns their texts.
pub fn report_notes(notes: &[Note], path: &Path, reporter: Reporter) -> Vec<String> {
    let notes = notes.iter().map(|note| format!("{}: {note}", path.display()));
    notes.inspect(|note| (reporter.warn)(note)).collect()
}

/// Returns the name of a file for messages, including the sheet if it is a workbook.
fn named(path: &Path, sheet: Option<&str>, reporter: Reporter) -> String {
    let path = path.display();
    match sheet {
        // Translate the word "sheet" here. The result is later inserted into messages as a file
        // name, and file names are never translated.
        Some(sheet) => (reporter.translate)(&format!("{path}, sheet {sheet}")).into_owned(),
        None => path.to_string(),
    }
}

/// Converts a fault into an error that includes its location and the remedy.
pub fn misread(mut fault: Fault, path: &Path, reporter: Reporter) -> Error {
    fault.place.file = Some(path.display().to_string());
    let file = named(path, fault.place.sheet.as_deref(), reporter);
    let place = place(&file, fault.place.line, &fault.place.heading);
    let advice = Advice(fault.remedy());
    Error::new(fault).context(advice).context(place)
}

/// Names a file, one of its lines, or a cell if `heading` is not empty.
pub fn place(file: &str, line: Option<u64>, heading: &str) -> Place {
    Place(match line {
        Some(line) if heading.is_empty() => format!("line {line} of {file}"),
        Some(line) => format!("line {line}, column {heading} of {file}"),
        None => file.to_owned(),
    })
}

pub fn open(path: &Path) -> Result<BufReader<File>> {
    Ok(BufReader::new(opened(path)?))
}

pub fn opened(path: &Path) -> Result<File> {
    File::open(path).with_context(|| format!("cannot read {}", path.display()))
}
