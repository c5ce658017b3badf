//! A command's result, which consists of single values, lists, and the response's metadata (the
//! stamp: log position and freshness).

use registry_support::errors::Alarm;
use serde_json::Value;

use super::next::{self, Next};
use super::record::Record;

/// A command's result, independent of the output format.
#[derive(Clone, Debug, Default)]
pub struct Page {
    pub sections: Vec<Section>,
    pub headline: Option<String>,
    pub alarms: Vec<Alarm>,
    /// Text that is printed instead of tables.
    pub verbatim: Option<String>,
    pub notice: Option<&'static str>,
    /// A sentence which says that the caller's rights limit the result.
    pub(super) scope_note: Option<&'static str>,
    /// The page that table output prints instead of this page.
    pub readable: Option<Box<Page>>,
    /// Warnings about the command's input files, for JSON. People read them on standard error.
    pub(super) input_notes: Vec<String>,
}

#[derive(Clone, Debug)]
pub enum Section {
    One(Record),
    Many(Many),
    /// A sentence that appears only in table output.
    Note(String),
    /// A list under a translated heading, which appears only in table output.
    Headed(String, Vec<Record>),
    Stamp(Record),
}

/// A named list of records.
#[derive(Clone, Debug)]
pub struct Many {
    pub name: &'static str,
    pub records: Vec<Record>,
    /// A sample record that supplies the columns of an empty list.
    pub columns: Record,
    /// Whether table output prints this list as sentences instead of as rows and columns.
    pub is_told: bool,
}

impl Page {
    /// Adds values at the top level of the result.
    pub fn one(mut self, record: Record) -> Self {
        self.sections.push(Section::One(record));
        self
    }

    /// Adds values after the result's first values, and before its notices and its metadata.
    pub fn one_more(mut self, record: Record) -> Self {
        let first = self.sections.iter().position(|it| matches!(it, Section::One(_)));
        self.sections.insert(first.map_or(0, |place| place + 1), Section::One(record));
        self
    }

    /// Adds a named list.
    pub fn many(self, name: &'static str, records: Vec<Record>) -> Self {
        self.with_list(Many { name, records, columns: Record::default(), is_told: false })
    }

    /// Adds a named list. Table output prints each record's sentences (see `Record::with_text`)
    /// instead of a table.
    pub fn told(self, name: &'static str, records: Vec<Record>) -> Self {
        self.with_list(Many { name, records, columns: Record::default(), is_told: true })
    }

    /// Adds a sentence for table output only. JSON must carry the same facts in other fields.
    pub fn note(mut self, text: String) -> Self {
        self.sections.push(Section::Note(text));
        self
    }

    /// Adds a list under a heading that is already translated, for table output only.
    pub fn headed(mut self, heading: String, records: Vec<Record>) -> Self {
        self.sections.push(Section::Headed(heading, records));
        self
    }

    /// Sets another arrangement of the same facts for table output. JSON and CSV are unaffected.
    pub fn shown_as(mut self, readable: Self) -> Self {
        self.readable = Some(Box::new(readable));
        self
    }

    /// Adds warnings about input files, which JSON carries under the key `notes`.
    pub fn with_input_notes(mut self, notes: Vec<String>) -> Self {
        self.input_notes.extend(notes);
        self
    }

    /// Adds a sentence that JSON carries under the key `warning`.
    pub fn with_warning(self, text: String) -> Self {
        self.one(Record::default().with_detail("warning", text.as_str())).note(text)
    }

    /// Adds a legal notice that must accompany the result in every output format. It is printed
    /// before the line with the response's log position.
    pub fn with_notice(mut self, notice: &'static str) -> Self {
        if self.notice.replace(notice).is_none() {
            self.insert_before_stamp(notice);
        }
        self
    }

    /// Says that the caller's rights limit the result. JSON carries the sentence under the key
    /// `scope_note`, and CSV is unaffected.
    pub fn with_scope_note(mut self, note: &'static str) -> Self {
        self.scope_note = Some(note);
        self.insert_before_stamp(note);
        if let Some(readable) = &mut self.readable {
            readable.insert_before_stamp(note);
        }
        self
    }

