//! Reads the facts about a workbook that calamine's cell reader does not return with the values:
//! merged ranges, hidden rows and columns, number formats, and whether formulas await computing.

use std::collections::{HashMap, VecDeque};
use std::io::{BufReader, Cursor};
use std::ops::RangeInclusive;
use std::rc::Rc;

use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};
use zip::ZipArchive;

use super::formats::Misleading;
use crate::fault::{Fault, Problem};

/// A cell's row and column, both counted from 0.
pub(super) type Position = (u32, u32);

/// A range of cells that a spreadsheet shows as one cell.
#[derive(Debug)]
pub(super) struct Merge {
    pub(super) first: Position,
    pub(super) last: Position,
}

/// How a sheet shows its cells. Rows and columns are counted from 0.
#[derive(Debug, Default)]
pub(super) struct Layout {
    /// Sorted by their first cells.
    pub(super) merges: VecDeque<Merge>,
    /// Sorted.
    pub(super) hidden_rows: Vec<u32>,
    pub(super) hidden_columns: Vec<RangeInclusive<u32>>,
    /// The cells whose number formats may mislead, in the order of the file.
    pub(super) formats: VecDeque<(Position, Rc<Misleading>)>,
}

/// The XML files inside a workbook.
pub(super) struct Parts<'b> {
    archive: ZipArchive<Cursor<&'b [u8]>>,
    /// Each sheet's path in the archive, by the sheet's name.
    paths: HashMap<String, String>,
    /// Whether the workbook says that the stored results of its formulas may be out of date.
    pub(super) awaits_computing: bool,
}

impl<'b> Parts<'b> {
    pub(super) fn open(bytes: &'b [u8]) -> Result<Self, Fault> {
        let archive = ZipArchive::new(Cursor::new(bytes)).map_err(|error| broken(&error))?;
        let mut parts = Self { archive, paths: HashMap::new(), awaits_computing: false };
        let mut main = "xl/workbook.xml".to_owned();
        parts.visit("_rels/.rels", |tag| {
            if attribute(tag, "Type").is_some_and(|kind| kind.ends_with("/officeDocument")) {
                main = attribute(tag, "Target").unwrap_or_default();
            }
        })?;
        let (folder, file) = main.split_at(main.rfind('/').map_or(0, |slash| slash + 1));
        let mut targets = HashMap::new();
        parts.visit(&format!("{folder}_rels/{file}.rels"), |tag| {
            targets.extend(attribute(tag, "Id").zip(attribute(tag, "Target")));
        })?;
        let (mut paths, mut awaits_computing) = (HashMap::new(), false);
        parts.visit(&main, |tag| match tag.local_name().as_ref() {
            "sheet" => {
                let target = attribute(tag, "id").and_then(|id| targets.get(&id));
                let path = target.map(|target| match target.starts_with('/') {
                    true => target.clone(),
                    false => format!("{folder}{target}"),
                });
                paths.extend(attribute(tag, "name").zip(path));
            }
            "calcPr" => {
                let is_manual = attribute(tag, "calcMode").is_some_and(|mode| mode == "manual");
                // In manual mode, a spreadsheet still computes on saving unless that is turned off.
                let is_stale = attribute(tag, "calcOnSave").is_some() && !is_set(tag, "calcOnSave");
                awaits_computing = is_set(tag, "fullCalcOnLoad") || (is_manual && is_stale);
            }
            _ => {}
        })?;
        Ok(Self { paths, awaits_computing, ..parts })
    }

