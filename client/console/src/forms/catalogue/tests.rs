//! The catalogue agrees with the commands' own definitions.

use std::collections::BTreeSet;

use registry_command_context::task::Task;
use registry_presentation::language::{self, Language};

use super::super::fields::{self, Field, Kind};
use super::super::lookups::{self, Arguments};
use super::super::wording;
use super::*;
use crate::parser;

/// Flags that no form needs: alternatives for scripts, and settings that the console chooses.
const FOR_SCRIPTS: [&str; 20] = [
    "help",
    "applied-until",
    "policy",
    "from-day",
    "after-event",
    "after-log-index",
    "to-day",
    "through-event",
    "through-log-index",
    "sha256",
    "dry-run",
    "run",
    "chunk-trades",
    "in-flight",
    "first-chunk",
    "after",
    "format",
    "any-event",
    "checkpoint",
    "out",
];
/// Flags that the caller's TLS certificate supplies if they are omitted, flags that suit only a
/// terminal, and a flag whose many requests cannot be repeated under one request id.
const LEFT_OUT: [(&str, &str); 7] = [
    // The first page opens a first reply.
    ("application install", "ca-fingerprint"),
    ("cash charge-trading-fees", "traded-since"),
    ("year show", "wait"),
    ("year report", "firms"),
    ("lock accept", "account"),
    ("lock release", "account"),
    ("lock take", "account"),
];

fn example(field: &Field) -> String {
    let choice = field.fixed_choices().into_iter().next().map(|(value, _)| value);
    choice.unwrap_or_else(|| {
        let text = match (field.kind, field.input.flag) {
            (Kind::Date, _) => "2026-01-05",
            (Kind::Duration, _) => "3d",
            (Kind::File | Kind::Files, _) => match field.input.source {
                Source::Output(name) => name,
                _ => "file.csv",
            },
            (_, "sectors") => "power",
            (_, "email") => "li@example.cn",
            (Kind::Text, "instrument" | "from" | "to") => "CEA-2020",
            _ => "2025",
        };
        text.to_owned()
    })
}

fn examples(fields: &[Field]) -> Arguments {
    fields.iter().map(|field| (field.input.flag, example(field))).collect()
}

fn each_form(check: impl Fn(&Operation, &[Field])) {
    for operation in all() {
        for role in ROLES.iter().filter(|role| operation.is_for(role)) {
            check(operation, &fields::of(operation, role).expect(operation.command));
        }
    }
}

#[test]
fn every_flag_of_a_command_has_a_field() {
    let mut missing = Vec::new();
    for operation in all() {
        for argument in parser::arguments(operation.command).expect(operation.command) {
            let flag = fields::name(&argument);
            let is_optional = !argument.is_required_set()
                && (flag.ends_with("-ms")
                    || FOR_SCRIPTS.contains(&flag)
                    || LEFT_OUT.contains(&(operation.command, flag)));
            if !is_optional && operation.inputs.iter().all(|input| input.flag != flag) {
                missing.push(format!("{} --{flag}", operation.command));
            }
        }
    }
    assert_eq!(missing, [""; 0]);
}

#[test]
fn a_form_needs_a_confirmation_exactly_if_its_command_writes() {
    each_form(|operation, fields| {
        let arguments = examples(fields);
        let line = |is_given: &dyn Fn(&Field) -> bool| {
            let given = fields.iter().filter(|field| is_given(field));
            fields::command_line(
                operation,
                given.map(|field| (field, &arguments[field.input.flag])),
            )
        };
        // Some commands need one of several optional flags.
        let with_one_more = fields
            .iter()
            .map(|more| line(&|field| field.is_required() || field.input.flag == more.input.flag));
        let with_two_more = fields.windows(2).map(|more| {
            line(&|field| {
                field.is_required() || more.iter().any(|of| of.input.flag == field.input.flag)
            })
        });
        let command = with_one_more.chain(with_two_more).find_map(|line| parser::parse(&line).ok());
        let task = command.expect(operation.command).task();
        assert_eq!(task.is_read(), operation.is_read(), "{}", operation.command);
        // The sender knows how to repeat only these kinds of command.
        let is_repeatable =
            matches!(task, Task::Submit | Task::Import | Task::File | Task::Deliver);
        assert!(task.is_read() || task.is_single_write() || is_repeatable);
    });
}

