//! The finished report, and the limit on its size.

use std::collections::BTreeMap;

use registry_wording::text;

use super::history::Controls;
use super::kind::{Kind, Level};
use super::line::Exception;

/// Maximum number of lines of one kind that are listed individually. One further line summarizes
/// the rest.
pub(super) const LINES_PER_KIND_LIMIT: u64 = 10_000;

/// The exceptions of one calendar day in Beijing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The control mode (basic or strict) at the start of the day.
    pub controls_at_start: Controls,
    /// The control mode (basic or strict) at the end of the day, or the current mode if the day has
    /// not ended.
    pub controls: Controls,
    /// The number of events that were recorded on the day.
    pub event_count: u64,
    /// The lines, sorted by level and then by event. [`Kind::OfficerAlone`] comes last in its level.
    pub lines: Vec<Exception>,
    counts: BTreeMap<Kind, u64>,
    /// For each kind with more than `LINES_PER_KIND_LIMIT` exceptions, the line that summarizes the
    /// unlisted exceptions.
    overflow: BTreeMap<Kind, Exception>,
}

impl Report {
    /// Returns the number of exceptions of a level, including those that appear only in a summary
    /// line.
    #[must_use]
    pub fn count(&self, level: Level) -> u64 {
        self.counts.iter().filter(|(kind, _)| kind.level() == level).map(|(_, count)| count).sum()
    }

    pub(super) fn add(&mut self, line: Exception) {
        let count = self.counts.entry(line.kind).or_default();
        *count += 1;
        if *count <= LINES_PER_KIND_LIMIT {
            self.lines.push(line);
            return;
        }
        let rest = self.overflow.entry(line.kind).or_insert_with(|| {
            Exception::summary(line.kind, (line.event, line.ledger_time_ms), "")
        });
        for (sum, amount) in [(&mut rest.fen, line.fen), (&mut rest.tonnes, line.tonnes)] {
            *sum = amount.map(|amount| amount.saturating_add(sum.unwrap_or(0))).or(*sum);
        }
    }

    pub(super) fn finish(&mut self) {
        for (kind, mut rest) in std::mem::take(&mut self.overflow) {
            let count = self.counts[&kind] - LINES_PER_KIND_LIMIT;
            rest.description = text!("this line sums up {count} further exceptions of this kind");
            self.lines.push(rest);
        }
        // Within a level, sort `OfficerAlone` last. Those lines can be numerous, and would hide the
        // more specific lines.
        self.lines
            .sort_by_key(|line| (line.kind.level(), line.kind == Kind::OfficerAlone, line.event));
    }
}
