//! Runs the read-only commands from which a form takes its choices, its known values and the
//! context of its review.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use registry_client::proto::{ComplianceDocumentKind, GetComplianceDocumentRequest};
use registry_client::{ClientError, Holder};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::exit::client_error;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_support::errors::Usage;
use registry_support::text::plain;
use serde::Serialize;
use serde_json::Value;

use super::catalogue::Lookup;
use super::wording;
use crate::parser;

/// The most pages of a list that a lookup reads.
const MAX_PAGES: usize = 20;

/// The argument of each field that has one so far, by flag.
pub(super) type Arguments = BTreeMap<&'static str, String>;

/// A value that a field can have.
#[derive(Clone, Serialize)]
pub(super) struct Choice {
    pub value: String,
    /// The value with the details that help a person to recognise it.
    pub label: String,
    /// The value as a sentence names it.
    #[serde(skip)]
    pub name: String,
}

/// Runs each command at most once, so that all parts of a review describe the same state.
pub(super) struct Lookups<'a> {
    global: &'a Global,
    results: BTreeMap<Vec<String>, Page>,
}

/// Builds a command line from a template. Returns `None` if a field that it names is still empty.
/// The template is split before it is filled, so a value stays within its word.
pub(super) fn line(template: &str, arguments: &Arguments) -> Option<Vec<String>> {
    let word = |word| wording::filled(word, |flag| arguments.get(flag).cloned());
    template.split(' ').map(word).collect()
}

impl<'a> Lookups<'a> {
    pub(super) fn new(global: &'a Global) -> Self {
        Self { global, results: BTreeMap::new() }
    }

    pub(super) async fn run(&mut self, line: Vec<String>) -> Result<Page> {
        if let Some(page) = self.results.get(&line) {
            return Ok(page.clone());
        }
        let command = parser::parse(&line).map_err(|error| Usage(parser::cause(&error)))?;
        let page = Box::pin(command.run(self.global)).await?;
        self.results.insert(line, page.clone());
        Ok(page)
    }

    /// Returns a lookup's rows, and whether they are all that exist.
    pub(super) async fn choices(
        &mut self,
        lookup: &Lookup,
        arguments: &Arguments,
    ) -> Result<(Vec<Choice>, bool)> {
        let Some(line) = line(lookup.command, arguments) else { return Ok((Vec::new(), true)) };
        let (mut rows, mut next) = (Vec::new(), None);
        for _ in 0..MAX_PAGES {
            let page = self.run(line.iter().cloned().chain(next).collect()).await?;
            rows.extend(page.rows(lookup.list));
            // Only a list of days continues with `--before`, and a form needs only the latest days.
            next = page.next_flag().filter(|flag| flag.starts_with("--after"));
            if next.is_none() {
                break;
            }
        }
        let named = match lookup.names {
            Some(names) => Box::pin(self.choices(names, arguments)).await?.0,
            None => Vec::new(),
        };
        let is_wanted = |row: &Record| {
            if lookup.account_in.is_some_and(|key| arguments.get("account") != Some(&raw(row, key)))
            {
                return false;
            }
            let Some((key, patterns)) = lookup.only else { return true };
            let found = raw(row, key);
            let fill =
                |pattern: &&str| wording::filled(pattern, |flag| arguments.get(flag).cloned());
            patterns.iter().filter_map(fill).any(|pattern| match pattern.strip_suffix('*') {
                Some(start) => found.starts_with(start),
                None => found == pattern,
            })
        };
        let rows = rows.into_iter().filter(is_wanted);
        let choices =
            rows.map(|row| choice(&row, lookup, &named)).filter(|choice| !choice.value.is_empty());
        Ok((choices.collect(), next.is_none()))
    }

    /// Resolves an account's number, credit code or name. The holder's name is omitted if the caller
    /// may not read it.
    pub(super) async fn account(&mut self, typed: &str, caller: &Holder) -> Result<Choice> {
        let account: AccountArg = typed.parse().map_err(|error| Usage(format!("{error}")))?;
        let value = account.number(self.global).await?.to_string();
        let find = ["account", "find", "--", &account.to_string()].map(str::to_owned);
        let rows = match self.run(find.to_vec()).await {
            Ok(page) => page.rows("accounts"),
            Err(error) if is_denied(&error) => Vec::new(),
            Err(error) => return Err(error),
        };
        let found = rows.iter().find(|row| raw(row, "account_id") == value);
        let name = match found {
            None if caller.role == "province" => self.name_in_notice(&value, caller).await,
            found => found.map(|row| row.words("name")),
        };
        let label = wording::account(&value, name);
        Ok(Choice { value, name: label.clone(), label })
    }

    /// Reads a firm's name from its compliance notice, because a province may not read accounts.
    /// Only a firm with recorded emissions has a notice.
    async fn name_in_notice(&mut self, account: &str, province: &Holder) -> Option<String> {
        let line = ["compliance", "emissions", &format!("--account={account}")].map(str::to_owned);
        let emissions = self.run(line.to_vec()).await.ok()?.rows("emissions");
        let request = GetComplianceDocumentRequest {
            account_id: account.parse().ok()?,
            year: raw(emissions.last()?, "year").parse().ok()?,
            province: province.number().parse().ok()?,
            kind: ComplianceDocumentKind::Notice.into(),
        };
        let notice = self.global.reads().ok()?.get_compliance_document(request).await.ok()?;
        Some(plain(&notice.statement?.holder))
    }

    /// Saves the policy that is in force. Returns false if the registry has none.
    pub(super) async fn save_policy(&mut self, file: &Path) -> Result<bool> {
        let mut line = ["journal", "policy", "show"].map(str::to_owned).to_vec();
        if self.run(line.clone()).await?.rows("policies").is_empty() {
            return Ok(false);
        }
        line.push(format!("--out={}", file.display()));
        self.run(line).await.map(|_| true)
    }
}

pub(super) fn is_denied(error: &anyhow::Error) -> bool {
    matches!(client_error(error), Some(ClientError::Denied { .. }))
}

/// Returns a column's value as JSON output has it.
fn raw(row: &Record, key: &str) -> String {
    match row.value(key) {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
    }
}

fn choice(row: &Record, lookup: &Lookup, named: &[Choice]) -> Choice {
    let value = raw(row, lookup.key);
    let name = match row.words(lookup.name) {
        name if name.is_empty() => {
            named.iter().find(|of| of.value == value).map_or(&value, |of| &of.name).clone()
        }
        name => format!("{name} ({value})"),
    };
    let details = lookup.details.iter().filter_map(|key| row.described(key));
    let label = details.fold(name.clone(), |label, detail| format!("{label} · {detail}"));
    Choice { value, label, name }
}
