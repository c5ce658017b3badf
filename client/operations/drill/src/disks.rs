//! The disk drills: a node's disk is full for a while, or is rolled back to an older copy, as when
//! a VM snapshot is restored.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use registry_client::NodeStatus;
use registry_client::proto::Topology;
use registry_cluster::preflight::CAUGHT_UP_ENTRIES;
use registry_wording::text;

use crate::alerts::Situation;
use crate::rehearsal::{PATIENCE, Rehearsal};
use crate::target::Node;
use crate::watch::leader;

/// Maximum time to wait for a node with a full disk to exit. The log file is preallocated, so the
/// node may keep running long after its disk is full.
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);
/// A node that does not respond for this long is considered to have exited.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the disk stays full. It exceeds the restart delay of the node's systemd unit.
const FREE_DISK_DELAY: Duration = Duration::from_secs(12);
/// Delay between polls of the nodes, and between attempts to make a node a voter.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Fills a follower's disk and frees it again. The node's service unit must restart the node
/// without an operator's help.
pub(super) async fn full(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let node = rehearsal.follower().await?;
    let moves = rehearsal.target.has_small_disks();
    if moves {
        rehearsal.note(text!("moving {} to a separate small disk", node.name));
        rehearsal.target.stop(&node).await?;
        rehearsal.target.start_on_small_disk(&node).await?;
        rehearsal.whole().await?;
    }
    let from = Instant::now();
    rehearsal.note(text!("filling the disk of {}", node.name));
    rehearsal.target.fill_disk(&node).await?;
    if ends(rehearsal, &node).await {
        rehearsal.note(text!("{} has exited", node.name));
    } else {
        rehearsal.note(text!(
            "{} is still running, because its preallocated log file has free space",
            node.name
        ));
        rehearsal.kill(std::slice::from_ref(&node)).await?;
    }
    let ended_at = rehearsal.leader().await?.last_log_index;
    rehearsal.wait_for_alarm("MEMBER_UNREACHABLE", true).await?;
    rehearsal.observe(&Situation::NODES_LOST).await;
    tokio::time::sleep(FREE_DISK_DELAY).await;
    // The node may respond briefly after each restart, until its first write fails.
    let has = rehearsal.watch.said(&node).map_or(0, |status| status.last_log_index);
    ensure!(has <= ended_at, text!("{} is still writing, so its disk is not full", node.name));

    rehearsal.note(text!("freeing the disk of {}; the node must restart automatically", node.name));
    rehearsal.target.free_disk(&node).await?;
    rehearsal.whole().await?;
    rehearsal.note(text!("{} has restarted automatically", node.name));
    rehearsal.wait_for_alarm("MEMBER_UNREACHABLE", false).await?;
    rehearsal.measured("disk-full", from).await?;
    if moves {
        rehearsal.note(text!("moving {} back to its original disk", node.name));
        rehearsal.target.leave_small_disk(&node).await?;
        rehearsal.whole().await?;
    }
    Ok(())
}

