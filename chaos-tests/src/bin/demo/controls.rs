//! The additional steps that the demo's registry officers take under strict controls.

use anyhow::Context as _;
use clap::ValueEnum;
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::market::open_day;
use registry_client::TwoOfficers;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{AccountLimits, DailyLimits, ParameterChange, ParameterName};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Controls {
    Basic,
    Strict,
}

/// Opens a settlement day. The demo skips trading days, which requires two officers under strict
/// controls.
pub(crate) async fn open(officers: &TwoOfficers, date: &str) -> anyhow::Result<()> {
    let opened = officers.order(Order::DayOpening(open_day(date))).await;
    opened.with_context(|| format!("opening {date}"))
}

/// Under strict controls, sets daily limits that let a firm's only representative act alone.
pub(crate) async fn grant_limits(cluster: &Cluster, account_id: u64) -> anyhow::Result<()> {
    if cluster.is_strict() {
        let limits = Some(DailyLimits { daily_tco2e: 100_000_000, daily_yuan: "0.00".to_owned() });
        let order = AccountLimits { account_id, limits, document: "the firm's request".to_owned() };
        cluster.officers()?.carry_out("", Command::AccountLimits(order)).await?;
    }
    Ok(())
}

/// Under strict controls, lowers the minimum volume for margin calls, so that the demo's trade of
/// one tonne can trigger a call.
pub(crate) async fn lower_margin_volume(cluster: &Cluster) -> anyhow::Result<()> {
    if cluster.is_strict() {
        let change = ParameterChange {
            name: ParameterName::MarginVolume.into(),
            value: "1".to_owned(),
            document: "demonstration".to_owned(),
            ..Default::default()
        };
        cluster.officers()?.carry_out("", Command::ParameterChange(change)).await?;
    }
    Ok(())
}
