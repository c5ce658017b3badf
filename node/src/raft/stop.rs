//! Why a node stops applying the log.

use std::any::Any;

use registry_wording::error_texts;

use super::rules::LaterRules;

/// The reason why a node stops applying entries and exits.
#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
pub(crate) enum Stop {
    #[error(transparent)]
    LaterRules(#[from] LaterRules),
    #[error(transparent)]
    Corrupt(#[from] CorruptLedger),
}

impl Stop {
    /// Unwraps the underlying error. Its type determines the process's exit code.
    pub(crate) fn into_error(self) -> anyhow::Error {
        match self {
            Self::LaterRules(later) => later.into(),
            Self::Corrupt(corrupt) => corrupt.into(),
        }
    }
}

/// The in-memory ledger reached an impossible state while applying an entry.
#[error_texts]
#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
#[error(
    "the ledger is corrupt at log entry {log_index}: {what}. The node stops before it stores any \
     effect of the entry. Keep the data folder and follow `registryctl runbook ledger-fault`"
)]
pub(crate) struct CorruptLedger {
    pub(crate) log_index: u64,
    pub(crate) what: String,
}

impl CorruptLedger {
    /// Converts a panic to this error. The ledger panics only when an assertion about its state
    /// fails.
    pub(crate) fn from_panic(log_index: u64, panic: &(dyn Any + Send)) -> Self {
        let formatted = panic.downcast_ref::<String>().map(String::as_str);
        let what = formatted.or(panic.downcast_ref::<&str>().copied());
        Self { log_index, what: what.unwrap_or("an assertion failed").to_owned() }
    }
}
