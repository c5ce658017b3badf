//! Puts one bug after the other into the nodes of a simulation, and says how long it took
//! to find each.
//!
//! A seed that fails is run once more without the bug: then it must pass, or something else
//! is wrong. Some kinds of fault were added to find one bug. Such a bug counts as found only by a
//! seed that passes without that fault, which shows that the fault still does its job.
//!
//! With `--nodes` the bugs of signing go into real nodes under the nemesis instead.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{anyhow, bail, ensure};
use clap::Parser;
use registry_chaos_tests::cluster::repository_root;
use registry_ledger::planted::{Bug, VARIABLE, plant};
use registry_reliability::check::Finding;
use registry_reliability::processes::{self, Settings};
use registry_reliability::report::{self, Planted};
use registry_reliability::simulation::{Ground, SEPARABLE, has_finale, on_its_clock, run};

#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Those that real nodes get too: what they sign leaves the cluster, and cannot be taken back.
const OF_REAL_NODES: [Bug; 3] = [Bug::SignsUnseen, Bug::HistoryRewritten, Bug::SignsLess];
/// Only a seed that ends with a failover or an upgrade can find these bugs.
const OF_FINALES: [Bug; 3] = [Bug::SlewFollowed, Bug::UnusedLedgerWins, Bug::IntactLogDiscarded];
/// Under the nemesis clients work at least so long.
const REAL_NODES_WORK: Duration = Duration::from_secs(20);

/// Shows that the tests find bugs, and prints what showed each: `docs/internals/reliability.md` sums it up.
#[derive(Debug, Parser)]
#[command(version)]
struct Args {
    /// Only those whose name contains this.
    #[arg(long, default_value = "")]
    only: String,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// After so many seeds a bug counts as not found.
    #[arg(long, default_value_t = 400, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// Simulate nothing: let this `registry-node`, built with the feature `planted`, work under the
    /// nemesis with each bug of signing.
    #[arg(long, value_name = "PROGRAM")]
    nodes: Option<PathBuf>,
    /// Put this bug, or none, into this process, and simulate the first seed.
    #[arg(long, hide = true)]
    here: Option<String>,
    /// With `here`: leave this kind of fault out.
    #[arg(long, hide = true)]
    without: Option<String>,
}

/// Returns the kind of fault that was added to find the bug. Other faults may find the bug too.
fn intended_fault(bug: Bug) -> Option<&'static str> {
    let [put_back, large_lost, held_in_turn, copied] = SEPARABLE;
    match bug {
        Bug::OlderDiskAccepted => Some(put_back),
        Bug::HeartbeatsApart => Some(large_lost),
        Bug::OneVoterConfirms => Some(held_in_turn),
        Bug::BothTwinsHeard => Some(copied),
        _ => None,
    }
}

#[expect(clippy::print_stdout, reason = "this is what it is for")]
fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    if let Some(program) = &args.nodes {
        return match &args.here {
            None => in_real_nodes(program, &args),
            Some(name) => under_the_nemesis(name, args.seed),
        };
    }
    if let Some(name) = &args.here {
        let bug = Bug::called(name);
        ensure!(bug.is_some() || name.is_empty(), "no such bug: {name}");
        return on_its_clock(|| {
            plant(bug);
            run(&Ground::new()?.without(args.without), args.seed).map(drop)
        });
    }
    let of_interest = |bug: &&Bug| bug.name().contains(&args.only);
    ensure!(Bug::ALL.iter().any(|bug| of_interest(&bug)), "no bug is called {:?}", args.only);
    let bugs = Mutex::new(Bug::ALL.iter().filter(of_interest));
    let sought = Mutex::new(Vec::new());
    let work = || {
        loop {
            let bug = bugs.lock().map_err(|_| anyhow!("another thread panicked"))?.next();
            let Some(bug) = bug else { return anyhow::Ok(()) };
            let found = look_for(*bug, &args)?;
            let (Planted { name, seed, seconds, shown_by, .. }, wrong) = &found;
            println!("{name}: seed {seed}, {seconds:.1} s: {shown_by}");
            if let Some(wrong) = wrong {
                println!("{name}: {wrong}");
            }
            sought.lock().map_err(|_| anyhow!("another thread panicked"))?.push(found);
        }
    };
    let processors = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        let working: Vec<_> = (0..processors).map(|_| scope.spawn(work)).collect();
        let ended = working.into_iter().map(|it| it.join().map_err(|_| anyhow!("panicked"))?);
        ended.collect::<anyhow::Result<Vec<()>>>()
    })?;
    let mut sought = sought.into_inner().map_err(|_| anyhow!("a thread panicked"))?;
    let place = |it: &Planted| Bug::ALL.iter().position(|bug| bug.name() == it.name);
    sought.sort_by_key(|(planted, _)| place(planted));
    let (planted, wrong): (Vec<Planted>, Vec<Option<String>>) = sought.into_iter().unzip();
    println!("\n{}", report::table(&planted, processors));
    let named = planted.iter().zip(wrong).filter_map(|(bug, wrong)| Some((&bug.name, wrong?)));
    let wrong: Vec<String> = named.map(|(name, wrong)| format!("{name}: {wrong}")).collect();
    let folder = repository_root().join("target/chaos");
    report::update(&folder, None, |evidence| {
        evidence.planted.retain(|old| planted.iter().all(|new| new.name != old.name));
        evidence.planted.extend(planted);
        evidence.planted.sort_by_key(place);
    })?;
    ensure!(wrong.is_empty(), "{}", wrong.join("\n"));
    Ok(())
}

