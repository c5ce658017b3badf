//! Checks the links between the nodes in both directions, and compares the clocks.

use std::collections::BTreeSet;

use registry_client::proto::PeerLink;
use registry_presentation::language::worded;
use registry_presentation::output::Record;
use registry_presentation::sentence;
use serde_json::Value;

use super::finding::{Code, Findings};
use super::nodes::milliseconds;
use super::survey::{Node, Survey};

/// A switchover refuses clocks that differ by more than this.
const MAX_CLOCK_OFFSET_MS: i64 = 500;
/// The offset from this machine's clock is less precise, because it comes from a single request.
const MAX_LOCAL_CLOCK_OFFSET_MS: i64 = 10_000;

/// Adds the findings about links and clocks, and returns a row for each pair of members.
pub(super) fn check(survey: &Survey, findings: &mut Findings) -> Vec<Record> {
    let members = survey.members();
    for node in &members {
        for link in node.links().iter().filter(|link| !is_down(survey, link.node_id)) {
            check_link(survey, *node, link, findings);
        }
        check_clock(*node, findings);
    }
    check_local_clock(survey, findings);
    let listed = members.iter().flat_map(|node| &node.status.members);
    let ids: BTreeSet<u64> = listed.map(|member| member.node_id).collect();
    let link = |from: u64, to: u64| members.iter().find(|node| node.id() == from)?.link_to(to);
    let pairs =
        ids.iter().flat_map(|one| ids.range(one..).skip(1).map(move |other| (*one, *other)));
    let row = |(one, other)| {
        row([survey.name_of(one), survey.name_of(other)], link(one, other), link(other, one))
    };
    pairs.map(row).collect()
}

/// Returns whether neither this machine nor any node reaches a member. One finding about that member
/// then replaces the findings about its links.
fn is_down(survey: &Survey, node_id: u64) -> bool {
    let reaches = |link: &PeerLink| link.failure.is_empty() || link.rejected;
    let nodes = survey.responding();
    !nodes.iter().any(|node| node.id() == node_id || node.link_to(node_id).is_some_and(reaches))
}

fn check_link(survey: &Survey, from: Node<'_>, link: &PeerLink, findings: &mut Findings) {
    let (to, PeerLink { peer_address, failure, .. }) = (survey.name_of(link.node_id), link);
    let heartbeat_ms = from.setting("raft.heartbeat_interval_ms").and_then(|ms| ms.parse().ok());
    let is_slow = |heartbeat_ms: &u64| link.round_trip_us / 500 >= *heartbeat_ms;
    let finding = if !failure.is_empty() {
        let code = if link.rejected { Code::LinkRejected } else { Code::LinkDown };
        code.because(sentence!("cannot call {to} at {peer_address}: {failure}"))
    } else if let Some(heartbeat_ms) = heartbeat_ms.filter(is_slow) {
        let ms = milliseconds(link.round_trip_us);
        Code::LinkSlow.because(sentence!(
            "a round trip to {to} takes {ms} ms, at least half of the heartbeat interval of \
             {heartbeat_ms} ms"
        ))
    } else {
        return;
    };
    findings.add_for(&[from.name()], finding);
}

/// Reports a clock that differs from more than half of the clocks that its node can compare with.
fn check_clock(node: Node<'_>, findings: &mut Findings) {
    let reached = node.links().iter().filter(|link| link.failure.is_empty());
    let offsets: Vec<i64> = reached.map(|link| link.clock_offset_ms).collect();
    let far = offsets.iter().filter(|ms| ms.saturating_abs() > MAX_CLOCK_OFFSET_MS);
    let nearest = far.clone().min_by_key(|ms| ms.saturating_abs());
    let Some(offset_ms) = nearest.filter(|_| far.count() * 2 > offsets.len()) else { return };
    let ms = offset_ms.saturating_abs();
    let cause = match *offset_ms < 0 {
        true => sentence!("the node's clock is at least {ms} ms ahead of most other nodes"),
        false => sentence!("the node's clock is at least {ms} ms behind most other nodes"),
    };
    findings.add_for(&[node.name()], Code::ClockOffset.because(cause));
}

/// Compares the nodes with this machine, because all nodes may share one wrong time source.
fn check_local_clock(survey: &Survey, findings: &mut Findings) {
    let responding = survey.nodes.iter().filter(|node| node.status.is_ok());
    let nearest = responding.map(|node| node.clock_offset_ms.saturating_abs()).min();
    if let Some(ms) = nearest.filter(|ms| *ms > MAX_LOCAL_CLOCK_OFFSET_MS) {
        let cause =
            sentence!("this machine's clock differs from every node's clock by {ms} ms or more");
        findings.add(Code::LocalClockOffset.because(cause));
    }
}

fn row([from, to]: [String; 2], there: Option<&PeerLink>, back: Option<&PeerLink>) -> Record {
    let (state, round_trip, words) = direction(there);
    let (reverse_state, reverse_round_trip, reverse_words) = direction(back);
    let offset_ms = there.filter(|link| link.failure.is_empty()).map(|link| link.clock_offset_ms);
    Record::default()
        .with("from_node", from)
        .with("to_node", to)
        .with_words("round_trip_ms", round_trip, words)
        .with_words("reverse_round_trip_ms", reverse_round_trip, reverse_words)
        .with("clock_offset_ms", offset_ms)
        .with_detail("link_state", state)
        .with_detail("reverse_link_state", reverse_state)
}

/// Returns the state of one direction, its round-trip time, and the text for tables.
fn direction(link: Option<&PeerLink>) -> (&'static str, Value, String) {
    match link {
        None => ("not_checked", Value::Null, worded("NOT CHECKED")),
        Some(link) if !link.failure.is_empty() => ("down", Value::Null, worded("DOWN")),
        Some(link) => {
            let ms = milliseconds(link.round_trip_us);
            ("up", ms.into(), format!("{ms:.1}"))
        }
    }
}
