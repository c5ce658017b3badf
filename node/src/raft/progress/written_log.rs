//! Estimates the size of the log after a given index. RocksDB's own estimate covers only flushed
//! files, whereas this module counts an entry as soon as it is written.

use std::collections::VecDeque;

/// The log's size is sampled each time the log grows by `greatest_bytes / PARTS` bytes. More parts
/// make the size estimate more precise.
const PARTS: u64 = 64;

pub(in crate::raft) struct WrittenLog {
    /// Minimum number of bytes by which the log must grow between two samples.
    step_bytes: u64,
    /// Samples of the log's growth, oldest first.
    marks: VecDeque<Mark>,
    written_bytes: u64,
}

/// A sample of the log's growth: the log ended at `log_index` when a total of `written_bytes` bytes
/// had been written.
struct Mark {
    log_index: u64,
    written_bytes: u64,
}

impl WrittenLog {
    pub(in crate::raft) fn new(greatest_bytes: u64) -> Self {
        let step_bytes = (greatest_bytes / PARTS).max(1);
        Self { step_bytes, marks: VecDeque::new(), written_bytes: 0 }
    }

    /// Takes a sample of the log's growth. The caller must read `written_bytes` before
    /// `last_index`, so that the estimate stays an upper bound.
    pub(in crate::raft) fn look(&mut self, written_bytes: u64, last_index: u64, purged_index: u64) {
        self.written_bytes = written_bytes;
        while self.marks.get(1).is_some_and(|next| next.log_index <= purged_index) {
            self.marks.pop_front();
        }
        // A new leader may have truncated the log.
        while self.marks.back().is_some_and(|last| last.log_index > last_index) {
            self.marks.pop_back();
        }
        let last = self.marks.back().map(|last| last.written_bytes);
        if last.is_none_or(|last| written_bytes - last >= self.step_bytes) {
            self.marks.push_back(Mark { log_index: last_index, written_bytes });
        }
    }

    /// Returns an upper bound on the size of the log entries after `log_index`. Entries that were
    /// written before the first sample are not counted.
    pub(in crate::raft) fn bytes_behind(&self, log_index: u64) -> u64 {
        let before = self.marks.iter().rev().find(|mark| mark.log_index <= log_index);
        let before = before.or_else(|| self.marks.front());
        before.map_or(0, |mark| self.written_bytes - mark.written_bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_lies_behind_an_index_is_known_but_for_a_step() {
        let mut log = WrittenLog::new(6_400);
        assert_eq!(log.bytes_behind(0), 0);
        // Ten bytes per entry, and seven entries between samples.
        for last_index in (1_000..3_000).step_by(7) {
            log.look(last_index * 10, last_index, 0);
        }
        let exact = |index: u64| log.written_bytes - index * 10;
        for index in 1_000..2_990 {
            let told = log.bytes_behind(index);
            assert!((exact(index)..=exact(index) + 170).contains(&told), "{index}: {told}");
        }
        assert_eq!(log.bytes_behind(7), exact(1_000), "nobody counted what was written before");
    }

    #[test]
    fn marks_go_with_the_log_and_none_comes_while_nothing_is_written() {
        let mut log = WrittenLog::new(0);
        for _ in 0..100 {
            log.look(50, 5, 0);
        }
        assert_eq!(log.marks.len(), 1);
        for last_index in 6..100 {
            log.look(last_index * 10, last_index, 0);
        }
        log.look(1_000, 90, 80);
        assert_eq!(log.bytes_behind(90), 0, "nine entries were cut off");
        assert_eq!(log.marks.front().map(|mark| mark.log_index), Some(80));
        assert_eq!(log.bytes_behind(80), 200);
    }
}
