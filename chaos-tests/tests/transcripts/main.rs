//! Programs that were written for a release keep working. Each test replays a release's recorded
//! commands with today's programs. `../released/README.md` explains the files.

mod allowed;
mod call;
mod coverage;
mod grpc;
mod pattern;
mod session;
mod stored_data;
mod transcript;
mod variables;

use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use registry_ledger::RULES_KNOWN;

use allowed::AllowedDifferences;
use session::{Programs, Session};
use transcript::{Action, read_chapters, released_path};

/// The number of entries in the closed list of changes between 2ef6cba and c16668c9.
const RELEASED_CHANGES: usize = 9;
const RULES_OF_C16668C9: u32 = 11;

/// Fails unless the outcomes differ from the recorded ones by exactly the allowed differences.
async fn replay(
    release: &str,
    session: &mut Session,
    mut allowed: AllowedDifferences,
) -> anyhow::Result<()> {
    let (chapters, mut problems) = (read_chapters(&released_path(release))?, Vec::new());
    'replay: for chapter in &chapters {
        for step in &chapter.steps {
            let place = format!("{}:{}", chapter.path.display(), step.line);
            match replay_step(session, &step.action, &mut allowed).await {
                Ok(None) => {}
                Ok(Some(changed)) => problems.push(format!("{place}: {changed}")),
                Err(error) => {
                    problems.push(format!("{place}: the replay cannot continue: {error:#}"));
                    break 'replay;
                }
            }
        }
    }
    if !problems.is_empty() {
        bail!("callers of {release} would notice these changes:\n{}", problems.join("\n"));
    }
    let unused: Vec<&str> = allowed.unused().map(|entry| entry.command.as_str()).collect();
    ensure!(unused.is_empty(), "differences.toml lists changes that do not occur: {unused:#?}");
    Ok(())
}

/// Returns a description of the step's changes unless they are allowed.
async fn replay_step(
    session: &mut Session,
    action: &Action,
    allowed: &mut AllowedDifferences,
) -> anyhow::Result<Option<String>> {
    let (command, recorded) = match action {
        Action::Command { command, recorded } => (command, recorded),
        Action::Directive { directive, content } => {
            return session.direct(directive, content).await.map(|()| None);
        }
    };
    let recorded = pattern::after_more_activations(command, recorded, session.more_activations);
    let mut command = command.clone();
    loop {
        let changes = pattern::changes(&recorded, &session.run(&command).await?.0);
        if changes.is_empty() {
            return Ok(None);
        }
        match allowed.allow(&command, &changes).map(|entry| &entry.way_back) {
            None => return Ok(Some(format!("{command}\n    {}", changes.join("\n    ")))),
            Some(None) => return Ok(None),
            Some(Some(arguments)) => command = format!("{command} {arguments}"),
        }
    }
}

async fn replay_today(release: &str, first_rules: Option<u32>) -> anyhow::Result<()> {
    let name = format!("transcript-{release}-{}", first_rules.unwrap_or(0));
    let mut session = Session::start(&name, Programs::of_this_build()?, first_rules).await?;
    if first_rules.is_none() {
        session.more_activations = (RULES_KNOWN - RULES_OF_C16668C9).into();
    }
    let directory = released_path(release);
    let allowed =
        AllowedDifferences::read(&directory)?.under_rules(first_rules.unwrap_or(RULES_KNOWN));
    replay(release, &mut session, allowed).await?;
    let uncovered = coverage::uncovered(&directory, session.collect_called_methods().await?)?;
    ensure!(uncovered.is_empty(), "the transcript of {release} lacks {uncovered:#?}");
    Ok(())
}

/// A cluster of that release began with version 1, and the transcript activates versions 2 to 4.
#[tokio::test(flavor = "multi_thread")]
async fn callers_of_2ef6cba_keep_working_under_its_rules() -> anyhow::Result<()> {
    replay_today("2ef6cba", Some(1)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_c16668c9_keep_working_under_its_rules() -> anyhow::Result<()> {
    replay_today("c16668c9", Some(RULES_OF_C16668C9)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_c16668c9_keep_working_on_a_new_cluster() -> anyhow::Result<()> {
    replay_today("c16668c9", None).await
}

/// The data comes from the release's transcript, so it has records and events of every operation.
#[tokio::test(flavor = "multi_thread")]
async fn data_backup_and_archive_of_c16668c9_open_completely() -> anyhow::Result<()> {
    let mut session = Session::start("transcript-stored", Programs::of_this_build()?, None).await?;
    let allowed = AllowedDifferences::read(&released_path("c16668c9/stored"))?;
    replay("c16668c9/stored", &mut session, allowed).await
}

#[test]
fn the_list_of_released_changes_is_closed() -> anyhow::Result<()> {
    let count =
        |release| AllowedDifferences::read(&released_path(release)).map(|of| of.released.len());
    assert_eq!([count("2ef6cba")?, count("c16668c9")?], [RELEASED_CHANGES, 0]);
    Ok(())
}

fn released_programs() -> anyhow::Result<Programs> {
    let directory = std::env::var_os("RELEASED_PROGRAMS").context("set RELEASED_PROGRAMS")?;
    Ok(Programs::in_directory(Path::new(&directory)))
}

/// Proves that the closed list contains only what c16668c9 had released.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the programs of c16668c9: make test-released-changes"]
async fn c16668c9_has_exactly_the_released_changes() -> anyhow::Result<()> {
    let mut session = Session::start("transcript-closed", released_programs()?, Some(1)).await?;
    let mut allowed = AllowedDifferences::read(&released_path("2ef6cba"))?;
    allowed.corrected.clear();
    replay("2ef6cba", &mut session, allowed).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "rewrites the transcript of a release: make transcript"]
async fn record() -> anyhow::Result<()> {
    let release = std::env::var("TRANSCRIPT").context("set TRANSCRIPT")?;
    record_directory(&release).await?;
    // Recording has replaced the stored data.
    let stored = format!("{release}/stored");
    if released_path(&stored).exists() { record_directory(&stored).await } else { Ok(()) }
}

async fn record_directory(directory: &str) -> anyhow::Result<()> {
    let name = format!("transcript-record-{}", directory.replace('/', "-"));
    let mut session = Session::start(&name, released_programs()?, None).await?;
    for mut chapter in read_chapters(&released_path(directory))? {
        for step in &mut chapter.steps {
            let place = format!("{}:{}", chapter.path.display(), step.line);
            match &mut step.action {
                Action::Command { command, recorded } => {
                    eprintln!("> {command}");
                    let (outcome, detail) = session.run(command).await.context(place)?;
                    *recorded = pattern::pattern_of(&outcome, detail);
                }
                Action::Directive { directive, content } => {
                    let done = match directive.split(' ').collect::<Vec<_>>()[..] {
                        ["store", archive, ref files @ ..] => {
                            stored_data::pack(&mut session.cluster, archive, files).await
                        }
                        _ => session.direct(directive, content).await,
                    };
                    done.context(place)?;
                }
            }
        }
        chapter.write()?;
    }
    Ok(())
}
