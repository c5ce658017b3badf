//! The archive of the log in a store: the names of its objects, and the segments that continue a
//! backup.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _};
use registry_client::backup::{BackupError, are_rivals};
use registry_client::{hex, new_request_id};
use registry_support::errors::Advice;
use registry_wording::text;

use crate::Store;
use crate::bucket::CONCURRENT_REQUESTS;
use crate::catalogue::Backup;
use crate::record::{Content, SUFFIX, Signed};
use crate::transfer::Object;

pub const FOLDER: &str = "log";
/// The head record that the release `bbe6f6ea` replaced every minute, within an epoch's folder.
const RELEASED_HEAD: &str = "head.record";
/// Number of head records with the same log index that are read. Each of them proves the same end,
/// and a later record only adds a later time.
const HEADS_READ: usize = 4;

/// The part of an object's name that precedes the failover id.
const FAILOVER: &str = ".failover-";

/// Returns the part of a name that keeps the two sides of a split ledger apart.
fn failover_part(failover_id: u64) -> String {
    if failover_id == 0 { String::new() } else { format!("{FAILOVER}{failover_id}") }
}

/// Returns the failover id in an object's name, or 0.
fn failover_in(name: &str) -> u64 {
    name.split_once(FAILOVER).and_then(|it| it.1.split('.').next()?.parse().ok()).unwrap_or(0)
}

/// The first and the last log index of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    pub first: u64,
    pub last: u64,
    /// The id of the failover that began the segment's epoch, or 0 if it is unknown.
    pub failover_id: u64,
}

impl Span {
    /// Returns the common start of the names of the segment's objects. The last index comes first,
    /// so that a listing can skip all segments that end before a given index.
    pub fn stem(self, epoch: u64) -> String {
        let failover = failover_part(self.failover_id);
        format!("{FOLDER}/{epoch}/{:020}-{:020}{failover}", self.last, self.first)
    }

    pub fn record(self, epoch: u64) -> String {
        format!("{}{SUFFIX}", self.stem(epoch))
    }

    /// Parses the name of a segment's record or data, without its folder.
    pub fn parse(name: &str) -> Option<Self> {
        let (last, first) = name.split_once('.')?.0.split_once('-')?;
        let failover_id = failover_in(name);
        let span = Self { first: first.parse().ok()?, last: last.parse().ok()?, failover_id };
        (span.first <= span.last && span.last < u64::MAX).then_some(span)
    }
}

/// Returns a new name for a head record, which states that an archive ends at `last_index`. The
/// name sorts among the segments, so that one listing finds both.
pub fn new_head_record(epoch: u64, failover_id: u64, last_index: u64) -> Result<String> {
    let (random, failover) = (new_request_id()?, failover_part(failover_id));
    Ok(format!("{FOLDER}/{epoch}/{last_index:020}.head.{random}{failover}{SUFFIX}"))
}

/// Returns the log index in the name of a head record, without its folder.
pub(super) fn head_index(name: &str) -> Option<u64> {
    name.strip_suffix(SUFFIX)?.split_once(".head.")?.0.parse().ok()
}

/// The part of an epoch's archive that follows a log index.
pub struct Tail {
    /// The segments that end after the index, ordered by their last index.
    pub spans: Vec<Span>,
    /// The latest head records, ordered by their last index.
    pub heads: Vec<Signed>,
}

impl Tail {
    /// Reads the archive of the ledger from which `backup` was taken.
    pub async fn read(store: &Store, backup: &Content, after_index: u64) -> Result<Self> {
        let folder = format!("{FOLDER}/{}", backup.recovery_epoch);
        let mut listed = store.bucket.list(&folder, &format!("{after_index:020}")).await?;
        listed.retain(|object| !are_rivals(failover_in(&object.name), backup.failover_id));
        let records = || listed.iter().filter(|object| object.name.ends_with(SUFFIX));
        let spans = records().filter_map(|object| Span::parse(&object.name));
        let spans = spans.filter(|span| span.last > after_index).collect();
        let last_head = records().filter_map(|object| head_index(&object.name)).max();
        let is_last = |name: &str| last_head.is_some() && head_index(name) == last_head;
        let mut latest: Vec<_> = records().filter(|object| is_last(&object.name)).collect();
        latest.sort_by_key(|object| Reverse(object.modified_at_ms));
        latest.truncate(HEADS_READ);
        latest.extend(records().filter(|object| object.name == RELEASED_HEAD));
        let mut heads = Vec::new();
        for object in latest {
            heads.extend(store.record(&format!("{folder}/{}", object.name)).await?);
        }
        heads.sort_by_key(|head| head.content.last_index);
        Ok(Self { spans, heads })
    }

