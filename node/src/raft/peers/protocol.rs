//! Version negotiation for the peer protocol. Every call states the versions that the caller
//! supports, and a node rejects a caller with no version in common.
//!
//! A change that an older release could misinterpret needs a new version. The release that
//! introduces it supports both versions, so that a rolling upgrade is possible.

use std::ops::RangeInclusive;

use registry_wording::{error_texts, text};
use tonic::metadata::{Ascii, MetadataMap, MetadataValue};

/// The protocol versions that this release supports.
const SUPPORTED_VERSIONS: RangeInclusive<u32> = 1..=1;
/// `SUPPORTED_VERSIONS` formatted as a header value.
const SUPPORTED_VERSIONS_HEADER: &str = "1-1";
/// Metadata key for the peer protocol versions that the caller supports. Every call carries it.
pub(in crate::raft) const HEADER: &str = "peer-protocol";

/// The error for a caller with no protocol version in common with this node.
#[error_texts]
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
#[error(
    "this node supports versions {} to {} of the peer protocol, but node {node_id} {theirs}: \
     upgrade one release at a time, so that both nodes have a protocol version in common",
    own.start(),
    own.end()
)]
pub(in crate::raft) struct Incompatible {
    node_id: u64,
    own: RangeInclusive<u32>,
    theirs: String,
}

/// Returns the header value that lists the peer protocol versions of this release.
pub(in crate::raft) fn spoken() -> MetadataValue<Ascii> {
    MetadataValue::from_static(SUPPORTED_VERSIONS_HEADER)
}

/// Rejects a caller that supports none of this node's protocol versions.
pub(in crate::raft) fn check(node_id: u64, metadata: &MetadataMap) -> Result<(), Incompatible> {
    check_against(SUPPORTED_VERSIONS, node_id, metadata)
}

fn check_against(
    own: RangeInclusive<u32>,
    node_id: u64,
    metadata: &MetadataMap,
) -> Result<(), Incompatible> {
    let told = metadata.get(HEADER).and_then(|value| value.to_str().ok());
    let theirs = match told.and_then(versions) {
        Some(theirs) if theirs.start() <= own.end() && own.start() <= theirs.end() => {
            return Ok(());
        }
        Some(theirs) => text!("supports versions {} to {}", theirs.start(), theirs.end()),
        None => "does not state which versions it supports".to_owned(),
    };
    Err(Incompatible { node_id, own, theirs })
}

fn versions(told: &str) -> Option<RangeInclusive<u32>> {
    let (first, last) = told.split_once('-')?;
    let (first, last) = (first.parse().ok()?, last.parse().ok()?);
    (first <= last).then_some(first..=last)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn says(versions: &str) -> MetadataMap {
        let mut metadata = MetadataMap::new();
        metadata.insert(HEADER, versions.parse().expect("a header's value"));
        metadata
    }

    #[test]
    fn nodes_with_a_version_in_common_talk_and_others_are_refused_plainly() {
        let against = |versions: &str| check_against(2..=3, 12, &says(versions));
        for versions in ["2-3", "1-2", "3-4", "1-9", "3-3"] {
            assert_eq!(against(versions), Ok(()), "{versions}");
        }
        for versions in ["1-1", "4-5", "3-2", "", "2", "-", "x-3", "2-3-4"] {
            assert!(against(versions).is_err(), "{versions}");
        }
        assert!(check(12, &MetadataMap::new()).is_err(), "it says nothing");
        let told = against("1-1").expect_err("an earlier program").to_string();
        assert!(
            told.contains("2 to 3") && told.contains("node 12 supports versions 1 to 1"),
            "{told}"
        );
    }

    #[test]
    fn a_program_understands_itself() {
        let mut metadata = MetadataMap::new();
        metadata.insert(HEADER, spoken());
        assert_eq!(check(12, &metadata), Ok(()));
        assert_eq!(versions(SUPPORTED_VERSIONS_HEADER), Some(SUPPORTED_VERSIONS));
    }
}
