//! Replays a recorded transcript, and reports every outcome that has changed.

use anyhow::{bail, ensure};

use crate::allowed::AllowedDifferences;
use crate::pattern::{self, Detail};
use crate::session::Session;
use crate::transcript::{Action, Outcome, read_chapters, released_path};

/// Fails unless the outcomes differ from the recorded ones by exactly the listed differences.
pub(crate) async fn replay(transcript: &str, session: &mut Session) -> anyhow::Result<()> {
    let directory = released_path(transcript);
    let (mut allowed, mut problems) = (AllowedDifferences::read(&directory)?, Vec::new());
    'replay: for chapter in &read_chapters(&directory)? {
        for step in &chapter.steps {
            let place = chapter.place(step.line);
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
        bail!("callers of {transcript} would notice these changes:\n{}", problems.join("\n"));
    }
    let unused = allowed.unused();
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
    if let Some(checkpoint) = stored_checkpoint(command, recorded) {
        let audit = format!("registry-officer-1 audit --checkpoint {checkpoint}");
        let (actual, _) = session.run(&audit).await?;
        return Ok((actual.exit_code != 0).then(|| format!("{audit}\n    {actual:?}")));
    }
    let (actual, detail) = session.run(command).await?;
    let mut recorded = recorded.clone();
    if detail != Detail::Stored {
        recorded
            .output
            .iter_mut()
            .chain(&mut recorded.error)
            .for_each(pattern::mask_serial_numbers);
    }
    let changes = pattern::changes(&recorded, &actual);
    let is_expected = changes.is_empty() || allowed.allow(command, &changes);
    Ok((!is_expected).then(|| format!("{command}\n    {}", changes.join("\n    "))))
}

/// Returns the size and the root of a release's stored journal, if this step recorded them. The
/// activation of the newest rules has added events since, so the journal must only begin with them.
fn stored_checkpoint<'a>(command: &str, recorded: &'a Outcome) -> Option<&'a str> {
    let reads_journal = command.ends_with(" audit") || command.ends_with(" journal show");
    let output =
        recorded.output.first().filter(|_| reads_journal && command.starts_with("[stored]"));
    output?["checkpoint"].as_str()
}
