//! `explain`: prints the description of a reason code from `docs/reference/errors.md`.

use anyhow::{Result, bail};
use clap::Args;
use registry_presentation::output::{Page, Record};
use registry_presentation::reasons::{self, Explained};
use registry_presentation::say;
use registry_support::errors::Usage;

/// Explain a reason code and how to resolve it; works offline.
#[derive(Debug, Args)]
pub(crate) struct Explain {
    /// Code at the start of an error, such as CASH_SHORT. Default: list all codes.
    reason: Option<String>,
}

impl Explain {
    pub(crate) fn run(&self) -> Result<Page> {
        let Some(asked) = &self.reason else {
            let lines = reasons::all().map(|(reason, explained)| record(reason, explained));
            return Ok(Page::default().many("reasons", lines.collect()));
        };
        let asked = asked.trim().trim_end_matches(':').to_uppercase().replace('-', "_");
        match reasons::explained(&asked) {
            Some((reason, explained)) => Ok(Page::default().one(record(reason, explained))),
            None => bail!(Usage(say!(
                "there is no reason code {asked}; `registryctl explain` lists all codes, and \
                 `registryctl runbook {asked}` explains the code of an alarm"
            ))),
        }
    }
}

fn record(reason: &'static str, explained: &'static Explained) -> Record {
    Record::default()
        .with("reason", reason)
        .with_wide("code", explained.code)
        .with("meaning", explained.meaning.as_str())
        .with("what_to_do", explained.remedy.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn explained(reason: &str) -> Result<serde_json::Value> {
        Ok(Explain { reason: Some(reason.to_owned()) }.run()?.json())
    }

    #[test]
    fn a_reason_is_explained_however_it_was_copied() {
        for asked in ["TICK", "tick", "TICK:"] {
            let told = explained(asked).expect("known");
            let expected = serde_json::json!({
                "reason": "TICK",
                "code": "INVALID_ARGUMENT",
                "meaning": "The price is not a multiple of the tick, which is 0.01 yuan.",
                "what_to_do": "Give the price with at most two decimal places.",
            });
            assert_eq!(told, expected);
        }
    }

    #[test]
    fn reasons_of_the_program_itself_have_no_grpc_code() {
        let told = explained("SAME_CLUSTER").expect("known");
        assert!(told["code"].is_null() && told["meaning"] != "", "{told}");
    }

    #[test]
    fn an_unknown_reason_is_a_usage_error_that_says_where_all_are() {
        let error = explained("NO_SUCH").expect_err("unknown");
        assert_eq!(registry_command_context::exit::code(&error), 2);
        assert!(error.to_string().contains("`registryctl explain`"), "{error}");
    }
}
