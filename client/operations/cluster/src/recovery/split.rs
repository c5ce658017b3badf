//! Compares the two ledgers of a split, by reading the journals of nodes on both sides.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use futures::future::join_all;
use registry_client::proto::posting::Line;
use registry_client::proto::{AppliedRequest, Event, ListLocalEventsReply};
use registry_client::{ClientError, OperatorClient};
use registry_wording::error_texts;

const PAGE_EVENTS: u32 = 1_000;

/// Why two ledgers could not be compared.
#[error_texts]
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SplitError {
    /// The responding nodes do not have exactly two ledgers.
    #[error(
        "the comparison needs the nodes of exactly two ledgers, but the responding nodes have \
         {ledgers}: list the nodes of both cities in --endpoints"
    )]
    NotTwoLedgers {
        /// The number of different recovery epochs among the responding nodes.
        ledgers: usize,
    },
    /// More than two ledgers have events of their own.
    #[error(
        "the nodes {nodes} each have a different ledger: compare the continuing ledger with each \
         other ledger, by listing two of these nodes in --endpoints"
    )]
    TooManyLedgers {
        /// The name of one node of each ledger.
        nodes: String,
    },
    /// A node failed.
    #[error(transparent)]
    Client(#[from] ClientError),
}

/// One of the two ledgers of a split.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Branch {
    /// The address of the node with the longest journal of this ledger.
    pub endpoint: String,
    /// That node's name.
    pub node_name: String,
    /// The ledger's recovery epoch.
    pub recovery_epoch: u64,
    /// The `failover_id` in the stamps of this ledger's responses.
    pub failover_id: u64,
    /// Whether another epoch has stopped this ledger.
    pub is_superseded: bool,
    /// The number of events in the ledger's journal.
    pub event_count: u64,
}

/// Where two ledgers diverge.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Comparison {
    /// The number of leading events that both ledgers have.
    pub common_events: u64,
    /// The two ledgers. A ledger that continues comes first.
    pub branches: [Branch; 2],
    /// The addresses that did not respond. Those nodes may have further events.
    pub unreachable: Vec<String>,
}

/// Some of one ledger's events, with the facts that the remedy of a split needs.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Bookings {
    /// The events, oldest first.
    pub events: Vec<Event>,
    /// The requests that caused the events.
    pub requests: Vec<AppliedRequest>,
    /// For each account, the first event that changes its balances or concerns one of its trades.
    pub first_events: BTreeMap<u64, u64>,
}

impl Bookings {
    fn add(&mut self, page: ListLocalEventsReply) {
        let posted = page.events.iter().flat_map(|event| {
            event.postings.iter().filter_map(|posting| match posting.line.as_ref()? {
                Line::Goods(goods) => Some((goods.account_id, event.event)),
                Line::Cash(cash) => Some((cash.account_id, event.event)),
                Line::GoodsPot(_) | Line::CashPot(_) => None,
            })
        });
        for (account, event) in
            posted.chain(page.trade_parties.iter().map(|it| (it.account_id, it.event)))
        {
            let first = self.first_events.entry(account).or_insert(event);
            *first = event.min(*first);
        }
        self.events.extend(page.events);
        // A log entry's events can span two pages, which then both list its requests.
        let listed = self.requests.last().map_or(0, |last| last.log_index);
        self.requests.extend(page.requests.into_iter().filter(|it| it.log_index > listed));
    }
}

/// Finds the two ledgers among all endpoints, and the event after which they differ. The
/// caller must be a registry officer or an auditor.
///
/// # Errors
/// Fails if the responding nodes do not have exactly two ledgers, or if a chosen node fails.
pub async fn compare_ledgers(operator: &OperatorClient) -> Result<Comparison, SplitError> {
    let calls = operator.connector().endpoints().into_iter().map(async |endpoint| {
        let reply = operator.local_events(&endpoint, 0, 1, false).await;
        (endpoint, reply)
    });
    let (mut replies, mut failures) = (Vec::new(), BTreeMap::new());
    for (endpoint, reply) in join_all(calls).await {
        match reply {
            Ok(reply) => replies.push((endpoint, reply)),
            Err(error) => drop(failures.insert(endpoint, error)),
        }
    }
    let unreachable = failures.keys().cloned().collect();
    let branches = without_ancestors(operator, branches(replies)).await?;
    let branches = <[Branch; 2]>::try_from(branches).map_err(|found| {
        let nodes: Vec<_> = found.iter().map(|it| it.node_name.as_str()).collect();
        match failures.into_values().next() {
            _ if found.len() > 2 => SplitError::TooManyLedgers { nodes: nodes.join(", ") },
            Some(error) => SplitError::Client(error),
            None => SplitError::NotTwoLedgers { ledgers: found.len() },
        }
    })?;
    let common_events = common_events(operator, &branches[0], &branches[1]).await?;
    Ok(Comparison { common_events, branches, unreachable })
}

