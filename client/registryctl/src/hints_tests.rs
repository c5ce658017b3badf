//! What the programs tell people to read is there, and they have it.

use std::fs;
use std::path::{Path, PathBuf};

use registry_presentation::pages;

use crate::help;

const PRINTS_A_PAGE: &str = "registryctl runbook ";

fn root() -> PathBuf {
    PathBuf::from("../..")
}

fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        let path = entry.path();
        match path.is_dir() {
            true => sources(&path, found),
            false if path.extension().is_some_and(|of| of == "rs") => found.push(path),
            false => {}
        }
    }
}

/// The sources of what is installed, with their names.
fn all_sources() -> Vec<(String, String)> {
    let mut files = Vec::new();
    for folder in ["client", "node/src"] {
        sources(&root().join(folder), &mut files);
    }
    files.retain(|file| !file.ends_with("hints_tests.rs"));
    let read = |file: PathBuf| {
        let name = file.strip_prefix(root()).expect("in the repository").display().to_string();
        (name, fs::read_to_string(&file).expect("a source file"))
    };
    files.into_iter().map(read).collect()
}

/// The lines of a source that may end up in what the program says.
fn said(source: &str) -> impl Iterator<Item = &str> {
    let own = source.split("\nmod tests {").next().unwrap_or_default();
    let is_silent = |line: &str| {
        ["//", "#[doc = include_str!", "include_str!"]
            .iter()
            .any(|begin| line.trim_start().starts_with(begin))
            || line.contains("reason = ")
            || line.contains("= include_str!")
    };
    own.lines().filter(move |line| !is_silent(line))
}

/// The pages that a text names by the command that prints them.
fn printed(text: &str) -> impl Iterator<Item = &str> {
    text.split(PRINTS_A_PAGE).skip(1).filter_map(|rest| {
        let end = rest.find(|c: char| !c.is_ascii_lowercase() && c != '-').unwrap_or(rest.len());
        (end > 0).then(|| &rest[..end])
    })
}

/// The pages of the repository that a text names.
fn named(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices("docs/").filter_map(|(at, _)| {
        let rest = &text[at..];
        let page = &rest[..rest.find(".md")? + ".md".len()];
        let path = |c: char| c.is_ascii_alphanumeric() || "/-_.".contains(c);
        page.chars().all(path).then_some(page)
    })
}

/// Whoever installed a program has its pages, but not the repository.
#[test]
fn no_program_sends_its_user_to_a_file_of_the_repository() {
    // Where the pages are carried, and a field of the wire that is a path for good.
    let may = ["src/pages/", "src/services/alarms/code.rs"];
    let mut seen = 0;
    for (name, source) in all_sources() {
        if name.contains("test") || may.iter().any(|part| name.contains(part)) {
            continue;
        }
        for line in said(&source) {
            let names_one = ["docs/", "deploy/", "README"].iter().any(|part| line.contains(part));
            assert!(!names_one, "{name}: {line}");
            for page in printed(line) {
                assert!(pages::Page::find(page).is_some(), "{name}: there is no page {page:?}");
                seen += 1;
            }
        }
    }
    assert!(seen > 20, "{seen} hints name a page");
}

#[test]
fn no_help_sends_its_reader_to_a_file_of_the_repository() {
    fn look(command: &mut clap::Command) {
        let help = command.render_long_help().to_string();
        assert!(!help.contains("docs/") && !help.contains(".md"), "{help}");
        for page in printed(&help) {
            assert!(pages::Page::find(page).is_some(), "there is no page {page:?}: {help}");
        }
        command.get_subcommands_mut().for_each(look);
    }
    let mut command = help::command();
    command.build();
    look(&mut command);
}

#[test]
fn every_page_that_a_comment_names_is_there() {
    for (name, source) in all_sources() {
        for page in named(&source) {
            assert!(root().join(page).is_file(), "{name}: there is no {page}");
        }
    }
}

#[test]
fn pages_are_found_in_a_text() {
    let text = "see docs/a.md, or docs/b/c.md. `registryctl runbook a-b`; `registryctl runbook`";
    assert_eq!(named(text).collect::<Vec<_>>(), ["docs/a.md", "docs/b/c.md"]);
    assert_eq!(printed(text).collect::<Vec<_>>(), ["a-b"]);
}

/// Each is installed by a line before it, and needs nothing but the demonstration.
#[test]
fn the_commands_of_the_readme_can_be_copied() {
    let read = |name| fs::read_to_string(root().join(name)).expect(name);
    let (readme, makefile) = (read("README.md"), read("Makefile"));
    let blocks = readme.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
    let lines = blocks.flat_map(str::lines).map(|line| shlex::split(line).expect(line));
    assert_eq!(lines.clone().take(2).collect::<Vec<_>>(), [["make", "demo"], ["make", "test"]]);
    let mut is_running = false;
    for words in lines {
        match words.iter().map(String::as_str).collect::<Vec<&str>>()[..] {
            ["make", "demo", "ARGS=--keep"] => is_running = true,
            ["make"] => {}
            ["make", target, ..] => assert!(makefile.contains(&format!("\n{target}:")), "{target}"),
            ["target/demo/registryctl", ..] if is_running => {
                assert!(help::parse(words.clone()).is_ok(), "{words:?}");
            }
            _ => panic!("a fresh shell has nothing for {words:?}"),
        }
    }
    assert!(is_running);
}
