//! What emitters held at the end of a day that can be the cut-off of a carry-over.
//!
//! A cut-off that is entered when it is over already is not among them, nor one that was
//! passed by the audit of an earlier release.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::books::Books;
use crate::code::{HolderKind, PositionPart};
use crate::kept::kept;
use crate::locks::Locks;

/// Tonnes by account and vintage.
type Held = BTreeMap<(u64, u64), i128>;

#[derive(Clone, Debug, Default)]
pub(crate) struct CutOffs {
    /// With the first day that ended so, and the first that need not have.
    passed: Vec<(i64, i64, Held)>,
}

kept!(CutOffs: passed);

impl CutOffs {
    /// These days have ended with the books as they are.
    pub(crate) fn pass(&mut self, days: Range<i64>, books: &Books, locks: &Locks) {
        let may_emit = |account| books.kind(account).is_none_or(|kind| kind == HolderKind::Emitter);
        let unapplied = books.accounts().flat_map(|(account, of)| {
            of.holdings.iter().map(move |(instrument, parts)| {
                let all: i128 = parts.iter().copied().map(i128::from).sum();
                (account, *instrument, all - i128::from(parts[PositionPart::PendingOut as usize]))
            })
        });
        let locked =
            locks.held().map(|(account, instrument, tonnes)| (account, instrument, tonnes.into()));
        let mut held = Held::new();
        for (account, instrument, tonnes) in unapplied.chain(locked) {
            if let Some(vintage) = instrument.vintage().filter(|_| tonnes > 0 && may_emit(account))
            {
                *held.entry((account, vintage)).or_default() += tonnes;
            }
        }
        self.passed.push((days.start, days.end, held));
    }

    /// Of all vintages before one, if that day's end was remembered.
    pub(crate) fn held(&self, account: u64, before: u64, day: i64) -> Option<i128> {
        let (.., held) =
            self.passed.iter().find(|(first, end, _)| (*first..*end).contains(&day))?;
        Some(held.range((account, 0)..(account, before)).map(|(_, tonnes)| tonnes).sum())
    }
}
