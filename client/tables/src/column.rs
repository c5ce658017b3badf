//! The names and content types of a table's columns.

/// A column of a user-supplied table. It must be in the header, unless it is marked with
/// [`Column::or_absent`].
#[derive(Debug)]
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
}

/// The type of a column's values, which determines how its cells are parsed.
#[derive(Debug)]
pub enum Holds {
    /// A name. It is read exactly as the user entered it, except that surrounding blanks are
    /// removed.
    Name,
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
    /// A calendar date.
    Date,
    /// A date and time. Without a time zone, it is read as Beijing time.
    Moment,
}

impl Holds {
    /// Returns whether the values are quantities or money.
    pub(crate) fn is_amount(&self) -> bool {
        matches!(self, Self::Tonnes | Self::Grams | Self::Yuan)
    }

    /// Returns the units that may follow the column's name, with or without brackets.
    pub(crate) fn units(&self) -> &'static [&'static str] {
        match self {
            Self::Tonnes => &["吨", "t", "tco2", "tco2e"],
            Self::Grams => &["克", "g", "gco2", "gco2e"],
            Self::Yuan => &["元", "元/吨", "人民币元", "yuan", "yuan/t", "cny", "rmb"],
            _ => &[],
        }
    }
}
