//! Explains where a load stopped and how to resume it.

use anyhow::Error;
use registry_client::{ClientError, INCLUSIVE_LINES_PER_REQUEST, hex};
use registry_presentation::say;
use registry_support::errors::{Advice, Place};

use super::file::ReductionRow;

/// The reason code for a request id that was already used with different content.
pub(super) const REUSED: &str = "REQUEST_ID_REUSED";
/// The reason code for opening an account that already exists.
pub(super) const EXISTS: &str = "INCLUSIVE_ACCOUNT_EXISTS";

/// The step of a load that was in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Open,
    /// Crediting grams, after this command has opened an account for every person in the file.
    CreditOpened,
    Credit,
}

/// The progress of a load at the moment when one of its requests failed.
pub(super) struct Stopped<'a> {
    pub(super) file: &'a str,
    /// The value of `--from-line`. The lines above it were skipped, and must be skipped on a retry.
    pub(super) from_line: u64,
    /// The lines in the order in which they were sent.
    pub(super) lines: &'a [ReductionRow],
    /// The number of lines that were accepted.
    pub(super) done: usize,
    pub(super) step: Step,
}

impl Stopped<'_> {
    /// Adds the rejected line of the file to the error, together with advice on how to continue.
    ///
    /// `again` is the advice for resuming with the same `--run`. It is also used for a rejection
    /// that never reached the Raft log, because an earlier attempt with the same `--run` may have
    /// been applied.
    pub(super) fn explain(&self, error: ClientError, again: String) -> Error {
        match &error {
            // A reused request id does not show whether these lines were credited, so add no advice
            // here.
            ClientError::Rejected(rejected) if rejected.reason == REUSED => error.into(),
            ClientError::Rejected(rejected) => {
                let place = self.place(&rejected.field);
                let was_credited = rejected.reason == EXISTS;
                let is_kept = rejected.metadata.contains_key("log_index");
                let error = Error::new(error);
                match self.step {
                    Step::Open if was_credited => error
                        .context(Advice(
                            "check with `inclusive get` whether these grams were already \
                             credited to this person: if so, remove the line; if not, move the \
                             line to a file for `inclusive credit`"
                                .to_owned(),
                        ))
                        .context(Place(self.refused(&place))),
                    Step::Open => error.context(Place(self.refused(&place))),
                    _ if is_kept => error.context(Place(self.refused(&place))),
                    _ => error
                        .context(Advice(say!("correct the line, then {again}")))
                        .context(Place(place)),
                }
            }
            ClientError::Unavailable { .. } | ClientError::Unknown { .. } => {
                Error::new(error).context(Advice(again))
            }
            ClientError::Denied { .. } | ClientError::Protocol(_) | ClientError::Setup(_) => {
                error.into()
            }
        }
    }

    /// The lines of the request that was refused.
    fn request(&self) -> &[ReductionRow] {
        let end = self.lines.len().min(self.done + INCLUSIVE_LINES_PER_REQUEST);
        self.lines.get(self.done..end).unwrap_or_default()
    }

    fn place(&self, field: &str) -> String {
        let (file, request) = (self.file, self.request());
        let at_fault = index(field).and_then(|index| request.get(index));
        match (at_fault, request) {
            (Some(saved), _) => {
                say!("line {} of {file}, person {}", saved.line, hex(&saved.owner))
            }
            (None, [first, .., last]) => {
                say!("lines {} to {} of {file}", first.line, last.line)
            }
            (None, [only]) => say!("line {} of {file}", only.line),
            (None, []) => file.to_owned(),
        }
    }

    /// Describes how to continue after a rejection that the ledger has stored.
    ///
    /// The stored rejection belongs to this `--run`, so the remaining lines need another `--run`.
    /// If the load failed while opening accounts, the text does not say which accounts are open,
    /// because several requests were in flight. The next load finds that out.
    fn refused(&self, place: &str) -> String {
        let credited_above = match (self.step, self.done) {
            (Step::Open, _) | (_, 0) => None,
            _ => self.request().first().map(|saved| saved.line),
        };
        let left_out_above = Some(self.from_line).filter(|line| *line > 1);
        match (self.step, credited_above, left_out_above) {
            (Step::CreditOpened, Some(line), _) => say!(
                "{place}; all accounts are open, and the lines above line {line} are credited: \
                 fix the cause, then submit the file to `inclusive credit` with --from-line \
                 {line} and under another --run"
            ),
            (Step::CreditOpened, None, Some(line)) => say!(
                "{place}; all accounts are open, and this command credited nobody: fix the \
                 cause, then submit the file to `inclusive credit` with --from-line {line} and \
                 under another --run"
            ),
            (Step::CreditOpened, None, None) => say!(
                "{place}; all accounts are open, and this command credited nobody: fix the \
                 cause, then submit the file to `inclusive credit` under another --run"
            ),
            (_, Some(line), _) => say!(
                "{place}; the lines above line {line} are credited, and must not be submitted \
                 again: fix the cause, then submit the file again with --from-line {line} and \
                 under another --run"
            ),
            (_, None, Some(line)) => say!(
                "{place}; this command credited nobody: fix the cause, then submit the file \
                 again with --from-line {line} and under another --run"
            ),
            (_, None, None) => say!(
                "{place}; this command credited nobody: fix the cause, then submit the file \
                 again under another --run"
            ),
        }
    }
}

