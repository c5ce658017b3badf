//! Converts protobuf messages to records, which have the same keys in tables and JSON.

pub mod cluster;
mod descriptors;
pub mod event;
pub mod event_chinese;
pub mod message;

use registry_client::proto::Stamp;

use crate::output::Record;
use message::columns;

/// Returns a record with a response's metadata (its stamp): the log position that the response
/// reflects, and how fresh it is.
pub fn stamp(stamp: Option<Stamp>) -> Record {
    let stamp = stamp.unwrap_or_default();
    let record =
        columns(&stamp, &["term", "log_index", "ledger_time_ms", "served_by_node", "stale"]);
    let record = match (stamp.stale, stamp.stale_ms) {
        (false, _) => record,
        (true, ..0) => record.with_words("stale_ms", -1, "of unknown age".to_owned()),
        (true, ms) => record.with("stale_ms", ms),
    };
    match stamp.one_city {
        false => record,
        true => record.with_words(
            "one_city",
            true,
            "DURABLE IN ONE CITY ONLY, see `registryctl cluster status`".to_owned(),
        ),
    }
}

/// Returns a record with the pagination cursor: the value after which the next page starts.
pub fn next(name: &'static str, after: u64) -> Record {
    Record::default().with(name, after)
}

/// Returns an enum value's wire name without its prefix.
pub fn word(name: &str, prefix: &str) -> String {
    name.strip_prefix(prefix).unwrap_or(name).to_owned()
}
