//! Parameter values that are short lists: the sources that cover a party's shortfall in a trade,
//! and the weights of the composite index.

use std::fmt;

use super::value::{Percent, digits};
use crate::topics::compliance::ComplianceYear;

/// The text form of an empty list.
const NONE: &str = "none";

/// A source from which the registry takes money or allowances when a buyer or seller has too little
/// to settle a trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The allowances in the seller's own `registered` position.
    Registered,
    /// The reserve's money at the buyer's bank, or the allowances in the reserve's account.
    Reserve,
    /// The registry's own money, from fees.
    Fees,
}

/// The sources from which the registry takes the money or allowances that a party to a trade is
/// short of, in order of use. No source appears twice.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sources(pub(super) Vec<Source>);

/// The weights of vintages in the composite index, in ascending order of vintage. The weights add
/// up to 100 %, unless the list is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Weights(pub(super) Vec<(u16, Percent)>);

impl Source {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Registered => "registered",
            Self::Reserve => "reserve",
            Self::Fees => "fees",
        }
    }
}

impl Sources {
    pub(super) fn parse(text: &str, allowed: [Source; 2]) -> Option<Self> {
        let source = |word: &str| allowed.into_iter().find(|source| source.word() == word);
        let all = items(text, source)?;
        matches!(all[..], [] | [_] | [_, _] if all.first() != all.get(1) || all.is_empty())
            .then_some(Self(all))
    }
}

impl Weights {
    pub fn iter(&self) -> impl Iterator<Item = (u16, Percent)> {
        self.0.iter().copied()
    }

    pub(super) fn parse(text: &str) -> Option<Self> {
        let weight = |text: &str| {
            let (vintage, share) = text.split_once('=')?;
            let vintage = ComplianceYear::from_year(digits(vintage)?)?.year();
            Some((vintage, Percent::parse(share).filter(|share| share.0 > 0)?))
        };
        let all = items(text, weight)?;
        let sum = all.iter().try_fold(0_u32, |sum, (_, share)| sum.checked_add(share.0))?;
        let is_whole = sum == Percent::WHOLE.0 && all.is_sorted_by(|a, b| a.0 < b.0);
        (all.is_empty() || is_whole).then_some(Self(all))
    }
}

fn items<T>(text: &str, item: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    if text == NONE { Some(Vec::new()) } else { text.split(',').map(item).collect() }
}

fn write_list(f: &mut fmt::Formatter<'_>, items: &[String]) -> fmt::Result {
    if items.is_empty() { f.write_str(NONE) } else { f.write_str(&items.join(",")) }
}

impl fmt::Display for Sources {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_list(f, &self.0.iter().map(|source| source.word().to_owned()).collect::<Vec<_>>())
    }
}

impl fmt::Display for Weights {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_list(f, &self.iter().map(|(of, share)| format!("{of}={share}")).collect::<Vec<_>>())
    }
}
