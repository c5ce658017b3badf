//! Stores the journal's events in the ledger database, indexed by number and by subject. The newest
//! events stay in memory until they are written.

use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};
use registry_ledger::Date;
use registry_ledger::journal::{SealedEvent, Subject};
use rocksdb::{ColumnFamily, DB, Direction, IteratorMode, ReadOptions, WriteBatch};
use tokio::sync::watch;

use super::day_events::DayEvents;
use super::tiles::RecentTiles;
use crate::storage::{StorageError, repair};

/// The column family of the events.
pub(in crate::storage) const JOURNAL_FAMILY: &str = "journal";
/// Key prefix of an event. The rest of the key is the event's number.
const EVENT: u8 = b'e';
/// Key prefix of the index of events by subject, such as an account. The rest of the key is the
/// subject and the event's number.
const SUBJECT: u8 = b's';
/// Key prefix for a range of accounts that were imported together. The rest of the key is the last
/// account's number and the event's number. The value is the first account's number.
const LOADED: u8 = b'l';
const READ: &str = "read events";

/// The ledger database, while it is open.
pub(in crate::storage) type SharedDb = Arc<RwLock<Option<DB>>>;

/// Read access to every event, including those not yet written to the database.
#[derive(Clone)]
pub(crate) struct Journal {
    db: SharedDb,
    /// The database's folder, if damage in it can be repaired. A read-only copy has none.
    repair_folder: Option<Arc<Path>>,
    tail: Arc<Mutex<Tail>>,
    last: watch::Sender<u64>,
    pub(in crate::storage) recent_tiles: Arc<RecentTiles>,
    pub(crate) day_events: Arc<DayEvents>,
}

/// Events that are not yet known to be in the database.
#[derive(Default)]
struct Tail {
    events: VecDeque<Arc<SealedEvent>>,
    /// Number of events at the front of `events` that were already handed to the writer thread.
    flushed: usize,
}

impl Tail {
    /// Returns the number of the first event in memory, and up to `limit` events from memory,
    /// starting at the event `from`. Event numbers have no gaps.
    fn from(&self, from: u64, limit: usize) -> (u64, Vec<Arc<SealedEvent>>) {
        let first = self.events.front().map_or(u64::MAX, |event| event.ordinal);
        let before = usize::try_from(from.saturating_sub(first)).unwrap_or(usize::MAX);
        (first, self.events.iter().skip(before).take(limit).cloned().collect())
    }
}

/// An event as the journal stores it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoredEvent {
    pub(crate) ordinal: u64,
    /// The event's canonical bytes.
    pub(crate) bytes: Vec<u8>,
}

impl Journal {
    pub(in crate::storage) fn new(db: SharedDb, last: u64) -> Self {
        let (tail, recent_tiles, day_events) = Default::default();
        Self {
            db,
            repair_folder: None,
            tail,
            last: watch::Sender::new(last),
            recent_tiles,
            day_events,
        }
    }

    /// Makes a damaged event request the repair of the database in `folder`.
    pub(super) fn repairing(self, folder: &Path) -> Self {
        Self { repair_folder: Some(folder.into()), ..self }
    }

    /// Appends the events that the ledger has just produced and hashed.
    pub(crate) fn append(&self, events: Vec<SealedEvent>) {
        let Some(last) = events.last().map(|event| event.ordinal) else { return };
        self.tail.lock().events.extend(events.into_iter().map(Arc::new));
        self.last.send_replace(last);
    }

    /// Returns the number of events not yet handed to the writer.
    pub(crate) fn waiting(&self) -> usize {
        let tail = self.tail.lock();
        tail.events.len() - tail.flushed
    }

    /// Returns the events for the next write to the database. They stay readable in memory until
    /// they are written.
    pub(crate) fn take_unflushed(&self) -> Vec<Arc<SealedEvent>> {
        let mut tail = self.tail.lock();
        let taken = tail.events.range(tail.flushed..).cloned().collect();
        tail.flushed = tail.events.len();
        taken
    }

