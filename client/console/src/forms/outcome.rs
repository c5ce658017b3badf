//! Decides what one attempt proves about a request. When in doubt, the outcome stays unknown.

use anyhow::Result;
use registry_client::{ClientError, WriteSummary};
use registry_command_context::exit::client_error;
use registry_command_context::task::Task;
use registry_presentation::output::Page;

use super::request::State;

/// Returns the state of a request after an attempt. `is_only` says that no other attempt was begun.
/// If there was another attempt, an attempt that reached no decision in the log proves nothing.
pub(super) fn after(
    result: &Result<Page>,
    writes: &WriteSummary,
    task: Task,
    is_only: bool,
) -> State {
    let not_applied = if is_only { State::Refused } else { State::Unknown };
    let is_applied = writes.last_applied.is_some();
    // A delivery has no request id, so its writes are not tracked.
    let is_begun = is_applied || task == Task::Deliver || (task.has_several_steps() && !is_only);
    let error = match result {
        _ if !writes.unresolved.is_empty() => return State::Unknown,
        Ok(page) if task == Task::File && is_unproposed(page) => {
            return if is_only { State::Refused } else { State::Stopped };
        }
        Ok(page) if page.alarm().is_none() || is_applied => return State::Done,
        // An import that ran to its end lists the entries that it left out.
        Ok(_) if task == Task::Import => return State::Done,
        Ok(_) if is_begun => return State::Stopped,
        // The command found a problem, and reported it instead of sending its write.
        Ok(_) => return not_applied,
        Err(error) => client_error(error),
    };
    match error {
        Some(ClientError::Unknown { .. }) => State::Unknown,
        Some(ClientError::Unavailable { .. } | ClientError::Protocol(_)) if is_begun => {
            State::Unknown
        }
        // An earlier attempt had other content, and this rejection does not say how it ended.
        Some(ClientError::Rejected(why)) if why.reason == "REQUEST_ID_REUSED" => State::Unknown,
        _ if is_begun => State::Stopped,
        // The log stores this rejection under the request id, so it holds for every attempt.
        Some(ClientError::Rejected(why)) if why.metadata.contains_key("log_index") => {
            State::Refused
        }
        _ => not_applied,
    }
}

/// Returns whether a file's rows need attention, so that it was only uploaded. That books nothing.
fn is_unproposed(page: &Page) -> bool {
    page.alarm().is_some() && !page.has_value("proposal_id")
}

#[cfg(test)]
mod tests {
    use registry_client::RejectedError;
    use registry_support::errors::{Alarm, Usage};

    use super::*;

    fn rejected(reason: &str, is_in_log: bool) -> Result<Page> {
        let metadata =
            is_in_log.then(|| ("log_index".to_owned(), "7".to_owned())).into_iter().collect();
        let (field, message, code) =
            (String::new(), String::new(), tonic::Code::FailedPrecondition);
        let why = RejectedError { reason: reason.to_owned(), field, message, code, metadata };
        Err(ClientError::Rejected(Box::new(why)).into())
    }

    fn unavailable() -> Result<Page> {
        Err(ClientError::Unavailable { call: "call", write: true, cause: String::new() }.into())
    }

    fn alarmed() -> Page {
        Page::default().with_alarm(Alarm { text: String::new(), exit_code: 1, hint: String::new() })
    }

    #[test]
    fn a_repeated_attempt_that_the_log_did_not_decide_leaves_the_outcome_unknown() {
        let undecided = [
            unavailable(),
            rejected("UNKNOWN_PROPOSAL", false),
            Err(Usage(String::new()).into()),
            Ok(alarmed()),
        ];
        for result in undecided {
            let state = |is_only| after(&result, &WriteSummary::default(), Task::Write, is_only);
            assert_eq!((state(true), state(false)), (State::Refused, State::Unknown), "{result:?}");
        }
    }

    #[test]
    fn a_file_that_was_uploaded_but_not_proposed_is_not_called_done() {
        let mut uploaded = WriteSummary::default();
        uploaded.last_applied = Some("a".to_owned());
        let state = |is_only| after(&Ok(alarmed()), &uploaded, Task::File, is_only);
        assert_eq!((state(true), state(false)), (State::Refused, State::Stopped));
    }

    #[test]
    fn only_a_decision_of_the_log_resolves_a_repeated_request() {
        let state = |result| after(&result, &WriteSummary::default(), Task::Write, false);
        assert_eq!(state(rejected("INSUFFICIENT_CASH", true)), State::Refused);
        assert_eq!(state(rejected("REQUEST_ID_REUSED", true)), State::Unknown);
        assert_eq!(state(Ok(Page::default())), State::Done);
    }

    #[test]
    fn a_request_with_an_applied_or_pending_write_is_never_called_refused() {
        let mut applied = WriteSummary::default();
        applied.last_applied = Some("a".to_owned());
        assert_eq!(after(&unavailable(), &applied, Task::Write, true), State::Unknown);
        assert_eq!(after(&rejected("OTHER", true), &applied, Task::Write, true), State::Stopped);
        assert_eq!(after(&Ok(alarmed()), &applied, Task::Write, true), State::Done);
        let proposed =
            alarmed().one(registry_presentation::output::Record::default().with("proposal_id", 7));
        assert_eq!(after(&Ok(proposed), &applied, Task::File, true), State::Done);

        assert_eq!(
            after(&Ok(alarmed()), &WriteSummary::default(), Task::Import, true),
            State::Done
        );

        let mut pending = WriteSummary::default();
        pending.unresolved.insert("a".to_owned());
        assert_eq!(after(&Ok(Page::default()), &pending, Task::Import, true), State::Unknown);
        assert_eq!(
            after(&rejected("OTHER", true), &WriteSummary::default(), Task::Import, false),
            State::Stopped
        );
        assert_eq!(
            after(&unavailable(), &WriteSummary::default(), Task::Deliver, true),
            State::Unknown
        );
    }
}
