//! Groups the commands in `registryctl --help` by the job and the reader that they serve.

use clap::Command;
use registry_presentation::language::Language;

use super::WIDTH;

/// The headings, each with its commands, in the order of the help.
const GROUPS: &[(&str, &[&str])] = &[
    ("Start here", &["console", "inbox", "whoami", "context", "template", "explain"]),
    (
        "Accounts and money (firms, banks, officers)",
        &["account", "application", "person", "query", "events", "cash", "bank", "instrument"],
    ),
    (
        "Trading and settlement (the exchange, officers)",
        &["day", "settle-day", "pre-trade", "auction", "price"],
    ),
    (
        "Loans and collateral (firms, banks, clearing houses)",
        &[
            "pledge",
            "undertaking",
            "insurer",
            "repo",
            "lock",
            "consent",
            "search-consent",
            "intensity-consent",
        ],
    ),
    (
        "The compliance year (firms, provinces, officers)",
        &["compliance", "year", "emissions", "measure", "offset", "carry-over"],
    ),
    ("Personal carbon credits (platforms, banks)", &["inclusive"]),
    (
        "Approvals and supervision (officers, auditors)",
        &["control", "freeze", "parameter", "signing", "exceptions", "unprepared", "audit"],
    ),
    ("Public data and proofs (everybody)", &["publish", "certificate", "verify", "journal"]),
    (
        "Running the cluster (operators)",
        &[
            "cluster",
            "doctor",
            "runbook",
            "failover",
            "backup",
            "drill",
            "deploy",
            "pki",
            "bridge",
            "notify",
            "support-bundle",
        ],
    ),
    (
        "Trials and tools (developers)",
        &["sandbox", "generate-population", "generate-day", "load-population", "completion", "man"],
    ),
];

/// Returns a command's position in the help.
pub(super) fn place_of(name: &str) -> usize {
    GROUPS.iter().flat_map(|(_, names)| *names).take_while(|listed| **listed != name).count()
}

/// Replaces the root's single list of commands with one list under each heading.
pub(super) fn with_grouped_help(root: Command, language: Language) -> Command {
    let style = *root.get_styles().get_header();
    let heading = |text: &str| format!("{style}{text}:{style:#}\n");
    let (usage, options) = match language {
        Language::En => ("{usage-heading} ", "Options"),
        Language::Zh => ("用法：", "选项"),
    };
    let mut template = format!("{{about-with-newline}}\n{usage}{{usage}}\n\n");
    for (title, names) in GROUPS {
        template += &heading(&language.say(title));
        template += list(&root, names).trim_end();
        template += "\n\n";
    }
    root.help_template(template + &heading(options) + "{options}{after-help}")
}

/// Renders the names and summaries of some commands, in the way in which clap lists subcommands.
fn list(root: &Command, names: &[&'static str]) -> String {
    let summaries = names.iter().map(|name| {
        let about = root.find_subcommand(name).and_then(Command::get_about);
        Command::new(name).about(about.cloned().unwrap_or_default())
    });
    let list = Command::new("list").subcommands(summaries).disable_help_subcommand(true);
    let mut list = list.max_term_width(WIDTH).help_template(".\n{subcommands}");
    // The dot keeps clap from removing the first line's indentation.
    list.render_help().ansi().to_string().replacen(".\n", "", 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::help::command_in;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let root = command_in(Language::En);
        let mut commands: Vec<&str> = root.get_subcommands().map(Command::get_name).collect();
        let mut listed: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        commands.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, commands);
    }

    #[test]
    fn the_help_lists_each_command_under_its_heading_in_both_languages() {
        for (language, heading, summary) in [
            (Language::En, "Running the cluster (operators):\n  cluster ", "Show the cluster's"),
            (Language::Zh, "集群运维（运维人员）:\n  cluster ", "集群"),
        ] {
            let help = command_in(language).render_help().to_string();
            let (_, below) = help.split_once(heading).unwrap_or_else(|| panic!("{help}"));
            assert!(below.lines().next().is_some_and(|line| line.contains(summary)), "{help}");
            assert_eq!(help.matches("\n  cluster ").count(), 1, "{help}");
        }
    }
}
