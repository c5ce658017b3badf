//! A compact list of one account's amounts by settlement day.
//!
//! Ten years give a market millions of such amounts, and the audit rarely reads the old ones. An
//! entry here takes about five bytes, and an entry of a map takes ten times as much.

use std::ops::RangeInclusive;

use super::stored_books::kept;
use crate::journal::bytes::{Reader, Wire as _};
use crate::journal::code::Date;

#[derive(Clone, Debug, Default)]
pub(crate) struct DailySums {
    /// For each entry, its distance in days from the previous entry, and its amount.
    entries: Vec<u8>,
    /// The day of the last entry, in days since 1970-01-01.
    last_day: i64,
}

kept!(DailySums: entries, last_day);

impl DailySums {
    /// Adds an amount to a day. The days may come in any order.
    pub(crate) fn add(&mut self, date: Date, amount: i64) {
        self.push(date.days(), amount);
    }

    /// Like [`Self::add`], for a day in days since 1970-01-01.
    pub(crate) fn push(&mut self, day: i64, amount: i64) {
        (day.wrapping_sub(self.last_day), amount).put(&mut self.entries);
        self.last_day = day;
    }

    fn iter(&self) -> impl Iterator<Item = (i64, i64)> {
        let (mut reader, mut day) = (Reader::new(&self.entries), 0_i64);
        std::iter::from_fn(move || {
            let (distance, amount): (i64, i64) = reader.read().ok()?;
            day = day.wrapping_add(distance);
            Some((day, amount))
        })
    }

    /// Returns whether an amount was added to a day, even if the day's sum is zero.
    pub(crate) fn has(&self, date: Date) -> bool {
        let wanted = date.days();
        self.iter().any(|(day, _)| day == wanted)
    }

    pub(crate) fn total(&self) -> i128 {
        self.iter().map(|(_, amount)| i128::from(amount)).sum()
    }

    pub(crate) fn sum(&self, dates: &RangeInclusive<Date>) -> i128 {
        self.sum_of_days(&(dates.start().days()..=dates.end().days()))
    }

    /// Like [`Self::sum`], for days since 1970-01-01.
    pub(crate) fn sum_of_days(&self, days: &RangeInclusive<i64>) -> i128 {
        let counted = self.iter().filter(|(day, _)| days.contains(day));
        counted.map(|(_, amount)| i128::from(amount)).sum()
    }

    /// Removes the days up to and including `through`, and returns their sum.
    pub(crate) fn take_through(&mut self, through: Date) -> i128 {
        let (all, last) = (std::mem::take(self), through.days());
        all.iter().filter(|(day, _)| *day > last).for_each(|(day, amount)| self.push(day, amount));
        all.total() - self.total()
    }
}

#[test]
fn sums_include_corrections_of_earlier_days() {
    let day = |day: u32| Date::from_number(20_261_000 + day).expect("a date");
    let mut sums = DailySums::default();
    for (date, amount) in [(12, 5), (13, i64::MAX), (14, i64::MAX), (12, -5), (15, -7)] {
        sums.add(day(date), amount);
    }
    assert_eq!([11, 12].map(|date| sums.has(day(date))), [false, true]);
    assert_eq!(sums.sum(&(day(12)..=day(12))), 0);
    assert_eq!(sums.sum(&(day(13)..=day(14))), 2 * i128::from(i64::MAX));
    assert_eq!(sums.take_through(day(13)), i128::from(i64::MAX));
    assert_eq!((sums.total(), sums.has(day(13))), (i128::from(i64::MAX) - 7, false));
}
