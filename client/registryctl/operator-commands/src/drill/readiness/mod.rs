//! `drill readiness`: sums up the signed drill reports of a period for the regulator.

mod html;
mod source;
mod summary;
#[cfg(test)]
mod tests;
mod view;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::signed::PeerAuthority;
use registry_drill::chain;
use registry_presentation::language::{self, Language};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::clock::now_ms;
use registry_support::date::Day;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};

use self::source::Source;
use self::summary::Summary;

#[derive(Debug, Default, Args)]
pub(super) struct ReadinessOptions {
    /// For `drill readiness`: first day of the period, in Beijing time.
    #[arg(long, value_name = "DATE")]
    from: Option<Day>,
    /// For `drill readiness`: last day of the period, in Beijing time.
    #[arg(long, value_name = "DATE")]
    to: Option<Day>,
    /// For `drill readiness`: also write the report to this new file, as a printable HTML page in
    /// the language of --lang.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// A folder of drill reports, and the values against which it is verified.
pub(super) struct Evidence<'a> {
    pub(super) folder: &'a Path,
    pub(super) peer_ca: Option<&'a Path>,
    /// The hash that the newest report must have.
    pub(super) newest: Option<&'a str>,
}

impl ReadinessOptions {
    /// Fails if any of these options was given. A user who gives them expects a report, so no drill
    /// may start.
    pub(super) fn require_absent(&self) -> Result<()> {
        if self.from.is_some() || self.to.is_some() || self.out.is_some() {
            let text = "--from, --to and --out belong to `drill readiness`: nothing was done";
            bail!(Usage(text.to_owned()));
        }
        Ok(())
    }

    pub(super) fn run(&self, evidence: &Evidence<'_>, lang: Option<Language>) -> Result<Page> {
        let summary = self.summarize(evidence)?;
        let page = view::page(&summary);
        let Some(out) = &self.out else { return Ok(page) };
        let html = language::reading(language::of_files(lang), || html::page(&summary));
        output_file::create_new(out, html.as_bytes(), Audience::Public)?;
        Ok(page.one(Record::default().with("file", out.display().to_string())))
    }

    fn period(&self) -> Result<(&Day, &Day)> {
        let [from, to] = [&self.from, &self.to].map(|day| day.as_ref().filter(|of| !of.is_empty()));
        let (Some(from), Some(to)) = (from, to) else {
            let text = "`drill readiness` needs a period: give its first day with --from and its \
                 last day with --to";
            bail!(Usage(text.to_owned()));
        };
        if from > to {
            bail!(Usage(say!("the period ends before it begins: --to {to} is before {from}")));
        }
        Ok((from, to))
    }

    fn summarize(&self, evidence: &Evidence<'_>) -> Result<Summary> {
        let (from, to) = self.period()?;
        let Some(peer_ca) = evidence.peer_ca else {
            let text = "`drill readiness` needs --peer-ca, the CA of the cluster's nodes, because \
                 anyone can sign a report under another CA";
            bail!(Usage(text.to_owned()));
        };
        let (all, newest_sha256) = verified_sources(evidence, &PeerAuthority::from_file(peer_ca)?)?;
        let in_folder = all.len();
        let period = from.as_str()..=to.as_str();
        let sources: Vec<Source> =
            all.into_iter().filter(|source| period.contains(&source.date().as_str())).collect();
        require_one_cluster(&sources)?;
        let ca = std::fs::read(peer_ca).with_context(|| say!("reading {}", peer_ca.display()))?;
        Ok(Summary {
            from: from.to_string(),
            to: to.to_string(),
            created_at_ms: now_ms(),
            reports_outside_period: in_folder - sources.len(),
            sources,
            peer_ca_sha256: chain::sha256(&ca),
            newest_sha256,
            is_newest_confirmed: evidence.newest.is_some(),
        })
    }
}

/// Verifies the whole chain, and returns all its reports and the hash of the newest report.
fn verified_sources(
    evidence: &Evidence<'_>,
    authority: &PeerAuthority,
) -> Result<(Vec<Source>, String)> {
    let mut parsed = Vec::new();
    let verified = chain::follow(evidence.folder, Some(authority), |sha256, report, _| {
        parsed.push(Source::parse(sha256, report));
    })?;
    verified.require_newest(evidence.newest)?;
    // A mistyped folder must not look like a period without drills.
    if parsed.is_empty() {
        bail!(Usage(say!(
            "{} contains no drill reports: give the folder of the reports with --reports",
            evidence.folder.display()
        )));
    }
    let sources = parsed.into_iter().zip(verified.files).map(|(source, file)| match source {
        Ok(source) => Ok(Source { file, ..source }),
        Err(error) => Err(chain::broken(say!("{file} is not a valid report: {error:#}"))),
    });
    Ok((sources.collect::<Result<_>>()?, verified.newest_sha256))
}

/// Refuses to let the drills of one cluster, such as a test cluster, count for another cluster.
fn require_one_cluster(sources: &[Source]) -> Result<()> {
    let clusters: BTreeSet<&str> = sources.iter().map(Source::cluster_id).collect();
    if clusters.len() > 1 {
        bail!(Usage(say!(
            "nodes of several clusters signed the reports of this period ({}): choose a period \
             that covers one cluster, and keep a separate folder of reports for each cluster",
            Vec::from_iter(clusters).join(", ")
        )));
    }
    Ok(())
}
