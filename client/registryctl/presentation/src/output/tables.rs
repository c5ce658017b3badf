//! Table output.

use registry_support::text;

use super::columns::{self, Table};
use super::grid::{self, GAP, Placed};
use super::look::Look;
use super::next::is_about_pages;
use super::page::{Many, Page, Section};
use super::record::{Cell, Record};
use super::words;
use crate::language::say;
use crate::say;

/// The kind of a block of output. A blank line separates blocks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Values,
    List,
    /// A line that says that a list is empty. No blank line separates consecutive lines of this
    /// kind.
    Nothing,
    Stamp,
}

/// Formats the whole result.
pub(super) fn text(page: &Page, look: Look) -> String {
    let page = page.readable.as_deref().unwrap_or(page);
    if let Some(text) = &page.verbatim {
        return text.clone();
    }
    let mut told = TextBuilder { text: String::new(), last: None, has_moments: false };
    if let Some(headline) = &page.headline {
        let headline = paragraph(headline, 0, look);
        let headline = match page.alarms.is_empty() {
            true => headline,
            false => look.trouble(&headline),
        };
        told.add(Kind::List, &format!("{headline}\n"));
    }
    let is_stale = page.is_stale();
    let mut values: Vec<&Cell> = Vec::new();
    for section in &page.sections {
        if !matches!(section, Section::One(_)) {
            told.add_values(&mut values, look);
        }
        match section {
            Section::One(record) => {
                values.extend(record.shown.iter().filter(|cell| !is_about_pages(cell)));
            }
            Section::Many(Many { records, is_told: true, .. }) => {
                told.add(Kind::Stamp, &sentences(records, look));
            }
            Section::Note(text) => {
                told.add(Kind::Stamp, &format!("{}\n", paragraph(text, 0, look)));
            }
            Section::Many(Many { name, records, .. }) if records.is_empty() => {
                let name = words::title(name);
                let nothing = match is_stale {
                    true => say!("this node knows of no {name}"),
                    false => say!("no {name}"),
                };
                told.add(Kind::Nothing, &format!("{}\n", say(&nothing)));
            }
            Section::Many(Many { name, records, .. }) => {
                let table = columns::table(records, look);
                told.has_moments |= table.has_moments;
                told.add(Kind::List, &many(words::title(name), &table));
            }
            Section::Headed(heading, records) => {
                let table = columns::table(records, look);
                told.has_moments |= table.has_moments;
                told.add(Kind::List, &many(text::plain(heading), &table));
            }
            Section::Stamp(stamp) => told.add(Kind::Stamp, &stamped(stamp, is_stale, look)),
        }
    }
    told.add_values(&mut values, look);
    // State the time zone, unless the line with the response's log position already states it.
    if page.stamped().is_none() && told.has_moments {
        told.add(Kind::Stamp, &format!("{}\n", say("times are Beijing time")));
    }
    if let Some(next) = page.next().flatten() {
        told.add(Kind::Stamp, &format!("{}\n", next.told()));
    }
    told.text
}

struct TextBuilder {
    text: String,
    last: Option<Kind>,
    has_moments: bool,
}

impl TextBuilder {
    fn add(&mut self, kind: Kind, lines: &str) {
        let goes_on = self.last == Some(kind) && matches!(kind, Kind::Nothing | Kind::Stamp);
        if self.last.is_some() && !goes_on && !lines.is_empty() {
            self.text.push('\n');
        }
        self.text.push_str(lines);
        if !lines.is_empty() {
            self.last = Some(kind);
        }
    }

    fn add_values(&mut self, values: &mut Vec<&Cell>, look: Look) {
        let is_moment = |cell: &&Cell| words::is_moment(&cell.key) && !cell.seen().is_empty();
        self.has_moments |= values.iter().any(is_moment);
        let lines = one(values, look);
        values.clear();
        self.add(Kind::Values, &lines);
    }
}

/// Formats one line for each value.
fn one(values: &[&Cell], look: Look) -> String {
    let titles: Vec<String> = values.iter().map(|cell| words::title(&cell.key)).collect();
    let width = titles.iter().map(|title| grid::width(title)).max().unwrap_or(0);
    let room = look.room.saturating_sub(width + GAP);
    let line = |(title, cell): (String, &&Cell)| {
        let title = Placed { text: title, width, is_number: false };
        let value = Placed { text: cell.seen(), width: room, is_number: false };
        grid::row(&[title, value], |column, text| match column {
            0 => text.to_owned(),
            _ => look.price(text, cell.trend),
        })
    };
    titles.into_iter().zip(values).map(line).collect()
}

/// Translates and wraps a sentence.
fn paragraph(text: &str, indent: usize, look: Look) -> String {
    grid::paragraph(&text::plain(&say(text)), indent, look.room)
}

/// Formats each record's sentences. All but the first are indented.
fn sentences(records: &[Record], look: Look) -> String {
    let mut lines = String::new();
    for record in records {
        for (at, text) in record.texts.iter().enumerate() {
            lines += &paragraph(text, if at == 0 { 0 } else { 4 }, look);
            lines.push('\n');
        }
    }
    lines
}

/// Formats a list under its title.
fn many(name: String, table: &Table) -> String {
    let rows = &table.text;
    let heading = match table.left_out {
        0 => name + &say(":"),
        _ => say!("{name} (more columns with --wide):"),
    };
    format!("{heading}\n{rows}")
}

/// Formats a response's metadata (its stamp): the log position that the result reflects, and a
/// warning if the result may be stale or is durable in only one city.
pub(super) fn stamped(stamp: &Record, is_stale: bool, look: Look) -> String {
    let [time, log_index, term, node] =
        ["ledger_time_ms", "log_index", "term", "served_by_node"].map(|key| stamp.words(key));
    let position = match (&*time, &*log_index) {
        ("", "0" | "") => String::new(),
        ("", _) => say!("log index {log_index}, term {term}, answered by node {node}"),
        // Label this time as the time of the last log entry. It says nothing about how fresh the
        // result is, because the ledger's time does not advance while nothing is written.
        _ => {
            say!("last entry {time} Beijing time, log index {log_index}, term {term}, node {node}")
        }
    };
    let mut lines = match position.is_empty() {
        true => position,
        false => format!("{}\n", paragraph(&position, 0, look)),
    };
    let mut warn = |warning: String| {
        lines.push_str(&look.trouble(&paragraph(&warning, 0, look)));
        lines.push('\n');
    };
    if is_stale {
        warn(match stamp.get("stale_ms").and_then(|age| age.value.as_u64()) {
            Some(ms) => {
                say!(
                    "node {node} answered from its local state: changes of the last {ms} ms may \
                     be missing"
                )
            }
            None => {
                say!(
                    "node {node} answered from its local state: the result may be out of date, \
                     and the node cannot tell by how much"
                )
            }
        });
    }
    if let Some(warning) = stamp.get("one_city") {
        warn(warning.seen());
    }
    lines
}
