//! Tells the user whether the writes of a failed or interrupted command were applied. A user who
//! wrongly believed that they were not would repeat them under a new request id and book them
//! twice.

use std::fmt;

use anyhow::Error;
use registry_client::WriteSummary;
use registry_presentation::say;
use registry_support::errors::{Advice, Alarm, Usage};

use crate::advice::{self, AdviceContext};
use crate::interrupt::{self, Signal};
use crate::task::Task;

/// The error of a command that a signal ended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct Interrupted {
    pub(crate) signal: Signal,
    pub reason: &'static str,
    /// The request ids that `text` names.
    pub(crate) request_ids: Vec<String>,
    text: String,
}

/// A note on an error that says what is known about the outcome of a write. It is printed on its
/// own line, for errors that would otherwise suggest that nothing was applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestOutcome {
    pub request_id: String,
    pub text: String,
}

impl fmt::Display for RequestOutcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Builds the error that reports an interruption by a signal. `given_id` is the value of
/// `--request-id`.
pub(crate) fn interrupted(
    signal: Signal,
    asked: &AdviceContext,
    given_id: Option<&str>,
    writes: &WriteSummary,
) -> Error {
    let (name, is_single_write) = (signal.name(), asked.task.is_single_write());
    let mut request_ids: Vec<String> = writes.unresolved.iter().cloned().collect();
    let reason = if request_ids.is_empty() { "INTERRUPTED" } else { "OUTCOME_UNKNOWN" };
    let text = match (&request_ids[..], &writes.last_applied) {
        ([id], _) => say!(
            "interrupted by {name}; the outcome of the write with request id {id} is unknown, and \
             it may still be applied"
        ),
        ([_, ..], _) => say!(
            "interrupted by {name}; the outcome of the writes with these request ids is unknown, \
             and they may still be applied: {}",
            request_ids.join(", ")
        ),
        ([], Some(id)) if is_single_write => {
            request_ids.push(id.clone());
            say!("interrupted by {name} after the write with request id {id} was applied")
        }
        ([], _) if is_single_write => {
            say!("interrupted by {name}; this attempt changed nothing")
        }
        ([], _) => say!("interrupted by {name}; some steps may have been applied"),
    };
    let advice = interrupt::resume_advice().unwrap_or_else(|| match request_ids.first() {
        Some(id) if !asked.task.is_read() => advice::unknown(id, asked),
        _ if is_single_write => "run the same command again".to_owned(),
        _ => "run the same command again, and it continues where it stopped".to_owned(),
    });
    let names_a_write = !request_ids.is_empty();
    let error = Error::new(Interrupted { signal, reason, request_ids, text });
    let error = error.context(Advice(advice));
    if names_a_write { error } else { annotate(error, asked.task, given_id, writes) }
}

/// Adds a line to an error that says whether the command's write was applied, unless the error
/// already makes that clear.
pub fn annotate(error: Error, task: Task, given_id: Option<&str>, writes: &WriteSummary) -> Error {
    let is_clear = writes.has_final_rejection || !writes.unresolved.is_empty();
    if !task.is_single_write() || is_clear || error.is::<Usage>() {
        return error;
    }
    let (id, text) = match (writes.last_applied.as_deref(), given_id) {
        // In two cases the error needs no line about the write's outcome. An alarm is printed after
        // the result, so the user already knows that the write was applied. A command that called
        // `set_resume_advice` is not resumed with --request-id.
        (Some(_), _) if error.is::<Alarm>() || interrupt::resume_advice().is_some() => {
            return error;
        }
        (Some(id), _) => (
            id,
            say!(
                "the write was applied before this error; to finish the command, repeat it with \
                 --request-id {id}"
            ),
        ),
        (None, Some(id)) => (
            id,
            say!(
                "this attempt was not applied, but an earlier attempt with request id {id} may \
                 have been applied, or may still take effect; keep this request id when you \
                 retry"
            ),
        ),
        (None, None) => return error,
    };
    error.context(RequestOutcome { request_id: id.to_owned(), text })
}

#[cfg(test)]
mod tests {
    use registry_client::ClientError;
    use serde_json::{Value, json};

    use super::*;
    use crate::exit;

    fn asked(task: Task) -> AdviceContext {
        AdviceContext { task, role: String::new() }
    }

    fn writes(unresolved: &[&str], last_applied: Option<&str>) -> WriteSummary {
        let mut writes = WriteSummary::default();
        writes.unresolved.extend(unresolved.iter().map(|id| (*id).to_owned()));
        writes.last_applied = last_applied.map(str::to_owned);
        writes
    }

    fn has(report: &Value, key: &str, words: &str) -> bool {
        report[key].as_str().is_some_and(|text| text.contains(words))
    }

    fn interruption(task: Task, given_id: Option<&str>, writes: &WriteSummary) -> Value {
        exit::as_json(&interrupted(Signal::Terminate, &asked(task), given_id, writes), &asked(task))
    }

    #[test]
    fn an_interruption_after_the_write_names_the_applied_write() {
        let report = interruption(Task::Write, None, &writes(&[], Some("a1")));
        assert_eq!(
            (&report["reason"], &report["request_id"]),
            (&json!("INTERRUPTED"), &json!("a1"))
        );
        assert!(has(&report, "hint", "--request-id a1"), "{report}");
    }

    #[test]
    fn an_interrupted_repetition_does_not_deny_the_earlier_attempt() {
        let report = interruption(Task::Write, Some("a1"), &writes(&[], None));
        assert!(has(&report, "request_outcome", "earlier attempt with request id a1"), "{report}");
    }

    #[test]
    fn an_interrupted_job_names_every_unresolved_write_and_how_to_continue() {
        let report = interruption(Task::Load, None, &writes(&["a", "b"], Some("c")));
        assert_eq!(report["request_ids"], json!(["a", "b"]));
        assert!(has(&report, "hint", "--run") && !has(&report, "hint", "--request-id"), "{report}");
    }

    #[test]
    fn a_failure_says_what_became_of_the_request_id_unless_the_log_decided_it() {
        let failure = |given_id, writes: &WriteSummary| {
            let error = ClientError::Unavailable { call: "get", write: false, cause: "x".into() };
            let error = annotate(error.into(), Task::Write, given_id, writes);
            exit::as_json(&error, &asked(Task::Write))
        };
        let repeated = failure(Some("a1"), &writes(&[], None));
        assert!(has(&repeated, "request_outcome", "may still take effect"), "{repeated}");
        assert_eq!((&repeated["exit_code"], &repeated["request_id"]), (&json!(4), &json!("a1")));

        let applied = failure(None, &writes(&[], Some("b2")));
        assert!(has(&applied, "request_outcome", "--request-id b2"), "{applied}");

        let mut rejected = writes(&[], None);
        rejected.has_final_rejection = true;
        assert_eq!(failure(Some("a1"), &rejected)["request_outcome"], Value::Null);
    }
}
