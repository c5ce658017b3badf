//! Audit findings, and the errors that prevent an audit from completing.

use std::fmt;

use super::journal::checkpoint::Checkpoint;
use registry_core::error::ClientError;
use registry_wording::{error_texts, text};

/// Names the item of a check, with the syntax of `format!`. The name is formatted only if the check
/// fails, because an audit makes millions of checks.
macro_rules! label {
    ($($template:tt)+) => {
        std::fmt::from_fn(|f| f.write_str(&registry_wording::text!($($template)+)))
    };
}
pub(crate) use label;

/// Joins the values of which a check expects one.
pub(crate) fn one_of(values: impl IntoIterator<Item = impl fmt::Display>) -> String {
    let values = values.into_iter().map(|value| value.to_string());
    values.reduce(|one, other| text!("{one} or {other}")).unwrap_or_default()
}

/// The first violation that an audit found.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("event {event}{}: {what}: expected {expected}, found {found}", kind_in_brackets(kind))]
pub struct Finding {
    /// The number of the invalid event. If the node's state differs from the journal, this is the
    /// last event audited.
    pub event: u64,
    /// The event's kind, or an empty string if the event cannot be decoded.
    pub kind: &'static str,
    /// The item that was checked.
    pub what: String,
    /// The expected value.
    pub expected: String,
    /// The actual value.
    pub found: String,
}

/// The `kind` of a finding about a node's state instead of an event. JSON output contains this
/// value.
pub(crate) const NODE_STATE_KIND: &str = "as the node has it";

fn kind_in_brackets(kind: &str) -> String {
    let label = match kind {
        "" => return String::new(),
        NODE_STATE_KIND => "comparison with the node's state".to_owned(),
        kind => kind_name(kind),
    };
    format!(" ({label})")
}

/// Converts an event kind to its wire name, such as `TradesAccepted` to `trades_accepted`.
#[must_use]
pub fn kind_name(kind: &str) -> String {
    let mut name = String::new();
    for (at, letter) in kind.char_indices() {
        if at > 0 && letter.is_ascii_uppercase() {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}

/// A finding that is not yet attributed to an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Violation {
    pub(crate) what: String,
    pub(crate) expected: String,
    pub(crate) found: String,
}

impl Violation {
    pub(crate) fn new(
        what: impl fmt::Display,
        expected: impl fmt::Display,
        found: impl fmt::Display,
    ) -> Self {
        Self { what: what.to_string(), expected: expected.to_string(), found: found.to_string() }
    }

    pub(crate) fn at(self, event: u64, kind: &'static str) -> Finding {
        let Self { what, expected, found } = self;
        Finding { event, kind, what, expected, found }
    }
}

/// The result of an audit check.
pub(crate) type CheckResult<T = ()> = Result<T, Violation>;

/// Checks that two values are equal.
pub(crate) fn same<T: PartialEq + fmt::Display>(
    what: impl fmt::Display,
    expected: T,
    found: T,
) -> CheckResult {
    match expected == found {
        true => Ok(()),
        false => Err(Violation::new(what, expected, found)),
    }
}

/// Checks that a number is within an inclusive range.
pub(crate) fn between<T: PartialOrd + fmt::Display>(
    what: impl fmt::Display,
    (least, most): (T, T),
    found: T,
) -> CheckResult {
    match least <= found && found <= most {
        true => Ok(()),
        false => Err(Violation::new(what, text!("{least} to {most}"), found)),
    }
}

/// Checks that two hashes are equal.
pub(crate) fn same_hash(what: impl fmt::Display, expected: &[u8], found: &[u8]) -> CheckResult {
    same(what, registry_core::ids::hex(expected), registry_core::ids::hex(found))
}

/// Checks that a page contains the next `expected` items, and all remaining items if it is the last
/// page.
pub(crate) fn same_page<T: PartialEq + fmt::Debug>(
    what: impl fmt::Display,
    mut expected: impl Iterator<Item = T>,
    found: &[T],
    is_last: bool,
) -> CheckResult {
    for found in found {
        match expected.next() {
            Some(expected) if expected == *found => {}
            Some(expected) => {
                return Err(Violation::new(what, format!("{expected:?}"), format!("{found:?}")));
            }
            None => return Err(Violation::new(what, "no more entries", format!("{found:?}"))),
        }
    }
    match expected.next().filter(|_| is_last) {
        None => Ok(()),
        Some(missing) => {
            Err(Violation::new(what, format!("{missing:?}"), "no such entry in the node's list"))
        }
    }
}

/// The reason why an audit failed.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum AuditError {
    /// The journal is invalid, or the node's state does not match it.
    #[error("the audit found an inconsistency at {0}")]
    Broken(Box<Finding>),
    /// The journal is valid, but does not begin with the events of the checkpoint.
    #[error("the journal does not match checkpoint {given}: {found}")]
    OtherRoot {
        /// The checkpoint that was recorded earlier.
        given: Checkpoint,
        /// A description of how the journal differs.
        found: String,
    },
    /// A request to the registry failed.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The file cannot be read or written.
    #[error("journal file: {0}")]
    File(std::io::Error),
    /// The file was truncated or modified after the export, or is not an exported journal.
    #[error("journal file: {0}; the file was cut off or changed, so export the journal again")]
    Damaged(String),
}

impl From<std::io::Error> for AuditError {
    fn from(error: std::io::Error) -> Self {
        Self::File(error)
    }
}

impl From<Finding> for AuditError {
    fn from(finding: Finding) -> Self {
        Self::Broken(Box::new(finding))
    }
}