/// Extracts the index from a field path such as `lines[2].owner_id`.
fn index(field: &str) -> Option<usize> {
    field.split_once('[')?.1.split_once(']')?.0.parse().ok()
}

#[cfg(test)]
mod tests {
    use registry_client::RejectedError;
    use registry_command_context::exit;

    use super::*;

    fn lines(count: u64) -> Vec<ReductionRow> {
        (0..count).map(|at| ReductionRow { line: at + 2, owner: [7; 16], grams: 5 }).collect()
    }

    fn explained(lines: &[ReductionRow], done: usize, error: ClientError) -> Error {
        explained_in(Step::Credit, 1, lines, done, error)
    }

    fn explained_in(
        step: Step,
        from_line: u64,
        lines: &[ReductionRow],
        done: usize,
        error: ClientError,
    ) -> Error {
        let stopped = Stopped { file: "p.csv", from_line, lines, done, step };
        stopped.explain(error, "give --first-batch 3".to_owned())
    }

    fn told(lines: &[ReductionRow], done: usize, error: ClientError) -> (String, u8) {
        let error = explained(lines, done, error);
        (error.downcast_ref::<Place>().expect("a place").to_string(), exit::code(&error))
    }

    fn rejected(field: &str) -> ClientError {
        ClientError::Rejected(Box::new(RejectedError {
            reason: "UNKNOWN_INCLUSIVE_ACCOUNT".to_owned(),
            field: field.to_owned(),
            message: "no account".to_owned(),
            code: tonic::Code::NotFound,
            metadata: [("log_index".to_owned(), "17".to_owned())].into(),
        }))
    }

    /// The advice must keep the same `--run`, because an earlier attempt with that `--run` may have
    /// been credited.
    #[test]
    fn what_did_not_reach_the_log_is_repeated_under_the_same_run() {
        let mut error = rejected("lines[0].owner_id");
        if let ClientError::Rejected(rejected) = &mut error {
            rejected.metadata.clear();
        }
        let error = explained(&lines(2), 0, error);
        let (place, advice) = (error.downcast_ref::<Place>(), error.downcast_ref::<Advice>());
        let (place, advice) = (place.expect("a place"), advice.expect("advice"));
        assert!(place.0.starts_with("line 2 of p.csv") && !place.0.contains("--run"), "{place}");
        assert_eq!(advice.0, "correct the line, then give --first-batch 3");
    }

    #[test]
    fn a_rejection_names_line_and_person_and_never_the_same_run() {
        let few = lines(4);
        let (first, code) = told(&few, 0, rejected("lines[2]"));
        let person = "07".repeat(16);
        assert!(
            first.starts_with(&format!("line 4 of p.csv, person {person}; this command credited")),
            "{first}"
        );
        assert!(first.contains("another --run") && !first.contains("--first-batch"), "{first}");
        assert_eq!(code, exit::REJECTED);
        let many = lines(10_000);
        let (second, _) = told(&many, 8_192, rejected("lines[1].quantity_grams"));
        assert!(second.starts_with("line 8195 of p.csv, person"), "{second}");
        assert!(second.contains("the lines above line 8194 are credited"), "{second}");
        assert!(second.contains("--from-line 8194"), "{second}");
        let (whole, _) = told(&many, 8_192, rejected("total_grams"));
        assert!(whole.starts_with("lines 8194 to 10001 of p.csv; the lines"), "{whole}");
    }

