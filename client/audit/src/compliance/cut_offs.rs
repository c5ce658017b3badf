//! Records emitters' holdings at the end of each day that can be a carry-over cut-off, the day on
//! which holdings are measured for the limit.
//!
//! No holdings are recorded if the cut-off was set retroactively, or if an older release audited
//! that day.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::books::Books;
use crate::journal::code::{HolderKind, PositionPart};
use crate::lock::Locks;
use crate::state::stored_books::kept;

/// Tonnes by account and vintage.
type Held = BTreeMap<(u64, u64), i128>;

#[derive(Clone, Debug, Default)]
pub(crate) struct CutOffs {
    /// Snapshots of holdings, as `(first_day, end_day, holdings)`. A snapshot is valid for the end
    /// of each day in `first_day..end_day`.
    passed: Vec<(i64, i64, Held)>,
    /// The net purchases that were delivered after a snapshot in `passed` was taken, by the
    /// snapshot's first day and the trade date. Snapshots made by an older release have no entry.
    delivered_later: BTreeMap<i64, BTreeMap<i64, Held>>,
}

kept!(CutOffs: passed; added delivered_later);

/// An account's holding at a carry-over cut-off, in tonnes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Holding {
    /// The allowances that were booked to the account at the cut-off.
    pub(crate) booked: i128,
    /// The holding if all trades made by the cut-off count as delivered.
    pub(crate) with_late_trades: i128,
}

impl CutOffs {
    /// Records the current holdings as those at the end of each of `days`.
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
        self.delivered_later.insert(days.start, BTreeMap::new());
    }

    /// Empties `books.just_delivered`, and records the trades that were made by a carry-over
    /// cut-off but delivered after it.
    pub(crate) fn note_deliveries(&mut self, books: &mut Books) {
        let trades = std::mem::take(&mut books.just_delivered);
        let Some(date) = books.trading_day.filter(|_| !trades.is_empty()) else { return };
        for (first, ..) in self.passed.iter().filter(|(_, end, _)| date.days() < *end) {
            let Some(by_date) = self.delivered_later.get_mut(first) else { continue };
            let bought = by_date.entry(date.days()).or_default();
            for trade in &trades {
                let Some(vintage) = trade.instrument.vintage() else { continue };
                *bought.entry((trade.buyer, vintage)).or_default() += i128::from(trade.tonnes);
                *bought.entry((trade.seller, vintage)).or_default() -= i128::from(trade.tonnes);
            }
        }
    }

    /// Returns an account's holding of all vintages earlier than `before` at the end of `day`, if
    /// it was recorded.
    pub(crate) fn held(&self, account: u64, before: u64, day: i64) -> Option<Holding> {
        let (first, _, held) =
            self.passed.iter().find(|(first, end, _)| (*first..*end).contains(&day))?;
        let sum = |held: &Held| -> i128 {
            held.range((account, 0)..(account, before)).map(|(_, tonnes)| tonnes).sum()
        };
        let later = self.delivered_later.get(first)?.range(..=day);
        let (booked, bought) = (sum(held), later.map(|(_, bought)| sum(bought)).sum::<i128>());
        Some(Holding { booked, with_late_trades: (booked + bought).max(0) })
    }
}