    /// Returns the last log index that a head record states, or 0 without such a record.
    pub fn signed_end(&self) -> u64 {
        self.heads.last().map_or(0, |head| head.content.last_index)
    }
}

/// Downloads and verifies the record of a listed segment.
pub async fn segment_record(store: &Store, epoch: u64, span: Span) -> Result<Signed> {
    let name = span.record(epoch);
    store.record(&name).await?.ok_or_else(|| store.bucket.broken(&name, "the object is missing"))
}

/// A node's signed statement of where the log ended at a certain time.
#[derive(Clone, Debug)]
pub struct Anchor {
    pub log_index: u64,
    /// The state digest at `log_index`. `None` for the backup itself, whose manifest has the digest.
    pub state_digest: Option<String>,
    pub at_ms: i64,
}

/// The verified sequence of segments after a backup.
pub struct Continuation {
    /// The first log index and the encrypted object of each segment.
    pub segments: Vec<(u64, Object)>,
    /// The last log index that will be restored.
    pub last_index: u64,
    /// The latest statement that the restored entries cover. The restore contains every write up to
    /// that time, whichever later segments were deleted.
    pub anchor: Anchor,
}

impl Continuation {
    /// Finds the segments from a backup to `to_index`, or to the end of the archive.
    pub async fn find(store: &Store, backup: &Backup, to: Option<u64>) -> Result<Self> {
        let (epoch, start) = (backup.record.recovery_epoch, backup.record.last_index);
        let mut tail = Tail::read(store, &backup.record, start).await?;
        if tail.signed_end() > tail.spans.last().map_or(start, |span| span.last) {
            // `backup follow` may have added segments and a head record during the listing.
            tail.spans = Tail::read(store, &backup.record, start).await?.spans;
        }
        let path = select(&tail.spans, start, tail.signed_end(), to)?;
        let last_index = to.or(path.last().map(|span| span.last)).unwrap_or(start);
        let anchor =
            Anchor { log_index: start, state_digest: None, at_ms: backup.times.agreed_ms() };
        let mut found = Self { segments: Vec::new(), last_index, anchor };
        let reads = futures::stream::iter(path).map(|span| async move {
            segment_record(store, epoch, span).await.map(|record| (span, record))
        });
        let (mut records, mut chain) = (reads.buffered(CONCURRENT_REQUESTS), None);
        while let Some((span, record)) = records.try_next().await? {
            found.advance_anchor(&record, epoch);
            let Content { name, previous_chain_sha256, chain_sha256, objects, .. } = record.content;
            if chain.replace(chain_sha256).is_some_and(|chain| chain != previous_chain_sha256) {
                let why = "this segment does not continue from the end of the previous segment";
                return Err(store.bucket.broken(&name, why));
            }
            found.segments.extend(objects.into_iter().map(|object| (span.first, object)));
        }
        for head in &tail.heads {
            found.advance_anchor(head, epoch);
        }
        Ok(found)
    }

    fn advance_anchor(&mut self, record: &Signed, epoch: u64) {
        let Signed { content, attestation, times } = record;
        let (log_index, at_ms) = (attestation.log_index, times.agreed_ms());
        let is_later = (log_index, at_ms) > (self.anchor.log_index, self.anchor.at_ms);
        let knew_the_end = content.had_quorum && attestation.recovery_epoch == epoch;
        if knew_the_end && is_later && log_index <= self.last_index {
            let state_digest = Some(hex(&attestation.state_digest));
            self.anchor = Anchor { log_index, state_digest, at_ms };
        }
    }
}

