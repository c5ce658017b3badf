//! Nodes that lost their disk, and others that take their places.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::link::Command;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::new_request_id;
use registry_client::proto::{AdmitNodeRequest, SeatNodeRequest};
use registry_cluster::is_fenced;

use super::bed::{Bed, DEADLINE};

/// What happens while a node takes another's place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meanwhile {
    Nothing,
    /// The snapshot that it gets is interrupted.
    SnapshotBreaks,
    /// Who leads dies once the change is decided.
    LeaderDies,
    /// Two of the city's voters die while the new node is a learner.
    VotersDie,
}

/// While a snapshot is to be interrupted.
const SLOW_BYTES_PER_S: u64 = 400_000;
/// So many entries at least a disk lacks that is put back.
const MISSED_ENTRIES: u64 = 50;
/// So much of it has arrived then.
const ARRIVED_BYTES: u64 = 200_000;

/// A node loses its disk and comes back under its old id: the others refuse it, for it has
/// forgotten what it acknowledged. Another one takes its place.
pub(super) async fn wipe(bed: &mut Bed) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    bed.kill(machine, "and loses its disk")?;
    bed.empty(machine)?;
    bed.start(machine).await?;
    eventually("the others to refuse it", DEADLINE, || async {
        let statuses = bed.cluster.statuses(0).await?;
        let alarms = statuses.iter().flat_map(|status| &status.alarms);
        let refused = alarms.filter(|alarm| alarm.contains("another data folder")).count();
        Ok((refused > 0).then_some(()))
    })
    .await?;
    replace(bed, machine, Meanwhile::Nothing).await
}

/// A node's disk is put back from an older copy, as a virtual machine is from its snapshot.
/// It is fenced, and another one takes its place; unless it has caught up with a new leader
/// before anybody could tell it, which felt like nothing.
pub(super) async fn put_back(bed: &mut Bed) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    bed.kill(machine, "and its disk is copied")?;
    let (data, older) = (bed.data(machine)?, bed.cluster.plan().work_dir().join("older-copy"));
    if older.exists() {
        std::fs::remove_dir_all(&older)?;
    }
    scratch::copy(&data, &older)?;
    let before = bed.start(machine).await?;
    eventually("it to acknowledge more", bed.copy_deadline(), || async {
        let applied_log_index = bed.status(machine).await?.applied_log_index;
        Ok((applied_log_index > before.last_log_index + MISSED_ENTRIES).then_some(()))
    })
    .await?;
    bed.kill(machine, "and its disk is put back from the copy")?;
    bed.empty(machine)?;
    scratch::copy(&older, &data)?;
    std::fs::remove_dir_all(&older)?;
    bed.start(machine).await?;
    let (_, newest) = bed.leader().await?;
    let is_fenced =
        eventually("it to be fenced, or to have caught up", bed.copy_deadline(), || async {
            let status = bed.status(machine).await?;
            let has_caught_up = status.applied_log_index >= newest.last_log_index;
            Ok((is_fenced(&status) || has_caught_up).then(|| is_fenced(&status)))
        })
        .await?;
    if !is_fenced {
        bed.note(machine, "has caught up");
        return Ok(0);
    }
    bed.note(machine, "is fenced");
    eventually("the leader to name it", DEADLINE, || async {
        let (_, leader) = bed.leader().await?;
        let mut alarms = leader.alarms.iter();
        Ok(alarms.any(|alarm| alarm.contains("counts as lost")).then_some(()))
    })
    .await?;
    replace(bed, machine, Meanwhile::Nothing).await
}

/// A follower that is well lets another take its place, under a fault.
pub(super) async fn change(bed: &mut Bed, meanwhile: Meanwhile) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    replace(bed, machine, meanwhile).await
}

