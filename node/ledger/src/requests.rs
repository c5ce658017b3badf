//! Remembered answers: the same request id gets the same answer again.
//!
//! Answers carry an ordinal, so that they expire in the same order on a node
//! that lived through them and on one that loaded them.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::ops::Range;

use crate::codec::Writer;
use crate::entry::Request;
use crate::ledger::Ledger;
use crate::packed::Bytes;
use crate::receipt::Answer;
use crate::records::answer::StoredAnswer;
use crate::records::{Marked, Opens, record};
use crate::rejection::{Reason, Rejection};
use crate::request_index::{RequestIndex, RequestKey};
use crate::types::LedgerTime;

/// How long answers are remembered, in ledger time: 30 days.
pub const ANSWER_RETENTION_MS: i64 = 30 * 24 * 3_600 * 1_000;
/// Answers forgotten per entry. One entry remembers at most one, so the
/// backlog shrinks; the bound keeps an entry's work small after a long pause.
const EXPIRED_PER_APPLY: usize = 4;
/// Longest request id.
const ID_LIMIT: usize = 64;

/// The memory of answers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answers {
    /// Encoded records in order; an answer is seldom read again.
    records: VecDeque<Bytes>,
    /// So many of the last ones were not looked at for packing yet.
    fresh: usize,
    /// Ordinal of the next answer; never reused.
    pub(crate) next_ordinal: u64,
    pub(crate) by_request: RequestIndex,
    /// Room in which a record is written, before it gets as much as it needs.
    scratch: Writer,
}

impl Answers {
    /// The record of an answer that is remembered.
    pub(crate) fn record(&self, ordinal: u64) -> Option<Cow<'_, [u8]>> {
        let at = ordinal.checked_sub(self.first_ordinal())?;
        self.records.get(usize::try_from(at).ok()?).map(Bytes::unpacked)
    }

    /// What is remembered, in order.
    pub(crate) fn ordinals(&self) -> Range<u64> {
        self.first_ordinal()..self.next_ordinal
    }

    /// The same with its records.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u64, Cow<'_, [u8]>)> {
        self.ordinals().zip(self.records.iter().map(Bytes::unpacked))
    }

    /// Makes long answers short once they are written down: retries are few.
    pub(crate) fn pack(&mut self) {
        let fresh = std::mem::take(&mut self.fresh);
        self.records.iter_mut().rev().take(fresh).for_each(Bytes::pack);
    }

    pub(crate) fn len(&self) -> usize {
        self.records.len()
    }

    /// Ordinals have no gaps, because answers are forgotten in their order.
    fn first_ordinal(&self) -> u64 {
        self.next_ordinal.saturating_sub(u64::try_from(self.records.len()).unwrap_or(u64::MAX))
    }

    /// Adds the next answer and puts it into the index. The next ordinal is part of the
    /// clock's record, hence its mark.
    pub(crate) fn push(
        &mut self,
        _clock: &Marked<impl Opens<LedgerTime>>,
        key: RequestKey,
        record: Box<[u8]>,
    ) {
        let ordinal = self.next_ordinal;
        self.next_ordinal = ordinal.saturating_add(1);
        self.records.push_back(Bytes::Whole(record));
        self.fresh = self.fresh.saturating_add(1);
        self.by_request.insert(key, ordinal);
    }

    /// Forgets the first answer, which is this one.
    fn pop(&mut self, stored: &StoredAnswer) {
        self.records.pop_front();
        self.by_request.remove(RequestKey::of(&stored.actor, &stored.request_id));
    }
}

impl Ledger {
    /// Answers stay on record, but no request is known by its id any more.
    #[cfg(feature = "planted")]
    pub fn forget_requests(&mut self) {
        self.answers.open(&Marked::NOTHING).by_request = RequestIndex::default();
    }

    /// Whether the actor got an answer under this request id that is remembered.
    #[must_use]
    pub fn has_answered(&self, actor: &str, request_id: &str) -> bool {
        self.answers.by_request.get(RequestKey::of(actor, request_id)).is_some()
    }

    /// The answer that this request got before, if any.
    pub(crate) fn remembered_answer(
        &self,
        key: RequestKey,
        request: &Request,
    ) -> Result<Option<Answer>, Rejection> {
        check_id(&request.id)?;
        let ordinal = self.answers.by_request.get(key);
        let Some(record) = ordinal.and_then(|ordinal| self.answers.record(ordinal)) else {
            return Ok(None);
        };
        // Answers from before requests were known by their values are remembered by how
        // these were written.
        let known = [request.fingerprint, self.fingerprint_of(request)];
        match StoredAnswer::decode(&record) {
            Ok(stored) if known.contains(&stored.fingerprint) => Ok(Some(stored.answer)),
            stored => Err(reused(&request.id, stored.ok().map(|stored| stored.answer))),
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
        let ordinal = self.answers.next_ordinal;
        let clock = self.mark(record::Clock());
        let marked = self.mark(record::Answer(ordinal));
        let answers = self.answers.open(&marked);
        answers.scratch.clear();
        StoredAnswer::write(&mut answers.scratch, actor, id, fingerprint, answer);
        let answered = answers.scratch.as_slice().into();
        answers.push(&clock, key, answered);
    }

    /// Forgets some of the answers that are past their time.
    pub(crate) fn forget_expired_answers(&mut self) {
        for _ in 0..EXPIRED_PER_APPLY {
            let Some(first) = self.answers.records.front() else { return };
            let Ok(decided_at) = StoredAnswer::decided_at(first.start()) else { return };
            let retention = ANSWER_RETENTION_MS;
            #[cfg(feature = "planted")]
            let retention = match crate::planted::is(crate::planted::Bug::AnswersExpireSoon) {
                true => retention / 1_000,
                false => retention,
            };
            if self.now().0 <= decided_at.0.saturating_add(retention) {
                return;
            }
            let Ok(stored) = StoredAnswer::decode(&first.unpacked()) else { return };
            let marked = self.mark(record::Answer(self.answers.first_ordinal()));
            self.answers.open(&marked).pop(&stored);
        }
    }
}

/// Says what became of the request that the id belongs to: whoever asks must know before
/// anything is asked under another id.
fn reused(id: &str, first: Option<Answer>) -> Rejection {
    let became = match first {
        Some(Answer { log_index, outcome: Ok(_), .. }) => {
            format!("was carried out at log index {log_index}; look there whether this is done")
        }
        Some(Answer { log_index, outcome: Err(refused), .. }) => {
            format!("was refused at log index {log_index} ({})", refused.reason.code())
        }
        None => "cannot be read".to_owned(),
    };
    let message =
        format!("request id {id} belongs to a request with other content, which {became}");
    Rejection::new(Reason::RequestIdReused, "request_id", message)
}

/// Whether it is 1 to 64 characters of `[A-Za-z0-9._:-]`.
#[must_use]
pub fn is_request_id(id: &str) -> bool {
    /// A table, because the processor cannot foresee whether a digit or a letter comes next.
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
        return Err(Rejection::new(Reason::FieldMissing, FIELD, "request_id is empty"));
    }
    if id.len() > ID_LIMIT {
        return Err(Rejection::new(
            Reason::TooLong,
            FIELD,
            format!("request_id has {} bytes, at most {ID_LIMIT} are allowed", id.len()),
        ));
    }
    if !is_request_id(id) {
        return Err(Rejection::new(
            Reason::BadCharacter,
            FIELD,
            "request_id may have letters, digits and . _ : -",
        ));
    }
    Ok(())
}
