//! Loads a web page, which many programs export as `.xls`.
//!
//! As in a spreadsheet, the page becomes one sheet. Its tables follow each other, and each
//! paragraph outside them is a row with one cell.

use std::borrow::Cow;
use std::mem::take;

use html5gum::{DefaultEmitter, IoReader, StartTag, Token, Tokenizer};

use super::budget::{Budget, append};
use super::css::{Look, StyleSheet};
use super::grid::{Grid, Kind, MAX_COLUMNS, Merge, too_wide};
use super::incomplete;
use super::style::{self, Style};
use crate::fault::Fault;

/// Maximum number of open elements.
const MAX_DEPTH: usize = 256;
/// Elements that have no end tag, or whose end tag is often omitted.
const UNCLOSED: [&str; 9] = ["br", "col", "hr", "img", "input", "link", "meta", "li", "option"];
/// Elements that begin a new line.
const BLOCKS: [&str; 11] = ["br", "p", "div", "li", "caption", "h1", "h2", "h3", "h4", "h5", "h6"];

/// The use of an element's text.
#[derive(Clone, Copy, Default, PartialEq)]
enum Role {
    #[default]
    Content,
    StyleSheet,
    Comment,
    Invisible,
}

#[derive(Clone, Default)]
struct Element {
    name: String,
    look: Look,
    role: Role,
}

#[derive(Default)]
struct Reader {
    grid: Grid,
    styles: StyleSheet,
    open: Vec<Element>,
    row: u32,
    is_in_row: bool,
    next_column: u32,
    /// For each column, the first row that no earlier cell spans.
    free_rows: Vec<u32>,
    /// The number of merged ranges in the tables that have ended.
    ended_merges: usize,
    /// The depth of tables inside a cell of data. Their text belongs to that cell.
    inner_tables: usize,
    /// The column of the open cell.
    column: Option<u32>,
    /// The content of the open cell or paragraph.
    text: String,
    look: Look,
    /// The exact value, which Excel stores beside the rounded text.
    number: Option<f64>,
    formula: String,
    /// Whether the cell has `x:str`, with which an empty text is the result of its formula.
    may_be_empty: bool,
    /// The text of the open style sheet or comment.
    aside: String,
}

pub(super) fn load(page: &str, budget: &Budget) -> Result<Vec<Grid>, Fault> {
    let mut reader = Reader { grid: Grid::new("Sheet1".to_owned(), budget)?, ..Reader::default() };
    let (mut emitter, mut has_table) = (DefaultEmitter::default(), false);
    emitter.naively_switch_states(true);
    for token in Tokenizer::new_with_emitter(IoReader::new(budget.meter(page.as_bytes())), emitter)
    {
        match token.map_err(|_| incomplete())? {
            Token::StartTag(tag) => reader.start(&tag, budget)?,
            Token::EndTag(tag) => {
                has_table |= tag.name.as_slice() == b"table";
                reader.end(&String::from_utf8_lossy(&tag.name), budget)?;
            }
            Token::String(text) => reader.write(&String::from_utf8_lossy(&text))?,
            Token::Error(_) => continue,
            _ => {}
        }
        budget.end_token();
    }
    // A download that was cut off would otherwise lose rows or digits unnoticed.
    if !has_table || reader.open.iter().any(|element| element.name == "table") {
        return Err(incomplete());
    }
    reader.end_row(budget)?;
    Ok(vec![reader.grid])
}

fn attribute<'t>(tag: &'t StartTag<()>, name: &str) -> Option<Cow<'t, str>> {
    tag.attributes.get(name.as_bytes()).map(|value| String::from_utf8_lossy(value))
}

fn span(tag: &StartTag<()>, name: &str) -> u32 {
    attribute(tag, name).and_then(|span| span.trim().parse().ok()).unwrap_or(1).max(1)
}

