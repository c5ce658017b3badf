//! Loads an xls workbook of Excel 95 or later. An et workbook of WPS has the same records.

use std::collections::BTreeMap;
use std::io::{Cursor, Read as _};

use cfb::CompoundFile;
use encoding_rs::GB18030;

use super::biff::{Records, unreadable};
use super::budget::{Budget, ITEM_COST};
use super::grid::{Grid, Kind, Merge};
use super::style::{self, Formats, Style};
use crate::fault::Fault;

const FORMULA: u16 = 0x0006;
const EOF: u16 = 0x000A;
const CALC_MODE: u16 = 0x000D;
const HEADER: u16 = 0x0014;
const FOOTER: u16 = 0x0015;
const NOTE: u16 = 0x001C;
const DATE_1904: u16 = 0x0022;
const FILE_PASS: u16 = 0x002F;
const FONT: u16 = 0x0031;
const CODE_PAGE: u16 = 0x0042;
const OBJ: u16 = 0x005D;
const UNCALCED: u16 = 0x005E;
const SAVE_RECALC: u16 = 0x005F;
const COL_INFO: u16 = 0x007D;
const BOUND_SHEET: u16 = 0x0085;
const MUL_RK: u16 = 0x00BD;
const R_STRING: u16 = 0x00D6;
const XF: u16 = 0x00E0;
const MERGE_CELLS: u16 = 0x00E5;
const SST: u16 = 0x00FC;
const LABEL_SST: u16 = 0x00FD;
const TXO: u16 = 0x01B6;
const RECALC_ID: u16 = 0x01C1;
const NUMBER: u16 = 0x0203;
const LABEL: u16 = 0x0204;
const BOOL_ERR: u16 = 0x0205;
const STRING: u16 = 0x0207;
const ROW: u16 = 0x0208;
const ARRAY: u16 = 0x0221;
const TABLE: u16 = 0x0236;
const RK: u16 = 0x027E;
const FORMAT: u16 = 0x041E;
const SHARED_FORMULA: u16 = 0x04BC;
const BOF: u16 = 0x0809;

const EXCEL_95: u16 = 0x0500;
/// The type of the drawing object that holds a comment's text.
const COMMENT_OBJECT: u16 = 0x19;

/// The data that all sheets share.
#[derive(Default)]
struct Shared {
    /// Each text, and whether a part of it is struck through.
    texts: Vec<(Box<str>, bool)>,
    fonts: Vec<Style>,
    formats: Formats,
    /// Each style, with the id of its number format.
    styles: Vec<(Style, u16)>,
    /// Each sheet, with the offset of its records.
    sheets: Vec<(Grid, usize)>,
    is_from_1904: bool,
    is_stale: bool,
}

pub(super) fn load(bytes: &[u8], budget: &Budget) -> Result<Vec<Grid>, Fault> {
    budget.spend(bytes.len())?;
    let mut file = CompoundFile::open(Cursor::new(bytes)).map_err(|_| unreadable())?;
    let mut stream = Vec::with_capacity(bytes.len());
    let part = file.open_stream("Workbook").or_else(|_| file.open_stream("Book"));
    part.and_then(|part| part.take(bytes.len() as u64).read_to_end(&mut stream))
        .map_err(|_| unreadable())?;
    let (mut shared, mut records) = (Shared::default(), Records::new(&stream, None));
    while shared.read(&mut records, budget)? {}
    for (style, format) in &mut shared.styles {
        style.format = Some(shared.formats.get(*format, budget)?);
    }
    let sheets = std::mem::take(&mut shared.sheets).into_iter().map(|(mut grid, offset)| {
        (grid.is_from_1904, grid.is_stale) = (shared.is_from_1904, shared.is_stale);
        let records = Records::new(stream.get(offset..).unwrap_or_default(), records.code_page);
        let (shared, comments) = (&shared, BTreeMap::new());
        SheetReader { grid, records, shared, budget, comment: None, comments, is_manual: false }
            .read()
    });
    sheets.collect()
}

