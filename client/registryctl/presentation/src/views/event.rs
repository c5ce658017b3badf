//! Events of the journal.

use registry_client::hex;
use registry_client::proto::{Event, Posting};
use serde_json::{Map, Value, json};

use super::{event_chinese, message};
use crate::language::{self, Language};
use crate::output::{Record, moment};

/// Returns the record of one event. JSON has its full content and postings, and text output has a
/// summary.
pub fn event(event: &Event) -> Record {
    let (kind, content) = what(event);
    // Omit parties that the caller may not see. The node sends their account number as 0.
    let known = content.iter().filter(|(key, value)| !(key.ends_with("_account") && **value == 0));
    let postings: Vec<Value> = event.postings.iter().map(posting).collect();
    let (summary, movements): (String, Vec<String>) = match language::chosen() {
        Language::En => (
            known.map(|(key, value)| one(key, value)).collect::<Vec<String>>().join(" "),
            postings.iter().map(in_words).collect(),
        ),
        Language::Zh => (
            event_chinese::fields(&event_chinese::content(event)),
            event.postings.iter().map(|of| event_chinese::posting(of, true)).collect(),
        ),
    };
    Record::default()
        .with("event", event.event)
        .with_detail("log_index", event.log_index)
        .with("ledger_time_ms", event.ledger_time_ms)
        .with("actor", event.actor.as_str())
        .with_field_name("kind", &kind)
        .with_text(summary)
        .with_text(movements.join("; "))
        .with_detail("content", Value::Object(content))
        .with_detail("postings", postings)
        .with_detail("canonical", hex(&event.canonical))
}

fn one(key: &str, value: &Value) -> String {
    if let Some(moment) = moment(key, value) {
        return format!("{}={moment:?}", key.trim_end_matches("_ms"));
    }
    match value {
        // Quote text that contains spaces or quotation marks, so that a user's text cannot pass for
        // the next key and value.
        Value::String(text) if text.contains(|c: char| c.is_whitespace() || c == '"') => {
            format!("{key}={text:?}")
        }
        Value::String(text) if text.len() == 64 && text.is_ascii() => {
            format!("{key}={}…", &text[..16])
        }
        Value::String(text) => format!("{key}={text}"),
        Value::Array(items) if key == "results" && items.len() <= 10 => {
            let status = |it: &Value| {
                format!("{}:{}", it["trade_number"], it["status"].as_str().unwrap_or_default())
            };
            format!("{key}={}", items.iter().map(status).collect::<Vec<_>>().join(","))
        }
        Value::Array(items) => format!("{key}={}", items.len()),
        other => format!("{key}={other}"),
    }
}

/// Describes one posting briefly, formatting its amount with `amount`.
pub fn posting_line(of: &Posting, amount: impl Fn(&str) -> String) -> String {
    let value = posting(of);
    let get = |key: &str| {
        value.get(key).map(|found| found.as_str().map_or(found.to_string(), str::to_owned))
    };
    let figure = |key: &str| get(key).map(|found| amount(&found));
    match (figure("quantity_tco2e"), figure("amount_yuan")) {
        (Some(tonnes), _) => {
            let (what, part) = (get("instrument"), get("position"));
            format!("{} {} {tonnes} t", what.unwrap_or_default(), part.unwrap_or_default())
        }
        (None, amount) => {
            let (bank, part) = (get("bank_id"), get("part"));
            let amount = amount.unwrap_or_default();
            [bank.unwrap_or_default(), part.unwrap_or_default(), amount, "yuan".into()].join(" ")
        }
    }
}

fn in_words(posting: &Value) -> String {
    let Value::Object(fields) = posting else { return String::new() };
    fields.iter().map(|(key, value)| one(key, value)).collect::<Vec<String>>().join(" ")
}

/// Returns one posting as JSON.
pub fn posting(posting: &Posting) -> Value {
    match message::alternative(posting, "line") {
        Some((_, fields)) => Map::from_iter(fields).into(),
        None => json!({ "unknown": true }),
    }
}

/// Returns the wire name of the event's kind, and its fields.
pub fn what(event: &Event) -> (String, Map<String, Value>) {
    let unknown = || ("unknown".to_owned(), Vec::new());
    // Copy only the `what` field, to avoid converting the postings and the canonical bytes.
    let event = Event { what: event.what.clone(), ..Event::default() };
    let (kind, fields) = message::alternative(&event, "what").unwrap_or_else(unknown);
    (kind, Map::from_iter(fields))
}

#[cfg(test)]
mod tests {
    use registry_audit::kind_name;

    use super::*;

    #[test]
    fn what_others_wrote_does_not_look_like_the_next_value() {
        let told = |key: &str, value: &str| one(key, &Value::from(value));
        assert_eq!(told("name", "Firm"), "name=Firm");
        assert_eq!(told("name", "Firm\u{3000}account_id=7"), "name=\"Firm\\u{3000}account_id=7\"");
        let name = format!("{}a", "浙".repeat(21));
        assert_eq!(told("name", &name), format!("name={name}"), "64 bytes, but not a hash");
        let at = one("expires_at_ms", &Value::from(1_639_618_200_000_i64));
        assert_eq!(at, "expires_at=\"2021-12-16 09:30:00\"");
        let results = json!([{"trade_number": 5, "status": "FAILED"}]);
        assert_eq!(one("results", &results), "results=5:FAILED");
    }

    #[test]
    fn the_audit_names_kinds_as_events_do() {
        let events = include_str!("../../../../../proto/registry/v1/event.proto");
        for kind in registry_audit::EventKind::NAMES {
            let name = format!(" {} = ", kind_name(kind));
            assert!(events.contains(&name), "{name} is the audit's only");
        }
    }
}
