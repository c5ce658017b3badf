//! Parses and runs the commands that views and forms use.

use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

use anyhow::Result;
use clap::{FromArgMatches as _, Subcommand};
use registry_command_context::global::Global;
use registry_command_context::notes;
use registry_command_context::task::Task;
use registry_market_commands::command::MarketCommand;
use registry_market_commands::proof::verify::Verify;
use registry_operator_commands::command::OperatorCommand;
use registry_operator_commands::verify::verify_document;
use registry_presentation::output::Page;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    #[command(flatten)]
    Market(Box<MarketCommand>),
    #[command(flatten)]
    Operator(Box<OperatorCommand>),
    Verify(Verify),
}

impl Command {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Market(command) => notes::collect(global, command.run(global)).await,
            Self::Operator(command) => notes::collect(global, command.run(global)).await,
            Self::Verify(command) => command.run(verify_document),
        }
    }

    pub(crate) fn task(&self) -> Task {
        match self {
            Self::Market(command) => command.task(),
            Self::Operator(command) => command.task(),
            Self::Verify(_) => Task::Read,
        }
    }
}

/// The parser has no connection flags, so that a browser request cannot change the cluster or the
/// identity.
static COMMANDS: LazyLock<Mutex<clap::Command>> = LazyLock::new(|| {
    Mutex::new(Command::augment_subcommands(clap::Command::new("view").no_binary_name(true)))
});

fn commands() -> MutexGuard<'static, clap::Command> {
    COMMANDS.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn parse(line: &[String]) -> Result<Command, clap::Error> {
    Command::from_arg_matches(&commands().try_get_matches_from_mut(line)?)
}

/// Returns the arguments of a command such as `pledge propose`, or `None` if it does not exist.
pub(super) fn arguments(words: &str) -> Option<Vec<clap::Arg>> {
    let commands = commands();
    let command = words.split(' ').try_fold(&*commands, clap::Command::find_subcommand)?;
    Some(command.get_arguments().cloned().collect())
}

/// Returns why a command line was refused, without clap's advice for a terminal.
pub(super) fn cause(error: &clap::Error) -> String {
    std::error::Error::source(error).map_or_else(|| error.kind().to_string(), ToString::to_string)
}
