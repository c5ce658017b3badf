//! `failover compare`: lists the bookings in which the two ledgers of a split differ.

use anyhow::Result;
use clap::Args;
use registry_client::proto::AppliedRequest;
use registry_client::recovery::{Branch, Comparison, SplitError};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::views;
use registry_presentation::{say, sentence};
use registry_support::errors::Usage;

#[derive(Debug, Args)]
pub struct Compare {
    /// Maximum number of events to list for each ledger.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    limit: u64,
    /// List only the events after this event number, to continue a long list.
    #[arg(long, default_value_t = 0, value_name = "NUMBER")]
    after_event: u64,
}

impl Compare {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let client = global.operator()?;
        let comparison = client.compare_ledgers().await.map_err(|error| match error {
            SplitError::Client(error) => anyhow::Error::from(error),
            other => Usage(other.to_string()).into(),
        })?;
        let Comparison { common_events, branches, unreachable, .. } = comparison;
        let after = self.after_event.max(common_events);
        let (mut events, mut requests, mut accounts) = (Vec::new(), Vec::new(), Vec::new());
        for branch in &branches {
            let ledger = Record::default().with("node_name", branch.node_name.as_str());
            let own = client.bookings_of_branch(branch, after, self.limit).await?;
            if branch.is_superseded {
                requests.extend(own.requests.iter().map(request));
                accounts.extend(own.first_events.iter().map(account));
            }
            events.extend(own.events.iter().map(|it| ledger.clone().and(views::event::event(it))));
        }
        let last_listed = after.saturating_add(self.limit);
        let is_complete = branches.iter().all(|branch| branch.event_count <= last_listed);
        let ledgers = branches.iter().map(|branch| ledger(branch, common_events)).collect();
        let summary = Record::default()
            .with("common_events", common_events)
            .with("next_after_event", if is_complete { 0 } else { last_listed });
        let mut page = Page::default()
            .with_headline(say!("the two ledgers differ after event {common_events}"))
            .one(summary)
            .many("ledgers", ledgers)
            .told("events", events)
            .many("requests_to_repeat", requests)
            .many("accounts_to_restrict", accounts);
        if !is_complete {
            page = page.with_warning(sentence!(
                "the list is incomplete: continue with --after-event {last_listed}"
            ));
        }
        if !unreachable.is_empty() {
            page = page.with_warning(sentence!(
                "these nodes did not respond, and may have further bookings: {}",
                unreachable.join(", ")
            ));
        }
        Ok(page)
    }
}

fn ledger(branch: &Branch, common_events: u64) -> Record {
    Record::default()
        .with("node_name", branch.node_name.as_str())
        .with("recovery_epoch", branch.recovery_epoch)
        .with("failover_id", branch.failover_id.to_string())
        .with("stopped", branch.is_superseded)
        .with("own_events", branch.event_count - common_events)
}

fn request(applied: &AppliedRequest) -> Record {
    Record::default()
        .with("actor", applied.actor.as_str())
        .with("request_id", applied.write_request_id.as_str())
        .with("log_index", applied.log_index)
}

fn account((account, event): (&u64, &u64)) -> Record {
    Record::default().with("account_id", *account).with("event", *event)
}
