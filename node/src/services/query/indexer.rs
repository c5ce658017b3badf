//! Adds finished settlement days and periods to the statement index in the background.

use std::time::Duration;

use registry_ledger::history::{PeriodBalances, period_version};
use registry_ledger::{Date, DayVersion, EvictedDay};

use super::source::{HistoryError, LiveHistory};
use crate::env::blocking;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::storage::StatementIndex;

/// How often the node checks for days that were evicted from memory.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How often the node checks all files, to replace those that were removed or could not be written.
const REPAIR_INTERVAL: Duration = Duration::from_secs(60);
/// While trades are being settled, the node rests this many times as long as writing a file took.
const REST_FACTOR: u32 = 9;

/// Keeps the index complete until the future is dropped.
pub(in crate::services) async fn run(gateway: Gateway) {
    let Some(index) = &gateway.statements else { return std::future::pending().await };
    let (mut newest, mut repaired_at) = (None, tokio::time::Instant::now());
    let mut checked_periods = 0;
    loop {
        if repaired_at.elapsed() >= REPAIR_INTERVAL {
            (newest, checked_periods, repaired_at) = (None, 0, tokio::time::Instant::now());
        }
        let days = gateway.replica.ledger().read().await.ledger.evicted_days_after(newest);
        newest = days.first().map(|day| day.date).or(newest);
        let has_new_days = !days.is_empty();
        for version in days {
            if let Err(error) = add_if_missing(&gateway, index, version).await {
                tracing::warn!(date = %version.date, %error, "cannot add a day to the statement index; statements of that day are slower");
            }
        }
        if has_new_days {
            checked_periods = add_periods(&gateway, index, checked_periods).await;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn add_if_missing(
    gateway: &Gateway,
    index: &StatementIndex,
    version: DayVersion,
) -> anyhow::Result<()> {
    let files = index.clone();
    if blocking(move || files.has(version)).await? {
        return Ok(());
    }
    let evicted = gateway.replica.ledger().read().await.ledger.evicted_day(version.date);
    let (Some(day), index) = (evicted, index.clone()) else { return Ok(()) };
    let began = tokio::time::Instant::now();
    blocking(move || add(&index, &day)).await??;
    rest(gateway, began).await;
    Ok(())
}

async fn rest(gateway: &Gateway, working_since: tokio::time::Instant) {
    if gateway.replica.is_trading() {
        tokio::time::sleep(working_since.elapsed() * REST_FACTOR).await;
    }
}

fn add(index: &StatementIndex, day: &EvictedDay) -> anyhow::Result<()> {
    Ok(index.add(day.version(), &day.read_uncached()?)?)
}

/// Adds the finished periods after the first `checked`, oldest first. Returns how many periods are
/// finished.
async fn add_periods(gateway: &Gateway, index: &StatementIndex, checked: usize) -> usize {
    // The first day of each period. A period ends when the next period's first day opens.
    let starts: Vec<Date> = {
        let days = gateway.replica.ledger().read().await.ledger.evicted_days_after(None);
        days.iter().rev().step_by(StatementIndex::PERIOD_DAYS).map(|day| day.date).collect()
    };
    for (number, period) in starts.windows(2).enumerate().skip(checked) {
        let (from, to) = ((number > 0).then_some(period[0]), period[1]);
        let (index, began) = (index.clone(), tokio::time::Instant::now());
        let history = LiveHistory::of(gateway, Basis::OwnState);
        if let Err(status) = history.read(move |it| add_period(it, &index, from, to)).await {
            tracing::warn!(date = %to, error = status.message(), "cannot add a period to the statement index; earlier balances are slower");
            break;
        }
        rest(gateway, began).await;
    }
    starts.len().saturating_sub(1)
}

/// Computes the balances before the day `to` from the saved balances before the day `from`.
fn add_period(
    history: &LiveHistory,
    index: &StatementIndex,
    from: Option<Date>,
    to: Date,
) -> Result<(), HistoryError> {
    let period = period_version(history, to)?;
    if index.has_balances(period) {
        return Ok(());
    }
    let mut balances = PeriodBalances::default();
    if let Some(from) = from {
        // A damaged file has just been removed. The next check of all files builds both periods.
        let Some(saved) = index.balances(period_version(history, from)?) else { return Ok(()) };
        balances = saved;
    }
    balances.advance(history, from, to)?;
    Ok(index.add_balances(period, &balances)?)
}
