//! Fills a form: combines what the person entered with what the registry knows.

use std::collections::BTreeMap;

use anyhow::{Result, bail};
use registry_client::Holder;
use registry_command_context::account_arg::own_account;
use registry_presentation::language::say;
use registry_support::errors::Usage;
use serde_json::{Value, json};

use super::catalogue::{Lookup, Operation, Source};
use super::fields::{self, Field, Kind};
use super::lookups::{Arguments, Choice, Lookups, is_denied};
use super::{values, wording};

/// The text in each field of a form, by flag.
pub(super) type Entered = BTreeMap<String, String>;

/// A field with its value.
pub(super) struct Filled {
    pub field: Field,
    /// The arguments for the command. A list has several, and an empty field has none.
    pub arguments: Vec<String>,
    /// The value as the review shows it.
    pub label: String,
    /// The value as the sentence about the effect names it.
    pub name: String,
    /// Whether the registry or the caller's certificate determines the value.
    pub is_known: bool,
    /// Why the field has no valid value.
    pub(super) problem: Option<anyhow::Error>,
    /// The values to choose from, and whether they are all that exist.
    choices: Option<(Vec<Choice>, bool)>,
    /// The text that the page puts into a field that the person has not touched.
    suggestion: Option<String>,
}

/// Fills the fields of one form in their order.
pub(super) struct Filler<'a> {
    pub(super) lookups: Lookups<'a>,
    pub arguments: Arguments,
    pub(super) holder: &'a Holder,
    /// Whether untouched fields get suggestions. A review gets none, so that it contains only what
    /// the form showed.
    pub(super) suggests: bool,
}

impl Filler<'_> {
    pub(super) async fn fill(
        &mut self,
        operation: &Operation,
        entered: &Entered,
    ) -> Result<Vec<Filled>> {
        let mut all = Vec::new();
        for field in fields::of(operation, &self.holder.role)? {
            let mut filled = Filled {
                field,
                arguments: Vec::new(),
                label: String::new(),
                name: String::new(),
                is_known: false,
                problem: None,
                choices: None,
                suggestion: None,
            };
            let flag = filled.field.input.flag;
            filled.problem = self.fill_field(operation, &mut filled, entered.get(flag)).await.err();
            self.arguments.extend(filled.arguments.first().map(|first| (flag, first.clone())));
            all.push(filled);
        }
        Ok(all)
    }

    async fn fill_field(
        &mut self,
        operation: &Operation,
        filled: &mut Filled,
        entered: Option<&String>,
    ) -> Result<()> {
        let (input, kind) = (filled.field.input, filled.field.kind);
        let mut text = entered.cloned();
        match input.source {
            _ if filled.field.is_upload() => return Ok(()),
            Source::Known(lookup) => return self.fill_known(filled, &lookup).await,
            // A person who may not read the choices can still type the value.
            Source::Chosen(lookup) => {
                filled.choices = match self.lookups.choices(&lookup, &self.arguments).await {
                    Err(error) if !is_denied(&error) && !self.suggests && text.is_some() => {
                        return Err(error);
                    }
                    found => found.ok(),
                };
            }
            Source::AllOf(lookup) if self.suggests => {
                let (all, _) = self.lookups.choices(&lookup, &self.arguments).await?;
                let all: Vec<&str> = all.iter().map(|choice| choice.value.as_str()).collect();
                filled.suggestion = Some(all.join(",")).filter(|all| !all.is_empty());
            }
            _ => {
                filled.choices =
                    fixed_choices(&filled.field, operation).map(|choices| (choices, true))
            }
        }
        if input.own_for == Some(self.holder.role.as_str()) {
            let account = own_account(self.holder).map(|number| number.to_string());
            (text, filled.is_known) =
                (account.or_else(|| Some(self.holder.number().to_owned())), true);
        } else if self.suggests {
            filled.suggestion = filled.suggestion.take().or_else(|| self.suggestion(filled));
            text = text.or_else(|| filled.suggestion.clone());
        }
        let arguments =
            values::arguments(kind, input.unit, &text.unwrap_or_default()).map_err(Usage)?;
        // Some commands read a quantity of 0 as "everything".
        if input.flag == "quantity" && arguments == ["0"] && !input.allows_zero {
            bail!(Usage("the quantity must be greater than 0".to_owned()));
        }
        let mut choices = filled.choices.iter().flat_map(|(choices, _)| choices);
        let chosen = match &arguments[..] {
            [account] if kind == Kind::Account => {
                Some(self.lookups.account(account, self.holder).await?)
            }
            [value] => choices.find(|choice| choice.value == *value).cloned(),
            _ => None,
        };
        match chosen {
            Some(Choice { value, label, name }) => {
                (filled.arguments, filled.label, filled.name) = (vec![value], label, name);
            }
            // A review must not show a bare number instead of the record's terms.
            None if !arguments.is_empty() && !self.suggests && filled.offers_all_records() => {
                bail!(Usage("this entry is no longer available: choose again".to_owned()));
            }
            None => filled.set(arguments),
        }
        Ok(())
    }

    async fn fill_known(&mut self, filled: &mut Filled, lookup: &Lookup) -> Result<()> {
        filled.is_known = true;
        let (found, _) = self.lookups.choices(lookup, &self.arguments).await?;
        let Some(known) = found.into_iter().next() else {
            bail!(Usage("the registry has no value for this field".to_owned()));
        };
        filled.set(vec![known.value]);
        Ok(())
    }

    /// Suggests the only possible choice, and a second person for a firm that has representatives.
    /// It never suggests an amount, a date or a term of a contract.
    fn suggestion(&self, filled: &Filled) -> Option<String> {
        if filled.field.input.flag == "propose" {
            let is_representative = self.holder.role == "firm" && self.holder.name.contains('-');
            return is_representative.then(|| values::ON.to_owned());
        }
        match &filled.choices {
            Some((choices, true)) if choices.len() == 1 && filled.field.is_required() => {
                Some(choices[0].value.clone())
            }
            _ => None,
        }
    }
}

