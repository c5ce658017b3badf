//! Records emitters' holdings for carry-over limits. A limit depends on the holding at the end of
//! the cut-off day, so a snapshot is taken for each day that can be a cut-off.
//!
//! A day has no snapshot if it became the cut-off retroactively.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::books::Books;
use crate::journal::code::{HolderKind, PositionPart};
use crate::lock::Locks;
use crate::state::daily_sums::DailySums;
use crate::state::stored_books::kept;

/// Tonnes by account and vintage.
type Held = BTreeMap<(u64, u64), i128>;

#[derive(Clone, Debug, Default)]
pub(crate) struct CutOffs {
    /// Snapshots of holdings, as `(first_day, end_day, holdings)`. A snapshot is valid for the end
    /// of each day in `first_day..end_day`.
    passed: Vec<(i64, i64, Held)>,
    /// Net purchases that a snapshot in `passed` is missing, because they were delivered after it
    /// was taken.
    ///
    /// The keys are the snapshot's first day and then the trade date.
    delivered_later: BTreeMap<i64, BTreeMap<i64, Held>>,
    /// The earlier trade dates of `delivered_later` in a compact form, by the snapshot's first day,
    /// account and vintage. A registry that catches up on many days would otherwise fill the memory.
    delivered_earlier: BTreeMap<(i64, u64, u64), DailySums>,
}

kept!(CutOffs: passed, delivered_later, delivered_earlier);

/// An account's holding at a carry-over cut-off, in tonnes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Holding {
    /// The allowances that were booked to the account at the cut-off.
    pub(crate) booked: i128,
    /// The holding at the cut-off, including trades that were made by then but delivered later.
    pub(crate) with_late_trades: i128,
}

impl CutOffs {
    /// Takes a snapshot of the current holdings, and stores it as the end-of-day holdings for every
    /// day in `days`.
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

    /// Forgets the holdings at the ends of `today` and of later days, because those days are not
    /// over any more.
    pub(crate) fn reopen_days_from(&mut self, today: i64) {
        self.passed.retain_mut(|(first, end, _)| {
            *end = today.min(*end);
            *first < today
        });
        self.delivered_later.retain(|first, _| *first < today);
        self.delivered_earlier.retain(|(first, ..), _| *first < today);
    }

    /// Takes the trades from `books.just_delivered`, and records those that were made on or before
    /// a carry-over cut-off day but delivered after that day.
    pub(crate) fn note_deliveries(&mut self, books: &mut Books) {
        let trades = std::mem::take(&mut books.just_delivered);
        let Some(date) = books.trading_day.filter(|_| !trades.is_empty()) else { return };
        for (first, ..) in self.passed.iter().filter(|(_, end, _)| date.days() < *end) {
            let Some(by_date) = self.delivered_later.get_mut(first) else { continue };
            for (day, bought) in by_date.range_mut(..date.days()) {
                bought.retain(|&(account, vintage), tonnes| {
                    let Ok(tonnes) = i64::try_from(*tonnes) else { return true };
                    let sums = self.delivered_earlier.entry((*first, account, vintage));
                    sums.or_default().push(*day, tonnes);
                    false
                });
            }
            by_date.retain(|_, bought| !bought.is_empty());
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
        let earlier = self.delivered_earlier.range((*first, account, 0)..(*first, account, before));
        let earlier: i128 = earlier.map(|(_, sums)| sums.sum_of_days(&(i64::MIN..=day))).sum();
        Some(Holding { booked, with_late_trades: (booked + bought + earlier).max(0) })
    }
}

#[test]
fn late_trades_of_earlier_dates_are_compact_and_count_up_to_the_cut_off() {
    use crate::journal::code::{Date, Instrument};
    use crate::journal::trade::TradeLine;

    let (mut cut_offs, mut books) = (CutOffs::default(), Books::default());
    cut_offs.pass(20_000..20_100, &books, &Locks::default());
    let instrument = Instrument::of_vintage(2025);
    for day in 20_001..=20_050 {
        books.trading_day = Date::from_days(day);
        books.just_delivered = vec![TradeLine {
            buyer: 1,
            seller: 2,
            instrument,
            tonnes: 3,
            ..crate::tests::fixture::trade(1, 1)
        }];
        cut_offs.note_deliveries(&mut books);
    }
    assert_eq!(cut_offs.delivered_later[&20_000].len(), 1);
    let held = |before, day| cut_offs.held(1, before, day).map(|it| it.with_late_trades);
    assert_eq!(
        [held(2026, 20_010), held(2026, 20_099), held(2025, 20_099)],
        [30, 150, 0].map(Some)
    );
}
