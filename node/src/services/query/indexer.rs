//! Adds finished settlement days to the statement index in the background.

use std::time::Duration;

use registry_ledger::{DayVersion, EvictedDay};

use crate::env::blocking;
use crate::services::rpc::gateway::Gateway;
use crate::storage::StatementIndex;

/// How often the node checks for days that were evicted from memory.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How often the node checks all files, to replace those that were removed or could not be written.
const REPAIR_INTERVAL: Duration = Duration::from_secs(60);
/// While trades are being settled, the node rests this many times as long as indexing a day took.
const REST_FACTOR: u32 = 9;

/// Keeps the index complete until the future is dropped.
pub(in crate::services) async fn run(gateway: Gateway) {
    let (mut newest, mut repaired_at) = (None, tokio::time::Instant::now());
    loop {
        if repaired_at.elapsed() >= REPAIR_INTERVAL {
            (newest, repaired_at) = (None, tokio::time::Instant::now());
        }
        let days = gateway.replica.ledger().read().await.ledger.evicted_days_after(newest);
        newest = days.first().map(|day| day.date).or(newest);
        for version in days {
            if let Err(error) = add_if_missing(&gateway, version).await {
                tracing::warn!(date = %version.date, %error, "cannot add a day to the statement index; statements of that day are slower");
            }
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn add_if_missing(gateway: &Gateway, version: DayVersion) -> anyhow::Result<()> {
    let index = gateway.statements.clone();
    if blocking(move || index.has(version)).await? {
        return Ok(());
    }
    let evicted = gateway.replica.ledger().read().await.ledger.evicted_day(version.date);
    let (Some(day), index) = (evicted, gateway.statements.clone()) else { return Ok(()) };
    let began = tokio::time::Instant::now();
    blocking(move || add(&index, &day)).await??;
    if gateway.replica.is_trading() {
        tokio::time::sleep(began.elapsed() * REST_FACTOR).await;
    }
    Ok(())
}

fn add(index: &StatementIndex, day: &EvictedDay) -> anyhow::Result<()> {
    Ok(index.add(day.version(), &day.read_uncached()?)?)
}
