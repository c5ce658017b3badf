//! The ledger's state as records: keys and values in a canonical encoding. The digests are sums of
//! the records' hashes, and the store persists the records.
//!
//! Each topic declares its kinds of record with `tables!`, and `kinds` numbers them. The module `table` defines how records change, and `seal`
//! updates the digests.

pub(crate) mod answer;
pub(crate) mod by_account_and_bank;
mod changes;
mod dirty;
mod kinds;
mod load;
mod message;
mod rows;
mod seal;
mod table;

use crate::encoding::codec::{Problem, Reader, Writer, known};
use crate::ledger::Ledger;
use crate::types::{Date, InstrumentCode};
pub use changes::Changes;
pub(crate) use kinds::RecordKey;
pub use kinds::is_dense;
pub use load::Loader;
pub(crate) use load::{corrupt, corrupt_day};
pub use message::templates;
pub(crate) use rows::{KeyPart, record_keys, tables};
pub(crate) use seal::Digests;
pub use seal::Sealed;
pub(crate) use table::{
    Key, Kind, Marked, Opens, Record, Recorded, Removable, TYPICAL_RECORD_BYTES, Table,
    TableRecord, single_value,
};

/// The format tag (first byte) of most record values.
pub(crate) const FORMAT: u8 = 1;
/// Number of trade statuses per record. Grouping them means that delivering many trades rewrites
/// only a few records.
pub(crate) const STATUSES_PER_RECORD: u32 = 64;

impl Writer {
    pub(crate) fn date(&mut self, date: Date) {
        self.u32(date.yyyymmdd());
    }
}

impl Reader<'_> {
    pub(crate) fn date(&mut self) -> Result<Date, Problem> {
        known(Date::from_yyyymmdd(self.u32()?), "date")
    }

    pub(crate) fn instrument(&mut self) -> Result<InstrumentCode, Problem> {
        let bytes: [u8; 8] = self.array()?;
        let end = bytes.iter().position(|byte| *byte == 0).unwrap_or(bytes.len());
        let code = std::str::from_utf8(&bytes[..end]).ok().and_then(InstrumentCode::parse);
        known(code.filter(|code| code.to_bytes() == bytes), "instrument")
    }
}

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
