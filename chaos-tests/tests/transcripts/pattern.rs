//! Turns an outcome into a pattern that every correct run matches, and compares outcomes with it.

use serde_json::{Map, Value, json};

use crate::transcript::Outcome;

/// Matches every value.
const ANY: &str = "<any>";
/// The only key of an object that stands for an array. Its value is the first element's pattern.
const FIRST: &str = "<first>";

/// Keys whose values depend on timing, on the leader or on chance.
const VARYING_KEYS: [&str; 18] = [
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
const SENTENCE_KEYS: [&str; 15] = [
    "alarms", "does", "effects", "finding", "found", "hint", "meaning", "message", "moved",
    "notice", "remedy", "to_audit", "verdict", "warning", "where",
];
/// Keys that vary even when the data is stored: they describe the command's own run.
const RUN_KEYS: [&str; 2] = ["restored_state_digest", "took_ms"];

/// Keys whose value is the number of an event.
const EVENT_NUMBER_KEYS: [&str; 4] = ["event", "event_count", "restriction_id", "through_event"];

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

/// Adapts a pattern to a new cluster that activated `count` more versions of the rules than the
/// recorded cluster. Each activation is one proposal and three events directly after the genesis,
/// so every later proposal and event has a higher number.
pub(crate) fn after_more_activations(command: &str, pattern: &Outcome, count: u64) -> Outcome {
    let mut pattern = pattern.clone();
    for output in pattern.output.iter_mut().filter(|_| count > 0) {
        renumber(output, count);
        // The content of a lifting names its restriction by the number of an event.
        let is_lifting =
            command.contains("account lift") || output["command"] == "restriction lifting";
        if let Some(hash) = output.get_mut("content_sha256").filter(|_| is_lifting) {
            *hash = json!("<string>");
        }
    }
    pattern
}

fn renumber(value: &mut Value, count: u64) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| renumber(item, count)),
        Value::String(command) => {
            let number = command.split(' ').skip_while(|word| *word != "--proposal").nth(1);
            if let Some(Ok(number)) = number.map(str::parse::<u64>) {
                let [old, new] = [number, number + count].map(|it| format!("--proposal {it}"));
                *command = command.replace(&old, &new);
            }
        }
        Value::Object(fields) => {
            let more_events = match fields.get("kind").and_then(Value::as_str) {
                None => 3 * count,
                Some("proposed" | "cluster_changed" | "approved") => count,
                Some(_) => 0,
            };
            for (key, value) in fields {
                let more = match key.as_str() {
                    "events" => more_events,
                    "proposal_id" => count,
                    key if EVENT_NUMBER_KEYS.contains(&key) => 3 * count,
                    _ => 0,
                };
                match value.as_u64() {
                    Some(number @ 1..) => *value = json!(number + more),
                    _ => renumber(value, count),
                }
            }
        }
        _ => {}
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
fn a_pattern_of_keys_notices_only_a_removed_key() {
    let recorded = outcome(0, json!({"nodes": [{"name": "a", "lag": 1}, {"name": "b", "lag": 0}]}));
    let today = outcome(0, json!({"nodes": [{"name": "c"}]}));
    assert_eq!(changes(&pattern_of(&recorded, Detail::Keys), &today), ["out/nodes/0/lag: removed"]);
}

#[test]
fn more_activations_change_only_event_numbers_and_their_counts() {
    let audit = |events: u64, activations: u64| {
        let kinds = json!([
            {"kind": "cluster_changed", "events": activations},
            {"kind": "deposited", "events": 4},
        ]);
        outcome(0, json!({"events": events, "kinds": kinds, "last": {"event": events}, "days": 5}))
    };
    assert_eq!(
        changes(&after_more_activations("audit", &audit(15, 10), 2), &audit(21, 12)),
        [""; 0]
    );
}
