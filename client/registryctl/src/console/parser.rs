//! Parses the commands that views and forms run.

use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

use clap::{FromArgMatches as _, Subcommand as _};

use crate::args::Command;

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
