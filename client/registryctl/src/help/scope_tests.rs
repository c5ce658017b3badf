//! A start builds only the help that its command line can show.

use super::*;

fn words(line: &str) -> Vec<OsString> {
    line.split_whitespace().map(OsString::from).collect()
}

fn command_lines(command: &Command, prefix: &str) -> Vec<String> {
    let line = format!("{prefix} {}", command.get_name());
    let inner = command.get_subcommands().flat_map(|inner| command_lines(inner, &line));
    inner.chain([line.clone()]).collect()
}

fn help(tree: &mut Command, line: &[OsString]) -> String {
    tree.try_get_matches_from_mut(line).expect_err("help is shown").render().to_string()
}

#[test]
fn each_command_shows_the_same_help_as_in_the_complete_tree() {
    for language in [Language::En, Language::Zh] {
        let mut complete = command_in(language);
        for line in command_lines(&complete, "") {
            let typed = words(&format!("{line} --help"));
            let mut partial = tree(Scope::Named(&typed), Some(language));
            assert_eq!(help(&mut partial, &typed), help(&mut complete, &typed), "{line}");
        }
    }
}

#[test]
fn commands_that_are_not_named_get_no_examples() {
    let tree = tree(Scope::Named(&words("registryctl help pledge verify")), Some(Language::Zh));
    let has_examples = |path: [&str; 2]| {
        let command = path.iter().try_fold(&tree, |group, name| group.find_subcommand(name));
        command.expect("a command").get_after_help().is_some()
    };
    let paths = [["pledge", "verify"], ["pledge", "list"], ["backup", "verify"]];
    assert_eq!(paths.map(has_examples), [true, false, false]);
}
