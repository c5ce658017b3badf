//! Checks the numbers of accounts, pledges and other things, and finds a thing by its number.
//!
//! Numbers count from 1. A failover can leave a gap of at least 100 numbers, which ends at a
//! multiple of 100.

mod id_offset;

use std::fmt::Display;
use std::ops::{Deref, DerefMut};

pub(crate) use self::id_offset::IdOffset;
use crate::finding::{CheckResult, same};
use crate::journal::bytes::{DecodeError, Reader, Wire};
use crate::state::stored_books::Mark;

const GAP: u64 = 100;

/// Returns whether `number` may be assigned after `last`.
pub(crate) fn may_follow(last: u64, number: u64) -> bool {
    number == last + 1 || (number > last + GAP && number % GAP == 1)
}

/// Checks that `number` may be assigned after `last`.
pub(crate) fn follows(what: impl Display, last: u64, number: u64) -> CheckResult {
    if may_follow(last, number) { Ok(()) } else { same(what, last + 1, number) }
}

/// Items in the order of their numbers. It dereferences to the items without their numbers.
#[derive(Clone, Debug)]
pub(crate) struct Numbered<T> {
    items: Vec<T>,
    /// The number and the index of the first item after each gap.
    jumps: Vec<(u64, u64)>,
}

impl<T> Default for Numbered<T> {
    fn default() -> Self {
        Self { items: Vec::new(), jumps: Vec::new() }
    }
}

impl<T> Numbered<T> {
    fn number_at(&self, index: u64) -> u64 {
        let jump = self.jumps.iter().rfind(|(_, first)| *first <= index);
        jump.map_or(index + 1, |(number, first)| number + (index - first))
    }

    /// Returns the last item's number, or 0.
    pub(crate) fn last_number(&self) -> u64 {
        (self.len() as u64).checked_sub(1).map_or(0, |index| self.number_at(index))
    }

    pub(crate) fn index_of(&self, number: u64) -> Option<usize> {
        let jump = self.jumps.iter().rfind(|(first, _)| *first <= number);
        let (first, index) = jump.copied().unwrap_or((1, 0));
        let index = number.checked_sub(first)?.checked_add(index)?;
        let is_there = index < self.len() as u64 && self.number_at(index) == number;
        is_there.then_some(usize::try_from(index).ok()?)
    }

    /// Returns how many items there are up to an item's number.
    pub(crate) fn count_through(&self, number: u64) -> usize {
        self.index_of(number).map_or(0, |index| index + 1)
    }

    /// Returns the number that follows an item's number, or 0, in this list.
    pub(crate) fn number_after(&self, number: u64) -> u64 {
        self.number_at(self.count_through(number) as u64)
    }

    pub(crate) fn find(&self, number: u64) -> Option<&T> {
        self.items.get(self.index_of(number)?)
    }

    pub(crate) fn find_mut(&mut self, number: u64) -> Option<&mut T> {
        let index = self.index_of(number)?;
        self.items.get_mut(index)
    }

    /// Appends an item, whose number must have passed [`follows`].
    pub(crate) fn push(&mut self, number: u64, item: T) {
        if number != self.last_number() + 1 {
            self.jumps.push((number, self.len() as u64));
        }
        self.items.push(item);
    }

    pub(crate) fn with_numbers(&self) -> impl Iterator<Item = (u64, &T)> {
        (0..).map(|index| self.number_at(index)).zip(&self.items)
    }
}

impl<T> Deref for Numbered<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.items
    }
}

impl<T> DerefMut for Numbered<T> {
    fn deref_mut(&mut self) -> &mut [T] {
        &mut self.items
    }
}

const MARK: Mark = Mark::of(stringify!(Numbered items jumps));

impl<T: Wire> Wire for Numbered<T> {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        MARK.expect_in(from)?;
        Ok(Self { items: from.read()?, jumps: from.read()? })
    }
    fn put(&self, to: &mut Vec<u8>) {
        MARK.put(to);
        self.items.put(to);
        self.jumps.put(to);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skipped_number_names_no_item() {
        let numbers = [201, 202, 501, 502, 901];
        let mut list = Numbered::default();
        for number in numbers {
            assert!(may_follow(list.last_number(), number));
            list.push(number, number);
        }
        assert!(list.with_numbers().all(|(number, item)| number == *item));
        for number in 0..1_000 {
            assert_eq!(list.find(number), numbers.iter().find(|it| **it == number));
        }
        assert_eq!([0, 202, 501].map(|it| list.number_after(it)), [201, 501, 502]);
        assert!(![901, 903, 1_001, 1_102].iter().any(|number| may_follow(901, *number)));
    }
}
