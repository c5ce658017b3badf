//! Lets real nodes work under every fault there is, and says what came of it.

use std::path::PathBuf;
use std::time::Duration;

use clap::Parser;
use registry_chaos_tests::cluster::repository_root;
use registry_reliability::processes::{Report, Settings, run};
use registry_reliability::report::{self, Findings, Processes, Timeline};

/// Real nodes under faults, clients that work, and whether all they were told was true.
#[derive(Debug, Parser)]
#[command(version)]
struct Args {
    /// How long clients work, at least: every kind of fault comes.
    #[arg(long, default_value = "5", value_parser = minutes)]
    minutes: Duration,
    /// Decides which faults come when.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Where the report goes.
    #[arg(long, default_value = "target/chaos")]
    report: PathBuf,
    /// Print everything that happens.
    #[arg(long)]
    trace: bool,
    /// Inject no faults. Start with this `registry-node` of version 1.0.0, and upgrade the nodes to
    /// this build one by one. Writes no report.
    #[arg(long, value_name = "PROGRAM")]
    upgrade_from: Option<PathBuf>,
}

#[expect(clippy::print_stdout, reason = "this is what it is for")]
fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    let folder = repository_root().join(&args.report);
    let (lasts, cluster) = (args.minutes, folder.join("cluster"));
    let settings = Settings {
        seed: args.seed,
        lasts,
        folder: cluster,
        tells: args.trace,
        upgrades: args.upgrade_from,
    };
    if settings.upgrades.is_some() {
        let report = run(&settings)?;
        println!(
            "upgraded under load in {:.0} s: {} questions answered, {} compared, all nodes agree",
            report.lasted.as_secs_f64(),
            report.operations.len(),
            report.compared
        );
        return Ok(());
    }
    // Whoever cannot write the report is told now, and not after hours.
    let begun = Processes::begun();
    let update = |timeline: Option<&Timeline>, part| {
        report::update(&folder, timeline, |evidence| evidence.processes = Some(part))
    };
    update(Some(&Timeline::default()), begun.clone())?;
    let outcome = run(&settings);
    let timeline = outcome.as_ref().ok().map(Report::timeline);
    let outcome = outcome.and_then(|report| {
        println!("{}", report.coverage);
        println!(
            "{} questions in {:.0} s, {:.0} a second; {} compared",
            report.operations.len(),
            report.lasted.as_secs_f64(),
            report.rate(),
            report.compared
        );
        report.proves_something()?;
        Ok(report)
    });
    let part = match &outcome {
        Ok(report) => Processes { run: begun.run, ..report.evidence() },
        Err(error) => begun.failed(error),
    };
    let written = update(timeline.as_ref(), part);
    outcome?;
    println!("{}: {}", Findings::default(), folder.join("report.html").display());
    written
}

fn minutes(text: &str) -> anyhow::Result<Duration> {
    let minutes: f64 = text.parse()?;
    Ok(Duration::try_from_secs_f64(minutes * 60.0)?)
}
