//! Passes this node's alarms to the Raft layer, which shares them with the node's peers. A leader
//! needs them to choose its successor, and a survivor to check a recovery plan.

use std::time::Duration;

use super::{clocks, damage, members, node};
use crate::raft::Replica;
use crate::services::rpc::gateway::Gateway;

const REFRESH_INTERVAL: Duration = Duration::from_millis(500);

/// Keeps the recorded alarm codes up to date, until the future is dropped. It computes only the
/// alarms that decide a node's fitness, which need no access to the disk.
pub(in crate::services) async fn share(gateway: Gateway) {
    let replica = &gateway.replica;
    let Replica::Member(consensus) = replica else { return std::future::pending().await };
    loop {
        let raft = replica.status();
        let mut alarms = members::of_epochs(replica);
        alarms.extend(damage::of(&consensus.data_condition()));
        alarms.extend(node::of_clock_and_log(&raft));
        alarms.extend(clocks::of(&consensus.clock_report().await, raft.clock_behind_ms.is_some()));
        let codes = alarms.iter().map(|alarm| alarm.code.name().to_owned());
        consensus.record_own_alarms(codes.collect());
        tokio::time::sleep(REFRESH_INTERVAL).await;
    }
}