/// Selects consecutive segments from the entry after `start` to the entry `to`. Without `to`, they
/// must reach both the last listed entry and `signed_end`.
///
/// Segments can overlap, for example when an upload that had timed out was stored after all.
fn select(listed: &[Span], start: u64, signed_end: u64, to: Option<u64>) -> Result<Vec<Span>> {
    // Maps the last index of each reachable segment to that segment.
    let mut reached = BTreeMap::new();
    for span in listed {
        if span.first <= start + 1 || reached.contains_key(&(span.first - 1)) {
            reached.entry(span.last).or_insert(*span);
        }
    }
    let reachable = reached.keys().next_back().copied().unwrap_or(start);
    let end = listed.iter().map(|span| span.last).fold(start.max(signed_end), u64::max);
    let wanted = to.unwrap_or(end);
    if !(start..=end).contains(&wanted) {
        let message = text!(
            "cannot restore up to log entry {wanted}: this backup and its archive cover the \
             entries {start} to {end}"
        );
        let reason = "POSITION_NOT_HELD".to_owned();
        return Err(BackupError::NotRestored { reason, message }.into());
    }
    if wanted > reachable {
        let later = listed.iter().map(|span| span.first).filter(|first| *first > reachable + 1);
        let gap = BackupError::Gap {
            from_index: reachable + 1,
            begins_at: later.min().unwrap_or(end + 1),
            why: "their segments were deleted from the store, or were never archived".to_owned(),
        };
        let advice = "use a backup from after the gap, recover the segments from the bucket's \
                      earlier versions, or restore up to the entry before the gap with \
                      --to-position";
        return Err(anyhow::Error::new(gap).context(Advice(advice.to_owned())));
    }
    let last = reached.range(wanted..).next().map(|(_, span)| *span).filter(|_| wanted > start);
    let earlier = |span: &Span| reached.get(&span.first.checked_sub(1)?).copied();
    let mut path: Vec<Span> = std::iter::successors(last, earlier).collect();
    path.reverse();
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Selects segments after a backup at index 10. Returns their first indexes or a reason code.
    fn firsts(listed: &[(u64, u64)], head: u64, to: Option<u64>) -> Result<Vec<u64>, String> {
        let listed: Vec<Span> =
            listed.iter().map(|&(first, last)| Span { first, last, failover_id: 0 }).collect();
        match select(&listed, 10, head, to) {
            Ok(path) => Ok(path.iter().map(|span| span.first).collect()),
            Err(error) => Err(error.downcast_ref::<BackupError>().expect("coded").reason().into()),
        }
    }

    #[test]
    fn names_keep_the_failover_id() {
        for failover_id in [0, u64::MAX] {
            let span = Span { first: 5, last: 9, failover_id };
            assert_eq!(Span::parse(&span.record(1)["log/1/".len()..]), Some(span));
            let head = new_head_record(1, failover_id, 9).expect("a name");
            let head = &head["log/1/".len()..];
            assert_eq!((head_index(head), failover_in(head)), (Some(9), failover_id));
            assert_eq!(Span::parse(head), None);
        }
    }

    #[test]
    fn overlapping_segments_yield_one_consecutive_sequence() {
        let listed = [(8, 12), (13, 14), (13, 17), (18, 20)];
        assert_eq!(firsts(&listed, 20, None), Ok(vec![8, 13, 18]));
        assert_eq!(firsts(&listed, 20, Some(15)), Ok(vec![8, 13]));
        assert_eq!(firsts(&listed, 20, Some(10)), Ok(vec![]));
        assert_eq!(firsts(&[], 7, None), Ok(vec![]), "the backup is newer than the archive");
    }

    #[test]
    fn missing_segments_are_a_gap_unless_the_restore_ends_before_them() {
        let gap = Err("ARCHIVE_GAP".to_owned());
        assert_eq!(firsts(&[(11, 12), (15, 16)], 0, None), gap);
        assert_eq!(firsts(&[(12, 16)], 0, None), gap);
        assert_eq!(firsts(&[(11, 12)], 16, None), gap, "the head proves that more was archived");
        assert_eq!(firsts(&[(11, 12), (15, 16)], 16, Some(12)), Ok(vec![11]));
        for outside in [9, 13] {
            assert_eq!(firsts(&[(11, 12)], 12, Some(outside)), Err("POSITION_NOT_HELD".into()));
        }
    }
}
