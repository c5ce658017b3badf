//! `registryctl`: the registry's command line, see `docs/guides/registryctl.md`.
//!
//! This crate has only the command tree and its help. `ARCHITECTURE.md` lists the libraries that
//! implement the commands.

#![warn(clippy::print_stderr, reason = "it panics on a closed pipe; use output::note")]

#[cfg(test)]
mod across_libraries_tests;
mod args;
mod commands;
mod help;
#[cfg(test)]
mod hints_tests;
#[cfg(test)]
mod texts;
#[cfg(windows)]
mod windows;

use std::ffi::OsString;
use std::process::ExitCode;

use registry_client::WriteTracker;
use registry_command_context::advice::AdviceContext;
use registry_command_context::task::Task;
use registry_command_context::unfinished::UnfinishedRequests;

use crate::args::Cli;

/// The memory for the templates of the libraries' sentences. It holds at least 50,000 lines of an
/// exceptions report. Earlier lines of a longer report are shown in English.
const SENTENCE_MEMORY_BYTES: usize = 128 << 20;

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
    registry_wording::remember(SENTENCE_MEMORY_BYTES);
    registry_command_context::passphrase::enable();
    registry_presentation::language::choose(registry_command_context::global::reader_of_arguments(
        arguments.iter().cloned(),
    ));
    let mut cli = match help::parse(arguments) {
        Ok(cli) => cli,
        Err(refusal) => return refusal.report(),
    };
    registry_presentation::output::begin(cli.global.output_options());
    registry_presentation::warnings::begin(cli.global.output);
    let mut filter = tracing_subscriber::EnvFilter::from_env("REGISTRYCTL_LOG");
    // This library logs each refused certificate of an object store, which the error reports too.
    if let Ok(silent) = "rustls_platform_verifier=off".parse() {
        filter = filter.add_directive(silent);
    }
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_ansi(registry_presentation::output::may_colour_notes())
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
    let (writes, unfinished) = (WriteTracker::default(), UnfinishedRequests::default());
    cli.global.unfinished = cli.command.changes_cluster().then(|| unfinished.clone());
    let result = run(&cli, &asked, &writes);
    let (given_id, resumed_id) = (cli.global.request_id.as_deref(), unfinished.resumed_id());
    unfinished.finish(result.as_ref().err(), given_id, &writes.summary());
    match result {
        Ok(()) => {
            registry_presentation::warnings::flush();
            ExitCode::SUCCESS
        }
        Err(error) => {
            let error = cli.global.explain_cluster_mismatch(error);
            let error = registry_command_context::write_outcome::annotate(
                error,
                task,
                given_id.or(resumed_id.as_deref()),
                &writes.summary(),
            );
            registry_command_context::exit::report(&error, cli.global.output, &asked)
        }
    }
}

fn run(cli: &Cli, asked: &AdviceContext, writes: &WriteTracker) -> anyhow::Result<()> {
    asked.task.check(&cli.global)?;
    let (options, only_looks) = (cli.global.output_options(), cli.command.only_looks());
    registry_presentation::output::check(options, only_looks)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    if cli.global.dry_run {
        let previewed = registry_command_context::dry_run::run(cli.command.run(&cli.global));
        return registry_presentation::output::answer(
            runtime.block_on(previewed)?,
            options,
            only_looks,
        );
    }
    if !cli.command.changes_cluster() {
        return registry_presentation::output::answer(
            runtime.block_on(cli.command.run(&cli.global))?,
            options,
            only_looks,
        );
    }
    let _reporter =
        registry_command_context::interrupt::report_signals(&runtime, &cli.global, asked, writes)?;
    registry_presentation::output::answer(
        runtime.block_on(writes.track(cli.command.run(&cli.global)))?,
        options,
        only_looks,
    )
}
