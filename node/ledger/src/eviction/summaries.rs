//! Summaries of the records that a start need not read: the trades of finished days, and the tables
//! that reside in the store.
//!
//! A summary has the sum of its records' hashes, so the loader can still verify all other records
//! against the state digest. Summaries are not part of the state. A store may lack them, for example
//! because an older release wrote it. The loader then reads the records, and the next round of
//! changes supplies the summaries.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::base::collections::digest::{Digest, HashSum};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::base::types::Date;
use crate::ledger::Ledger;
use crate::records::RecordKey;
use crate::store::FORMAT;
use crate::topics::settlement::trade_records::{TradesSummary, trade_keys_through};

/// The first byte of the key of a day's summary. The date follows.
const DAY: u8 = 1;
/// The key of the summary of the tables that reside in the store.
const ARCHIVES: u8 = 2;

/// The key and the value of an encoded summary.
pub type Summary = (Vec<u8>, Vec<u8>);

/// The usable summaries of a store.
#[derive(Clone, Debug, Default)]
pub struct Summaries {
    pub(crate) days: BTreeMap<Date, TradesSummary>,
    pub(crate) archives: Option<HashSum>,
}

impl Summaries {
    /// Adds a summary from [`crate::Changes::summaries`]. `state` is the state digest of the stored
    /// records. A summary that is unreadable or describes another state is ignored.
    pub fn add(&mut self, key: &[u8], value: &[u8], state: Digest) {
        let _ignored = self.read(key, value, state);
    }

    fn read(&mut self, key: &[u8], value: &[u8], state: Digest) -> Result<(), Problem> {
        if key == [ARCHIVES] {
            let (digest, (kinds, sum)): ([u8; 32], (Vec<u8>, HashSum)) =
                Reader::whole_record(value, FORMAT, Stored::read)?;
            let is_current = digest == state.0 && kinds == RecordKey::archived_kinds();
            self.archives = is_current.then_some(sum);
        } else {
            let date = Reader::whole_record(key, DAY, Reader::date)?;
            self.days.insert(date, Reader::whole_record(value, FORMAT, Stored::read)?);
        }
        Ok(())
    }

    /// Returns the keys of the records that the summaries replace, as ranges in ascending order.
    #[must_use]
    pub fn replaced_keys(&self) -> Vec<Range<Vec<u8>>> {
        let days = self.days.last_key_value().map(|(last, _)| trade_keys_through(*last));
        let kinds = self.archives.map(|_| RecordKey::archived_kinds()).unwrap_or_default();
        let kinds = kinds.into_iter().map(|kind| vec![kind]..vec![kind.saturating_add(1)]);
        days.into_iter().flatten().chain(kinds).collect()
    }
}

fn encoded(format: u8, value: &impl Stored) -> Vec<u8> {
    let mut writer = Writer::new();
    writer.u8(format);
    value.write(&mut writer);
    writer.finish()
}

impl Ledger {
    /// Encodes the summaries of these days and of the tables that reside in the store, in order of
    /// key. The days must be in ascending order.
    pub(super) fn summaries(&self, days: &[Date]) -> Vec<Summary> {
        let day = |date: &Date| {
            let mut key = Writer::new();
            key.u8(DAY);
            key.date(*date);
            Some((key.finish(), encoded(FORMAT, &self.all_days().get(date)?.trades_summary())))
        };
        let archives = (self.state_digest().0, (RecordKey::archived_kinds(), self.archived_sum()));
        let archives = (vec![ARCHIVES], encoded(FORMAT, &archives));
        days.iter().filter_map(day).chain([archives]).collect()
    }

    /// Makes the next round supply the summary of every evicted day that `stored` lacks.
    pub(crate) fn request_summaries(&mut self, stored: &Summaries) {
        let evicted = self.evicted_days_after(None).into_iter().rev().map(|day| day.date);
        self.eviction.unsummarized_days =
            evicted.filter(|date| !stored.days.contains_key(date)).collect();
    }
}

impl Stored for HashSum {
    fn write(&self, writer: &mut Writer) {
        self.digest().0.write(writer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        let mut sum = Self::default();
        sum.add(&Stored::read(reader)?);
        Ok(sum)
    }
}