    /// The advice for resuming must repeat the user's `--from-line`, because an earlier command has
    /// already credited the lines above that line.
    #[test]
    fn who_was_left_out_stays_left_out() {
        let lines = lines(4);
        for step in [Step::Open, Step::CreditOpened, Step::Credit] {
            let error = explained_in(step, 8_194, &lines, 0, rejected("lines[2]"));
            let place = error.downcast_ref::<Place>().expect("a place");
            assert!(place.0.contains("with --from-line 8194 and under another --run"), "{place}");
        }
        // If this command credited some lines, the suggested `--from-line` must skip those lines
        // too.
        let many: Vec<ReductionRow> = (0..10_000)
            .map(|at| ReductionRow { line: at + 8_194, owner: [7; 16], grams: 5 })
            .collect();
        let error = explained_in(Step::Credit, 8_194, &many, 8_192, rejected("lines[2]"));
        let place = error.downcast_ref::<Place>().expect("a place");
        assert!(place.0.contains("with --from-line 16386 "), "{place}");
    }

    /// If opening accounts fails, nobody has been credited yet, so the advice must not skip any
    /// lines.
    #[test]
    fn a_refused_opening_leaves_nobody_out_and_claims_no_account() {
        let many = lines(10_000);
        let error = explained_in(Step::Open, 1, &many, 8_192, rejected("owner_ids[1]"));
        let place = error.downcast_ref::<Place>().expect("a place");
        assert!(place.0.contains("credited nobody") && !place.0.contains("account"), "{place}");
        assert!(!place.0.contains("--from-line"), "{place}");
    }

    #[test]
    fn a_refused_credit_of_a_load_goes_on_without_opening() {
        let many = lines(10_000);
        let error = explained_in(Step::CreditOpened, 1, &many, 8_192, rejected("total_grams"));
        let place = error.downcast_ref::<Place>().expect("a place");
        assert!(place.0.contains("`inclusive credit` with --from-line 8194"), "{place}");
    }

    /// The first request credits 8,192 persons, and the second contains an unknown person. Resuming
    /// at the reported line must not credit anybody twice.
    #[test]
    fn the_line_to_go_on_from_is_right_in_every_form() {
        let id = "000102030405060708090a0b0c0d0e0f";
        let rows: Vec<String> = (0..8_195).map(|at| format!("{id},{}", at % 5_000)).collect();
        let file = format!("本日减排,\n\nowner_id,quantity_grams\n{}\n", rows.join("\n"));
        for file in [file.clone(), file.replace('\n', "\r\n"), file.replace('\n', "\r")] {
            let saved =
                super::super::file::read(file.as_bytes(), registry_tables::Options::default())
                    .expect("persons")
                    .rows;
            let credits: Vec<ReductionRow> =
                saved.into_iter().filter(|saved| saved.grams > 0).collect();
            let (place, _) = told(&credits, 8_192, rejected("lines[0].owner_id"));
            // The header is in line 3, and 8,195 rows follow. Two rows have 0 grams and are not
            // sent, so the 8,193rd credit is the last row, in line 8,198.
            assert!(place.starts_with("line 8198 of p.csv"), "{place}");
            assert!(place.contains("--from-line 8198 "), "{place}");
        }
    }

    #[test]
    fn only_what_may_go_on_is_told_to_go_on() {
        let (call, cause) = ("credit_inclusive", "x".to_owned());
        let unknown = ClientError::Unknown { call, request_id: "a".to_owned(), cause };
        let error = explained(&lines(2), 0, unknown);
        assert_eq!(
            error.downcast_ref::<Advice>().map(ToString::to_string).as_deref(),
            Some("give --first-batch 3")
        );
        assert!(error.downcast_ref::<Place>().is_none());
    }
}
