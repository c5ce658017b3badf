//! Finds the command that the user was trying to run on an invalid command line.

use std::ffi::OsString;

use clap::{Arg, Command};

/// An invalid command line, parsed as far as possible.
pub(super) struct Line<'a> {
    /// The deepest subcommand that was recognised on the command line.
    pub(super) command: &'a Command,
    /// The command's path without the program name, such as `account get`.
    pub(super) path: String,
    /// The words that follow the recognised command, excluding flags and their values.
    pub(super) words: Vec<String>,
}

impl<'a> Line<'a> {
    pub(super) fn new(tree: &'a Command, typed: &[OsString]) -> Self {
        let mut line = Line { command: tree, path: String::new(), words: Vec::new() };
        let mut typed = typed.iter().skip(1).map(|word| word.to_string_lossy().into_owned());
        while let Some(word) = typed.next() {
            if word.starts_with('-') {
                if line.takes_next(tree, &word) {
                    typed.next();
                }
                continue;
            }
            match line.command.find_subcommand(&word).filter(|_| line.words.is_empty()) {
                Some(inner) => line.enter(inner),
                // Skip the word `help`, so that `help account` resolves to the command `account`.
                None if word == "help" && line.words.is_empty() => {}
                None => line.words.push(word),
            }
        }
        line
    }

    fn enter(&mut self, inner: &'a Command) {
        let space = if self.path.is_empty() { "" } else { " " };
        self.path = format!("{}{space}{}", self.path, inner.get_name());
        self.command = inner;
    }

    /// Returns whether `flag` consumes the next word on the command line as its value.
    fn takes_next(&self, tree: &Command, flag: &str) -> bool {
        let Some(name) = flag.strip_prefix("--") else { return false };
        let is_meant = |argument: &&Arg| {
            let others = argument.get_all_aliases().unwrap_or_default();
            argument.get_long() == Some(name) || others.contains(&name)
        };
        let found = self.command.get_arguments().chain(tree.get_arguments()).find(is_meant);
        found.is_some_and(|argument| argument.get_action().takes_values())
    }

    /// Returns the full command name, such as `registryctl account get`.
    pub(super) fn name(&self) -> String {
        format!("registryctl {}", self.path).trim_end().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::help;

    #[test]
    fn a_line_is_followed_as_far_as_it_leads() {
        let cases = [
            ("account get --account 17", "account get", ""),
            ("--output json account --timeout 3 lst x", "account", "lst x"),
            ("help day objection rise", "day objection", "rise"),
            ("--wide accounts", "", "accounts"),
            ("--endpoints=a:1 get bank", "", "get bank"),
            ("--as exchange-sh day submit --date", "day submit", ""),
        ];
        let tree = help::command();
        for (typed, path, words) in cases {
            let typed: Vec<OsString> =
                format!("registryctl {typed}").split(' ').map(OsString::from).collect();
            let line = Line::new(&tree, &typed);
            assert_eq!((line.path.as_str(), line.words.join(" ").as_str()), (path, words));
        }
    }
}