impl Reader {
    fn start(&mut self, tag: &StartTag<()>, budget: &Budget) -> Result<(), Fault> {
        let name = &*String::from_utf8_lossy(&tag.name);
        // A new cell, row or paragraph ends the previous one.
        let ended: &[&str] = match name {
            "td" | "th" => &["td", "th"],
            "tr" => &["td", "th", "tr"],
            "p" => &["p"],
            _ => &[],
        };
        ended.iter().for_each(|name| self.pop(name));
        let element = self.element(name, tag, budget)?;
        let follows_value = self.grid.cells.last().is_some_and(|cell| cell.at.0 == self.row);
        match name {
            "table" if self.column.is_some() && follows_value => self.inner_tables += 1,
            "td" | "th" | "tr" | "col" if self.inner_tables > 0 => self.write(" ")?,
            "table" => self.end_table(budget)?,
            "tr" => {
                self.end_row(budget)?;
                self.is_in_row = true;
                if element.look.is_hidden {
                    budget.push(&mut self.grid.hidden_rows, self.row)?;
                }
            }
            "td" | "th" => self.start_cell(tag, &element.look, budget)?,
            "col" => {
                let first = self.next_column;
                self.next_column = first.saturating_add(span(tag, "span"));
                if element.look.is_hidden {
                    let last = self.next_column - 1;
                    budget.push(&mut self.grid.hidden_columns, first..=last)?;
                }
            }
            "input" if attribute(tag, "type").is_none_or(|kind| kind == "text") => {
                self.write(&attribute(tag, "value").unwrap_or_default())?;
            }
            // 10<sup>4</sup> must not become 104, but m<sup>3</sup> is m3.
            "sup" if self.text.ends_with(|c: char| c.is_ascii_digit()) => self.write("^")?,
            _ if BLOCKS.contains(&name) => self.break_line(budget)?,
            _ => {}
        }
        if !UNCLOSED.contains(&name) && !tag.self_closing {
            self.open.push(element);
        }
        if self.open.len() > MAX_DEPTH { Err(incomplete()) } else { Ok(()) }
    }

    fn element(
        &mut self,
        name: &str,
        tag: &StartTag<()>,
        budget: &Budget,
    ) -> Result<Element, Fault> {
        let parent = self.open.last().map(|parent| (parent.look.clone(), parent.role));
        let (mut look, role) = parent.unwrap_or_default();
        let text = |name| attribute(tag, name).unwrap_or_default();
        let classes = text("class").to_ascii_lowercase();
        let mut apply =
            |selector: &str| self.styles.rules.get(selector).map(|rule| look.apply(rule));
        apply(name);
        for class in classes.split_whitespace() {
            apply(&format!(".{class}"));
            apply(&format!("{name:.16}.{class}"));
        }
        apply(&format!("#{}", text("id").to_ascii_lowercase()));
        look.apply(&Look {
            format: None,
            ink: attribute(tag, "color").map(|colour| style::ink(&colour)),
            fill: attribute(tag, "bgcolor").map(|colour| style::fill(&colour)),
            is_struck: matches!(name, "s" | "strike" | "del"),
            is_hidden: attribute(tag, "hidden").is_some(),
        });
        look.apply(&self.styles.parse(&text("style"), budget)?);
        let role = match (name, &*classes) {
            ("style", _) => Role::StyleSheet,
            ("script" | "title" | "xml" | "rt", _) | (_, "msocomanch" | "msocomanchor") => {
                Role::Invisible
            }
            ("comment", _) | (_, "msocomtxt") => Role::Comment,
            _ => role,
        };
        Ok(Element { name: name.to_owned(), look, role })
    }

    /// Closes an element and all elements in it. Only `</table>` reaches beyond the current table.
    fn pop(&mut self, name: &str) {
        let found = self.open.iter().rposition(|open| open.name == name || open.name == "table");
        if let Some(depth) = found.filter(|depth| self.open[*depth].name == name) {
            self.open.truncate(depth);
        }
    }

    fn role(&self) -> Role {
        self.open.last().map_or(Role::Content, |element| element.role)
    }

    fn end(&mut self, name: &str, budget: &Budget) -> Result<(), Fault> {
        let role = self.role();
        self.pop(name);
        if role == Role::StyleSheet {
            self.styles.add(&take(&mut self.aside), &mut self.grid, budget)?;
        } else if role == Role::Comment && self.role() != role {
            let text = take(&mut self.aside);
            match self.column {
                Some(column) => self.grid.comment((self.row, column), &text, budget)?,
                None => self.grid.margin(&text, budget)?,
            }
        }
        match name {
            "table" if self.inner_tables > 0 => self.inner_tables -= 1,
            _ if self.inner_tables > 0 => {}
            "table" => self.end_table(budget)?,
            "tr" => self.end_row(budget)?,
            "td" | "th" => self.end_cell(budget)?,
            _ if BLOCKS.contains(&name) => self.break_line(budget)?,
            _ => {}
        }
        Ok(())
    }

