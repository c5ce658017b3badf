//! Assigns the units that a file states to its columns, and converts their amounts.

use std::rc::Rc;

use crate::cells::{Mark, Record};
use crate::characters::{key, typed};
use crate::column::Holds;
use crate::fault::Problem;
use crate::numbers;
use crate::row::Head;
use crate::units::{Dimension, Unit};

/// The subjects with which a unit applies to the whole table, as in 金额单位：万元.
const GENERAL_SUBJECTS: &[&str] = &[
    "本表",
    "表中",
    "以上",
    "数据",
    "数值",
    "数量",
    "金额",
    "计量",
    "货币",
    "均",
    "的",
    "amounts",
    "figures",
    "quantities",
    "are",
];
/// The endings of a table's title.
const TITLES: &[&str] = &["名录", "行情", "表", "名单", "清单", "明细", "情况", "方案", "记录"];

/// The conversion from a stated unit to the unit of a column.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Scale {
    /// The number of places by which the decimal point moves to the right.
    pub(crate) shift: i32,
    pub(crate) from: String,
    pub(crate) to: &'static str,
}

impl Scale {
    /// Parses a unit. Returns `None` if the column does not accept it.
    pub(crate) fn parse(text: &str, holds: &Holds) -> Option<Rc<Self>> {
        Self::of(Unit::parse(text)?, text, holds)
    }

    fn of(unit: Unit, text: &str, holds: &Holds) -> Option<Rc<Self>> {
        let (shift, to) = unit.conversion(holds)?;
        let from = typed(text).trim_matches(['(', ')', '/', ' ']).to_owned();
        let english = holds.units().iter().find(|name| {
            from.is_ascii() && name.is_ascii() && Unit::parse(name) == Unit::parse(to)
        });
        Some(Rc::new(Self { shift, to: english.unwrap_or(&to), from }))
    }
}

/// The stated units, by column.
#[derive(Clone, Debug)]
pub(crate) struct Scales {
    /// The units in the columns' headings or in a row of units. They take precedence.
    pub(crate) own: Vec<Option<Rc<Scale>>>,
    /// The units that are declared for the whole table or for a whole row.
    declared: Vec<Option<Rc<Scale>>>,
}

impl Scales {
    pub(crate) fn new(columns: usize) -> Self {
        Self { own: vec![None; columns], declared: vec![None; columns] }
    }

    pub(crate) fn get(&self, column: usize) -> Option<&Rc<Scale>> {
        self.own[column].as_ref().or(self.declared[column].as_ref())
    }

    pub(crate) fn shift(&self, column: usize) -> i32 {
        self.get(column).map_or(0, |scale| scale.shift)
    }

    pub(crate) fn reads_like(&self, other: &Self) -> bool {
        (0..self.own.len()).all(|column| self.shift(column) == other.shift(column))
    }

    /// Returns each column of the file that can be in this unit, with its shift.
    pub(crate) fn shifts(head: &Head, unit: Unit) -> impl Iterator<Item = (usize, i32)> {
        head.amount_columns().filter_map(move |column| {
            let (shift, _) = unit.conversion(&head.columns[column].holds)?;
            let is_excluded = match unit.dimension {
                Dimension::Mass => is_electrical(head.heading(column)),
                Dimension::Money => unit.per.is_some() && !head.columns[column].is_price(),
                // The % of a title belongs to a share such as moisture, and not to a carbon content.
                Dimension::PerCent => shift != unit.exponent,
                _ => false,
            };
            (!is_excluded).then_some((column, shift))
        })
    }

    /// Returns whether any column would be read differently in this unit.
    pub(crate) fn differs(&self, head: &Head, unit: Unit) -> bool {
        Self::shifts(head, unit).any(|(column, shift)| shift != self.shift(column))
    }

