//! `settle-day`: runs an entire settlement day from the exchange's trade file.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_client::amount::format_fen;
use registry_client::proto::DayState;
use registry_client::workflow::{DayPlan, SettleReport, TopUps, settle_day_with_banks};
use registry_client::{ExchangeClient, RegistryClient, TwoOfficers};
use registry_command_context::duration::{self, Period};
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_command_context::progress::StageBars;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::date::Day;

use super::{day, sample_banks};
use crate::dry_run;
use crate::row::Cut;

/// Settles an entire day: opens it, submits the chunks and the manifest, clears, confirms,
/// delivers, resolves held trades, issues the statements and finalizes it. Running it again resumes
/// from the day's current state.
#[derive(Debug, Args)]
pub struct SettleDay {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// File of the day's trades, CSV or xlsx, in the same format as for `day submit`. It must use
    /// the registry's account numbers.
    #[arg(long)]
    trades: PathBuf,
    /// Identity that acts for the registry, DIR/USER, such as pki/registry-officer-1.
    #[arg(long, env = "REGISTRY_OFFICER_IDENTITY")]
    registry_identity: PathBuf,
    /// Identity that acts for the exchange, DIR/USER, such as pki/exchange-sh.
    #[arg(long, env = "REGISTRY_EXCHANGE_IDENTITY")]
    exchange_identity: PathBuf,
    /// Name of this run. To resume after an interruption, repeat the command with the same name,
    /// file and flags.
    #[arg(long, default_value = "1")]
    run: String,
    /// Trades per request, 1 to 8192. Each request is accepted or rejected as a whole.
    #[arg(long, default_value_t = 4096, value_parser = clap::value_parser!(u32).range(1..=8192))]
    chunk_trades: u32,
    /// Maximum number of requests in flight.
    #[arg(long, default_value_t = 8)]
    in_flight: usize,
    /// Time after the delivery during which the parties to held trades can top up, such as 30min or
    /// 4h. Default: 2 hours. Maximum: 7 days.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive, conflicts_with = "topup_window_ms")]
    topup_window: Option<Period>,
    /// The value of --topup-window as a number of milliseconds.
    #[arg(long, default_value_t = 0)]
    topup_window_ms: i64,
    /// Top up the missing money and allowances of held trades, then retry them. For trials only.
    #[arg(long)]
    cover_shortfall: bool,
    /// Only show how the file is parsed, without sending anything.
    #[arg(long)]
    dry_run: bool,
}

impl SettleDay {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let file = files::wire_trade_table(&self.trades, &self.date)?;
        if self.dry_run {
            return dry_run::trades(&file, &self.date);
        }
        let cut = Cut::new(&file, self.chunk_trades, 1);
        let mut plan = DayPlan::new(&self.date, file.rows, &self.run);
        plan.chunk_trades = self.chunk_trades as usize;
        plan.in_flight = self.in_flight;
        plan.topup_window_ms = duration::TOPUP_WINDOW.ms(self.topup_window, self.topup_window_ms);
        let registry = RegistryClient::new(global.connector_of(&self.registry_identity)?);
        // No step of the job needs a checker.
        let mut officers = TwoOfficers::new(registry.clone(), registry);
        if self.cover_shortfall {
            plan.topups = TopUps::CoverShortfall;
            let bank_ids = plan.trades.iter().map(|trade| trade.buyer_bank);
            officers = officers.with_banks(sample_banks::beside(
                &self.registry_identity,
                bank_ids,
                global,
            )?);
        }
        let exchange = ExchangeClient::new(global.connector_of(&self.exchange_identity)?);
        let mut bars = StageBars::default();
        let settled = settle_day_with_banks(&officers, &exchange, &plan, |at| bars.show(at)).await;
        bars.finish();
        Ok(page(&settled.map_err(|error| cut.explain(error.into()))?))
    }
}

/// Returns the headline: either the day is final, or it is waiting for top-ups.
fn how_far(report: &SettleReport) -> String {
    match (report.day.state(), report.still_held.len()) {
        (DayState::Final, _) => say!("day {} is final", report.date),
        (_, held) => say!(
            "day {} is not final; held trades that are waiting for a top-up: {held}. Top up \
             their accounts and run this command again, or add --cover-shortfall to top up and \
             retry automatically",
            report.date
        ),
    }
}

fn page(report: &SettleReport) -> Page {
    let stages = report.stages.iter().map(|(stage, time)| {
        Record::default()
            .with("stage", stage.as_str())
            .with("elapsed_ms", u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
    });
    Page::default()
        .with_headline(how_far(report))
        .one(
            day::view::day(&report.day)
                .with("submitted_trades", report.totals.trade_count)
                .with("submitted_tco2e", report.totals.quantity_tco2e.to_string())
                .with("submitted_yuan", format_fen(report.totals.amount_fen))
                .with("reconciliation_yuan", report.clearing.reconciliation_yuan.as_str())
                .with("topups", report.topups.len())
                .with("stream_resumptions", report.resumptions),
        )
        .many("banks", report.clearing.banks.iter().map(day::view::bank).collect())
        .many("first_held", report.first_held.iter().map(day::view::held).collect())
        .many("still_held", report.still_held.iter().map(day::view::held).collect())
        .many("stages", stages.collect())
}

#[cfg(test)]
mod tests {
    use registry_client::proto::Day;
    use registry_client::workflow::HeldTrade;

    use super::*;

    #[test]
    fn a_day_with_held_trades_is_not_called_settled() {
        let mut report = SettleReport {
            date: "2021-12-16".to_owned(),
            totals: Default::default(),
            day: Day { state: DayState::Delivered.into(), ..Default::default() },
            clearing: Default::default(),
            first_held: Vec::new(),
            topups: Vec::new(),
            still_held: vec![HeldTrade { trade: Default::default(), reason: String::new() }],
            stages: Vec::new(),
            resumptions: 0,
        };
        let told = page(&report).json();
        let verdict = told["verdict"].as_str().unwrap_or_default();
        assert!(verdict.contains("not final") && verdict.contains("top-up: 1."), "{told}");
        report.day.state = DayState::Final.into();
        assert_eq!(page(&report).json()["verdict"], "day 2021-12-16 is final");
    }
}
