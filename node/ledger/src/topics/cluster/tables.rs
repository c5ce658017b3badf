//! The state of the topic `cluster`, and the records that store it.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Restoration, Topology};
use crate::claims::{ClaimCheck, Claimant};
use crate::entry::Genesis;
use crate::store::{Opens, Recorded, tables};

tables! {
    pub(super) ClusterTables in cluster;

    /// The cluster as it was bootstrapped.
    Genesis(), by hand;
    /// The cluster topology, if it differs from the genesis.
    Topology(), by hand;
    /// The origin of the registry, if it was restored from a backup.
    Restoration() in restoration: Option<Restoration>;
    /// The last number that a failover has skipped, by series and last number before the gap.
    SkippedNumbers(series: u32, after: u64) in skipped: BTreeMap<(u32, u64), u64>;

    + {
        genesis: Recorded<Option<Genesis>>,
        /// The current cluster topology. It is `None` only while `genesis` is `None`.
        topology: Recorded<Option<Arc<Topology>>>,
    }
}

impl Claimant for ClusterTables {
    const CLAIMS: &[ClaimCheck] = &[];
}

// The topology's record depends on the genesis. Code that changes both must mark both records before
// it changes either.
impl Opens<Option<Genesis>> for record::Genesis {}
impl Opens<Option<Arc<Topology>>> for record::Topology {}
