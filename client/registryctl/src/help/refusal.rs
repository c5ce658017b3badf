//! Prints help or an error message when a command line is not executed, because it asks for help or
//! is invalid.

use std::error::Error as _;
use std::ffi::OsString;
use std::io;
use std::num::{IntErrorKind, ParseIntError};
use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command, ValueEnum as _};
use registry_client::{ClientError, RejectedError};
use registry_command_context::advice::AdviceContext;
use registry_command_context::exit;
use registry_command_context::task::Task;
use registry_operator_commands::cluster::ClusterCommand;
use registry_operator_commands::command::OperatorCommand;
use registry_presentation::output::Format;
use registry_presentation::say;
use registry_support::errors::{Advice, Malformed, Usage};

use super::line::Line;
use super::{command, examples, meant, told};
use crate::args;

/// The reason why a command line is not executed.
#[derive(Debug)]
pub(crate) enum Refusal {
    /// The user asked for help or for the program's version, or gave no command.
    Shown(clap::Error),
    /// The command line is invalid.
    Usage { error: anyhow::Error, format: Format },
}

impl Refusal {
    pub(super) fn of(error: clap::Error, typed: &[OsString]) -> Self {
        let format = format(typed);
        let is_shown = match error.kind() {
            ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => true,
            ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => format == Format::Table,
            _ => false,
        };
        if is_shown {
            return Self::Shown(error);
        }
        let tree = command();
        let refused = InvalidLine { error: &error, tree: &tree, line: Line::new(&tree, typed) };
        let (message, advice) = refused.told();
        let error = match error.source().and_then(|source| source.downcast_ref::<Malformed>()) {
            Some(malformed) => refused.as_node_rejection(malformed, message).into(),
            None => anyhow::Error::from(Usage(message)),
        };
        Self::Usage { error: error.context(Advice(advice)), format }
    }

    /// Prints the help or the error, and returns the exit code.
    pub(crate) fn report(&self) -> ExitCode {
        match self {
            Self::Shown(shown) => {
                let code = u8::try_from(shown.exit_code()).unwrap_or(exit::OTHER);
                match told::print(shown) {
                    // A closed pipe is not an error: the receiving program, such as `head`, needs
                    // no more output.
                    Err(error) if error.kind() != io::ErrorKind::BrokenPipe => exit::OTHER.into(),
                    _ => code.into(),
                }
            }
            Self::Usage { error, format } => {
                let asked = AdviceContext { task: Task::Read, role: String::new() };
                exit::report(error, *format, &asked)
            }
        }
    }
}

/// Returns the output format that the line requests, even if the rest of the line is invalid.
fn format(typed: &[OsString]) -> Format {
    let words: Vec<&str> = typed.iter().filter_map(|word| word.to_str()).collect();
    let asked = words.iter().enumerate().rev().find_map(|(place, word)| match *word {
        "--output" => words.get(place + 1).copied(),
        word => word.strip_prefix("--output="),
    });
    let format = asked.and_then(|name| Format::from_str(name, false).ok());
    format.unwrap_or(Format::Table)
}

/// A command line that clap rejected, with the subcommand that was recognised before the error.
struct InvalidLine<'a> {
    error: &'a clap::Error,
    tree: &'a Command,
    line: Line<'a>,
}

