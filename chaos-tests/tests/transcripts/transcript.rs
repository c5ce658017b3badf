//! The file format of a transcript. `../released/README.md` describes it.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use serde_json::Value;

/// One file of a release's transcript.
pub(crate) struct Chapter {
    pub(crate) path: PathBuf,
    pub(crate) steps: Vec<Step>,
}

pub(crate) struct Step {
    /// The line number in the chapter, from 1.
    pub(crate) line: usize,
    pub(crate) action: Action,
    /// The step as the file has it, with the comments before it and without its recorded outcome.
    source: String,
}

pub(crate) enum Action {
    /// `> command`, and its recorded outcome.
    Command { command: String, recorded: Outcome },
    /// `! directive`, and the `| ` lines after it.
    Directive { directive: String, content: String },
}

/// What a program that calls `registryctl --output json` observes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcome {
    pub(crate) exit_code: i32,
    /// The JSON values on standard output.
    pub(crate) output: Vec<Value>,
    /// The error object on standard error.
    pub(crate) error: Option<Value>,
}

/// A path in the directory of everything that releases have recorded and stored.
pub(crate) fn released_path(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(path)
}

/// Reads the numbered files of a release's directory, in the order of their names.
pub(crate) fn read_chapters(directory: &Path) -> anyhow::Result<Vec<Chapter>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(directory).with_context(|| directory.display().to_string())? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(|first: char| first.is_ascii_digit()) {
            paths.push(entry.path());
        }
    }
    paths.sort();
    paths.into_iter().map(Chapter::read).collect()
}

impl Chapter {
    fn read(path: PathBuf) -> anyhow::Result<Self> {
        let (mut steps, mut comments) = (Vec::new(), String::new());
        for (line, text) in (1..).zip(fs::read_to_string(&path)?.lines()) {
            if text.is_empty() || text.starts_with('#') {
                writeln!(comments, "{text}")?;
                continue;
            }
            let action = match text.split_once(' ') {
                Some((">", command)) => {
                    Action::Command { command: command.to_owned(), recorded: Outcome::default() }
                }
                Some(("!", directive)) => {
                    Action::Directive { directive: directive.to_owned(), content: String::new() }
                }
                _ => {
                    let added =
                        steps.last_mut().context("no step").and_then(|last| add(last, text));
                    added.with_context(|| format!("{}:{line}", path.display()))?;
                    continue;
                }
            };
            let source = format!("{}{text}\n", std::mem::take(&mut comments));
            steps.push(Step { line, action, source });
        }
        Ok(Self { path, steps })
    }

    /// Writes the file again, with the outcomes that its steps have now.
    pub(crate) fn write(&self) -> anyhow::Result<()> {
        let mut text = String::new();
        for step in &self.steps {
            text += &step.source;
            if let Action::Command { recorded, .. } = &step.action {
                writeln!(text, "exit {}", recorded.exit_code)?;
                recorded.output.iter().try_for_each(|value| writeln!(text, "out {value}"))?;
                recorded.error.iter().try_for_each(|value| writeln!(text, "err {value}"))?;
            }
        }
        Ok(fs::write(&self.path, text)?)
    }
}

/// Adds a continuation line to a step.
fn add(step: &mut Step, text: &str) -> anyhow::Result<()> {
    match (&mut step.action, text.split_once(' ')) {
        (Action::Command { recorded, .. }, Some(("exit", code))) => {
            recorded.exit_code = code.parse()?;
        }
        (Action::Command { recorded, .. }, Some(("out", json))) => {
            recorded.output.push(serde_json::from_str(json)?);
        }
        (Action::Command { recorded, .. }, Some(("err", json))) => {
            recorded.error = Some(serde_json::from_str(json)?);
        }
        (Action::Directive { content, .. }, Some(("|", line))) => {
            writeln!(content, "{line}")?;
            writeln!(step.source, "{text}")?;
        }
        _ => bail!("this line does not belong to the step before it"),
    }
    Ok(())
}
