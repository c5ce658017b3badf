//! A cluster under load goes from a released program to this one, node by node. Whoever
//! leads changes between the two all the time, and all must hold the same at every step:
//! what one of them writes into the log, the others apply. Then the rules that came with
//! this program are put in force.

mod later;
mod referenced;

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::wait::eventually;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{Consistency, GetStatusReply, RulesActivation};

use super::bed::{Bed, DEADLINE};
use crate::workload::Stage;

/// Questions that are answered under each leader.
const ANSWERS: usize = 200;
/// Exit code of a node whose program does not know the rules.
const OTHER_VERSION: i32 = 3;
/// First byte of an event with a salt.
const SALTED: u8 = 2;
/// The version of the rules that brings it.
const SALTED_SINCE: u32 = 5;

/// Clients work until it is through.
pub(super) async fn run(bed: &mut Bed, stage: &Stage, released: &Path) -> anyhow::Result<()> {
    let planned_end = stage.working_until().unwrap_or_default();
    stage.work_until(std::time::Duration::MAX);
    let (_, first) = bed.leader().await?;
    activate(bed, first.rules_known).await?;
    bed.history.note(&format!("the released program goes by rules {}", first.rules_known));

    let machines = bed.manned();
    // A city after the other would leave no old node there.
    let (shanghai, wuhan) = machines.split_at(machines.len() / 2);
    let order: Vec<u64> =
        shanghai.iter().zip(wuhan).flat_map(|(one, other)| [*one, *other]).collect();
    for (upgraded, machine) in order.iter().enumerate() {
        let status = replace(bed, *machine, None).await?;
        ensure!(status.rules_known >= first.rules_known, "{} forgot rules", status.node_name);
        lead(bed, *machine).await?;
        if let Some(old) = order.get(upgraded + 1) {
            lead(bed, *old).await?;
        }
        // Before the activation an upgrade can be taken back.
        if upgraded == order.len() / 2 {
            replace(bed, *machine, Some(released)).await?;
            lead(bed, *machine).await?;
            replace(bed, *machine, None).await?;
            switch_over_while_mixed(bed).await?;
        }
    }

    let (_, leader) = bed.leader().await?;
    let salted = salted_events(bed).await?;
    let may_be_salted = first.rules_known >= SALTED_SINCE;
    ensure!(may_be_salted || salted == 0, "{salted} events have a salt before the rules say so");
    let registry = bed.cluster.registry()?;
    let brings = (first.rules_known + 1..=leader.rules_known).contains(&referenced::SINCE);
    if brings {
        referenced::is_refused(&registry).await?;
    }
    later::prepare(&bed.cluster)?;
    later::are_answered_by(&bed.cluster, first.rules_known).await?;
    activate(bed, leader.rules_known).await?;
    let sent = later::are_answered_by(&bed.cluster, leader.rules_known).await?;
    bed.history
        .note(&format!("{sent} later commands were refused before their rules, and decided"));
    if brings {
        referenced::is_booked_once(&registry).await?;
    }
    for machine in &order {
        lead(bed, *machine).await?;
    }
    if leader.rules_known > first.rules_known {
        ensure!(salted_events(bed).await? > 0, "no event has a salt");
        stops(bed, released).await?;
    }
    let audited = bed.cluster.registryctl("auditor-1", ["audit"]).await;
    audited.context("an audit under load")?;
    stage.work_until(planned_end.max(bed.history.now()));
    Ok(())
}

/// Moves the leader to each city with the operator's command, while the nodes' releases differ.
async fn switch_over_while_mixed(bed: &Bed) -> anyhow::Result<()> {
    let versions: BTreeSet<String> =
        bed.cluster.statuses(0).await?.into_iter().map(|it| it.version).collect();
    let status = bed.cluster.registryctl("operator-1", ["cluster", "status"]).await?;
    let is_shown = status.contains("the nodes run different releases");
    ensure!(is_shown == (versions.len() > 1), "the nodes run {versions:?}, but: {status}");
    for city in ["wuhan", "shanghai"] {
        let switchover = ["failover", "switchover", "--to", city, "--for-now"];
        bed.cluster.registryctl("operator-1", switchover).await?;
        bed.history.note(&format!("a switchover has moved the leader to {city}"));
    }
    agree(bed).await
}

/// Puts the rules in force up to this version.
async fn activate(bed: &Bed, through: u32) -> anyhow::Result<()> {
    let in_force = |leader: GetStatusReply| leader.topology.map_or(0, |of| of.rules_version);
    let officers = bed.cluster.officers()?;
    for rules_version in in_force(bed.leader().await?.1) + 1..=through {
        let activation = RulesActivation { rules_version, document: "decision 1".to_owned() };
        let decided = officers.carry_out("", Command::RulesActivation(activation)).await;
        decided.with_context(|| format!("activating rules {rules_version}"))?;
    }
    agree(bed).await
}

/// A node goes on with its data as another program: as this build's when none is named.
async fn replace(
    bed: &mut Bed,
    machine: u64,
    program: Option<&Path>,
) -> anyhow::Result<GetStatusReply> {
    bed.note(machine, if program.is_some() { "goes back" } else { "is upgraded" });
    bed.cluster.stop(machine).await?;
    bed.cluster.run_by(program)?;
    let status = bed.start(machine).await?;
    let (_, leader) = bed.leader().await?;
    bed.cluster.applied(machine, leader.applied_log_index, DEADLINE).await?;
    Ok(status)
}

/// Makes a node lead until clients have been answered; then all must hold the same.
async fn lead(bed: &Bed, machine: u64) -> anyhow::Result<()> {
    let operator = bed.operator()?;
    eventually("a node to lead", DEADLINE, || async {
        if bed.leader().await?.0 == machine {
            return Ok(Some(()));
        }
        // Refused as long as it has not caught up.
        let _ = operator.hand_over("", machine).await;
        Ok(None)
    })
    .await?;
    bed.note(machine, "leads");
    let before = bed.history.count();
    eventually("clients to be answered", DEADLINE, || async {
        Ok((bed.history.count() >= before + ANSWERS).then_some(()))
    })
    .await?;
    agree(bed).await
}

async fn agree(bed: &Bed) -> anyhow::Result<()> {
    let held = bed.cluster.agreed_state(DEADLINE).await?;
    bed.history.note(&format!("all agree at log index {}", held.log_index));
    Ok(())
}

/// How many of the last events have one.
async fn salted_events(bed: &Bed) -> anyhow::Result<usize> {
    let registry = bed.cluster.registry()?;
    let reads = registry.reads();
    let last = reads.get_journal(Default::default()).await?.event_count;
    let mut events = reads.all_events(last.saturating_sub(100), None, Consistency::Linearizable);
    let mut salted = 0;
    while let Some(event) = events.next().await? {
        salted += usize::from(event.canonical.first() == Some(&SALTED));
        if event.event >= last {
            break;
        }
    }
    Ok(salted)
}

/// The released program must not go on by rules that it does not know.
async fn stops(bed: &mut Bed, released: &Path) -> anyhow::Result<()> {
    let machine = bed.follower().await?;
    bed.cluster.stop(machine).await?;
    bed.cluster.run_by(Some(released))?;
    bed.cluster.launch_with(machine, &[])?;
    let code = bed.cluster.exit_code(machine, DEADLINE).await?;
    ensure!(code == OTHER_VERSION, "the released program ended with {code}");
    bed.note(machine, "stops as the released program");
    bed.cluster.run_by(None)?;
    bed.start(machine).await?;
    agree(bed).await
}
