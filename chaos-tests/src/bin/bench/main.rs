//! Measures the six-node cluster: delivered trades per second with chunks and
//! with single requests, processor time per trade, memory, how all of it goes
//! with the load and with the size of the day.
//!
//! Everything runs on one machine, the client included, so the figures are a
//! floor: they share its processors.

mod audit;
mod bed;
mod cases;
mod day;
mod decade;
mod guard;
mod measure;
mod national;
mod persons;
mod plot;
mod proofs;
mod readers;
mod report;
mod search;
mod single;
mod size;
mod snapshot;
mod stream;
mod sweep;
mod target;
mod verify;
mod year;

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Parser;
use registry_chaos_tests::cluster::repository_root;
use registry_chaos_tests::wait::asked_to_stop;

use cases::{CASES, Case};
use report::{Report, say};
use size::Size;

/// Verifications of pledges.
const VERIFY: &str = "verify";
/// The latency of a search for encumbrances, relative to a verification.
const SEARCH: &str = "search";
/// Throughput and latency against load.
const SWEEP: &str = "sweep";
/// Cost of a trade against the size of the day and the number of accounts: a
/// tenth of the national day.
const GROWTH: &str = "growth";
const NATIONAL_DAY: &str = "national-day";
/// Two million persons of an inclusive platform; only when it is named.
const PERSONS: &str = "persons";
/// Snapshots to a node that was away; only when it is named.
const SNAPSHOT: &str = "snapshot";
/// A year of settlement days; only when it is named.
const YEAR: &str = "year";
/// A registry of one year beside a registry of ten years; only when it is named.
const DECADE: &str = "decade";
/// Statements for a year, and the exchange under a read load; only when it is named.
const READERS: &str = "readers";
/// An audit of single events; only when it is named.
const AUDIT: &str = "audit";
/// What signatures and certificates cost; only when it is named, or in small.
const PROOFS: &str = "proofs";
/// A bank that floods the nodes; likewise.
const FLOOD: &str = "flood";

/// Measures the cluster and writes target/bench/report.json and load.svg.
#[derive(Parser)]
#[command(version)]
struct Args {
    /// The names of the cases to run. By default, all cases run except national-day, persons,
    /// snapshot, year, decade, readers, audit, proofs and flood.
    #[arg(long, value_delimiter = ',')]
    cases: Vec<String>,
    /// Trades of each case that sends chunks.
    #[arg(long, default_value_t = 400_000)]
    trades: u64,
    /// Trades of each case with many callers. The default is long enough for a flush of their records.
    #[arg(long, default_value_t = 200_000)]
    single_trades: u64,
    /// Runs the national day too: 5.2 million trades between 3.8 million
    /// accounts, about 20 GB of disk and 12 GB of memory.
    #[arg(long)]
    national: bool,
    /// Share of the national day's accounts and trades.
    #[arg(long, default_value_t = 1.0)]
    national_scale: f64,
    /// Runs everything with counts too small to measure, to see that it works.
    #[arg(long, conflicts_with_all = ["trades", "single_trades"])]
    quick: bool,
    /// Only compare what a trade costs the nodes with what it cost this earlier `registry-node`.
    #[arg(long, value_name = "PROGRAM", conflicts_with_all = ["cases", "national"])]
    beside: Option<PathBuf>,
    /// Where the report goes; the clusters work in folders below it.
    #[arg(long)]
    out: Option<PathBuf>,
}

/// What a run does.
struct Plan {
    size: Size,
    cases: Vec<&'static Case>,
    verify: bool,
    search: bool,
    sweep: bool,
    /// The national day, or the share of it that shows growth.
    day: Option<(&'static str, f64)>,
    persons: bool,
    snapshot: bool,
    year: bool,
    decade: bool,
    readers: bool,
    audit: bool,
    proofs: Vec<&'static str>,
}

// One thread: the nodes need the processors, and nothing here runs for long.
#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    let plan = Plan::of(&args)?;
    let out = args.out.unwrap_or_else(|| repository_root().join("target/bench"));
    let stopped = asked_to_stop()?;
    let measuring = async {
        match &args.beside {
            Some(released) => Box::pin(guard::run(&out, released, &plan.size)).await,
            None => Box::pin(run(&plan, &out)).await,
        }
    };
    // Dropping a run stops its processes.
    tokio::select! {
        done = measuring => done,
        signal = stopped => anyhow::bail!("ended by {signal}"),
    }
}