    /// Drops events from memory after they have been written to the database.
    pub(in crate::storage) fn written(&self, events: &[Arc<SealedEvent>]) {
        let mut tail = self.tail.lock();
        let written = events.len().min(tail.flushed);
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::EventsLost) {
            *tail = Tail::default();
            return;
        }
        tail.events.drain(..written);
        tail.flushed -= written;
    }

    /// Discards the events in memory after a snapshot has replaced the database.
    pub(in crate::storage) fn replaced(&self, last: u64) {
        #[cfg(feature = "planted")]
        if crate::planted::is(crate::planted::Bug::OldEventsKept) {
            self.last.send_replace(last);
            return;
        }
        *self.tail.lock() = Tail::default();
        self.day_events.clear();
        self.last.send_replace(last);
    }

    /// Returns a receiver with the last event's number, which is notified of every later event.
    pub(crate) fn last(&self) -> watch::Receiver<u64> {
        self.last.subscribe()
    }

    /// Reads events from the start of `range`, up to `limit` events and `bytes` bytes. The first
    /// event is returned regardless of its size.
    ///
    /// # Errors
    /// Returns [`StorageError::Corrupt`] if the first requested event is missing. A gap is never
    /// skipped.
    pub(crate) fn read(
        &self,
        range: RangeInclusive<u64>,
        limit: usize,
        bytes: usize,
    ) -> Result<Vec<StoredEvent>, StorageError> {
        let from = *range.start();
        // Read the events in memory before the database. An event that moves to the database in
        // between is then not missed.
        let (first_in_tail, tail) = self.tail.lock().from(from, limit);
        let mut page = Page::new(range, limit, bytes);
        if from < first_in_tail {
            self.with_db(|db, family| {
                let start = [&[EVENT][..], &from.to_be_bytes()].concat();
                let mode = IteratorMode::From(&start, Direction::Forward);
                for item in db.iterator_cf_opt(family, in_prefix(&[EVENT]), mode) {
                    let (key, value) = item.map_err(StorageError::rocks(READ))?;
                    let ordinal = ordinal_in(&key)?;
                    if ordinal >= first_in_tail || !page.take(ordinal, value.into_vec()) {
                        break;
                    }
                }
                Ok(())
            })?;
        }
        // Continue with the events in memory. If the page already refused an event from the
        // database, it refuses these events too.
        for event in &tail {
            if !page.take(event.ordinal, event.bytes.clone()) {
                break;
            }
        }
        page.finish()
    }

    /// Reads one event by its number.
    ///
    /// # Errors
    /// Fails like [`Self::read`].
    pub(crate) fn event(&self, ordinal: u64) -> Result<StoredEvent, StorageError> {
        // Read the events in memory before the database, as `read` does.
        let (first_in_tail, mut tail) = self.tail.lock().from(ordinal, 1);
        let bytes = if ordinal < first_in_tail {
            let key = [&[EVENT][..], &ordinal.to_be_bytes()].concat();
            self.with_db(|db, family| db.get_cf(family, key).map_err(StorageError::rocks(READ)))?
        } else {
            tail.pop().map(|event| event.bytes.clone())
        };
        bytes.map(|bytes| StoredEvent { ordinal, bytes }).ok_or_else(|| missing(ordinal))
    }

    /// Returns an event if it is still in memory. This never reads the database.
    pub(crate) fn in_memory(&self, ordinal: u64) -> Option<Arc<SealedEvent>> {
        self.tail.lock().from(ordinal, 1).1.pop().filter(|event| event.ordinal == ordinal)
    }

    /// Returns the numbers of up to `limit` events about a subject after event `after`, oldest
    /// first.
    pub(crate) fn history(
        &self,
        subject: Subject,
        after: u64,
        limit: usize,
    ) -> Result<Vec<u64>, StorageError> {
        // Read the events in memory before the database, so that an event that is written in
        // between is not missed.
        let waiting: Vec<_> = {
            let tail = self.tail.lock();
            let about = |event: &&Arc<SealedEvent>| {
                event.ordinal > after && event.subjects.iter().any(|of| includes(*of, subject))
            };
            tail.events.iter().filter(about).take(limit).map(|event| event.ordinal).collect()
        };
        let mut found = Vec::new();
        self.with_db(|db, family| {
            if let Subject::Account(account) = subject {
                found.extend(loaded_with(db, family, account.0)?.filter(|event| *event > after));
            }
            let Some(first) = after.checked_add(1) else { return Ok(()) };
            let prefix = subject_key(subject, None);
            let start = subject_key(subject, Some(first));
            let mode = IteratorMode::From(&start, Direction::Forward);
            for item in db.iterator_cf_opt(family, in_prefix(&prefix), mode) {
                let (key, _) = item.map_err(StorageError::rocks(READ))?;
                found.push(ordinal_in(&key)?);
                if found.len() >= limit {
                    break;
                }
            }
            Ok(())
        })?;
        // Merge the events from memory and from the database, which may overlap. Each source was
        // read for only `limit` events, so the merged list may have gaps after its first `limit`
        // events.
        found.extend(waiting);
        found.sort_unstable();
        found.dedup();
        found.truncate(limit);
        Ok(found)
    }

    /// Returns the number of the event that records the batch containing a given trade.
    ///
    /// That batch is the day's last batch that starts at or before the trade's sequence number.
    /// Returns `None` if `wanted` does not identify a trade by its sequence number.
    pub(crate) fn covering(&self, wanted: Subject) -> Result<Option<u64>, StorageError> {
        let Some((kind, date, place)) = places(wanted) else { return Ok(None) };
        // Read the events in memory before the database, so that an event that is written in
        // between is not missed.
        let waiting = {
            let tail = self.tail.lock();
            let subjects = tail.events.iter().flat_map(|event| {
                event.subjects.iter().filter_map(|of| Some((places(*of)?, event.ordinal)))
            });
            let fitting = subjects
                .filter(|((of, on, first), _)| (*of, *on) == (kind, date) && *first <= place);
            fitting.map(|((.., first), event)| (first, event)).max()
        };
        let stored = self.with_db(|db, family| {
            let start = subject_key(wanted, Some(u64::MAX));
            let prefix = &start[..start.len() - 2 * size_of::<u64>()];
            let mode = IteratorMode::From(&start, Direction::Reverse);
            let Some(item) = db.iterator_cf_opt(family, in_prefix(prefix), mode).next() else {
                return Ok(None);
            };
            let (key, _) = item.map_err(StorageError::rocks(READ))?;
            let first = key.get(prefix.len()..).and_then(<[u8]>::first_chunk);
            let first = first.map(|first| u64::from_be_bytes(*first)).ok_or_else(|| unfit(&key))?;
            Ok(Some((first, ordinal_in(&key)?)))
        })?;
        Ok(stored.max(waiting).map(|(_, event)| event))
    }

    pub(in crate::storage) fn with_db<T>(
        &self,
        look: impl FnOnce(&DB, &ColumnFamily) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let guard = self.db.read();
        let Some(db) = guard.as_ref() else {
            return Err(StorageError::Corrupt {
                what: "the journal".into(),
                why: "the ledger database is closed".into(),
            });
        };
        look(db, family(db)?).inspect_err(|error| {
            self.repair_folder.iter().for_each(|folder| repair::request_if_damaged(folder, error));
        })
    }
}

