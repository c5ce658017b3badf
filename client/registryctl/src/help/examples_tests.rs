//! The examples are commands that people can type, about things that this market has.

use std::collections::BTreeSet;

use registry_market_files::sample::uscc;
use time::Date;
use time::macros::format_description;

use super::super::line::Line;
use super::super::texts_tests::columns;
use super::*;
use crate::help;

fn commands_and_groups() -> (BTreeSet<String>, BTreeSet<String>) {
    fn sort(command: &clap::Command, path: &str, found: &mut (BTreeSet<String>, BTreeSet<String>)) {
        let is_group = command.get_subcommands().next().is_some();
        let of_its_kind = if is_group { &mut found.1 } else { &mut found.0 };
        of_its_kind.insert(path.to_owned());
        for inner in command.get_subcommands() {
            sort(inner, format!("{path} {}", inner.get_name()).trim_start(), found);
        }
    }
    let mut found = (BTreeSet::new(), BTreeSet::new());
    sort(&help::command(), "", &mut found);
    found
}

fn words(command: &str) -> Vec<String> {
    shlex::split(command).unwrap_or_else(|| panic!("no shell reads {command}"))
}

fn all() -> impl Iterator<Item = (&'static str, Example)> {
    let each = |(about, section): (&&'static str, &'static Section)| {
        let about = *about;
        section.examples.iter().map(move |example| (about, *example))
    };
    SECTIONS.iter().flat_map(each)
}

#[test]
fn every_command_has_an_example_and_every_group_says_what_is_wanted_of_it() {
    let (commands, groups) = commands_and_groups();
    let has_examples = |command: &&String| !of(command).is_empty();
    let without: Vec<&String> =
        commands.union(&groups).filter(|command| !has_examples(command)).collect();
    assert!(without.is_empty(), "give these an example in help/examples.txt: {without:#?}");
    for (about, section) in SECTIONS.iter() {
        assert!(commands.contains(*about) || groups.contains(*about), "there is no {about:?}");
        assert_eq!(section.wanted.is_empty(), commands.contains(*about), "{about:?}");
        for wanted in &section.wanted {
            assert!(commands.contains(*wanted), "{about:?}: there is no command {wanted:?}");
        }
    }
}

#[test]
fn every_example_can_be_typed_and_is_about_its_command() {
    let tree = help::command();
    for (about, Example { purpose, command }) in all() {
        assert!(!purpose.is_empty(), "{command} has no purpose");
        if let Err(refusal) = help::parse(words(command)) {
            panic!("{command}: {refusal:?}");
        }
        let typed: Vec<std::ffi::OsString> = words(command).into_iter().map(Into::into).collect();
        let reached = Line::new(&tree, &typed).path;
        assert!(about.is_empty() || reached == about, "{command} is not about {about:?}");
    }
}

#[test]
fn no_purpose_is_told_twice() {
    let mut purposes = BTreeSet::new();
    for (about, example) in all() {
        let is_new = purposes.insert((about, example.purpose));
        assert!(is_new, "{about}: {}", example.purpose);
    }
}

#[test]
fn an_example_that_is_broken_into_lines_is_the_same_command() {
    for (_, Example { purpose, command }) in all() {
        let shown = in_lines(command);
        assert!(shown.lines().all(|line| columns(line) <= LINE), "{shown}");
        assert!(columns(purpose) <= LINE, "{purpose}");
        assert_eq!(words(&shown.replace("\\\n", "")), words(command));
    }
}

#[test]
fn days_prices_instruments_and_credit_codes_are_such_as_the_market_has() {
    let day = format_description!("[year]-[month]-[day]");
    let (mut days, mut prices, mut codes) = (0, 0, 0);
    for (_, Example { command, .. }) in all() {
        let words = words(command);
        for (flag, value) in words.iter().zip(words.iter().skip(1)) {
            let is_day = value.len() == 10 && value.starts_with("20");
            if flag.starts_with("--") && is_day {
                let is_one = Date::parse(value, &day);
                assert!(is_one.is_ok(), "{command}: {value} is no day");
                days += 1;
            }
            if flag.starts_with("--") && flag.contains("price") {
                let price: f64 = value.parse().expect(command);
                assert!((40.0..=90.0).contains(&price), "{command}: {price} yuan per tonne");
                prices += 1;
            }
            if flag == "--instrument" {
                let value = registry_command_context::instrument_arg::on_wire(value);
                let vintage = value.strip_prefix("CEA-").and_then(|year| year.parse().ok());
                let is_known = vintage.is_some_and(|year: u32| (2019..2030).contains(&year));
                assert!(is_known || value == "CCER", "{command}: {value}");
            }
            if flag == "--uscc" {
                uscc::validate(value).expect(command);
                codes += 1;
            }
        }
    }
    assert!(days > 30 && prices > 5 && codes > 1, "{days} days, {prices} prices, {codes} codes");
}