impl InvalidLine<'_> {
    /// Returns the error message and the advice.
    fn told(&self) -> (String, String) {
        let name = self.line.name();
        let flag = self.flag();
        let value = self.text(ContextKind::InvalidValue);
        match self.error.kind() {
            ErrorKind::InvalidSubcommand => self.no_command(&name),
            ErrorKind::UnknownArgument if flag.starts_with('-') => self.no_flag(&name, &flag),
            ErrorKind::UnknownArgument => {
                let message = say!(
                    "`{name}` got the unexpected argument {flag:?}: put the name of a flag \
                         before each value"
                );
                (message, self.example())
            }
            ErrorKind::MissingRequiredArgument => {
                let missing = self.texts(ContextKind::InvalidArg);
                let advice = match (&missing[..], example_of(&self.line.path)) {
                    ([one], None) => self.meaning(without_value(one)),
                    _ => self.example(),
                };
                (say!("`{name}` also needs {}", missing.join(", ")), advice)
            }
            ErrorKind::MissingSubcommand | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
                (say!("`{name}` needs a subcommand"), self.most_wanted(&name))
            }
            ErrorKind::InvalidValue if value.is_empty() => {
                (say!("{flag} needs a value"), self.meaning(&flag))
            }
            ErrorKind::InvalidValue => self.no_such_value(&flag, &value),
            ErrorKind::ValueValidation => (self.unfit(&flag, &value), self.meaning(&flag)),
            ErrorKind::TooManyValues => {
                (say!("{flag} takes no value, but got {value:?}"), self.meaning(&flag))
            }
            ErrorKind::ArgumentConflict => {
                let other = self.texts(ContextKind::PriorArg).join(", ");
                let message = match other.is_empty() || other == self.text(ContextKind::InvalidArg)
                {
                    true => say!("{flag} can be given once only"),
                    false => say!("{flag} cannot be given together with {other}"),
                };
                (message, self.example())
            }
            _ => (self.first_line(), self.example()),
        }
    }

    /// Builds the rejection that a node would return for this invalid value. Scripts then get the
    /// same reason code and exit code, whether registryctl or a node finds the error.
    fn as_node_rejection(&self, malformed: &Malformed, message: String) -> ClientError {
        ClientError::Rejected(Box::new(RejectedError {
            reason: malformed.reason.to_owned(),
            field: self.flag().trim_start_matches("--").replace('-', "_"),
            message,
            code: tonic::Code::InvalidArgument,
            metadata: Default::default(),
        }))
    }

    fn no_command(&self, name: &str) -> (String, String) {
        let typed = self.text(ContextKind::InvalidSubcommand);
        let message = say!("`{name}` has no command {typed:?}");
        let meant = meant::commands(self.tree, &self.line);
        let Some(first) = meant.first() else { return (message, self.most_wanted(name)) };
        let all = quoted(&meant);
        let advice = match example_of(first) {
            Some(example) => say!("did you mean {all}? For example: `{example}`"),
            None if first.starts_with('-') => say!("did you mean {all}?"),
            None => say!("did you mean {all}? `registryctl {first} --help` has examples"),
        };
        (message, advice)
    }

    fn no_flag(&self, name: &str, flag: &str) -> (String, String) {
        let message = say!("`{name}` has no flag {flag:?}");
        let meant = quoted(&meant::flags(self.tree, self.line.command, flag));
        let advice = match meant.is_empty() {
            true => say!("`{name} --help` explains every flag"),
            false => say!("did you mean {meant}? `{name} --help` explains every flag"),
        };
        (message, advice)
    }

    fn no_such_value(&self, flag: &str, value: &str) -> (String, String) {
        let values = self.texts(ContextKind::ValidValue).join(", ");
        let message = say!("{flag} cannot be {value:?}: it must be one of {values}");
        let name = self.line.name();
        let advice = match self.text(ContextKind::SuggestedValue) {
            meant if meant.is_empty() => say!("`{name} --help` says what each value means"),
            meant => say!("did you mean {meant}? `{name} --help` says what each value means"),
        };
        (message, advice)
    }

    /// Explains why a value cannot be parsed.
    fn unfit(&self, flag: &str, value: &str) -> String {
        let source = self.error.source();
        let number = source.and_then(|source| source.downcast_ref::<ParseIntError>());
        match (number.map(ParseIntError::kind), source) {
            (Some(IntErrorKind::PosOverflow | IntErrorKind::NegOverflow), _) => {
                say!("{flag} {value:?}: the number is too large")
            }
            (Some(_), _) => say!("{flag} {value:?}: must be a whole number, digits only"),
            (None, Some(source)) => format!("{flag} {value:?}: {source}"),
            (None, None) => say!("{flag} {value:?} cannot be read"),
        }
    }

    /// Returns a flag's help text for use as advice. The help gives the flag's unit and limits, and
    /// says where to find its value.
    fn meaning(&self, flag: &str) -> String {
        let mut command = self.line.command.clone();
        command.build();
        let is_meant = |argument: &&Arg| match argument.get_long() {
            Some(long) => flag.strip_prefix("--") == Some(long),
            None => argument.to_string() == flag,
        };
        let named = command.get_arguments().chain(self.tree.get_arguments()).find(is_meant);
        let help = named.and_then(Arg::get_help);
        help.map_or_else(|| self.example(), |help| format!("{flag}: {help}"))
    }

    /// Returns advice with a correct example of the command.
    fn example(&self) -> String {
        let name = self.line.name();
        match example_of(&self.line.path) {
            Some(example) => {
                say!("for example: `{example}`; `{name} --help` explains every flag")
            }
            None => say!("`{name} --help` explains every flag, and has examples"),
        }
    }

    fn most_wanted(&self, name: &str) -> String {
        let section = examples::SECTIONS.get(self.line.path.as_str());
        let wanted = section.map(|section| section.wanted.as_slice()).unwrap_or_default();
        match quoted(wanted) {
            wanted if wanted.is_empty() => say!("`{name} --help` lists its commands"),
            wanted => say!("`{name} --help` lists its commands, such as {wanted}"),
        }
    }

    /// Returns the flag or value that caused the error, without clap's placeholder such as
    /// `<ACCOUNT>`.
    fn flag(&self) -> String {
        without_value(&self.text(ContextKind::InvalidArg)).to_owned()
    }

    fn text(&self, kind: ContextKind) -> String {
        match self.error.get(kind) {
            Some(ContextValue::String(text)) => text.clone(),
            _ => String::new(),
        }
    }

    fn texts(&self, kind: ContextKind) -> Vec<String> {
        match self.error.get(kind) {
            Some(ContextValue::Strings(texts)) => texts.clone(),
            Some(ContextValue::String(text)) => vec![text.clone()],
            _ => Vec::new(),
        }
    }

    /// Returns the first line of clap's own message.
    fn first_line(&self) -> String {
        let told = self.error.to_string();
        let first = told.lines().next().unwrap_or_default();
        first.trim_start_matches("error: ").to_owned()
    }
}