/// Collects consecutive events from the database and from memory. Once an event does not fit, no
/// later event is added, so the next read can start where this page ends.
struct Page {
    events: Vec<StoredEvent>,
    /// The event numbers still to be read.
    due: RangeInclusive<u64>,
    limit: usize,
    room: usize,
    is_closed: bool,
}

impl Page {
    fn new(due: RangeInclusive<u64>, limit: usize, room: usize) -> Self {
        Self { events: Vec::new(), due, limit, room, is_closed: false }
    }

    /// Adds an event if it is the next in sequence and fits. Returns whether more may follow.
    fn take(&mut self, ordinal: u64, bytes: Vec<u8>) -> bool {
        let is_due = self.due.contains(&ordinal) && ordinal == *self.due.start();
        let fits = bytes.len() <= self.room || self.events.is_empty();
        self.is_closed |= !is_due || !fits || self.events.len() >= self.limit;
        if !self.is_closed {
            self.room = self.room.saturating_sub(bytes.len());
            self.events.push(StoredEvent { ordinal, bytes });
            self.due = ordinal.saturating_add(1)..=*self.due.end();
        }
        !self.is_closed
    }

    fn finish(self) -> Result<Vec<StoredEvent>, StorageError> {
        match self.events.is_empty() && !self.due.is_empty() {
            true => Err(missing(*self.due.start())),
            false => Ok(self.events),
        }
    }
}

fn missing(ordinal: u64) -> StorageError {
    let why = format!("event {ordinal} is missing");
    StorageError::Corrupt { what: "the journal".into(), why }
}

fn includes(of: Subject, wanted: Subject) -> bool {
    match (of, wanted) {
        (Subject::Accounts(first, count), Subject::Account(account)) => {
            account.0.checked_sub(first.0).is_some_and(|at| at < count)
        }
        (of, wanted) => of == wanted,
    }
}

/// Returns the event that imported this account as part of a range, if there is one.
fn loaded_with(
    db: &DB,
    family: &ColumnFamily,
    account: u32,
) -> Result<std::option::IntoIter<u64>, StorageError> {
    let start = [&[LOADED][..], &account.to_be_bytes()].concat();
    let mode = IteratorMode::From(&start, Direction::Forward);
    let Some(item) = db.iterator_cf_opt(family, in_prefix(&[LOADED]), mode).next() else {
        return Ok(None.into_iter());
    };
    let (key, first) = item.map_err(StorageError::rocks(READ))?;
    let first = <[u8; 4]>::try_from(&first[..]).map(u32::from_be_bytes).map_err(|_| unfit(&key))?;
    let event = if first <= account { Some(ordinal_in(&key)?) } else { None };
    Ok(event.into_iter())
}

