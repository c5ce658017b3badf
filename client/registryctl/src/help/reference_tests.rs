//! Generates `docs/reference/commands.md` from the command tree.

use clap::{Arg, Command};
use registry_docs::{one_line, table};

use super::{Language, command_in, examples};

/// Escapes the characters that Markdown would interpret outside of code spans.
fn markdown(text: &str) -> String {
    let parts = text.split('`').enumerate().map(|(index, part)| match index % 2 {
        0 => part.replace('*', "\\*").replace('<', "\\<").replace('[', "\\["),
        _ => part.to_owned(),
    });
    parts.collect::<Vec<_>>().join("`")
}

fn sentence(text: &str) -> String {
    let text = markdown(text.trim());
    if text.ends_with('.') { text } else { text + "." }
}

fn option_row(argument: &Arg) -> [String; 2] {
    let help = argument.get_long_help().or(argument.get_help());
    let mut sentences = vec![sentence(&help.map(ToString::to_string).unwrap_or_default())];
    if argument.get_action().takes_values() {
        for value in argument.get_possible_values().iter().filter(|value| !value.is_hide_set()) {
            let name = value.get_name();
            sentences.push(match value.get_help() {
                Some(help) => format!("`{name}`: {}", sentence(&help.to_string())),
                None => format!("`{name}`."),
            });
        }
        let defaults = argument.get_default_values().iter().map(|value| value.to_string_lossy());
        let defaults = defaults.collect::<Vec<_>>().join(",");
        if !defaults.is_empty() && !argument.is_hide_default_value_set() {
            sentences.push(format!("Default: `{defaults}`."));
        }
    }
    if let Some(variable) = argument.get_env() {
        sentences.push(format!("Environment: `{}`.", variable.to_string_lossy()));
    }
    let required = if argument.is_required_set() { " (required)" } else { "" };
    [format!("`{argument}`{required}"), sentences.join(" ")]
}

fn options(command: &Command, is_root: bool) -> String {
    let is_listed = |argument: &&Arg| {
        let is_built_in = argument.get_id() == "help"
            || matches!(argument.get_action(), clap::ArgAction::Version);
        argument.is_global_set() == is_root && !argument.is_hide_set() && !is_built_in
    };
    let rows: Vec<_> = command.get_arguments().filter(is_listed).map(option_row).collect();
    if rows.is_empty() { String::new() } else { table(["Option", "Meaning"], rows) + "\n" }
}

fn subcommands(command: &Command) -> Vec<&Command> {
    let is_listed = |inner: &&Command| inner.get_name() != "help" && !inner.is_hide_set();
    let mut listed: Vec<_> = command.get_subcommands().filter(is_listed).collect();
    listed.sort_by_key(|inner| (inner.get_display_order(), inner.get_name()));
    listed
}

fn describe(command: &Command, path: &str, page: &mut String) {
    let level = if path.contains(' ') { "###" } else { "##" };
    *page += &format!("{level} {path}\n\n");
    let about = command.get_long_about().or(command.get_about()).expect("a description");
    for paragraph in about.to_string().split("\n\n") {
        *page += &format!("{}\n\n", sentence(&one_line(paragraph)));
    }
    *page += &options(command, false);
    let examples = examples::of(path);
    if !command.has_subcommands() && !examples.is_empty() {
        let lines = examples.iter().map(|one| format!("# {}\n{}\n", one.purpose, one.command));
        *page += &format!("```sh\n{}```\n\n", lines.collect::<String>());
    }
    for inner in subcommands(command) {
        describe(inner, &format!("{path} {}", inner.get_name()), page);
    }
}

#[test]
fn the_reference_lists_every_command() {
    let mut tree = command_in(Language::En);
    tree.build();
    let groups = subcommands(&tree);
    let overview = groups.iter().map(|group| {
        let (name, about) = (group.get_name(), group.get_about().expect("a description"));
        [format!("[`{name}`](#{name})"), sentence(&about.to_string())]
    });
    let mut page = table(["Command", "Purpose"], overview);
    page += &format!("\n## Global options\n\n{}", options(&tree, true));
    for group in groups {
        describe(group, group.get_name(), &mut page);
    }
    registry_docs::assert_generated("docs/reference/commands.md", &page);
}
