//! Writes tables that Excel and WPS display correctly, and that [`crate::read`] reads back
//! unchanged.

use std::borrow::Cow;

use rust_xlsxwriter::{ExcelDateTime, Format, Workbook, XlsxError};
use time::{Date, PrimitiveDateTime};

use crate::choices::{Choices, Lists};
use crate::words::looks_like_formula;

/// Number of significant digits that a spreadsheet preserves.
const KEPT_DIGITS: usize = 15;
/// Maximum column width in characters. Up to this limit, a column is as wide as its longest cell.
const WIDEST: usize = 72;
/// The English and the Chinese ending of a heading or a sheet's name that is only for information.
/// The reader skips such a column, and does not search such a sheet for stray rows of the table.
pub const INFORMATION_ENDINGS: [&str; 2] = [" (info)", "（参阅）"];
const DATE_FORMAT: &str = "yyyy-mm-dd";
const MOMENT_FORMAT: &str = "yyyy-mm-dd hh:mm:ss";

/// A cell's value, marked as text or as a number so that a spreadsheet treats it correctly.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cell<'a> {
    /// Free text or an identifier. It is never treated as a formula or a number.
    Text(Cow<'a, str>),
    /// A number: digits, with an optional decimal point and minus sign.
    Number(Cow<'a, str>),
    /// A calendar date.
    Date(Date),
    /// A date and time, to the second. A spreadsheet has no time zones.
    Moment(PrimitiveDateTime),
}

/// A sheet of a workbook.
#[derive(Clone, Debug)]
pub struct Sheet<'a> {
    /// The name on the sheet's tab.
    pub name: &'a str,
    /// The column headings.
    pub header: Vec<&'a str>,
    /// The rows below the header.
    pub rows: Vec<Vec<Cell<'a>>>,
}

/// Encodes sheets as an xlsx workbook.
///
/// # Errors
/// Fails if a sheet has a name that Excel does not allow, or more rows than Excel supports.
pub fn write_workbook(sheets: &[Sheet<'_>]) -> Result<Vec<u8>, XlsxError> {
    write_workbook_with_choices(sheets, &[])
}

/// Encodes sheets like [`write_workbook`]. Each column that `choices` names gets a drop-down list.
///
/// # Errors
/// Fails if a sheet has a name that Excel does not allow, or more rows than Excel supports.
pub fn write_workbook_with_choices(
    sheets: &[Sheet<'_>],
    choices: &[Choices],
) -> Result<Vec<u8>, XlsxError> {
    let (mut book, mut lists) = (Workbook::new(), Lists::default());
    let heading = Format::new().set_bold();
    let with_decimals = Format::new().set_num_format("#,##0.00");
    let [of_date, of_moment] =
        [DATE_FORMAT, MOMENT_FORMAT].map(|code| Format::new().set_num_format(code));
    for sheet in sheets {
        let page = book.add_worksheet().set_name(sheet.name)?;
        page.set_freeze_panes(1, 0)?;
        for (column, name) in (0..).zip(&sheet.header) {
            page.write_string_with_format(0, column, *name, &heading)?;
            let cells = sheet.rows.iter().filter_map(|row| row.get(usize::from(column)));
            let widest = cells.map(Cell::width).chain([width(name)]).max().unwrap_or_default();
            page.set_column_width(column, widest.min(WIDEST) as f64 + 2.0)?;
            if let Some(choices) = choices.iter().find(|choices| choices.heading == *name) {
                lists.offer(page, column, choices)?;
            }
        }
        for (line, row) in (1..).zip(&sheet.rows) {
            for (column, cell) in (0..).zip(row) {
                match (cell, cell.number()) {
                    (Cell::Date(date), _) => {
                        page.write_with_format(line, column, &serial(date.midnight())?, &of_date)?;
                    }
                    (Cell::Moment(moment), _) => {
                        page.write_with_format(line, column, &serial(*moment)?, &of_moment)?;
                    }
                    (Cell::Number(text), Some(number)) if text.contains('.') => {
                        page.write_number_with_format(line, column, number, &with_decimals)?;
                    }
                    (_, Some(number)) => {
                        page.write_number(line, column, number)?;
                    }
                    // The reader removes one apostrophe before text that looks like a formula. Add
                    // an extra apostrophe, so that the text is read back unchanged.
                    (Cell::Text(text), None)
                        if text.starts_with('\'') && looks_like_formula(text) =>
                    {
                        page.write_string(line, column, format!("'{text}"))?;
                    }
                    (Cell::Text(text) | Cell::Number(text), None) => {
                        page.write_string(line, column, &**text)?;
                    }
                }
            }
        }
    }
    lists.save(book)
}

fn serial(moment: PrimitiveDateTime) -> Result<ExcelDateTime, XlsxError> {
    ExcelDateTime::from_timestamp(moment.assume_utc().unix_timestamp())
}

impl Cell<'_> {
    /// Returns the numeric value, if a spreadsheet can preserve all its digits.
    fn number(&self) -> Option<f64> {
        match self {
            Self::Number(text) => {
                let digits = text.bytes().filter(u8::is_ascii_digit).count();
                text.parse().ok().filter(|_| digits <= KEPT_DIGITS)
            }
            Self::Text(_) | Self::Date(_) | Self::Moment(_) => None,
        }
    }

    fn width(&self) -> usize {
        match self {
            Self::Text(text) => width(text),
            // Leave room for thousands separators. A spreadsheet shows ### if a number does not fit.
            Self::Number(text) => text.len() + text.len() / 3,
            Self::Date(_) => DATE_FORMAT.len(),
            Self::Moment(_) => MOMENT_FORMAT.len(),
        }
    }
}

/// Returns the approximate display width of a text. A Chinese character counts as two columns.
fn width(text: &str) -> usize {
    text.chars().map(|c| if c >= '\u{1100}' { 2 } else { 1 }).sum()
}
