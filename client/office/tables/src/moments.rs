//! Normalizes dates to `2021-12-16` and timestamps to `2021-12-16T09:30:00.000+08:00`.
//!
//! Only dates that start with the year are unambiguous. Text that is not a date or timestamp is
//! passed through unchanged.

use std::fmt::Write as _;

use calamine::{ExcelDateTime, ExcelDateTimeType};
use time::format_description::BorrowedFormatItem;
use time::macros::{format_description, offset};
use time::parsing::Parsed;
use time::{Date, OffsetDateTime, PrimitiveDateTime, Time, UtcOffset};

use crate::characters::typed;
use crate::fault::Problem;

const BEIJING: UtcOffset = offset!(+8);
/// The ways to write a date that begins with its year, such as `2021/7/21`, `20210721` and
/// `2021年7月21日`.
const DATE_FORMAT: &[BorrowedFormatItem<'_>] = format_description!(
    version = 2,
    "[year][first \
     [[first [-][/][.][年]][month padding:none][first [-][/][.][月]][day padding:none][optional [[first [日][号]]]]]\
     [[month][day]]]"
);
const TIME_FORMAT: &[BorrowedFormatItem<'_>] = format_description!(
    version = 2,
    "[hour padding:none]:[minute][optional [:[second][optional [.[subsecond]]]]]"
);
const ZONE_FORMAT: &[BorrowedFormatItem<'_>] = format_description!(
    version = 2,
    "[offset_hour sign:mandatory][optional [:]][optional [[offset_minute]]]"
);
/// A spreadsheet's serial day numbers for the years 2000 to 2099.
const DAY_COUNTS: std::ops::Range<f64> = 36_526.0..73_051.0;

/// The epoch of a workbook's serial day numbers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DayCount {
    pub(crate) is_from_1904: bool,
}

pub(crate) fn date(cell: &str, count: Option<DayCount>, to: &mut String) -> Result<(), Problem> {
    let bytes = cell.as_bytes();
    if let [_, _, _, _, b'-', _, _, b'-', _, _] = bytes {
        to.push_str(cell);
        return Ok(());
    }
    let text = counted(typed(cell), count)?;
    match day(&text)? {
        Some((day, "")) => write_to(to, format_args!("{day}")),
        // A spreadsheet may export a date as a timestamp at midnight. Convert it to Beijing time
        // first, because in another time zone it may show the previous day.
        Some((day, rest)) => match moment(day, rest).filter(|at| at.time() == Time::MIDNIGHT) {
            Some(midnight) => write_to(to, format_args!("{}", midnight.date())),
            None => to.push_str(&text),
        },
        None => to.push_str(&text),
    }
    Ok(())
}

/// Normalizes a month to `2021-07`, or to `07` if it has no year. A date stands for its month only if
/// it is the month's first or last day, because any other date suggests a row for a single day.
pub(crate) fn month(cell: &str, count: Option<DayCount>, to: &mut String) -> Result<(), Problem> {
    // Excel saves a cell in which somebody typed 2025-03 as `Mar-25`.
    let abbreviated = format_description!("[day]-[month repr:short case_sensitive:false]-[year]");
    if let Some((name, year)) = cell.trim().split_once('-')
        && let Ok(first) = Date::parse(&["01-", name, "-20", year].concat(), abbreviated)
    {
        write_to(to, format_args!("{}-{:02}", first.year(), u8::from(first.month())));
        return Ok(());
    }
    let mut text = String::new();
    date(cell, count, &mut text)?;
    let is_at_an_end = |day: Date| day.day() == 1 || day.day() == day.month().length(day.year());
    match (day(&text)?, number(text.trim_end_matches(['月', '份']), 4)) {
        (Some((day, "")), _) if is_at_an_end(day) => {
            write_to(to, format_args!("{}-{:02}", day.year(), u8::from(day.month())));
        }
        (None, Some((month @ 1..=12, ""))) => write_to(to, format_args!("{month:02}")),
        // A spreadsheet stores 2021.10 as 2021.1, which may therefore be October.
        (None, Some((year @ 1000.., rest))) if rest != ".1" && rest.len() > 1 => {
            match number(rest.strip_prefix(['-', '/', '.', '年']).unwrap_or(rest), 2) {
                Some((month @ 1..=12, "")) => write_to(to, format_args!("{year}-{month:02}")),
                _ => to.push_str(&text),
            }
        }
        _ => to.push_str(&text),
    }
    Ok(())
}

