//! Loads an xlsx workbook of Excel or WPS.

use std::collections::BTreeMap;
use std::mem::take;

use super::budget::{Budget, append};
use super::grid::{Grid, Kind, Merge, Position};
use super::package::{Package, broken, normalized};
use super::style::{self, Formats, Style};
use super::xml::{Node, Tag};
use crate::fault::{Fault, shortened};

/// The data that all sheets share.
#[derive(Default)]
struct Shared {
    /// Each text, and whether a part of it is struck through.
    texts: Vec<(Box<str>, bool)>,
    styles: Vec<Style>,
}

pub(super) fn load(bytes: &[u8], budget: &Budget) -> Result<Vec<Grid>, Fault> {
    let mut package = Package::open(bytes, budget)?;
    let main = package.relations("")?.into_values().find(|part| part.kind == "officeDocument");
    let main = main.map_or("xl/workbook.xml".to_owned(), |part| part.path);
    let relations = package.relations(&main)?;
    let [texts, styles] = ["sharedStrings", "styles"].map(|kind| {
        let named = relations.values().find(|part| part.kind == kind).map(|part| part.path.clone());
        let usual = normalized(&format!("{main}/../{kind}.xml"));
        named.into_iter().chain([usual]).find(|path| package.has(path))
    });
    let shared = Shared {
        texts: texts.map_or(Ok(Vec::new()), |path| read_texts(&mut package, &path))?,
        styles: styles.map_or(Ok(Vec::new()), |path| read_styles(&mut package, &path))?,
    };
    // Every spreadsheet writes `calcPr`, so a workbook without it has never been computed.
    let (mut sheets, mut is_from_1904, mut is_stale) = (Vec::new(), false, true);
    package.walk(&main, |node| {
        match node {
            Node::Open("sheet", tag) => {
                let mut grid = Grid::new(tag.text("name"), budget)?;
                grid.is_hidden = matches!(&*tag.text("state"), "hidden" | "veryHidden");
                sheets.push((grid, relations.get(&tag.text("id")).ok_or_else(|| broken(&main))?));
            }
            Node::Open("workbookPr", tag) => is_from_1904 |= tag.is_on("date1904"),
            Node::Open("calcPr", tag) => is_stale = awaits_computing(tag),
            _ => {}
        }
        Ok(())
    })?;
    if sheets.is_empty() {
        return Err(broken(&main));
    }
    sheets.retain(|(_, part)| part.kind == "worksheet");
    for (grid, part) in &mut sheets {
        (grid.is_from_1904, grid.is_stale) = (is_from_1904, is_stale);
        let mut reader = SheetReader::default();
        package.walk(&part.path, |node| reader.visit(node, grid, &shared, budget))?;
        read_remarks(&mut package, &part.path, grid)?;
    }
    Ok(sheets.into_iter().map(|(grid, _)| grid).collect())
}

/// Returns whether a workbook's `calcPr` says that its formulas must be computed again.
fn awaits_computing(settings: Tag<'_>) -> bool {
    settings.is_on("fullCalcOnLoad")
        || settings.is_on("forceFullCalc")
        || settings.is_off("calcCompleted")
        // Libraries request a recalculation by naming version 0 as the last engine that computed.
        || settings.is_off("calcId")
        // In manual mode, a spreadsheet still computes on saving unless that is turned off.
        || (settings.text("calcMode") == "manual" && settings.is_off("calcOnSave"))
}

/// Collects a text that may consist of runs with different fonts.
#[derive(Default)]
struct RichText {
    text: String,
    is_struck: bool,
    is_in_text: bool,
    /// Whether the current element is a guide to pronunciation, which is not part of the text.
    is_phonetic: bool,
}

impl RichText {
    fn visit(&mut self, node: Node<'_>) -> Result<(), Fault> {
        match node {
            Node::Open("t", _) => self.is_in_text = !self.is_phonetic,
            Node::Close("t") => self.is_in_text = false,
            Node::Open("rPh", _) => self.is_phonetic = true,
            Node::Close("rPh") => self.is_phonetic = false,
            Node::Open("strike", tag) => self.is_struck |= !tag.is_off("val"),
            Node::Close("p" | "br") => append(&mut self.text, "\n")?,
            Node::Text(text) if self.is_in_text => append(&mut self.text, text)?,
            _ => {}
        }
        Ok(())
    }

    /// Returns the text and whether it is struck, and starts a new text.
    fn end(&mut self) -> (String, bool) {
        let Self { text, is_struck, .. } = take(self);
        (unescaped(&text), is_struck)
    }
}

/// Replaces escapes such as `_x000D_` with their characters.
fn unescaped(mut rest: &str) -> String {
    let mut text = String::new();
    while let Some((before, after)) = rest.split_once("_x") {
        text.push_str(before);
        let digits = after.get(..5).and_then(|code| code.strip_suffix('_'));
        if let Some(c) = digits.and_then(|hex| char::from_u32(u32::from_str_radix(hex, 16).ok()?)) {
            text.push(c);
            rest = &after[5..];
        } else {
            text.push_str("_x");
            rest = after;
        }
    }
    text + rest
}

