//! The index of a day's trades by status.

use std::ops::Range;

use crate::base::collections::number_index::NumberIndex;
use crate::base::types::{AccountId, TradeStatus};
use crate::topics::query::views::StatusFilter;
use crate::topics::settlement::day::Slot;
use crate::topics::settlement::trades::Trades;

/// Finds a day's trades by status.
///
/// Each status has a bitmap with one bit per trade. Accepting and delivering change 64 trades with
/// one operation, and a query skips 64 trades with one comparison.
#[derive(Clone, Debug, Default)]
pub(crate) struct TradesByStatus {
    accepted: Bitmap,
    delivered: Bitmap,
    held: Bitmap,
    failed: Bitmap,
    voided: Bitmap,
    covered: Bitmap,
    /// The indexes of the held trades, by buyer and by seller.
    held_by_account: NumberIndex<AccountId>,
}

/// A set of trade indexes. It ends after the last word that ever had a member, so a status that no
/// trade has takes no memory.
#[derive(Clone, Debug, Default)]
struct Bitmap(Vec<u64>);

/// Iterates over the words that cover `places`, each with the mask of the covered bits.
fn masks(places: Range<usize>) -> impl Iterator<Item = (usize, u64)> {
    (places.start / 64..places.end.div_ceil(64)).map(move |word| {
        let from = |place: usize| match place.saturating_sub(word.saturating_mul(64)) {
            bit @ 0..64 => u64::MAX << bit,
            _ => 0,
        };
        (word, from(places.start) & !from(places.end))
    })
}

impl Bitmap {
    fn insert(&mut self, word: usize, bits: u64) {
        if self.0.len() <= word {
            self.0.resize(word.saturating_add(1), 0);
        }
        if let Some(word) = self.0.get_mut(word) {
            *word |= bits;
        }
    }

    /// Clears the bits of `mask` in a word, and returns the bits that were set.
    fn take(&mut self, word: usize, mask: u64) -> u64 {
        let Some(word) = self.0.get_mut(word) else { return 0 };
        let taken = *word & mask;
        *word &= !mask;
        taken
    }

    fn starting_at(&self, first: u32) -> impl Iterator<Item = u32> {
        let skipped = usize::try_from(first / 64).unwrap_or(usize::MAX);
        let words = self.0.iter().enumerate().skip(skipped).filter(|(_, bits)| **bits != 0);
        let places = words.flat_map(|(word, bits)| {
            let start = u32::try_from(word.saturating_mul(64)).unwrap_or(u32::MAX);
            (0..64_u32).filter(move |bit| (bits >> bit) & 1 == 1).map(move |bit| start | bit)
        });
        places.skip_while(move |place| *place < first)
    }
}

impl TradesByStatus {
    fn bitmap_mut(&mut self, status: TradeStatus) -> &mut Bitmap {
        match status {
            TradeStatus::Accepted => &mut self.accepted,
            TradeStatus::Delivered => &mut self.delivered,
            TradeStatus::Held(_) => &mut self.held,
            TradeStatus::Failed(_) => &mut self.failed,
            TradeStatus::Voided => &mut self.voided,
            TradeStatus::Covered => &mut self.covered,
        }
    }

    /// Adds new trades, which are either accepted or delivered.
    pub(crate) fn append(&mut self, places: Range<usize>, status: TradeStatus) {
        let bitmap = self.bitmap_mut(status);
        masks(places).for_each(|(word, mask)| bitmap.insert(word, mask));
    }

    /// Lists the trade at index `place` under the status that it now has.
    pub(crate) fn update(&mut self, place: usize, slot: &Slot) {
        let (word, bit) = (place / 64, 1 << (place % 64));
        let Self { accepted, delivered, held, failed, voided, covered, held_by_account } = self;
        for bitmap in [accepted, delivered, failed, voided, covered] {
            bitmap.take(word, bit);
        }
        let was_held = held.take(word, bit) != 0;
        let number = u64::try_from(place).unwrap_or(u64::MAX);
        for party in [slot.trade.buyer, slot.trade.seller] {
            if matches!(slot.status, TradeStatus::Held(_)) {
                held_by_account.insert(party, number);
            } else if was_held {
                held_by_account.remove(party, number);
            }
        }
        self.bitmap_mut(slot.status).insert(word, bit);
    }

    /// Iterates over the indexes of the trades with this status, from the index `first` on.
    pub(crate) fn places(&self, status: StatusFilter, first: u32) -> impl Iterator<Item = u32> {
        let bitmap = match status {
            StatusFilter::Accepted => &self.accepted,
            StatusFilter::Delivered => &self.delivered,
            StatusFilter::Held => &self.held,
            StatusFilter::Failed => &self.failed,
            StatusFilter::Voided => &self.voided,
            StatusFilter::Covered => &self.covered,
        };
        bitmap.starting_at(first)
    }

    /// Iterates over the indexes of the held trades in which an account is buyer or seller.
    pub(crate) fn held_of(&self, account: AccountId) -> impl Iterator<Item = u32> {
        self.held_by_account.starting_at(account, 0).filter_map(|place| u32::try_from(place).ok())
    }

    /// Counts the held trades in which an account is buyer or seller.
    pub(crate) fn count_held(&self, account: AccountId) -> usize {
        self.held_by_account.count(account)
    }
}

impl Trades {
    /// Sets the status of the trade at index `place`, and returns its previous status.
    pub(crate) fn replace_status(
        &mut self,
        place: usize,
        status: TradeStatus,
    ) -> Option<TradeStatus> {
        let slot = self.slots.get_mut(place)?;
        let before = std::mem::replace(&mut slot.status, status);
        self.by_status.update(place, slot);
        Some(before)
    }

    /// Sets the statuses of loaded trades from the index `first` on. All of those trades must still
    /// have the status `Accepted`.
    pub(crate) fn load_statuses(&mut self, first: usize, statuses: &[TradeStatus]) {
        self.index_delivery(first..first.saturating_add(statuses.len()), false);
        for (place, status) in (first..).zip(statuses) {
            let Some(slot) = self.slots.get_mut(place) else { continue };
            slot.status = *status;
            if *status != TradeStatus::Delivered {
                self.by_status.update(place, slot);
            }
        }
    }

    /// Updates the index after a delivery step has attempted all accepted trades in `places`. The
    /// trades themselves are read only if the step held any of them.
    pub(crate) fn index_delivery(&mut self, places: Range<usize>, has_held: bool) {
        let index = &mut self.by_status;
        for (word, mask) in masks(places.clone()) {
            index.delivered.insert(word, index.accepted.take(word, mask));
        }
        if has_held {
            let slots = places.clone().zip(self.slots.range(places));
            let held = slots.filter(|(_, slot)| matches!(slot.status, TradeStatus::Held(_)));
            held.for_each(|(place, slot)| index.update(place, slot));
        }
    }
}
