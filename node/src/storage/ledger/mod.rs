//! The ledger's records, journal and finished days on disk.

mod day_events;
pub(super) mod journal;
pub(crate) mod pages;
pub(crate) mod records;
mod spill;
#[cfg(test)]
mod spill_tests;
#[cfg(test)]
mod store_tests;
pub(super) mod stored_days;
#[cfg(test)]
mod stored_days_tests;
pub(super) mod tiles;
pub(super) mod write_behind;