/// Strips the placeholder: `--account <ACCOUNT>` becomes `--account`.
fn without_value(flag: &str) -> &str {
    match flag.starts_with("--") {
        true => flag.split([' ', '=']).next().unwrap_or_default(),
        false => flag,
    }
}

fn quoted<T: AsRef<str>>(commands: &[T]) -> String {
    let quoted = commands.iter().map(|command| format!("`{}`", command.as_ref()));
    quoted.collect::<Vec<String>>().join(", ")
}

/// Returns the command's first example if it is safe to paste, meaning that it changes neither the
/// registry nor a file.
fn example_of(command: &str) -> Option<&'static str> {
    let example = examples::of(command).first()?.command;
    let line: Vec<OsString> = example.split(' ').map(OsString::from).collect();
    let asked = super::read(super::command(), &line).ok()?;
    let changes_nothing = match &asked.command {
        // `Task` treats these commands as reads, because they send no request id. They can still
        // move the leader or wipe a node, so their example is safe to paste only if it is a dry
        // run.
        args::Command::Operator(command)
            if matches!(
                **command,
                OperatorCommand::Failover(_)
                    | OperatorCommand::Cluster(ClusterCommand::Bootstrap(_))
            ) =>
        {
            example.ends_with("--dry-run")
        }
        command => command.task().is_read() && !example.contains(" --out "),
    };
    changes_nothing.then_some(example)
}

#[cfg(test)]
#[path = "refusal_tests.rs"]
mod tests;
