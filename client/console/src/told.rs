//! Prepares a JSON result for display: translates its sentences, and escapes invisible and
//! bidirectional characters.

use registry_command_context::advice::AdviceContext;
use registry_command_context::exit;
use registry_command_context::task::Task;
use registry_presentation::language::say;
use registry_presentation::output;
use registry_presentation::words::with_readable_times;
use serde_json::{Value, json};

use crate::{Site, advice};

/// The JSON keys whose values the console translates, because they are sentences from registryctl
/// or a node. Values under other keys may be user input, and are not translated.
const SENTENCES: [&str; 15] = [
    "verdict",
    "told",
    "alarm",
    "alarms",
    "one_city",
    "does",
    "hint",
    "purpose",
    "what",
    "details",
    "loan_notes",
    "failures",
    "meaning",
    "scope_note",
    "price_warnings",
];

pub(super) fn for_people(mut answer: Value) -> Value {
    tell(&mut answer, &SENTENCES, false);
    answer
}

/// Names forms and pages instead of commands in a view's advice, if the console has forms. No value
/// that a user wrote is changed.
pub(super) fn with_forms(mut answer: Value, site: &Site) -> Value {
    if site.forms.is_some() {
        reword(&mut answer, None);
    }
    answer
}

fn reword(value: &mut Value, key: Option<&str>) {
    match (value, key) {
        (Value::String(text), Some("hint" | "scope_note")) => {
            *text = advice::remedy(&say(text), None)
        }
        (Value::String(text), Some("alarms" | "price_warnings" | "message" | "shortages"))
            if !text.starts_with(advice::PROGRAM) =>
        {
            *text = advice::without_commands(&say(text), None);
        }
        (Value::String(text), Some("alarm")) => *text = advice::alarm(&say(text)).to_owned(),
        (Value::Array(items), _) => items.iter_mut().for_each(|item| reword(item, key)),
        (Value::Object(fields), Some("shortages")) => {
            fields.get_mut("told").into_iter().for_each(|told| reword(told, key));
        }
        (Value::Object(fields), None | Some("error" | "node_alarms" | "missing_precautions")) => {
            fields.iter_mut().for_each(|(key, value)| reword(value, Some(key)));
        }
        _ => {}
    }
}

/// Escapes the invisible characters of a result that programs also read, and rewords nothing.
pub(super) fn for_programs(mut answer: Value) -> Value {
    tell(&mut answer, &[], false);
    answer
}

/// Converts an error to a JSON result that includes its remedy. The caller sends it with HTTP
/// status 200, because a rejection by the registry is not a failure of the console.
pub(super) fn fault(error: &anyhow::Error, site: &Site) -> Value {
    let asked = AdviceContext { task: Task::Read, role: site.holder.role.clone() };
    let mut told = exit::as_json(error, &asked);
    told["message"] = with_readable_times(&exit::message(error)).into();
    // A wall display must not reveal node addresses or file names.
    if site.menu.is_wall {
        told = ["reason", "hint", "exit_code"]
            .into_iter()
            .map(|key| (key, told[key].take()))
            .collect();
    }
    with_forms(json!({ "error": told }), site)
}

/// Adds `as_of_ms` to a response's metadata: the latest time at which the response was certainly up
/// to date.
///
/// The ledger's own time cannot serve this purpose, because it does not advance while nothing is
/// booked.
pub(super) fn date(stamp: &mut Value, asked_at_ms: i64) {
    stamp["as_of_ms"] = match stamp["stale_ms"].as_i64() {
        None => asked_at_ms.into(),
        Some(..0) => stamp["ledger_time_ms"].clone(),
        Some(age_ms) => asked_at_ms.saturating_sub(age_ms).into(),
    };
}

fn tell(value: &mut Value, sentence_keys: &[&str], is_sentence: bool) {
    match value {
        Value::String(text) if is_sentence => *text = output::visible_lines(&say(text)),
        Value::String(text) => *text = output::visible_lines(text),
        Value::Array(items) => {
            items.iter_mut().for_each(|item| tell(item, sentence_keys, is_sentence))
        }
        Value::Object(fields) => {
            for (key, value) in fields {
                tell(value, sentence_keys, sentence_keys.contains(&key.as_str()));
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use registry_presentation::language::{self, Language};

    use super::*;

    #[test]
    fn an_answer_holds_when_it_was_asked_for_less_its_age() {
        for (stale_ms, as_of_ms) in [(None, 900), (Some(200), 700), (Some(-1), 50)] {
            let mut stamp = json!({ "ledger_time_ms": 50, "stale_ms": stale_ms });
            date(&mut stamp, 900);
            assert_eq!(stamp["as_of_ms"], as_of_ms);
        }
    }

    #[test]
    fn pages_get_plain_english_and_programs_get_the_frozen_sentence() {
        let frozen = "lock 2 holds nothing any more";
        let answer = json!({ "what": frozen, "name": frozen });
        let shown = json!({ "what": "lock 2 has no allowances left", "name": frozen });
        assert_eq!(for_people(answer.clone()), shown);
        assert_eq!(for_programs(answer.clone()), answer);
    }

    #[test]
    fn only_the_programs_own_sentences_are_translated_and_nothing_is_hidden() {
        let answer = json!({ "verdict": "NO LEADER", "rows": [{ "name": "NO LEADER\u{202e}01" }] });
        let told = language::reading(Language::Zh, || for_people(answer));
        assert_eq!(told["verdict"], "没有主节点（NO LEADER）");
        assert_eq!(told["rows"][0]["name"], "NO LEADER\\u{202e}01");
    }
}
