//! The command tree.

use anyhow::Result;
use clap::{Parser, Subcommand};
use registry_command_context::context::command::ContextCommand;
use registry_command_context::context::whoami;
use registry_command_context::global::Global;
use registry_command_context::notes;
use registry_command_context::task::Task;
use registry_console::Console;
use registry_market_commands::command::MarketCommand;
use registry_market_commands::proof::verify::Verify;
use registry_operator_commands::command::OperatorCommand;
use registry_operator_commands::verify::verify_document;
use registry_presentation::output::Page;

use crate::commands::completion::Completion;
use crate::commands::explain::Explain;
use crate::commands::man::Man;

/// Command-line client for the two-city carbon registry.
#[derive(Debug, Parser)]
#[command(name = "registryctl", version)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// The commands and command groups.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    #[command(flatten)]
    Market(Box<MarketCommand>),
    #[command(flatten)]
    Operator(Box<OperatorCommand>),
    /// Save clusters and identities under names, for use with --context.
    ///
    /// Contexts are stored in the file `$REGISTRYCTL_CONFIG`, else
    /// `$XDG_CONFIG_HOME/registryctl/contexts.toml`, else `~/.config/registryctl/contexts.toml`.
    /// You can edit the file: comments and unknown keys are preserved. Scripts can use `/dev/null`
    /// as a file without contexts.
    ///
    /// On Windows, the default file is `%APPDATA%\registryctl\contexts.toml`.
    #[command(subcommand)]
    Context(ContextCommand),
    /// Show your role and name, and when your certificate expires.
    ///
    /// It also shows the source of each connection setting. No node is contacted.
    Whoami,
    /// Work with the registry in a browser, or show it on wall displays.
    ///
    /// By default the pages are served only to this machine, and act with your own certificate.
    /// Each routine operation has a form, which shows its effect before you confirm it.
    Console(Console),
    Verify(Verify),
    Explain(Explain),
    Completion(Completion),
    Man(Man),
}

impl Command {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        notes::collect(global, Box::pin(self.dispatch(global))).await
    }

    async fn dispatch(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Market(command) => command.run(global).await,
            Self::Operator(command) => command.run(global).await,
            Self::Context(command) => command.run(global),
            Self::Whoami => whoami::run(global),
            Self::Console(command) => Box::pin(command.run(global)).await,
            Self::Verify(command) => command.run(verify_document),
            Self::Explain(command) => command.run(),
            Self::Completion(command) => command.run(),
            Self::Man(command) => command.run(),
        }
    }

    pub(crate) fn task(&self) -> Task {
        match self {
            Self::Market(command) => command.task(),
            Self::Operator(command) => command.task(),
            _ => Task::Read,
        }
    }

    /// Returns whether the command changes the ledger or a node, so that its outcome must be reported
    /// if it is interrupted. Long-running services and drills are excluded, because they handle signals
    /// themselves.
    pub(crate) fn changes_cluster(&self) -> bool {
        !self.task().is_read()
            || matches!(self, Self::Operator(command) if command.acts_without_request_id())
    }

    /// Returns whether the command changes neither the registry nor a file.
    pub(crate) fn only_looks(&self) -> bool {
        match self {
            Self::Market(command) => command.only_looks(),
            Self::Operator(command) => command.only_looks(),
            Self::Console(_) => false,
            _ => true,
        }
    }
}

#[cfg(test)]
#[path = "args_tests.rs"]
mod tests;
