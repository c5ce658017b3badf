//! Compares the number that a cell shows through its number format with the number that it stores.
//!
//! The format `0"万吨"` shows the stored number 13 as 13万吨, which is 130,000 t. The format
//! `0!.0,"万吨"` shows the stored number 130000 as 13.0万吨, which is the same quantity.

use crate::characters::{half_width, key};
use crate::column::Holds;

/// Words for powers of ten, with their exponents.
const POWERS: [(&str, i32); 14] = [
    ("", 0),
    ("百", 2),
    ("千", 3),
    ("仟", 3),
    ("k", 3),
    ("thousand", 3),
    ("万", 4),
    ("萬", 4),
    ("百万", 6),
    ("m", 6),
    ("million", 6),
    ("千万", 7),
    ("亿", 8),
    ("億", 8),
];
/// Spellings of the columns' own units that number formats use, but headings do not.
const MORE_YUAN: [&str; 4] = ["人民币", "元整", "cn", "元/t"];
const MORE_TONNES: [&str; 4] = ["吨二氧化碳当量", "吨co2", "吨co2e", "tonnes"];

/// The effect of one section of a format. Semicolons separate the sections.
#[derive(Debug, Default)]
struct Section {
    /// The text that is shown with the digits.
    text: String,
    /// The stored number is the shown number times ten to this power.
    exponent: i32,
    has_digits: bool,
    /// Commas since the last digit. Each divides by 1,000 unless another digit follows.
    commas: i32,
    /// Whether a point was inserted as text, which makes the next digits look like decimals.
    has_false_point: bool,
}

impl Section {
    fn push_text(&mut self, c: char) {
        match half_width(c) {
            '.' if self.has_digits => self.has_false_point = true,
            ' ' | '(' | ')' | '-' | '+' | '¥' | '￥' => {}
            c => self.text.push(c),
        }
    }

    fn push_digit(&mut self) {
        (self.has_digits, self.commas) = (true, 0);
        self.exponent += i32::from(self.has_false_point);
    }

    /// Returns whether the section shows the stored number, in one of these units or in no unit.
    fn is_faithful<'u>(&self, units: impl Iterator<Item = &'u &'u str> + Clone) -> bool {
        let (text, exponent) = (key(&self.text), self.exponent + 3 * self.commas);
        let powers = POWERS.iter().filter(|(_, power)| *power == exponent);
        let mut rests = powers.filter_map(|(word, _)| text.strip_prefix(word));
        !self.has_digits
            || rests.any(|rest| rest.is_empty() || units.clone().any(|unit| key(unit) == rest))
    }
}

/// For each type of amount, whether a format shows another amount than the cell stores.
#[derive(Debug)]
pub(crate) struct Misleading {
    /// The format as a spreadsheet's dialog shows it.
    pub(crate) code: String,
    tonnes: bool,
    grams: bool,
    yuan: bool,
    figures: bool,
}

impl Misleading {
    /// Analyses a format. Returns `None` if it is harmless in every column, as most formats are.
    pub(crate) fn find(code: &str) -> Option<Self> {
        let sections = sections(code);
        let misleads = |holds: Holds, more: &[&str]| {
            !sections.iter().all(|section| section.is_faithful(holds.units().iter().chain(more)))
        };
        let tonnes = misleads(Holds::Tonnes, &MORE_TONNES);
        let (grams, yuan) = (misleads(Holds::Grams, &[]), misleads(Holds::Yuan, &MORE_YUAN));
        // A figure's unit depends on its column, so a format that shows any unit is refused.
        let figures = misleads(Holds::Figure(&[]), &[]);
        let found = Self { code: code.to_owned(), tonnes, grams, yuan, figures };
        (tonnes || grams || yuan || figures).then_some(found)
    }

    pub(crate) fn applies_to(&self, holds: &Holds) -> bool {
        match holds {
            Holds::Tonnes => self.tonnes,
            Holds::Grams => self.grams,
            Holds::Yuan => self.yuan,
            Holds::Figure(units) if units.contains(&"吨") => self.tonnes,
            Holds::Figure(_) => self.figures,
            _ => false,
        }
    }
}

