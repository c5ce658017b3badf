//! Describes events and postings in Chinese, with titles in place of field names and codes.

use registry_client::proto::{Event, Posting};
use serde_json::{Map, Value};

use super::message;
use crate::language::messages::in_result;
use crate::language::say;
use crate::output::{Record, title};

/// Returns the fields of an event, with enum values in the user's language.
pub fn content(event: &Event) -> Map<String, Value> {
    let bare = Event { what: event.what.clone(), ..Event::default() };
    let mut fields = message::translated_alternative(&bare, "what");
    if let Some(Value::String(note)) = fields.get_mut("note") {
        *note = in_result(&event.note_parts, note);
    }
    fields
}

/// Lists fields as `title=value`. Empty fields and hidden accounts are omitted.
pub(super) fn fields(fields: &Map<String, Value>) -> String {
    let described = fields.iter().filter_map(|(key, value)| {
        let text = match value {
            Value::Object(inner) => format!("（{}）", self::fields(inner)),
            Value::Array(items) => format!("{} 项", items.len()),
            // Quote text with spaces, so that a user's text cannot pass for the next field.
            Value::String(text) if text.contains(|c: char| c.is_whitespace() || c == '"') => {
                format!("{text:?}")
            }
            Value::String(text) if text.len() == 64 && text.is_ascii() => {
                format!("{}…", &text[..16])
            }
            // The kind of a cluster change is a code in a text field, not an enum value.
            Value::String(code) if key == "change" => say(code).into_owned(),
            _ => Record::default().with(key.clone(), value.clone()).words(key),
        };
        (!text.is_empty()).then(|| format!("{}={text}", title(key)))
    });
    described.collect::<Vec<String>>().join(" ")
}

/// Describes a posting, such as `CEA-2020 交易可用 -240 吨`. A statement omits the account, because
/// it has only one.
pub fn posting(posting: &Posting, with_account: bool) -> String {
    let mut record = Record::default();
    for (key, value) in message::translated_alternative(posting, "line") {
        record = record.with(key, value);
    }
    let parts = [
        ("account_id", "账户 ", ""),
        ("bank_id", "银行 ", ""),
        ("instrument", "", ""),
        ("position", "", ""),
        ("part", "", ""),
        ("pot", "控制科目 ", ""),
        ("quantity_tco2e", "", " 吨"),
        ("amount_yuan", "", " 元"),
    ];
    let parts = parts.iter().skip(usize::from(!with_account)).filter_map(|(key, before, after)| {
        let text = record.words(key);
        (!text.is_empty()).then(|| format!("{before}{text}{after}"))
    });
    parts.collect::<Vec<String>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::{Language, reading};

    #[test]
    fn a_cluster_change_is_named_in_chinese() {
        let content = Map::from_iter([("change".to_owned(), "RULES_ACTIVATED".into())]);
        let shown = reading(Language::Zh, || fields(&content));
        assert!(shown.ends_with("=启用规则版本"), "{shown}");
    }
}
