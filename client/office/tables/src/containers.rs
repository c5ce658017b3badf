//! Recognizes a workbook by its content, and loads its sheets into [`Grid`]s.
//!
//! The extension says nothing: a file named `.xls` or `.et` may be any of the four containers.
//!
//! calamine is not used to load them. It copies texts and styles without a limit, and omits much
//! that a person sees, such as struck words and all formats of an xls workbook. The tests compare
//! its values with ours.

mod biff;
pub(crate) mod budget;
mod css;
pub(crate) mod grid;
mod html;
mod package;
pub(crate) mod style;
#[cfg(test)]
mod tests;
mod xls;
mod xlsx;
mod xml;
mod xml_2003;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use self::budget::{Budget, MAX_FILE_BYTES};
use self::grid::Grid;
use crate::encoding::Text;
use crate::fault::{Fault, Problem};

/// The number of bytes from which a container is recognized.
pub(crate) const START_BYTES: usize = 4096;
/// Tags of which a web page has at least one near its start. Exports often omit `<html>`.
const HTML_TAGS: [&str; 6] = ["<html", "<table", "<meta ", "<style", "<body", "<div"];

#[derive(Clone, Copy)]
enum Container {
    Xlsx,
    Xls,
    Html,
    Xml2003,
}

impl Container {
    fn of(bytes: &[u8]) -> Option<Self> {
        match bytes.get(..4)? {
            b"PK\x03\x04" => return Some(Self::Xlsx),
            b"\xd0\xcf\x11\xe0" => return Some(Self::Xls),
            _ => {}
        }
        let start = start(bytes);
        if !start.trim_start().starts_with('<') || start.contains("urn:iso:std:iso:20022") {
            None
        } else if start.contains(":office:spreadsheet") && !start.contains("<html") {
            Some(Self::Xml2003)
        } else {
            HTML_TAGS.iter().any(|tag| start.contains(tag)).then_some(Self::Html)
        }
    }
}

/// Returns whether a file is an xlsx, xls, WPS or Excel 2003 XML workbook, or a web page.
#[must_use]
pub fn is_workbook(bytes: &[u8]) -> bool {
    Container::of(bytes).is_some()
}

/// Loads all worksheets of a file.
pub(crate) fn load(bytes: &[u8], budget: &Budget) -> Result<Vec<Grid>, Fault> {
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(Fault::of_file(Problem::LargeWorkbook));
    }
    let sheets = match Container::of(bytes) {
        Some(Container::Xlsx) | None => xlsx::load(bytes, budget),
        Some(Container::Xls) => xls::load(bytes, budget),
        Some(Container::Html) => load_markup(html::load, bytes, budget),
        Some(Container::Xml2003) => load_markup(xml_2003::load, bytes, budget),
    };
    // A parser that ran into a limit only knows that its input failed.
    budget.check()?;
    let sheets = sheets?;
    // A formula may depend on a stale formula of another sheet.
    let is_stale = sheets.iter().any(|sheet| sheet.is_stale);
    sheets.into_iter().map(|sheet| sheet.finish(is_stale, budget)).collect()
}

/// Loads a web page or an XML workbook. A spreadsheet writes the same settings into both, and a
/// file without those settings has never been computed.
fn load_markup(
    load: fn(&str, &Budget) -> Result<Vec<Grid>, Fault>,
    bytes: &[u8],
    budget: &Budget,
) -> Result<Vec<Grid>, Fault> {
    let text = decode(bytes, budget)?;
    let is_stale = !text.contains("ExcelWorkbook")
        || ["Uncalced", "DoNotCalculateBeforeSave"].iter().any(|mark| text.contains(mark));
    let mut sheets = load(&text, budget)?;
    for sheet in &mut sheets {
        sheet.is_stale = is_stale;
    }
    Ok(sheets)
}

/// Returns the encoding that a byte order mark or the first `<` proves.
fn evident_encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    match bytes {
        [b'<', 0, ..] => Some(UTF_16LE),
        [0, b'<', ..] => Some(UTF_16BE),
        _ => Encoding::for_bom(bytes).map(|(encoding, _)| encoding),
    }
}

/// Returns the start of a file in lower case. Only its ASCII characters are reliable.
fn start(bytes: &[u8]) -> String {
    let encoding = evident_encoding(bytes).unwrap_or(UTF_8);
    encoding.decode(&bytes[..bytes.len().min(START_BYTES)]).0.to_ascii_lowercase()
}

fn declared_encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    // Exports often declare GB2312 and contain UTF-8.
    if str::from_utf8(bytes).is_ok_and(|text| text.chars().any(|c| c.len_utf8() > 2)) {
        return Some(UTF_8);
    }
    let start = start(bytes);
    let (_, rest) = start.split_once("charset=").or_else(|| start.split_once("encoding="))?;
    let label = rest.split(['"', '\'', ' ', ';', '>', '/']).find(|word| !word.is_empty())?;
    Encoding::for_label(label.as_bytes()).map(Encoding::output_encoding)
}

/// Decodes markup. If it declares no encoding that fits, it is decoded like any text file.
fn decode(mut bytes: &[u8], budget: &Budget) -> Result<String, Fault> {
    budget.spend(bytes.len())?;
    if let Some(encoding) = evident_encoding(bytes).or_else(|| declared_encoding(bytes))
        && let (text, _, false) = encoding.decode(bytes)
    {
        return Ok(text.into_owned());
    }
    let (mut pieces, mut text) = (Text::new(&mut bytes), String::new());
    while pieces.more(&mut text).map_err(Fault::of_file)? {}
    Ok(text)
}

/// The fault of a web page or an XML workbook that ends early or is malformed.
fn incomplete() -> Fault {
    Fault::of_file(Problem::Unusable {
        why: "this web page or XML workbook contains no complete table".to_owned(),
        remedy: "export the file again, or open it in a spreadsheet and save it as xlsx".to_owned(),
    })
}
