//! `failover switchover`: a planned move of the leader to the other city.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use registry_client::proto::{HandOverReply, PreferCityRequest};
use registry_client::{ClientError, OperatorClient};
use registry_cluster::health::observe;
use registry_cluster::preflight::{Check, Planned};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::{say, sentence};
use registry_support::errors::Alarm;
use tokio::time::Instant;

const HINT: &str = "see `registryctl runbook switchover`";
/// Maximum time to wait for a transient condition to clear, such as an election or a lagging node.
const TRANSIENT_FAILURE_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub struct Switchover {
    /// City to move the leader to, named as in `cluster record`, such as wuhan.
    #[arg(long, value_name = "CITY")]
    to: String,
    /// Only run the checks, without moving the leader.
    #[arg(long)]
    dry_run: bool,
    /// Do not change the leader's preferred city. If the preferred city is not the city in --to,
    /// the leader later moves back automatically.
    #[arg(long)]
    for_now: bool,
}

impl Switchover {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let operator = global.operator()?;
        let before = self.settled(&operator).await;
        let page = Page::default().many("preflight", check_lines(&before));
        if let Some(alarm) = failed_checks(&before, "the switchover was not started", HINT) {
            let headline = "not started: a preflight check failed".to_owned();
            return Ok(page.with_headline(headline).with_alarm(alarm));
        }
        if self.dry_run {
            return Ok(
                page.with_headline(say!("all checks passed: the leader can move to {}", self.to))
            );
        }
        if !self.for_now {
            let request = PreferCityRequest { request_id: String::new(), city: self.to.clone() };
            operator.prefer_city(request).await?;
        }
        let moved = self.handed_over(&operator).await?;
        let after = self.settled(&operator).await;
        let headline = match moved.from_node_id == moved.to_node_id {
            true => sentence!("the leader, node {}, is already in {}", moved.to_node_id, self.to),
            false => sentence!("the leader is now node {} in {}", moved.to_node_id, self.to),
        };
        let record = Record::default()
            .with("from_node_id", moved.from_node_id)
            .with("to_node_id", moved.to_node_id)
            .with("term", moved.term)
            .with("took_ms", moved.took_ms);
        let page = page.with_headline(headline).one(record).many("postcheck", check_lines(&after));
        Ok(
            match failed_checks(&after, "the leader has moved, but a check failed afterwards", HINT)
            {
                Some(alarm) => page.with_alarm(alarm),
                None => page,
            },
        )
    }

    /// Runs the preflight checks, and repeats them while all failures are transient.
    async fn settled(&self, operator: &OperatorClient) -> Vec<Check> {
        let may_pass = |checks: &Vec<Check>| {
            let mut failed = checks.iter().filter(|check| !check.passed).peekable();
            failed.peek().is_some() && failed.all(Check::may_pass_soon)
        };
        retry_while_transient(async || looked(operator, Planned::Lead(&self.to)).await, may_pass)
            .await
    }

    async fn handed_over(&self, operator: &OperatorClient) -> Result<HandOverReply, ClientError> {
        let may_pass = |moved: &Result<HandOverReply, ClientError>| {
            moved.as_ref().is_err_and(|error| error.is_rejected_with("NOT_HANDED_OVER"))
        };
        retry_while_transient(async || operator.hand_over(&self.to, 0).await, may_pass).await
    }
}

/// Repeats `look` while `may_pass` considers its result transient, for at most `TRANSIENT_FAILURE_TIMEOUT`.
async fn retry_while_transient<T>(
    mut look: impl AsyncFnMut() -> T,
    may_pass: impl Fn(&T) -> bool,
) -> T {
    let deadline = Instant::now() + TRANSIENT_FAILURE_TIMEOUT;
    loop {
        let found = look().await;
        if !may_pass(&found) || Instant::now() >= deadline {
            return found;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Queries every node and runs the preflight checks for the planned action.
async fn looked(operator: &OperatorClient, planned: Planned<'_>) -> Vec<Check> {
    observe(operator, None).await.preflight(planned)
}

pub(crate) fn check_lines(checks: &[Check]) -> Vec<Record> {
    let line = |check: &Check| {
        Record::default()
            .with("check", check.what)
            .with("passed", check.passed)
            .with("found", check.found.as_str())
    };
    checks.iter().map(line).collect()
}

/// Returns an alarm that lists the failed checks and sets the exit code, or `None` if all passed.
fn failed_checks(checks: &[Check], told: &str, hint: &str) -> Option<Alarm> {
    let failed = checks.iter().filter(|check| !check.passed);
    let found: Vec<String> =
        failed.map(|check| format!("{}: {}", check.what, check.found)).collect();
    let hint = hint.to_owned();
    let text = format!("{told}: {}", found.join("; "));
    (!found.is_empty()).then_some(Alarm { text, exit_code: exit::OTHER, hint })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn what_passes_by_itself_is_looked_at_again_and_nothing_else() {
        let mut looks = 0;
        let mut look = async || {
            looks += 1;
            looks
        };
        assert_eq!(retry_while_transient(&mut look, |found| *found < 3).await, 3);
        assert_eq!(retry_while_transient(&mut look, |_| false).await, 4);
    }
}
