//! Formats times and numbers for use in sentences.

use registry_client::sample::BEIJING;
use time::OffsetDateTime;
use time::macros::format_description;

use crate::output;

/// The note that follows output with times in it.
pub(crate) const BEIJING_TIME: &str = "times are Beijing time";

/// Formats a ledger time in Beijing time, to the second.
pub(crate) fn moment(unix_ms: i64) -> String {
    let form = format_description!("[year]-[month]-[day] [hour]:[minute]:[second]");
    let time = OffsetDateTime::from_unix_timestamp(unix_ms.div_euclid(1_000)).ok();
    let time = time.and_then(|time| time.checked_to_offset(BEIJING)?.format(form).ok());
    time.unwrap_or_else(|| unix_ms.to_string())
}

/// Formats a number with thousands separators: `1,234,567.89`.
pub(crate) fn grouped(number: impl ToString) -> String {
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
    fn moments_are_told_in_beijing_time() {
        assert_eq!(moment(1_639_622_400_999), "2021-12-16 10:40:00");
    }
}