    fn write(&mut self, text: &str) -> Result<(), Fault> {
        match self.role() {
            Role::Invisible => Ok(()),
            Role::StyleSheet | Role::Comment => append(&mut self.aside, text),
            Role::Content => {
                if let Some(element) = self.open.last().filter(|_| !text.trim().is_empty()) {
                    self.look.apply(&element.look);
                }
                append(&mut self.text, text)
            }
        }
    }

    fn break_line(&mut self, budget: &Budget) -> Result<(), Fault> {
        if self.is_in_row { self.write(" ") } else { self.end_row(budget) }
    }

    fn start_cell(
        &mut self,
        tag: &StartTag<()>,
        look: &Look,
        budget: &Budget,
    ) -> Result<(), Fault> {
        if self.is_in_row {
            self.end_cell(budget)?
        } else {
            self.end_row(budget)?
        }
        let (row, mut left) = (self.row, self.next_column);
        while self.free_rows.get(left as usize).is_some_and(|free| *free > row) {
            left += 1;
        }
        let right = left.saturating_add(span(tag, "colspan"));
        let below = row.saturating_add(span(tag, "rowspan"));
        if right > MAX_COLUMNS {
            return Err(too_wide(row));
        }
        // Passing over columns takes time even if the row stays empty.
        budget.spend(size_of::<u32>() * (right - self.next_column) as usize)?;
        self.free_rows.resize(self.free_rows.len().max(right as usize), 0);
        self.free_rows[left as usize..right as usize].fill(below);
        let (first, last) = ((row, left), (below - 1, right - 1));
        if first != last {
            budget.push(&mut self.grid.merges, Merge { first, last })?;
        }
        if look.is_hidden && self.grid.hidden_rows.last() != Some(&row) {
            budget.push(&mut self.grid.hidden_columns, left..=last.1)?;
        }
        (self.column, self.next_column, self.is_in_row) = (Some(left), right, true);
        self.look = look.clone();
        self.number = attribute(tag, "x:num").and_then(|number| number.parse().ok());
        self.formula = attribute(tag, "x:fmla").unwrap_or_default().into_owned();
        self.may_be_empty = attribute(tag, "x:str").is_some();
        Ok(())
    }

    /// Stores the open cell or paragraph.
    fn end_cell(&mut self, budget: &Budget) -> Result<(), Fault> {
        let text = take(&mut self.text).replace('\u{a0}', " ");
        let mut text = text.split_ascii_whitespace().collect::<Vec<_>>().join(" ");
        let Look { format, ink, fill, is_struck, .. } = take(&mut self.look);
        let mut style = Style { format, ink: ink.unwrap_or(0), fill: fill.unwrap_or(0), is_struck };
        let is_number = text.replace(',', "").parse::<f64>().is_ok();
        match self.number.take() {
            Some(number) if is_number || text.chars().all(|c| c == '#') || style.is_special() => {
                text = self.grid.spell(number, &style);
            }
            // A text such as 12% already shows its format.
            _ if !is_number => style.format = None,
            _ => {}
        }
        let column = match self.column.take() {
            Some(column) => column,
            None if text.is_empty() => return Ok(()),
            // A browser shows text between cells above the table.
            None if self.is_in_row => return self.grid.margin(&text, budget),
            None => 0,
        };
        self.is_in_row = true;
        let formula = take(&mut self.formula);
        if formula.is_empty() {
            return self.grid.put((self.row, column), (Kind::Value, &text), style, budget);
        }
        let result = (!text.is_empty() || self.may_be_empty).then_some(&*text);
        self.grid.put_formula((self.row, column), (&formula, result, false), style, budget)
    }

    fn end_row(&mut self, budget: &Budget) -> Result<(), Fault> {
        self.end_cell(budget)?;
        self.row += u32::from(take(&mut self.is_in_row));
        self.next_column = 0;
        Ok(())
    }

    /// Ends the rows so far. No cell spans beyond its table.
    fn end_table(&mut self, budget: &Budget) -> Result<(), Fault> {
        self.end_row(budget)?;
        for merge in &mut self.grid.merges[self.ended_merges..] {
            merge.last.0 = merge.last.0.min(self.row.saturating_sub(1));
        }
        self.ended_merges = self.grid.merges.len();
        self.free_rows.clear();
        Ok(())
    }
}
