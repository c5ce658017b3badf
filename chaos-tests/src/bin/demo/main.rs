//! The registry's main job on one machine: two cities of real node processes
//! settle a published day, and everything is stopped again.

mod cluster;
mod console;
mod context;
mod controls;
mod first_hour;
mod history;
mod kept;
mod pledge;
mod report;
mod run;
mod show;
mod year_end;
mod years;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::{Parser, Subcommand};
use registry_chaos_tests::cluster::repository_root;
use registry_chaos_tests::wait;

use console::Console;
use controls::Controls;

/// Starts six nodes as two cities, settles a published trading day and prints
/// what came of it.
#[derive(Parser)]
#[command(version)]
struct Args {
    #[command(subcommand)]
    command: Option<Command>,
    /// Leave nodes and links running, with the context `demo` for registryctl; `demo stop`
    /// ends and removes them.
    #[arg(long)]
    keep: bool,
    /// Round-trip time between the cities.
    #[arg(long, default_value_t = 12)]
    rtt_ms: u64,
    /// Day to show step by step, one of deploy/sample-days/figures.csv or of --figures.
    /// [default: 2021-12-16; of --figures the day with the most tonnes]
    #[arg(long)]
    day: Option<String>,
    /// Settle all days of this file of published figures, CSV or xlsx, in place of the sample
    /// days and without the later acts. Days are generated where its closes do not meet.
    ///
    /// Where the free days cannot reach a previous close, two officers set it, and a note says so.
    ///
    /// Refused with line and column before a node starts: a day and instrument twice, a weekend, a
    /// day to come, figures that break a rule, a previous close other than the close of listed
    /// trades on the trading day before.
    #[arg(long, value_name = "FILE")]
    figures: Option<PathBuf>,
    /// Give the price board so many trading days up to now, generated where none is published,
    /// and all sample days before them; 0 for no history. [default: 250 with --keep and without
    /// --figures, else 0]
    ///
    /// Generated days follow from --seed and today's date, and avoid weekends, 1 January, 1 May,
    /// 1-7 October and the exchange's closed days of 2026. Nothing is generated on a published day:
    /// an instrument without a row has no trade on it. Older published days have only the few
    /// generated ones before them that the price needs.
    ///
    /// All days but --day have a dozen listed trades an instrument, or what their tonnes need,
    /// among 24 further firms, and are settled with no delay between the cities. Every published
    /// one is compared with the board.
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u16).range(..=2_500))]
    history_days: Option<u16>,
    /// What the firms and the single trades are made from.
    #[arg(long, default_value_t = 20_211_216)]
    seed: u64,
    /// Firms that trade.
    #[arg(long, default_value_t = registry_client::sample::DEFAULT_FIRM_COUNT)]
    firms: usize,
    /// Use free ports in place of those in deploy/.
    #[arg(long)]
    free_ports: bool,
    /// Where nodes, certificates, logs and the report go; emptied at the
    /// start. [default: target/demo]
    #[arg(long, global = true)]
    work_dir: Option<PathBuf>,
    /// The financial controls that the registry begins with.
    #[arg(long, global = true, value_enum, default_value_t = Controls::Basic)]
    controls: Controls,
}

#[derive(Subcommand)]
enum Command {
    /// Starts a cluster with a few accounts and leaves it running, with a target file for
    /// `registryctl drill`.
    Cluster(cluster::ClusterArgs),
    /// Ends the processes that `demo --keep` or `demo cluster` left running.
    Stop,
}

#[tokio::main]
async fn main() -> ExitCode {
    let args = Args::parse();
    let work_dir = args.work_dir.clone().unwrap_or_else(|| repository_root().join("target/demo"));
    let is_strict = args.controls == Controls::Strict;
    let mut console = Console::new();
    let outcome = match args.command {
        Some(Command::Stop) => stop(&console, &work_dir).await,
        Some(Command::Cluster(of)) => tokio::select! {
            outcome = Box::pin(cluster::start(&console, &of, &work_dir, is_strict)) => outcome,
            outcome = asked_to_stop() => outcome,
        },
        None => {
            let has_history = args.keep && args.figures.is_none();
            let usual_days = if has_history { history::YEAR_DAYS } else { 0 };
            let settings = run::Settings {
                keep: args.keep,
                free_ports: args.free_ports,
                rtt_ms: args.rtt_ms,
                day: args.day,
                figures: args.figures,
                history_days: args.history_days.unwrap_or(usual_days).into(),
                seed: args.seed,
                firms: args.firms,
                is_strict,
                work_dir,
            };
            // Dropping the run stops its processes.
            tokio::select! {
                outcome = Box::pin(run::run(&mut console, settings)) => outcome,
                outcome = asked_to_stop() => outcome,
            }
        }
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            console::complain(&format!("\nThe demonstration failed: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

async fn stop(console: &Console, work_dir: &std::path::Path) -> anyhow::Result<()> {
    let mut stopped = Vec::new();
    for folder in cluster::folders(work_dir) {
        stopped.extend(kept::stop(&folder).await?);
    }
    if stopped.is_empty() {
        console.say("Nothing runs.");
    } else {
        console.say(&format!("Stopped {}.", stopped.join(", ")));
    }
    let name = context::NAME;
    if context::remove(work_dir).with_context(|| format!("removing the context {name}"))? {
        console.say(&format!("Removed the context {name}."));
    }
    Ok(())
}

async fn asked_to_stop() -> anyhow::Result<()> {
    let signal = wait::asked_to_stop()?.await;
    anyhow::bail!("asked to stop by {signal}; every process it had started is stopped")
}