    /// Reads a sheet's layout. `formats` has an entry for each of the workbook's cell styles.
    pub(super) fn layout(
        &mut self,
        sheet: &str,
        formats: &[Option<Rc<Misleading>>],
    ) -> Result<Layout, Fault> {
        let path = self.paths.get(sheet).cloned().ok_or_else(|| broken(&sheet))?;
        let mut layout = Layout::default();
        let has_formats = formats.iter().any(Option::is_some);
        // A row or cell without a stated position follows the previous row or cell.
        let (mut next_row, mut next) = (0, (0, 0));
        self.visit(&path, |tag| match tag.local_name().as_ref() {
            "row" => {
                let row = number(tag, "r").map_or(next_row, |row| row.saturating_sub(1));
                (next_row, next) = (row.saturating_add(1), (row, 0));
                if is_hidden(tag, "ht") {
                    layout.hidden_rows.push(row);
                }
            }
            "c" if has_formats => {
                let at = attribute(tag, "r").and_then(|name| position(&name)).unwrap_or(next);
                next.1 = at.1.saturating_add(1);
                if let Some(Some(format)) = formats.get(number(tag, "s").unwrap_or(0) as usize) {
                    layout.formats.push_back((at, Rc::clone(format)));
                }
            }
            "col" if is_hidden(tag, "width") => {
                let [min, max] = ["min", "max"].map(|end| number(tag, end)?.checked_sub(1));
                layout.hidden_columns.extend(min.zip(max).map(|(min, max)| min..=max));
            }
            "mergeCell" => layout.merges.extend(attribute(tag, "ref").and_then(|range| {
                let (first, last) = range.split_once(':')?;
                Some(Merge { first: position(first)?, last: position(last)? })
            })),
            _ => {}
        })?;
        layout.merges.make_contiguous().sort_by_key(|merge| merge.first);
        layout.hidden_rows.sort_unstable();
        Ok(layout)
    }

    /// Passes every opening tag of an XML file to `visit`.
    fn visit(&mut self, path: &str, mut visit: impl FnMut(&BytesStart<'_>)) -> Result<(), Fault> {
        // Like calamine, accept any letter case and either kind of slash.
        let plain = |path: &str| path.replace('\\', "/").trim_start_matches('/').to_lowercase();
        let index = (0..self.archive.len()).find(|index| {
            let part = self.archive.by_index_raw(*index);
            part.is_ok_and(|part| part.name().is_ok_and(|name| plain(&name) == plain(path)))
        });
        let index = index.ok_or_else(|| broken(&path))?;
        let part = self.archive.by_index(index).map_err(|error| broken(&error))?;
        let (mut xml, mut buffer) = (Reader::from_reader(BufReader::new(part)), Vec::new());
        xml.config_mut().check_end_names = false;
        loop {
            match xml.read_event_into(&mut buffer).map_err(|error| broken(&error))? {
                Event::Start(tag) | Event::Empty(tag) => visit(&tag),
                Event::Eof => return Ok(()),
                _ => {}
            }
            buffer.clear();
        }
    }
}

fn broken(cause: &dyn ToString) -> Fault {
    Fault::of_file(Problem::Workbook(cause.to_string()))
}

fn attribute(tag: &BytesStart<'_>, name: &str) -> Option<String> {
    let mut attributes = tag.attributes();
    let mut attributes = attributes.with_checks(false).flatten();
    let found = attributes.find(|attribute| attribute.key.local_name().as_ref() == name)?;
    Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
}

fn number(tag: &BytesStart<'_>, name: &str) -> Option<u32> {
    attribute(tag, name)?.parse().ok()
}

fn is_set(tag: &BytesStart<'_>, name: &str) -> bool {
    attribute(tag, name).is_some_and(|value| value == "1" || value == "true")
}

/// Returns whether a row or column is marked as hidden, or its attribute `size` makes it invisible.
fn is_hidden(tag: &BytesStart<'_>, size: &str) -> bool {
    let size = attribute(tag, size).and_then(|size| size.parse::<f64>().ok());
    is_set(tag, "hidden") || size.is_some_and(|size| size < 0.5)
}

/// Parses a cell's name, such as `B7`.
fn position(name: &str) -> Option<Position> {
    let name = name.replace('$', "");
    let (letters, row) = name.split_at(name.find(|c: char| c.is_ascii_digit())?);
    let column = letters.chars().try_fold(0_u32, |column, letter| {
        column.checked_mul(26)?.checked_add(letter.to_digit(36)? - 9)
    })?;
    Some((row.parse::<u32>().ok()?.checked_sub(1)?, column.checked_sub(1)?))
}
