//! Wraps the usage line of commands that have many required flags. clap would print it on one line,
//! however long it is.

use clap::{Arg, Command};

use super::WIDTH;

/// The label that clap prints before the usage.
const HEADING: &str = "Usage: ";

pub(super) fn in_short_lines(command: Command, path: &[&str]) -> Command {
    let name = format!("registryctl {} [OPTIONS]", path.join(" "));
    let needed = needed(&command);
    let length: usize = needed.iter().map(|piece| 1 + piece.len()).sum();
    match HEADING.len() + name.len() + length > WIDTH {
        true => command.override_usage(broken(name, &needed)),
        false => command,
    }
}

/// Returns the required flags with their values, and the required choices between flags.
fn needed(command: &Command) -> Vec<String> {
    let choices = command.get_groups().filter(|group| group.is_required_set());
    let choices = choices.map(|group| {
        let is_choice = |argument: &&Arg| group.get_args().any(|id| id == argument.get_id());
        let choice = command.get_arguments().filter(is_choice).map(with_value);
        format!("<{}>", choice.collect::<Vec<String>>().join("|"))
    });
    let flags = command.get_arguments().filter(|argument| argument.is_required_set());
    flags.map(with_value).chain(choices).collect()
}

fn with_value(argument: &Arg) -> String {
    let names = argument.get_value_names().unwrap_or_default().iter();
    let value: String = names.map(|name| format!("<{name}>")).collect();
    match argument.get_long() {
        Some(long) if argument.get_action().takes_values() => format!("--{long} {value}"),
        Some(long) => format!("--{long}"),
        None => value,
    }
}

fn broken(mut usage: String, needed: &[String]) -> String {
    let indent = " ".repeat(HEADING.len() + 2);
    let mut column = HEADING.len() + usage.len();
    // A choice between flags has no spaces between them, and may be longer than a line.
    for (place, piece) in needed.iter().flat_map(|it| it.split_inclusive('|').enumerate()) {
        if column + 1 + piece.len() > WIDTH {
            usage.push('\n');
            usage.push_str(&indent);
            column = indent.len();
        } else if place == 0 {
            usage.push(' ');
            column += 1;
        }
        usage.push_str(piece);
        column += piece.len();
    }
    usage
}

#[cfg(test)]
mod tests {
    use clap::builder::Resettable;

    use super::*;

    fn words(usage: &str) -> Vec<&str> {
        let mut words: Vec<&str> =
            usage.split_whitespace().flat_map(|it| it.split_inclusive('|')).collect();
        words.sort_unstable();
        words
    }

    #[test]
    fn a_usage_on_several_lines_says_the_same_as_claps_own() {
        let long = [
            &["pledge", "propose"][..],
            &["pledge", "substitute"],
            &["pledge", "amend"],
            &["compliance", "record-emissions"],
            &["compliance", "transfer"],
            &["query", "balances"],
            &["account", "load"],
        ];
        let mut tree = super::super::command();
        tree.build();
        for path in long {
            let found = path.iter().try_fold(&mut tree, |at, name| at.find_subcommand_mut(name));
            let found = found.expect("a command");
            let ours = found.render_usage().to_string();
            let own = std::mem::take(found).override_usage(Resettable::Reset).render_usage();
            assert_eq!(words(&ours), words(&own.to_string()));
            assert!(ours.lines().all(|line| line.len() <= WIDTH), "{ours}");
        }
    }
}
