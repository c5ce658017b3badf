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
    /// For each entry of `passed`, by its first day: the net purchases that were delivered after
    /// it, by trade date. An entry that an older release made has none here.
    delivered_later: BTreeMap<i64, BTreeMap<i64, Held>>,
}

kept!(CutOffs: passed; added delivered_later);

/// An account's tonnes at a cut-off.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Holding {
    /// The tonnes that were in the account.
    pub(crate) booked: i128,
    /// The tonnes if the trades that were made by the cut-off count as delivered.
    pub(crate) with_late_trades: i128,
}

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
        self.delivered_later.insert(days.start, BTreeMap::new());
    }

    /// Takes the trades that an event has delivered, and records those of a day that ended by a
    /// cut-off.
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

    /// Of all vintages before one, if that day's end was remembered.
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