pub(crate) fn moment_of_cell(
    cell: &str,
    count: Option<DayCount>,
    to: &mut String,
) -> Result<(), Problem> {
    if cell.len() == 29 && cell.as_bytes()[10] == b'T' && cell.ends_with("+08:00") {
        to.push_str(cell);
        return Ok(());
    }
    let text = counted(typed(cell), count)?;
    match day(&text)?.and_then(|(day, rest)| moment(day, rest)) {
        Some(moment) => write_to(
            to,
            format_args!(
                "{}T{:02}:{:02}:{:02}.{:03}+08:00",
                moment.date(),
                moment.hour(),
                moment.minute(),
                moment.second(),
                moment.millisecond()
            ),
        ),
        None => to.push_str(&text),
    }
    Ok(())
}

fn write_to(to: &mut String, text: std::fmt::Arguments<'_>) {
    to.write_fmt(text).expect("a String takes everything");
}

/// Formats a workbook's date-time value as text.
pub(crate) fn of_workbook(moment: ExcelDateTime) -> String {
    let (year, month, day, hour, minute, second, milli) = moment.to_ymd_hms_milli();
    format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}.{milli:03}")
}

/// Formats a time without a date, which a workbook stores as a fraction of a day.
pub(crate) fn time_of_workbook(fraction: f64) -> String {
    let time = ExcelDateTime::new(fraction, ExcelDateTimeType::DateTime, false);
    let (_, _, _, hour, minute, second, milli) = time.to_ymd_hms_milli();
    format!("{hour:02}:{minute:02}:{second:02}.{milli:03}")
}

/// Returns whether a text is a valid date followed by a valid time.
pub(crate) fn is_timestamp(text: &str) -> bool {
    matches!(day(text), Ok(Some((day, rest))) if moment(day, rest).is_some())
}

/// Returns whether a cell begins with a valid date.
pub(crate) fn begins_with_date(cell: &str, count: Option<DayCount>) -> bool {
    counted(typed(cell), count).is_ok_and(|text| matches!(day(&text), Ok(Some(_))))
}

/// Returns whether a cell contains a time without a date, such as `9:30:00`.
pub(crate) fn is_time(cell: &str) -> bool {
    moment(OffsetDateTime::UNIX_EPOCH.date(), &typed(cell)).is_some()
}

/// Converts a spreadsheet's serial day number to a timestamp, and returns any other text unchanged.
///
/// This works only for a workbook, because only a workbook says from which date it counts. It is
/// needed because a cell with a Chinese date format is read as a plain number.
fn counted(text: String, count: Option<DayCount>) -> Result<String, Problem> {
    let is_count = |days: &f64| DAY_COUNTS.contains(days);
    let Some(days) = text.parse::<f64>().ok().filter(is_count) else { return Ok(text) };
    let count = count.ok_or(Problem::DayCount)?;
    let moment = ExcelDateTime::new(days, ExcelDateTimeType::DateTime, count.is_from_1904);
    Ok(of_workbook(moment))
}

/// Parses the date at the start of the text, and returns it with the remaining text.
pub(crate) fn day(text: &str) -> Result<Option<(Date, &str)>, Problem> {
    let Some((_, rest)) = number(text, 4) else { return Ok(None) };
    if text.len() - rest.len() < 4 {
        let rest = rest.strip_prefix(['-', '/', '.', '年']);
        let is_date = rest.is_some_and(|rest| number(rest, 2).is_some());
        return if is_date { Err(Problem::YearNotFirst) } else { Ok(None) };
    }
    Ok(leading(text, DATE_FORMAT))
}

/// Parses the time that follows a date, and converts the timestamp to Beijing time.
fn moment(day: Date, rest: &str) -> Option<OffsetDateTime> {
    let rest = rest.strip_prefix('T').unwrap_or_else(|| rest.trim_start());
    let (time, zone): (Time, _) = leading(rest, TIME_FORMAT)?;
    let zone = match zone.trim() {
        "" => BEIJING,
        "Z" | "z" => UtcOffset::UTC,
        zone => UtcOffset::parse(zone, ZONE_FORMAT).ok()?,
    };
    let moment = PrimitiveDateTime::new(day, time).assume_offset(zone);
    // The registry keeps whole milliseconds, and rounding could reorder two trades.
    moment.checked_to_offset(BEIJING).filter(|it| it.nanosecond().is_multiple_of(1_000_000))
}

