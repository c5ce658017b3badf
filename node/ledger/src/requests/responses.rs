//! The records of stored responses, in the order in which they expire.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::ops::Range;

use super::index::{RequestIndex, RequestKey};
use super::record;
use super::usage::Usage;
use crate::base::encoding::codec::Writer;
use crate::base::types::LedgerTime;
use crate::records::RecordKey;
use crate::records::answer::StoredAnswer;
use crate::store::{Marked, Opens, RecordStore, lost};

/// The stored responses. They stay encoded, because a response is rarely read again.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answers {
    /// How many of the oldest records are evicted.
    evicted: u64,
    /// A copy of the first evicted record. Every command checks whether that record has expired.
    first_evicted: Box<[u8]>,
    /// The records that follow the evicted records, oldest first.
    records: VecDeque<Box<[u8]>>,
    /// The newest record, which is kept apart from `records` so that more responses can be appended
    /// to it. Empty if there is no such record.
    pub(super) newest: Writer,
    /// The sequence number (ordinal) of the next response record. Ordinals are never reused.
    pub(crate) next_ordinal: u64,
    pub(crate) by_request: RequestIndex,
    pub(crate) usage: Usage,
    /// A reusable buffer for encoding a response. The encoded length decides whether the response
    /// gets its own record or is packed with others.
    pub(super) scratch: Writer,
    pub(crate) store: Option<RecordStore>,
}

impl Answers {
    /// Returns the response record with this sequence number, if it is still stored.
    ///
    /// # Panics
    /// Panics if an evicted record cannot be read.
    pub(crate) fn record(&self, ordinal: u64) -> Option<Cow<'_, [u8]>> {
        let at = ordinal.checked_sub(self.first_ordinal()).filter(|at| *at < self.len())?;
        match at.checked_sub(self.evicted) {
            None if at == 0 => Some(Cow::Borrowed(&self.first_evicted)),
            None => self.read_evicted(ordinal).map(Cow::Owned),
            Some(at) => {
                let earlier = self.records.get(usize::try_from(at).ok()?);
                Some(Cow::Borrowed(earlier.map_or(self.newest.as_slice(), |record| record)))
            }
        }
    }

    #[cold]
    fn read_evicted(&self, ordinal: u64) -> Option<Vec<u8>> {
        let key = RecordKey::from(record::Answer(ordinal)).to_bytes();
        Some(self.store.as_ref()?.bytes(&key).unwrap_or_else(|corrupt| lost(&corrupt)))
    }

    /// Iterates over the sequence numbers of the records that may have a request's response.
    pub(crate) fn candidates(&self, key: RequestKey) -> impl Iterator<Item = u64> {
        self.by_request.candidates(key, self.next_ordinal)
    }

    /// Returns the range of sequence numbers of the stored response records.
    pub(crate) fn ordinals(&self) -> Range<u64> {
        self.first_ordinal()..self.next_ordinal
    }

    /// Iterates over the stored response records with their sequence numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u64, Cow<'_, [u8]>)> {
        self.ordinals().filter_map(|ordinal| Some((ordinal, self.record(ordinal)?)))
    }

    /// Returns the number of records.
    pub(crate) fn len(&self) -> u64 {
        self.evicted.saturating_add(self.in_memory() as u64)
    }

    pub(super) fn in_memory(&self) -> usize {
        self.records.len().saturating_add((!self.newest.as_slice().is_empty()).into())
    }

    /// Returns the sequence number (ordinal) of the oldest response record. Ordinals have no gaps,
    /// because records expire in order.
    pub(super) fn first_ordinal(&self) -> u64 {
        self.next_ordinal.saturating_sub(self.len())
    }

    /// Starts a new response record that begins with `bytes`.
    ///
    /// This increments `next_ordinal`, which is stored in the `Clock` record. The `_clock` token
    /// proves that the caller has marked that record as dirty.
    pub(crate) fn begin_record(&mut self, _clock: &Marked<impl Opens<LedgerTime>>, bytes: &[u8]) {
        if !self.newest.as_slice().is_empty() {
            self.records.push_back(self.newest.as_slice().into());
        }
        self.newest.clear();
        self.newest.raw(bytes);
        self.next_ordinal = self.next_ordinal.saturating_add(1);
    }

    /// Removes the records before `ordinal` from memory, except the newest record. The store must
    /// have them.
    pub(crate) fn evict_before(&mut self, ordinal: u64) {
        while self.first_ordinal().saturating_add(self.evicted) < ordinal
            && let Some(record) = self.records.pop_front()
        {
            if self.evicted == 0 {
                self.first_evicted = record;
            }
            self.evicted = self.evicted.saturating_add(1);
        }
    }

    /// Returns the ledger time of the oldest record.
    pub(super) fn oldest_at(&self) -> Option<LedgerTime> {
        StoredAnswer::decided_at(&self.record(self.first_ordinal())?).ok()
    }

    /// Removes the oldest response record. `stored` is the list of responses in that record.
    pub(super) fn pop(&mut self, stored: &[StoredAnswer]) {
        let ordinal = self.first_ordinal();
        stored.iter().for_each(|stored| self.by_request.remove(stored.key(), ordinal));
        if let Some(remaining) = self.evicted.checked_sub(1) {
            let next = (remaining > 0).then(|| self.read_evicted(ordinal.saturating_add(1)));
            (self.evicted, self.first_evicted) =
                (remaining, next.flatten().unwrap_or_default().into());
        } else if self.records.pop_front().is_none() {
            self.newest.clear();
        }
    }
}
