//! Suggests commands and flags when the user enters a word that registryctl does not know.
//!
//! `said.txt` maps Chinese words, and the usual terms of other programs, to our commands and flags.
//! All other suggestions come from similar spelling.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use clap::Command;

use super::line::Line;

const FILE: &str = include_str!("said.txt");
/// The maximum number of suggestions.
const MAX_SUGGESTIONS: usize = 3;
/// The minimum similarity at which a word counts as a typo of a name. Identical words score 1.
const MIN_SIMILARITY: f64 = 0.7;
/// Synonyms for "show". The first list has verbs that a user might try, and the second has the
/// matching command names in registryctl. `LIST` and `MAKE` have the same layout.
const SHOW: (&[&str], &[&str]) = (
    &[
        "get", "show", "describe", "view", "info", "detail", "details", "status", "state", "find",
        "cat", "查", "查看", "查询",
    ],
    &["show", "get", "verify", "status", "list"],
);
const LIST: (&[&str], &[&str]) =
    (&["ls", "list", "all", "dir", "列表", "列出"], &["list", "status", "show"]);
const MAKE: (&[&str], &[&str]) = (
    &["create", "new", "add", "make", "insert", "新建", "创建"],
    &["open", "propose", "register", "create", "init"],
);

/// The words in `said.txt`, each with the commands or flags that it may mean.
static SYNONYMS: LazyLock<BTreeMap<&str, Vec<&str>>> = LazyLock::new(|| {
    let lines = FILE.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let entries = lines.filter_map(|line| line.split_once(": "));
    let each = entries.flat_map(|(said, meant)| {
        said.split(", ").map(move |said| (said, meant.split(", ").collect()))
    });
    each.collect()
});

/// Returns the commands that the line's unknown words may mean, most likely first.
pub(super) fn commands(tree: &Command, line: &Line<'_>) -> Vec<String> {
    let words: Vec<String> = line.words.iter().map(|word| word.to_lowercase()).collect();
    let Some(first) = words.first() else { return Vec::new() };
    let found = match line.path.as_str() {
        "" => at_the_root(tree, &words, first),
        group => in_a_group(tree, line.command, group, first),
    };
    found.into_iter().take(MAX_SUGGESTIONS).collect()
}

fn at_the_root(tree: &Command, words: &[String], first: &str) -> Vec<String> {
    let phrase = words.get(..2).map(|phrase| phrase.join(" ")).unwrap_or_default();
    // Other programs put the verb first: `get account`, `release pledge`.
    let turned = words.get(1).map(|noun| turned(tree, first, noun)).unwrap_or_default();
    if is_verb(first) {
        return first_of([said(&phrase), turned, said(first)]);
    }
    let nearest = nearest(first, all(tree));
    first_of([said(&phrase), turned, said(first), named(tree, first), nearest, within(first)])
}

fn in_a_group(tree: &Command, command: &Command, group: &str, first: &str) -> Vec<String> {
    let here = |meant: Vec<String>| -> Vec<String> {
        let begins = format!("{group} ");
        meant.into_iter().filter(|meant| meant.starts_with(&begins)).collect()
    };
    let inner = command.get_subcommands().map(|inner| format!("{group} {}", inner.get_name()));
    first_of([
        said(&format!("{group} {first}")),
        nearest(first, inner),
        here(said(first)),
        equivalent_commands(command, group, first),
        here(within(first)),
        said(first),
        named(tree, first),
    ])
}

fn first_of<const N: usize>(choices: [Vec<String>; N]) -> Vec<String> {
    choices.into_iter().find(|choice| !choice.is_empty()).unwrap_or_default()
}

fn said(words: &str) -> Vec<String> {
    let meant = SYNONYMS.get(words).map(Vec::as_slice).unwrap_or_default();
    meant.iter().map(|meant| (*meant).to_owned()).collect()
}

/// Finds the longest Chinese word from `said.txt` that occurs in the user's input, and returns the
/// suggestions for that word. Chinese has no spaces, so the input may be a whole phrase.
fn within(typed: &str) -> Vec<String> {
    let parts = SYNONYMS.keys().filter(|said| !said.is_ascii() && typed.contains(**said));
    parts.max_by_key(|said| said.chars().count()).map(|part| said(part)).unwrap_or_default()
}

