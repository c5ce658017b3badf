//! Idempotency: responses are stored, so that a retry with the same request id gets the same
//! response.
//!
//! Each response record has a sequence number, its ordinal, and records expire in that order. A
//! node that loaded the records from disk therefore expires them exactly as a node that applied the
//! requests does.

pub(crate) mod index;
pub(crate) mod messages;

use std::borrow::Cow;
use std::collections::VecDeque;
use std::ops::Range;

use crate::encoding::codec::Writer;
use crate::encoding::packed::Bytes;
use crate::entry::Request;
use crate::ledger::Ledger;
use crate::receipt::Answer;
use crate::records::answer::{SHARED_FORMAT, StoredAnswer, head};
use crate::records::{FORMAT, Marked, Opens, record_keys};
use crate::rejection::{Reason, Rejection};
use crate::requests::index::{RequestIndex, RequestKey};
use crate::rules::COMPACT_RECORD_UPDATES;
use crate::types::LedgerTime;

/// How long responses are stored, in ledger time: 30 days.
pub const ANSWER_RETENTION_MS: i64 = 30 * 24 * 3_600 * 1_000;
/// How many expired responses each command removes. It removes whole records until it reaches this
/// number.
///
/// A command stores at most one response, so any backlog shrinks. The bound keeps each command fast
/// even when many responses expire together.
const EXPIRED_PER_APPLY: usize = 4;
/// Maximum length of a request id.
const ID_LIMIT: usize = 64;
/// Responses shorter than this, in bytes, are packed several to a record.
const SHORT_BYTES: usize = 256;
/// Size in bytes at which a record of several short responses is full. It must be small, because a
/// retry decodes the whole record.
const FULL_BYTES: usize = 4_096;

/// The stored responses.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answers {
    /// The records of responses that are stored for retries, oldest first. They stay encoded,
    /// because a response is rarely read again.
    records: VecDeque<Bytes>,
    /// The newest record, which is kept apart from `records` so that more responses can be appended
    /// to it. Empty if there is no such record.
    newest: Writer,
    /// How many records at the end of `records` have not yet been considered for compression by
    /// `pack`.
    fresh: usize,
    /// The sequence number (ordinal) of the next response record. Ordinals are never reused.
    pub(crate) next_ordinal: u64,
    pub(crate) by_request: RequestIndex,
    /// A reusable buffer for encoding a response. The encoded length decides whether the response
    /// gets its own record or is packed with others.
    scratch: Writer,
}

impl Answers {
    /// Returns the response record with this sequence number, if it is still stored.
    pub(crate) fn record(&self, ordinal: u64) -> Option<Cow<'_, [u8]>> {
        let at = usize::try_from(ordinal.checked_sub(self.first_ordinal())?).ok()?;
        let newest = || (at < self.len()).then(|| self.newest.as_slice().into());
        self.records.get(at).map(Bytes::unpacked).or_else(newest)
    }

    /// Returns the range of sequence numbers of the stored response records.
    pub(crate) fn ordinals(&self) -> Range<u64> {
        self.first_ordinal()..self.next_ordinal
    }

    /// Iterates over the stored response records with their sequence numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u64, Cow<'_, [u8]>)> {
        self.ordinals().filter_map(|ordinal| Some((ordinal, self.record(ordinal)?)))
    }

    /// Compresses long responses after they have been persisted, because they are rarely read
    /// again. Records that hold several short responses are skipped, because they are mostly ids
    /// and hashes, which do not compress.
    pub(crate) fn pack(&mut self) {
        let fresh = self.records.iter_mut().rev().take(std::mem::take(&mut self.fresh));
        fresh.filter(|record| record.start().first() == Some(&FORMAT)).for_each(Bytes::pack);
    }

    /// Returns the number of records.
    pub(crate) fn len(&self) -> usize {
        self.records.len().saturating_add((!self.newest.as_slice().is_empty()).into())
    }

    /// Returns the sequence number (ordinal) of the oldest response record. Ordinals have no gaps,
    /// because records expire in order.
    fn first_ordinal(&self) -> u64 {
        self.next_ordinal.saturating_sub(u64::try_from(self.len()).unwrap_or(u64::MAX))
    }

    /// Starts a new response record that begins with `bytes`.
    ///
    /// This increments `next_ordinal`, which is stored in the `Clock` record. The `_clock` token
    /// proves that the caller has marked that record as dirty.
    pub(crate) fn begin_record(&mut self, _clock: &Marked<impl Opens<LedgerTime>>, bytes: &[u8]) {
        if !self.newest.as_slice().is_empty() {
            self.records.push_back(Bytes::Whole(self.newest.as_slice().into()));
            self.fresh = self.fresh.saturating_add(1);
        }
        self.newest.clear();
        self.newest.raw(bytes);
        self.next_ordinal = self.next_ordinal.saturating_add(1);
    }

    /// Returns the ledger time of the oldest record.
    fn oldest_at(&self) -> Option<LedgerTime> {
        let first = self.records.front().map_or(self.newest.as_slice(), Bytes::start);
        if first.is_empty() { None } else { StoredAnswer::decided_at(first).ok() }
    }

    /// Removes the oldest response record. `stored` is the list of responses in that record.
    fn pop(&mut self, stored: &[StoredAnswer]) {
        if self.records.pop_front().is_none() {
            self.newest.clear();
        }
        stored.iter().for_each(|stored| self.by_request.remove(stored.key()));
    }
}

