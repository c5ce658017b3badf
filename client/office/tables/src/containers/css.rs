//! Reads the style rules of a web page that mark a cell or change the number that it shows.

use std::collections::HashMap;
use std::rc::Rc;

use super::budget::{Budget, ITEM_COST};
use super::grid::Grid;
use super::style::{self, Colour, Formats, NumberFormat};
use crate::fault::Fault;

/// The properties that a rule or an element sets.
#[derive(Clone, Default)]
pub(super) struct Look {
    pub(super) format: Option<Rc<NumberFormat>>,
    pub(super) ink: Option<Colour>,
    pub(super) fill: Option<Colour>,
    pub(super) is_struck: bool,
    pub(super) is_hidden: bool,
}

impl Look {
    pub(super) fn apply(&mut self, other: &Self) {
        self.format = other.format.clone().or(self.format.take());
        self.ink = other.ink.or(self.ink);
        self.fill = other.fill.or(self.fill);
        self.is_struck |= other.is_struck;
        self.is_hidden |= other.is_hidden;
    }
}

#[derive(Default)]
pub(super) struct StyleSheet {
    /// The rules by their selectors, such as `td`, `.xl65` or `tr.void`.
    pub(super) rules: HashMap<String, Look>,
    formats: Formats,
}

impl StyleSheet {
    /// Adds the rules of a `<style>` element, and stores its print headers in `grid`.
    pub(super) fn add(&mut self, css: &str, grid: &mut Grid, budget: &Budget) -> Result<(), Fault> {
        let pieces = css.split("/*").map(|piece| piece.split_once("*/").map_or(piece, |it| it.1));
        let css = pieces.collect::<String>().replace("<!--", "");
        for (selectors, body) in css.split('}').filter_map(|rule| rule.split_once('{')) {
            let look = self.parse(body, budget)?;
            for selector in selectors.split(',') {
                // Cells inherit from their rows, so `.void td` has the effect of `.void`.
                let words = selector.rsplit([' ', '>', '\n', '\r', '\t']);
                let mut words = words.filter(|word| !word.is_empty());
                let word = words.clone().find(|word| word.contains(['.', '#', ':']));
                let word = word.or(words.next()).unwrap_or_default().to_ascii_lowercase();
                budget.spend(ITEM_COST + word.len())?;
                self.rules.entry(word).or_default().apply(&look);
            }
            for (name, value) in declarations(body) {
                if matches!(&*name, "mso-header-data" | "mso-footer-data") {
                    grid.print_header(&value, budget)?;
                }
            }
        }
        Ok(())
    }

    /// Parses the body of a rule, or a `style` attribute.
    pub(super) fn parse(&mut self, body: &str, budget: &Budget) -> Result<Look, Fault> {
        let mut look = Look::default();
        for (name, value) in declarations(body) {
            let has = |word| value.to_ascii_lowercase().contains(word);
            match &*name {
                "mso-number-format" | "vnd.ms-excel.numberformat" => {
                    look.format = Some(self.formats.parse(&value, budget)?);
                }
                "color" => look.ink = Some(style::ink(&value)),
                "background" | "background-color" => look.fill = Some(style::fill(&value)),
                "text-decoration" | "text-decoration-line" => look.is_struck |= has("line-through"),
                "text-line-through" => look.is_struck |= !has("none"),
                "display" => look.is_hidden |= has("none"),
                "visibility" => look.is_hidden |= has("hidden") || has("collapse"),
                _ => {}
            }
        }
        Ok(look)
    }
}

/// Yields each property's name in lower case, and its value without quotes and escapes.
fn declarations(mut rest: &str) -> impl Iterator<Item = (String, String)> {
    std::iter::from_fn(move || {
        let (name, after) = rest.split_once(':')?;
        let (mut value, mut quote, mut chars) = (String::new(), None, after.chars());
        while let Some(c) = chars.next() {
            match c {
                ';' if quote.is_none() => break,
                '"' | '\'' if quote.is_none() => quote = Some(c),
                c if quote == Some(c) => quote = None,
                '\\' => {
                    // Excel writes exactly four digits, as in `\0022`.
                    let digits = chars.as_str().get(..4);
                    let code = digits.and_then(|digits| u32::from_str_radix(digits, 16).ok());
                    let last = chars.nth(if code.is_some() { 3 } else { 0 });
                    value.extend(code.map_or(last, char::from_u32));
                }
                c => value.push(c),
            }
        }
        rest = chars.as_str();
        Some((name.rsplit(';').next()?.trim().to_ascii_lowercase(), value.trim().to_owned()))
    })
}