fn sections(code: &str) -> Vec<Section> {
    let code = code.to_lowercase().replace("general", "0").replace("g/通用格式", "0");
    let (mut sections, mut section, mut chars) = (Vec::new(), Section::default(), code.chars());
    while let Some(c) = chars.next() {
        match c {
            ';' => sections.push(std::mem::take(&mut section)),
            '"' => chars.by_ref().take_while(|c| *c != '"').for_each(|c| section.push_text(c)),
            // Chinese editions of Excel write `!` where other editions write a backslash.
            '\\' | '!' => chars.next().into_iter().for_each(|c| section.push_text(c)),
            // The next character only sets the width of a gap, or fills the cell.
            '_' | '*' => _ = chars.next(),
            '[' => {
                // Brackets contain a colour, a condition, or a currency such as `[$€-407]`.
                let inner: String = chars.by_ref().take_while(|c| *c != ']').collect();
                let currency = inner.strip_prefix('$').unwrap_or_default().chars();
                currency.take_while(|c| *c != '-').for_each(|c| section.push_text(c));
            }
            '0' | '#' | '?' | '@' => section.push_digit(),
            ',' => section.commas += i32::from(section.has_digits),
            // A comma directly before the decimal point also divides, as in `0,.0`.
            '.' => section.exponent += 3 * std::mem::take(&mut section.commas),
            'e' if chars.as_str().starts_with(['+', '-']) => {}
            c => section.push_text(c),
        }
    }
    sections.push(section);
    sections
}

#[cfg(test)]
mod tests {
    use super::*;

    fn misleads(code: &str, holds: &Holds) -> bool {
        Misleading::find(code).is_some_and(|format| format.applies_to(holds))
    }

    #[test]
    fn formats_that_show_the_stored_amount_are_harmless() {
        let tonnes = [
            "General",
            "@",
            "#,##0",
            "0.00E+00",
            "0\"吨\"",
            "#,##0\\ \"tCO2e\"",
            "0!.0,\"万吨\"",
            "0\\.0000\"万\"",
            "#,##0,\"kt\"",
            "0.0,,\"百万吨\"",
            "[>=10000]0\".\"0,\"万\";0",
        ];
        for code in tonnes {
            assert!(!misleads(code, &Holds::Tonnes), "{code}");
        }
        let yuan = [
            "\"¥\"#,##0.00;[Red]\\-\"¥\"#,##0.00",
            "_ [$￥-804]* #,##0.00_ ;_ [$￥-804]* \\-#,##0.00_ ;_ * \"-\"??_ ;_ @_ ",
            "0.00\"元/吨\"",
            "0.00_);\\(0.00\\)",
            "[DBNum2][$-804]General\"元整\"",
        ];
        for code in yuan {
            assert!(!misleads(code, &Holds::Yuan), "{code}");
        }
    }

    #[test]
    fn formats_that_show_another_amount_mislead() {
        let tonnes = [
            "0\"万吨\"",
            "0\\万\\吨",
            "0万",
            "@\"万吨\"",
            "General\"万吨\"",
            "0\" kt\"",
            "0\"kg\"",
            "#,##0,",
            "0,.0",
            "0!.0,",
            "0,\"万吨\"",
            "0%",
            "0\"000\"",
            "0\"元\"",
            "0;0\"万\"",
        ];
        for code in tonnes {
            assert!(misleads(code, &Holds::Tonnes), "{code}");
        }
        for code in ["0.00\"万元\"", "[$€-407]0.00", "\\$0.00", "0\"分\"", "0.00%"] {
            assert!(misleads(code, &Holds::Yuan), "{code}");
        }
        assert!(misleads("0\"吨\"", &Holds::Grams) && !misleads("0\"万吨\"", &Holds::Name));
    }
}
