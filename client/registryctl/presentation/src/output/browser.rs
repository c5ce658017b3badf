//! Formats a result for the console's forms. Titles and values are those of the tables, but with
//! per cent instead of basis points, and days instead of milliseconds.

use registry_client::amount::format_fen;
use registry_support::text;
use serde_json::{Value, json};

use super::next::is_about_pages;
use super::page::{Many, Page, Section};
use super::record::{Cell, Record};
use super::words;
use crate::language::{self, Language, say};
use crate::say;

/// The most rows of a list that are shown. It exceeds the size of every proposal, because a checker
/// must see all of a proposal.
const MAX_ROWS: usize = 2_000;
/// Values that mean nothing in a browser: the name of a command, and the path of a stored file.
const INTERNAL: [&str; 2] = ["command", "file"];
/// The unit in a key, and how an English title shows it.
const UNITS: [(&str, &str); 5] =
    [(" tco2e", ", t"), (" yuan", ", CNY"), (" bp", ""), (" ms", ""), (" id", "")];

impl Page {
    /// Returns the records of a list. The empty name selects the result's single values as one
    /// record.
    pub fn rows(&self, list: &str) -> Vec<Record> {
        let mut single = Record::default();
        for section in &self.sections {
            match section {
                Section::Many(many) if many.name == list => return many.records.clone(),
                Section::One(record) if list.is_empty() => single = single.and(record.clone()),
                _ => {}
            }
        }
        Vec::from_iter(list.is_empty().then_some(single))
    }

    /// Returns the flag that selects the next page of a list, such as `--after=17`.
    pub fn next_flag(&self) -> Option<String> {
        Some(self.next()??.argument().replacen(' ', "=", 1))
    }

    /// Converts the result to text in the user's language. `reword` is applied to each sentence, but
    /// not to values.
    pub fn for_browser(&self, reword: &dyn Fn(&str) -> String) -> Value {
        let sentence = |text: &str| reword(&text::plain(&say(text)));
        let single = self.rows("").pop().unwrap_or_default();
        let cells = single
            .shown
            .iter()
            .filter(|cell| !is_about_pages(cell) && !INTERNAL.contains(&&*cell.key));
        let facts: Vec<Vec<_>> = cells
            .map(|cell| [title(&cell.key), seen(cell)].into_iter().chain(party(cell)).collect())
            .filter(|fact: &Vec<_>| !fact[1].is_empty())
            .collect();
        let file_notes = single.value("notes").and_then(Value::as_array).into_iter().flatten();
        let mut warnings: Vec<String> =
            file_notes.filter_map(Value::as_str).map(sentence).collect();
        for note in self.input_notes.iter().map(|note| sentence(note)) {
            if !warnings.contains(&note) {
                warnings.push(note);
            }
        }
        let (mut notes, mut tables) = (Vec::new(), Vec::new());
        for section in &self.sections {
            match section {
                Section::Note(text)
                    if single.value("warning").is_some_and(|warning| warning == text) =>
                {
                    warnings.push(sentence(text))
                }
                Section::Note(text) => notes.push(sentence(text)),
                Section::Many(Many { records, is_told: true, .. }) => {
                    let texts = records.iter().flat_map(|record| &record.texts);
                    notes.extend(
                        texts
                            .filter(|text| !text.starts_with("registryctl "))
                            .map(|text| sentence(text)),
                    );
                }
                Section::Many(many) if !many.records.is_empty() => {
                    tables.push(table(&words::title(many.name), &many.records));
                }
                Section::Headed(title, records) => tables.push(table(&sentence(title), records)),
                Section::Stamp(stamp) => warnings.extend(stamp.get("one_city").map(Cell::seen)),
                Section::Many(_) | Section::One(_) => {}
            }
        }
        let alarms = self.alarms.iter().flat_map(|alarm| [&alarm.text, &alarm.hint]);
        warnings.extend(alarms.filter(|text| !text.is_empty()).map(|text| sentence(text)));
        let is_proposal = single.value("expires_at_ms").is_some()
            && single.value("proposal_id").is_some()
            && single.value("maker").is_none();
        json!({
            "headline": self.headline.as_deref().map(sentence),
            "warnings": warnings,
            "facts": facts,
            "tables": tables,
            "notes": notes,
            "has_alarm": !self.alarms.is_empty(),
            "is_proposal": is_proposal || !self.rows("proposals").is_empty(),
        })
    }
}

