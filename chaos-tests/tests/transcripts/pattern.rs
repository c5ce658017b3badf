//! Turns an outcome into a pattern that every correct run matches, and compares outcomes with it.

use serde_json::{Map, Value, json};

use crate::transcript::Outcome;

/// Matches every value.
const ANY: &str = "<any>";
/// The only key of an object that stands for an array. Its value is the first element's pattern.
const FIRST: &str = "<first>";

/// Keys whose values depend on timing, on the leader or on chance.
const VARYING_KEYS: [&str; 20] = [
    "arg_deadline",
    "beijing_time",
    "canonical",
    "checkpoint",
    "digest",
    "elapsed_s",
    "file_sha256",
    "public_key",
    "request_id",
    "request_ids",
    "root",
    "root_sha256",
    "run",
    "salt",
    "seconds",
    "serial",
    "served_by_node",
    "state_digest",
    "stream_resumptions",
    "term",
];
const VARYING_SUFFIXES: [&str; 2] = ["_ms", "log_index"];
/// Durations that the caller has chosen. They do not vary, although their keys end with `_ms`.
const CHOSEN_DURATIONS: [&str; 2] = ["cure_period_ms", "grace_ms"];
/// Keys of sentences for people, which may be reworded. `moved` only describes `postings`.
const SENTENCE_KEYS: [&str; 19] = [
    "alarms",
    "description",
    "does",
    "effects",
    "explanation",
    "finding",
    "found",
    "hint",
    "kind_title",
    "meaning",
    "message",
    "moved",
    "notes",
    "notice",
    "remedy",
    "to_audit",
    "verdict",
    "warning",
    "where",
];
/// Keys that vary even when the data is stored: they describe the command's own run.
const RUN_KEYS: [&str; 3] = ["generated_at_ms", "restored_state_digest", "took_ms"];

/// Keys that hold the number of a proposal, a parameter's row or an event, or a count of events.
/// `arg_outcome` is a sentence that contains a log index.
const SERIAL_KEYS: [&str; 15] = [
    "after_event",
    "arg_event",
    "arg_outcome",
    "arg_proposal",
    "event",
    "event_count",
    "events",
    "events_audited_before",
    "file_id",
    "measure_id",
    "parameter_id",
    "proposal_id",
    "restriction_id",
    "through_event",
    "undertaking_id",
];

/// How much of a command's output is recorded.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    /// Also times and hashes, which do not vary when they are read from stored data.
    Stored,
    /// The keys and all values that do not vary between runs.
    Values,
    /// Only the keys, for reports about processes, files and time.
    Keys,
}

pub(crate) fn pattern_of(outcome: &Outcome, detail: Detail) -> Outcome {
    let output = outcome.output.iter().map(|value| match detail {
        Detail::Stored | Detail::Values => masked(value, detail),
        Detail::Keys => keys_of(value),
    });
    let error = outcome.error.as_ref().map(|error| masked(error, Detail::Values));
    Outcome { exit_code: outcome.exit_code, output: output.collect(), error }
}

fn masked(value: &Value, detail: Detail) -> Value {
    let field = |(key, value): (&String, &Value)| {
        let detail = if key == "stamp" { Detail::Values } else { detail };
        let varies = VARYING_KEYS.contains(&key.as_str())
            || VARYING_SUFFIXES.iter().any(|suffix| key.ends_with(suffix))
                && !CHOSEN_DURATIONS.contains(&key.as_str());
        let is_masked = SENTENCE_KEYS.contains(&key.as_str())
            || RUN_KEYS.contains(&key.as_str())
            || varies && detail != Detail::Stored;
        (key.clone(), if is_masked { json!(type_name(value)) } else { masked(value, detail) })
    };
    match value {
        Value::Object(fields) => fields.iter().map(field).collect::<Map<_, _>>().into(),
        Value::Array(items) => items.iter().map(|item| masked(item, detail)).collect(),
        Value::String(text) if text.contains("127.0.0.1:") => json!(type_name(value)),
        other => other.clone(),
    }
}

/// Makes a pattern match any serial numbers. A new registry activates every version of the rules
/// with a proposal, so each new version shifts these numbers, and the hash of every proposal that
/// names one.
pub(crate) fn mask_serial_numbers(pattern: &mut Value) {
    match pattern {
        Value::Array(items) => items.iter_mut().for_each(mask_serial_numbers),
        Value::Object(fields) => {
            for (key, value) in fields {
                let is_serial =
                    SERIAL_KEYS.contains(&key.as_str()) && (value.is_number() || value.is_string());
                let is_masked = value.as_str().is_some_and(|text| text.starts_with('<'));
                if (is_serial || key == "content_sha256") && !is_masked {
                    *value = json!(type_name(value));
                }
                mask_serial_numbers(value);
            }
        }
        _ => {}
    }
}

