//! Checks that a caller continues to read the journal that it has read so far.
//!
//! The two ledgers of a split, and a restored registry, use the same event numbers for different
//! events. A response therefore names its last event together with a hash of that event. The event
//! contains its log position, its time and a salt, so no other journal has the same hash.

use registry_ledger::{Reason, Rejection};
use sha2::{Digest as _, Sha256};

use super::HistoryError;
use crate::services::messages;
use crate::storage::Journal;

const FIELD: &str = "history";
const HASH_BYTES: usize = 8;

/// Returns the text that identifies the journal up to an event, or an empty text if this node does
/// not have that event.
pub(super) fn through(journal: &Journal, event: u64) -> Result<String, HistoryError> {
    if !(1..=*journal.last().borrow()).contains(&event) {
        return Ok(String::new());
    }
    Ok(format!("{event}-{:016x}", hash(journal, event)?))
}

/// Returns a short hash of an event, or 0 for the start of the journal. The event's salt hides its
/// content.
pub(super) fn hash(journal: &Journal, event: u64) -> Result<u64, HistoryError> {
    if event == 0 {
        return Ok(0);
    }
    let hash = Sha256::digest(&journal.event(event)?.bytes);
    Ok(hash.first_chunk().map_or(0, |first| u64::from_be_bytes(*first)))
}

/// Checks a text from [`through`] against this node's journal. An empty text passes.
pub(super) fn check(journal: &Journal, history: &str) -> Result<(), HistoryError> {
    if history.is_empty() {
        return Ok(());
    }
    let parts = history.split_once('-').filter(|(_, hash)| hash.len() == 2 * HASH_BYTES);
    let Some(event) = parts.and_then(|(event, _)| event.parse().ok()) else {
        return Err(Rejection::new(Reason::Malformed, FIELD, messages::invalid_history()).into());
    };
    if through(journal, event)? == history {
        return Ok(());
    }
    Err(Rejection::new(Reason::PositionAhead, FIELD, messages::other_history(event)).into())
}
