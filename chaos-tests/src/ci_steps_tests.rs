//! CI fails when any of its steps fails, also when the step runs concurrently with others.

use std::process::Command;

use crate::cluster::repository_root;

/// Runs a script as `.ci/run` is run. Returns its exit code and the steps that it printed.
fn run_script(script: &str) -> (Option<i32>, Vec<String>) {
    let script = format!("set -euo pipefail; . .ci/steps.sh; {script}");
    let mut bash = Command::new("bash");
    let done = bash.args(["-c", &script]).current_dir(repository_root()).output().expect("bash");
    let output = String::from_utf8(done.stdout).expect("text");
    let steps = output.lines().filter_map(|line| Some(line.split_once("] ")?.1.to_owned()));
    (done.status.code(), steps.collect())
}

/// Runs two lanes concurrently. The first step of each lane exits with the given code.
fn run_lanes(left: u8, right: u8) -> (Option<i32>, Vec<String>) {
    run_script(&format!(
        "left() {{ step 'left 1' sh -c 'exit {left}'; step 'left 2' true; }}
        right() {{ step 'right 1' sh -c 'exit {right}'; step 'right 2' true; }}
        concurrently left right
        step last true"
    ))
}

/// Runs a lane in the background. Its first step exits with the given code.
fn run_in_background(code: u8) -> (Option<i32>, Vec<String>) {
    run_script(&format!(
        "lane() {{ step 'back 1' sh -c 'exit {code}'; step 'back 2' test \"$(nice)\" = 19; }}
        start_in_background lane
        step front true
        finish_background
        step last true"
    ))
}

#[test]
fn all_steps_run_when_both_lanes_pass() {
    let (code, steps) = run_lanes(0, 0);
    assert_eq!(code, Some(0));
    assert_eq!(steps, ["left 1", "left 2", "right 1", "right 2", "last"]);
}

#[test]
fn a_failed_step_ends_its_lane_fails_the_run_and_is_printed_last() {
    let (code, steps) = run_lanes(3, 0);
    assert_eq!(code, Some(3));
    assert_eq!(steps, ["right 1", "right 2", "left 1"]);

    let (code, steps) = run_lanes(0, 4);
    assert_eq!(code, Some(4));
    assert_eq!(steps, ["left 1", "left 2", "right 1"]);
}

#[test]
fn a_background_lane_runs_at_the_lowest_priority_and_is_printed_when_it_has_finished() {
    let (code, steps) = run_in_background(0);
    assert_eq!(code, Some(0));
    assert_eq!(steps, ["front", "back 1", "back 2", "last"]);
}

#[test]
fn a_failed_background_step_fails_the_run() {
    let (code, steps) = run_in_background(5);
    assert_eq!(code, Some(5));
    assert_eq!(steps, ["front", "back 1"]);
}

#[test]
fn a_failed_step_stops_the_background_lane() {
    // The lane inherits the script's output as descriptor 3. The output therefore ends only when
    // the lane has ended, and a lane that survives prints one more step.
    let (code, steps) = run_script(
        "exec 3>&1
        lane() { sh -c 'sleep 60; echo [1:00] survived >&3'; }
        start_in_background lane
        step front sh -c 'exit 6'",
    );
    assert_eq!(code, Some(6));
    assert_eq!(steps, ["front"]);
}
