//! Remembered answers: the same request id gets the same answer again.
//!
//! Their records carry an ordinal, so that they expire in the same order on a node
//! that lived through them and on one that loaded them.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::ops::Range;

use crate::codec::Writer;
use crate::entry::Request;
use crate::ledger::Ledger;
use crate::packed::Bytes;
use crate::receipt::Answer;
use crate::records::answer::{SHARED_FORMAT, StoredAnswer, head};
use crate::records::{FORMAT, Marked, Opens, record};
use crate::rejection::{Reason, Rejection};
use crate::request_index::{RequestIndex, RequestKey};
use crate::rules::FEWER_RECORDS_CHANGE;
use crate::types::LedgerTime;

/// How long answers are remembered, in ledger time: 30 days.
pub const ANSWER_RETENTION_MS: i64 = 30 * 24 * 3_600 * 1_000;
/// Records of answers are forgotten until a command has forgotten so many answers. It remembers
/// at most one, so the backlog shrinks; the bound keeps its work small after a long pause.
const EXPIRED_PER_APPLY: usize = 4;
/// Longest request id.
const ID_LIMIT: usize = 64;
/// An answer of fewer bytes shares a record.
const SHORT_BYTES: usize = 256;
/// A record of so many bytes takes no more: a retry reads all of it.
const FULL_BYTES: usize = 4_096;

/// The memory of answers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answers {
    /// Encoded records in order; an answer is seldom read again.
    records: VecDeque<Bytes>,
    /// The record behind these, in which there is room for more; empty when there is none.
    newest: Writer,
    /// So many of the last ones were not looked at for packing yet.
    fresh: usize,
    /// Ordinal of the next record; never reused.
    pub(crate) next_ordinal: u64,
    pub(crate) by_request: RequestIndex,
    /// Room in which an answer is written, before its length says where it goes.
    scratch: Writer,
}

impl Answers {
    /// A record that is remembered.
    pub(crate) fn record(&self, ordinal: u64) -> Option<Cow<'_, [u8]>> {
        let at = usize::try_from(ordinal.checked_sub(self.first_ordinal())?).ok()?;
        let newest = || (at < self.len()).then(|| self.newest.as_slice().into());
        self.records.get(at).map(Bytes::unpacked).or_else(newest)
    }

    /// What is remembered, in order.
    pub(crate) fn ordinals(&self) -> Range<u64> {
        self.first_ordinal()..self.next_ordinal
    }

    /// The same with its records.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u64, Cow<'_, [u8]>)> {
        self.ordinals().filter_map(|ordinal| Some((ordinal, self.record(ordinal)?)))
    }

    /// Makes long answers short once they are written down: retries are few. Shared records are
    /// mostly ids and hashes, of which nothing can be taken out.
    pub(crate) fn pack(&mut self) {
        let fresh = self.records.iter_mut().rev().take(std::mem::take(&mut self.fresh));
        fresh.filter(|record| record.start().first() == Some(&FORMAT)).for_each(Bytes::pack);
    }

    /// Records.
    pub(crate) fn len(&self) -> usize {
        self.records.len().saturating_add((!self.newest.as_slice().is_empty()).into())
    }

    /// Ordinals have no gaps, because records are forgotten in their order.
    fn first_ordinal(&self) -> u64 {
        self.next_ordinal.saturating_sub(u64::try_from(self.len()).unwrap_or(u64::MAX))
    }

    /// Adds the next record, which begins with these bytes. The next ordinal is part of the
    /// clock's record, hence its mark.
    pub(crate) fn begin_record(&mut self, _clock: &Marked<impl Opens<LedgerTime>>, bytes: &[u8]) {
        if !self.newest.as_slice().is_empty() {
            self.records.push_back(Bytes::Whole(self.newest.as_slice().into()));
            self.fresh = self.fresh.saturating_add(1);
        }
        self.newest.clear();
        self.newest.raw(bytes);
        self.next_ordinal = self.next_ordinal.saturating_add(1);
    }

    /// When the answers of the first record were decided.
    fn oldest_at(&self) -> Option<LedgerTime> {
        let first = self.records.front().map_or(self.newest.as_slice(), Bytes::start);
        if first.is_empty() { None } else { StoredAnswer::decided_at(first).ok() }
    }

    /// Forgets the first record, which has these answers.
    fn pop(&mut self, stored: &[StoredAnswer]) {
        if self.records.pop_front().is_none() {
            self.newest.clear();
        }
        stored.iter().for_each(|stored| self.by_request.remove(stored.key()));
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
        actor: &str,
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
        let shares =
            self.rules_version() >= FEWER_RECORDS_CHANGE && written.as_slice().len() < SHORT_BYTES;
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

    /// Forgets some of the answers that are past their time.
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
            if self.now().0 <= decided_at.0.saturating_add(retention) {
                return;
            }
            let ordinal = self.answers.first_ordinal();
            let stored = self.answers.record(ordinal).map(|record| StoredAnswer::decode(&record));
            let Some(Ok(stored)) = stored else {
                return self.report_corruption(format_args!("answer {ordinal} cannot be read"));
            };
            let marked = self.mark(record::Answer(ordinal));
            self.answers.open(&marked).pop(&stored);
            forgotten = forgotten.saturating_add(stored.len());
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
