//! The names and content types of a table's columns.

use crate::units::{Dimension, Unit};

/// A column of a user-supplied table. It must be in the header, unless it is marked with
/// [`Column::or_absent`].
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// The column's name in the registry's own files.
    pub name: &'static str,
    /// Alternative names, in any language. Case, blanks, brackets and a trailing unit are ignored.
    pub also: &'static [&'static str],
    /// The type of the column's values.
    pub holds: Holds,
    /// Whether every cell must have a value.
    pub needed: bool,
    /// Whether a file may omit the column.
    pub may_be_absent: bool,
}

impl Column {
    /// Defines a column in which every cell must have a value.
    #[must_use]
    pub const fn needed(name: &'static str, also: &'static [&'static str], holds: Holds) -> Self {
        Self { name, also, holds, needed: true, may_be_absent: false }
    }

    /// Defines a column whose cells may be empty.
    #[must_use]
    pub const fn optional(name: &'static str, also: &'static [&'static str], holds: Holds) -> Self {
        Self { name, also, holds, needed: false, may_be_absent: false }
    }

    /// Allows a file to omit this column. Its cells are then read as empty.
    #[must_use]
    pub const fn or_absent(self) -> Self {
        Self { may_be_absent: true, ..self }
    }

    pub(crate) fn is_price(&self) -> bool {
        matches!(self.holds, Holds::Yuan)
            && (self.name.contains("price") || self.also.iter().any(|name| name.contains('价')))
    }

    fn parsed_units(&self) -> impl Iterator<Item = Unit> {
        self.holds.units().iter().filter_map(|unit| Unit::parse(unit))
    }

    /// Returns whether the unit depends on the row, like a capacity in MW or in tonnes.
    pub(crate) fn is_mixed(&self) -> bool {
        let mut dimensions = self.parsed_units().map(|unit| unit.dimension);
        dimensions.next().is_some_and(|first| dimensions.any(|other| other != first))
    }

    /// Returns whether a row of totals has the sum of this column, as opposed to an average.
    pub(crate) fn is_additive(&self) -> bool {
        let is_rate = |unit: Unit| {
            unit.per.is_some() || matches!(unit.dimension, Dimension::PerCent | Dimension::Time)
        };
        !self.is_price() && !self.parsed_units().next().is_some_and(is_rate)
    }

    /// Returns the heading under which the column is written, in Chinese or in English.
    #[must_use]
    pub fn heading(&self, is_chinese: bool) -> String {
        let chinese = self.also.iter().find(|other| is_chinese && !other.is_ascii());
        let name = chinese.unwrap_or(&self.name);
        // The English names already end with their units.
        match self.holds.units().first().filter(|_| is_chinese) {
            Some(unit) => format!("{name}（{unit}）"),
            None => (*name).to_owned(),
        }
    }
}

/// The type of a column's values, which determines how its cells are parsed.
#[derive(Clone, Copy, Debug)]
pub enum Holds {
    /// A name. It is read exactly as the user entered it, except that surrounding blanks are
    /// removed.
    Name,
    /// Free text from a third party, such as a payer's message. It is never an error. Line breaks
    /// and other control characters are read as spaces.
    Text,
    /// One of a fixed set of words, each of which may have aliases.
    Word(&'static [(&'static str, &'static [&'static str])]),
    /// An alphanumeric identifier, such as a credit code or an instrument.
    Code,
    /// A numeric identifier, such as an account or trade number.
    Id,
    /// Whole tonnes.
    Tonnes,
    /// Whole grams.
    Grams,
    /// Money, or a price per tonne.
    Yuan,
    /// A number with any decimals, such as a capacity or an output. The list has the units that may
    /// follow the column's name. A template shows the first one.
    Figure(&'static [&'static str]),
    /// The unit of the row's numbers, which the caller must check. It is read like a [`Holds::Word`].
    Unit(&'static [(&'static str, &'static [&'static str])]),
    /// A month, with or without its year.
    Month,
    /// A calendar date.
    Date,
    /// A date and time. Without a time zone, it is read as Beijing time.
    Moment,
}

impl Holds {
    /// Returns whether the values are quantities or money.
    pub(crate) fn is_amount(&self) -> bool {
        matches!(self, Self::Tonnes | Self::Grams | Self::Yuan | Self::Figure(_))
    }

    /// Returns the units that may follow the column's name, with or without brackets.
    pub(crate) fn units(&self) -> &'static [&'static str] {
        match self {
            Self::Tonnes => &["吨", "t", "tco2", "tco2e"],
            Self::Grams => &["克", "g", "gco2", "gco2e"],
            Self::Yuan => &["元", "元/吨", "人民币元", "yuan", "yuan/t", "cny", "rmb"],
            Self::Figure(units) => units,
            _ => &[],
        }
    }
}
