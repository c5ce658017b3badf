//! `doctor` and `support-bundle`: find the problems of a cluster, and collect the facts about it.
//! See `docs/operation/doctor.md`.

mod bundle;
mod city_loss;
mod differences;
mod finding;
mod links;
mod nodes;
mod outage;
mod precautions;
mod store;
mod survey;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_command_context::duration::Period;
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::{language, say};
use registry_support::errors::Alarm;

pub(crate) use self::bundle::SupportBundle;
use self::finding::{Finding, Findings, Severity};
use self::survey::Survey;
use crate::cluster;

const DEFAULT_MAX_FSYNC_MS: u64 = 20;

/// Find problems on all nodes, and show whether a city could be lost (operator).
///
/// The command checks each node's host, the links and clocks in both directions, the differences
/// between the configurations, the override, the backups and the drills. Each finding has a code, a
/// severity, a cause and a remedy. It also works before the bootstrap.
///
/// The exit code is 1 if there is an error, and 4 if no node responds. A check that could not run is
/// listed as not checked, for example because the caller is not an operator.
#[derive(Debug, Default, Args)]
pub struct Doctor {
    /// File of a sealed override to verify. Its secret is not sent to any node.
    #[arg(long = "override", value_name = "FILE")]
    override_file: Option<PathBuf>,
    /// Folder with the reports of this cluster's drills.
    #[arg(long, value_name = "DIR")]
    reports: Option<PathBuf>,
    /// Store file of the off-site backups. The command writes, reads, lists and deletes two small
    /// objects in its bucket.
    #[arg(long, value_name = "FILE")]
    store: Option<PathBuf>,
    /// Warn if a node's average fsync takes longer than this. Default: 20ms.
    #[arg(long, value_name = "DURATION")]
    max_fsync: Option<Period>,
    /// Also exit with code 1 for warnings, and for checks that could not run.
    #[arg(long)]
    strict: bool,
}

impl Doctor {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let survey = Survey::take(&global.operator()?, false).await?;
        let mut findings = Findings::default();
        if let Some(file) = &self.store {
            let check = store::check(file, global, &survey, &mut findings);
            language::awaited_by(language::reader_of_results(), check).await;
        }
        Ok(self.page_with(&survey, findings))
    }

    fn page(&self, survey: &Survey) -> Page {
        self.page_with(survey, Findings::default())
    }

    /// Adds the findings about the nodes to `findings`, and reports all of them.
    fn page_with(&self, survey: &Survey, mut findings: Findings) -> Page {
        let max_fsync_ms = self.max_fsync.map_or(DEFAULT_MAX_FSYNC_MS, |it| it.ms().unsigned_abs());
        let nodes = nodes::check(survey, max_fsync_ms, &mut findings);
        let links = links::check(survey, &mut findings);
        outage::check(survey, &mut findings);
        differences::check(survey, &mut findings);
        let cities = language::read_by(language::reader_of_results(), || {
            city_loss::check(survey, self.override_file.as_deref(), &mut findings)
        });
        let precautions = precautions::check(survey, self.reports.as_deref(), &mut findings);
        let [errors, warnings, unchecked] = Severity::ALL.map(|severity| findings.count(severity));
        let (result, fails) = match findings.worst() {
            Some(Severity::Error) => ("errors", true),
            Some(Severity::Warning) => ("warnings", self.strict),
            Some(Severity::NotChecked) => ("incomplete", self.strict),
            None => ("healthy", false),
        };
        let newest = survey.newest().filter(|_| survey.is_bootstrapped());
        let is_strict = newest.map(|status| status.strict_controls);
        let controls = Record::default().with("controls", is_strict.map(cluster::controls_name));
        let root = findings.root_cause().map(|(finding, nodes)| (finding.clone(), nodes));
        let root_code = root.as_ref().map(|(finding, _)| finding.code.as_str());
        let page = Page::default()
            .with_headline(say!("errors {errors}, warnings {warnings}, not checked {unchecked}"))
            .one(
                Record::default()
                    .with_detail("result", result)
                    .with_detail("root_cause", root_code)
                    .and(precautions)
                    .followed_by(controls),
            )
            .many("nodes", nodes)
            .many("links", links)
            .many("city_loss", cities)
            .told("findings", findings.into_records());
        let (text, hint) = match root {
            Some((Finding { code, cause, remedy, .. }, nodes)) => {
                let subject = format!("{code} {nodes}");
                (say!("deal first with {}: {cause}", subject.trim_end()), remedy)
            }
            None => (
                "the cluster needs attention".to_owned(),
                "apply the remedy of each finding, then run `registryctl doctor` again".to_owned(),
            ),
        };
        match fails {
            true => page.with_alarm(Alarm { text, exit_code: exit::OTHER, hint }),
            false => page,
        }
    }
}
