//! The values that `{key}` stands for in the steps of a transcript.

use std::collections::BTreeMap;

use anyhow::Context as _;
use serde_json::Value;

/// The latest value of each JSON key, and the addresses of the session.
#[derive(Default)]
pub(crate) struct Variables(BTreeMap<String, String>);

impl Variables {
    pub(crate) fn set(&mut self, key: &str, value: &impl ToString) {
        self.0.insert(key.to_owned(), value.to_string());
    }

    /// Stores every scalar under its key. An outer key replaces an inner key of the same name.
    pub(crate) fn remember(&mut self, output: &Value) {
        match output {
            Value::Array(items) => items.iter().for_each(|item| self.remember(item)),
            Value::Object(fields) => {
                fields.values().for_each(|inner| self.remember(inner));
                let scalars =
                    fields.iter().filter(|(_, value)| value.is_string() || value.is_number());
                self.0.extend(scalars.map(|(key, value)| (key.clone(), plain(value))));
            }
            _ => {}
        }
    }

    pub(crate) fn expand(&self, text: &str) -> anyhow::Result<String> {
        let mut parts = text.split('{');
        let mut expanded = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (key, rest) = part.split_once('}').context("an unclosed brace")?;
            expanded += self.0.get(key).with_context(|| format!("no output had {key}"))?;
            expanded += rest;
        }
        Ok(expanded)
    }
}

/// Returns a value as it is typed on a command line: a string has no quotes.
pub(crate) fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
