//! Writes CSV rows so that a spreadsheet does not alter their text.

use std::io;

use serde_json::Value;

use super::words::{is_figure, is_number};

/// The number of significant digits that spreadsheets keep.
const DIGITS: usize = 15;

/// Formats a row. A cell that a spreadsheet would evaluate or rewrite gets a leading apostrophe, as
/// does a cell that already starts with one.
pub(super) fn of<'a>(cells: impl Iterator<Item = (&'a str, &'a Value)>) -> io::Result<String> {
    let mut row = csv::Writer::from_writer(Vec::new());
    row.write_record(cells.map(|(key, value)| cell(key, value)))?;
    let bytes = row.into_inner().map_err(csv::IntoInnerError::into_error)?;
    String::from_utf8(bytes).map_err(io::Error::other)
}

fn cell(key: &str, value: &Value) -> String {
    let text = match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    };
    let has_room = text.bytes().filter(u8::is_ascii_digit).count() <= DIGITS;
    let is_figure = is_number(&text) && (value.is_number() || is_figure(key));
    match (is_figure && has_room) || !is_changed(&text) {
        true => text,
        false => format!("'{text}"),
    }
}

/// Returns whether a spreadsheet would alter the text: evaluate it as a formula, round it, drop its
/// leading zeros, or read it as a date.
fn is_changed(text: &str) -> bool {
    let is_digits = |part: &str| part.bytes().all(|b| b.is_ascii_digit());
    let is_date = |separator: char| {
        let parts: Vec<&str> = text.split(separator).collect();
        (2..=3).contains(&parts.len())
            && parts.iter().all(|part| (1..=2).contains(&part.len()) && is_digits(part))
    };
    let is_number =
        text.starts_with(|first: char| first.is_ascii_digit()) && text.parse::<f64>().is_ok();
    let keeps_its_digits =
        is_digits(text) && text.len() <= DIGITS && (text == "0" || !text.starts_with('0'));
    text.starts_with(['=', '+', '-', '@', '\t', '\r', '\'', '＝', '＋', '－', '＠'])
        || (is_number && !keeps_its_digits)
        || ['-', '/', ':'].into_iter().any(is_date)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text_and_figures_are_numbers() {
        let cases = [
            ("name", Value::from("=cmd|' /C calc'!A0"), "'=cmd|' /C calc'!A0\n"),
            ("name", Value::from("-1+1"), "'-1+1\n"),
            ("name", Value::from("'a"), "''a\n"),
            ("name", Value::from("浙江, \"示例\""), "\"浙江, \"\"示例\"\"\"\n"),
            ("uscc", Value::from("913301007996550581"), "'913301007996550581\n"),
            ("uscc", Value::from("91330100799655E058"), "'91330100799655E058\n"),
            ("document", Value::from("007"), "'007\n"),
            ("document", Value::from("1-2"), "'1-2\n"),
            ("document", Value::from("1200.00"), "'1200.00\n"),
            ("trade_number", Value::from(1_234_567_890_123_456_u64), "'1234567890123456\n"),
            ("trade_number", Value::from(7), "7\n"),
            ("net_yuan", Value::from("-7.00"), "-7.00\n"),
            ("date", Value::from("2021-12-16"), "2021-12-16\n"),
            ("client_address", Value::from("127.0.0.1:7111"), "127.0.0.1:7111\n"),
            ("claim_yuan", Value::Null, "\"\"\n"),
            ("recognised", Value::from(true), "true\n"),
        ];
        for (key, value, expected) in &cases {
            assert_eq!(of([(*key, value)].into_iter()).expect("a row"), *expected, "{key}");
        }
    }

    #[test]
    fn every_reader_of_csv_gets_the_cells_back() {
        let cells =
            [Value::from("a,b"), Value::from("\"c\"\nd"), serde_json::json!([{ "e": "f" }])];
        let text = of(cells.iter().map(|cell| ("name", cell))).expect("a row");
        let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes());
        let read = reader.records().next().expect("a row").expect("well formed");
        assert_eq!(read.iter().collect::<Vec<&str>>(), ["a,b", "\"c\"\nd", "[{\"e\":\"f\"}]"]);
    }
}