impl Shared {
    /// Reads a record. Returns `false` after the last record.
    fn read(&mut self, records: &mut Records<'_>, budget: &Budget) -> Result<bool, Fault> {
        let is_old = records.code_page.is_some();
        match records.advance()? {
            EOF => return Ok(false),
            FILE_PASS => return Err(unreadable()),
            BOF => records.code_page = (records.words()? == [EXCEL_95]).then_some(GB18030),
            CODE_PAGE if is_old => {
                let [page] = records.words()?;
                records.code_page = Some(codepage::to_encoding(page).ok_or_else(unreadable)?);
            }
            DATE_1904 => self.is_from_1904 = records.words()? == [1],
            // Libraries request a recalculation by naming version 0 as the last engine.
            RECALC_ID => self.is_stale = matches!(records.words()?, [_, _, 0, 0]),
            FONT => {
                let [_, flags, colour] = records.words()?;
                let (ink, is_struck) = (style::ink(&format!("indexed {colour}")), flags & 8 != 0);
                budget.push(&mut self.fonts, Style { ink, is_struck, ..Style::default() })?;
            }
            FORMAT => {
                let [id] = records.words()?;
                self.formats.define(id, &records.text(is_old)?, budget)?;
            }
            XF => {
                let [font, format, _, _, old_colour, old_pattern, _, _] = records.words()?;
                let [pattern, colour] =
                    if is_old { [old_pattern << 10, old_colour] } else { records.words()? };
                let fill = match pattern >> 10 {
                    0 => 0,
                    _ => style::fill(&format!("indexed {}", colour & 0x7f)),
                };
                let style = Style { fill, ..self.font(font) };
                budget.push(&mut self.styles, (style, format))?;
            }
            BOUND_SHEET => {
                let (offset, [state, kind]) = (records.index()?, records.bytes()?);
                let mut grid = Grid::new(records.text(true)?.replace('\0', ""), budget)?;
                grid.is_hidden = state & 3 != 0;
                // The other kinds are charts and macros.
                self.sheets.extend((kind == 0).then_some((grid, offset)));
            }
            SST => {
                records.bytes::<8>()?;
                while records.has_more() {
                    let [length] = records.words()?;
                    let (text, fonts) = records.rich_text(length)?;
                    let is_struck = fonts.into_iter().any(|font| self.font(font).is_struck);
                    budget.spend(text.len())?;
                    budget.push(&mut self.texts, (text.into(), is_struck))?;
                }
            }
            _ => {}
        }
        Ok(true)
    }

    fn font(&self, number: u16) -> Style {
        // The numbers of fonts skip 4.
        self.fonts.get(usize::from(number) - usize::from(number > 4)).cloned().unwrap_or_default()
    }
}

struct SheetReader<'s> {
    grid: Grid,
    records: Records<'s>,
    shared: &'s Shared,
    budget: &'s Budget,
    /// The id of the last drawing object, if it is a comment.
    comment: Option<u16>,
    /// The texts of comments whose cells are not known yet, by their ids.
    comments: BTreeMap<u16, String>,
    /// Whether formulas are computed only on request.
    is_manual: bool,
}

