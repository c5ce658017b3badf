//! One answer: values, lists, and where and when it holds.

use serde_json::Value;

use super::next::{self, Next};
use super::record::Record;
use crate::exit::Alarm;

/// One answer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Page {
    pub(super) sections: Vec<Section>,
    pub(super) headline: Option<String>,
    pub(super) alarms: Vec<Alarm>,
    /// What people get instead of tables.
    pub(super) verbatim: Option<String>,
    pub(super) notice: Option<&'static str>,
}

#[derive(Clone, Debug)]
pub(super) enum Section {
    One(Record),
    Many(Many),
    /// For people only.
    Note(String),
    Stamp(Record),
}

/// A list.
#[derive(Clone, Debug)]
pub(super) struct Many {
    pub(super) name: &'static str,
    pub(super) records: Vec<Record>,
    /// Its columns where they are known without a record.
    pub(super) columns: Record,
    /// People read the texts of its records, and no table.
    pub(super) is_told: bool,
}

impl Page {
    /// Values at the top of the object.
    pub(crate) fn one(mut self, record: Record) -> Self {
        self.sections.push(Section::One(record));
        self
    }

    /// A list under its name.
    pub(crate) fn many(self, name: &'static str, records: Vec<Record>) -> Self {
        self.with_list(Many { name, records, columns: Record::default(), is_told: false })
    }

    /// A list under its name, which people read as sentences: the texts of its records.
    pub(crate) fn told(self, name: &'static str, records: Vec<Record>) -> Self {
        self.with_list(Many { name, records, columns: Record::default(), is_told: true })
    }

    /// A sentence for people, which programs find in other fields.
    pub(crate) fn note(mut self, text: String) -> Self {
        self.sections.push(Section::Note(text));
        self
    }

    /// A sentence for people, which programs find under the key `warning`.
    pub(crate) fn with_warning(self, text: String) -> Self {
        self.one(Record::default().with_detail("warning", text.as_str())).note(text)
    }

    /// What nobody may get the answer without, in whichever format; it stands before the stamp.
    pub(crate) fn with_notice(mut self, notice: &'static str) -> Self {
        if self.notice.replace(notice).is_none() {
            let stamp = self.sections.iter().position(|of| matches!(of, Section::Stamp(_)));
            let place = stamp.unwrap_or(self.sections.len());
            self.sections.insert(place, Section::Note(notice.to_owned()));
        }
        self
    }

    /// A list of messages: it has its columns even if it is empty.
    pub(crate) fn list<M: Default>(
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

    /// Where and when the answer holds.
    pub(crate) fn stamp(mut self, record: Record) -> Self {
        self.sections.push(Section::Stamp(record));
        self
    }

    /// A text as it stands, such as a script: people get it alone, programs under its name.
    pub(crate) fn verbatim(mut self, name: &'static str, text: String) -> Self {
        self.verbatim = Some(text.clone());
        self.one(Record::default().with_detail(name, text))
    }

    /// The verdict: a table's first line.
    pub(crate) fn with_headline(mut self, headline: String) -> Self {
        self.headline = Some(headline);
        self
    }

    /// Something that needs a person: printed, and the exit code says so.
    pub(crate) fn with_alarm(mut self, alarm: Alarm) -> Self {
        self.alarms.push(alarm);
        self
    }

    /// All alarms as one.
    pub(crate) fn alarm(&self) -> Option<Alarm> {
        let first = self.alarms.first()?.clone();
        let texts: Vec<&str> = self.alarms.iter().map(|alarm| alarm.text.as_str()).collect();
        Some(Alarm { text: texts.join("; "), ..first })
    }

    /// Of a command that has printed all it had to say line by line.
    pub(super) fn is_empty(&self) -> bool {
        self.sections.is_empty() && self.headline.is_none() && self.alarms.is_empty()
    }

    /// Whether one node answered from its own state: it may not have heard of everything.
    pub(super) fn is_stale(&self) -> bool {
        let stale = self.stamped().and_then(|stamp| stamp.get("stale"));
        stale.is_some_and(|cell| cell.value == Value::Bool(true))
    }

    fn records(&self) -> impl Iterator<Item = &Record> {
        self.sections.iter().filter_map(|section| match section {
            Section::One(record) => Some(record),
            Section::Many(_) | Section::Note(_) | Section::Stamp(_) => None,
        })
    }

    pub(super) fn stamped(&self) -> Option<&Record> {
        self.sections.iter().find_map(|section| match section {
            Section::Stamp(record) => Some(record),
            Section::One(_) | Section::Many(_) | Section::Note(_) => None,
        })
    }

    /// Of a list that comes in pages: where it goes on, if it does.
    pub(super) fn next(&self) -> Option<Option<Next>> {
        let mut cells = self.records().flat_map(|record| &record.shown);
        cells.find(|cell| next::is_about_pages(cell)).map(Next::of)
    }
}
