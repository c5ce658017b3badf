//! Offers the allowed values of a column as a drop-down list.

use rust_xlsxwriter::{DataValidation, Formula, Workbook, Worksheet, XlsxError};

use crate::column::{Column, Holds};

/// The hidden sheet whose first column holds the long lists.
pub(crate) const LIST_SHEET: &str = "registry_choices";
/// The index of a sheet's last row.
const LAST_ROW: u32 = 1_048_575;

/// The values that a column offers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choices {
    /// The column's heading.
    pub heading: String,
    /// The values, in the order in which they are offered.
    pub values: Vec<String>,
}

impl Choices {
    /// Returns the words of a column that has a fixed set of words, in Chinese or in English.
    #[must_use]
    pub fn of(column: &Column, is_chinese: bool) -> Option<Self> {
        let (Holds::Word(words) | Holds::Unit(words)) = column.holds else { return None };
        let values = words.iter().map(|(word, also)| {
            (*also.iter().find(|other| is_chinese && !other.is_ascii()).unwrap_or(word)).to_owned()
        });
        Some(Self { heading: column.heading(is_chinese), values: values.collect() })
    }
}

/// The drop-down lists of a workbook that is being written.
#[derive(Default)]
pub(crate) struct Lists {
    /// The values for [`LIST_SHEET`].
    stored: Vec<String>,
}

impl Lists {
    /// Offers the values in every cell of a column below its heading.
    pub(crate) fn offer(
        &mut self,
        sheet: &mut Worksheet,
        column: u16,
        Choices { values, .. }: &Choices,
    ) -> Result<(), XlsxError> {
        if values.is_empty() {
            return Ok(());
        }
        // Excel limits an inline list to 255 characters, and splits it at every comma.
        let list = match DataValidation::new().allow_list_strings(values) {
            Ok(list) if !values.iter().any(|value| value.contains(',')) => list,
            _ => {
                let first = self.stored.len() + 1;
                self.stored.extend_from_slice(values);
                let range = format!("={LIST_SHEET}!$A${first}:$A${}", self.stored.len());
                DataValidation::new().allow_list_formula(Formula::new(range))
            }
        };
        sheet.add_data_validation(1, column, LAST_ROW, column, &list).map(|_| ())
    }

    /// Adds the long lists to the workbook, and encodes it.
    pub(crate) fn save(self, mut book: Workbook) -> Result<Vec<u8>, XlsxError> {
        if !self.stored.is_empty() {
            let sheet = book.add_worksheet().set_name(LIST_SHEET)?;
            sheet.set_hidden(true).write_column(0, 0, self.stored)?;
        }
        book.save_to_buffer()
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, read_to_string};

    use super::*;
    use crate::{Cell, Sheet, read, write_template_with_choices, write_workbook_with_choices};

    #[test]
    fn lists_of_any_length_are_offered_and_are_not_read_as_rows() {
        const COLUMNS: &[Column] = &[
            Column::needed("long", &[], Holds::Code),
            Column::optional("comma", &[], Holds::Name),
            Column::optional("short", &[], Holds::Name),
        ];
        let choices = [
            ("long", (100..200).map(|number| format!("A{number}")).collect()),
            ("comma", vec!["a, b".to_owned()]),
            ("short", vec!["甲".to_owned(), "乙".to_owned()]),
        ];
        let choices = choices.map(|(name, values)| Choices { heading: name.to_owned(), values });
        let rows = vec![vec![Cell::Text("A150".into())]];
        let sheet = Sheet { name: "s", header: vec!["long", "comma", "short"], rows };
        let book = write_workbook_with_choices(&[sheet], &choices).expect("a workbook");
        let table = read(&*book, COLUMNS, |row| Ok(row.text("long").to_owned())).expect("a table");
        assert_eq!((table.rows, table.notes), (vec!["A150".to_owned()], vec![]));
        let columns: Vec<&Column> = COLUMNS.iter().collect();
        for file in [book, write_template_with_choices(&columns, true, &choices).expect("a file")] {
            let mut parts = zip::ZipArchive::new(Cursor::new(file)).expect("a zip");
            let mut part = |name| read_to_string(parts.by_name(name).expect(name)).expect("text");
            for list in ["registry_choices!$A$1:$A$100", "$A$101:$A$101", "\"甲,乙\""] {
                assert!(part("xl/worksheets/sheet1.xml").contains(list), "{list}");
            }
            assert!(part("xl/worksheets/sheet2.xml").contains("r=\"A101\""));
        }
    }
}