/// Returns the commands to suggest if the user put the verb before the noun. For `get account`, it
/// suggests `account get`.
fn turned(tree: &Command, verb: &str, noun: &str) -> Vec<String> {
    let singular = noun.strip_suffix('s').unwrap_or(noun);
    let group = [noun, singular].into_iter().find_map(|name| tree.find_subcommand(name));
    // If the user asked to show a plural noun, such as `accounts`, suggest `list`.
    let verb = if noun != singular && shows(verb) { "list" } else { verb };
    let turned = group.map(|group| match group.find_subcommand(verb) {
        Some(inner) => vec![format!("{} {}", group.get_name(), inner.get_name())],
        None => equivalent_commands(group, group.get_name(), verb),
    });
    match turned.filter(|turned| !turned.is_empty()) {
        Some(turned) => turned,
        None if shows(verb) => first_of([said(noun), within(noun)]),
        None => Vec::new(),
    }
}

fn shows(verb: &str) -> bool {
    SHOW.0.contains(&verb) || LIST.0.contains(&verb)
}

fn is_verb(word: &str) -> bool {
    shows(word) || MAKE.0.contains(&word)
}

/// Returns the commands of `group` that match a verb that the user guessed, such as `show` for
/// `describe`.
fn equivalent_commands(command: &Command, group: &str, verb: &str) -> Vec<String> {
    let kind = [LIST, SHOW, MAKE].into_iter().find(|(said, _)| said.contains(&verb));
    let names = kind.map(|(_, names)| names).unwrap_or_default();
    let there = names.iter().filter(|name| command.find_subcommand(name).is_some());
    there.map(|name| format!("{group} {name}")).collect()
}

/// Returns the commands with this name in any group.
fn named(tree: &Command, name: &str) -> Vec<String> {
    all(tree).filter(|path| last(path) == name).collect()
}

/// Returns the commands with the most similar name, if they are similar enough.
fn nearest(name: &str, paths: impl Iterator<Item = String>) -> Vec<String> {
    let likely = paths.map(|path| (likeness(name, last(&path)), path));
    let likely: Vec<(f64, String)> =
        likely.filter(|(likeness, _)| *likeness >= MIN_SIMILARITY).collect();
    let best = likely.iter().map(|(likeness, _)| *likeness).fold(MIN_SIMILARITY, f64::max);
    likely.into_iter().filter(|(likeness, _)| *likeness >= best).map(|(_, path)| path).collect()
}

/// Returns the path of every command and group.
fn all(tree: &Command) -> impl Iterator<Item = String> {
    let mut paths = Vec::new();
    below(tree, "", &mut paths);
    paths.into_iter()
}

fn below(command: &Command, path: &str, paths: &mut Vec<String>) {
    for inner in command.get_subcommands() {
        let path = format!("{path} {}", inner.get_name()).trim_start().to_owned();
        paths.push(path.clone());
        below(inner, &path, paths);
    }
}

fn last(path: &str) -> &str {
    path.rsplit(' ').next().unwrap_or(path)
}

/// Returns how similar the user's word is to a name, from 0 to 1. If the word is a prefix of the
/// name and has three or more letters, it scores at least `MIN_SIMILARITY`.
fn likeness(typed: &str, name: &str) -> f64 {
    let likeness = strsim::normalized_damerau_levenshtein(typed, name);
    let is_beginning = typed.chars().count() > 2 && name.starts_with(typed);
    if is_beginning { likeness.max(MIN_SIMILARITY) } else { likeness }
}

/// Returns the command's flags that an unknown flag may mean, most likely first.
pub(super) fn flags(tree: &Command, command: &Command, typed: &str) -> Vec<String> {
    let shared = tree.get_arguments().filter(|argument| argument.is_global_set());
    let known: Vec<String> = command
        .get_arguments()
        .chain(shared)
        .filter_map(|argument| Some(format!("--{}", argument.get_long()?)))
        .collect();
    let is_there = |flag: &String| !flag.starts_with('-') || known.contains(flag);
    let said = said(typed).into_iter().filter(is_there).take(2).collect();
    let nearest =
        nearest(typed.trim_start_matches('-'), known.iter().map(|flag| flag[2..].to_owned()));
    first_of([said, nearest.iter().map(|name| format!("--{name}")).take(1).collect()])
}

#[cfg(test)]
#[path = "meant_tests.rs"]
mod tests;
