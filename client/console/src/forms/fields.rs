//! Derives the fields of a form from the definition of its command.

use std::any::TypeId;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Arg, ArgAction};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::day_arg::DaySelector;
use registry_command_context::duration::Period;
use registry_support::date::Day;
use serde::Serialize;

use super::catalogue::{Input, Operation, Source, Unit};
use crate::parser;

/// The type of a field's value, which selects the control that the page shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    Text,
    /// Several values, separated by commas.
    List,
    Whole,
    /// A number with at most two decimals.
    Decimal,
    Date,
    Duration,
    Account,
    Switch,
    File,
    Files,
}

/// One field of a form.
pub(super) struct Field {
    pub(super) input: &'static Input,
    pub kind: Kind,
    pub(super) argument: Arg,
}

/// Returns the fields of a role's form, in their order.
pub(super) fn of(operation: &Operation, role: &str) -> Result<Vec<Field>> {
    let arguments = parser::arguments(operation.command).unwrap_or_default();
    let field = |input: &'static Input| {
        if matches!(input.source, Source::Filter) {
            return Ok(Field { input, kind: Kind::Account, argument: Arg::new(input.flag) });
        }
        let argument = arguments.iter().find(|argument| name(argument) == input.flag);
        let argument = argument.context(input.flag)?.clone();
        Ok(Field { input, kind: kind(&argument, input.unit), argument })
    };
    operation.inputs_of(role).map(field).collect()
}

/// Returns a flag's name without dashes, or the name of a positional argument.
pub(super) fn name(argument: &Arg) -> &str {
    argument.get_long().unwrap_or(argument.get_id().as_str())
}

fn kind(argument: &Arg, unit: Unit) -> Kind {
    let parsed = argument.get_value_parser().type_id();
    let is_any = |types: &[TypeId]| types.iter().any(|of| parsed == *of);
    let is_repeated = matches!(argument.get_action(), ArgAction::Append);
    match unit {
        _ if !argument.get_action().takes_values() => Kind::Switch,
        _ if is_any(&[TypeId::of::<PathBuf>()]) && is_repeated => Kind::Files,
        _ if is_any(&[TypeId::of::<PathBuf>()]) => Kind::File,
        _ if is_repeated => Kind::List,
        _ if is_any(&[TypeId::of::<Day>(), TypeId::of::<DaySelector>()]) => Kind::Date,
        _ if is_any(&[TypeId::of::<Period>()]) => Kind::Duration,
        _ if is_any(&[TypeId::of::<AccountArg>()]) => Kind::Account,
        Unit::Yuan | Unit::YuanPerTonne | Unit::PerCent => Kind::Decimal,
        _ if is_any(&[TypeId::of::<i64>(), TypeId::of::<u64>(), TypeId::of::<u32>()]) => {
            Kind::Whole
        }
        Unit::None | Unit::Tonnes => Kind::Text,
    }
}

impl Field {
    pub(super) fn is_required(&self) -> bool {
        self.argument.is_required_set() || self.input.is_required
    }

    pub(super) fn is_upload(&self) -> bool {
        matches!(self.kind, Kind::File | Kind::Files)
    }

    /// Returns the values that the command accepts, each with its help text. The list is empty
    /// unless the command accepts only a fixed set of values.
    pub(super) fn fixed_choices(&self) -> Vec<(String, String)> {
        let values = self.argument.get_possible_values().into_iter();
        let values = values.filter(|value| self.kind != Kind::Switch && !value.is_hide_set());
        let help = |value: &clap::builder::PossibleValue| value.get_help().map(ToString::to_string);
        values
            .map(|value| (value.get_name().to_owned(), help(&value).unwrap_or_default()))
            .collect()
    }
}

/// Builds a command line. Each value is passed as `--flag=value` or after `--`, so it cannot be
/// parsed as another flag.
pub(super) fn command_line<'a>(
    operation: &Operation,
    values: impl Iterator<Item = (&'a Field, &'a String)>,
) -> Vec<String> {
    let mut line: Vec<String> = operation.command.split(' ').map(str::to_owned).collect();
    let mut positional = vec!["--".to_owned()];
    for (field, value) in values.filter(|(field, _)| !matches!(field.input.source, Source::Filter))
    {
        match field.argument.get_long() {
            None => positional.push(value.clone()),
            Some(flag) if field.kind == Kind::Switch => line.push(format!("--{flag}")),
            Some(flag) => line.push(format!("--{flag}={value}")),
        }
    }
    line.extend(positional);
    line
}

/// Returns a command line with one more flag, which must precede the positional arguments.
pub(super) fn with_flag(line: &[String], flag: String) -> Vec<String> {
    let mut line = line.to_vec();
    line.insert(line.iter().position(|word| word == "--").unwrap_or(line.len()), flag);
    line
}