fn keys_of(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| (key.clone(), keys_of(value)));
            fields.collect::<Map<_, _>>().into()
        }
        Value::Array(items) => json!({ FIRST: items.first().map_or(json!(ANY), keys_of) }),
        _ => json!(ANY),
    }
}

fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "<null>",
        Value::Bool(_) => "<boolean>",
        Value::Number(_) => "<number>",
        Value::String(_) => "<string>",
        Value::Array(_) => "<array>",
        Value::Object(_) => "<object>",
    }
}

/// Lists what a caller of the release would find changed. An additional key is not a change.
pub(crate) fn changes(pattern: &Outcome, actual: &Outcome) -> Vec<String> {
    let mut found = Vec::new();
    if pattern.exit_code != actual.exit_code {
        found.push(format!("exit: {} -> {}", pattern.exit_code, actual.exit_code));
    }
    match (&pattern.output[..], &actual.output[..]) {
        ([pattern], [actual]) => compare("out", pattern, actual, &mut found),
        (pattern, actual) => compare("out", &json!(pattern), &json!(actual), &mut found),
    }
    match (&pattern.error, &actual.error) {
        (Some(pattern), Some(actual)) => compare("err", pattern, actual, &mut found),
        (Some(error), None) => found.push(format!("err: {} -> absent", error["reason"])),
        (None, Some(error)) => found.push(format!("err: absent -> {}", error["reason"])),
        (None, None) => {}
    }
    found
}

fn compare(path: &str, pattern: &Value, actual: &Value, found: &mut Vec<String>) {
    match (pattern, actual) {
        (Value::Object(array), Value::Array(items)) if array.contains_key(FIRST) => {
            if let Some(first) = items.first() {
                compare(&format!("{path}/0"), &array[FIRST], first, found);
            }
        }
        (Value::Object(patterns), Value::Object(fields)) => {
            for (key, pattern) in patterns {
                match fields.get(key) {
                    Some(value) => compare(&format!("{path}/{key}"), pattern, value, found),
                    None => found.push(format!("{path}/{key}: removed")),
                }
            }
        }
        (Value::Array(patterns), Value::Array(items)) => {
            if patterns.len() != items.len() {
                found.push(format!("{path}: {} -> {} elements", patterns.len(), items.len()));
            }
            for (index, (pattern, item)) in patterns.iter().zip(items).enumerate() {
                compare(&format!("{path}/{index}"), pattern, item, found);
            }
        }
        _ if pattern == actual || pattern == ANY || pattern == type_name(actual) => {}
        _ => found.push(format!("{path}: {pattern} -> {actual}")),
    }
}

fn outcome(exit_code: i32, output: Value) -> Outcome {
    Outcome { exit_code, output: vec![output], error: None }
}

#[test]
fn varying_values_and_additional_keys_are_not_changes() {
    let recorded = outcome(0, json!({"state": "OPEN", "stamp": {"log_index": 7}, "hint": "a"}));
    let today =
        outcome(0, json!({"state": "OPEN", "stamp": {"log_index": 9}, "hint": "b", "new": 1}));
    assert_eq!(changes(&pattern_of(&recorded, Detail::Values), &today), [""; 0]);
}

#[test]
fn exit_codes_values_types_keys_and_lengths_are_changes() {
    let recorded = outcome(3, json!({"a": "1", "b": [1, 2], "c": 0, "term": 1}));
    let today = outcome(1, json!({"a": 1, "b": [1], "term": "1"}));
    let expected = [
        "exit: 3 -> 1",
        "out/a: \"1\" -> 1",
        "out/b: 2 -> 1 elements",
        "out/c: removed",
        "out/term: \"<number>\" -> \"1\"",
    ];
    assert_eq!(changes(&pattern_of(&recorded, Detail::Values), &today), expected);
}

#[test]
fn serial_numbers_may_shift_but_other_numbers_may_not() {
    let mut recorded = json!({"events": [{"event": 7, "pledge_id": 1}], "proposal_id": 3});
    mask_serial_numbers(&mut recorded);
    let today = json!({"events": [{"event": 10, "pledge_id": 2}], "proposal_id": 4});
    let expected = ["out/events/0/pledge_id: 1 -> 2"];
    assert_eq!(changes(&outcome(0, recorded), &outcome(0, today)), expected);
}

#[test]
fn a_pattern_of_keys_notices_only_a_removed_key() {
    let recorded = outcome(0, json!({"nodes": [{"name": "a", "lag": 1}, {"name": "b", "lag": 0}]}));
    let today = outcome(0, json!({"nodes": [{"name": "c"}]}));
    assert_eq!(changes(&pattern_of(&recorded, Detail::Keys), &today), ["out/nodes/0/lag: removed"]);
}
