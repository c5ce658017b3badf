//! Checks of a follower that hears the leader, but cannot catch up.

use std::ops::ControlFlow;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::wait::eventually;
use registry_client::ReadClient;
use registry_client::backup::{BackupClient, LogRequest, stream_log};
use registry_client::proto::GetJournalRequest;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

const TIMEOUT: Duration = Duration::from_secs(60);

/// Checks that a subscriber, an archive and a load balancer all turn away from the lagging node.
pub(super) async fn check_that_clients_leave(
    cluster: &Cluster,
    lagging: u64,
    leader: u64,
) -> anyhow::Result<()> {
    eventually("the node to report its lag", TIMEOUT, || async {
        Ok(cluster.status(lagging).await?.is_lagging.then_some(()))
    })
    .await?;
    check_feed(cluster, lagging, leader).await?;
    for once in [true, false] {
        check_archive(cluster, lagging, leader, once).await?;
    }
    wait_for_health(cluster, lagging, ServingStatus::NotServing).await
}

async fn check_feed(cluster: &Cluster, lagging: u64, leader: u64) -> anyhow::Result<()> {
    let journal = cluster.registry()?.reads().get_journal(GetJournalRequest::default()).await?;
    let reads = ReadClient::new(cluster.connect_to("registry-officer-1", &[lagging, leader])?);
    let mut nodes = Vec::new();
    let feed = reads.watch_events(0, None, |reply| {
        nodes.extend(reply.stamp.map(|stamp| stamp.served_by_node));
        match reply.through_event < journal.event_count {
            true => ControlFlow::Continue(()),
            false => ControlFlow::Break(()),
        }
    });
    timeout(TIMEOUT, feed).await.context("the feed has stayed at the lagging node")??;
    nodes.dedup();
    assert_eq!(nodes, [lagging, leader]);
    Ok(())
}

async fn check_archive(
    cluster: &Cluster,
    lagging: u64,
    leader: u64,
    once: bool,
) -> anyhow::Result<()> {
    let status = cluster.status(leader).await?;
    let request = LogRequest {
        archive: "test".to_owned(),
        cluster_id: status.cluster_id,
        recovery_epoch: status.recovery_epoch,
        failover_id: 0,
        after_index: status.applied_log_index - 1,
        once,
        waits_for_purged_entries: false,
    };
    let client = BackupClient::new(cluster.connect_to("operator-1", &[lagging, leader])?);
    let (sender, mut replies) = mpsc::channel(1);
    let streaming = tokio::spawn(async move { stream_log(&client, request, sender).await });
    let next_entry = async {
        while replies.recv().await?.entries.is_empty() {}
        Some(())
    };
    let received = timeout(TIMEOUT, next_entry).await.context("the archive has stayed behind")?;
    streaming.abort();
    received.context("the archive has ended without the leader's newest entry")
}

pub(super) async fn wait_for_health(
    cluster: &Cluster,
    node: u64,
    expected: ServingStatus,
) -> anyhow::Result<()> {
    let health = HealthClient::new(cluster.channel("operator-1", node).await?);
    eventually(&format!("the health check to return {expected:?}"), TIMEOUT, || async {
        let reply = health.clone().check(HealthCheckRequest::default()).await?;
        Ok((reply.into_inner().status() == expected).then_some(()))
    })
    .await
}
