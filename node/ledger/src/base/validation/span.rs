//! Validation of durations that a caller chooses.

use super::messages;
use crate::base::rejection::{Reason, Rejection};

/// Rejects a duration that is zero, negative or longer than `most_ms`.
pub(crate) fn check(span_ms: i64, most_ms: i64, field: &str) -> Result<(), Rejection> {
    if (1..=most_ms).contains(&span_ms) {
        return Ok(());
    }
    let reason = if span_ms < 1 { Reason::NotPositive } else { Reason::OutOfRange };
    let message = messages::out_of_range(field, span_ms, most_ms);
    Err(Rejection::new(reason, field, message))
}
