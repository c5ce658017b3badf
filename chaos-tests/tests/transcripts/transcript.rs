//! The file format of transcripts and scenarios. `../released/README.md` and
//! `../scenarios/README.md` describe it.

use std::fmt::{self, Write as _};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use serde_json::Value;

/// A scenario, or one file of a release's transcript.
pub(crate) struct Chapter {
    pub(crate) path: PathBuf,
    pub(crate) steps: Vec<Step>,
    format: ResultFormat,
    /// The comments after the last step.
    ending: String,
}

/// How a file states the results of its commands.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ResultFormat {
    /// A transcript records each whole [`Outcome`].
    Whole,
    /// A scenario selects values with [`ResultLine`]s.
    Selected,
}

/// One expected result of a scenario's command.
#[derive(Clone, Default)]
pub(crate) struct ResultLine {
    pub(crate) line: usize,
    pub(crate) comments: String,
    pub(crate) text: String,
    /// The `| ` lines after the result.
    pub(crate) rows: Vec<String>,
}

impl fmt::Display for ResultLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        self.rows.iter().try_for_each(|row| f.write_str(format!("\n| {row}").trim_end()))
    }
}

pub(crate) struct Step {
    /// The line number in the chapter, from 1.
    pub(crate) line: usize,
    pub(crate) action: Action,
    pub(crate) results: Vec<ResultLine>,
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
    registry_docs::repository().join("chaos-tests/tests/released").join(path)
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
    paths.into_iter().map(|path| Chapter::read(path, ResultFormat::Whole)).collect()
}

impl Chapter {
    pub(crate) fn read(path: PathBuf, format: ResultFormat) -> anyhow::Result<Self> {
        let content = fs::read_to_string(&path).with_context(|| path.display().to_string())?;
        let mut chapter = Self { path, steps: Vec::new(), format, ending: String::new() };
        let mut lines = (1..).zip(content.trim_start_matches('\u{feff}').lines());
        while let Some((line, text)) = lines.next() {
            let mut text = text.to_owned();
            while text.starts_with(['>', '!'])
                && text.ends_with('\\')
                && let Some((_, next)) = lines.next()
            {
                write!(text, "\n{next}")?;
            }
            chapter.add(line, &text).with_context(|| chapter.place(line))?;
        }
        Ok(chapter)
    }

    /// Returns `FILE:LINE`.
    pub(crate) fn place(&self, line: usize) -> String {
        format!("{}:{line}", self.path.display())
    }

    fn add(&mut self, line: usize, text: &str) -> anyhow::Result<()> {
        if text.is_empty() || text.starts_with('#') {
            return Ok(writeln!(self.ending, "{text}")?);
        }
        let comments = std::mem::take(&mut self.ending);
        let joined = |rest: &str| rest.split("\\\n").map(str::trim).collect::<Vec<_>>().join(" ");
        let action = match text.split_once(' ') {
            Some((">", rest)) => {
                Action::Command { command: joined(rest), recorded: Outcome::default() }
            }
            Some(("!", rest)) => {
                Action::Directive { directive: joined(rest), content: String::new() }
            }
            _ => {
                let step = self.steps.last_mut().context("a step must come first")?;
                return step.add(self.format, line, comments, text);
            }
        };
        let source = format!("{comments}{text}\n");
        self.steps.push(Step { line, action, results: Vec::new(), source });
        Ok(())
    }

    /// Writes the file again, with the results that its steps have now.
    pub(crate) fn write(&self) -> anyhow::Result<()> {
        let mut text = String::new();
        for step in &self.steps {
            text += &step.source;
            for result in &step.results {
                writeln!(text, "{}{result}", result.comments)?;
            }
            if let Action::Command { recorded, .. } = &step.action
                && self.format == ResultFormat::Whole
            {
                writeln!(text, "exit {}", recorded.exit_code)?;
                recorded.output.iter().try_for_each(|value| writeln!(text, "out {value}"))?;
                recorded.error.iter().try_for_each(|value| writeln!(text, "err {value}"))?;
            }
        }
        Ok(fs::write(&self.path, text + &self.ending)?)
    }
}

impl Step {
    /// Adds a line of content to a directive, or a result to a command.
    fn add(
        &mut self,
        format: ResultFormat,
        line: usize,
        comments: String,
        text: &str,
    ) -> anyhow::Result<()> {
        let is_scenario = format == ResultFormat::Selected;
        match (&mut self.action, text.split_once(' ').unwrap_or((text, ""))) {
            (Action::Directive { content, .. }, ("|", row)) => {
                writeln!(content, "{row}")?;
                writeln!(self.source, "{comments}{text}")?;
            }
            (Action::Command { .. }, ("|", row)) if is_scenario => {
                let result = self.results.last_mut().context("a result must precede its rows")?;
                result.comments += &comments;
                result.rows.push(row.to_owned());
            }
            (Action::Command { .. }, _) if is_scenario => {
                let text = text.to_owned();
                self.results.push(ResultLine { line, comments, text, rows: Vec::new() });
            }
            (Action::Command { recorded, .. }, ("exit", code)) => {
                recorded.exit_code = code.parse()?;
            }
            (Action::Command { recorded, .. }, ("out", json)) => {
                recorded.output.push(serde_json::from_str(json)?);
            }
            (Action::Command { recorded, .. }, ("err", json)) => {
                recorded.error = Some(serde_json::from_str(json)?);
            }
            _ => bail!("this line does not belong to the step before it"),
        }
        Ok(())
    }
}
