//! Today in Beijing, by this machine's clock, as the cluster's leader sees it.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use registry_ledger::{Date, LedgerTime, calendar};

use crate::pledging::DAY_MS;

/// The date in so many days.
#[must_use]
pub fn date_in(days: i64) -> Date {
    date_after(now(), days)
}

/// Today's date and the milliseconds since its midnight, both of one moment: a midnight
/// between two questions would make a day of them that never was.
#[must_use]
pub fn today() -> (Date, i64) {
    let now = now();
    let date = date_after(now, 0);
    (date, now.0 - calendar::beijing_midnight(date).0)
}

/// Returns [`today`] once at least a minute of that day is left. A request that the ledger accepts
/// only on the date that it names must not be prepared just before midnight.
pub async fn today_with_time_left() -> (Date, i64) {
    const NEEDED_MS: i64 = 60_000;
    loop {
        let (date, since_midnight_ms) = today();
        let left_ms = DAY_MS - since_midnight_ms;
        if left_ms > NEEDED_MS {
            return (date, since_midnight_ms);
        }
        tokio::time::sleep(Duration::from_millis(left_ms.unsigned_abs())).await;
    }
}

/// Returns the date in Beijing that is `days` after `now`.
#[must_use]
pub fn date_after(now: LedgerTime, days: i64) -> Date {
    let then = LedgerTime(now.0 + days * DAY_MS);
    calendar::beijing_date(then).unwrap_or_else(|| panic!("no date in {days} days"))
}

/// This machine's clock.
#[must_use]
pub fn now() -> LedgerTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    LedgerTime(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}
