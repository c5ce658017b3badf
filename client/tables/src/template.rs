//! Writes an empty workbook for a user to fill in.

use rust_xlsxwriter::{DataValidation, Format, Workbook, XlsxError};

use crate::column::{Column, Holds};

/// The width of every column in characters, which fits a credit code or a timestamp.
const WIDTH: f64 = 24.0;
/// The index of a sheet's last row.
const LAST_ROW: u32 = 1_048_575;

/// Encodes a workbook that has only a header with these columns, in Chinese or in English.
///
/// Identifiers are formatted as text, because a spreadsheet would round a credit code of 18 digits.
/// A column with a fixed set of words offers them in a list, unless Excel cannot hold so many.
///
/// # Errors
/// Fails if there are more columns than a sheet has.
pub fn write_template(columns: &[&Column], is_chinese: bool) -> Result<Vec<u8>, XlsxError> {
    let mut book = Workbook::new();
    let sheet = book.add_worksheet().set_freeze_panes(1, 0)?;
    let bold = Format::new().set_bold();
    let choose = |name: &'static str, also: &[&'static str]| {
        also.iter().copied().find(|other| is_chinese && !other.is_ascii()).unwrap_or(name)
    };
    for (place, column) in (0..).zip(columns) {
        let heading = column.heading(is_chinese);
        let format = match column.holds {
            Holds::Name | Holds::Word(_) | Holds::Unit(_) | Holds::Code | Holds::Id => "@",
            // A format without decimals would hide a fraction that the reader refuses.
            Holds::Tonnes | Holds::Grams | Holds::Figure(_) => "General",
            // A spreadsheet would turn 2025.10 into 2025.1.
            Holds::Month => "@",
            Holds::Yuan => "#,##0.00",
            Holds::Date => "yyyy-mm-dd",
            Holds::Moment => "yyyy-mm-dd\\ hh:mm:ss",
        };
        sheet.set_column_format(place, &Format::new().set_num_format(format))?;
        sheet.set_column_width(place, WIDTH)?.write_string_with_format(0, place, heading, &bold)?;
        if let Holds::Word(words) | Holds::Unit(words) = column.holds {
            let words: Vec<&str> = words.iter().map(|(word, also)| choose(word, also)).collect();
            // Excel limits a list to 255 characters.
            if let Ok(list) = DataValidation::new().allow_list_strings(&words) {
                sheet.add_data_validation(1, place, LAST_ROW, place, &list)?;
            }
        }
    }
    book.save_to_buffer()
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