impl SheetReader<'_> {
    fn read(mut self) -> Result<Grid, Fault> {
        let (mut depth, length) = (0, self.records.unread_bytes());
        loop {
            match self.records.advance()? {
                // A chart inside a sheet has its own BOF and EOF.
                BOF => depth += 1,
                EOF if depth <= 1 => break,
                EOF => depth -= 1,
                _ if depth > 1 => {}
                UNCALCED => self.grid.is_stale = true,
                CALC_MODE => self.is_manual = self.records.words()? == [0],
                SAVE_RECALC => self.grid.is_stale |= self.is_manual && self.records.words()? == [0],
                MUL_RK => {
                    let [row, first] = self.records.words()?;
                    for column in (first..=u16::MAX).take(self.records.data.len() / 6) {
                        self.read_cell(RK, [row, column])?;
                    }
                }
                kind @ (NUMBER | RK | LABEL | R_STRING | LABEL_SST | BOOL_ERR | FORMULA) => {
                    let at = self.records.words()?;
                    self.read_cell(kind, at)?;
                }
                kind => self.read_layout(kind)?,
            }
        }
        // Many sheets may point to the same records.
        self.budget.unpack(length - self.records.unread_bytes())?;
        Ok(self.grid)
    }

    fn read_cell(&mut self, record: u16, at: [u16; 2]) -> Result<(), Fault> {
        let (records, at) = (&mut self.records, at.map(u32::from).into());
        let style = self.shared.styles.get(usize::from(records.words::<1>()?[0]));
        let mut style = style.map(|(style, _)| style.clone()).unwrap_or_default();
        if matches!(record, LABEL | R_STRING | LABEL_SST) {
            style.apply_to_text();
        }
        let text = match record {
            NUMBER => self.grid.spell(f64::from_le_bytes(records.bytes()?), &style),
            RK => self.grid.spell(records.compact_number()?, &style),
            BOOL_ERR => constant(records.byte()?, records.byte()? != 0),
            LABEL_SST => {
                let (text, is_struck) =
                    self.shared.texts.get(records.index()?).ok_or_else(unreadable)?;
                style.is_struck |= is_struck;
                text.to_string()
            }
            FORMULA => {
                let (result, is_dirty) = self.read_result(&mut style)?;
                let formula = ("", result.as_deref(), is_dirty);
                return self.grid.put_formula(at, formula, style, self.budget);
            }
            _ => records.text(false)?,
        };
        self.grid.put(at, (Kind::Value, &text), style, self.budget)
    }

    /// Returns a formula's result, and whether the formula is marked for recalculation.
    fn read_result(&mut self, style: &mut Style) -> Result<(Option<String>, bool), Fault> {
        let records = &mut self.records;
        let (result, [flags, _, _, _]) = (records.bytes::<8>()?, records.words()?);
        // Libraries that do not compute formulas store 0 or an empty text. An empty text is
        // credible if the formula contains "", or is a shared formula, which only spreadsheets write.
        let may_be_empty =
            flags & 8 != 0 || records.data.windows(2).any(|token| token == [0x17, 0]);
        let text = match result {
            [0, .., 0xff, 0xff] => loop {
                match records.advance()? {
                    STRING => {
                        style.apply_to_text();
                        break records.text(false)?;
                    }
                    SHARED_FORMULA | ARRAY | TABLE => {}
                    _ => return Err(unreadable()),
                }
            },
            [kind @ (1 | 2), _, value, .., 0xff, 0xff] => constant(value, kind == 2),
            [.., 0xff, 0xff] if may_be_empty => String::new(),
            [.., 0xff, 0xff] => return Ok((None, false)),
            _ => self.grid.spell(f64::from_le_bytes(result), style),
        };
        // The two flags mean "always compute" and "compute on loading". LibreOffice sets the second
        // flag on every formula, so it does not discredit a credible empty text.
        let is_dirty = flags & 3 != 0 && !(text.is_empty() && may_be_empty);
        Ok((Some(text), is_dirty))
    }

    fn read_layout(&mut self, record: u16) -> Result<(), Fault> {
        let Self { grid, records, budget, .. } = self;
        let is_old = records.code_page.is_some();
        match record {
            ROW => {
                let [row, _, _, height, _, _, flags] = records.words()?;
                // Heights are in twentieths of a point, and apply if the flag 0x40 is set.
                if flags & 0x20 != 0 || (flags & 0x40 != 0 && height < 10) {
                    budget.push(&mut grid.hidden_rows, row.into())?;
                }
            }
            COL_INFO => {
                // Widths are in 256ths of a character.
                let [first, last, width, _, flags] = records.words()?.map(u32::from);
                if flags & 1 != 0 || width < 128 {
                    budget.push(&mut grid.hidden_columns, first..=last)?;
                }
            }
            MERGE_CELLS => {
                for _ in 0..records.words::<1>()?[0] {
                    let [top, bottom, left, right] = records.words()?.map(u32::from);
                    let merge = Merge { first: (top, left), last: (bottom, right) };
                    budget.push(&mut grid.merges, merge)?;
                }
            }
            HEADER | FOOTER if records.has_more() => {
                grid.print_header(&records.text(is_old)?, budget)?;
            }
            OBJ => {
                let [_, _, kind, id] = records.words()?;
                self.comment = (kind == COMMENT_OBJECT).then_some(id);
            }
            TXO => {
                let [.., length] = records.words::<6>()?;
                // The text begins in the next record.
                records.data = &[];
                let (text, _) = records.rich_text(length)?;
                budget.spend(ITEM_COST + text.len())?;
                match self.comment.take() {
                    Some(id) => self.comments.entry(id).or_default().push_str(&text),
                    None => grid.margin(&text, budget)?,
                }
            }
            NOTE => {
                let [row, column, _] = records.words()?.map(u32::from);
                let text = match records.code_page {
                    Some(encoding) => encoding.decode(records.data).0.into_owned(),
                    None => self.comments.remove(&records.words::<1>()?[0]).unwrap_or_default(),
                };
                grid.comment((row, column), &text, budget)?;
            }
            _ => {}
        }
        Ok(())
    }
}

/// Formats a truth value or an error code.
fn constant(value: u8, is_error: bool) -> String {
    let text = match (is_error, value) {
        (false, 0) => "FALSE",
        (false, _) => "TRUE",
        (true, 0x00) => "#NULL!",
        (true, 0x07) => "#DIV/0!",
        (true, 0x0F) => "#VALUE!",
        (true, 0x17) => "#REF!",
        (true, 0x1D) => "#NAME?",
        (true, 0x24) => "#NUM!",
        (true, _) => "#N/A",
    };
    text.to_owned()
}
