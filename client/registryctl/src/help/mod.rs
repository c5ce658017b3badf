//! The tree of commands as people meet it: with examples in every command's help, and with
//! an answer of its own to a line that cannot be meant.

mod examples;
mod line;
mod meant;
mod refusal;
#[cfg(test)]
mod texts_tests;
mod told;
mod usage;

use std::ffi::OsString;

use clap::builder::Resettable;
use clap::error::ErrorKind;
use clap::{Arg, ArgAction, Command, CommandFactory as _, FromArgMatches as _};

use crate::args::Cli;
use crate::language::{self, Language};

pub(crate) use refusal::Refusal;

/// Columns that help takes at most, however wide the terminal is.
const WIDTH: usize = 100;

/// The groups as help lists them: what people own and trade, then what the registry rests on.
const ORDER: [&str; 31] = [
    "console",
    "account",
    "query",
    "price",
    "publish",
    "day",
    "auction",
    "cash",
    "bank",
    "pledge",
    "freeze",
    "lock",
    "instrument",
    "compliance",
    "offset",
    "carry-over",
    "consent",
    "parameter",
    "repo",
    "inclusive",
    "control",
    "events",
    "journal",
    "audit",
    "exceptions",
    "whoami",
    "cluster",
    "failover",
    "backup",
    "bridge",
    "drill",
];

/// Whoever names these groups without a command asks how they stand.
const SHOW_ALONE: [&str; 2] = ["day", "price"];

/// All commands. Whoever parses, prints or describes them begins here.
pub(crate) fn command() -> Command {
    command_in(language::chosen())
}

fn command_in(language: Language) -> Command {
    let command = Cli::command().mut_subcommands(|group| {
        let place = ORDER.iter().position(|name| *name == group.get_name());
        group.display_order(place.unwrap_or(ORDER.len()))
    });
    with_help(command.max_term_width(WIDTH), &[], language)
}

/// What each example is for, and the command that it is of.
#[cfg(test)]
pub(crate) fn purposes() -> impl Iterator<Item = (&'static str, &'static str)> {
    let sections = examples::SECTIONS.iter();
    sections.flat_map(|(of, section)| section.examples.iter().map(|example| (example.purpose, *of)))
}

/// What a command line asks for.
pub(crate) fn parse<T: Into<OsString>>(line: impl IntoIterator<Item = T>) -> Result<Cli, Refusal> {
    let line: Vec<OsString> = line.into_iter().map(Into::into).collect();
    let parsed = read(command(), &line).or_else(|error| match error.kind() {
        // Whoever names a group alone gets its help, but clap takes what stands in the
        // environment for typed.
        ErrorKind::MissingSubcommand => {
            read(command().mut_args(|argument| argument.env(Resettable::Reset)), &line)
        }
        _ => Err(error),
    });
    let parsed = parsed.or_else(|error| match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => Err(error),
        _ => as_shown(&line).ok_or(error),
    });
    parsed.map_err(|error| Refusal::of(error, &line))
}

/// The line with `show` behind a group that stands for it.
fn as_shown(typed: &[OsString]) -> Option<Cli> {
    let tree = command();
    let group = line::Line::new(&tree, typed).path;
    let at = typed.iter().rposition(|word| *word == *group && SHOW_ALONE.contains(&&*group))?;
    let mut line = typed.to_vec();
    line.insert(at + 1, "show".into());
    read(tree, &line).ok()
}

fn read(command: Command, line: &[OsString]) -> Result<Cli, clap::Error> {
    Cli::from_arg_matches(&command.try_get_matches_from(line)?)
}

/// A command and all below it; `path` leads to it from the root.
fn with_help(command: Command, path: &[&str], language: Language) -> Command {
    let command = usage::in_short_lines(with_own_version(command.mut_args(shown)), path);
    let command = match examples::shown(path, command.get_styles()) {
        Some(examples) => command.after_help(examples),
        None => command,
    };
    let command = match language {
        Language::En => command,
        Language::Zh => told::in_chinese(command),
    };
    command.mut_subcommands(|inner| {
        let name = inner.get_name().to_owned();
        with_help(inner, &[path, &[name.as_str()][..]].concat(), language)
    })
}

/// Pledges have versions: their commands have a flag where clap puts one that prints the
/// program's. What is left of that is `-V`.
fn with_own_version(command: Command) -> Command {
    if !command.get_arguments().any(|argument| argument.get_id() == "version") {
        return command;
    }
    let program = Arg::new("program_version").short('V').action(ArgAction::Version);
    let command = command.disable_version_flag(true).version(env!("CARGO_PKG_VERSION"));
    command.arg(program.help("Print version"))
}

/// Of every command `-h` shows what is its own, `--help` also what all have in common.
fn shown(argument: Arg) -> Arg {
    let says_nothing = argument.get_default_values().iter().any(|value| value.is_empty());
    let is_hidden = says_nothing || argument.is_hide_default_value_set();
    let is_shared = argument.is_global_set();
    // The value of a variable may be long, and is nothing that help explains.
    argument.hide_env_values(true).hide_default_value(is_hidden).hide_short_help(is_shared)
}
