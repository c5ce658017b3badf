//! Adapts recorded outcomes to a new cluster that has newer rules than the release.

use serde_json::{Value, json};

use crate::pattern::changes;
use crate::transcript::Outcome;

/// Keys whose value is the number of an event.
const EVENT_NUMBER_KEYS: [&str; 7] = [
    "event",
    "event_count",
    "file_id",
    "measure_id",
    "restriction_id",
    "through_event",
    "undertaking_id",
];
/// Proposals whose content includes the number of an event, so that their hash changes with it. Each
/// entry has the command that proposes, and the proposal's name in later outputs.
const PROPOSALS_THAT_NAME_EVENTS: [(&str, &str); 4] = [
    ("account lift", "restriction lifting"),
    ("cash reverse", "reversal"),
    ("instrument reverse", "reversal"),
    ("year submit", "file approval"),
];

/// Adapts a pattern to a new cluster that activated `count` more versions of the rules than the
/// recorded cluster. Each activation is one proposal and three events directly after the genesis,
/// so every later proposal and event has a higher number.
pub(crate) fn after_more_activations(command: &str, pattern: &Outcome, count: u64) -> Outcome {
    let mut pattern = pattern.clone();
    for output in pattern.output.iter_mut().filter(|_| count > 0) {
        renumber(output, count);
        let names_an_event = PROPOSALS_THAT_NAME_EVENTS
            .iter()
            .any(|(proposing, name)| command.contains(proposing) || output["command"] == *name);
        if let Some(hash) = output.get_mut("content_sha256").filter(|_| names_an_event) {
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
                // The exceptions report counts only the events of one later day.
                None if fields.contains_key("exceptions") => 0,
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

#[test]
fn more_activations_change_only_event_numbers_and_their_counts() {
    let audit = |events: u64, activations: u64| {
        let kinds = json!([
            {"kind": "cluster_changed", "events": activations},
            {"kind": "deposited", "events": 4},
        ]);
        let report =
            json!({"events": events, "kinds": kinds, "last": {"event": events}, "days": 5});
        Outcome { output: vec![report], ..Outcome::default() }
    };
    assert_eq!(
        changes(&after_more_activations("audit", &audit(15, 10), 2), &audit(21, 12)),
        [""; 0]
    );
}