impl Plan {
    fn of(args: &Args) -> anyhow::Result<Self> {
        anyhow::ensure!(args.national_scale > 0.0, "--national-scale must be above 0");
        let size =
            if args.quick { Size::smoke() } else { Size::full(args.trades, args.single_trades) };
        let chosen = |name: &str| args.cases.iter().any(|case| case == name);
        let all = args.cases.is_empty();
        let known: Vec<&str> = CASES
            .iter()
            .map(|case| case.name)
            .chain([
                VERIFY,
                SEARCH,
                SWEEP,
                GROWTH,
                NATIONAL_DAY,
                PERSONS,
                SNAPSHOT,
                YEAR,
                DECADE,
                READERS,
                AUDIT,
                PROOFS,
                FLOOD,
            ])
            .collect();
        for name in &args.cases {
            let found = known.contains(&name.as_str());
            anyhow::ensure!(found, "no case {name:?}; there are {}", known.join(", "));
        }
        let day = if args.national || chosen(NATIONAL_DAY) {
            Some((NATIONAL_DAY, args.national_scale))
        } else {
            (all || chosen(GROWTH)).then_some((GROWTH, size.growth_scale))
        };
        let cases = CASES.iter().filter(|case| all || chosen(case.name)).collect();
        let (verify, sweep) = (all || chosen(VERIFY), all || chosen(SWEEP));
        let (persons, snapshot) = (chosen(PERSONS), chosen(SNAPSHOT));
        let (year, readers, audit) = (chosen(YEAR), chosen(READERS), chosen(AUDIT));
        let proofs =
            [PROOFS, FLOOD].into_iter().filter(|it| chosen(it) || (all && args.quick)).collect();
        Ok(Self {
            size,
            cases,
            verify,
            search: all || chosen(SEARCH),
            sweep,
            day,
            persons,
            snapshot,
            year,
            decade: chosen(DECADE),
            readers,
            audit,
            proofs,
        })
    }
}

async fn run(plan: &Plan, out: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(out).with_context(|| format!("making {}", out.display()))?;
    let path = out.join("report.json");
    let size = &plan.size;
    let mut report = Report {
        processors: measure::processors(),
        fsync_ms: measure::fsync_ms(out)?,
        smoke: size.smoke,
        ..Default::default()
    };
    for case in &plan.cases {
        say(&format!("{} ...", case.name))?;
        let measured = Box::pin(case.run(out, size, report.fsync_ms, &report.cases));
        let measured = measured.await.with_context(|| format!("case {}", case.name))?;
        report.cases.push(measured);
        report.write(&path)?;
    }
    if plan.verify {
        say(&format!("{VERIFY} ..."))?;
        report.verify = Box::pin(verify::run(out, size)).await.context(VERIFY)?;
        report.write(&path)?;
    }
    if plan.search {
        say(&format!("{SEARCH} ..."))?;
        report.search = Box::pin(search::run(out, size)).await.context(SEARCH)?;
        report.write(&path)?;
    }
    for place in sweep::PLACES.into_iter().filter(|_| plan.sweep) {
        say(&format!("{SWEEP} {} ...", place.name))?;
        let points = Box::pin(sweep::run(out, place, size));
        report.sweep.extend(points.await.with_context(|| format!("{SWEEP} {}", place.name))?);
        report.write(&path)?;
    }
    if let Some((name, scale)) = plan.day {
        say(&format!("{name} ..."))?;
        let measured = Box::pin(national::run(out, scale, size.smoke));
        let (national, growth) = measured.await.with_context(|| format!("case {name}"))?;
        (report.national, report.growth) = (Some(national), growth);
        report.write(&path)?;
    }
    if plan.persons {
        say(&format!("{PERSONS} ..."))?;
        let measured = Box::pin(persons::run(out, size.smoke)).await;
        report.persons = Some(measured.with_context(|| format!("case {PERSONS}"))?);
        report.write(&path)?;
    }
    if plan.snapshot {
        say(&format!("{SNAPSHOT} ..."))?;
        let measured = Box::pin(snapshot::run(out, size.smoke)).await;
        report.snapshots = Some(measured.with_context(|| format!("case {SNAPSHOT}"))?);
        report.write(&path)?;
    }
    if plan.readers {
        say(&format!("{READERS} ..."))?;
        let measured = Box::pin(readers::run(out, size.smoke)).await;
        report.readers = Some(measured.with_context(|| format!("case {READERS}"))?);
        report.write(&path)?;
    }
    if plan.year {
        say(&format!("{YEAR} ..."))?;
        let measured = Box::pin(year::run(out, size.smoke)).await;
        report.year = Some(measured.with_context(|| format!("case {YEAR}"))?);
        report.write(&path)?;
    }
    if plan.decade {
        say(&format!("{DECADE} ..."))?;
        report.decade = Box::pin(decade::run(out, size.smoke)).await.context(DECADE)?;
        report.write(&path)?;
    }
    if plan.audit {
        say(&format!("{AUDIT} ..."))?;
        let measured = Box::pin(audit::run(out, size.smoke)).await;
        report.audit = Some(measured.with_context(|| format!("case {AUDIT}"))?);
        report.write(&path)?;
    }
    if !plan.proofs.is_empty() {
        say(&format!("{PROOFS} ..."))?;
        report.proofs = Box::pin(proofs::run(out, size, &plan.proofs)).await.context(PROOFS)?;
        report.write(&path)?;
    }
    report.print()?;
    if plan.sweep {
        let drawn = out.join("load.svg");
        std::fs::write(&drawn, plot::load(&report.sweep))
            .with_context(|| format!("writing {}", drawn.display()))?;
        say(&format!("\nDrawn in {}", drawn.display()))?;
    }
    say(&format!("\nWritten to {}", path.display()))
}
