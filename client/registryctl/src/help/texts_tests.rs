//! The wording and the width of the help texts.

use clap::{Arg, Command};

use super::*;

/// The names that clap adds to every command tree.
const OWN: [&str; 2] = ["help", "version"];

/// Every command with its path, the root first.
fn each(command: &mut Command, path: &str, look: &mut impl FnMut(&str, &mut Command)) {
    look(path, command);
    for inner in command.get_subcommands_mut().filter(|inner| inner.get_name() != "help") {
        let path = format!("{path} {}", inner.get_name());
        each(inner, &path, look);
    }
}

fn each_built(mut look: impl FnMut(&str, &mut Command)) {
    for language in [Language::En, Language::Zh] {
        let mut tree = command_in(language);
        tree.build();
        each(&mut tree, "registryctl", &mut look);
    }
}

/// Chinese characters take two columns.
pub(super) fn columns(line: &str) -> usize {
    line.chars().map(|character| if character >= '\u{2e80}' { 2 } else { 1 }).sum()
}

#[test]
fn no_help_has_a_line_of_more_than_100_columns() {
    let mut too_long = Vec::new();
    each_built(|path, command| {
        for help in [command.render_help(), command.render_long_help()] {
            let help = help.to_string();
            let lines = help.lines().filter(|line| columns(line) > WIDTH);
            too_long.extend(lines.map(|line| format!("{path}: {line}")));
        }
    });
    assert!(too_long.is_empty(), "{too_long:#?}");
}

#[test]
fn the_first_line_of_a_command_fits_beside_its_name() {
    let mut wrong = Vec::new();
    each_built(|path, command| {
        let names = command.get_subcommands().map(|inner| inner.get_name().len());
        let longest = names.max().unwrap_or_default();
        for inner in command.get_subcommands() {
            let about = inner.get_about().map(ToString::to_string).unwrap_or_default();
            let name = inner.get_name();
            let room = WIDTH - longest - 4;
            if about.is_empty() || columns(&about) > room {
                wrong.push(format!("{path} {name}: {room} columns are there for {about:?}"));
            }
        }
    });
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn every_flag_and_every_value_says_what_it_means() {
    let mut silent = Vec::new();
    each_built(|path, command| {
        let is_ours = |argument: &&Arg| !OWN.contains(&argument.get_id().as_str());
        for argument in command.get_arguments().filter(is_ours) {
            if argument.get_help().is_none() {
                silent.push(format!("{path} {argument}"));
            }
            // A shell's name needs no description.
            let takes_values = argument.get_action().takes_values() && argument.get_id() != "shell";
            let values = argument.get_possible_values().into_iter().filter(|_| takes_values);
            let values = values.filter(|value| value.get_help().is_none());
            silent.extend(values.map(|value| format!("{path} {argument}: {}", value.get_name())));
        }
    });
    assert!(silent.is_empty(), "{silent:#?}");
}

#[test]
fn only_the_root_help_lists_the_global_flags() {
    let mut tree = command();
    tree.build();
    assert!(tree.render_long_help().to_string().contains("--endpoints"));
    let day = tree.find_subcommand_mut("day").and_then(|day| day.find_subcommand_mut("open"));
    let day = day.expect("a command");
    let (short, long) = (day.render_help().to_string(), day.render_long_help().to_string());
    assert!(short.contains("--topup-window-ms") && !short.contains("--endpoints"), "{short}");
    assert!(long.contains("--topup-window-ms") && !long.contains("--endpoints"), "{long}");
    assert!(long.contains("Run `registryctl --help` for the global options"), "{long}");
    assert!(short.contains("Examples:\n  # ") && long.contains("Examples:\n  # "), "{short}");
}