record_keys! {
    /// Ledger time, and the sequence number of the next response record.
    Clock();
    /// A record of responses that are stored for retries, keyed by its sequence number.
    Answer(number: u64);
}

// The `Clock` record also stores the ordinal of the next response record, although that field lives
// in `Answers`. `Answers::begin_record` increments the field, so it requires a `Clock` token.
impl Opens<LedgerTime> for record::Clock {}
impl Opens<Answers> for record::Answer {}

impl Ledger {
    /// Clears the index of request ids, but retains the response records. It exists only for tests
    /// that inject a bug on purpose.
    #[cfg(feature = "planted")]
    pub fn forget_requests(&mut self) {
        self.answers.open(&Marked::NOTHING).by_request = RequestIndex::default();
    }

    /// Returns whether a response is stored for this actor and request id.
    #[must_use]
    pub fn has_answered(&self, actor: &str, request_id: &str) -> bool {
        self.answers.by_request.get(RequestKey::of(actor, request_id)).is_some()
    }

    /// Returns the stored response for an actor's request id.
    ///
    /// # Errors
    /// Rejects an invalid request id.
    pub fn answer_to(&self, actor: &str, request_id: &str) -> Result<Option<Answer>, Rejection> {
        check_id(request_id)?;
        let ordinal = self.answers.by_request.get(RequestKey::of(actor, request_id));
        let record = ordinal.and_then(|ordinal| self.answers.record(ordinal));
        let mut all = record.iter().flat_map(|record| StoredAnswer::decode(record)).flatten();
        Ok(all.find(|it| it.request_id == request_id && it.actor == actor).map(|it| it.answer))
    }

    /// Returns the stored response to this request, if any. Rejects a request id that is invalid or
    /// was used for different content.
    pub(crate) fn remembered_answer(
        &self,
        key: RequestKey,
        actor: &str,
        request: &Request,
    ) -> Result<Option<Answer>, Rejection> {
        check_id(&request.id)?;
        let ordinal = self.answers.by_request.get(key);
        let Some(record) = ordinal.and_then(|ordinal| self.answers.record(ordinal)) else {
            return Ok(None);
        };
        // Accept both fingerprints of the request. Since version 5 of the rules, a response is
        // stored under the hash of the request's canonical form. Older responses use the hash of
        // the bytes as sent.
        let known = [request.fingerprint, self.fingerprint_of(request)];
        let mut all = StoredAnswer::decode(&record).into_iter().flatten();
        match all.find(|stored| stored.request_id == request.id && stored.actor == actor) {
            Some(stored) if known.contains(&stored.fingerprint) => Ok(Some(stored.answer)),
            stored => Err(reused(&request.id, stored.map(|stored| stored.answer))),
        }
    }

