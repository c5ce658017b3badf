//! Whole clusters in one process, decided by a seed each: whatever happens to nodes,
//! disks and links, nothing that was answered is lost, doubled or wrong, and once all is
//! whole again all agree.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::{Command, Stdio};

use registry_reliability::simulation::{SEPARABLE, run_many};

const SIMULATE: &str = env!("CARGO_BIN_EXE_simulate");

/// The number of simulated clusters in CI, which suffices for every kind of fault and every command.
/// `make chaos` and `make nightly` run more.
const SEEDS: u64 = 64;

#[test]
fn the_same_seed_gives_the_same_trace() {
    // Seed 1 has a learner, seed 4 an upgrade, seed 5 a city's loss and return, and seed 29 a split.
    // Seed 4 also leaves a proposal open, whose record has its maker's certificate.
    for seed in ["1", "2", "3", "4", "5", "29"] {
        // Both at once, so that neither has the machine for itself.
        let begun = [(); 2].map(|()| {
            let report = tempfile::tempdir().expect("a folder");
            let simulation = Command::new(SIMULATE)
                .args(["--trace", "--seed", seed, "--report"])
                .arg(report.path())
                .stdout(Stdio::piped())
                .spawn()
                .expect("it starts");
            (report, simulation)
        });
        let [first, again] = begun.map(|(_report, simulation)| {
            let output = simulation.wait_with_output().expect("it ends");
            assert!(output.status.success(), "seed {seed}");
            let mut told = String::from_utf8(output.stdout).expect("text");
            // The last line names the report.
            told.truncate(told.trim_end().rfind('\n').expect("many lines"));
            told
        });
        let differs = first.lines().zip(again.lines()).find(|(one, other)| one != other);
        assert_eq!(differs, None, "seed {seed}");
        assert_eq!(first.len(), again.len(), "seed {seed}");
    }
}

#[test]
fn nothing_is_lost_doubled_or_wrong_under_any_fault() {
    let totals = run_many(Path::new(SIMULATE), None, 1_000, SEEDS, |_| Ok(()));
    let totals = totals.unwrap_or_else(|error| panic!("{error:#}"));
    eprintln!("{totals}");
    assert!(totals.missing().is_empty(), "never bit: {:?}: {totals}", totals.missing());
    // These seeds have only 8 failovers, so they cannot have all 85 pairs.
    assert!(totals.pairs.len() >= 12, "too few pairs: {totals}");
    let never_accepted = totals.never_accepted();
    assert!(never_accepted.is_empty(), "never accepted: {never_accepted:?}: {totals}");
    assert!(totals.operations > 1_000 * SEEDS, "too weak a load: {totals}");
}

/// The short form for `make test`. Only the long form has every kind of fault.
#[test]
fn a_few_simulated_clusters_lose_and_double_nothing() {
    let totals = run_many(Path::new(SIMULATE), None, 1, 4, |_| Ok(()));
    let totals = totals.unwrap_or_else(|error| panic!("{error:#}"));
    assert!(totals.operations > 1_000 && !totals.faults.is_empty(), "too weak a load: {totals}");
}

#[test]
fn the_registry_serves_after_every_action_that_a_check_allows() {
    let verdicts = (0..24).map(|seed: u64| {
        let arguments = ["--verdict", "--seed", &seed.to_string()];
        let output = Command::new(SIMULATE).args(arguments).output().expect("it runs");
        let (error, again) = (String::from_utf8_lossy(&output.stderr), arguments.join(" "));
        assert!(output.status.success(), "{error}\nagain: make simulate ARGS=\"{again}\"");
        output.stdout
    });
    let distinct: BTreeSet<Vec<u8>> = verdicts.collect();
    assert_eq!(distinct.len(), 6, "each of the three checks must say both yes and no");
}

#[test]
fn a_kind_of_fault_that_is_left_out_never_comes() {
    let faults = |left_out, seed| -> BTreeMap<String, u64> {
        let totals = run_many(Path::new(SIMULATE), left_out, seed, 1, |_| Ok(()));
        totals.unwrap_or_else(|error| panic!("{error:#}")).faults
    };
    let found = (1..100).find_map(|seed| {
        let all = faults(None, seed);
        Some((seed, SEPARABLE.into_iter().find(|kind| all.contains_key(*kind))?))
    });
    let (seed, kind) = found.expect("one of a hundred seeds has one");
    assert!(!faults(Some(kind), seed).contains_key(kind), "seed {seed} without {kind}");
}

/// The check of reports would prove nothing if the searches failed or never met a pledge.
#[test]
fn a_search_after_a_failover_finds_an_earlier_pledge() {
    // A city is lost in every eighth seed.
    let is_shown = (5..200).step_by(8).any(|seed: u64| {
        let report = tempfile::tempdir().expect("a folder");
        let arguments = ["--trace", "--seed", &seed.to_string(), "--report"];
        let output =
            Command::new(SIMULATE).args(arguments).arg(report.path()).output().expect("it runs");
        assert!(output.status.success(), "seed {seed}");
        let trace = String::from_utf8_lossy(&output.stdout);
        let mut after_failover =
            trace.lines().skip_while(|line| !line.contains("the others go on"));
        after_failover.any(|line| line.contains(" t pledged") && !line.contains(" 0 t pledged"))
    });
    assert!(is_shown, "no run has a report of an active pledge after a failover");
}
