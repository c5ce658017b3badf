//! The steps of the demo that need two registry officers.

use anyhow::Context as _;
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::market::open_day;
use registry_client::TwoOfficers;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{AccountLimits, DailyLimits, ParameterChange, ParameterName};

/// Opens a settlement day. The demo skips trading days, which requires two officers.
pub(crate) async fn open(officers: &TwoOfficers, date: &str) -> anyhow::Result<()> {
    let opened = officers.order(Order::DayOpening(open_day(date))).await;
    opened.with_context(|| format!("opening {date}"))
}

/// Opens a settlement day, unless the history has already opened it to announce its auctions.
pub(crate) async fn open_unless_open(officers: &TwoOfficers, date: &str) -> anyhow::Result<()> {
    match officers.order(Order::DayOpening(open_day(date))).await {
        Err(refused) if refused.is_rejected_with("DAY_ORDER") => Ok(()),
        opened => opened.with_context(|| format!("opening {date}")),
    }
}

/// Sets daily limits that let a firm's only representative pledge alone.
pub(crate) async fn grant_limits(cluster: &Cluster, account_id: u64) -> anyhow::Result<()> {
    let limits = Some(DailyLimits { daily_tco2e: 100_000_000, daily_yuan: "0.00".to_owned() });
    let order = AccountLimits { account_id, limits, document: "the firm's request".to_owned() };
    cluster.officers()?.carry_out("", Command::AccountLimits(order)).await?;
    Ok(())
}

/// Lowers the minimum volume for margin calls, so that the demo's trade of one tonne can trigger a
/// call.
pub(crate) async fn lower_margin_volume(cluster: &Cluster) -> anyhow::Result<()> {
    let change = ParameterChange {
        name: ParameterName::MarginVolume.into(),
        value: "1".to_owned(),
        document: "demonstration".to_owned(),
        ..Default::default()
    };
    cluster.officers()?.carry_out("", Command::ParameterChange(change)).await?;
    Ok(())
}
