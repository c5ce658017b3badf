//! Converts proto messages to typed ledger commands, or to a rejection that names the invalid
//! field. A command's decoder has the name of the command's field in the log.

pub(crate) mod canonical;
pub(crate) mod cash;
pub(crate) mod cluster;
pub(crate) mod compliance;
pub(crate) mod controls;
pub(crate) mod emissions;
pub(crate) mod fields;
pub(crate) mod freeze;
pub(crate) mod holder;
pub(crate) mod inclusive;
pub(crate) mod instrument;
pub(crate) mod lock;
pub(crate) mod messages;
pub(crate) mod parameters;
pub(crate) mod pledge;
pub(crate) mod pre_trade;
pub(crate) mod proof;
pub(crate) mod repo;
pub(crate) mod roster;
pub(crate) mod settlement;
pub(crate) mod wire;

use registry_ledger::{Rejection, Trade};

pub(crate) use self::settlement::trade::{CanonicalTrades, ChunkHead};

/// Decodes the trades of an encoded chunk.
///
/// # Errors
/// Returns a rejection that names the invalid field.
pub(crate) fn chunk_trades(bytes: &[u8]) -> Result<Vec<Trade>, Rejection> {
    settlement::chunk::chunk(bytes).map(|(chunk, _)| chunk.trades)
}
