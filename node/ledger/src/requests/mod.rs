//! Idempotency: responses are stored, so that a retry with the same request id gets the same
//! response.
//!
//! Each response record has a sequence number, its ordinal, and records expire in that order. A
//! node that loaded the records from disk therefore expires them exactly as a node that applied the
//! requests does.

pub(crate) mod index;
pub(crate) mod messages;
mod responses;
mod usage;

pub(crate) use responses::Answers;

use std::ops::{Range, RangeInclusive};

use crate::base::calendar::DAY_MS;
use crate::base::encoding::codec::Problem;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::LedgerTime;
use crate::entry::Request;
use crate::ledger::Ledger;
use crate::receipt::Answer;
use crate::records::answer::{SHARED_FORMAT, StoredAnswer, head};
use crate::replay::OldRule;
use crate::requests::index::RequestKey;
use crate::store::{FORMAT, Marked, Opens, record_keys};

/// How long responses are stored, in ledger time: 30 days.
pub const ANSWER_RETENTION_MS: i64 = 30 * DAY_MS;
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
        self.answers.open(&Marked::NOTHING).by_request = index::RequestIndex::default();
    }

    /// Returns whether a response is stored for this actor and request id.
    #[must_use]
    pub fn has_answered(&self, actor: &str, request_id: &str) -> bool {
        self.stored_answer(RequestKey::of(actor, request_id), actor, request_id).is_some()
    }

    /// Returns the log index, the actor and the id of each stored request that these log entries
    /// have applied. It may read the disk.
    #[must_use]
    pub fn applied_requests(&self, entries: RangeInclusive<u64>) -> Vec<(u64, String, String)> {
        let decoded = |ordinal| StoredAnswer::decode(&self.answers.record(ordinal)?).ok();
        let Range { start: mut first, end } = self.answers.ordinals();
        let mut beyond = end;
        while first < beyond {
            let middle = first.midpoint(beyond);
            match decoded(middle)
                .is_some_and(|all| all.iter().any(|it| it.answer.log_index < *entries.start()))
            {
                true => first = middle.saturating_add(1),
                false => beyond = middle,
            }
        }
        let all = (first..end).filter_map(decoded).flatten();
        all.take_while(|it| it.answer.log_index <= *entries.end())
            .filter(|it| it.answer.outcome.is_ok())
            .map(|it| (it.answer.log_index, it.actor, it.request_id))
            .collect()
    }

    /// Returns how many records of responses are in memory.
    #[must_use]
    pub fn response_records_in_memory(&self) -> usize {
        self.answers.in_memory()
    }

    /// Finds the response to a request. The result is an error if its record does not decode.
    fn stored_answer(
        &self,
        key: RequestKey,
        actor: &str,
        id: &str,
    ) -> Option<Result<StoredAnswer, Problem>> {
        self.answers.candidates(key).find_map(|ordinal| {
            let is_it = |it: &StoredAnswer| it.request_id == id && it.actor == actor;
            let all = StoredAnswer::decode(&self.answers.record(ordinal)?);
            all.map(|all| all.into_iter().find(is_it)).transpose()
        })
    }

    /// Returns the stored response for an actor's request id.
    ///
    /// # Errors
    /// Rejects an invalid request id.
    pub fn answer_to(&self, actor: &str, request_id: &str) -> Result<Option<Answer>, Rejection> {
        check_id(request_id)?;
        let stored = self.stored_answer(RequestKey::of(actor, request_id), actor, request_id);
        Ok(stored.and_then(Result::ok).map(|it| it.answer))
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
        let Some(stored) = self.stored_answer(key, actor, &request.id) else { return Ok(None) };
        // Accept both fingerprints of the request. Since version 5 of the rules, a response is
        // stored under the hash of the request's canonical form. Older responses use the hash of
        // the bytes as sent.
        let known = [request.fingerprint, self.fingerprint_of(request)];
        match stored.ok() {
            Some(stored) if known.contains(&stored.fingerprint) => Ok(Some(stored.answer)),
            stored => Err(reused(&request.id, stored.map(|stored| stored.answer))),
        }
    }

    /// Returns the fingerprint under which a request's response is stored.
    pub(crate) fn fingerprint_of(&self, request: &Request) -> [u8; 32] {
        let by_value = !self.replays(OldRule::RetriesCompareByBytes);
        *request.canonical.as_deref().filter(|_| by_value).unwrap_or(&request.fingerprint)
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
        let shares =
            !self.replays(OldRule::OneRecordPerResponse) && written.as_slice().len() < SHORT_BYTES;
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
        answers.usage.add(actor, answer.ledger_time, written.as_slice().len());
        answers.scratch = written;
    }

    /// Removes a bounded number of expired responses.
    pub(crate) fn forget_expired_answers(&mut self) {
        let cut_off = self.response_expiry_time().0.saturating_sub(ANSWER_RETENTION_MS);
        #[cfg(feature = "planted")]
        let cut_off = match crate::planted::is(crate::planted::Bug::AnswersExpireSoon) {
            true => self.now().0.saturating_sub(ANSWER_RETENTION_MS / 1_000),
            false => cut_off,
        };
        let mut forgotten = 0;
        while forgotten < EXPIRED_PER_APPLY {
            let Some(decided_at) = self.answers.oldest_at() else { return };
            if self.corrected_response_time(decided_at).0 >= cut_off {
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
