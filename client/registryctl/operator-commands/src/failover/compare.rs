//! `failover compare`: lists the bookings in which the two ledgers of a split differ.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use clap::Args;
use registry_client::ClientError;
use registry_client::actor::is_node;
use registry_client::proto::Event;
use registry_client::proto::event::What;
use registry_cluster::recovery::{
    Bookings, Branch, Comparison, SplitError, bookings_of_branch, compare_ledgers,
};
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
    #[arg(long, alias = "after", default_value_t = 0, value_name = "NUMBER")]
    after_event: u64,
}

impl Compare {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let client = global.operator()?;
        let comparison = compare_ledgers(&client).await.map_err(|error| match error {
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
            let own = bookings_of_branch(&client, branch, after, self.limit).await?;
            if branch.is_superseded {
                requests.extend(requests_to_repeat(&own));
                accounts.extend(accounts_to_restrict(&own));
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

/// Returns a row for each request, in the order of the log. A delivery stores no request id, and
/// neither does a request that is more than 30 days old, so their rows come from their events.
fn requests_to_repeat(bookings: &Bookings) -> Vec<Record> {
    let mut kinds: BTreeMap<(u64, &str), BTreeSet<String>> = BTreeMap::new();
    for event in bookings.events.iter().filter(|event| !is_node(&event.actor)) {
        let of_entry = kinds.entry((event.log_index, &event.actor)).or_default();
        of_entry.insert(views::event::what(event).0);
    }
    let stored = bookings.requests.iter();
    let mut rows: Vec<_> =
        stored.map(|it| ((it.log_index, &*it.actor), &*it.write_request_id)).collect();
    let with_id: BTreeSet<_> = rows.iter().map(|(key, _)| *key).collect();
    rows.extend(kinds.keys().filter(|key| !with_id.contains(key)).map(|key| (*key, "")));
    // The sort is stable, so the requests of one log entry keep their order.
    rows.sort_by_key(|((log_index, _), _)| *log_index);
    let rows = rows.into_iter().map(|(key @ (log_index, actor), id)| {
        let kinds: Vec<&str> = kinds.get(&key).into_iter().flatten().map(String::as_str).collect();
        let titles = kinds.iter().map(|kind| language::chosen().field(kind).unwrap_or(kind));
        Record::default()
            .with("actor", actor)
            .with("request_id", id)
            .with("log_index", log_index)
            .with_words("kinds", kinds.join(", "), Vec::from_iter(titles).join(", "))
    });
    rows.collect()
}

fn accounts_to_restrict(bookings: &Bookings) -> Vec<Record> {
    let opened = bookings.events.iter().flat_map(|event| match &event.what {
        Some(What::AccountOpened(it)) => it.account_id..it.account_id + 1,
        Some(What::AccountsLoaded(it)) => {
            it.first_account_id..it.first_account_id + u64::from(it.account_count)
        }
        _ => 0..0,
    });
    let opened: BTreeSet<u64> = opened.collect();
    let rows = bookings.first_events.iter().map(|(account, event)| {
        Record::default()
            .with("account_id", *account)
            .with("event", *event)
            .with("only_in_stopped_ledger", opened.contains(account))
    });
    rows.collect()
}

#[cfg(test)]
mod tests {
    use registry_client::proto::AppliedRequest;

    use super::*;

    #[test]
    fn the_requests_of_one_log_entry_keep_their_order() {
        let mut bookings = Bookings::default();
        let actors = ["firm/1", "bank/102", "firm/1"];
        bookings.requests.extend(actors.map(|actor| AppliedRequest {
            log_index: 7,
            actor: actor.to_owned(),
            write_request_id: "id".to_owned(),
        }));
        assert!(requests_to_repeat(&bookings).iter().map(|row| row.words("actor")).eq(actors));
    }
}
