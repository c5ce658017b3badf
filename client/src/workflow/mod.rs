//! Jobs that consist of many calls. Each can be run again after an interruption, and resumes from
//! the registry's current state.

mod auctions;
mod compare;
mod held;
mod plan;
mod settle;
#[cfg(test)]
mod settle_tests;

pub use auctions::announce_auctions;
pub use held::{HeldTrade, TopUp, TopUpKind, TopUps};
pub use plan::{DayPlan, SettleProgress, SettleReport, Stage};
pub use settle::{settle_day, settle_day_with_banks};

use registry_wording::error_texts;

use crate::amount::AmountError;
use crate::error::ClientError;
use crate::formats::FormatError;

/// Why a job stopped.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum WorkflowError {
    /// A call failed.
    #[error("{step}: {cause}")]
    Call {
        /// The step that the job was performing.
        step: String,
        /// The error of the failed call.
        cause: ClientError,
    },
    /// A trade cannot be hashed or summed.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// A response contains an invalid amount.
    #[error("invalid amount in the registry's response: {0}")]
    Amount(#[from] AmountError),
    /// The registry's clearing differs from the exchange's. Nothing was confirmed.
    #[error(
        "day {date}: the registry's clearing hash {registry_sha256} differs from the exchange's \
         {own_sha256}; run `day confirm` with the same file to see the first row that differs; \
         that command disputes the clearing only if you ask it to"
    )]
    ClearingDiffers {
        /// Settlement day, YYYY-MM-DD.
        date: String,
        /// The clearing hash of the exchange's own trades.
        own_sha256: String,
        /// The clearing hash that the registry reports.
        registry_sha256: String,
    },
    /// The day's trades differ from the plan's, so the job stopped.
    #[error("day {date} is {state} and its trades differ from the supplied trades: {difference}")]
    OtherTrades {
        /// Settlement day, YYYY-MM-DD.
        date: String,
        /// The wire name of the day's state.
        state: String,
        /// Description of the difference between the registry and the plan.
        difference: String,
    },
    /// The day is in a state from which the job cannot continue.
    #[error("day {date} is {state}: {advice}")]
    DayState {
        /// Settlement day, YYYY-MM-DD.
        date: String,
        /// The wire name of the day's state.
        state: String,
        /// The action needed to continue.
        advice: String,
    },
    /// The registry's number for an account differs from the number in the population file.
    #[error(
        "{name} ({uscc}) got account {assigned}, but the file says {expected}: the registry \
         already has accounts that are not in the file; load the file into an empty registry, \
         or renumber its accounts"
    )]
    AccountNumber {
        /// Credit code.
        uscc: String,
        /// Legal name.
        name: String,
        /// The registry's number.
        assigned: u64,
        /// The file's number.
        expected: u64,
    },
    /// The registry already has a record of the same name with different content.
    #[error("{record} already exists with {existing}, but the load specifies {given}")]
    ExistsOtherwise {
        /// The conflicting record.
        record: String,
        /// The value in the registry.
        existing: String,
        /// The value that the load specifies.
        given: String,
    },
    /// The plan cannot be executed as given.
    #[error("{0}")]
    Plan(String),
}

/// Adds the job's current step to the error of a failed call.
pub trait During<T> {
    /// # Errors
    /// [`WorkflowError::Call`] with this step, if the call has failed.
    fn during(self, step: impl FnOnce() -> String) -> Result<T, WorkflowError>;
}

impl<T> During<T> for Result<T, ClientError> {
    fn during(self, step: impl FnOnce() -> String) -> Result<T, WorkflowError> {
        self.map_err(|cause| WorkflowError::Call { step: step(), cause })
    }
}
