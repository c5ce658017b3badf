//! Upgrades a registry of version 1.0.0 with `basic` controls, node by node and under load.
//!
//! The leader alternates between the two releases, and all nodes must have the same state at every
//! step. The rules must stay while any member runs the old release, and must then rise without a
//! command.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::wait::eventually;
use registry_client::proto::{Consistency, DayState, GetStatusReply};
use registry_ledger::RULES_KNOWN;

use super::bed::{Bed, DEADLINE};
use crate::history::{Answered, Operation};
use crate::message::message;
use crate::workload::{Stage, credit_of};

/// The number of responses that clients get under each leader.
const ANSWERS: usize = 200;
/// The exit code of a node whose program does not know the rules.
const OTHER_VERSION: i32 = 3;
/// The rules of version 1.0.0.
const RELEASED_RULES: u32 = 16;

/// Keeps the clients working until the upgrade is complete. The exchange keeps the settlement day
/// of `last_date` open for as long as the clients work.
pub(super) async fn run(
    bed: &mut Bed,
    stage: &Stage,
    released: &Path,
    last_date: &str,
) -> anyhow::Result<()> {
    let planned_end = stage.working_until().unwrap_or_default();
    stage.work_until(Duration::MAX);
    let (_, status) = bed.leader().await?;
    ensure!(
        rules_of(&status) == RELEASED_RULES && !status.strict_controls,
        "{} is not version 1.0.0, which begins with rules {RELEASED_RULES} and basic controls",
        released.display()
    );
    let timeout = planned_end + DEADLINE;
    eventually("open pledges", timeout, || async { Ok(stage.has_open_work().then_some(())) })
        .await?;

    // The cities take turns, so that both cities are mixed for as long as possible.
    let machines = bed.manned();
    let (shanghai, wuhan) = machines.split_at(machines.len() / 2);
    let order: Vec<u64> =
        shanghai.iter().zip(wuhan).flat_map(|(one, other)| [*one, *other]).collect();
    let [first, second, .., last] = order[..] else { anyhow::bail!("too few nodes: {order:?}") };
    for (machine, next) in order.iter().zip(&order[1..]) {
        replace(bed, *machine, None).await?;
        lead(bed, *machine, RELEASED_RULES).await?;
        lead(bed, *next, RELEASED_RULES).await?;
    }
    switch_over_while_mixed(bed).await?;
    let deadline = bed.history.now() + timeout;
    while !is_open(bed, last_date).await? {
        ensure!(bed.history.now() < deadline, "the exchange has not opened {last_date}");
        lead(bed, last, RELEASED_RULES).await?;
        lead(bed, second, RELEASED_RULES).await?;
    }

    // The leader has then seen every member run the new release, but never all of them at once.
    replace(bed, first, Some(released)).await?;
    replace(bed, last, None).await?;
    for machine in [second, first, last] {
        lead(bed, machine, RELEASED_RULES).await?;
    }

    replace(bed, first, None).await?;
    eventually("the rules to rise", DEADLINE, || async {
        Ok((rules_of(&bed.leader().await?.1) == RULES_KNOWN).then_some(()))
    })
    .await?;
    bed.history.note(&format!("the rules have risen to version {RULES_KNOWN}"));
    ensure!(is_open(bed, last_date).await?, "{last_date} did not stay open");
    stage.is_upgraded.set(true);
    for machine in &order {
        lead(bed, *machine, RULES_KNOWN).await?;
    }
    refuses_to_go_back(bed, released).await?;
    bed.cluster.registryctl("auditor-1", ["audit"]).await.context("an audit under load")?;
    stage.work_until(planned_end.max(bed.history.now()));
    Ok(())
}

/// Checks the registry after the clients have finished their open work.
pub(super) async fn check_result(bed: &Bed) -> anyhow::Result<()> {
    let is_credit = |it: &&Operation| {
        matches!(it.answer, Answered::At(..))
            && it.question.request_id().and_then(credit_of).is_some()
    };
    let operations = bed.history.operations();
    for role in ["registry/", "bank/"] {
        let has_booked = operations.iter().filter(is_credit).any(|it| it.actor.starts_with(role));
        ensure!(has_booked, "officers book money before the change and banks after it: no {role}");
    }
    bed.cluster.registryctl("auditor-1", ["audit"]).await.context("the final audit").map(drop)
}

fn rules_of(status: &GetStatusReply) -> u32 {
    status.topology.as_ref().map_or(0, |topology| topology.rules_version)
}

async fn is_open(bed: &Bed, date: &str) -> anyhow::Result<bool> {
    let request = message!(GetDayRequest { date: date, consistency: Consistency::Linearizable });
    match bed.cluster.registry()?.reads().get_day(request).await {
        Err(error) if error.is_rejected_with("UNKNOWN_DAY") => Ok(false),
        reply => Ok(reply?.day.is_some_and(|day| day.state() == DayState::Open)),
    }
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

/// Restarts a node with another program, which is this build's if `program` is `None`.
async fn replace(bed: &mut Bed, machine: u64, program: Option<&Path>) -> anyhow::Result<()> {
    bed.note(machine, if program.is_some() { "goes back" } else { "is upgraded" });
    bed.cluster.stop(machine).await?;
    bed.cluster.run_by(program)?;
    bed.start(machine).await?;
    let (_, leader) = bed.leader().await?;
    bed.cluster.applied(machine, leader.applied_log_index, DEADLINE).await?;
    Ok(())
}

/// Lets a node lead until the clients have got responses. These rules must then be in force, and
/// all nodes must have the same state.
async fn lead(bed: &Bed, machine: u64, rules: u32) -> anyhow::Result<()> {
    let operator = bed.operator()?;
    eventually("a node to lead", DEADLINE, || async {
        if bed.leader().await?.0 == machine {
            return Ok(Some(()));
        }
        // A handover is refused until the node has caught up.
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
    let in_force = rules_of(&bed.leader().await?.1);
    ensure!(in_force == rules, "rules {in_force} are in force instead of rules {rules}");
    agree(bed).await
}

async fn agree(bed: &Bed) -> anyhow::Result<()> {
    let held = bed.cluster.agreed_state(DEADLINE).await?;
    bed.history.note(&format!("all agree at log index {}", held.log_index));
    Ok(())
}

/// Checks that the released program stops under rules that it does not know, and that it leaves the
/// node's data intact.
async fn refuses_to_go_back(bed: &mut Bed, released: &Path) -> anyhow::Result<()> {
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
