//! Stories under version 8 of the rules, log entry by log entry. They begin on 2021-12-16, when
//! Hubei's firm `SELLER` owes 1,000 t for 2020 and the next day is open for trades.

mod claims;
mod closure;
mod deeds;
mod persons;
mod reorganisations;
mod restrictions;
pub(super) mod stories;

use crate::Auditor;
use crate::tests::fixture::*;

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    sound_under(8, entries)
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(8, entries, what);
}
