//! The events of the topic `query`, and the subjects under which they are indexed.

use super::publication::EarlierTotals;
use crate::journal::{Subject, topic_events};

topic_events! {
    QueryEvent;

    /// The trading totals from before the first settlement day were recorded.
    EarlierTotalsSet = 80 {
        totals: Box<EarlierTotals>,
    }
}

impl QueryEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::EarlierTotalsSet { ref totals } => vec![Subject::Instrument(totals.instrument)],
        }
    }
}
