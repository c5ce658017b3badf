//! Finds a day's trades by the exchange's numbers.

use std::collections::BTreeMap;

use crate::base::collections::segmented::Segmented;
use crate::base::types::TradeNumber;
use crate::topics::settlement::chunk::stored_index;
use crate::topics::settlement::day::Slot;

/// A late number is inserted into a sorted list if at most this many greater numbers came before it.
const REORDER_LIMIT: usize = 2_048;

/// Finds a trade's index by its trade number.
///
/// An exchange numbers its trades sequentially, so the numbers normally ascend, both among trades
/// in chunks and among immediate trades. Each of those two groups is kept in a sorted list, where a
/// trade costs four bytes and is appended without a search. Concurrent callers overtake each
/// other, so a number that is only slightly late is inserted into the list too. Only a number that
/// arrives much later goes into a tree.
#[derive(Clone, Debug, Default)]
pub(crate) struct NumberIndex {
    stream: Ascending,
    immediate: Ascending,
    late: BTreeMap<TradeNumber, u32>,
}

/// A list of trade indexes, in ascending order of the trades' numbers.
#[derive(Clone, Debug, Default)]
struct Ascending {
    greatest: TradeNumber,
    places: Vec<u32>,
}

impl NumberIndex {
    /// Returns the index in `slots` of the trade with this number.
    pub(crate) fn place(&self, number: TradeNumber, slots: &Segmented<Slot>) -> Option<u32> {
        [&self.stream, &self.immediate]
            .into_iter()
            .find_map(|chain| chain.place(number, slots))
            .or_else(|| self.late.get(&number).copied())
    }

    /// Returns whether `number` is greater than every number in the index.
    pub(crate) fn is_above_all(&self, number: TradeNumber) -> bool {
        // The out-of-order numbers in `late` need no check, because each of them is below one of
        // these two maximums.
        number > self.stream.greatest && number > self.immediate.greatest
    }

    /// Adds the number of the trade that will be appended to `slots` next. The number must not be in
    /// the index yet.
    pub(crate) fn insert(&mut self, number: TradeNumber, slots: &Segmented<Slot>, immediate: bool) {
        let place = stored_index(slots.len());
        let chain = if immediate { &mut self.immediate } else { &mut self.stream };
        if number > chain.greatest {
            chain.greatest = number;
            chain.places.push(place);
        } else if let Err(at) = chain.search(number, slots)
            && chain.places.len().saturating_sub(at) <= REORDER_LIMIT
        {
            chain.places.insert(at, place);
        } else {
            self.late.insert(number, place);
        }
    }

    /// Returns how many trade numbers the index holds.
    pub(crate) fn len(&self) -> usize {
        [self.stream.places.len(), self.immediate.places.len(), self.late.len()]
            .into_iter()
            .fold(0, usize::saturating_add)
    }
}

impl Ascending {
    fn place(&self, number: TradeNumber, slots: &Segmented<Slot>) -> Option<u32> {
        if number > self.greatest {
            return None;
        }
        self.places.get(self.search(number, slots).ok()?).copied()
    }

    /// Searches like [`slice::binary_search`]. It tries the newest trades first, because they are
    /// wanted most often and are still in the processor's cache.
    fn search(&self, number: TradeNumber, slots: &Segmented<Slot>) -> Result<usize, usize> {
        const NEWEST: usize = 256;
        let number_at = |place: &u32| {
            usize::try_from(*place).ok().and_then(|at| slots.get(at)).map(|slot| slot.trade.number)
        };
        let newest = self.places.len().saturating_sub(NEWEST);
        let is_new = self.places.get(newest).and_then(number_at) <= Some(number);
        let first = if is_new { newest } else { 0 };
        let places = self.places.get(first..).unwrap_or_default();
        let shifted = |at: usize| at.saturating_add(first);
        places.binary_search_by_key(&Some(number), number_at).map(shifted).map_err(shifted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::types::{
        AccountId, BankId, Fen, InstrumentCode, LedgerTime, Price, Quantity, Trade, TradeKind,
        TradeStatus,
    };

    fn slot(number: u64, immediate: bool) -> Slot {
        let trade = Trade {
            number: TradeNumber(number),
            kind: TradeKind::Listed,
            instrument: InstrumentCode::parse("CEA-2020").unwrap(),
            buyer: AccountId(1),
            seller: AccountId(2),
            buyer_bank: BankId(102),
            seller_bank: BankId(103),
            quantity: Quantity(1),
            price: Price(Fen(4_306).0),
            traded_at: LedgerTime(0),
        };
        Slot { trade, status: TradeStatus::Accepted, immediate }
    }

    #[test]
    fn every_number_is_found_in_whatever_order_they_came() {
        let numbers = [5, 7, 900, 6, 8, 901, 1, 902, 3, 1_000];
        let mut index = NumberIndex::default();
        let mut slots = Segmented::default();
        for number in numbers {
            let immediate = number > 800;
            assert_eq!(index.place(TradeNumber(number), &slots), None);
            index.insert(TradeNumber(number), &slots, immediate);
            slots.push(slot(number, immediate));
        }
        for (place, number) in (0..).zip(numbers) {
            assert_eq!(index.place(TradeNumber(number), &slots), Some(place), "{number}");
        }
        assert_eq!(index.place(TradeNumber(4), &slots), None);
        assert!(index.is_above_all(TradeNumber(1_001)) && !index.is_above_all(TradeNumber(950)));
        assert_eq!(index.len(), numbers.len());
    }

    #[test]
    fn only_a_number_that_is_very_late_goes_into_the_tree() {
        // The even numbers come in order. Three odd numbers follow, each later than the last.
        let evens = (1..=3_000).map(|half| 2 * half);
        let numbers: Vec<u64> = evens.chain([5_991, 4_001, 3]).collect();
        let (mut index, mut slots) = (NumberIndex::default(), Segmented::default());
        for number in &numbers {
            index.insert(TradeNumber(*number), &slots, true);
            slots.push(slot(*number, true));
        }
        assert_eq!(index.late.keys().collect::<Vec<_>>(), [&TradeNumber(3)]);
        for number in 1..=6_001 {
            let found = index.place(TradeNumber(number), &slots).map(|place| place as usize);
            assert_eq!(found, numbers.iter().position(|it| *it == number), "{number}");
        }
    }
}
