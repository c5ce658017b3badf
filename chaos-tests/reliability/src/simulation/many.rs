//! Many seeds, each in a process of its own, as many at once as there are processors.
//!
//! tokio numbers all tasks of a process, and the numbers decide in which order a node that
//! is killed drops its own: beside or after another simulation a seed could go another way.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::process::{Command, Output};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};

use super::faults::pairs::{SECOND_FAULTS, pair_name};
use super::{FAULTS, Report};
use crate::report::Simulated;
use crate::workload::{Procedure, REQUIRED_COMMANDS};

/// What all of them did together.
#[derive(Clone, Debug, Default)]
pub struct Totals {
    pub seeds: u64,
    /// Simulated time.
    pub simulated: Duration,
    /// As in [`Report`].
    pub operations: u64,
    /// As in [`Report`].
    pub leaders: u64,
    /// As in [`Report`].
    pub answers: BTreeMap<String, u64>,
    /// As in [`Report`].
    pub faults: BTreeMap<String, u64>,
    /// As in [`Report`].
    pub accepted: BTreeMap<String, u64>,
    /// As in [`Report`].
    pub pairs: BTreeMap<String, u64>,
    /// Real time.
    pub took: Duration,
}

impl Totals {
    /// Kinds of faults that never bit.
    #[must_use]
    pub fn missing(&self) -> Vec<&'static str> {
        FAULTS.into_iter().filter(|kind| !self.faults.contains_key(*kind)).collect()
    }

    /// Returns the pairs of a procedure and a fault that never met.
    #[must_use]
    pub fn missing_pairs(&self) -> Vec<String> {
        let all = Procedure::ALL.iter().flat_map(|it| SECOND_FAULTS.map(|of| pair_name(*it, of)));
        all.filter(|pair| !self.pairs.contains_key(pair)).collect()
    }

    /// Returns the commands of the workload that no simulation accepted.
    #[must_use]
    pub fn never_accepted(&self) -> Vec<&'static str> {
        REQUIRED_COMMANDS
            .iter()
            .copied()
            .filter(|name| !self.accepted.contains_key(*name))
            .collect()
    }

    fn add(&mut self, report: &Report) {
        self.seeds += 1;
        self.simulated += report.simulated;
        self.operations += report.operations;
        self.leaders += report.leaders;
        let sums = [
            (&mut self.answers, &report.answers),
            (&mut self.faults, &report.faults),
            (&mut self.pairs, &report.pairs),
            (&mut self.accepted, &report.accepted),
        ];
        for (sum, found) in sums {
            found.iter().for_each(|(kind, count)| *sum.entry(kind.clone()).or_default() += count);
        }
    }
}

impl Simulated {
    /// The same run with what it did.
    #[must_use]
    pub fn with(&self, totals: &Totals) -> Self {
        Self {
            run: self.run.clone(),
            seeds: totals.seeds,
            simulated_s: totals.simulated.as_secs(),
            operations: totals.operations,
            faults: totals.faults.clone(),
            ..Self::default()
        }
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.took.as_secs_f64();
        writeln!(
            f,
            "{} seeds in {seconds:.0} s ({:.0} an hour), {} s simulated, {} operations under {} leaders",
            self.seeds,
            self.seeds as f64 * 3_600.0 / seconds,
            self.simulated.as_secs(),
            self.operations,
            self.leaders
        )?;
        for (what, counts) in
            [("answers", &self.answers), ("accepted", &self.accepted), ("faults", &self.faults)]
        {
            let told = counts.iter().map(|(kind, count)| format!("{kind} {count}"));
            writeln!(f, "{what}: {}", told.collect::<Vec<_>>().join(", "))?;
        }
        let names = Procedure::ALL.map(|procedure| format!("{:>16}", procedure.name()));
        writeln!(f, "{:32}{}", "second fault", names.concat())?;
        for fault in SECOND_FAULTS {
            let count = |procedure| self.pairs.get(&pair_name(procedure, fault)).unwrap_or(&0);
            let counts = Procedure::ALL.map(|procedure| format!("{:16}", count(procedure)));
            writeln!(f, "{fault:32}{}", counts.concat())?;
        }
        Ok(())
    }
}

/// Between two calls that tell how far it is.
const INTERVAL: Duration = Duration::from_secs(60);

/// Runs a seed in a process of its own, which prints its [`Report`] as JSON.
fn run_apart(program: &Path, left_out: Option<&str>, seed: u64) -> anyhow::Result<Report> {
    let mut process = Command::new(program);
    process.args(["--here", "--seed", &seed.to_string()]);
    process.args(left_out.map(|kind| format!("--without={kind}")));
    let Output { status, stdout, stderr } = process.output()?;
    ensure!(status.success(), "{}", String::from_utf8_lossy(&stderr).trim());
    serde_json::from_slice(&stdout).context("reading what a simulation printed")
}

/// Runs so many seeds from the first one on, without a kind of fault if one is left out, and
/// stops at the first that fails. `program` is `simulate`. Every minute `tell` hears what was
/// done by then.
///
/// # Errors
/// What the registry did wrong, and the command that shows it again.
pub fn run_many(
    program: &Path,
    left_out: Option<&str>,
    first: u64,
    seeds: u64,
    tell: impl Fn(&Totals) -> anyhow::Result<()> + Sync,
) -> anyhow::Result<Totals> {
    let end = first.checked_add(seeds).context("seeds end at 2^64 - 1")?;
    let began = Instant::now();
    let (next, failed) = (AtomicU64::new(first), AtomicBool::new(false));
    let totals = Mutex::new(Totals::default());
    let work = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= end || failed.load(Ordering::Relaxed) {
                return anyhow::Ok(());
            }
            let ran = run_apart(program, left_out, seed);
            let report = ran.map_err(|error| {
                failed.store(true, Ordering::Relaxed);
                let without = left_out.map(|kind| format!(" --without='{kind}'"));
                let without = without.unwrap_or_default();
                error.context(format!(
                    "again: make simulate ARGS=\"--seed {seed} --trace{without}\""
                ))
            })?;
            let mut totals = totals.lock().map_err(|_| anyhow!("another thread panicked"))?;
            totals.add(&report);
            if began.elapsed() >= totals.took + INTERVAL {
                totals.took = began.elapsed();
                tell(&totals)?;
            }
        }
    };
    let threads = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        let working: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        let ended = working.into_iter().map(|it| it.join().map_err(|_| anyhow!("panicked"))?);
        ended.collect::<anyhow::Result<Vec<()>>>()
    })?;
    let mut totals = totals.into_inner().map_err(|_| anyhow!("a thread panicked"))?;
    totals.took = began.elapsed();
    Ok(totals)
}
