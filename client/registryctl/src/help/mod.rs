//! Builds the command tree with examples in each command's help, and explains invalid command
//! lines.

mod examples;
mod groups;
mod line;
mod meant;
#[cfg(test)]
mod reference_tests;
mod refusal;
#[cfg(test)]
mod scope_tests;
#[cfg(test)]
mod texts_tests;
mod told;
mod usage;

use std::ffi::OsString;

use clap::builder::Resettable;
use clap::error::ErrorKind;
use clap::{Arg, Command, CommandFactory as _, FromArgMatches as _};
use registry_presentation::language::{self, Language};

use crate::args::Cli;
pub(crate) use refusal::Refusal;

/// The maximum width of help in columns, even on a wider terminal.
const WIDTH: usize = 100;

/// The command groups that run their `show` subcommand if no subcommand is given.
const SHOW_ALONE: [&str; 2] = ["day", "price"];

/// The commands of a tree that are completed. Completing all of them takes longer than most
/// commands run.
#[derive(Clone, Copy)]
enum Scope<'a> {
    All,
    /// The commands whose name or alias is a word of this command line. A flag's value may name
    /// another command by chance, which only completes that command too.
    Named(&'a [OsString]),
}

impl Scope<'_> {
    fn includes(self, command: &Command) -> bool {
        let Self::Named(line) = self else { return true };
        let mut names = command.get_all_aliases().chain([command.get_name()]);
        names.any(|name| line.iter().any(|word| word == name))
    }
}

/// Returns the complete command tree, for suggestions, completions and manual pages.
pub(crate) fn command() -> Command {
    command_in(language::chosen())
}

fn command_in(language: Language) -> Command {
    tree(Scope::All, Some(language))
}

/// Builds the command tree. Without a language for its help, the tree is only good for parsing.
fn tree(scope: Scope<'_>, help: Option<Language>) -> Command {
    let command = Cli::command().mut_subcommands(|command| {
        let place = groups::place_of(command.get_name());
        command.display_order(place)
    });
    let command = complete(command.max_term_width(WIDTH), &[], scope, help);
    let command = without_repeated_globals(command, scope);
    match help {
        Some(language) => groups::with_grouped_help(command, language),
        None => command,
    }
}

/// Hides the global flags from the help of every subcommand, so that only the root's help lists
/// them.
///
/// Each group gets a hidden copy of every global flag. The group's commands then inherit that copy
/// from clap, instead of the root's visible flag.
fn without_repeated_globals(root: Command, scope: Scope<'_>) -> Command {
    let globals = root.get_arguments().filter(|argument| argument.is_global_set());
    let globals: Vec<Arg> = globals.map(|flag| flag.clone().hide_long_help(true)).collect();
    root.mut_subcommands(|group| {
        if !scope.includes(&group) {
            return group;
        }
        let is_missing =
            |flag: &&Arg| group.get_arguments().all(|own| own.get_id() != flag.get_id());
        let missing: Vec<Arg> = globals.iter().filter(is_missing).cloned().collect();
        group.args(missing)
    })
}

/// Returns the one-line description of each help example, with the command that the example belongs
/// to.
#[cfg(test)]
pub(crate) fn purposes() -> impl Iterator<Item = (&'static str, &'static str)> {
    let sections = examples::SECTIONS.iter();
    sections.flat_map(|(of, section)| section.examples.iter().map(|example| (example.purpose, *of)))
}

/// Parses a command line.
pub(crate) fn parse<T: Into<OsString>>(line: impl IntoIterator<Item = T>) -> Result<Cli, Refusal> {
    let line: Vec<OsString> = line.into_iter().map(Into::into).collect();
    let scope = Scope::Named(&line);
    // A valid command line needs no help, and therefore no examples or translations.
    if let Ok(cli) = read(tree(scope, None), &line) {
        return Ok(cli);
    }
    let command = || tree(scope, Some(language::chosen()));
    let parsed = read(command(), &line).or_else(|error| match error.kind() {
        // A group without a subcommand should print its help. If an environment variable sets a
        // flag, clap reports an error instead, so parse again without the environment.
        ErrorKind::MissingSubcommand => {
            let without_env =
                |command: Command| command.mut_args(|flag| flag.env(Resettable::Reset));
            read(without_env(command()).mut_subcommands(without_env), &line)
        }
        _ => Err(error),
    });
    let parsed = parsed.or_else(|error| match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => Err(error),
        _ => as_shown(&line).ok_or(error),
    });
    parsed.map_err(|error| Refusal::of(error, &line))
}

/// Parses the command line again with `show` inserted after the command group, if that group runs
/// `show` by default.
fn as_shown(typed: &[OsString]) -> Option<Cli> {
    let group = line::Line::new(&tree(Scope::Named(typed), None), typed).path;
    let at = typed.iter().rposition(|word| *word == *group && SHOW_ALONE.contains(&&*group))?;
    let mut line = typed.to_vec();
    line.insert(at + 1, "show".into());
    read(tree(Scope::Named(&line), None), &line).ok()
}

fn read(mut command: Command, line: &[OsString]) -> Result<Cli, clap::Error> {
    let matches = command.try_get_matches_from_mut(line)?;
    let mut cli = Cli::from_arg_matches(&matches)?;
    // Some commands have a dry run of their own, which shows more than the global flag does.
    let (mut named, mut matches) = (Some(&command), &matches);
    while let Some((name, inner)) = matches.subcommand() {
        (named, matches) = (named.and_then(|group| group.find_subcommand(name)), inner);
    }
    let mut flags = named.into_iter().flat_map(Command::get_arguments);
    cli.global.dry_run &= !flags.any(|flag| flag.get_id() == "dry_run" && !flag.is_global_set());
    Ok(cli)
}

/// Completes a command and its subcommands in `scope`. `path` leads from the root to the command.
fn complete(command: Command, path: &[&str], scope: Scope<'_>, help: Option<Language>) -> Command {
    let command = match help {
        Some(language) => with_help(command, path, language),
        None => command,
    };
    command.mut_subcommands(|inner| {
        if scope.includes(&inner) {
            let name = inner.get_name().to_owned();
            complete(inner, &[path, &[name.as_str()][..]].concat(), scope, help)
        } else if help == Some(Language::Zh) {
            // The help of a group lists the summaries of all its commands.
            told::with_chinese_summary(inner)
        } else {
            inner
        }
    })
}

/// Adds usage, examples and translations to a command.
fn with_help(command: Command, path: &[&str], language: Language) -> Command {
    let command = usage::in_short_lines(command.mut_args(shown), path);
    let examples = examples::shown(path, command.get_styles());
    let pointer =
        language.say("Run `registryctl --help` for the global options, such as --context.");
    let command = match examples {
        Some(examples) if path.is_empty() => command.after_help(examples),
        Some(examples) => command.after_help(format!("{pointer}\n\n{}", examples.ansi())),
        None => command.after_help(pointer.into_owned()),
    };
    match language {
        Language::En => command,
        Language::Zh => told::in_chinese(command),
    }
}

/// Sets how a flag appears in help. Global flags are listed by `registryctl --help`, but not by
/// `registryctl -h`.
fn shown(argument: Arg) -> Arg {
    let says_nothing = argument.get_default_values().iter().any(|value| value.is_empty());
    let is_hidden = says_nothing || argument.is_hide_default_value_set();
    let is_shared = argument.is_global_set();
    // An environment variable's value can be long and does not belong in help.
    argument.hide_env_values(true).hide_default_value(is_hidden).hide_short_help(is_shared)
}
