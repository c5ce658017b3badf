//! Parses comma-separated lists on the command line.

use std::fmt::Display;
use std::str::FromStr;

use registry_presentation::say;

/// The commas that a Chinese keyboard types.
const WIDE_COMMAS: [char; 2] = ['，', '、'];

/// Parses one value of a comma-separated list, ignoring the spaces around it.
pub fn item<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    if let Some(comma) = text.chars().find(|letter| WIDE_COMMAS.contains(letter)) {
        return Err(say!("separate the values with `,`, not with `{comma}`"));
    }
    text.trim().parse().map_err(|error: T::Err| error.to_string())
}

/// Parses one value of a comma-separated list of numbers.
pub fn number(text: &str) -> Result<u64, String> {
    let text: String = item(text)?;
    text.parse()
        .map_err(|_| say!("`{text}` is not a number: give whole numbers, separated by commas"))
}
