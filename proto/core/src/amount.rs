//! Converts money between decimal yuan text (on the wire) and integer fen (in memory).

use std::str::FromStr as _;

use registry_wording::error_texts;
use rust_decimal::Decimal;
use rust_decimal::prelude::ToPrimitive as _;

/// Why a text is not a valid amount in yuan.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AmountError {
    /// The text is not ASCII digits with at most one decimal point between them.
    #[error("{0:?} is not a plain decimal number such as 43.65")]
    NotADecimal(String),
    /// The text has more than two decimal places.
    #[error("{0:?} has more than two decimals; one fen is 0.01 yuan")]
    TooManyDecimals(String),
    /// The amount exceeds 92,233,720,368,547,758.07 yuan.
    #[error("{0:?} is out of range")]
    OutOfRange(String),
}

/// Parses yuan into fen: `43.65` is 4365. Accepts only digits and one decimal point, with at most
/// two decimal places. Signs, exponents and separators are rejected.
///
/// # Errors
/// Fails if the text is malformed or the amount is out of range.
pub fn parse_fen(text: &str) -> Result<i64, AmountError> {
    let digits = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit());
    let decimals = match text.split_once('.') {
        Some((whole, decimals)) if digits(whole) && digits(decimals) => decimals.len(),
        None if digits(text) => 0,
        _ => return Err(AmountError::NotADecimal(text.to_owned())),
    };
    if decimals > 2 {
        return Err(AmountError::TooManyDecimals(text.to_owned()));
    }
    let out_of_range = || AmountError::OutOfRange(text.to_owned());
    Decimal::from_str(text)
        .map_err(|_| out_of_range())?
        .checked_mul(Decimal::ONE_HUNDRED)
        .and_then(|fen| fen.to_i64())
        .ok_or_else(out_of_range)
}

/// Parses yuan like [`parse_fen`], but allows a leading minus sign, for net amounts and balances.
///
/// # Errors
/// Same as [`parse_fen`].
pub fn parse_signed_fen(text: &str) -> Result<i64, AmountError> {
    match text.strip_prefix('-') {
        Some(positive) => Ok(-parse_fen(positive)?),
        None => parse_fen(text),
    }
}

/// Formats fen as yuan: 4365 is `43.65`.
#[must_use]
pub fn format_fen(fen: i64) -> String {
    Decimal::new(fen, 2).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn plain_amounts_are_read() {
        for (text, fen) in [("43.65", 4365), ("0.05", 5), ("7", 700), ("7.5", 750), ("0", 0)] {
            assert_eq!(parse_fen(text), Ok(fen), "{text}");
        }
        assert_eq!(parse_fen("92233720368547758.07"), Ok(i64::MAX));
    }

    #[test]
    fn anything_else_is_refused() {
        let bad = [
            "",
            ".",
            "1.",
            ".5",
            "1e9",
            "NaN",
            "４３.６５",
            "-1",
            "+1",
            " 1",
            "1 ",
            "1,000",
            "1.2.3",
            "1_0",
        ];
        for text in bad {
            assert_eq!(parse_fen(text), Err(AmountError::NotADecimal(text.to_owned())));
        }
        assert_eq!(parse_fen("1.005"), Err(AmountError::TooManyDecimals("1.005".to_owned())));
        for text in ["92233720368547758.08", "99999999999999999999999999999999999999"] {
            assert_eq!(parse_fen(text), Err(AmountError::OutOfRange(text.to_owned())));
        }
    }

    proptest! {
        #[test]
        fn text_and_fen_agree(fen in -i64::MAX..=i64::MAX) {
            prop_assert_eq!(parse_signed_fen(&format_fen(fen)), Ok(fen));
        }
    }
}
