//! Checks that a transcript covers the commands and gRPC methods in its `operations.txt`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::transcript::{Action, read_chapters};

/// Returns the operations that are listed without an exemption and did not occur.
pub(crate) fn uncovered(
    directory: &Path,
    called_methods: &BTreeSet<String>,
) -> anyhow::Result<Vec<String>> {
    let succeeded: Vec<String> = read_chapters(directory)?
        .iter()
        .flat_map(|chapter| &chapter.steps)
        .filter_map(|step| match &step.action {
            Action::Command { command, recorded } if recorded.exit_code == 0 => {
                let without_options = command.rsplit("] ").next()?;
                Some(format!("{} ", without_options.split_once(' ')?.1))
            }
            _ => None,
        })
        .collect();
    let is_covered = |line: &str| match line.split_once(' ') {
        Some(("command", name)) => {
            succeeded.iter().any(|command| command.starts_with(&format!("{name} ")))
        }
        Some(("method", name)) => called_methods.contains(name),
        _ => false,
    };
    let listed = fs::read_to_string(directory.join("operations.txt"))?;
    // A comment after an operation gives the reason why it is exempt.
    let required = listed.lines().filter(|line| !line.is_empty() && !line.contains('#'));
    Ok(required.filter(|line| !is_covered(line)).map(str::to_owned).collect())
}
