//! The ledger's state as records: keys and values in a canonical encoding. The digests are sums of
//! the records' hashes, and the store persists the records.
//!
//! Each topic declares its kinds of record with the [store](crate::store)'s `tables!`. Here, `kinds`
//! numbers them, and `seal` updates the digests.

pub(crate) mod answer;
mod changes;
mod dirty;
mod key_enum;
mod kinds;
mod load;
mod message;
mod seal;

pub use changes::Changes;
pub(crate) use kinds::RecordKey;
pub use kinds::is_dense;
pub use load::Loader;
pub(crate) use load::corrupt_day;
pub use message::templates;
pub(crate) use seal::Digests;
pub use seal::Sealed;

use crate::base::encoding::codec::Writer;
use crate::ledger::Ledger;

/// Number of trade statuses per record. Grouping them means that delivering many trades rewrites
/// only a few records.
pub(crate) const STATUSES_PER_RECORD: u32 = 64;

impl Ledger {
    /// Returns all records, in key order.
    #[must_use]
    pub fn records(&self) -> Vec<(Vec<u8>, Vec<u8>)> {
        let record = |record: RecordKey| {
            let mut value = Writer::new();
            record.write_value(self, &mut value)?;
            Some((record.to_bytes(), value.finish()))
        };
        RecordKey::all(self).filter_map(record).collect()
    }
}
