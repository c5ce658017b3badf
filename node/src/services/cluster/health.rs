//! The standard gRPC health service.
//!
//! A node is serving when its cluster is bootstrapped, its membership matches the layout, and it
//! knows a leader that has a quorum. A read-only copy is never serving.

use std::time::Duration;

use tokio::sync::watch;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;

use crate::raft::Replica;
use crate::services::rpc::feed::{HEARTBEAT_INTERVAL, HeartbeatTimer};

/// How often the node's health is checked. The interval is well below the election timeout.
const INTERVAL: Duration = Duration::from_millis(200);

/// Keeps the reporter up to date with the node's health, until the future is dropped.
pub(in crate::services) async fn report(
    replica: Replica,
    reporter: HealthReporter,
    services: &[&str],
    stopping: watch::Receiver<bool>,
) {
    let mut interval = tokio::time::interval(INTERVAL);
    let (mut reported, mut pulse) = (None, HeartbeatTimer::default());
    loop {
        interval.tick().await;
        let serving = replica.is_serving() && !*stopping.borrow();
        let changed = reported != Some(serving);
        // Watchers get every change of status. An unchanged status is repeated periodically as a
        // heartbeat.
        if changed || pulse.quiet_for() >= HEARTBEAT_INTERVAL {
            reported = Some(serving);
            set(&reporter, services, serving).await;
            pulse.told();
        }
        if changed {
            tracing::info!(serving, "health changed");
        }
    }
}

/// Sets the health status of every service.
pub(in crate::services) async fn set(reporter: &HealthReporter, services: &[&str], serving: bool) {
    let status = if serving { ServingStatus::Serving } else { ServingStatus::NotServing };
    // The empty service name means the whole node.
    reporter.set_service_status("", status).await;
    for service in services {
        reporter.set_service_status(service, status).await;
    }
}
