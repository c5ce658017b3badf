//! JSON output.

use registry_support::text;
use serde_json::{Map, Value};

use super::page::{Many, Page, Section};
use super::record::Record;

impl Page {
    /// Returns the page as JSON.
    pub fn json(self) -> Value {
        self.into_json()
    }

    /// Converts the result to JSON for the console. For lists that table output prints as
    /// sentences, each record also includes its sentences, under the key `told`.
    pub fn into_told(mut self) -> Value {
        for section in &mut self.sections {
            if let Section::Many(Many { records, is_told: true, .. }) = section {
                for record in records {
                    record.details.push(("told".into(), record.texts.clone().into()));
                }
            }
        }
        self.into_json()
    }

    pub fn into_json(self) -> Value {
        let mut object = Map::new();
        if let Some(next) = self.next() {
            object.insert("next".to_owned(), next.map(|next| next.argument()).into());
        }
        if let Some(headline) = self.headline {
            object.insert("verdict".to_owned(), headline.into());
        }
        if let Some(note) = self.scope_note {
            object.insert("scope_note".to_owned(), note.into());
        }
        if let Some(notice) = self.notice {
            object.insert("notice".to_owned(), notice.into());
        }
        for section in self.sections {
            match section {
                Section::One(record) => object.extend(record.into_json()),
                Section::Many(Many { name, records, .. }) => {
                    let list = records.into_iter().map(|r| Value::Object(r.into_json())).collect();
                    object.insert(name.to_owned(), Value::Array(list));
                }
                Section::Note(_) | Section::Headed(..) => {}
                Section::Stamp(record) => {
                    object.insert("stamp".to_owned(), Value::Object(record.into_json()));
                }
            }
        }
        for note in self.input_notes.into_iter().map(Value::from) {
            // The command may have listed the note already, together with notes of its own.
            if let Value::Array(notes) = object.entry("notes").or_insert(Value::Array(Vec::new()))
                && !notes.contains(&note)
            {
                notes.push(note);
            }
        }
        if !self.alarms.is_empty() {
            let texts = self.alarms.into_iter().map(|alarm| Value::from(alarm.text)).collect();
            object.insert("alarms".to_owned(), Value::Array(texts));
        }
        Value::Object(object)
    }
}

/// Formats the page as one JSON object.
pub(super) fn text(page: Page) -> String {
    harmless(&format!("{:#}\n", page.into_json()))
}

/// Formats one record of a stream as a line of JSON.
pub(super) fn line(record: Record) -> String {
    harmless(&format!("{}\n", Value::Object(record.into_json())))
}

/// Escapes the invisible and control characters that JSON allows but some terminals interpret. The
/// JSON value is unchanged.
fn harmless(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for letter in json.chars() {
        match letter != '\n' && text::is_invisible(letter) {
            true => {
                let codes = letter
                    .encode_utf16(&mut [0; 2])
                    .iter()
                    .map(|code| format!("\\u{code:04x}"))
                    .collect::<String>();
                text.push_str(&codes);
            }
            false => text.push(letter),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn json_has_no_character_that_a_terminal_obeys() {
        let text = json!({ "name": "a\u{9b}31m\u{202e}b\u{e0001}c\x1b\nd" }).to_string();
        let harmless = harmless(&text);
        assert!(!harmless.contains(text::is_invisible), "{harmless}");
        let read = |text: &str| serde_json::from_str::<Value>(text).expect("JSON");
        assert_eq!(read(&harmless), read(&text));
    }
}