/// Returns whether the node exits within `EXIT_TIMEOUT`.
async fn ends(rehearsal: &Rehearsal, node: &Node) -> bool {
    let (began, mut answered) = (Instant::now(), Instant::now());
    while began.elapsed() < EXIT_TIMEOUT {
        if rehearsal.watch.said(node).is_some() {
            answered = Instant::now();
        }
        if answered.elapsed() >= SILENCE_TIMEOUT {
            return true;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    false
}

/// Rolls a follower's disk back, checks that the node is fenced, and replaces it. The node cannot
/// detect the loss itself, but the other members know which entries it had acknowledged.
pub(super) async fn put_back(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let (node, spare) = replaceable(rehearsal).await?;
    rehearsal.note(text!("stopping {} and copying its disk", node.name));
    rehearsal.target.stop_temporarily(&node).await?;
    rehearsal.target.copy_disk(&node).await?;
    let copied = rehearsal.leader().await?.last_log_index;
    rehearsal.start(std::slice::from_ref(&node)).await?;
    rehearsal.whole().await?;
    wait_for_watermark(rehearsal, &node, copied).await?;

    let from = Instant::now();
    rehearsal.kill(std::slice::from_ref(&node)).await?;
    rehearsal.note(text!("rolling the disk of {} back to the older copy", node.name));
    rehearsal.target.put_back_disk(&node).await?;
    rehearsal.start(std::slice::from_ref(&node)).await?;
    let what = text!("{} to be fenced (barred from voting)", node.name);
    rehearsal.wait_for_status(&node, &what, |status| status.lacks_log_index > 0).await?;
    rehearsal.note(text!(
        "{} is fenced (barred from voting), because it has lost log entries that it had \
         acknowledged",
        node.name
    ));
    rehearsal.wait_for_alarm("MEMBER_FENCED", true).await?;
    rehearsal.measured("disk-put-back", from).await?;
    rehearsal.observe(&Situation::NODE_FENCED).await;

    let from = Instant::now();
    rehearsal.note(text!(
        "stopping {} permanently, and replacing it with {}",
        node.name,
        spare.name
    ));
    rehearsal.target.stop(&node).await?;
    rehearsal.start(std::slice::from_ref(&spare)).await?;
    rehearsal.admit(&spare).await?;
    seated(rehearsal, &node, &spare).await?;
    let votes = |record: &Topology| {
        let in_force = || record.in_force.iter().flat_map(|set| &set.node_ids);
        in_force().any(|id| *id == spare.id) && in_force().all(|id| *id != node.id)
    };
    rehearsal.wait_for_topology("the new node to become a voter", PATIENCE, votes).await?;
    let (gone, came) = (std::slice::from_ref(&node), std::slice::from_ref(&spare));
    rehearsal.target.course.replaced(gone, came);
    rehearsal.wait_for_alarm("MEMBER_FENCED", false).await?;
    rehearsal.whole().await?;
    rehearsal.measured("replacement", from).await
}

/// Picks a follower and a spare node in the same city. Prefers the recovery city, because the other
/// city needs its spare nodes for the city loss drill.
async fn replaceable(rehearsal: &Rehearsal) -> Result<(Node, Node)> {
    let leader = rehearsal.leader().await?.node_id;
    let first = rehearsal.record().await?.recovery_city;
    let target = &rehearsal.target;
    let mut pairs = [first].into_iter().chain(target.cities()).filter_map(|city| {
        let node = target.members_in(&city).into_iter().find(|node| node.id != leader)?;
        Some((node, target.spares_in(&city).into_iter().next()?))
    });
    pairs.next().context("the target file lists no spare node in the same city as a follower")
}

/// Waits until every other member knows that `node` has acknowledged entries after `copied`. The
/// members use this watermark to detect that the node has restarted with a shorter log.
async fn wait_for_watermark(rehearsal: &Rehearsal, node: &Node, copied: u64) -> Result<()> {
    let operator = rehearsal.target.operator()?;
    let deadline = Instant::now() + PATIENCE;
    for other in rehearsal.target.members().filter(|other| other.id != node.id) {
        loop {
            let told = operator.inspect(&other.endpoint, "").await?.evidence.unwrap_or_default();
            if told.held.iter().any(|of| of.node_id == node.id && of.log_index > copied) {
                break;
            }
            ensure!(
                Instant::now() < deadline,
                text!(
                    "{} has not learned which log entries {} has acknowledged",
                    other.name,
                    node.name
                )
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}

/// Makes `spare` a voter in place of `node`, as soon as `spare` has caught up with the log.
async fn seated(rehearsal: &mut Rehearsal, node: &Node, spare: &Node) -> Result<()> {
    let (id, replaced) = (spare.id.to_string(), node.id.to_string());
    let seat = ["cluster", "seat", "--node-id", &id, "--replaces", &replaced];
    let has_log = |statuses: &[NodeStatus]| {
        let newest = leader(statuses)?.applied_log_index;
        let own = statuses.iter().find(|of| of.endpoint == spare.endpoint)?.status.as_ref().ok()?;
        (own.applied_log_index + CAUGHT_UP_ENTRIES >= newest).then_some(())
    };
    rehearsal
        .watch
        .until(&text!("{} to catch up with the log", spare.name), PATIENCE, has_log)
        .await?;
    let deadline = Instant::now() + PATIENCE;
    loop {
        match rehearsal.typed(&seat).await {
            Err(error)
                if format!("{error:#}").contains("NOT_CAUGHT_UP") && Instant::now() < deadline => {}
            seated => return seated.map(drop),
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
