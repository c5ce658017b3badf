//! Runs a transcript with a release's programs, and writes the outcomes into its files.

use std::path::Path;

use anyhow::Context as _;

use crate::session::Session;
use crate::transcript::{Action, Outcome, read_chapters};
use crate::{pattern, stored_data};

/// Records the chapters in a directory. Returns a description of each step whose exit code or reason
/// differs from the outcome that its file stated before.
pub(crate) async fn record(directory: &Path, mut session: Session) -> anyhow::Result<Vec<String>> {
    let (mut chapters, mut surprises) = (read_chapters(directory)?, Vec::new());
    for chapter in &mut chapters {
        for step in &mut chapter.steps {
            let place = format!("{}:{}", chapter.path.display(), step.line);
            let surprise =
                record_step(&mut session, &mut step.action).await.with_context(|| {
                    format!("{}\n{place}: the recording cannot continue", surprises.join("\n"))
                })?;
            surprises.extend(surprise.map(|surprise| format!("{place}: {surprise}")));
        }
        chapter.write()?;
    }
    Ok(surprises)
}

async fn record_step(session: &mut Session, action: &mut Action) -> anyhow::Result<Option<String>> {
    match action {
        Action::Command { command, recorded } => {
            eprintln!("> {command}");
            let (outcome, detail) = session.run(command).await?;
            let stated = std::mem::replace(recorded, pattern::pattern_of(&outcome, detail));
            Ok((!ends_as_stated(&stated, &outcome)).then(|| {
                let error = outcome.error.unwrap_or_default();
                format!("{command}\n    exit {}, error {error}", outcome.exit_code)
            }))
        }
        Action::Directive { directive, content } => {
            match directive.split(' ').collect::<Vec<_>>()[..] {
                ["store", archive, ref files @ ..] => {
                    stored_data::pack(&mut session.cluster, archive, files).await?;
                }
                _ => session.direct(directive, content).await?,
            }
            Ok(None)
        }
    }
}

fn ends_as_stated(stated: &Outcome, actual: &Outcome) -> bool {
    let reason = |outcome: &Outcome| outcome.error.as_ref().map(|error| error["reason"].clone());
    stated.exit_code == actual.exit_code
        && (stated.error.is_none() || reason(stated) == reason(actual))
}