#[test]
fn the_commands_of_the_pages_exist() {
    for command in PAGES.iter().flat_map(|(_, commands)| *commands) {
        assert!(parser::arguments(command).is_some(), "{command}");
    }
}

#[test]
fn lookups_only_read_and_use_only_earlier_fields() {
    let assert_reads = |template: &str, earlier: &[Field]| {
        let line = lookups::line(template, &examples(earlier)).expect(template);
        let is_read = parser::parse(&line).expect(template).task().is_read();
        assert!(is_read || line.iter().any(|word| word == "--dry-run"), "{template}");
    };
    each_form(|operation, fields| {
        for (index, field) in fields.iter().enumerate() {
            if let Source::Chosen(lookup) | Source::AllOf(lookup) | Source::Known(lookup) =
                field.input.source
            {
                assert_reads(lookup.command, &fields[..index]);
            }
        }
        operation.context.iter().for_each(|template| assert_reads(template, fields));
    });
}

#[test]
fn an_effect_names_only_required_fields_and_the_same_ones_in_both_languages() {
    let names = |text: &'static str| -> BTreeSet<&str> {
        text.split('{').skip(1).filter_map(|part| Some(part.split_once('}')?.0)).collect()
    };
    each_form(|operation, fields| {
        let chinese = language::reading(Language::Zh, || wording::text(operation.effect));
        assert_eq!(names(chinese), names(operation.effect), "{}", operation.command);
        for name in names(operation.effect) {
            let field = fields.iter().find(|field| field.input.flag == name);
            let is_set = |field: &Field| field.is_required() || field.input.own_for.is_some();
            assert!(field.is_some_and(is_set), "{}: {name}", operation.command);
        }
    });
}

#[test]
fn no_form_asks_for_milliseconds_or_basis_points_and_operators_have_none() {
    for input in all().flat_map(|operation| operation.inputs) {
        assert!(!input.flag.ends_with("-ms"), "{}", input.flag);
        assert_eq!(input.flag.ends_with("-bp"), input.unit == Unit::PerCent, "{}", input.flag);
    }
    assert!(!super::super::exist_for("operator"));
}

#[test]
fn a_form_names_declared_operations_and_excepts_only_roles_that_may_perform_them() {
    for form in all() {
        for name in [form.performs.0].into_iter().chain(form.performs.1) {
            assert!(operations::roles_of(name).is_some(), "{}: {name}", form.command);
        }
        for role in form.except {
            assert!(form.permitted_roles().any(|it| it == *role), "{}: {role}", form.command);
        }
    }
    let roles = |command| ROLES.into_iter().filter(move |role| find(command, role).is_some());
    assert!(roles("lock withdraw").eq([FIRM, OFFICER]));
    assert!(roles("auction announce").eq([PROVINCE, EXCHANGE]));
}

#[test]
fn a_firm_never_has_to_name_its_own_account_on_the_command_line() {
    let mut checked = 0;
    for form in all().filter(|form| form.is_for(FIRM)) {
        for field in fields::of(form, FIRM).expect(form.command) {
            if field.input.own_for == Some(FIRM) {
                assert!(
                    !field.argument.is_required_set(),
                    "{} --{}",
                    form.command,
                    field.input.flag
                );
                checked += 1;
            }
        }
    }
    assert!(checked > 30, "{checked} flags");
}

#[test]
fn only_a_bank_gets_the_forms_that_book_or_confirm_its_money() {
    for command in
        ["bank import", "cash deposit", "cash suspense deposit", "cash reserve fund", "cash report"]
    {
        let roles: Vec<_> =
            ROLES.into_iter().filter(|role| find(command, role).is_some()).collect();
        assert_eq!(roles, [BANK], "{command}");
    }
}
