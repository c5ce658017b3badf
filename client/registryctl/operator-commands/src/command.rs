//! Defines and runs the operators' commands.

use anyhow::{Result, bail};
use clap::Subcommand;
use registry_command_context::global::Global;
use registry_command_context::task::Task;
use registry_presentation::output::Page;
use registry_support::errors::Usage;

use crate::backup::BackupCommand;
use crate::cluster::ClusterCommand;
use crate::deploy::DeployCommand;
use crate::doctor::{Doctor, SupportBundle};
use crate::drill::DrillCommand;
use crate::failover::FailoverCommand;
use crate::pki::PkiCommand;
use crate::runbook::Runbook;
use crate::sandbox::Sandbox;

#[derive(Debug, Subcommand)]
pub enum OperatorCommand {
    /// Request, sign, renew and revoke TLS certificates, without contacting a node.
    #[command(subcommand)]
    Pki(PkiCommand),
    /// Write the files for installing a cluster from one topology file (operator).
    #[command(subcommand)]
    Deploy(DeployCommand),
    /// Show the cluster's status and leader, and manage its nodes (operator).
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Move the leader, take a city out of the quorum, or fail over (operator).
    #[command(subcommand)]
    Failover(FailoverCommand),
    /// Back up the registry, archive its log, and verify or restore (operator).
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Rehearse the loss of nodes and cities, and keep signed reports (operator).
    ///
    /// Without --target, a temporary cluster is started on this machine and stopped afterwards.
    Drill(DrillCommand),
    Doctor(Doctor),
    SupportBundle(SupportBundle),
    Sandbox(Sandbox),
    Runbook(Runbook),
}

impl OperatorCommand {
    /// Runs the command. Each command's future is boxed, because a single future that contained all
    /// of them would be very large.
    pub async fn run(&self, global: &Global) -> Result<Page> {
        if cfg!(windows) && matches!(self, Self::Backup(_) | Self::Drill(_)) {
            let text = "backups and drills are not available on Windows: run this command on Linux";
            bail!(Usage(text.to_owned()));
        }
        match self {
            Self::Pki(command) => Box::pin(command.run(global)).await,
            Self::Deploy(command) => Box::pin(command.run(global)).await,
            Self::Cluster(command) => Box::pin(command.run(global)).await,
            Self::Failover(command) => Box::pin(command.run(global)).await,
            Self::Backup(command) => Box::pin(command.run(global)).await,
            Self::Drill(command) => Box::pin(command.run(global.lang)).await,
            Self::Doctor(command) => Box::pin(command.run(global)).await,
            Self::SupportBundle(command) => Box::pin(command.run(global)).await,
            Self::Sandbox(command) => Box::pin(command.run(global)).await,
            Self::Runbook(command) => command.run(),
        }
    }

    pub fn task(&self) -> Task {
        match self {
            Self::Cluster(
                ClusterCommand::Status(_) | ClusterCommand::Record | ClusterCommand::CanStop(_),
            )
            | Self::Failover(FailoverCommand::VerifyReport(_) | FailoverCommand::Compare(_)) => {
                Task::Read
            }
            _ if self.acts_without_request_id() => Task::Read,
            Self::Cluster(_) | Self::Failover(_) => Task::Write,
            Self::Pki(_)
            | Self::Deploy(_)
            | Self::Backup(_)
            | Self::Drill(_)
            | Self::Doctor(_)
            | Self::SupportBundle(_)
            | Self::Sandbox(_)
            | Self::Runbook(_) => Task::Read,
        }
    }

    /// Returns whether the command changes the ledger or a node, although it sends no request id.
    pub fn acts_without_request_id(&self) -> bool {
        matches!(
            self,
            Self::Cluster(ClusterCommand::Bootstrap(_))
                | Self::Failover(
                    FailoverCommand::Switchover(_)
                        | FailoverCommand::Recover(_)
                        | FailoverCommand::Approve(_)
                        | FailoverCommand::Rebuild(_)
                        | FailoverCommand::ApproveRebuild(_)
                        | FailoverCommand::Wipe(_)
                )
        )
    }

    /// Returns whether the command changes neither the registry nor a file.
    pub fn only_looks(&self) -> bool {
        let writes_files = matches!(
            self,
            Self::Pki(
                PkiCommand::Init(_)
                    | PkiCommand::Request(_)
                    | PkiCommand::Sign(_)
                    | PkiCommand::Accept(_)
                    | PkiCommand::Issue(_)
                    | PkiCommand::Renew(_)
                    | PkiCommand::ReplaceAuthority(_)
                    | PkiCommand::ForgetAuthority(_)
                    | PkiCommand::Revoke(_)
                    | PkiCommand::SigningKeys(_)
            ) | Self::Backup(
                BackupCommand::Create(_)
                    | BackupCommand::Follow(_)
                    | BackupCommand::Restore(_)
                    | BackupCommand::Prune(_)
                    | BackupCommand::TestRestore(_)
            ) | Self::Drill(_)
                | Self::Sandbox(_)
                | Self::SupportBundle(_)
                | Self::Deploy(_)
        );
        self.task().is_read() && !self.acts_without_request_id() && !writes_files
    }
}
