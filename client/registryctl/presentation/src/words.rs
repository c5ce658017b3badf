//! Formats times and numbers for use in sentences.

use registry_client::BEIJING;
use time::OffsetDateTime;
use time::macros::format_description;

use crate::output;
use crate::say;

/// The note that follows output with times in it.
pub const BEIJING_TIME: &str = "times are Beijing time";

/// Formats a ledger time in Beijing time, to the second.
pub fn moment(unix_ms: i64) -> String {
    let form = format_description!("[year]-[month]-[day] [hour]:[minute]:[second]");
    let time = OffsetDateTime::from_unix_timestamp(unix_ms.div_euclid(1_000)).ok();
    let time = time.and_then(|time| time.checked_to_offset(BEIJING)?.format(form).ok());
    time.unwrap_or_else(|| unix_ms.to_string())
}

/// Replaces each timestamp in a message, such as `1639622400000 ms`, with its Beijing time.
///
/// The ledger stores its rejections with their text, so a node cannot reword them. The message may
/// already be translated. A number outside the years 2001 to 2099 is treated as a duration, and is
/// not replaced.
pub fn with_readable_times(message: &str) -> String {
    const TIMESTAMPS_MS: std::ops::Range<i64> = 1_000_000_000_000..4_102_444_800_000;
    let (mut readable, mut rest) = (String::new(), message);
    while let Some(start) = rest.find(|letter: char| letter.is_ascii_digit()) {
        let after = rest[start..].trim_start_matches(|letter: char| letter.is_ascii_digit());
        let digits = &rest[start..rest.len() - after.len()];
        readable += &rest[..start];
        let timestamp = digits.parse().ok().filter(|ms| TIMESTAMPS_MS.contains(ms));
        // The unit follows the number, or is part of the field's name before it.
        let after_unit = (after.strip_prefix(" ms").or_else(|| after.strip_prefix(" 毫秒")))
            .or_else(|| readable.ends_with("_at_ms ").then_some(after));
        match timestamp.zip(after_unit) {
            Some((unix_ms, after_unit)) => {
                let time = moment(unix_ms);
                readable += &say!("{time} Beijing time");
                rest = after_unit;
            }
            None => {
                readable += digits;
                rest = after;
            }
        }
    }
    readable + rest
}

/// Formats a number with thousands separators: `1,234,567.89`.
pub fn grouped(number: impl ToString) -> String {
    output::grouped(&number.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_stand_apart_and_decimals_do_not() {
        let rows = [
            ("0", "0"),
            ("999", "999"),
            ("1000", "1,000"),
            ("-1234567", "-1,234,567"),
            ("817218117.95", "817,218,117.95"),
            ("-100.00", "-100.00"),
            ("", ""),
        ];
        for (number, expected) in rows {
            assert_eq!(grouped(number), expected);
        }
        assert_eq!(grouped(i64::MAX), "9,223,372,036,854,775,807");
    }

    #[test]
    fn only_a_timestamp_is_shown_as_a_time() {
        let of_trade = with_readable_times("traded_at_ms 1639622400999 is not on 2021-12-17");
        assert!(of_trade.contains("2021-12-16 10:40:00"), "{of_trade}");
        for other in ["no response within 5000 ms", "reference 1639622400999 was used", "7"] {
            assert_eq!(with_readable_times(other), other);
        }
    }

    #[test]
    fn moments_are_told_in_beijing_time() {
        assert_eq!(moment(1_639_622_400_999), "2021-12-16 10:40:00");
    }
}
