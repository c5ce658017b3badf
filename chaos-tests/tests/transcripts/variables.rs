//! The values that `{key}` stands for in the steps of a transcript or a scenario.

use std::collections::BTreeMap;

use anyhow::Context as _;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::pledging::DAY_MS;
use registry_ledger::LedgerTime;
use registry_ledger::calendar::{beijing_date, is_weekend};
use serde_json::Value;

/// The latest value of each JSON key, and the addresses of the session.
#[derive(Clone, Default)]
pub(crate) struct Variables {
    values: BTreeMap<String, String>,
    /// The time from which a scenario's dates, such as `{today+3}`, are counted.
    pub(crate) start_time_ms: Option<i64>,
}

impl Variables {
    pub(crate) fn set(&mut self, key: &str, value: &impl ToString) {
        self.values.insert(key.to_owned(), value.to_string());
    }

    /// Stores every scalar under its key. An outer key replaces an inner key of the same name.
    pub(crate) fn remember(&mut self, output: &Value) {
        match output {
            Value::Array(items) => items.iter().for_each(|item| self.remember(item)),
            Value::Object(fields) => {
                fields.values().for_each(|inner| self.remember(inner));
                let scalars =
                    fields.iter().filter(|(_, value)| value.is_string() || value.is_number());
                self.values.extend(scalars.map(|(key, value)| (key.clone(), plain(value))));
                if let (Some(id), Some(hash)) =
                    (fields.get("proposal_id"), fields.get("content_sha256"))
                {
                    self.set("proposal", &format!("--proposal {id} --sha256 {}", plain(hash)));
                }
            }
            _ => {}
        }
    }

    pub(crate) fn expand(&self, text: &str) -> anyhow::Result<String> {
        let (mut expanded, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once('{') {
            expanded += before;
            if let Some(after) = after.strip_prefix('{') {
                expanded.push('{');
                rest = after;
            } else {
                let (key, after) = after.split_once('}').context("an unclosed brace")?;
                expanded += &self.get(key).with_context(|| format!("no output had {key}"))?;
                rest = after;
            }
        }
        Ok(expanded + rest)
    }

    fn get(&self, key: &str) -> Option<String> {
        if let Some(value) = self.values.get(key) {
            return Some(value.clone());
        }
        let (name, number) = key.split_at(key.find(['+', '-'])?);
        let (number, start_ms) = (number.parse::<i64>().ok()?, self.start_time_ms?);
        let date = |days: i64| beijing_date(LedgerTime(start_ms + days * DAY_MS));
        match name {
            "uscc" => Some(credit_code(number.unsigned_abs())),
            "today" => Some(date(number)?.to_string()),
            "weekday" => {
                let skipped = usize::try_from(number.abs() - 1).ok()?;
                let dates = (1..).map_while(|days| date(days * number.signum()));
                Some(dates.filter(|date| !is_weekend(*date)).nth(skipped)?.to_string())
            }
            _ => None,
        }
    }
}

/// Returns a value as it is typed on a command line: a string has no quotes.
pub(crate) fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
