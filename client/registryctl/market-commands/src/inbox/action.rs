//! A command that deals with an item of the inbox.

use std::sync::LazyLock;

use clap::Subcommand as _;
use registry_presentation::output::word;
use serde_json::{Map, Value, json};

use crate::command::MarketCommand;

/// The definitions of the market's commands, which say which flags a command requires.
static COMMANDS: LazyLock<clap::Command> =
    LazyLock::new(|| MarketCommand::augment_subcommands(clap::Command::new("registryctl")));

/// The value of a flag that takes no argument, as the console's forms write it.
const ON: &str = "on";

/// A command, with the values of its flags as far as they are known.
#[derive(Clone, Debug)]
pub(super) struct Action {
    command: String,
    values: Vec<(&'static str, String)>,
    switches: Vec<&'static str>,
}

impl Action {
    /// Takes the command as separate words, so that it is not mistaken for a text to translate.
    pub(super) fn new(words: &[&str]) -> Self {
        Self { command: words.join(" "), values: Vec::new(), switches: Vec::new() }
    }

    pub(super) fn flag(mut self, flag: &'static str, value: impl ToString) -> Self {
        self.values.push((flag, value.to_string()));
        self
    }

    pub(super) fn switch(mut self, flag: &'static str) -> Self {
        self.switches.push(flag);
        self
    }

    /// Returns the values that name the command's subject, without those that change over time.
    pub(super) fn subject(&self) -> Option<String> {
        let is_stable = |flag: &str| !["version", "quantity", "amount", "trades"].contains(&flag);
        let values = self.values.iter().filter(|(flag, _)| is_stable(flag));
        let values: Vec<&str> = values.map(|(_, value)| value.as_str()).collect();
        (!values.is_empty()).then(|| values.join("/"))
    }

    pub(super) fn json(&self) -> Value {
        let values = self.values.iter().map(|(flag, value)| ((*flag).to_owned(), json!(value)));
        let values = values.chain(self.switches.iter().map(|flag| ((*flag).to_owned(), json!(ON))));
        json!({ "command": self.command, "values": values.collect::<Map<_, _>>() })
    }

    /// Returns the command line. A required argument whose value is unknown gets a placeholder.
    pub(super) fn line(&self) -> String {
        let mut words = vec![COMMANDS.get_name().to_owned(), self.command.clone()];
        let definition =
            self.command.split(' ').try_fold(&*COMMANDS, |group, name| group.find_subcommand(name));
        words.extend(self.values.iter().map(|(flag, value)| {
            let mut positionals = definition.into_iter().flat_map(clap::Command::get_positionals);
            let prefix = if positionals.any(|it| it.get_id().as_str() == *flag) {
                String::new()
            } else {
                format!("--{flag} ")
            };
            format!("{prefix}{}", word(value))
        }));
        words.extend(self.switches.iter().map(|flag| format!("--{flag}")));
        let arguments = definition.into_iter().flat_map(clap::Command::get_arguments);
        for required in arguments.filter(|it| it.is_required_set()) {
            let name = required.get_long().unwrap_or(required.get_id().as_str());
            if self.values.iter().all(|(known, _)| *known != name) {
                words.extend(required.get_long().map(|flag| format!("--{flag}")));
                words.push(name.to_uppercase());
            }
        }
        words.join(" ")
    }
}
