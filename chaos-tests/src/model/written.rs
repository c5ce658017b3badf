//! Reads a parameter's value from the text that the table of parameters writes.

use registry_ledger::{AccountId, Date};

fn number(digits: &str) -> i64 {
    digits.parse().expect("digits where the table has digits")
}

/// `7.5` per cent are 750.
pub(super) fn hundredths(text: &str) -> i128 {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    i128::from(number(&format!("{whole}{decimals:0<2}")))
}

pub(super) fn tonnes(text: &str) -> i64 {
    number(text)
}

/// Minutes, or firms.
pub(super) fn count(text: &str) -> i64 {
    number(text)
}

/// 0 is none.
pub(super) fn account(text: &str) -> Option<AccountId> {
    Some(AccountId(number(text) as u32)).filter(|account| account.0 > 0)
}

/// Vintages and hundredths of a per cent of `2024=40,2025=60`; `none` has none.
pub(super) fn weights(text: &str) -> Vec<(&str, i128)> {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    pairs.map(|(vintage, share)| (vintage, hundredths(share))).collect()
}

/// The first and the last of `2019-2026`.
pub(super) fn vintages(text: &str) -> (u32, u32) {
    let (first, last) = text.split_once('-').expect("two years");
    (number(first) as u32, number(last) as u32)
}

/// Of each stretch of `09:30-11:30,13:00-15:00` the first and the last second of the day.
pub(super) fn hours(text: &str) -> Vec<(i64, i64)> {
    let second = |time: &str| number(&time[..2]) * 3_600 + number(&time[3..]) * 60;
    text.split(',').map(|stretch| (second(&stretch[..5]), second(&stretch[6..]))).collect()
}

/// Whether `01-01..01-03,04-06` names this day; `none` names none.
pub(super) fn names_day(text: &str, date: Date) -> bool {
    let date = date.to_string();
    let day = &date[5..];
    text.split(',').filter(|stretch| *stretch != "none").any(|stretch| {
        let (first, last) = stretch.split_once("..").unwrap_or((stretch, stretch));
        first <= day && day <= last
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_examples_of_the_table_are_read() {
        assert_eq!(["10", "7.5", "0.01", "1000"].map(hundredths), [1_000, 750, 1, 100_000]);
        assert_eq!(vintages("2019-2026"), (2019, 2026));
        assert_eq!(hours("09:30-11:30,13:00-15:00"), [(34_200, 41_400), (46_800, 54_000)]);
        let closed = |text, date| names_day(text, Date::parse(date).expect("a date"));
        assert!(closed("01-01..01-03,04-06", "2026-01-03"));
        assert!(closed("01-01..01-03,04-06", "2026-04-06"));
        assert!(!closed("01-01..01-03,04-06", "2026-01-04") && !closed("none", "2026-01-01"));
    }
}
