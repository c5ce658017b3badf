//! The examples in each command's help, read from `examples.txt`.
//!
//! In that file, a line with a command's name starts the examples for that command. Each example is
//! a `# purpose` line followed by the command line.
//!
//! A line `GROUP > a, b` lists the most used commands of a command group. The group's help shows
//! the first example of each listed command.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use clap::builder::{StyledStr, Styles};
use registry_presentation::language::say;

const FILE: &str = include_str!("examples.txt");
const PROGRAM: &str = "registryctl";
/// The maximum width of an example. A longer command is continued with a backslash.
const LINE: usize = 78;
const CONTINUATION: &str = " \\";
const INDENT: &str = "      ";

/// An example command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Example {
    /// The comment that is shown above the command.
    pub(super) purpose: &'static str,
    pub(super) command: &'static str,
}

/// The section of `examples.txt` for one command or command group.
#[derive(Debug, Default)]
pub(super) struct Section {
    /// The most frequently used commands, if this section describes a command group.
    pub(super) wanted: Vec<&'static str>,
    pub(super) examples: Vec<Example>,
}

/// The sections of `examples.txt`, keyed by the command's path without the program name.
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

/// Returns a command's examples. For a group, returns the first example of each of its most used
/// commands.
pub(super) fn of(command: &str) -> Vec<Example> {
    let Some(section) = SECTIONS.get(command) else { return Vec::new() };
    let wanted = section.wanted.iter().filter_map(|wanted| SECTIONS.get(wanted)?.examples.first());
    wanted.chain(&section.examples).copied().collect()
}

/// Formats the examples that follow a command's help.
pub(super) fn shown(path: &[&str], styles: &Styles) -> Option<StyledStr> {
    let examples = of(&path.join(" "));
    let heading = styles.get_header();
    let lines = examples
        .iter()
        .map(|example| format!("\n  # {}\n  {}", say(example.purpose), in_lines(example.command)));
    let lines: String = lines.collect();
    (!lines.is_empty()).then(|| format!("{heading}{}{heading:#}{lines}", say("Examples:")).into())
}

/// Breaks a long command before a flag, so that it can be pasted into a shell.
fn in_lines(command: &str) -> String {
    let mut shown = String::new();
    let mut column = 0;
    let flags = command.split(" --").enumerate().flat_map(|(place, part)| {
        let part = if place == 0 { part.to_owned() } else { format!("--{part}") };
        // A long value, such as a signing key in hexadecimal, needs its own line.
        let fits = place == 0 || INDENT.len() + part.chars().count() <= LINE;
        part.splitn(if fits { 1 } else { 2 }, ' ').map(str::to_owned).collect::<Vec<_>>()
    });
    for (place, part) in flags.enumerate() {
        let length = part.chars().count();
        if place == 0 {
            column = length;
        } else if column + 1 + length + CONTINUATION.len() > LINE {
            shown.push_str(CONTINUATION);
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
