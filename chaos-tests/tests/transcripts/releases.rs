//! The transcripts of the releases, and the tests that replay them.

use std::path::Path;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::scratch;
use registry_ledger::RULES_KNOWN;

use crate::allowed::AllowedDifferences;
use crate::replay::replay;
use crate::session::{Programs, Session};
use crate::transcript::released_path;
use crate::{coverage, recorder};

/// The number of entries in the closed list of changes between 2ef6cba and c16668c9.
const RELEASED_CHANGES: usize = 9;

/// A cluster of this release began with version 1, and the transcript activates versions 2 to 4.
const RELEASE_2EF6CBA: Transcript = Transcript::on_six_nodes("2ef6cba", 1);
const RELEASE_C16668C9: Transcript = Transcript::on_six_nodes("c16668c9", 11);
const BBE6F6EA_BASIC: Transcript = Transcript::on_one_node("bbe6f6ea/basic", 15);
const BBE6F6EA_STRICT: Transcript = Transcript::on_one_node("bbe6f6ea/strict", 15);
const BBE6F6EA_CLUSTER: Transcript = Transcript::on_six_nodes("bbe6f6ea/cluster", 15);
const TRANSCRIPTS: [Transcript; 5] =
    [RELEASE_2EF6CBA, RELEASE_C16668C9, BBE6F6EA_BASIC, BBE6F6EA_STRICT, BBE6F6EA_CLUSTER];

struct Transcript {
    /// The directory of the chapters, below `../released`.
    directory: &'static str,
    /// The version of the rules with which the release formed a new cluster.
    first_rules: u32,
    has_one_node: bool,
}

impl Transcript {
    const fn on_one_node(directory: &'static str, first_rules: u32) -> Self {
        Self { directory, first_rules, has_one_node: true }
    }

    const fn on_six_nodes(directory: &'static str, first_rules: u32) -> Self {
        Self { directory, first_rules, has_one_node: false }
    }

    async fn start(
        &self,
        purpose: &str,
        programs: Programs,
        first_rules: Option<u32>,
    ) -> anyhow::Result<Session> {
        let name = format!("transcript-{}-{purpose}", self.directory.replace('/', "-"));
        if self.has_one_node {
            let plan = scratch::plan(&name, Layout::SingleNode, |_| {})?;
            Session::start_on(plan, programs, first_rules).await
        } else {
            Session::start(&name, programs, first_rules).await
        }
    }

    async fn replay_under_its_rules(&self) -> anyhow::Result<()> {
        self.replay_with(Some(self.first_rules)).await
    }

    async fn replay_on_a_new_cluster(&self) -> anyhow::Result<()> {
        self.replay_with(None).await
    }

    async fn replay_with(&self, first_rules: Option<u32>) -> anyhow::Result<()> {
        let rules = first_rules.unwrap_or(RULES_KNOWN);
        let programs = Programs::of_this_build()?;
        let mut session = self.start(&rules.to_string(), programs, first_rules).await?;
        let path = released_path(self.directory);
        let allowed = AllowedDifferences::read(&path)?.under_rules(rules);
        replay(self.directory, &mut session, allowed, (rules - self.first_rules).into()).await?;
        let mut uncovered = coverage::uncovered(&path, session.collect_called_methods().await?)?;
        // From version 16, `pledge certificate` uses a newer method. The scenario
        // `a_pledge_certificate_has_its_date_and_issuer` calls the released method under those rules.
        uncovered.retain(|operation| rules < 16 || operation != "method CertifyPledge");
        ensure!(uncovered.is_empty(), "the transcript {} lacks {uncovered:#?}", self.directory);
        Ok(())
    }

    /// Opens the data, the backups and the log archive that the release stored during the recording.
    async fn open_stored_data(&self) -> anyhow::Result<()> {
        let directory = format!("{}/stored", self.directory);
        let mut session = self.start("stored", Programs::of_this_build()?, None).await?;
        let allowed = AllowedDifferences::read(&released_path(&directory))?;
        replay(&directory, &mut session, allowed, 0).await
    }

    /// Returns the steps that did not end as their files had stated.
    async fn record(&self) -> anyhow::Result<Vec<String>> {
        let session = self.start("record", released_programs()?, None).await?;
        let mut surprises = recorder::record(&released_path(self.directory), session).await?;
        // The recording has replaced the stored data, so the queries on it have new results.
        let stored = released_path(self.directory).join("stored");
        if stored.exists() {
            let session = self.start("record-stored", released_programs()?, None).await?;
            surprises.extend(recorder::record(&stored, session).await?);
        }
        Ok(surprises)
    }
}

