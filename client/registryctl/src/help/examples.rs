//! Examples of every command, from `examples.txt`.
//!
//! A line there that names a command begins its examples: each is `# what it is for` and the
//! command. Behind `>` stand the commands that people want most often of a group: its help
//! has their first example.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use clap::builder::{StyledStr, Styles};

use crate::language::say;

const FILE: &str = include_str!("examples.txt");
const PROGRAM: &str = "registryctl";
/// A line that is longer goes on in the next one, as shells take it.
const LINE: usize = 78;
const GOES_ON: &str = " \\";
const INDENT: &str = "      ";

/// A command as somebody would type it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Example {
    /// What it is for.
    pub(super) purpose: &'static str,
    pub(super) command: &'static str,
}

/// What the file has about a command or a group.
#[derive(Debug, Default)]
pub(super) struct Section {
    /// Commands of a group that are wanted most often.
    pub(super) wanted: Vec<&'static str>,
    pub(super) examples: Vec<Example>,
}

/// By the command without the program's name.
pub(super) static SECTIONS: LazyLock<BTreeMap<&str, Section>> = LazyLock::new(|| read(FILE));

fn read(file: &'static str) -> BTreeMap<&'static str, Section> {
    let mut sections: BTreeMap<&str, Section> = BTreeMap::new();
    let (mut section, mut purpose) = ("", "");
    for line in file.lines().filter(|line| !line.is_empty()) {
        if let Some(text) = line.strip_prefix("# ") {
            purpose = text;
        } else if let Some((group, wanted)) = line.split_once(" > ") {
            section = if group == PROGRAM { "" } else { group };
            sections.entry(section).or_default().wanted = wanted.split(", ").collect();
        } else if line.starts_with(PROGRAM) {
            let example = Example { purpose, command: line };
            sections.entry(section).or_default().examples.push(example);
        } else {
            section = line;
        }
    }
    sections
}

/// The examples of a command, or of a group the first one of each command that is wanted.
pub(super) fn of(command: &str) -> Vec<Example> {
    let Some(section) = SECTIONS.get(command) else { return Vec::new() };
    let wanted = section.wanted.iter().filter_map(|wanted| SECTIONS.get(wanted)?.examples.first());
    wanted.chain(&section.examples).copied().collect()
}

/// What stands below the help of a command.
pub(super) fn shown(path: &[&str], styles: &Styles) -> Option<StyledStr> {
    let examples = of(&path.join(" "));
    let heading = styles.get_header();
    let lines = examples
        .iter()
        .map(|example| format!("\n  # {}\n  {}", say(example.purpose), in_lines(example.command)));
    let lines: String = lines.collect();
    (!lines.is_empty()).then(|| format!("{heading}{}{heading:#}{lines}", say("Examples:")).into())
}

/// Breaks a long command before a flag, so that it can be copied as it stands.
fn in_lines(command: &str) -> String {
    let mut shown = String::new();
    let mut column = 0;
    let flags = command.split(" --").enumerate().flat_map(|(place, part)| {
        let part = if place == 0 { part.to_owned() } else { format!("--{part}") };
        // A key's digits need a line of their own.
        let fits = place == 0 || INDENT.len() + part.chars().count() <= LINE;
        part.splitn(if fits { 1 } else { 2 }, ' ').map(str::to_owned).collect::<Vec<_>>()
    });
    for (place, part) in flags.enumerate() {
        let length = part.chars().count();
        if place == 0 {
            column = length;
        } else if column + 1 + length + GOES_ON.len() > LINE {
            shown.push_str(GOES_ON);
            shown.push('\n');
            shown.push_str(INDENT);
            column = INDENT.len() + length;
        } else {
            shown.push(' ');
            column += 1 + length;
        }
        shown.push_str(&part);
    }
    shown
}

#[cfg(test)]
#[path = "examples_tests.rs"]
mod tests;