/// A new node on the free machine of the city takes the place of another one, as
/// `docs/runbooks/node-replaced.md` has it. Answers how much of what was to happen
/// meanwhile did.
pub(super) async fn replace(bed: &mut Bed, old: u64, meanwhile: Meanwhile) -> anyhow::Result<u64> {
    let city = bed.city_of(old)?;
    let members = bed.manned();
    let free = bed.machines_in(&city).into_iter().find(|it| !members.contains(it));
    let new = free.context("a free machine")?;
    let old_id = bed.cluster.config(old)?.node.id;
    bed.empty(new)?;
    let id = bed.cluster.renew(new, &members)?;
    bed.history.note(&format!("node {id} takes the place of node {old_id}: {meanwhile:?}"));
    bed.start(new).await?;

    if meanwhile == Meanwhile::SnapshotBreaks {
        eventually("the beginning of the log to be purged", DEADLINE, || async {
            Ok((bed.leader().await?.1.purged_log_index > 0).then_some(()))
        })
        .await?;
    }
    let links = bed.links.clone();
    let quiet = match meanwhile {
        Meanwhile::SnapshotBreaks => Some(links.free.lock().await),
        _ => None,
    };
    if quiet.is_some() {
        links.emulator.apply_all(&Command::bandwidth(new, members.as_slice(), SLOW_BYTES_PER_S));
    }
    admit(bed, new).await?;
    let mut felt = 1;
    if quiet.is_some() {
        felt = interrupt(bed, new).await?;
        drop(quiet);
    }
    if meanwhile == Meanwhile::VotersDie {
        kill_voters_beside(bed, new).await?;
    }
    seat(bed, id, old_id).await?;
    if meanwhile == Meanwhile::LeaderDies {
        let (leader, before) = bed.leader().await?;
        bed.kill(leader, "as the leader that changes the members")?;
        felt = bed.leader().await?.1.term - before.term;
        bed.start(leader).await?;
    }
    eventually("the new voter to be in force", DEADLINE, || async {
        let topology = bed.leader().await?.1.topology.unwrap_or_default();
        let sets = topology.in_force.iter().flat_map(|set| &set.node_ids);
        let voters: BTreeSet<u64> = sets.copied().collect();
        Ok((voters.contains(&id) && !voters.contains(&old_id)).then_some(()))
    })
    .await?;
    if bed.cluster.running().any(|running| running == old) {
        // It may have ended by itself when it was told.
        bed.cluster.kill(old)?;
    }
    bed.moved(old, new);
    Ok(felt)
}

/// Kills two voters of a learner's city. The third voter and the learner are not a majority.
async fn kill_voters_beside(bed: &mut Bed, learner: u64) -> anyhow::Result<()> {
    let (_, leader) = bed.leader().await?;
    bed.cluster.applied(learner, leader.applied_log_index, bed.copy_deadline()).await?;
    let voters = bed.manned_in(&bed.city_of(learner)?).split_off(1);
    for voter in &voters {
        bed.kill(*voter, "beside a learner")?;
    }
    let operator = bed.operator()?.with_timeout(Duration::from_millis(1_500));
    let write = operator.prefer_city(Default::default()).await;
    ensure!(write.is_err(), "a write was acknowledged with the help of a learner");
    for voter in voters {
        bed.start(voter).await?;
    }
    Ok(())
}

async fn admit(bed: &Bed, machine: u64) -> anyhow::Result<()> {
    let node = &bed.cluster.config(machine)?.node;
    let request = AdmitNodeRequest {
        request_id: new_request_id()?,
        node_id: node.id,
        node_name: node.name.clone(),
        city: node.city.clone(),
        peer_address: node.peer_listen.to_string(),
        client_address: node.client_listen.to_string(),
    };
    let operator = bed.operator()?;
    eventually("the new node to be admitted", DEADLINE, || async {
        operator.admit_node(request.clone()).await?;
        Ok(Some(()))
    })
    .await
}

async fn seat(bed: &Bed, node_id: u64, replaces_node_id: u64) -> anyhow::Result<()> {
    let request = SeatNodeRequest { request_id: new_request_id()?, node_id, replaces_node_id };
    let operator = bed.operator()?;
    // Refused until it has the log.
    eventually("the new node to be given a vote", bed.copy_deadline(), || async {
        operator.seat_node(request.clone()).await?;
        Ok(Some(()))
    })
    .await
}

/// Breaks every connection to a node once a part of the snapshot is there, and waits until
/// it has all of it; answers how many connections that were.
async fn interrupt(bed: &Bed, new: u64) -> anyhow::Result<u64> {
    let emulator = &bed.links.emulator;
    let arrived = || -> u64 {
        let reports = emulator.report();
        let to_it = reports.iter().filter(|it| it.route.to_node == new);
        to_it.map(|it| it.counts.there.bytes_delivered).sum()
    };
    let before = arrived();
    eventually("a part of the snapshot to arrive", DEADLINE, || async {
        Ok((arrived() - before > ARRIVED_BYTES).then_some(()))
    })
    .await?;
    let report = emulator.report();
    let members = bed.manned();
    let reset = Command::Reset { one: new.into(), other: members[..].into(), refuse_ms: 300 };
    emulator.apply(&reset);
    let broken = eventually("connections to break", DEADLINE, || async {
        let broken = reset.bites(&report, &emulator.report());
        Ok((broken > 0).then_some(broken))
    });
    let broken = broken.await?;
    tokio::time::sleep(Duration::from_millis(300)).await;
    emulator.heal();
    eventually("the snapshot to be installed", bed.copy_deadline(), || async {
        let counters = bed.status(new).await?.counters.unwrap_or_default();
        Ok((counters.snapshots_installed > 0).then_some(()))
    })
    .await?;
    Ok(broken)
}
