//! Adds a file's name to the table that was read from it, and to the table's faults.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use anyhow::{Context as _, Error, Result};
use registry_tables::{Concern, Doubt, Fault, Lines, Note, Problem, Table};
use registry_wording::text;

use crate::errors::{Advice, Place, with_further};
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
    let file = path.display().to_string();
    let notes = notes.iter().map(|note| match note {
        Note::Confirmed(doubt) => {
            let Place(place) = place(&file, doubt.place.line, &doubt.place.heading);
            format!("{}: {note}", (reporter.translate)(&place))
        }
        _ => format!("{file}: {note}"),
    });
    notes.inspect(|note| (reporter.warn)(note)).collect()
}

/// Returns the name of a file for messages, including the sheet if it is a workbook.
fn named(path: &Path, sheet: Option<&str>, reporter: Reporter) -> String {
    let path = path.display();
    match sheet {
        // Translate the word "sheet" here. The result is later inserted into messages as a file
        // name, and file names are never translated.
        Some(sheet) => (reporter.translate)(&text!("{path}, sheet {sheet}")).into_owned(),
        None => path.to_string(),
    }
}

/// Converts a fault into an error that includes its location and the remedy, and the file's other
/// faults or doubts.
pub fn misread(fault: Fault, path: &Path, reporter: Reporter) -> Error {
    let locate = |at: &registry_tables::Place| {
        place(&named(path, at.sheet.as_deref(), reporter), at.line, &at.heading)
    };
    let single = |mut fault: Fault| {
        let file = path.display().to_string();
        let (advice, doubts) = match &fault.problem {
            Problem::Unconfirmed(doubts) if concerns_a_column(doubts) => (
                text!(
                    "if a listed column has the right values, give it the heading from the template. If it cannot change the result, add (info) to its heading, or add --confirm-file {file} to read the file without that column"
                ),
                doubts.clone(),
            ),
            Problem::Unconfirmed(doubts) => (
                text!(
                    "check each listed place. Correct the file, or add --confirm-file {file} to read its cells as they stand"
                ),
                doubts.clone(),
            ),
            _ => (fault.remedy(), Vec::new()),
        };
        fault.place.file = Some(file);
        let place = locate(&fault.place);
        let doubts =
            doubts.iter().skip(1).map(|it| Error::msg(it.to_string()).context(locate(&it.place)));
        with_further(Error::new(fault).context(Advice(advice)).context(place), doubts)
    };
    let mut faults = fault.into_all();
    with_further(single(faults.remove(0)), faults.into_iter().map(single))
}

fn concerns_a_column(doubts: &[Doubt]) -> bool {
    doubts.iter().any(|it| it.concern == Concern::Column)
}

/// Returns the advice for a person who can confirm the error's doubts in a form.
pub fn advice_in_a_form(error: &Error) -> Option<&'static str> {
    let Problem::Unconfirmed(doubts) = &error.downcast_ref::<Fault>()?.problem else { return None };
    Some(if concerns_a_column(doubts) {
        "if a listed column has the right values, give it the heading from the template. Otherwise correct the file, or confirm it below to read the file without that column"
    } else {
        "check each listed place, and then correct the file or confirm it below"
    })
}

/// Returns whether a file was refused only because its user has not confirmed the reader's doubts.
pub fn needs_confirmation(error: &Error) -> bool {
    error.downcast_ref::<Fault>().is_some_and(|it| matches!(it.problem, Problem::Unconfirmed(_)))
}

/// Names a file, one of its lines, or a cell if `heading` is not empty.
pub fn place(file: &str, line: Option<u64>, heading: &str) -> Place {
    Place(match line {
        Some(line) if heading.is_empty() => text!("line {line} of {file}"),
        Some(line) => text!("line {line}, column {heading} of {file}"),
        None => file.to_owned(),
    })
}

pub fn open(path: &Path) -> Result<BufReader<File>> {
    Ok(BufReader::new(opened(path)?))
}

pub fn opened(path: &Path) -> Result<File> {
    File::open(path).with_context(|| text!("cannot read {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_advises_renaming_only_a_doubtful_column() {
        let advises_renaming = |concern| {
            let doubt = Doubt { concern, place: registry_tables::Place::default() };
            let fault = Fault { problem: Problem::Unconfirmed(vec![doubt]), place: Box::default() };
            advice_in_a_form(&fault.into()).expect("advice").contains("heading")
        };
        assert!(advises_renaming(Concern::Column));
        assert!(!advises_renaming(Concern::Remark));
        assert_eq!(advice_in_a_form(&Error::msg("another error")), None);
    }
}