fn fixed_choices(field: &Field, operation: &Operation) -> Option<Vec<Choice>> {
    let choice = |(value, help): (String, String)| {
        let label = if help.is_empty() {
            value.clone()
        } else {
            crate::advice::remedy(&say(&help), Some(operation))
        };
        Choice { name: value.clone(), value, label }
    };
    let choices: Vec<Choice> = field.fixed_choices().into_iter().map(choice).collect();
    Some(choices).filter(|choices| !choices.is_empty())
}

impl Filled {
    fn set(&mut self, arguments: Vec<String>) {
        let (kind, unit) = (self.field.kind, self.field.input.unit);
        let show = |value: &String| match self.field.input.flag {
            "sectors" => values::sector(value),
            _ => values::shown(kind, unit, value),
        };
        let shown: Vec<String> = arguments.iter().map(show).collect();
        (self.label, self.name, self.arguments) = (shown.join(", "), shown.join(", "), arguments);
    }

    /// Returns whether the field names a record by its number, and offers every record that fits.
    fn offers_all_records(&self) -> bool {
        let is_record =
            matches!(self.field.input.source, Source::Chosen(of) if of.key.ends_with("_id"));
        is_record && matches!(self.choices, Some((_, true)))
    }

    /// Returns whether the field appears in the form and in the review.
    pub(super) fn is_visible(&self) -> bool {
        !self.field.input.label.is_empty()
    }

    /// Describes the field for the page.
    pub(super) fn json(&self) -> Value {
        let input = self.field.input;
        let (choices, are_all) = self.choices.clone().unzip();
        json!({
            "name": input.flag,
            "label": wording::text(input.label),
            "help": wording::text(input.hint),
            "kind": self.field.kind,
            "unit": wording::unit(input.unit),
            "is_required": self.field.is_required(),
            "known": self.is_known.then_some(&self.label),
            "holder": (self.field.kind == Kind::Account).then_some(&self.label),
            "choices": choices,
            "has_all_choices": are_all,
            "suggestion": self.suggestion,
        })
    }
}
