//! Replays a recorded transcript, and reports every outcome that has changed.

use anyhow::{bail, ensure};

use crate::allowed::AllowedDifferences;
use crate::session::Session;
use crate::transcript::{Action, read_chapters, released_path};
use crate::{pattern, renumbering};

/// Fails unless the outcomes differ from the recorded ones by exactly the allowed differences.
///
/// `more_activations` is the number of versions of the rules that the session's bootstrap activates
/// in addition to the versions in the recording.
pub(crate) async fn replay(
    release: &str,
    session: &mut Session,
    mut allowed: AllowedDifferences,
    more_activations: u64,
) -> anyhow::Result<()> {
    let (chapters, mut problems) = (read_chapters(&released_path(release))?, Vec::new());
    'replay: for chapter in &chapters {
        for step in &chapter.steps {
            let place = format!("{}:{}", chapter.path.display(), step.line);
            match replay_step(session, &step.action, &mut allowed, more_activations).await {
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
    more_activations: u64,
) -> anyhow::Result<Option<String>> {
    let (command, recorded) = match action {
        Action::Command { command, recorded } => (command, recorded),
        Action::Directive { directive, content } => {
            return session.direct(directive, content).await.map(|()| None);
        }
    };
    let recorded = renumbering::after_more_activations(command, recorded, more_activations);
    let mut command = allowed.command_for(command);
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
