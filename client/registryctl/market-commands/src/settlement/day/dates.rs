//! Determines the day on which trades were made, in Beijing time.

use anyhow::{Error, Result};
use registry_client::proto::Trade;
use registry_client::{BEIJING, ClientError, RejectedError};
use registry_presentation::say;
use registry_support::errors::{Advice, Place};
use registry_support::table_file::Rows;
use time::format_description::well_known::Rfc3339;
use time::macros::format_description;
use time::{Date, OffsetDateTime};

use crate::row::place_of_trade;

/// Returns the row and time of the first trade that was not made on `date`. Also returns `None` for
/// an invalid date, which the registry rejects.
pub(super) fn of_another_day(trades: &[Trade], date: &str) -> Option<(usize, String)> {
    let date = Date::parse(date, format_description!("[year]-[month]-[day]")).ok()?;
    let is_other = |trade: &Trade| beijing(trade.traded_at_ms).is_none_or(|at| at.date() != date);
    let row = trades.iter().position(is_other)?;
    Some((row, moment(trades[row].traded_at_ms)))
}

/// Fails as a node would if a trade is of another day. `field` names the field of a row's time.
pub(crate) fn require_day(
    trades: &Rows<Trade>,
    date: &str,
    field: impl Fn(usize) -> String,
) -> Result<()> {
    let Some((row, moment)) = of_another_day(&trades.rows, date) else { return Ok(()) };
    let refused = ClientError::Rejected(Box::new(RejectedError {
        reason: "TRADE_TIME".to_owned(),
        field: field(row),
        message: say!("traded at {moment}, which is not on {} in Beijing", date),
        code: tonic::Code::InvalidArgument,
        metadata: Default::default(),
    }));
    let advice = "nothing was sent: give this day's file, or set --date to the date of the file";
    Err(Error::new(refused)
        .context(Advice(advice.to_owned()))
        .context(Place(place_of_trade(trades, row).unwrap_or_default())))
}

/// Formats a timestamp in Beijing time.
pub(super) fn moment(unix_ms: i64) -> String {
    let text = beijing(unix_ms).and_then(|time| time.format(&Rfc3339).ok());
    text.unwrap_or_else(|| say!("{unix_ms} ms"))
}

fn beijing(unix_ms: i64) -> Option<OffsetDateTime> {
    let time = OffsetDateTime::from_unix_timestamp_nanos(i128::from(unix_ms) * 1_000_000).ok()?;
    time.checked_to_offset(BEIJING)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2021-12-16, 9:30 in Beijing.
    const MORNING_MS: i64 = 1_639_618_200_000;
    const HOUR_MS: i64 = 3_600_000;

    fn at(traded_at_ms: i64) -> Trade {
        Trade { traded_at_ms, ..Default::default() }
    }

    #[test]
    fn a_day_begins_and_ends_in_beijing() {
        let day = [at(MORNING_MS - 9 * HOUR_MS), at(MORNING_MS), at(MORNING_MS + 14 * HOUR_MS)];
        assert_eq!(of_another_day(&day, "2021-12-16"), None);
        let late = [at(MORNING_MS), at(MORNING_MS + 15 * HOUR_MS)];
        let found = of_another_day(&late, "2021-12-16");
        assert_eq!(found, Some((1, "2021-12-17T00:30:00+08:00".to_owned())));
        assert!(of_another_day(&day, "2021-12-15").is_some_and(|(row, _)| row == 0));
        assert!(of_another_day(&[at(i64::MAX)], "2021-12-16").is_some());
        // Rejecting an invalid date is left to the registry.
        assert_eq!(of_another_day(&day, "16.12.2021"), None);
    }
}
