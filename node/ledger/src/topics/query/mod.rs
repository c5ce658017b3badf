//! Read-only views of the ledger.

pub(crate) mod candles;
mod events;
pub(crate) mod lookups;
pub(crate) mod messages;
pub(crate) mod overview;
pub(crate) mod publication;
mod tables;
pub(crate) mod totals;
pub(crate) mod views;

pub use self::events::QueryEvent;
pub(crate) use self::tables::{QueryTables, record};