/// Reads at most `limit` events of one ledger, beginning after the event `after`.
async fn events_of_branch(
    operator: &OperatorClient,
    branch: &Branch,
    after: u64,
    limit: u64,
) -> Result<Vec<Event>, ClientError> {
    Ok(read_branch(operator, branch, after, limit, false).await?.events)
}

/// Reads at most `limit` events of one ledger after the event `after`, with their requests and the
/// affected accounts.
///
/// # Errors
/// Any [`ClientError`].
pub async fn bookings_of_branch(
    operator: &OperatorClient,
    branch: &Branch,
    after: u64,
    limit: u64,
) -> Result<Bookings, ClientError> {
    read_branch(operator, branch, after, limit, true).await
}

async fn read_branch(
    operator: &OperatorClient,
    branch: &Branch,
    after: u64,
    limit: u64,
    with_requests: bool,
) -> Result<Bookings, ClientError> {
    let (mut bookings, mut position) = (Bookings::default(), after);
    let last = branch.event_count.min(after.saturating_add(limit));
    while position < last {
        let size = u32::try_from(last - position).unwrap_or(u32::MAX).min(PAGE_EVENTS);
        let page = operator.local_events(&branch.endpoint, position, size, with_requests).await?;
        let Some(newest) = page.events.last() else { break };
        position = newest.event;
        bookings.add(page);
    }
    Ok(bookings)
}

/// Removes branches whose events another branch has too, until two branches remain. A node that
/// missed a failover has such a journal.
async fn without_ancestors(
    operator: &OperatorClient,
    mut branches: Vec<Branch>,
) -> Result<Vec<Branch>, ClientError> {
    let mut by_length = branches.clone();
    by_length.sort_by_key(|branch| branch.event_count);
    for (place, shorter) in by_length.iter().enumerate() {
        for longer in &by_length[place + 1..] {
            if branches.len() > 2
                && common_events(operator, shorter, longer).await? == shorter.event_count
            {
                branches.retain(|branch| branch.endpoint != shorter.endpoint);
            }
        }
    }
    Ok(branches)
}

/// Finds the number of shared events by binary search. The ledgers never share an event after
/// they have diverged, because each event has its log position, its time and a salt.
async fn common_events(
    operator: &OperatorClient,
    one: &Branch,
    other: &Branch,
) -> Result<u64, ClientError> {
    let (mut shared, mut at_most) = (0, one.event_count.min(other.event_count));
    while shared < at_most {
        let middle = shared + (at_most - shared).div_ceil(2);
        let first = events_of_branch(operator, one, middle - 1, 1).await?;
        match first == events_of_branch(operator, other, middle - 1, 1).await? {
            true => shared = middle,
            false => at_most = middle - 1,
        }
    }
    Ok(shared)
}

/// Returns one branch for each recovery epoch. The result does not depend on the order of `replies`.
fn branches(mut replies: Vec<(String, ListLocalEventsReply)>) -> Vec<Branch> {
    replies.retain(|(_, reply)| reply.event_count > 0);
    replies.sort_by_key(|(endpoint, reply)| (Reverse(reply.event_count), endpoint.clone()));
    let mut by_epoch = BTreeMap::new();
    for (endpoint, reply) in replies {
        let ListLocalEventsReply {
            node_name,
            recovery_epoch,
            failover_id,
            is_superseded,
            event_count,
            ..
        } = reply;
        let longest =
            Branch { endpoint, node_name, recovery_epoch, failover_id, is_superseded, event_count };
        let (branch, stopped_minus_serving) =
            by_epoch.entry((recovery_epoch, reply.plan_sha256)).or_insert((longest, 0));
        // A single node may have missed that its ledger was stopped or chosen.
        *stopped_minus_serving += if is_superseded { 1 } else { -1 };
        branch.is_superseded = *stopped_minus_serving >= 0;
    }
    let mut branches: Vec<Branch> = by_epoch.into_values().map(|(branch, _)| branch).collect();
    branches.sort_by_key(|branch| (branch.is_superseded, Reverse(branch.recovery_epoch)));
    branches
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_ledger_is_read_from_its_longest_journal_in_any_order_of_nodes() {
        let node = |name: &str, plan: u8, event_count, is_superseded| {
            let reply = ListLocalEventsReply {
                node_name: name.to_owned(),
                recovery_epoch: 1,
                plan_sha256: vec![plan; 32].into(),
                is_superseded,
                event_count,
                ..Default::default()
            };
            (name.to_owned(), reply)
        };
        let mut nodes = vec![
            node("sh-1", 1, 8, true),
            node("sh-2", 1, 9, false),
            node("sh-4", 0, 0, false),
            node("wh-1", 2, 7, false),
            node("wh-2", 2, 7, false),
            node("wh-3", 2, 7, true),
        ];
        for _ in 0..nodes.len() {
            nodes.rotate_left(1);
            let found = branches(nodes.clone());
            let found: Vec<_> = found.iter().map(|it| (&*it.node_name, it.is_superseded)).collect();
            assert_eq!(found, [("wh-1", false), ("sh-2", true)]);
        }
    }
}
