//! `failover compare`: lists the bookings in which the two ledgers of a split differ.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use clap::Args;
use registry_client::ClientError;
use registry_client::proto::Event;
use registry_client::recovery::{Bookings, Branch, Comparison, SplitError};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::{language, say, sentence, views};
use registry_support::errors::{Advice, Usage};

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
            SplitError::Client(error @ ClientError::Unavailable { .. }) => {
                let advice = "start a node of each ledger, and list both in --endpoints. A wiped ledger \
                              can no longer be compared";
                anyhow::Error::from(error).context(Advice(advice.to_owned()))
            }
            SplitError::Client(error) => anyhow::Error::from(error),
            other => Usage(other.to_string()).into(),
        })?;
        let Comparison { common_events, branches, unreachable, .. } = comparison;
        let after = self.after_event.max(common_events);
        let (mut events, mut requests, mut accounts) = (Vec::new(), Vec::new(), Vec::new());
        for branch in &branches {
            let own = client.bookings_of_branch(branch, after, self.limit).await?;
            if branch.is_superseded {
                requests.extend(requests_to_repeat(&own));
                accounts.extend(own.first_events.iter().map(account));
            }
            events.extend(own.events.iter().map(|it| event(&branch.node_name, it)));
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

/// Returns an event under a heading that names its ledger's node.
fn event(node: &str, event: &Event) -> Record {
    let view = views::event::event(event);
    let heading = [node, &event.event.to_string(), &view.words("kind"), &event.actor].join("  ");
    Record::default().with("node_name", node).with_text(heading).and(view)
}

/// One caller's request ids in a log entry, and the kinds of the events that they caused.
type IdsAndKinds<'a> = (Vec<&'a str>, BTreeSet<String>);

/// Returns a row for each request, in the order of the log. A delivery stores no request id, and
/// neither does a request that is more than 30 days old, so their rows come from their events.
fn requests_to_repeat(bookings: &Bookings) -> Vec<Record> {
    let mut entries: BTreeMap<(u64, &str), IdsAndKinds<'_>> = BTreeMap::new();
    for request in &bookings.requests {
        let (ids, _) = entries.entry((request.log_index, &request.actor)).or_default();
        ids.push(&request.write_request_id);
    }
    let is_of_caller = |actor: &str| !actor.is_empty() && !actor.starts_with("node/");
    for event in bookings.events.iter().filter(|event| is_of_caller(&event.actor)) {
        let (_, kinds) = entries.entry((event.log_index, &event.actor)).or_default();
        kinds.insert(views::event::what(event).0);
    }
    let mut rows = Vec::new();
    for ((log_index, actor), (ids, kinds)) in entries {
        let kinds = Vec::from_iter(kinds);
        let titles = kinds.iter().map(|kind| language::chosen().field(kind).unwrap_or(kind));
        let titles = Vec::from_iter(titles).join(", ");
        rows.extend(if ids.is_empty() { vec![""] } else { ids }.into_iter().map(|id| {
            Record::default()
                .with("actor", actor)
                .with("request_id", id)
                .with("log_index", log_index)
                .with_words("kinds", kinds.join(", "), titles.clone())
        }));
    }
    rows
}

fn account((account, event): (&u64, &u64)) -> Record {
    Record::default().with("account_id", *account).with("event", *event)
}
