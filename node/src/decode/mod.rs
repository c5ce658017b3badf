//! Proto to ledger: the fields of a message become a typed command, or a rejection that
//! names the field. Which message is decoded by what `operations` says.

pub(crate) mod account;
pub(crate) mod canonical;
pub(crate) mod carry_over;
pub(crate) mod cash;
pub(crate) mod chunk;
pub(crate) mod cluster;
pub(crate) mod compliance;
pub(crate) mod correction;
pub(crate) mod fields;
pub(crate) mod freeze;
pub(crate) mod holder;
pub(crate) mod inclusive;
pub(crate) mod instrument;
pub(crate) mod lock;
pub(crate) mod offset;
pub(crate) mod parameter;
pub(crate) mod pledge;
pub(crate) mod proof;
pub(crate) mod repo;
pub(crate) mod settlement;
mod trade;
pub(crate) mod trading;
pub(crate) mod wire;

use registry_ledger::{Rejection, Trade};

pub(crate) use trade::{CanonicalTrades, ChunkHead};

/// The trades of a chunk.
///
/// # Errors
/// A rejection that names the field.
pub(crate) fn chunk_trades(bytes: &[u8]) -> Result<Vec<Trade>, Rejection> {
    chunk::chunk(bytes).map(|(chunk, _)| chunk.trades)
}