fn released_programs() -> anyhow::Result<Programs> {
    let directory = std::env::var_os("RELEASED_PROGRAMS").context("set RELEASED_PROGRAMS")?;
    Ok(Programs::in_directory(Path::new(&directory)))
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_2ef6cba_keep_working_under_its_rules() -> anyhow::Result<()> {
    RELEASE_2EF6CBA.replay_under_its_rules().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_c16668c9_keep_working_under_its_rules() -> anyhow::Result<()> {
    RELEASE_C16668C9.replay_under_its_rules().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_c16668c9_keep_working_on_a_new_cluster() -> anyhow::Result<()> {
    RELEASE_C16668C9.replay_on_a_new_cluster().await
}

#[tokio::test(flavor = "multi_thread")]
async fn data_backup_and_archive_of_c16668c9_open_completely() -> anyhow::Result<()> {
    RELEASE_C16668C9.open_stored_data().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_bbe6f6ea_keep_working_with_basic_controls_under_its_rules() -> anyhow::Result<()>
{
    BBE6F6EA_BASIC.replay_under_its_rules().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_bbe6f6ea_keep_working_with_basic_controls_on_a_new_cluster()
-> anyhow::Result<()> {
    BBE6F6EA_BASIC.replay_on_a_new_cluster().await
}

#[tokio::test(flavor = "multi_thread")]
async fn data_backup_and_archive_of_bbe6f6ea_with_basic_controls_open_completely()
-> anyhow::Result<()> {
    BBE6F6EA_BASIC.open_stored_data().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_bbe6f6ea_keep_working_with_strict_controls_under_its_rules()
-> anyhow::Result<()> {
    BBE6F6EA_STRICT.replay_under_its_rules().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_bbe6f6ea_keep_working_with_strict_controls_on_a_new_cluster()
-> anyhow::Result<()> {
    BBE6F6EA_STRICT.replay_on_a_new_cluster().await
}

#[tokio::test(flavor = "multi_thread")]
async fn data_backup_and_archive_of_bbe6f6ea_with_strict_controls_open_completely()
-> anyhow::Result<()> {
    BBE6F6EA_STRICT.open_stored_data().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_bbe6f6ea_keep_operating_two_cities_under_its_rules() -> anyhow::Result<()> {
    BBE6F6EA_CLUSTER.replay_under_its_rules().await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_bbe6f6ea_keep_operating_two_cities_on_a_new_cluster() -> anyhow::Result<()> {
    BBE6F6EA_CLUSTER.replay_on_a_new_cluster().await
}

#[tokio::test(flavor = "multi_thread")]
async fn data_backup_and_archive_of_bbe6f6ea_in_two_cities_open_completely() -> anyhow::Result<()> {
    BBE6F6EA_CLUSTER.open_stored_data().await
}

#[test]
fn the_list_of_released_changes_is_closed() -> anyhow::Result<()> {
    for Transcript { directory, .. } in TRANSCRIPTS {
        let expected = if directory == RELEASE_2EF6CBA.directory { RELEASED_CHANGES } else { 0 };
        let allowed = AllowedDifferences::read(&released_path(directory))?;
        assert_eq!(allowed.released.len(), expected, "{directory}");
    }
    Ok(())
}

/// Proves that the closed list contains only the changes that c16668c9 had released.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the programs of c16668c9: make test-released-changes"]
async fn c16668c9_has_exactly_the_released_changes() -> anyhow::Result<()> {
    let mut session = Session::start("transcript-closed", released_programs()?, Some(1)).await?;
    let mut allowed = AllowedDifferences::read(&released_path("2ef6cba"))?;
    allowed.corrected.clear();
    replay("2ef6cba", &mut session, allowed, 0).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "rewrites the transcript of a release: make transcript"]
async fn record() -> anyhow::Result<()> {
    let release = std::env::var("TRANSCRIPT").context("set TRANSCRIPT")?;
    let is_selected = |it: &&Transcript| Path::new(it.directory).starts_with(&release);
    let selected: Vec<_> = TRANSCRIPTS.iter().filter(is_selected).collect();
    ensure!(!selected.is_empty(), "add {release} to TRANSCRIPTS in {}", file!());
    let mut surprises = Vec::new();
    for transcript in selected {
        surprises.extend(transcript.record().await?);
    }
    ensure!(
        surprises.is_empty(),
        "check that these recorded outcomes are intended:\n{}",
        surprises.join("\n")
    );
    Ok(())
}