fn read_texts(package: &mut Package<'_>, path: &str) -> Result<Vec<(Box<str>, bool)>, Fault> {
    let (mut texts, mut rich, budget) = (Vec::new(), RichText::default(), package.budget);
    package.walk(path, |node| {
        let Node::Close("si") = node else { return rich.visit(node) };
        let (text, is_struck) = rich.end();
        budget.spend(text.len())?;
        budget.push(&mut texts, (text.into(), is_struck))
    })?;
    Ok(texts)
}

fn read_styles(package: &mut Package<'_>, path: &str) -> Result<Vec<Style>, Fault> {
    let (mut fonts, mut fills, mut styles) = (Vec::<Style>::new(), Vec::new(), Vec::new());
    let (mut formats, mut next, budget) = (Formats::default(), Style::default(), package.budget);
    // Conditional and named styles use the same elements in other lists.
    let mut list = String::new();
    package.walk(path, |node| {
        match (&*list, node) {
            (_, Node::Open(name @ ("numFmts" | "fonts" | "fills" | "cellXfs"), _)) => {
                name.clone_into(&mut list);
            }
            (open, Node::Close(name)) if open == name => list.clear(),
            ("numFmts", Node::Open("numFmt", tag)) => {
                let id = tag.get("numFmtId").ok_or_else(|| broken(&path))?;
                formats.define(id, &tag.text("formatCode"), budget)?;
            }
            ("fonts", Node::Open("strike", tag)) => next.is_struck = !tag.is_off("val"),
            ("fonts", Node::Open("color", tag)) => next.ink = style::ink(&colour(tag)),
            ("fonts", Node::Close("font")) => budget.push(&mut fonts, take(&mut next))?,
            ("fills", Node::Open("patternFill", tag)) => {
                next.fill = style::fill(&tag.text("patternType"));
            }
            ("fills", Node::Open(name @ ("fgColor" | "color"), tag))
                if next.fill != 0 || name == "color" =>
            {
                next.fill = style::fill(&colour(tag));
            }
            ("fills", Node::Close("fill")) => budget.push(&mut fills, take(&mut next).fill)?,
            ("cellXfs", Node::Open("xf", tag)) => {
                let [font, fill] = ["fontId", "fillId"].map(|id| tag.get(id).unwrap_or(0_usize));
                let format = Some(formats.get(tag.get("numFmtId").unwrap_or(0), budget)?);
                let fill = fills.get(fill).copied().unwrap_or_default();
                let font = fonts.get(font).cloned().unwrap_or_default();
                budget.push(&mut styles, Style { format, fill, ..font })?;
            }
            _ => {}
        }
        Ok(())
    })?;
    Ok(styles)
}

/// Names a colour for [`style::ink`] and [`style::fill`].
fn colour(tag: Tag<'_>) -> String {
    let rgb = tag.text("rgb");
    let tint = tag.get("tint").filter(|tint: &f64| tint.abs() > 0.001);
    let tint = tint.map(|tint| format!("{tint:.2}")).unwrap_or_default();
    let numbered = |kind| Some(format!("{kind} {} {tint}", tag.get::<u32>(kind)?));
    let opaque = rgb.get(rgb.len().saturating_sub(6)..).unwrap_or_default();
    numbered("theme").or_else(|| numbered("indexed")).unwrap_or_else(|| opaque.to_owned())
}

/// Reads the comments and text boxes of a sheet.
fn read_remarks(package: &mut Package<'_>, sheet: &str, grid: &mut Grid) -> Result<(), Fault> {
    let (mut rich, mut at, budget) = (RichText::default(), (0, 0), package.budget);
    for part in package.relations(sheet)?.values() {
        if !matches!(&*part.kind, "comments" | "drawing") || !package.has(&part.path) {
            continue;
        }
        package.walk(&part.path, |node| match node {
            Node::Open("comment", tag) => {
                at = position(&tag.text("ref")).unwrap_or_default();
                Ok(())
            }
            Node::Close("comment") => grid.comment(at, &rich.end().0, budget),
            Node::Close("txBody") => grid.margin(&rich.end().0, budget),
            _ => rich.visit(node),
        })?;
    }
    Ok(())
}

#[derive(Default)]
struct SheetReader {
    /// A row or cell without a stated position follows the previous row or cell.
    next_row: u32,
    at: Position,
    /// The text since the last opening tag.
    text: String,
    cell: Option<OpenCell>,
    /// The last position of each array formula and whether it is dirty, by its first column. Only
    /// the first cell of its range has the formula.
    arrays: BTreeMap<u32, (Position, bool)>,
}

#[derive(Default)]
struct OpenCell {
    value_type: String,
    style: usize,
    value: Option<String>,
    formula: Option<String>,
    is_dirty: bool,
    inline: RichText,
}