/// Parses a value at the start of the text, and returns it with the remaining text.
fn leading<'t, T: TryFrom<Parsed>>(
    text: &'t str,
    format: &[BorrowedFormatItem<'_>],
) -> Option<(T, &'t str)> {
    let mut parsed = Parsed::new();
    let rest = parsed.parse_items(text.as_bytes(), format).ok()?;
    Some((parsed.try_into().ok()?, str::from_utf8(rest).ok()?))
}

/// Parses a number of at most `most` digits at the start of the text.
fn number(text: &str, most: usize) -> Option<(u32, &str)> {
    let end = text.bytes().take(most).take_while(u8::is_ascii_digit).count();
    let (digits, rest) = text.split_at(end);
    Some((digits.parse().ok()?, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    type Spell = fn(&str, Option<DayCount>, &mut String) -> Result<(), Problem>;

    fn spelled(spell: Spell, cell: &str, count: Option<DayCount>) -> Result<String, Problem> {
        let mut text = String::new();
        spell(cell, count, &mut text).map(|()| text)
    }

    #[test]
    fn days_that_begin_with_the_year_are_certain() {
        let cells = [
            "2021-07-21",
            "2021/7/21",
            "2021.7.21",
            "20210721",
            "2021年7月21日",
            "２０２１－０７－２１",
            " 2021-7-21 ",
            "2021/7/21 0:00",
            "2021-07-21T00:00:00",
            "2021-07-20T16:00:00.000Z",
            "2021-07-20 11:00:00-05:00",
        ];
        for cell in cells {
            assert_eq!(spelled(date, cell, None).expect(cell), "2021-07-21", "{cell:?}");
        }
    }

    #[test]
    fn a_month_is_read_as_excel_saves_it() {
        for (cell, read) in [("Mar-25", "2025-03"), ("DEC-24", "2024-12"), ("25-Mar", "25-Mar")] {
            assert_eq!(spelled(month, cell, None).expect(cell), read);
        }
    }

    #[test]
    fn what_is_no_day_passes_as_it_stands() {
        for cell in [
            "2021-2-29",
            "2021",
            "2021-07",
            "2021/7/21 9:30",
            "today",
            "",
            "21 Jul 2021",
            "2021-07-21T00:00:00Z",
        ] {
            assert_eq!(spelled(date, cell, None).expect(cell), cell);
        }
        for cell in ["2021/12/16", "2021/12/16 24:30:00", "2021/12/16 9:30:00.0001", "9:30"] {
            assert_eq!(spelled(moment_of_cell, cell, None).expect(cell), cell);
        }
    }

    #[test]
    fn a_year_that_does_not_come_first_is_refused() {
        for cell in ["01/02/2024", "31.01.2024", "7/21/21", "21-07-2021", "21年7月21日"] {
            for spell in [date, moment_of_cell] {
                let told = spelled(spell, cell, None);
                assert!(matches!(told, Err(Problem::YearNotFirst)), "{cell}: {told:?}");
            }
        }
    }

    #[test]
    fn moments_without_a_zone_are_in_beijing() {
        let cells = [
            "2021-12-16T09:30:00.000+08:00",
            "2021-12-16 09:30:00",
            "2021/12/16 9:30",
            "2021年12月16日 9:30:00",
            "20211216 09:30:00.000000",
            "2021-12-16T01:30:00Z",
            "2021-12-16 07:00:00 +0530",
            "2021-12-15T20:30:00-05:00",
        ];
        for cell in cells {
            let told = spelled(moment_of_cell, cell, None).expect(cell);
            assert_eq!(told, "2021-12-16T09:30:00.000+08:00", "{cell}");
        }
        let told = spelled(moment_of_cell, "2021-12-16 23:59:59.25Z", None).expect("a moment");
        assert_eq!(told, "2021-12-17T07:59:59.250+08:00");
    }

    #[test]
    fn only_a_workbook_says_from_when_days_are_counted() {
        let since = |is_from_1904| Some(DayCount { is_from_1904 });
        assert_eq!(spelled(date, "44398", since(false)).expect("a day"), "2021-07-21");
        assert_eq!(spelled(date, "42936", since(true)).expect("a day"), "2021-07-21");
        let told = spelled(moment_of_cell, "44546.395833333336", since(false));
        assert_eq!(told.expect("a moment"), "2021-12-16T09:30:00.000+08:00");
        assert!(matches!(spelled(date, "44398", None), Err(Problem::DayCount)));
    }
}
