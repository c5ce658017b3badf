//! Starts a program without the developer's environment, but on the test's clock.

use std::process::Command;

/// The variables with which `.ci/at-time` sets the clock. A program on another clock than its
/// test would find the test's new TLS certificates not yet valid.
const CLOCK_VARIABLES: [&str; 4] =
    ["LD_PRELOAD", "FAKETIME", "FAKETIME_DONT_FAKE_MONOTONIC", "MALLOC_CONF"];

/// Returns a command that inherits only the variables that set the clock.
pub(crate) fn command(program: &str) -> Command {
    let clock = CLOCK_VARIABLES.iter().filter_map(|name| Some((name, std::env::var_os(name)?)));
    let mut command = Command::new(program);
    command.env_clear().envs(clock);
    command
}
