//! Writes an empty workbook for a user to fill in.

use rust_xlsxwriter::{Format, Workbook, XlsxError};

use crate::choices::{Choices, Lists};
use crate::column::{Column, Holds};

/// The width of every column in characters, which fits a credit code or a timestamp.
const WIDTH: f64 = 24.0;

/// Encodes a workbook that has only a header with these columns, in Chinese or in English.
///
/// Identifiers are formatted as text, because a spreadsheet would round a credit code of 18 digits.
/// A column with a fixed set of words offers them in a list.
///
/// # Errors
/// Fails if there are more columns than a sheet has.
pub fn write_template(columns: &[&Column], is_chinese: bool) -> Result<Vec<u8>, XlsxError> {
    write_template_with_choices(columns, is_chinese, &[])
}

/// Encodes a template like [`write_template`]. Each column that `choices` names, by its heading or
/// its name, offers those values.
///
/// # Errors
/// Fails if there are more columns than a sheet has.
pub fn write_template_with_choices(
    columns: &[&Column],
    is_chinese: bool,
    choices: &[Choices],
) -> Result<Vec<u8>, XlsxError> {
    let (mut book, mut lists) = (Workbook::new(), Lists::default());
    let sheet = book.add_worksheet().set_freeze_panes(1, 0)?;
    let bold = Format::new().set_bold();
    for (place, column) in (0..).zip(columns) {
        let heading = column.heading(is_chinese);
        let format = match column.holds {
            Holds::Name
            | Holds::Text
            | Holds::Word(_)
            | Holds::Unit(_)
            | Holds::Code
            | Holds::Id => "@",
            // A format without decimals would hide a fraction that the reader refuses.
            Holds::Tonnes | Holds::Grams | Holds::Figure(_) => "General",
            // A spreadsheet would turn 2025.10 into 2025.1.
            Holds::Month => "@",
            Holds::Yuan => "#,##0.00",
            Holds::Date => "yyyy-mm-dd",
            Holds::Moment => "yyyy-mm-dd\\ hh:mm:ss",
        };
        sheet.set_column_format(place, &Format::new().set_num_format(format))?;
        sheet
            .set_column_width(place, WIDTH)?
            .write_string_with_format(0, place, &heading, &bold)?;
        let given =
            choices.iter().find(|list| list.heading == heading || list.heading == column.name);
        if let Some(choices) = given.or(Choices::of(column, is_chinese).as_ref()) {
            lists.offer(sheet, place, choices)?;
        }
    }
    lists.save(book)
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, read_to_string};

    use super::*;

    #[test]
    fn a_template_keeps_codes_as_text_and_offers_the_words() {
        let code = Column::needed("code", &[], Holds::Code);
        let kind = Column::needed("kind", &[], Holds::Word(&[("a", &["甲"]), ("b", &["2", "乙"])]));
        let tonnes = Column::needed("tonnes", &["quantity", "数量"], Holds::Tonnes);
        let book = write_template(&[&code, &kind, &tonnes], true).expect("a workbook");
        let mut parts = zip::ZipArchive::new(Cursor::new(book)).expect("a zip");
        let mut part = |name| read_to_string(parts.by_name(name).expect(name)).expect("text");
        assert!(part("xl/styles.xml").contains("formatCode=\"@\""));
        assert!(part("xl/worksheets/sheet1.xml").contains("\"甲,乙\""));
        assert!(part("xl/sharedStrings.xml").contains("数量（吨）"));
    }
}