/// Adds the events and their index entries to a write batch.
pub(in crate::storage) fn put_events(
    batch: &mut WriteBatch,
    family: &ColumnFamily,
    events: &[Arc<SealedEvent>],
) {
    for event in events {
        let ordinal = event.ordinal.to_be_bytes();
        batch.put_cf(family, [&[EVENT][..], &ordinal].concat(), &event.bytes);
        for subject in &event.subjects {
            match subject {
                Subject::Accounts(first, count) => {
                    let last = first.0.saturating_add(count.saturating_sub(1)).to_be_bytes();
                    let key = [&[LOADED][..], &last, &ordinal].concat();
                    batch.put_cf(family, key, first.0.to_be_bytes());
                }
                one => batch.put_cf(family, subject_key(*one, Some(event.ordinal)), []),
            }
        }
    }
}

/// Returns whether the event with this number is in the database.
pub(in crate::storage) fn has_event(db: &DB, ordinal: u64) -> Result<bool, StorageError> {
    let key = [&[EVENT][..], &ordinal.to_be_bytes()].concat();
    Ok(db.get_pinned_cf(family(db)?, key).map_err(StorageError::rocks(READ))?.is_some())
}

pub(in crate::storage) fn family(db: &DB) -> Result<&ColumnFamily, StorageError> {
    db.cf_handle(JOURNAL_FAMILY).ok_or_else(|| StorageError::Corrupt {
        what: "the ledger database".into(),
        why: format!("column family {JOURNAL_FAMILY} is missing"),
    })
}

fn subject_key(subject: Subject, ordinal: Option<u64>) -> Vec<u8> {
    let mut key = vec![SUBJECT];
    match subject {
        Subject::Account(account) | Subject::Accounts(account, _) => {
            key.push(1);
            key.extend_from_slice(&account.0.to_be_bytes());
        }
        Subject::Instrument(code) => {
            key.push(2);
            key.extend_from_slice(&code.to_bytes());
        }
        Subject::Bank(bank) => {
            key.push(3);
            key.extend_from_slice(&bank.0.to_be_bytes());
        }
        Subject::Day(date) => {
            key.push(4);
            key.extend_from_slice(&date.yyyymmdd().to_be_bytes());
        }
        Subject::Pledge(id) => {
            key.push(5);
            key.extend_from_slice(&id.0.to_be_bytes());
        }
        Subject::Pledgee(bank) => {
            key.push(6);
            key.extend_from_slice(&bank.0.to_be_bytes());
        }
        Subject::PlacesTaken(date, first) | Subject::PlacesTried(date, first) => {
            key.extend(places(subject).map(|(kind, ..)| kind));
            key.extend_from_slice(&date.yyyymmdd().to_be_bytes());
            key.extend_from_slice(&first.to_be_bytes());
        }
        Subject::TradesOf(account) => {
            key.push(32);
            key.extend_from_slice(&account.0.to_be_bytes());
        }
        Subject::Trade(date, number) => {
            key.push(33);
            key.extend_from_slice(&date.yyyymmdd().to_be_bytes());
            key.extend_from_slice(&number.0.to_be_bytes());
        }
        Subject::Platform(platform) => {
            key.push(40);
            key.extend_from_slice(&platform.0.to_be_bytes());
        }
        Subject::Repo(repo) => {
            key.push(41);
            key.extend_from_slice(&repo.0.to_be_bytes());
        }
    }
    key.extend(ordinal.into_iter().flat_map(u64::to_be_bytes));
    key
}

/// If `subject` is a batch of trades, returns the type byte of its index key, its date and its
/// first trade's sequence number.
///
/// The trades of a batch were accepted together, or were part of the same delivery attempt.
fn places(subject: Subject) -> Option<(u8, Date, u64)> {
    match subject {
        Subject::PlacesTaken(date, first) => Some((30, date, first)),
        Subject::PlacesTried(date, first) => Some((31, date, first)),
        _ => None,
    }
}

fn in_prefix(prefix: &[u8]) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_iterate_range(rocksdb::PrefixRange(prefix));
    options
}

/// Parses the event number at the end of a key.
fn ordinal_in(key: &[u8]) -> Result<u64, StorageError> {
    key.last_chunk().map(|number| u64::from_be_bytes(*number)).ok_or_else(|| unfit(key))
}

fn unfit(key: &[u8]) -> StorageError {
    StorageError::Corrupt {
        what: "the journal".into(),
        why: format!("key {key:02x?} is malformed"),
    }
}

#[cfg(test)]
#[path = "journal_tests.rs"]
mod tests;
