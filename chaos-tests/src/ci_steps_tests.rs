//! CI fails when any of its steps fails, also when the step runs concurrently with others.

use std::process::Command;

use crate::cluster::repository_root;

/// Runs two lanes as `.ci/run` does. The first step of each lane exits with the given code.
fn run_lanes(left: u8, right: u8) -> (Option<i32>, Vec<String>) {
    let script = format!(
        "set -euo pipefail; . .ci/steps.sh
        left() {{ step 'left 1' sh -c 'exit {left}'; step 'left 2' true; }}
        right() {{ step 'right 1' sh -c 'exit {right}'; step 'right 2' true; }}
        concurrently left right
        step last true"
    );
    let mut bash = Command::new("bash");
    let done = bash.args(["-c", &script]).current_dir(repository_root()).output().expect("bash");
    let output = String::from_utf8(done.stdout).expect("text");
    let steps = output.lines().filter_map(|line| Some(line.split_once("] ")?.1.to_owned()));
    (done.status.code(), steps.collect())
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
