//! Saves a sheet in the file formats that offices use.

use registry_core::random::Random;
use rust_xlsxwriter::{Format, Note, Workbook, XlsxError};

use super::sheet::{FORMATS, Sheet};
use super::xls;

#[derive(Clone, Copy, Debug)]
pub(super) enum Container {
    Csv,
    CsvWithMark,
    CsvGb18030,
    /// Excel's "Unicode text": UTF-16 with tabs.
    UnicodeText,
    Xlsx,
    Xls,
    Html,
    HtmlGb18030,
}

impl Container {
    pub(super) fn choose(random: &mut Random) -> Self {
        match random.below(12) {
            0 => Self::Csv,
            1 => Self::CsvWithMark,
            2 => Self::CsvGb18030,
            3 => Self::UnicodeText,
            4 => Self::Html,
            5 => Self::HtmlGb18030,
            6..=7 => Self::Xls,
            _ => Self::Xlsx,
        }
    }

    pub(super) fn has_fonts(self) -> bool {
        matches!(self, Self::Xlsx | Self::Xls | Self::Html | Self::HtmlGb18030)
    }

    pub(super) fn save(self, sheet: &Sheet) -> Vec<u8> {
        let gb18030 = |text: String| encoding_rs::GB18030.encode(&text).0.into_owned();
        let marked = |separator| format!("\u{feff}{}", delimited(sheet, separator));
        match self {
            Self::Csv => delimited(sheet, b',').into_bytes(),
            Self::CsvWithMark => marked(b',').into_bytes(),
            Self::CsvGb18030 => gb18030(delimited(sheet, b',')),
            Self::UnicodeText => marked(b'\t').encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Self::Xlsx => xlsx(sheet).expect("a workbook"),
            Self::Xls => xls::save(sheet).expect("a workbook"),
            Self::Html => html(sheet, "utf-8").into_bytes(),
            Self::HtmlGb18030 => gb18030(html(sheet, "gb2312")),
        }
    }
}

/// Pads all rows to the same width, as a spreadsheet does.
pub(super) fn delimited(sheet: &Sheet, separator: u8) -> String {
    let width = sheet.rows.iter().map(Vec::len).max().unwrap_or(0);
    let mut writer = csv::WriterBuilder::new()
        .delimiter(separator)
        .terminator(csv::Terminator::CRLF)
        .from_writer(Vec::new());
    for row in &sheet.rows {
        let cells = (0..width).map(|place| row.get(place).map_or("", |cell| cell.text.as_str()));
        writer.write_record(cells).expect("a row");
    }
    String::from_utf8(writer.into_inner().expect("a file")).expect("UTF-8")
}

fn html(sheet: &Sheet, charset: &str) -> String {
    let mut page = format!(
        "<html><head><meta http-equiv=Content-Type content=\"text/html; charset={charset}\">\
         <style>.xl1 {{text-decoration:line-through}}</style></head><body><table border=1>"
    );
    for (row, cells) in sheet.rows.iter().enumerate() {
        page += "<tr>";
        for (_, cell) in cells.iter().enumerate().filter(|(at, _)| !sheet.is_covered(row, *at)) {
            let (class, rows, columns) =
                (u8::from(cell.is_struck), cell.span.0 + 1, cell.span.1 + 1);
            let text =
                if cell.text.is_empty() { "&nbsp;" } else { &cell.text }.replace('\n', "<br>");
            page += &format!("<td class=xl{class} rowspan={rows} colspan={columns}>{text}</td>");
        }
        page += "</tr>\r\n";
    }
    page + "</table></body></html>"
}

fn xlsx(sheet: &Sheet) -> Result<Vec<u8>, XlsxError> {
    let mut book = Workbook::new();
    let page = book.add_worksheet().set_name(sheet.name)?;
    for (row, column, cell) in sheet.cells() {
        let (row, column) = (row as u32, column as u16);
        let format = Format::new().set_num_format(FORMATS[cell.format]);
        let format = if cell.is_struck { format.set_font_strikethrough() } else { format };
        if cell.span != (0, 0) {
            let (bottom, right) = (row + cell.span.0 as u32, column + cell.span.1 as u16);
            page.merge_range(row, column, bottom, right, "", &format)?;
        }
        match cell.number {
            Some(number) => page.write_number_with_format(row, column, number, &format)?,
            None => page.write_string_with_format(row, column, &cell.text, &format)?,
        };
        if let Some(comment) = &cell.comment {
            page.insert_note(row, column, &Note::new(comment))?;
        }
    }
    book.save_to_buffer()
}
