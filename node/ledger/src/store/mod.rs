//! The tables in which a topic keeps its records, and the access to records that have left memory.
//! This module knows no topic.

mod archive;
pub(crate) mod by_account_and_bank;
mod declare;
mod entries;
mod stored_records;
mod table;

pub(crate) use archive::Archive;
pub(crate) use declare::{KeyPart, record_keys, tables};
pub use entries::EntryPage;
pub(crate) use entries::{Entries, Evictable, evicts_ended_entries};
pub use stored_records::{RecordStore, StoredRecords, Visitor};
pub(crate) use stored_records::{corrupt, lost};
pub(crate) use table::{
    Key, Kind, Marked, Opens, Record, Recorded, Removable, TYPICAL_RECORD_BYTES, Table,
    TableRecord, single_value,
};

/// The format tag (first byte) of most record values.
pub(crate) const FORMAT: u8 = 1;

/// Which records of a table are in memory, if the ledger has a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Residence {
    /// All records are in memory.
    Memory,
    /// The open entries are in memory, with the indexes of all entries. See [`Entries`].
    WhileOpen,
    /// Only the changes that the store lacks are in memory. See [`Archive`].
    Store,
}