impl Record {
    /// Returns a value as JSON output has it.
    pub fn value(&self, key: &str) -> Option<&Value> {
        let detail = || self.details.iter().find(|(of, _)| of == key).map(|(_, value)| value);
        self.get(key).map(|cell| &cell.value).or_else(detail)
    }

    /// Returns the accounts and banks that the record names, such as `account:17` and `bank:102`.
    pub fn parties(&self) -> Vec<String> {
        self.shown.iter().filter_map(party).collect()
    }

    /// Returns a value with its title, or a sentence without one. Returns `None` if it is empty.
    pub fn described(&self, key: &str) -> Option<String> {
        let Some(cell) = self.get(key) else {
            return Some(text::plain(&say(self.value(key)?.as_str()?)));
        };
        let text = Some(seen(cell)).filter(|text| !text.is_empty())?;
        Some(if matches!(key, "state" | "status") {
            text
        } else {
            format!("{} {text}", title(key))
        })
    }
}

/// Returns `account` or `bank` if a key holds the number of such a party.
fn kind_of_party(key: &str) -> Option<&'static str> {
    let last_word = key.trim_end_matches("_id").rsplit('_').next()?;
    ["account", "bank"].into_iter().find(|kind| *kind == last_word)
}

fn party(cell: &Cell) -> Option<String> {
    let number = cell.value.as_u64().filter(|number| *number > 0)?;
    Some(format!("{}:{number}", kind_of_party(&cell.key)?))
}

fn title(key: &str) -> String {
    let title = words::title(key);
    if language::chosen() == Language::Zh {
        return title.replace("（基点）", "").replace("（毫秒）", "");
    }
    let with_unit =
        UNITS.iter().find_map(|(end, unit)| Some(format!("{}{unit}", title.strip_suffix(end)?)));
    with_unit.unwrap_or(title)
}

fn seen(cell: &Cell) -> String {
    match cell.value.as_i64() {
        Some(points) if cell.key.ends_with("_bp") => format_fen(points) + "%",
        Some(0) if cell.key.ends_with("_ms") => String::new(),
        Some(ms) if cell.key.ends_with("_ms") && !words::is_moment(&cell.key) => period(ms),
        _ => cell.seen(),
    }
}

/// Formats a duration in whole days if possible.
pub fn period(ms: i64) -> String {
    const DAY_MS: i64 = 86_400_000;
    match (ms / DAY_MS, ms % DAY_MS) {
        (1, 0) => say("1 day").into_owned(),
        (days @ 2.., 0) => say!("{days} days"),
        _ => words::period(ms),
    }
}

fn table(heading: &str, all: &[Record]) -> Value {
    let records = &all[..all.len().min(MAX_ROWS)];
    let text = |record: &Record, key: &str| record.get(key).map(seen).unwrap_or_default();
    let cells = records.iter().take(1).flat_map(|first| &first.shown);
    let cells: Vec<&Cell> =
        cells.filter(|cell| records.iter().any(|of| !text(of, &cell.key).is_empty())).collect();
    let has_names = cells.iter().any(|cell| cell.key == "name");
    let columns = cells.iter().map(|Cell { key, .. }| {
        let party = kind_of_party(key).filter(|_| !has_names);
        json!({ "title": title(key), "is_figure": words::is_figure(key), "party": party })
    });
    let rows = records
        .iter()
        .map(|record| cells.iter().map(|cell| text(record, &cell.key)).collect::<Value>());
    json!({
        "title": heading,
        "columns": columns.collect::<Value>(),
        "rows": rows.collect::<Value>(),
        "left_out": all.len() - records.len(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_shows_per_cent_and_days_and_the_notes_about_a_file() {
        let record = Record::default()
            .with("loan_to_value_bp", 5_000)
            .with("cure_period_ms", 259_200_000)
            .with("principal_yuan", "15000.00")
            .with_detail("notes", ["only the first sheet was read"].as_slice());
        let shown = Page::default().one(record).for_browser(&str::to_owned);
        let facts = json!([
            ["loan to value", "50.00%"],
            ["cure period", "3 days"],
            ["principal, CNY", "15,000.00"]
        ]);
        assert_eq!(
            (&shown["facts"], &shown["warnings"]),
            (&facts, &json!(["only the first sheet was read"]))
        );
    }
}
