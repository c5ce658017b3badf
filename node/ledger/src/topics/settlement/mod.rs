//! The settlement day. Its stages are opening, trades in chunks, manifest, clearing, confirmation,
//! delivery versus payment, held trades, statements and finalization.

pub(crate) mod account_trades;
pub(crate) mod amend;
pub(crate) mod auction;
mod automatic;
pub(crate) mod chunk;
pub(crate) mod clearing;
pub(crate) mod day;
pub(crate) mod day_records;
pub(crate) mod day_store;
mod default;
pub(crate) mod delivered_price;
pub(crate) mod delivery;
mod events;
pub(crate) mod held;
pub(crate) mod immediate;
mod invariants;
pub(crate) mod limits;
pub(crate) mod manifest;
pub(crate) mod messages;
pub(crate) mod numbers;
pub(crate) mod open;
pub(crate) mod places;
pub(crate) mod places_so_far;
mod previous_close;
pub(crate) mod price;
pub(crate) mod shorten;
pub(crate) mod statement;
mod statuses;
pub(crate) mod suspend;
mod tables;
pub(crate) mod trade;
pub(crate) mod trade_records;
pub(crate) mod trade_requests;
pub(crate) mod trades;

pub use self::events::SettlementEvent;
pub(crate) use self::tables::{SettlementTables, record};
