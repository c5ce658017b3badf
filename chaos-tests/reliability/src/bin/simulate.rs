//! Simulates whole clusters under faults, and says what they did.
//!
//! In a trace `2.382` is term 2, entry 382; the six numbers of a holding are those of the
//! statement, in tonnes. A seed gives the same trace only at the same commit.

use std::path::PathBuf;

use anyhow::ensure;
use clap::Parser;
use clap::builder::PossibleValuesParser;
use registry_chaos_tests::cluster::repository_root;
use registry_reliability::report::{self, Findings, Simulated};
use registry_reliability::simulation::{
    Ground, SEPARABLE, Totals, check_verdict, on_its_clock, run, run_many,
};

/// Thousands of small pieces of memory come and go in a simulated second.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// So many bring about every kind of fault.
const ENOUGH_SEEDS: u64 = 100;
/// This many seeds must pair every procedure with every second fault.
const SEEDS_FOR_PAIRS: u64 = 2_000;

/// Simulates whole clusters under faults, a seed each.
#[derive(Debug, Parser)]
#[command(version)]
struct Args {
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// How many seeds.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// Run the first seed alone and print everything that happened.
    #[arg(long)]
    trace: bool,
    /// Leave this kind of fault out.
    #[arg(long, value_name = "KIND", value_parser = PossibleValuesParser::new(SEPARABLE))]
    without: Option<String>,
    /// Run the first seed in this process, and print what it did as JSON.
    #[arg(long, hide = true)]
    here: bool,
    /// Run the first seed of the test of the safety checks, such as `cluster can-stop`, instead.
    #[arg(long, conflicts_with_all = ["here", "trace", "without"])]
    verdict: bool,
    /// Where the report goes, and of one seed its history: JSON lines, and EDN as Jepsen
    /// writes it.
    #[arg(long, default_value = "target/chaos")]
    report: PathBuf,
}

#[expect(clippy::print_stdout, reason = "this is what it is for")]
fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    if let Ok(filter) = std::env::var("RUST_LOG") {
        tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).init();
    }
    if args.verdict {
        let (action, is_allowed) = on_its_clock(|| check_verdict(&Ground::new()?, args.seed))?;
        println!("{action}: {}", if is_allowed { "yes" } else { "no" });
        return Ok(());
    }
    if args.here {
        let report = on_its_clock(|| run(&Ground::new()?.without(args.without), args.seed))?;
        println!("{}", serde_json::to_string(&report)?);
        return Ok(());
    }
    let folder = repository_root().join(&args.report);
    if args.trace {
        on_its_clock(|| {
            run(&Ground::new()?.without(args.without).telling().exporting(&folder), args.seed)
        })?;
        let history = folder.join(format!("seed-{}.jsonl", args.seed));
        println!("{}: {}, and .edn", Findings::default(), history.display());
        return Ok(());
    }
    // Whoever cannot write the report is told now, and not after hours.
    let begun = Simulated::begun();
    let update = |part| report::update(&folder, None, |evidence| evidence.simulation = Some(part));
    update(begun.clone())?;
    let tell = |so_far: &Totals| {
        eprintln!("{} of {} seeds", so_far.seeds, args.seeds);
        update(Simulated { failed: begun.failed.clone(), ..begun.with(so_far) })
    };
    let (program, left_out) = (std::env::current_exe()?, args.without.as_deref());
    let outcome = run_many(&program, left_out, args.seed, args.seeds, tell).and_then(|totals| {
        println!("{totals}");
        let mut missing = totals.missing();
        missing.retain(|kind| Some(*kind) != left_out);
        let (missing, is_short) = (missing.join(", "), args.seeds < ENOUGH_SEEDS);
        ensure!(missing.is_empty() || is_short, "never bit: {missing}");
        if !missing.is_empty() {
            println!("never bit: {missing}; {ENOUGH_SEEDS} seeds have all");
        }
        let pairs = totals.missing_pairs().join(", ");
        ensure!(pairs.is_empty() || args.seeds < SEEDS_FOR_PAIRS, "never met: {pairs}");
        Ok(totals)
    });
    let part = match &outcome {
        Ok(totals) => begun.with(totals),
        Err(error) => begun.failed(error),
    };
    let written = update(part);
    outcome?;
    println!("{}: {}", Findings::default(), folder.join("report.html").display());
    written
}
