//! Replays the transcripts of the last release, and opens the data that each release stored.

use std::path::Path;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::scratch;

use crate::replay::replay;
use crate::session::{Programs, Session};
use crate::transcript::released_path;
use crate::{coverage, recorder};

const MARKET: Registry = Registry::on_one_node("0dcf0ebf/market");
const CLUSTER: Registry = Registry::on_six_nodes("0dcf0ebf/cluster");
/// A new registry cannot have basic controls, so only this registry's stored data is tested.
const BASIC: Registry = Registry::on_one_node("0dcf0ebf/basic");

/// A registry that a release ran.
struct Registry {
    /// The directory of its files, below `../released`.
    directory: &'static str,
    has_one_node: bool,
}

impl Registry {
    const fn on_one_node(directory: &'static str) -> Self {
        Self { directory, has_one_node: true }
    }

    const fn on_six_nodes(directory: &'static str) -> Self {
        Self { directory, has_one_node: false }
    }

    async fn start(&self, purpose: &str, programs: Programs) -> anyhow::Result<Session> {
        let name = format!("transcript-{}-{purpose}", self.directory.replace('/', "-"));
        if self.has_one_node {
            Session::start_on(scratch::plan(&name, Layout::SingleNode, |_| {})?, programs).await
        } else {
            Session::start(&name, programs).await
        }
    }

    async fn replay(&self) -> anyhow::Result<()> {
        let mut session = self.start("replay", Programs::of_this_build()?).await?;
        replay(self.directory, &mut session).await?;
        let methods = session.collect_called_methods().await?;
        let uncovered = coverage::uncovered(&released_path(self.directory), methods)?;
        ensure!(uncovered.is_empty(), "the transcript {} lacks {uncovered:#?}", self.directory);
        Ok(())
    }

    /// Compares the stored data, backups and log archive with what the release read from them. The
    /// nodes then restart as they would in production, and the journal must pass the audit.
    async fn open_stored_data(&self) -> anyhow::Result<()> {
        let mut session = self.start("stored", Programs::of_this_build()?).await?;
        replay(&format!("{}/stored", self.directory), &mut session).await?;
        session.direct("restart", "").await?;
        session.direct("settle", "").await?;
        session.cluster.registryctl("auditor-1", ["audit"]).await.map(drop)
    }

    /// Returns the steps that did not end as their files had stated.
    async fn record(&self) -> anyhow::Result<Vec<String>> {
        let programs = std::env::var_os("RELEASED_PROGRAMS").context("set RELEASED_PROGRAMS")?;
        let directory = released_path(self.directory);
        let mut surprises = Vec::new();
        // The first recording replaces the stored data, so the queries on it have new results.
        for chapters in [directory.clone(), directory.join("stored")] {
            let session = self.start("record", Programs::in_directory(programs.as_ref())).await?;
            surprises.extend(recorder::record(&chapters, session).await?);
        }
        Ok(surprises)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn market_participants_notice_only_the_listed_breaks() -> anyhow::Result<()> {
    MARKET.replay().await
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_notice_only_the_listed_breaks() -> anyhow::Result<()> {
    CLUSTER.replay().await
}

/// Declares a test for the stored data of each registry.
macro_rules! stored_data {
    ($($name:ident: $registry:expr,)*) => {
        mod data_backup_and_archive_open {
            use super::{BASIC, CLUSTER, MARKET, Registry};
            $(#[tokio::test(flavor = "multi_thread")]
            async fn $name() -> anyhow::Result<()> {
                $registry.open_stored_data().await
            })*
        }
    };
}

stored_data! {
    of_c16668c9: Registry::on_six_nodes("c16668c9"),
    of_bbe6f6ea_with_basic_controls: Registry::on_one_node("bbe6f6ea/basic"),
    of_bbe6f6ea_with_strict_controls: Registry::on_one_node("bbe6f6ea/strict"),
    of_bbe6f6ea_in_two_cities: Registry::on_six_nodes("bbe6f6ea/cluster"),
    of_0dcf0ebf_with_basic_controls: BASIC,
    of_0dcf0ebf_with_extra_controls: MARKET,
    of_0dcf0ebf_in_two_cities: CLUSTER,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "rewrites the transcript of a release: make transcript"]
async fn record() -> anyhow::Result<()> {
    let release = std::env::var("TRANSCRIPT").context("set TRANSCRIPT")?;
    let is_selected = |it: &Registry| Path::new(it.directory).starts_with(&release);
    let selected: Vec<_> = [MARKET, CLUSTER, BASIC].into_iter().filter(is_selected).collect();
    ensure!(!selected.is_empty(), "add {release} to {}", file!());
    let mut surprises = Vec::new();
    for registry in selected {
        surprises.extend(registry.record().await?);
    }
    ensure!(
        surprises.is_empty(),
        "check that these recorded outcomes are intended:\n{}",
        surprises.join("\n")
    );
    Ok(())
}
