//! Loads a workbook in the XML format of Excel 2003, which many programs export as `.xls`.

use std::collections::HashMap;
use std::mem::take;
use std::ops::RangeInclusive;

use super::budget::{Budget, ITEM_COST, append};
use super::grid::{Grid, Kind, Merge};
use super::incomplete;
use super::style::{self, Formats, Style};
use super::xml::{self, Node, Tag};
use crate::fault::Fault;

#[derive(Default)]
struct Reader {
    sheets: Vec<Grid>,
    grid: Grid,
    formats: Formats,
    styles: HashMap<String, Style>,
    /// The style that is being defined, or the style of the current cell.
    style: Style,
    style_id: String,
    row_style: Option<Style>,
    /// Sorted by their columns.
    column_styles: Vec<(RangeInclusive<u32>, Style)>,
    is_from_1904: bool,
    at: (u32, u32),
    next: (u32, u32),
    /// The text of the current value, comment or setting.
    text: Option<String>,
    value_type: String,
    /// The formula of the current cell, until its result is found.
    formula: String,
    is_in_comment: bool,
}

pub(super) fn load(text: &str, budget: &Budget) -> Result<Vec<Grid>, Fault> {
    let mut reader = Reader::default();
    xml::walk(text.as_bytes(), budget, &incomplete, &mut |node| match node {
        Node::Open(name, tag) => reader.open(name, tag, budget),
        Node::Text(piece) => reader.text.as_mut().map_or(Ok(()), |text| append(text, piece)),
        Node::Close(name) => reader.close(name, budget),
    })?;
    if reader.sheets.is_empty() { Err(incomplete()) } else { Ok(reader.sheets) }
}

/// Returns the first and last index of a row, column or cell, and moves `next` past them.
fn extent(tag: Tag<'_>, span: &str, next: &mut u32) -> (u32, u32) {
    let first = tag.get("Index").map_or(*next, |index: u32| index.saturating_sub(1));
    let last = first.saturating_add(tag.get(span).unwrap_or(0));
    *next = last.saturating_add(1);
    (first, last)
}

impl Reader {
    fn named_style(&self, tag: Tag<'_>, attribute: &str) -> Option<Style> {
        self.styles.get(&tag.get::<String>(attribute)?).cloned()
    }

    fn open(&mut self, name: &str, tag: Tag<'_>, budget: &Budget) -> Result<(), Fault> {
        match name {
            _ if self.is_in_comment => {}
            "Date1904" => self.is_from_1904 = true,
            "Style" => {
                self.style_id = tag.text("ID");
                self.style = self.named_style(tag, "Parent").unwrap_or_default();
            }
            "Font" if self.text.is_none() => {
                self.style.ink = style::ink(&tag.text("Color"));
                self.style.is_struck = tag.is_on("StrikeThrough");
            }
            "S" => self.style.is_struck = true,
            "Interior" => self.style.fill = style::fill(&tag.text("Color")),
            "NumberFormat" => {
                self.style.format = Some(self.formats.parse(&tag.text("Format"), budget)?);
            }
            "Worksheet" => {
                (self.grid, self.next) = (Grid::new(tag.text("Name"), budget)?, (0, 0));
                self.grid.is_from_1904 = self.is_from_1904;
                self.column_styles.clear();
            }
            "Column" => {
                let (first, last) = extent(tag, "Span", &mut self.next.1);
                if tag.is_hidden("Hidden", "Width") {
                    budget.push(&mut self.grid.hidden_columns, first..=last)?;
                }
                if let Some(style) = self.named_style(tag, "StyleID") {
                    budget.push(&mut self.column_styles, (first..=last, style))?;
                }
            }
            "Row" => {
                (self.at.0, self.next.1) = (extent(tag, "Span", &mut self.next.0).0, 0);
                self.row_style = self.named_style(tag, "StyleID");
                if tag.is_hidden("Hidden", "Height") {
                    budget.push(&mut self.grid.hidden_rows, self.at.0)?;
                }
            }
            "Cell" => self.open_cell(tag, budget)?,
            "Data" | "Comment" | "Visible" => {
                (self.text, self.value_type) = (Some(String::new()), tag.text("Type"));
                self.is_in_comment = name == "Comment";
            }
            "Header" | "Footer" => self.grid.print_header(&tag.text("Data"), budget)?,
            _ => {}
        }
        Ok(())
    }

    fn open_cell(&mut self, tag: Tag<'_>, budget: &Budget) -> Result<(), Fault> {
        let (left, right) = extent(tag, "MergeAcross", &mut self.next.1);
        (self.at.1, self.formula) = (left, tag.text("Formula"));
        let column = self.column_styles.partition_point(|(range, _)| *range.end() < left);
        let column = self.column_styles.get(column).filter(|(range, _)| range.contains(&left));
        let inherited = self.row_style.as_ref().or(column.map(|(_, style)| style));
        let inherited = inherited.or(self.styles.get("Default")).cloned();
        self.style = self.named_style(tag, "StyleID").or(inherited).unwrap_or_default();
        let last = (self.at.0.saturating_add(tag.get("MergeDown").unwrap_or(0)), right);
        if last != self.at {
            budget.push(&mut self.grid.merges, Merge { first: self.at, last })?;
        }
        Ok(())
    }

    fn close(&mut self, name: &str, budget: &Budget) -> Result<(), Fault> {
        match name {
            "Comment" => {
                self.is_in_comment = false;
                self.grid.comment(self.at, &self.text.take().unwrap_or_default(), budget)?;
            }
            _ if self.is_in_comment => {}
            "Style" => {
                budget.spend(ITEM_COST + self.style_id.len())?;
                self.styles.insert(take(&mut self.style_id), take(&mut self.style));
            }
            "Data" => {
                let (text, style) = (self.value(), self.style.clone());
                if self.formula.is_empty() {
                    self.grid.put(self.at, (Kind::Value, &text), style, budget)?;
                } else if !text.is_empty() || self.value_type == "String" {
                    let formula = take(&mut self.formula);
                    self.grid.put_formula(
                        self.at,
                        (&formula, Some(&text), false),
                        style,
                        budget,
                    )?;
                }
            }
            "Cell" => {
                let formula = take(&mut self.formula);
                self.grid.put(
                    self.at,
                    (Kind::NoResult, &formula),
                    take(&mut self.style),
                    budget,
                )?;
            }
            "Visible" => {
                self.grid.is_hidden |= self.text.take().is_some_and(|text| text.contains("Hidden"));
            }
            "Worksheet" => self.sheets.push(take(&mut self.grid)),
            _ => {}
        }
        Ok(())
    }

    fn value(&mut self) -> String {
        let text = self.text.take().unwrap_or_default();
        match (&*self.value_type, text.trim()) {
            ("Number", number) => number.parse().map_or(text, |n| self.grid.spell(n, &self.style)),
            // A time without a date is stored on the day before the first day.
            ("DateTime", moment) => moment.trim_start_matches("1899-12-31T").replace('T', " "),
            ("Boolean", "0") => "FALSE".to_owned(),
            ("Boolean", "1") => "TRUE".to_owned(),
            _ => {
                self.style.apply_to_text();
                text
            }
        }
    }
}
