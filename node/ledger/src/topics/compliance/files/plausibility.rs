//! Recognises the slips that a review points out. The thresholds are our own, and refuse nothing.

use crate::base::validation::text::comparable;
use crate::topics::compliance::Sector;
use crate::topics::emissions::{Figure, Installation, InstallationClass};

/// Words that do not distinguish one installation of a firm from another.
const FILLERS: [&str; 12] =
    ["发电", "燃煤", "机组", "生产线", "熟料", "机", "线", "号", "第", "UNIT", "LINE", "NO"];
const NUMERALS: [&str; 3] = ["123456789", "一二三四五六七八九", "ⅠⅡⅢⅣⅤⅥⅦⅧⅨ"];

/// Returns whether one of two positive figures is at least `factor` times the other.
pub(super) fn differ_by_factor(one: Figure, other: Figure, factor: u32) -> bool {
    let smaller = one.min(other);
    smaller > Figure::ZERO && one.max(other) >= smaller * Figure::new(factor, 0)
}

/// Returns whether a capacity suits its class, which it does not if it is given in kW or in 10,000 t.
pub(super) fn has_usual_capacity(installation: &Installation) -> bool {
    let (lowest, highest) = match (installation.class, installation.class.sector()) {
        (InstallationClass::CoalLarge, _) => (300, 2_000),
        (InstallationClass::CoalSmall, _) => (0, 400),
        (_, Sector::Power) => (0, 2_000),
        _ => (5_000, 100_000_000),
    };
    (Figure::new(lowest, 0)..=Figure::new(highest, 0)).contains(&installation.capacity)
}

/// Reduces a name to its numbers and its distinctive letters. The names 1号机组, #1机组, 一号机 and
/// "Unit 01" have the same key.
pub(super) fn name_key(name: &str) -> (Vec<u32>, String) {
    let plain = FILLERS.into_iter().fold(comparable(name), |rest, word| rest.replace(word, " "));
    let (mut numbers, mut letters) = (Vec::new(), String::new());
    let (mut number, mut previous) = (None::<u32>, ' ');
    for letter in plain.chars().chain([' ']) {
        let mut digits =
            NUMERALS.into_iter().flat_map(|it| it.chars().zip(1_u32..)).chain([('0', 0)]);
        if letter == '十' {
            number = Some(number.unwrap_or(1).saturating_mul(10));
        } else if let Some((_, digit)) = digits.find(|(it, _)| *it == letter) {
            let shift = if previous == '十' { 1 } else { 10 };
            number = Some(number.unwrap_or(0).saturating_mul(shift).saturating_add(digit));
        } else {
            numbers.extend(number.take());
            letters.extend(letter.is_alphanumeric().then_some(letter));
        }
        previous = letter;
    }
    (numbers, letters)
}
