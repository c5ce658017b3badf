//! Finds the number of the bank account that a table belongs to.

use anyhow::Result;
use registry_presentation::say;
use registry_tables::looks_rounded;

use crate::statement::{Position, normalise};

/// Minimum number of digits of an account number. A shorter number is usually only its end.
const MIN_DIGITS: usize = 6;

/// Returns the account that the texts state. Two different accounts are an error.
pub(super) fn find<'t>(texts: impl Iterator<Item = (Position, &'t str)>) -> Result<Option<String>> {
    let mut accounts = texts.filter_map(|(position, text)| Some((position, number(text)?)));
    let Some((_, first)) = accounts.next() else { return Ok(None) };
    match accounts.find(|(_, account)| *account != first) {
        None => Ok(Some(first)),
        Some((position, other)) => Err(position.refuse(
            say!("the table has entries of different bank accounts, {first} and {other}"),
            "import only statements of the registry's settlement account at one bank",
        )),
    }
}

/// Returns the digits and letters of the account number with which a text begins. A masked or
/// rounded number identifies no account.
fn number(text: &str) -> Option<String> {
    let is_part = |word: &String| word.contains(|c: char| c.is_ascii_digit() || c == '*');
    let words: String = text.split_whitespace().map(normalise).take_while(is_part).collect();
    let words = words.trim_start_matches(['\'', '=', '"', '[']);
    let is_of_number = |c: &char| c.is_ascii_alphanumeric() || "-*.+".contains(*c);
    let number: String = words.chars().take_while(is_of_number).filter(|c| *c != '-').collect();
    let is_whole = !number.contains(['*', '.', '+']) && !number.contains("XX");
    let digits = number.bytes().filter(u8::is_ascii_digit).count();
    let is_rounded = looks_rounded(&number) && number.ends_with("000");
    (is_whole && digits >= MIN_DIGITS && !is_rounded).then_some(number)
}
