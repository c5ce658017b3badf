//! Presents the health of nodes, and compares their state digests. `registry_cluster::health` has the
//! definition of a healthy node.

use std::collections::{BTreeMap, BTreeSet};

use registry_client::NodeStatus;
use registry_client::proto::GetStatusReply;
use registry_cluster::comparable;
use registry_cluster::health::Ailment;
pub(crate) use registry_cluster::health::Health;
use registry_presentation::sentence;

/// Returns the value of a node's field `health`.
pub(crate) fn health_name(ailment: Option<Ailment>) -> &'static str {
    ailment.map_or("OK", Ailment::name)
}

/// Returns one sentence for each responding node that is not healthy, in order of node id.
pub(crate) fn describe_unhealthy(health: &Health<'_>) -> Vec<String> {
    let describe = |status: &GetStatusReply| {
        let (name, ailment) = (&status.node_name, health.ailment_of(status)?);
        Some(sentence!("{name} is not healthy: {ailment}"))
    };
    let mut sentences: Vec<String> =
        health.responding().iter().filter_map(|(_, status)| describe(status)).collect();
    sentences.dedup();
    sentences
}

/// Returns a sentence that names each release with its nodes, if the nodes' releases differ.
pub(crate) fn describe_mixed_releases(health: &Health<'_>) -> Option<String> {
    let mut names: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (_, status) in health.responding() {
        names.entry(&status.version).or_default().insert(&status.node_name);
    }
    let listed = |(version, nodes): (&&str, &BTreeSet<&str>)| {
        [version, " (", &Vec::from_iter(nodes.iter().copied()).join(" "), ")"].concat()
    };
    let releases = names.iter().map(listed).collect::<Vec<_>>().join(", ");
    (names.len() > 1).then(|| {
        sentence!(
            "the nodes run different releases: {releases}; finish the upgrade with `registryctl \
             runbook rolling-upgrade`"
        )
    })
}

/// Returns the time since the last commit that the node knows of. Returns `None` if there was no
/// commit, or if the node does not report it.
pub(crate) fn commit_age_ms(status: &GetStatusReply) -> Option<i64> {
    Some(status.commit_age_ms).filter(|age| *age > 0)
}

/// A node's digest at the compared log index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DigestAt<'a> {
    Kept(&'a [u8]),
    NotReached,
    NotKept,
}

pub(crate) fn digest_at(status: &GetStatusReply, at_index: u64) -> DigestAt<'_> {
    match status.digest_at_index.as_ref() {
        [] if status.applied_log_index < at_index => DigestAt::NotReached,
        [] => DigestAt::NotKept,
        digest => DigestAt::Kept(digest),
    }
}

/// Returns whether all comparable nodes have the same state digest. Returns `None` if no digests
/// differ but some are missing.
pub(crate) fn digests_agree(nodes: &[NodeStatus], at_index: u64) -> Option<bool> {
    let answers = comparable(nodes).into_iter();
    let digests: Vec<DigestAt<'_>> = answers.map(|status| digest_at(status, at_index)).collect();
    let kept: BTreeSet<&[u8]> = digests
        .iter()
        .filter_map(|digest| match digest {
            DigestAt::Kept(digest) => Some(*digest),
            DigestAt::NotReached | DigestAt::NotKept => None,
        })
        .collect();
    let all = digests.iter().all(|digest| matches!(digest, DigestAt::Kept(_)));
    match kept.len() {
        2.. => Some(false),
        1 if all => Some(true),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(digest: &[u8]) -> NodeStatus {
        let status = GetStatusReply {
            bootstrapped: true,
            applied_log_index: 7,
            digest_at_index: digest.to_vec().into(),
            ..Default::default()
        };
        NodeStatus { endpoint: String::new(), status: Ok(status), clock_offset_ms: 0 }
    }

    #[test]
    fn digests_agree_only_when_every_responding_node_reports_the_same_digest() {
        assert_eq!(digests_agree(&[node(b"a"), node(b"a")], 7), Some(true));
        assert_eq!(digests_agree(&[node(b"a"), node(b"")], 7), None);
        assert_eq!(digests_agree(&[node(b"")], 9), None);
        assert_eq!(digests_agree(&[node(b"a"), node(b"b")], 7), Some(false));
        let status = node(b"").status.expect("it responds");
        assert_eq!(digest_at(&status, 9), DigestAt::NotReached);
        assert_eq!(digest_at(&status, 6), DigestAt::NotKept);
    }
}