    /// Applies a unit that is declared for a subject. Returns `false` if it is unclear which
    /// columns are meant. Fails if the unit contradicts another unit, or cannot be applied safely.
    pub(crate) fn declare(
        &mut self,
        head: &Head,
        unit: Unit,
        text: &str,
        subject: &str,
    ) -> Result<bool, Problem> {
        let mut columns: Vec<(usize, i32)> = Self::shifts(head, unit).collect();
        if columns.is_empty() {
            let is_plain = unit.exponent == 0
                && !matches!(unit.dimension, Dimension::Inexact | Dimension::Carbon);
            let is_energy = matches!(
                unit.dimension,
                Dimension::Power | Dimension::Electricity | Dimension::Heat
            );
            let is_unaffected = |column: usize| {
                self.get(column).is_some()
                    || (is_energy && !matches!(head.columns[column].holds, Holds::Figure(_)))
            };
            return Ok(is_plain || head.amount_columns().all(is_unaffected));
        }
        let is_named = |column: usize| names(subject, head.heading(column));
        let has_named = columns.iter().any(|(column, _)| is_named(*column));
        let rest =
            GENERAL_SUBJECTS.iter().fold(subject.to_owned(), |rest, word| rest.replace(word, ""));
        if has_named {
            columns.retain(|(column, _)| is_named(*column));
        } else if !rest.is_empty() && !TITLES.iter().any(|ending| subject.ends_with(ending)) {
            return Ok(!self.differs(head, unit));
        }
        let is_overruled = |(column, shift): &(usize, i32)| {
            self.own[*column].as_ref().is_some_and(|own| own.shift != *shift)
        };
        if columns.iter().all(is_overruled) {
            return if unit.exponent == 0 { Ok(false) } else { Err(Problem::Unit) };
        }
        let is_shared = columns.len() > 1;
        for (column, shift) in columns.into_iter().filter(|(column, _)| self.own[*column].is_none())
        {
            let definition = &head.columns[column];
            // Under 单位：万元, a price is usually still in yuan per tonne.
            let is_ambiguous = (definition.is_price() && unit.per.is_none() && !has_named)
                || (is_shared && (unit.dimension == Dimension::Bare || definition.is_mixed()));
            let is_contradicted =
                self.declared[column].as_ref().is_some_and(|of| of.shift != shift);
            if is_contradicted || (shift != 0 && (is_ambiguous || !head.converts())) {
                return Err(Problem::Unit);
            }
            self.declared[column] = Scale::of(unit, text, &definition.holds);
        }
        Ok(true)
    }
}

/// Returns whether the subject of a declared unit is the column with this heading.
pub(crate) fn names(subject: &str, heading: &str) -> bool {
    !subject.is_empty() && key(heading).contains(subject)
}

/// Returns whether the heading of a column for electricity or products names only electricity.
fn is_electrical(heading: &str) -> bool {
    (heading.contains("电量") || heading.contains("装机")) && !heading.contains('产')
}

impl Head {
    /// Appends a cell's amount in the unit of its column, and returns the scale that was applied.
    /// Returns `None` and appends nothing if neither the cell nor its column needs a conversion.
    pub(crate) fn convert(
        &self,
        record: &Record,
        column: usize,
        scales: &Scales,
        to: &mut String,
    ) -> Result<Option<Rc<Scale>>, Problem> {
        let (place, holds) = (self.header.places[column], &self.columns[column].holds);
        let (cell, shift) = (record.cell(place), scales.shift(column));
        let format = record.marks(place).find_map(|mark| match mark {
            Mark::Format(format) => Some(format),
            _ => None,
        });
        if shift == 0 && format.is_none() && cell.bytes().all(|byte| matches!(byte, b','..=b'9')) {
            return Ok(None);
        }
        let text = typed(cell);
        let end = text.find(|c: char| !c.is_ascii_digit() && !"-,.".contains(c));
        let (number, suffix) = text.split_at(end.unwrap_or(text.len()));
        let (mut scale, mut shown) = (scales.get(column).filter(|_| shift != 0).cloned(), 0);
        if !suffix.is_empty() {
            scale = Scale::parse(suffix, holds).filter(|_| self.converts());
        } else if let Some(format) = format.filter(|format| shift != 0 || format.applies_to(holds))
        {
            let code = format.code.replace("#,##", "").replace("General", "0");
            let unit = code.trim_start_matches(['0', '#', '.']).trim_end_matches(['_', ' ']);
            // A spreadsheet stores 8.5% as 0.085. Any other format must repeat the column's unit.
            shown = if unit == "%" { 2 } else { 0 };
            let stated = Scale::parse(&unit.replace(['"', '\\'], ""), holds);
            let stated =
                stated.filter(|of| !unit.contains(',') && (unit == "%" || of.shift == shift));
            scale = Some(stated.ok_or_else(|| Problem::NumberFormat(format.code.clone()))?);
        }
        let mut plain = String::new();
        if let Some(scale) = scale {
            numbers::figure(number, self.commas, &mut plain)?;
            if let Some(amount) = numbers::shifted(&plain, scale.shift + shown) {
                to.push_str(&amount);
                return Ok(Some(scale));
            }
        }
        // A caller might accept a spelling such as +5, and would then read it unconverted.
        match shift != 0 && text.contains(|c: char| c.is_ascii_digit()) {
            true => Err(Problem::Value { remedy: "write only the number in this cell".to_owned() }),
            false => Ok(None),
        }
    }
}
