//! `failover compare`: lists the bookings in which the two ledgers of a split differ.

use anyhow::Result;
use clap::Args;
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
        let mut events = Vec::new();
        for branch in &branches {
            let ledger = Record::default().with("node_name", branch.node_name.as_str());
            let own = client.events_of_branch(branch, after, self.limit).await?;
            events.extend(own.iter().map(|event| ledger.clone().and(views::event::event(event))));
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
            .told("events", events);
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
        .with("stopped", branch.is_superseded)
        .with("own_events", branch.event_count - common_events)
}
