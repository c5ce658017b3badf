//! Calendar arithmetic: weekends, and conversion between ledger time and dates in Beijing.

use time::Weekday::{Saturday, Sunday};

use crate::base::types::{Date, LedgerTime};

/// Beijing is eight hours ahead of UTC all year.
const BEIJING_OFFSET_MS: i64 = 8 * 3_600 * 1_000;
pub(crate) const DAY_MS: i64 = 24 * 3_600 * 1_000;
/// Julian day of 1970-01-01.
const EPOCH_JULIAN_DAY: i64 = 2_440_588;

/// Returns the number of days since 1970-01-01.
#[must_use]
pub fn day_number(date: Date) -> i64 {
    // The conversion cannot fail, because every `Date` is a valid calendar date.
    let julian_day = in_calendar(date).map_or(0, time::Date::to_julian_day);
    i64::from(julian_day).saturating_sub(EPOCH_JULIAN_DAY)
}

fn in_calendar(date: Date) -> Option<time::Date> {
    let number = date.yyyymmdd();
    let year = i32::try_from(number / 10_000).ok()?;
    let month = time::Month::try_from(u8::try_from(number / 100 % 100).ok()?).ok()?;
    time::Date::from_calendar_date(year, month, u8::try_from(number % 100).ok()?).ok()
}

/// Returns whether the date is a Saturday or a Sunday.
#[must_use]
pub fn is_weekend(date: Date) -> bool {
    in_calendar(date).is_some_and(|date| matches!(date.weekday(), Saturday | Sunday))
}

/// Returns the day number of the date in Beijing at `time`.
#[must_use]
pub fn beijing_day_number(time: LedgerTime) -> i64 {
    time.0.saturating_add(BEIJING_OFFSET_MS).div_euclid(DAY_MS)
}

/// Returns the milliseconds since midnight in Beijing.
pub(crate) fn beijing_ms_of_day(time: LedgerTime) -> i64 {
    time.0.saturating_add(BEIJING_OFFSET_MS).rem_euclid(DAY_MS)
}

/// Returns the date in Beijing at `time`, or `None` outside the range of `Date` (1990 to 2199).
#[must_use]
pub fn beijing_date(time: LedgerTime) -> Option<Date> {
    let julian_day =
        i32::try_from(beijing_day_number(time).saturating_add(EPOCH_JULIAN_DAY)).ok()?;
    let (year, month, day) = time::Date::from_julian_day(julian_day).ok()?.to_calendar_date();
    Date::from_ymd(u32::try_from(year).ok()?, u8::from(month).into(), day.into())
}

/// Returns the next date, or `date` itself if it is the last supported date.
pub(crate) fn day_after(date: Date) -> Date {
    beijing_date(beijing_day_end(date)).unwrap_or(date)
}

/// Returns the date `days` after `date`, capped at the last supported date.
pub(crate) fn days_after(date: Date, days: i64) -> Date {
    let later = beijing_midnight(date).0.saturating_add(days.saturating_mul(DAY_MS));
    beijing_date(LedgerTime(later)).unwrap_or_else(|| Date::last_of_year(2199))
}

/// Returns the first millisecond of a date in Beijing.
#[must_use]
pub fn beijing_midnight(date: Date) -> LedgerTime {
    LedgerTime(day_number(date).saturating_mul(DAY_MS).saturating_sub(BEIJING_OFFSET_MS))
}

/// Returns the midnight in Beijing at which `date` ends.
#[must_use]
pub fn beijing_day_end(date: Date) -> LedgerTime {
    LedgerTime(beijing_midnight(date).0.saturating_add(DAY_MS))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn date(text: &str) -> Date {
        Date::parse(text).unwrap()
    }

    #[test]
    fn day_numbers_count_every_day_from_1990_to_2199() {
        let mut expected = 7_305;
        for number in 19_900_101..=21_991_231 {
            if let Some(date) = Date::from_yyyymmdd(number) {
                assert_eq!(day_number(date), expected, "{date}");
                let midnight = beijing_midnight(date);
                assert_eq!(beijing_date(midnight), Some(date));
                assert_eq!(beijing_date(LedgerTime(midnight.0 + DAY_MS - 1)), Some(date));
                expected += 1;
            }
        }
    }

    #[test]
    fn weekends_are_saturdays_and_sundays() {
        let rows = [
            ("2021-12-16", false), // Thursday
            ("2021-12-17", false),
            ("2021-12-18", true),
            ("2021-12-19", true),
            ("2021-12-20", false),
            ("2024-02-29", false), // Thursday
            ("2000-01-01", true),  // Saturday
        ];
        for (text, weekend) in rows {
            assert_eq!(is_weekend(date(text)), weekend, "{text}");
        }
    }

    #[test]
    fn beijing_days_begin_at_16_00_utc() {
        let day = date("2021-12-16");
        let midnight = beijing_midnight(day);
        assert_eq!(midnight, LedgerTime(1_639_584_000_000)); // 2021-12-15T16:00:00Z
        assert_eq!(beijing_day_number(midnight), day_number(day));
        assert_eq!(beijing_day_number(LedgerTime(midnight.0 - 1)), day_number(day) - 1);
    }

    #[test]
    fn times_beyond_the_years_of_dates_have_no_date() {
        let before = beijing_midnight(date("1990-01-01")).0 - 1;
        let after = beijing_day_end(date("2199-12-31")).0;
        for ms in [i64::MIN, -(1 << 50), 0, before, after, 1 << 50, i64::MAX] {
            assert_eq!(beijing_date(LedgerTime(ms)), None, "{ms}");
        }
    }

    #[test]
    fn dates_are_read_strictly() {
        for text in ["2021-12-16", "2024-02-29"] {
            assert_eq!(date(text).to_string(), text);
        }
        for text in [
            "",
            "2021-2-29",
            "2021-02-29",
            "2021-13-01",
            "2021-00-10",
            "20211216",
            "２021-12-16",
            "2021-12-32",
            "1989-12-31",
            "2021-12-16 ",
        ] {
            assert_eq!(Date::parse(text), None, "{text:?}");
        }
    }
}
