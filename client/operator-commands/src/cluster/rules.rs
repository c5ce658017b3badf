//! `cluster rules`: activates a new version of the ledger's rules.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::RulesActivation;
use registry_client::proto::controlled_command::Command;
use registry_client::upgrade::check_activation;
use registry_command_context::global::Global;
use registry_command_context::lists::item;
use registry_command_context::proposals::cluster::rules;
use registry_command_context::proposals::{self, display};
use registry_presentation::output::Page;
use registry_presentation::say;

use crate::failover::{check_lines, failed_checks};

/// Put a new version of the ledger's rules in force (registry).
#[derive(Debug, Subcommand)]
pub enum RulesCommand {
    /// Check that every node supports the next rules version, then propose it (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    ///
    /// The output lists the changes that affect callers. Use `--dry-run` to read the list first.
    Activate(Activate),
}

#[derive(Debug, Args)]
pub struct Activate {
    /// Rules version to put in force: the version that `cluster record` shows, plus 1.
    #[arg(long, value_name = "VERSION")]
    to: u32,
    /// Reference number of the decision, stored for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    /// Comma-separated names of failed nodes, such as sh-2,sh-3. These nodes are not checked for
    /// support of the new rules.
    ///
    /// If such a node later starts with an older release, it stops and must be upgraded.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = item::<String>)]
    without: Vec<String>,
    /// Only run the checks, without creating a proposal.
    #[arg(long)]
    dry_run: bool,
}

impl RulesCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Activate(activate) => activate.run(global).await,
        }
    }
}

impl Activate {
    async fn run(&self, global: &Global) -> Result<Page> {
        let nodes = global.operator()?.statuses_of_all(0).await;
        let checks = check_activation(&nodes, self.to, &self.without);
        let looked = Page::default().many("preflight", check_lines(&checks));
        let hint = "see `registryctl runbook rolling-upgrade`";
        if let Some(alarm) = failed_checks(&checks, "nothing was proposed", hint) {
            let headline = "not proposed: a preflight check failed".to_owned();
            return Ok(looked.with_headline(headline).with_alarm(alarm));
        }
        if self.dry_run {
            let but = match &self.without[..] {
                [] => String::new(),
                without => say!(" except {}", without.join(", ")),
            };
            let headline = say!("every node{but} supports version {} of the rules", self.to);
            let changes = rules::changes_for_callers(self.to);
            return Ok(display::listing(looked.with_headline(headline), changes));
        }
        let (rules_version, document) = (self.to, self.document.clone());
        let activation = RulesActivation { rules_version, document };
        proposals::cluster::propose(global, Command::RulesActivation(activation)).await
    }
}
