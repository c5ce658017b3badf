//! `cluster accept-time`: an operator confirms that the nodes' wall clocks are correct.

use anyhow::Result;
use clap::Args;
use futures::future::join_all;
use registry_client::proto::{AcceptTimeReply, TimeAcceptance};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_presentation::language::worded;
use registry_presentation::output::{Page, Record};
use registry_support::errors::Alarm;
use registry_support::statuses::error_if_all_unreachable;

use crate::offsite::restore::parse_time;

#[derive(Debug, Args)]
pub struct AcceptTime {
    /// The current time with its UTC offset, such as 2026-12-16T15:00:00+08:00.
    ///
    /// Read it from a clock that does not depend on the nodes' time source, such as a mobile phone.
    /// A node refuses a time that differs from its own clock by more than five minutes.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    now: i64,
}

impl AcceptTime {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let operator = global.operator()?;
        let nodes = operator.statuses_of_all(0).await;
        if let Some(error) = error_if_all_unreachable(&nodes) {
            return Err(error);
        }
        let replies = join_all(nodes.iter().map(async |node| {
            let Ok(status) = &node.status else { return (node.endpoint.clone(), None) };
            (status.node_name.clone(), Some(operator.accept_time(&node.endpoint, self.now).await))
        }));
        let (mut rows, mut outcomes, mut failure) = (Vec::new(), Vec::new(), None);
        let mut has_any_failed = false;
        for (name, reply) in replies.await {
            let has_failed = matches!(reply, Some(Err(_)));
            has_any_failed |= has_failed;
            let reply = reply.transpose().unwrap_or_else(|error| {
                failure = Some(error);
                None
            });
            outcomes.extend(reply.as_ref().map(AcceptTimeReply::outcome));
            rows.push(row(name, reply, has_failed));
        }
        match failure {
            Some(error) if outcomes.is_empty() => Err(error.into()),
            _ => Ok(with_verdict(Page::default().many("nodes", rows), &outcomes, has_any_failed)),
        }
    }
}

fn row(node: String, reply: Option<AcceptTimeReply>, has_failed: bool) -> Record {
    let (outcome, words) = match reply.as_ref().map(AcceptTimeReply::outcome) {
        Some(TimeAcceptance::NotNeeded) => ("not_needed", worded("already uses its clock")),
        Some(TimeAcceptance::ClockDiffers) => ("clock_differs", worded("shows another time")),
        Some(TimeAcceptance::Waiting) => ("waiting", worded("waits for a second operator")),
        Some(TimeAcceptance::Accepted) => ("accepted", worded("now uses its clock")),
        None if has_failed => ("failed", worded("did not confirm the request")),
        Some(TimeAcceptance::Unspecified) | None => ("not_asked", worded("could not be asked")),
    };
    Record::default()
        .with("node_name", node)
        .with_words("outcome", outcome, words)
        .with("clock_at_ms", reply.as_ref().map(|reply| reply.clock_ms))
        .with("approved_by", reply.map(|reply| reply.approved_by).unwrap_or_default())
}

fn with_verdict(page: Page, outcomes: &[TimeAcceptance], has_any_failed: bool) -> Page {
    if outcomes.contains(&TimeAcceptance::ClockDiffers) {
        return page.with_alarm(Alarm {
            text: "the clocks of some nodes do not show the time that you gave".to_owned(),
            exit_code: exit::OTHER,
            hint: "check --now, or correct those clocks: see `registryctl runbook clock-stepped`"
                .to_owned(),
        });
    }
    if has_any_failed {
        return page.with_alarm(Alarm {
            text: "some nodes did not confirm the request, and may still distrust their clocks"
                .to_owned(),
            exit_code: exit::OTHER,
            hint: "read the logs of those nodes: see `registryctl runbook clock-stepped`"
                .to_owned(),
        });
    }
    page.with_headline(if outcomes.contains(&TimeAcceptance::Waiting) {
        "your approval is recorded: a second operator must run this command within 15 minutes"
            .to_owned()
    } else {
        "every node that was asked uses its clock".to_owned()
    })
}
