//! The demo: runs a registry of two cities on one machine, with real node processes.
//!
//! The demo has three acts:
//!
//! 1. Settle a published trading day (`run`).
//! 2. Pledge allowances to a bank in the other city (`pledge`).
//! 3. Surrender allowances for several compliance years (`year_end` and `years`).
//!
//! It then stops all processes, unless `--keep` is given.

mod cluster;
mod console;
mod context;
mod controls;
mod drill_business;
mod file_year;
mod first_hour;
mod history;
mod kept;
mod next_steps;
mod pledge;
mod policy;
mod report;
mod run;
mod show;
mod year_end;
mod years;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::{Parser, Subcommand};
use console::Console;
use registry_chaos_tests::cluster::{Layout, repository_root};
use registry_chaos_tests::wait;

/// Starts six nodes as two cities, settles a published trading day, and prints the results. It then
/// demonstrates a pledge and several compliance years.
#[derive(Parser)]
#[command(version)]
struct Args {
    #[command(subcommand)]
    command: Option<Command>,
    /// Leave the cluster running with a proof policy, and print the commands to use it. Also creates
    /// the registryctl context `demo`. `demo stop` stops the cluster and removes the context.
    #[arg(long)]
    keep: bool,
    /// Parts of the demo to leave out, separated by commas.
    #[arg(long, value_enum, value_delimiter = ',', value_name = "PARTS")]
    skip: Vec<run::Part>,
    /// Run one node on free ports instead of two cities. The market's data is the same.
    #[arg(long, conflicts_with = "rtt_ms")]
    single_node: bool,
    /// Emulated round-trip time between the cities, in milliseconds.
    #[arg(long, default_value_t = 12)]
    rtt_ms: u64,
    /// Trading day to show step by step, as YYYY-MM-DD. It must be in
    /// deploy/sample-days/figures.csv, or in the --figures file if you give one. Default:
    /// 2021-12-16, or the day with the highest volume in the --figures file.
    #[arg(long)]
    day: Option<String>,
    /// Settle all days in this file of published figures (CSV or xlsx) instead of the sample days.
    /// Skips the pledge and the compliance years.
    ///
    /// If a row's previous close differs from the instrument's last close in the file, the demo
    /// generates days between the two rows to move the price. If too few trading days are available
    /// for that, two registry officers set the previous close, and the demo prints a note.
    ///
    /// The file is checked before any node starts, and an error names the line and the column. The
    /// demo rejects two rows for the same day and instrument, weekends, future dates, and figures
    /// that break a market rule. It also rejects a previous close that differs from the close of
    /// the preceding trading day, if that day had listed trades.
    #[arg(long, value_name = "FILE")]
    figures: Option<PathBuf>,
    /// Number of recent trading days to settle for the price board, or 0 for no history. Days
    /// without published figures are generated. All earlier sample days are settled too. Default:
    /// 250 with --keep and without --figures, otherwise 0. Maximum: 2500.
    ///
    /// Generated days depend on --seed and on today's date. They skip weekends, 1 January, 1 May,
    /// 1-7 October and the exchange's holidays of 2026. Nothing is generated on a published day, so
    /// an instrument without a row for that day has no trades on it. Before each older published
    /// day, the demo generates only the few days that are needed to reach its price.
    ///
    /// Every day except --day has 12 listed trades per instrument, unless its volume requires a
    /// different number. A separate group of 24 firms makes these trades, and they are settled
    /// without latency between the cities. The demo checks that the price board matches every
    /// published day.
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u16).range(..=2_500))]
    history_days: Option<u16>,
    /// Random seed for generating the firms and the individual trades.
    #[arg(long, default_value_t = 20_211_216)]
    seed: u64,
    /// Number of firms to generate.
    #[arg(long, default_value_t = registry_market_files::sample::DEFAULT_FIRM_COUNT)]
    firms: usize,
    /// Use any free ports instead of the ports configured in deploy/.
    #[arg(long)]
    free_ports: bool,
    /// Folder for the nodes' data, the TLS certificates, the logs and the report. It is emptied
    /// when the demo starts. Default: target/demo.
    #[arg(long, global = true)]
    work_dir: Option<PathBuf>,
    /// Financial controls. They are always `strict`, so this flag changes nothing.
    #[arg(long = "controls", global = true, hide = true, value_parser = ["strict"])]
    _controls: Option<String>,
}

#[derive(Subcommand)]
enum Command {
    /// Starts a cluster with a few accounts and leaves it running, with a target file for
    /// `registryctl drill`.
    Cluster(cluster::ClusterArgs),
    /// Runs a whole compliance year from files, and then times large files. Its default folder is
    /// target/demo-year.
    Year(file_year::YearArgs),
    /// Stops the processes that `demo --keep` or `demo cluster` left running.
    Stop,
    /// Runs one stage of the sample business of a drill.
    #[command(hide = true)]
    DrillBusiness(drill_business::BusinessArgs),
    /// Prepares new nodes on the machines of a city's nodes, and prints their names.
    #[command(hide = true)]
    Renew { names: Vec<String> },
}

#[tokio::main]
async fn main() -> ExitCode {
    let args = Args::parse();
    let work_dir = args.work_dir.clone().unwrap_or_else(|| repository_root().join("target/demo"));
    let mut console = Console::new();
    let outcome = match args.command {
        Some(Command::Stop) => stop(&console, &work_dir).await,
        Some(Command::DrillBusiness(of)) => Box::pin(of.run(&console, &work_dir)).await,
        Some(Command::Renew { names }) => {
            registry_chaos_tests::cluster::renew_city(&work_dir, &names)
                .map(|names| console.say(&names.join(" ")))
        }
        Some(Command::Cluster(of)) => tokio::select! {
            outcome = Box::pin(cluster::start(&console, &of, &work_dir)) => outcome,
            outcome = asked_to_stop() => outcome,
        },
        Some(Command::Year(of)) => {
            let work_dir = args.work_dir.unwrap_or_else(|| work_dir.with_file_name("demo-year"));
            tokio::select! {
                outcome = Box::pin(file_year::run(&mut console, &of, &work_dir)) => outcome,
                outcome = asked_to_stop() => outcome,
            }
        }
        None => {
            let has_history = args.keep && args.figures.is_none();
            let usual_days = if has_history { history::YEAR_DAYS } else { 0 };
            let settings = run::Settings {
                keep: args.keep,
                skipped: args.skip,
                layout: if args.single_node { Layout::SingleNode } else { Layout::DualCity },
                free_ports: args.free_ports || args.single_node,
                rtt_ms: args.rtt_ms,
                day: args.day,
                figures: args.figures,
                history_days: args.history_days.unwrap_or(usual_days).into(),
                seed: args.seed,
                firms: args.firms,
                work_dir,
            };
            // On a signal, the future of the run is dropped, which stops its processes.
            tokio::select! {
                outcome = Box::pin(run::run(&mut console, settings)) => outcome,
                outcome = asked_to_stop() => outcome,
            }
        }
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            console::complain(&format!("\nThe demo failed: {error:#}"));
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
        console.say("No demo processes are running.");
    } else {
        console.say(&format!("Stopped {}.", stopped.join(", ")));
    }
    let name = context::NAME;
    if context::remove(work_dir).with_context(|| format!("removing the context {name}"))? {
        console.say(&format!("Removed the registryctl context {name}."));
    }
    Ok(())
}

async fn asked_to_stop() -> anyhow::Result<()> {
    let signal = wait::asked_to_stop()?.await;
    anyhow::bail!("interrupted by {signal}; all processes that the demo started have been stopped")
}
