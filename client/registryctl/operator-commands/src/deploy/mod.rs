//! `deploy`: turns one topology file into the files of an installation. See
//! `docs/reference/topology.md`.

mod check;
mod firewall;
mod folder;
mod hosts;
mod network;
mod operation;
mod renumber;
mod template;
#[cfg(test)]
mod tests;
mod topology;

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_command_context::global::Global;
use registry_presentation::language::say;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;

use self::folder::{Change, Plan};
use self::topology::Topology;

/// The text of each rendered file, by its path in the output folder.
type Files = BTreeMap<String, String>;

#[derive(Debug, Subcommand)]
pub enum DeployCommand {
    /// Validate a topology file, and write the files for every host.
    ///
    /// The output includes the nodes' configurations, firewall rules, Ansible playbooks, Prometheus
    /// targets, the drill target and the operators' contexts. No host is contacted. If the folder
    /// was rendered before, the command prints the differences.
    Render(Render),
    /// Give a lost city's machines new node ids and names in the topology file (operator).
    ///
    /// The command asks the cluster which of the city's nodes a failover has retired, and changes
    /// only their `id` and `name`. The playbook `return.yml` runs it for you.
    Renumber(renumber::Renumber),
}

#[derive(Debug, Args)]
pub struct Render {
    /// TOML file that describes the cities and hosts. `registryctl runbook topology` lists its
    /// keys.
    #[arg(value_name = "FILE")]
    topology: PathBuf,
    /// Folder for the rendered files. Changes that you made to these files are overwritten.
    #[arg(long, value_name = "DIR", default_value = "rendered")]
    out: PathBuf,
    /// Print the differences, but write nothing.
    #[arg(long)]
    dry_run: bool,
}

impl DeployCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Render(render) => render.run(),
            Self::Renumber(renumber) => renumber.run(global).await,
        }
    }
}

impl Render {
    fn run(&self) -> Result<Page> {
        let topology = Topology::read(&self.topology)?;
        let mut files = hosts::files(&topology);
        files.extend(operation::files(&topology));
        let plan = Plan::new(&self.out, &topology, files)?;
        if !self.dry_run {
            plan.apply()?;
        }
        Ok(self.page(&plan))
    }

    fn page(&self, plan: &Plan) -> Page {
        let (folder, count) = (self.out.display(), plan.changes.len());
        let summary = match (count, self.dry_run) {
            (0, _) => say!("the folder {folder} is up to date"),
            (_, true) => say!("files that would change in {folder}: {count}"),
            (_, false) => say!("files changed in {folder}: {count}"),
        };
        // The first rendering adds every file, so its diff would only repeat the files.
        let diff: String = match plan.is_first && !self.dry_run {
            true => String::new(),
            false => plan.changes.iter().map(Change::diff).collect(),
        };
        let row = |change: &Change| Record::default().with("file", change.path.as_str());
        let readable = Page::default().verbatim("text", format!("{diff}{}\n", say(&summary)));
        Page::default()
            .one(Record::default().with("folder", folder.to_string()).with_detail("diff", diff))
            .many("files", plan.changes.iter().map(row).collect())
            .shown_as(readable)
    }
}