    fn insert_before_stamp(&mut self, note: &str) {
        let stamp = self.sections.iter().position(|of| matches!(of, Section::Stamp(_)));
        let place = stamp.unwrap_or(self.sections.len());
        self.sections.insert(place, Section::Note(note.to_owned()));
    }

    /// Adds a list of protobuf messages. The list has its columns even if it is empty.
    pub fn list<M: Default>(
        self,
        name: &'static str,
        messages: &[M],
        view: impl Fn(&M) -> Record,
    ) -> Self {
        let records = messages.iter().map(&view).collect();
        let columns = view(&M::default());
        self.with_list(Many { name, records, columns, is_told: false })
    }

    fn with_list(mut self, list: Many) -> Self {
        self.sections.push(Section::Many(list));
        self
    }

    /// Adds the response's metadata (its stamp): the log position that the result reflects, and how
    /// fresh it is.
    pub fn stamp(mut self, record: Record) -> Self {
        self.sections.push(Section::Stamp(record));
        self
    }

    /// Sets a text, such as a shell script, that is printed unchanged instead of tables. In JSON
    /// output, the text is under the key `name`.
    pub fn verbatim(mut self, name: &'static str, text: String) -> Self {
        self.verbatim = Some(text.clone());
        self.one(Record::default().with_detail(name, text))
    }

    /// Sets the headline, a one-line summary that table output prints first.
    pub fn with_headline(mut self, headline: String) -> Self {
        self.headline = Some(headline);
        self
    }

    /// Adds an alarm, which is printed and determines the exit code.
    pub fn with_alarm(mut self, alarm: Alarm) -> Self {
        self.alarms.push(alarm);
        self
    }

    /// Returns all alarms combined into one.
    pub fn alarm(&self) -> Option<Alarm> {
        let first = self.alarms.first()?.clone();
        let texts: Vec<&str> = self.alarms.iter().map(|alarm| alarm.text.as_str()).collect();
        Some(Alarm { text: texts.join("; "), ..first })
    }

    /// Returns whether the top level of the result has a value with this key.
    pub fn has_value(&self, key: &str) -> bool {
        self.records().any(|record| record.get(key).is_some())
    }

    /// Returns the number that the top level of the result has under this key.
    pub fn number(&self, key: &str) -> Option<u64> {
        self.records().find_map(|record| record.value(key)?.as_u64())
    }

    /// Returns whether there is nothing to print, as after a command that streamed its output.
    pub fn is_empty(&self) -> bool {
        self.sections.is_empty() && self.headline.is_none() && self.alarms.is_empty()
    }

    /// Returns whether the result comes from one node's local state, which may be out of date.
    pub(super) fn is_stale(&self) -> bool {
        let stale = self.stamped().and_then(|stamp| stamp.get("stale"));
        stale.is_some_and(|cell| cell.value == Value::Bool(true))
    }

    fn records(&self) -> impl Iterator<Item = &Record> {
        self.sections.iter().filter_map(|section| match section {
            Section::One(record) => Some(record),
            Section::Many(_) | Section::Note(_) | Section::Headed(..) | Section::Stamp(_) => None,
        })
    }

    pub(super) fn stamped(&self) -> Option<&Record> {
        self.sections.iter().find_map(|section| match section {
            Section::Stamp(record) => Some(record),
            Section::One(_) | Section::Many(_) | Section::Note(_) | Section::Headed(..) => None,
        })
    }

    /// Returns the next page of a paginated list. The outer `None` means that the result is not
    /// paginated, and the inner `None` that this is the last page.
    pub fn next(&self) -> Option<Option<Next>> {
        let mut cells = self.records().flat_map(|record| &record.shown);
        cells.find(|cell| next::is_about_pages(cell)).map(Next::of)
    }
}
