//! The parts of a cell's appearance that can carry a meaning.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::rc::Rc;

use super::budget::{Budget, FORMAT_COST};
use crate::fault::Fault;
use crate::workbook::Misleading;

/// A fingerprint of a colour, which is only compared with others. Black text and a white or absent
/// background are 0.
pub(crate) type Colour = u16;

#[derive(Clone, Debug, Default)]
pub(crate) struct Style {
    pub(crate) format: Option<Rc<NumberFormat>>,
    pub(crate) ink: Colour,
    pub(crate) fill: Colour,
    /// Whether any of the text is struck through.
    pub(crate) is_struck: bool,
}

impl Style {
    /// Adapts the style to a cell that stores text. A per cent format shows the text 5 as 5.
    pub(super) fn apply_to_text(&mut self) {
        self.format
            .take_if(|format| format.misleading.as_ref().is_some_and(|it| it.code.contains('%')));
    }

    /// Returns whether the number format shows a time, a unit or a scaled number.
    pub(super) fn is_special(&self) -> bool {
        self.format.as_ref().is_some_and(|it| it.time.is_some() || it.misleading.is_some())
    }
}

/// The effect of a number format.
#[derive(Debug)]
pub(crate) struct NumberFormat {
    pub(crate) misleading: Option<Rc<Misleading>>,
    pub(super) time: Option<Time>,
}

/// How a format shows a number of days.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Time {
    Moment,
    Duration,
}

/// The number formats of a workbook. Each is analysed once.
#[derive(Default)]
pub(super) struct Formats {
    by_code: HashMap<String, Rc<NumberFormat>>,
    by_id: HashMap<u16, Rc<NumberFormat>>,
}

impl Formats {
    /// Looks up a format by its code, or by the name that HTML and Excel 2003 XML give it.
    pub(super) fn parse(&mut self, code: &str, budget: &Budget) -> Result<Rc<NumberFormat>, Fault> {
        let code = match code {
            "General Number" | "Fixed" | "Standard" | "Scientific" | "Currency" => "General",
            "Percent" => "0.00%",
            "Euro Currency" => "€0.00",
            code if code.ends_with(" Date") || code.ends_with(" Time") => "yyyy-mm-dd",
            code => code,
        };
        if let Some(format) = self.by_code.get(code) {
            return Ok(Rc::clone(format));
        }
        budget.spend(FORMAT_COST * code.len())?;
        let misleading = Misleading::find(code).map(Rc::new);
        let format = Rc::new(NumberFormat { misleading, time: time(code) });
        self.by_code.insert(code.to_owned(), Rc::clone(&format));
        Ok(format)
    }

    pub(super) fn define(&mut self, id: u16, code: &str, budget: &Budget) -> Result<(), Fault> {
        // These built-in formats show the currency of the user's own computer.
        if !matches!(id, 5..=8 | 42 | 44) {
            let format = self.parse(code, budget)?;
            self.by_id.insert(id, format);
        }
        Ok(())
    }

    /// Looks up a format that the workbook defines, or that is built in.
    pub(super) fn get(&mut self, id: u16, budget: &Budget) -> Result<Rc<NumberFormat>, Fault> {
        let built_in = match id {
            9 => "0%",
            10 => "0.00%",
            14..=22 | 27..=36 | 45 | 47 | 50..=58 => "yyyy-mm-dd",
            46 => "[h]:mm:ss",
            _ => "General",
        };
        self.by_id.get(&id).cloned().map_or_else(|| self.parse(built_in, budget), Ok)
    }
}

fn time(code: &str) -> Option<Time> {
    let code = code.to_lowercase();
    let mut chars = code.chars();
    loop {
        match chars.next()? {
            ';' => return None,
            '"' => _ = chars.find(|c| *c == '"'),
            '\\' | '!' | '_' | '*' => _ = chars.next(),
            '[' => {
                let inner: String = chars.by_ref().take_while(|c| *c != ']').collect();
                if matches!(&*inner, "h" | "hh" | "m" | "mm" | "s" | "ss") {
                    return Some(Time::Duration);
                }
            }
            'y' | 'm' | 'd' | 'h' | 's' => return Some(Time::Moment),
            'a' if chars.as_str().starts_with("aa") => return Some(Time::Moment),
            _ => {}
        }
    }
}

/// Returns the fingerprint of a text colour, such as `#FF0000`, `theme 4` or `indexed 10`.
pub(super) fn ink(name: &str) -> Colour {
    let black = ["000000", "000", "black", "windowtext", "theme 1", "indexed 0", "indexed 8"];
    colour(name, &black)
}

/// Returns the fingerprint of a background colour.
pub(super) fn fill(name: &str) -> Colour {
    colour(name, &["ffffff", "fff", "white", "transparent", "theme 0", "indexed 1", "indexed 9"])
}

fn colour(name: &str, plain: &[&str]) -> Colour {
    const AUTOMATIC: [&str; 6] = ["", "auto", "none", "indexed 64", "indexed 65", "indexed 32767"];
    let name = name.trim().trim_start_matches('#').to_ascii_lowercase();
    if plain.contains(&&*name) || AUTOMATIC.contains(&&*name) {
        return 0;
    }
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    let [low, high, ..] = hasher.finish().to_le_bytes();
    u16::from_le_bytes([low, high]).max(1)
}