impl SheetReader {
    /// Returns whether the array formula that covers the current cell is dirty, if there is one.
    fn array(&mut self) -> Option<bool> {
        loop {
            let (&first, &(last, is_dirty)) = self.arrays.range(..=self.at.1).next_back()?;
            if self.at.0 <= last.0 {
                return (self.at.1 <= last.1).then_some(is_dirty);
            }
            self.arrays.remove(&first);
        }
    }

    fn visit(
        &mut self,
        node: Node<'_>,
        grid: &mut Grid,
        shared: &Shared,
        budget: &Budget,
    ) -> Result<(), Fault> {
        match node {
            Node::Open(..) => self.text.clear(),
            Node::Text(text) => append(&mut self.text, text)?,
            Node::Close(_) => {}
        }
        match (node, &mut self.cell) {
            (Node::Close("v"), Some(cell)) => cell.value = Some(take(&mut self.text)),
            (Node::Open("f", tag), Some(cell)) => {
                cell.is_dirty = tag.is_on("ca") || tag.is_on("aca");
                let last = tag.text("ref").split_once(':').and_then(|(_, last)| position(last));
                if let Some(last) = last.filter(|_| tag.text("t") != "shared") {
                    self.arrays.insert(self.at.1, (last, cell.is_dirty));
                }
            }
            (Node::Close("f"), Some(cell)) => cell.formula = Some(take(&mut self.text)),
            (Node::Close("c"), Some(cell)) => {
                cell.store(self.at, grid, shared, budget)?;
                (self.cell, self.at.1) = (None, self.at.1.saturating_add(1));
            }
            (_, Some(cell)) => cell.inline.visit(node)?,
            (Node::Open("c", tag), _) => {
                if let Some(name) = tag.get::<String>("r") {
                    self.at = position(&name).ok_or_else(|| broken(&shortened(&name)))?;
                }
                let (value_type, style) = (tag.text("t"), tag.get("s").unwrap_or(0));
                let array = self.array();
                let (formula, is_dirty) = (array.map(|_| String::new()), array == Some(true));
                self.cell =
                    Some(OpenCell { value_type, style, formula, is_dirty, ..OpenCell::default() });
            }
            (Node::Open("row", tag), _) => {
                let row = tag.get("r").map_or(self.next_row, |row: u32| row.saturating_sub(1));
                (self.next_row, self.at) = (row.saturating_add(1), (row, 0));
                if tag.is_hidden("hidden", "ht") {
                    budget.push(&mut grid.hidden_rows, row)?;
                }
            }
            (Node::Open("col", tag), _) if tag.is_hidden("hidden", "width") => {
                let ends = ["min", "max"].map(|end| tag.get::<u32>(end)?.checked_sub(1));
                if let [Some(min), Some(max)] = ends {
                    budget.push(&mut grid.hidden_columns, min..=max)?;
                }
            }
            (Node::Open("sheetCalcPr", tag), _) => grid.is_stale |= tag.is_on("fullCalcOnLoad"),
            (Node::Open("mergeCell", tag), _) => {
                if let Some((first, last)) = tag.text("ref").split_once(':')
                    && let Some((first, last)) = position(first).zip(position(last))
                {
                    budget.push(&mut grid.merges, Merge { first, last })?;
                }
            }
            (Node::Close(name), _) if name.ends_with("Header") || name.ends_with("Footer") => {
                grid.print_header(&take(&mut self.text), budget)?;
            }
            _ => {}
        }
        Ok(())
    }
}

impl OpenCell {
    fn store(
        &mut self,
        at: Position,
        grid: &mut Grid,
        shared: &Shared,
        budget: &Budget,
    ) -> Result<(), Fault> {
        let mut style = shared.styles.get(self.style).cloned().unwrap_or_default();
        let value = self.value.as_deref().unwrap_or_default();
        let (text, is_struck) = match (&*self.value_type, value.trim()) {
            (_, number) if number.is_empty() || !self.inline.text.is_empty() => self.inline.end(),
            ("s", index) => {
                let text = index.parse().ok().and_then(|index: usize| shared.texts.get(index));
                let (text, is_struck) = text.ok_or_else(|| broken(&"sharedStrings.xml"))?;
                (text.to_string(), *is_struck)
            }
            ("b", "0" | "false") => ("FALSE".to_owned(), false),
            ("b", _) => ("TRUE".to_owned(), false),
            ("" | "n", text) => {
                (text.parse().map_or_else(|_| text.into(), |n| grid.spell(n, &style)), false)
            }
            _ => (unescaped(value), false),
        };
        style.is_struck |= is_struck;
        if !matches!(&*self.value_type, "" | "n") {
            style.apply_to_text();
        }
        let Some(formula) = &self.formula else {
            return grid.put(at, (Kind::Value, &text), style, budget);
        };
        let has_result = !text.is_empty() || (self.value_type == "str" && self.value.is_some());
        grid.put_formula(at, (formula, has_result.then_some(&text), self.is_dirty), style, budget)
    }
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
