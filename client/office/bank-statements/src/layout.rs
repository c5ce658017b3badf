//! A layout describes the table that a bank exports. See `docs/market/bank-layouts.md`.
//!
//! `description` reads a layout's TOML file, and `choice` finds the built-in layout of a table.

pub(crate) mod choice;
mod description;

use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use encoding_rs::{GB18030, UTF_8};
use registry_presentation::say;
use registry_support::table_file;
use registry_tables::{DateOrder, Dialect};
use serde::Deserialize;

use crate::statement::{Position, normalise};
use crate::table::{AMOUNT_COLUMNS, DATE_COLUMNS};

const FILE_LIMIT_KIB: u64 = 64;

/// The name and the file of each built-in layout.
const BUILT_IN: [(&str, &str); 10] = [
    (STANDARD, include_str!("../layouts/standard.toml")),
    (GENERAL, include_str!("../layouts/general.toml")),
    ("abc", include_str!("../layouts/abc.toml")),
    ("boc", include_str!("../layouts/boc.toml")),
    ("bocom", include_str!("../layouts/bocom.toml")),
    ("ccb", include_str!("../layouts/ccb.toml")),
    ("cib", include_str!("../layouts/cib.toml")),
    ("cmb", include_str!("../layouts/cmb.toml")),
    ("icbc", include_str!("../layouts/icbc.toml")),
    ("pingan", include_str!("../layouts/pingan.toml")),
];
/// The layout that is tried first. Its reference headings must never change, because a file that
/// gave other references than before would be booked twice.
pub(crate) const STANDARD: &str = "standard";
/// The layout for a table that belongs to no particular bank.
const GENERAL: &str = "general";

/// How to read a bank's table.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    /// The name of a built-in layout, or the path of a file.
    pub(crate) name: String,
    /// The headings that a table must have for this layout to be chosen automatically.
    identified_by: Vec<String>,
    pub(crate) missing_reference: MissingReference,
    date_order: DateOrder,
    /// The headings of each column.
    columns: BTreeMap<&'static str, Vec<String>>,
    /// The headings of the columns that cannot change a payment.
    ignored: Vec<String>,
    words: BTreeMap<Meaning, Vec<String>>,
    pub(crate) labels: BTreeMap<Label, Vec<String>>,
}

/// What happens to a table that has no column for the bank's reference.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MissingReference {
    #[default]
    Refuse,
    Review,
    Derive,
}

/// The meaning of a word in a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Meaning {
    Credit,
    Debit,
    Booked,
    Pending,
    Reversed,
    Reversal,
    NoReversal,
    Cny,
}

impl Meaning {
    /// Returns the column in which the word occurs, and the registry's own word.
    fn column_and_word(self) -> (&'static str, &'static str) {
        match self {
            Self::Credit => ("direction", "credit"),
            Self::Debit => ("direction", "debit"),
            Self::Booked => ("status", "BOOK"),
            Self::Pending => ("status", "PDNG"),
            Self::Reversed => ("status", "reversed"),
            Self::Reversal => ("reversal", "yes"),
            Self::NoReversal => ("reversal", "no"),
            Self::Cny => ("currency", "CNY"),
        }
    }
}

/// The meaning of a label above or below the entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Label {
    BankAccount,
    Currency,
    /// Marks a row whose totals are in the columns of amounts.
    TotalRow,
    CreditTotal,
    DebitTotal,
    CreditCount,
    DebitCount,
    Count,
}

impl Label {
    /// Returns whether the label belongs to a total or a count.
    pub(crate) fn is_total(self) -> bool {
        !matches!(self, Self::BankAccount | Self::Currency)
    }
}

/// Returns the names of the built-in layouts.
pub fn names() -> impl Iterator<Item = &'static str> {
    BUILT_IN.into_iter().map(|(name, _)| name)
}

/// Returns the TOML file of a built-in layout.
pub fn text(name: &str) -> Option<&'static str> {
    BUILT_IN.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, text)| text)
}

impl Layout {
    /// Loads the built-in layout with this name, or else the file with this path.
    pub fn load(name_or_file: &Path) -> Result<Self> {
        let name = name_or_file.display().to_string();
        if let Some(layout) = Self::built_in(&name) {
            return Ok(layout);
        }
        let file = Position { file: name.as_str().into(), ..Position::default() };
        if !name_or_file.exists() {
            let names = names().collect::<Vec<_>>().join(", ");
            return Err(file.refuse(
                "there is no layout with this name, and no such file",
                &say!("give the path of a layout file, or one of the layouts {names}"),
            ));
        }
        let mut bytes = Vec::new();
        let mut input = table_file::open(name_or_file)?.take((FILE_LIMIT_KIB << 10) + 1);
        input.read_to_end(&mut bytes).with_context(|| name.clone())?;
        if bytes.len() as u64 > FILE_LIMIT_KIB << 10 {
            let cause = say!("a layout file can have at most {FILE_LIMIT_KIB} KiB");
            return Err(file.refuse(cause, "check that this is the right file"));
        }
        // Notepad saves a file as UTF-8, as UTF-16 with a byte-order mark, or as GB18030.
        let (text, _, has_errors) = UTF_8.decode(&bytes);
        let text = if has_errors { GB18030.decode(&bytes).0 } else { text };
        Self::parse(&name, &text)
    }

    /// Parses a layout's TOML text. `name` identifies the layout in messages.
    pub fn parse(name: &str, text: &str) -> Result<Self> {
        description::parse(name, text)
    }

    pub(crate) fn built_in(name: &str) -> Option<Self> {
        let layout = Self::parse(&name.to_ascii_lowercase(), text(name)?);
        Some(layout.expect("the built-in layouts are valid"))
    }

    /// Returns whether a normalised word is the bank's own word for CNY.
    pub(crate) fn means_cny(&self, word: &str) -> bool {
        self.words.get(&Meaning::Cny).into_iter().flatten().any(|own| normalise(own) == word)
    }

    /// Returns the part of the layout that the reader of tables needs.
    pub(crate) fn dialect(&self) -> Dialect {
        let is_standard = self.name == STANDARD;
        let mut required = Vec::new();
        if self.missing_reference == MissingReference::Refuse {
            required.push(vec!["bank_reference"]);
        }
        if !is_standard {
            required.extend([DATE_COLUMNS.to_vec(), AMOUNT_COLUMNS.to_vec()]);
        }
        let headings = self.columns.iter().flat_map(|(column, headings)| {
            headings.iter().map(move |heading| (*column, heading.clone()))
        });
        let words = self.words.iter().flat_map(|(meaning, words)| {
            let (column, own) = meaning.column_and_word();
            words.iter().map(move |word| (column, word.clone(), own))
        });
        let totals = self.labels.iter().filter(|(label, _)| label.is_total());
        Dialect {
            headings: headings.collect(),
            ignored: self.ignored.clone(),
            required,
            has_translations: !is_standard,
            words: words.collect(),
            date_order: self.date_order,
            summary_labels: totals.flat_map(|(_, texts)| texts.clone()).collect(),
        }
    }
}
