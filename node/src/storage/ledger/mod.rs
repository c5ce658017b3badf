//! The ledger's records, journal and finished days on disk.

pub(crate) mod database;
mod day_events;
#[cfg(test)]
mod eviction_tests;
pub(super) mod journal;
pub(crate) mod load;
pub(crate) mod pages;
pub(crate) mod records;
#[cfg(test)]
mod store_tests;
#[cfg(test)]
mod stored_days_tests;
pub(super) mod tiles;
pub(super) mod write_behind;
