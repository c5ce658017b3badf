//! `registryctl`: the registry's command line, see `docs/guides/registryctl.md`.

#![warn(
    clippy::print_stderr,
    reason = "it ends the program where nobody reads standard error; use output::note"
)]

mod account_arg;
mod advice;
mod args;
mod commands;
mod console;
mod context;
mod date;
mod day_arg;
mod duration;
mod exit;
mod global;
mod help;
#[cfg(test)]
mod hints_tests;
mod instrument_arg;
mod interrupt;
mod language;
mod later;
mod lists;
mod output;
mod own;
mod pages;
mod proposals;
mod reasons;
#[cfg(test)]
mod shared_flags_tests;
mod support;
mod task;
mod views;
mod warnings;
#[cfg(windows)]
mod windows;
mod words;
mod write_outcome;

use std::ffi::OsString;
use std::process::ExitCode;

use registry_client::WriteTracker;

use crate::advice::AdviceContext;
use crate::args::Cli;
use crate::task::Task;

#[cfg(unix)]
fn main() -> ExitCode {
    execute(std::env::args_os().collect())
}

#[cfg(windows)]
fn main() -> ExitCode {
    windows::start(execute)
}

/// Runs a command line, and reports its result or error.
fn execute(arguments: Vec<OsString>) -> ExitCode {
    language::choose(global::language_of_arguments(arguments.iter().cloned()));
    let mut cli = match help::parse(arguments) {
        Ok(cli) => cli,
        Err(refusal) => return refusal.report(),
    };
    output::begin(cli.global.output_options());
    warnings::begin(cli.global.output);
    let mut filter = tracing_subscriber::EnvFilter::from_env("REGISTRYCTL_LOG");
    // This library logs each refused certificate of an object store, which the error reports too.
    if let Ok(silent) = "rustls_platform_verifier=off".parse() {
        filter = filter.add_directive(silent);
    }
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_ansi(output::may_colour_notes())
        .with_writer(std::io::stderr)
        // Turn off the logger's own error reports. If a write to standard error failed, it would
        // report that on standard error again.
        .log_internal_errors(false)
        .init();
    let task = cli.command.task();
    // Ignore --stale-ok for a command that writes. The lookups that prepare the write, such as
    // finding an account by credit code, must not use stale data.
    cli.global.stale_ok &= task.is_read();
    // `settle-day` acts with two separately given identities, so the role of the global identity is
    // irrelevant.
    let role = if task == Task::SettleDay { None } else { cli.global.role() };
    let asked = AdviceContext { task, role: role.unwrap_or_default() };
    let writes = WriteTracker::default();
    match run(&cli, &asked, &writes) {
        Ok(()) => {
            warnings::flush();
            ExitCode::SUCCESS
        }
        Err(error) => {
            let error = cli.global.explain_cluster_mismatch(error);
            let request_id = cli.global.request_id.as_deref();
            let error = write_outcome::annotate(error, task, request_id, &writes.summary());
            exit::report(&error, cli.global.output, &asked)
        }
    }
}

fn run(cli: &Cli, asked: &AdviceContext, writes: &WriteTracker) -> anyhow::Result<()> {
    asked.task.check(&cli.global)?;
    let (options, only_looks) = (cli.global.output_options(), cli.command.only_looks());
    output::check(options, only_looks)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    if !cli.command.changes_cluster() {
        return output::answer(
            runtime.block_on(cli.command.run(&cli.global))?,
            options,
            only_looks,
        );
    }
    let _reporter = interrupt::report_signals(&runtime, &cli.global, asked, writes)?;
    output::answer(
        runtime.block_on(writes.track(cli.command.run(&cli.global)))?,
        options,
        only_looks,
    )
}
