//! One item of one month. It is a line of the detailed file, or one cell of a line that has a
//! column for each month.

use std::collections::BTreeMap;

use registry_tables::{Fault, Holds, Place, Problem, Row};
use registry_wording::text;
use rust_decimal::Decimal;

use super::ITEMS;
use super::file::{COLUMNS, comparable};
use super::measured::{CARBON_AS_RECEIVED, DRY_CARBON, MEASURED, number, unusable};

/// The items that cannot have a measured value.
const UNMEASURED: [&str; 5] = ["electricity", "heat", "hours", "output", "emissions"];

/// The cells that describe an item, each with its place in the file.
pub(super) struct Entry {
    line: u64,
    cells: BTreeMap<&'static str, (String, Box<Place>)>,
    /// Whether a later line has given one of this item's measured values.
    has_measured_line: bool,
}

/// Returns the item that a name such as 燃煤 or 燃煤消耗量 stands for.
fn item_named(name: &str) -> Option<&'static str> {
    let name = comparable(name.trim_end_matches("消耗量"));
    let mut items = ITEMS.iter();
    let found =
        items.find(|(item, also)| also.iter().chain([item]).any(|it| comparable(it) == name));
    found.map(|(item, _)| *item)
}

impl Entry {
    /// Copies a row. Its amount is taken from the column `amount`.
    pub(super) fn of(row: &Row<'_>, month: &str, amount: &str) -> Self {
        let cells = COLUMNS.iter().map(|column| {
            let source = if column.name == "amount" { amount } else { column.name };
            let text = match column.name {
                "month" => month,
                "item" => item_named(row.text(source)).unwrap_or_else(|| row.text(source)),
                "exemption" => row.stated(source),
                _ => row.text(source),
            };
            (column.name, (text.to_owned(), row.refuse(source, "").place))
        });
        Self { line: row.line(), cells: cells.collect(), has_measured_line: false }
    }

    pub(super) fn line(&self) -> u64 {
        self.line
    }

    pub(super) fn text(&self, column: &str) -> &str {
        &self.cells[column].0
    }

    /// Returns whether the cell itself has a per cent sign.
    pub(super) fn is_per_cent(&self, column: &str) -> bool {
        self.cells[column].1.found.as_ref().is_some_and(|cell| cell.contains(['%', '％']))
    }

    pub(super) fn heading(&self, column: &str) -> &str {
        &self.cells[column].1.heading
    }

    pub(super) fn fault(&self, column: &str, problem: Problem) -> Fault {
        Fault { problem, place: self.cells[column].1.clone() }
    }

    pub(super) fn refuse(&self, column: &str, remedy: impl Into<String>) -> Fault {
        self.fault(column, Problem::Value { remedy: remedy.into() })
    }

    /// Appends this entry to the entries of its installation. A measured value, such as the line
    /// 低位发热量 below the line 燃煤, is added to the entry that it describes instead.
    pub(super) fn join(self, earlier: &mut Vec<Self>) -> Result<(), Fault> {
        let Some((column, units, item)) = self.measured_column() else {
            earlier.push(self);
            return Ok(());
        };
        let mut candidates = earlier.iter_mut().rev().filter(|it| {
            it.text("month") == self.text("month")
                && !UNMEASURED.contains(&it.text("item"))
                && item.is_none_or(|item| it.text("item") == item)
        });
        // Below two fuels in a row, the value could describe either of them.
        let target = candidates.next().filter(|_| candidates.all(|it| it.has_measured_line));
        let Some(target) = target.filter(|it| it.text(column).is_empty()) else {
            let why = "it is not clear which fuel or material this measured value describes";
            let remedy =
                "give the value once, below its fuel, and begin the item with the fuel's name";
            return Err(unusable(&self, "item", why, remedy));
        };
        target.has_measured_line = true;
        let value = self.measured_value(column, units)?;
        target.cells.insert(column, (value, self.cells["amount"].1.clone()));
        Ok(())
    }

    /// If the item is a measured value, returns its column, its units, and any fuel that it names.
    pub(super) fn measured_column(
        &self,
    ) -> Option<(&'static str, &'static [&'static str], Option<&'static str>)> {
        let text = comparable(self.text("item"));
        COLUMNS.iter().filter(|it| MEASURED.contains(&it.name)).find_map(|column| {
            let Holds::Figure(units) = column.holds else { return None };
            column.also.iter().chain([&column.name]).find_map(|name| {
                let fuel = text.strip_suffix(&comparable(name))?;
                let item = if fuel.is_empty() { None } else { Some(item_named(fuel)?) };
                Some((column.name, units, item))
            })
        })
    }

    fn measured_value(&self, column: &str, units: &[&str]) -> Result<String, Fault> {
        let (text, unit) = (self.text("amount"), comparable(self.text("unit")));
        if text.is_empty() || units.iter().any(|it| comparable(it) == unit) {
            return Ok(text.to_owned());
        }
        if unit == "%" && [CARBON_AS_RECEIVED, DRY_CARBON].contains(&column) {
            let share = number(text.trim_end_matches('%')).map(|it| it / Decimal::ONE_HUNDRED);
            return Ok(share.map_or_else(|| text.to_owned(), |it| it.to_string()));
        }
        let (why, units) = ("this item is not measured in this unit", units.join(", "));
        Err(unusable(self, "unit", why, text!("write one of the units {units}")))
    }
}
