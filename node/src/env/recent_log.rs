//! Keeps the node's recent log lines in memory, for `registryctl support-bundle`.
//!
//! A bundle leaves the registry, so these lines must contain no ledger data. An event's message is
//! fixed text, but its fields could quote a request or a record. Fields are therefore kept only for
//! the modules listed here. The fields of a new module are withheld until it is listed.

use std::collections::VecDeque;
use std::fmt::{self, Write as _};

use parking_lot::Mutex;
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime};
use tracing_subscriber::layer::{Context, Layer};

const MAX_LINES: usize = 2_000;
/// Longer lines are cut, which keeps the whole log below 2 MiB.
const MAX_LINE_BYTES: usize = 1_000;
const CRATE: &str = "registry_node";
/// The modules that never handle the content of a request or of the ledger.
const INFRASTRUCTURE_MODULES: [&str; 9] = [
    "::env",
    "::raft::clocks",
    "::raft::membership",
    "::raft::peers",
    "::raft::progress",
    "::raft::recovery::epochs",
    "::security",
    "::storage::log",
    "::storage::recovery",
];

static LINES: Mutex<Lines> = Mutex::new(Lines(VecDeque::new()));

/// The logging layer that records the node's own events of level INFO and above.
#[derive(Debug)]
pub struct RecentLog;

impl<S: Subscriber> Layer<S> for RecentLog {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if let Some(text) = redacted(event) {
            let mut time = String::new();
            // Writing to a String cannot fail.
            let _ = SystemTime.format_time(&mut Writer::new(&mut time));
            LINES.lock().push(time, text);
        }
    }
}

/// Returns the recorded lines, oldest first.
pub(crate) fn lines() -> Vec<String> {
    LINES.lock().formatted()
}

struct Lines(VecDeque<Line>);

struct Line {
    time: String,
    text: String,
    /// How often the same text followed immediately, and the time of its last repetition.
    repeated: Option<(u64, String)>,
}

impl Lines {
    /// Adds a line. Repetitions are only counted, so that they do not evict other lines.
    fn push(&mut self, time: String, text: String) {
        if let Some(last) = self.0.back_mut().filter(|last| last.text == text) {
            let count = last.repeated.as_ref().map_or(0, |(count, _)| *count);
            last.repeated = Some((count.saturating_add(1), time));
            return;
        }
        if self.0.len() == MAX_LINES {
            self.0.pop_front();
        }
        self.0.push_back(Line { time, text, repeated: None });
    }

    fn formatted(&self) -> Vec<String> {
        let format = |Line { time, text, repeated }: &Line| match repeated {
            Some((count, last)) => format!("{time} {text} repeated={count} last={last}"),
            None => format!("{time} {text}"),
        };
        self.0.iter().map(format).collect()
    }
}

/// Formats an event as one line. Returns `None` for debug events and for events of libraries, which
/// may print whole log entries.
fn redacted(event: &Event<'_>) -> Option<String> {
    let (level, target) = (event.metadata().level(), event.metadata().target());
    let module = target.strip_prefix(CRATE).filter(|_| *level <= Level::INFO)?;
    let is_listed = INFRASTRUCTURE_MODULES.iter().any(|listed| module.starts_with(listed));
    let mut fields =
        Fields { text: format!("{level} {target}:"), keeps_values: module.is_empty() || is_listed };
    event.record(&mut fields);
    let mut line = String::new();
    for character in fields.text.chars() {
        if line.len() >= MAX_LINE_BYTES {
            break;
        }
        line.push(if character.is_control() { ' ' } else { character });
    }
    Some(line)
}

struct Fields {
    text: String,
    keeps_values: bool,
}

impl Visit for Fields {
    fn record_bool(&mut self, field: &Field, value: bool) {
        let _ = write!(self.text, " {field}={value}");
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        // Writing to a String cannot fail.
        let _ = match field.name() {
            "message" => write!(self.text, " {value:?}"),
            _ if self.keeps_values => write!(self.text, " {field}={value:?}"),
            _ => write!(self.text, " {field}=[withheld]"),
        };
    }
}

#[cfg(test)]
mod tests {
    use tracing_subscriber::layer::SubscriberExt as _;

    use super::*;

    #[test]
    fn only_infrastructure_modules_keep_their_values() {
        tracing::subscriber::with_default(tracing_subscriber::registry().with(RecentLog), || {
            tracing::warn!(target: "registry_node::raft::peers", why = %"no\nroute", "down");
            tracing::error!(target: "registry_node::services::rpc", account = 17, "fault");
            tracing::warn!(target: "registry_node::storage::ledger", error = "Acme", "unwritten");
            tracing::debug!(target: "registry_node::raft::peers", "too detailed");
            tracing::error!(target: "openraft::core", "an entry of Acme");
        });
        let lines = lines();
        let texts: Vec<&str> = lines.iter().filter_map(|it| Some(it.split_once(' ')?.1)).collect();
        let expected = [
            "WARN registry_node::raft::peers: down why=no route",
            "ERROR registry_node::services::rpc: fault account=[withheld]",
            "WARN registry_node::storage::ledger: unwritten error=[withheld]",
        ];
        assert_eq!(texts, expected);
    }

    #[test]
    fn the_log_is_bounded_and_repetitions_evict_nothing() {
        let mut lines = Lines(VecDeque::new());
        for number in 0..=MAX_LINES {
            lines.push("t0".to_owned(), number.to_string());
        }
        lines.push("t1".to_owned(), MAX_LINES.to_string());
        lines.push("t2".to_owned(), MAX_LINES.to_string());
        let lines = lines.formatted();
        assert_eq!((lines.len(), lines[0].as_str()), (MAX_LINES, "t0 1"));
        assert_eq!(lines[MAX_LINES - 1], "t0 2000 repeated=2 last=t2");
    }
}