    pub(crate) fn remember(
        &mut self,
        key: RequestKey,
        actor: &str,
        id: &str,
        fingerprint: &[u8; 32],
        answer: &Answer,
    ) {
        let mut written = std::mem::take(&mut self.answers.open(&Marked::NOTHING).scratch);
        written.clear();
        StoredAnswer::write(&mut written, actor, id, fingerprint, answer);
        let shares = self.rules_version() >= COMPACT_RECORD_UPDATES
            && written.as_slice().len() < SHORT_BYTES;
        let head = head(if shares { SHARED_FORMAT } else { FORMAT }, answer);
        let newest = self.answers.newest.as_slice();
        if !(shares && newest.len() < FULL_BYTES && newest.first_chunk() == Some(&head)) {
            let clock = self.mark(record::Clock());
            let marked = self.mark(record::Answer(self.answers.next_ordinal));
            self.answers.open(&marked).begin_record(&clock, &head);
        }
        let ordinal = self.answers.next_ordinal.saturating_sub(1);
        let marked = self.mark(record::Answer(ordinal));
        let answers = self.answers.open(&marked);
        answers.newest.raw(written.as_slice());
        answers.by_request.insert(key, ordinal);
        answers.scratch = written;
    }

    /// Removes a bounded number of expired responses.
    pub(crate) fn forget_expired_answers(&mut self) {
        let mut forgotten = 0;
        while forgotten < EXPIRED_PER_APPLY {
            let Some(decided_at) = self.answers.oldest_at() else { return };
            let retention = ANSWER_RETENTION_MS;
            #[cfg(feature = "planted")]
            let retention = match crate::planted::is(crate::planted::Bug::AnswersExpireSoon) {
                true => retention / 1_000,
                false => retention,
            };
            if self.now().0 <= self.corrected_response_time(decided_at).0.saturating_add(retention)
            {
                return;
            }
            let ordinal = self.answers.first_ordinal();
            let stored = self.answers.record(ordinal).map(|record| StoredAnswer::decode(&record));
            let Some(Ok(stored)) = stored else {
                return self
                    .report_corruption(crate::faults::messages::response_unreadable(ordinal));
            };
            let marked = self.mark(record::Answer(ordinal));
            self.answers.open(&marked).pop(&stored);
            forgotten = forgotten.saturating_add(stored.len());
        }
    }
}

/// Builds the rejection for a reused request id. It states the original request's outcome, which
/// the caller must know before retrying under a new id.
fn reused(id: &str, first: Option<Answer>) -> Rejection {
    let became = match first {
        Some(Answer { log_index, outcome: Ok(_), .. }) => messages::first_applied(log_index),
        Some(Answer { log_index, outcome: Err(refused), .. }) => {
            messages::first_refused(log_index, refused.reason.code())
        }
        None => messages::first_unreadable(),
    };
    let message = messages::id_reused(id, became);
    Rejection::new(Reason::RequestIdReused, "request_id", message)
}

/// Returns whether `id` is 1 to 64 characters of `[A-Za-z0-9._:-]`.
#[must_use]
pub fn is_request_id(id: &str) -> bool {
    /// The bytes that a request id may contain. A lookup table avoids branches, which the CPU would
    /// mispredict for a mix of digits and letters.
    static ALLOWED: [bool; 256] = {
        let (mut allowed, mut byte) = ([false; 256], 0_u8);
        while byte.is_ascii() {
            allowed[byte as usize] =
                byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b':' | b'-');
            byte += 1;
        }
        allowed
    };
    (1..=ID_LIMIT).contains(&id.len()) && id.bytes().all(|byte| ALLOWED[usize::from(byte)])
}

fn check_id(id: &str) -> Result<(), Rejection> {
    const FIELD: &str = "request_id";
    if id.is_empty() {
        return Err(Rejection::new(Reason::FieldMissing, FIELD, messages::id_empty()));
    }
    if id.len() > ID_LIMIT {
        return Err(Rejection::new(
            Reason::TooLong,
            FIELD,
            messages::id_too_long(id.len(), ID_LIMIT),
        ));
    }
    if !is_request_id(id) {
        return Err(Rejection::new(Reason::BadCharacter, FIELD, messages::id_has_bad_character()));
    }
    Ok(())
}
