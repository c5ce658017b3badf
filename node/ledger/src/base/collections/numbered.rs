//! Lists whose items are numbered from 1, with the few gaps that failovers leave.

use std::iter::successors;
use std::ops::Range;

use super::segmented::Segmented;
use super::shared::Share;
use crate::base::encoding::codec::Problem;

/// A gap has at least this many numbers, and ends at a multiple of this number.
pub(crate) const MIN_GAP: u64 = 100;

/// The numbers that were assigned to one kind of thing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Numbers {
    last: u64,
    /// The skipped numbers, in ascending order.
    gaps: Vec<Range<u64>>,
}

impl Numbers {
    /// Returns the last assigned number, or 0.
    pub(crate) fn last(&self) -> u64 {
        self.last
    }

    /// Returns how many assigned numbers are below `number`, if that number is assigned.
    #[inline]
    pub(crate) fn index_of(&self, number: u64) -> Option<usize> {
        let mut index = number.checked_sub(1).filter(|_| number <= self.last)?;
        for gap in self.gaps.iter().take_while(|gap| gap.start <= number) {
            if number < gap.end {
                return None;
            }
            index = index.saturating_sub(gap.end.saturating_sub(gap.start));
        }
        usize::try_from(index).ok()
    }

    /// Iterates over the assigned numbers that are greater than `after`.
    pub(crate) fn after(&self, after: u64) -> impl Iterator<Item = u64> + use<> {
        let Self { last, gaps } = self.clone();
        let next = move |number: &u64| {
            let next = number.checked_add(1)?;
            let next = gaps.iter().find(|gap| gap.contains(&next)).map_or(next, |gap| gap.end);
            (next <= last).then_some(next)
        };
        successors(next(&after), next)
    }

    /// Checks that a loaded record has a number that the ledger can have assigned next.
    pub(crate) fn check_next(&self, number: u64, what: &str) -> Result<(), Problem> {
        let last = self.last;
        match number.checked_sub(last) {
            Some(1) => Ok(()),
            Some(step) if step > MIN_GAP && number % MIN_GAP == 1 => Ok(()),
            _ => Err(crate::diagnostic!("{what} {number} follows {what} {last}")),
        }
    }

    /// Assigns a number.
    ///
    /// # Panics
    /// Panics unless the number is greater than all assigned numbers.
    pub(crate) fn push(&mut self, number: u64) {
        assert!(number > self.last, "numbers are assigned in ascending order");
        let skipped = self.last.saturating_add(1)..number;
        if !skipped.is_empty() {
            self.gaps.push(skipped);
        }
        self.last = number;
    }
}

/// Items that are looked up by their numbers. A gap takes no memory.
#[derive(Clone, Debug)]
pub(crate) struct Numbered<T> {
    numbers: Numbers,
    items: Segmented<T>,
}

impl<T> Default for Numbered<T> {
    fn default() -> Self {
        Self { numbers: Numbers::default(), items: Segmented::default() }
    }
}

impl<T> Share for Numbered<T> {
    fn share(&mut self) {
        self.items.share();
    }
}

impl<T: Clone> Numbered<T> {
    pub(crate) fn numbers(&self) -> &Numbers {
        &self.numbers
    }

    pub(crate) fn len(&self) -> usize {
        self.items.len()
    }

    /// Returns the last item's number, or 0.
    pub(crate) fn last(&self) -> u32 {
        narrow(self.numbers.last())
    }

    /// Iterates over the items' numbers that are greater than `after`.
    pub(crate) fn numbers_after(&self, after: u32) -> impl Iterator<Item = u32> + use<T> {
        self.numbers.after(after.into()).map(narrow)
    }

    #[inline]
    pub(crate) fn get(&self, number: u32) -> Option<&T> {
        self.items.get(self.numbers.index_of(number.into())?)
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, number: u32) -> Option<&mut T> {
        self.items.get_mut(self.numbers.index_of(number.into())?)
    }

    /// Appends an item. Its number must be greater than all others.
    pub(crate) fn push(&mut self, number: u32, item: T) {
        self.numbers.push(number.into());
        self.items.push(item);
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, &T)> {
        self.numbers_after(0).zip(self.items.iter())
    }
}

fn narrow(number: u64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skipped_number_names_no_item() {
        let assigned = [201, 202, 501, 502, 503, 901];
        let mut list = Numbered::default();
        for number in assigned {
            assert_eq!(list.numbers().check_next(number.into(), "item"), Ok(()));
            list.push(number, number);
        }
        for number in 0..1_000 {
            assert_eq!(list.get(number), assigned.iter().find(|it| **it == number));
            let later = assigned.into_iter().filter(|it| *it > number);
            assert!(list.numbers_after(number).eq(later), "after {number}");
        }
        for number in [901, 903, 1_001, 1_102] {
            assert!(list.numbers().check_next(number, "item").is_err(), "{number}");
        }
    }
}
