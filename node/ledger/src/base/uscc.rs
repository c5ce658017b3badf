//! The unified social credit code (统一社会信用代码) of GB 32100: 17 characters
//! and a check character.

use crate::base::rejection::{Reason, Rejection};

/// The characters of a credit code: the digits, and the capital letters except I, O, S, V and Z. A
/// character's index here is its value in the checksum.
const ALPHABET: &[u8; 31] = b"0123456789ABCDEFGHJKLMNPQRTUWXY";
/// The checksum weight of each of the first 17 characters. The weight at index `i` is 3^i mod 31.
const WEIGHTS: [u32; 17] = [1, 3, 9, 27, 19, 26, 16, 17, 20, 29, 25, 13, 8, 24, 10, 30, 28];
/// Number of characters in a code.
pub const LENGTH: usize = 18;

/// Validates a credit code's length, characters and check character, and returns its bytes.
///
/// # Errors
/// Rejects an invalid code with `FIELD_MISSING`, `TOO_LONG`, `OUT_OF_RANGE` (too short),
/// `BAD_CHARACTER` or `CHECK_CHARACTER`. The rejection names the field `uscc`.
pub fn check(code: &str) -> Result<[u8; LENGTH], Rejection> {
    const FIELD: &str = "uscc";
    let refuse = |reason, message| Err(Rejection::new(reason, FIELD, message));
    let count = code.chars().count();
    if count == 0 {
        return refuse(Reason::FieldMissing, messages::empty());
    }
    if count != LENGTH {
        let reason = if count > LENGTH { Reason::TooLong } else { Reason::OutOfRange };
        return refuse(reason, messages::wrong_length(count, LENGTH));
    }
    let Ok(bytes) = <[u8; LENGTH]>::try_from(code.as_bytes()) else {
        return refuse(Reason::BadCharacter, messages::not_ascii());
    };
    if let Some(bad) = bytes.iter().find(|byte| !ALPHABET.contains(byte)) {
        return refuse(Reason::BadCharacter, messages::bad_character(char::from(*bad)));
    }
    let expected = check_character(&code[..LENGTH - 1]);
    if expected != code.chars().next_back() {
        return refuse(Reason::CheckCharacter, messages::wrong_check_character(code));
    }
    Ok(bytes)
}

/// Returns the check character for the first 17 characters, or `None` if the input is not exactly
/// 17 characters of the alphabet.
#[must_use]
pub fn check_character(first_17: &str) -> Option<char> {
    if first_17.len() != WEIGHTS.len() {
        return None;
    }
    let mut sum: u32 = 0;
    for (byte, weight) in first_17.bytes().zip(WEIGHTS) {
        let value = ALPHABET.iter().position(|letter| *letter == byte)?;
        sum = sum.checked_add(u32::try_from(value).ok()?.checked_mul(weight)?)?;
    }
    // The check character's value is 31 minus the remainder, or 0 if the remainder is 0.
    let place = 31_u32.checked_sub(sum % 31)? % 31;
    ALPHABET.get(usize::try_from(place).ok()?).map(|byte| char::from(*byte))
}

pub(crate) mod messages {
    crate::messages! {
        "uscc";
        empty() = "uscc is empty";
        wrong_length(count: Integer, length: Integer) =
            "uscc has {count} characters, a credit code has {length}";
        not_ascii() = "uscc has a character outside ASCII";
        bad_character(character: Quoted) =
            "uscc has {character}; a credit code has digits and capitals without I, O, S, V, Z";
        wrong_check_character(uscc: Text) =
            "uscc {uscc} has a wrong check character; a digit may be mistyped";
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn published_codes_pass_and_typing_errors_do_not() {
        let rows: [(&str, Option<Reason>); 11] = [
            // The first three are real codes that listed companies publish.
            ("914403001922038216", None),
            ("91110000802100433B", None),
            ("9144030071526726XG", None),
            ("", Some(Reason::FieldMissing)),
            ("91440300192203821", Some(Reason::OutOfRange)),
            ("9144030019220382166", Some(Reason::TooLong)),
            ("914403001922038217", Some(Reason::CheckCharacter)),
            ("914403001922038261", Some(Reason::CheckCharacter)),
            ("9144030071526726xG", Some(Reason::BadCharacter)),
            ("91440300I92203821O", Some(Reason::BadCharacter)),
            ("９1440300192203821６", Some(Reason::BadCharacter)),
        ];
        for (code, expected) in rows {
            assert_eq!(check(code).err().map(|r| r.reason), expected, "{code:?}");
        }
    }

    #[test]
    fn check_character_needs_17_characters() {
        assert_eq!(check_character("91440300192203821"), Some('6'));
        assert_eq!(check_character("9144030019220382"), None);
        assert_eq!(check_character("9144030019220382S"), None);
    }
}