/// One after the other, each in a process of its own, whose environment the nodes inherit.
fn in_real_nodes(program: &Path, args: &Args) -> anyhow::Result<()> {
    let names = OF_REAL_NODES.map(Bug::name);
    let of_interest: Vec<_> = names.iter().filter(|name| name.contains(&args.only)).collect();
    ensure!(!of_interest.is_empty(), "real nodes have no bug {:?}, but {names:?}", args.only);
    for name in of_interest {
        let mut process = Command::new(std::env::current_exe()?);
        process.args(["--here", name, "--seed", &args.seed.to_string(), "--nodes"]).arg(program);
        process.env(VARIABLE, name).env("REGISTRY_NODE_BIN", program.canonicalize()?);
        ensure!(process.status()?.success(), "{name}: NOT FOUND in real nodes");
    }
    Ok(())
}

/// Only a broken promise counts: a run that fails otherwise has shown nothing.
#[expect(clippy::print_stdout, reason = "this is what it is for")]
fn under_the_nemesis(name: &str, seed: u64) -> anyhow::Result<()> {
    let (folder, began) = (repository_root().join("target/planted/cluster"), Instant::now());
    let settings = Settings { seed, lasts: REAL_NODES_WORK, folder, tells: false, upgrades: None };
    let Err(error) = processes::run(&settings) else { bail!("nothing was found wrong") };
    let finding = error.downcast::<Finding>()?;
    println!("{name}: real nodes, {:.0} s: {finding}", began.elapsed().as_secs_f64());
    Ok(())
}

/// Whether it was found and what showed it; and what is not as it should be.
fn look_for(bug: Bug, args: &Args) -> anyhow::Result<(Planted, Option<String>)> {
    let (name, began) = (bug.name().to_owned(), Instant::now());
    let seeds =
        (args.seed..=u64::MAX).filter(|seed| has_finale(*seed) || !OF_FINALES.contains(&bug));
    let seeds: Vec<u64> = seeds.take(usize::try_from(args.seeds)?).collect();
    let (last, found) = (seeds.last().copied().unwrap_or_default(), first_failure(bug, seeds)?);
    let seconds = began.elapsed().as_secs_f64();
    let Some((seed, shown_by)) = found else {
        let planted = Planted { name, seed: last, seconds, ..Planted::default() };
        return Ok((planted, Some("NOT FOUND".to_owned())));
    };
    let wrong =
        failure("", None, seed)?.map(|cause| format!("seed {seed} fails without it too: {cause}"));
    Ok((Planted { name, caught: true, seed, seconds, shown_by }, wrong))
}

/// Returns the first seed that fails with the bug, and the cause. A seed that also fails without
/// the bug's intended fault is skipped.
fn first_failure(bug: Bug, seeds: Vec<u64>) -> anyhow::Result<Option<(u64, String)>> {
    for seed in seeds {
        let Some(cause) = failure(bug.name(), None, seed)? else { continue };
        let left_out = intended_fault(bug);
        if left_out.is_none() || failure(bug.name(), left_out, seed)?.is_none() {
            return Ok(Some((seed, cause)));
        }
    }
    Ok(None)
}

/// Why a seed fails, if it does.
fn failure(bug: &str, left_out: Option<&str>, seed: u64) -> anyhow::Result<Option<String>> {
    let mut process = Command::new(std::env::current_exe()?);
    process.args(["--here", bug, "--seed", &seed.to_string()]);
    process.args(left_out.map(|kind| format!("--without={kind}")));
    let Output { status, stderr, .. } = process.env("RUST_BACKTRACE", "0").output()?;
    let said = String::from_utf8_lossy(&stderr);
    // A panic inside a node can abort the process while the simulation unwinds.
    let has_verdict = status.code().is_some() || said.contains("panicked at");
    ensure!(has_verdict, "a simulation with {bug:?} ended with {status}: {said}");
    Ok((!status.success()).then(|| cause(&said)))
}

/// The first panic, or the last cause of an error.
fn cause(said: &str) -> String {
    let mut lines = said.lines().filter(|line| !line.trim().is_empty());
    let panicked = lines.clone().skip_while(|line| !line.contains("panicked at")).nth(1);
    panicked.or(lines.next_back()).unwrap_or_default().trim().chars().take(160).collect()
}
