//! Shows the values that a file's rows replace: as a sentence, in a table and in a workbook.

use std::cmp::Reverse;

use registry_client::proto::{ChangeSubject, Installation, RowChange};
use registry_presentation::language::{of_results, say};
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::message::columns;
use registry_presentation::words::grouped;

use super::classes;
use super::review::{Review, ReviewedRow};
use super::workbook::{Tab, number, text};

/// One changed value of a row.
pub(super) struct Change<'a> {
    pub(super) row: &'a ReviewedRow,
    value: &'a RowChange,
}

/// Returns a file's changes, beginning with the most tonnes at stake.
pub(super) fn of(review: &Review) -> Vec<Change<'_>> {
    let all = review
        .rows
        .iter()
        .flat_map(|row| row.review.value_changes.iter().map(move |value| Change { row, value }));
    let mut changes: Vec<_> = all.collect();
    changes.sort_by_key(|it| Reverse(it.value.at_stake_tco2e.unsigned_abs()));
    changes
}

/// Returns the sheet of changes, unless the file replaces no value.
pub(super) fn tab(review: &Review) -> Option<Tab> {
    let keys = [
        "line",
        "name",
        "installation",
        "changed_item",
        "old_value",
        "new_value",
        "at_stake_tco2e",
    ];
    let cells = |it: &Change<'_>| {
        let [old, new] = it.values();
        let mut cells = vec![number(it.row.row.line)];
        cells.extend(
            [it.row.name.clone(), it.value.installation.clone(), it.item(), old, new].map(text),
        );
        cells.push(it.at_stake().map_or_else(|| text(""), number));
        cells
    };
    let rows: Vec<_> = of(review).iter().map(cells).collect();
    (!rows.is_empty()).then(|| Tab::new(say("changed values"), &keys, rows).for_information())
}

/// Returns a record's only value as people read it, or `plain` if a program reads the result.
fn shown(record: &Record, plain: &str) -> String {
    let words = of_results().and_then(|_| record.titled_words().pop());
    words.map_or_else(|| plain.to_owned(), |(_, value)| value)
}

impl Change<'_> {
    fn at_stake(&self) -> Option<i64> {
        self.value.is_stake_known.then_some(self.value.at_stake_tco2e)
    }

    fn item(&self) -> String {
        let name = self.value.changed_item().as_str_name().trim_start_matches("CHANGE_SUBJECT_");
        shown(&columns(self.value, &["changed_item"]), name)
    }

    /// Returns the old and the new value.
    fn values(&self) -> [String; 2] {
        [&self.value.old_value, &self.value.new_value].map(|value| {
            match self.value.changed_item() {
                ChangeSubject::Class => {
                    let of_class = Installation {
                        class: value.parse().unwrap_or_default(),
                        ..Default::default()
                    };
                    shown(&columns(&of_class, &["class"]), &classes::name(of_class.class()))
                }
                ChangeSubject::Retired => {
                    shown(&Record::default().with("retired", value == "true"), value)
                }
                _ => value.clone(),
            }
        })
    }

    pub(super) fn record(&self) -> Record {
        let [old, new] = self.values();
        Record::default()
            .with("line", self.row.row.line)
            .with("name", self.row.name.as_str())
            .and(columns(self.value, &["installation", "changed_item"]))
            .with("old_value", old)
            .with("new_value", new)
            .with("at_stake_tco2e", self.at_stake().map(|tonnes| tonnes.to_string()))
            .with_detail("uscc", self.row.row.uscc.as_str())
    }

    pub(super) fn sentence(&self) -> String {
        let item = [self.value.installation.as_str(), &self.item().to_lowercase()].join(" ");
        let item = item.trim_start();
        let [old, new] = self.values().map(|it| if it.is_empty() { "-".to_owned() } else { it });
        match self.at_stake().map(grouped) {
            Some(tonnes) => {
                sentence!("the row changes {item} from {old} to {new}, with {tonnes} t at stake")
            }
            None => sentence!("the row changes {item} from {old} to {new}"),
        }
    }
}
