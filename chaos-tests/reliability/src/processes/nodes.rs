//! Processes that are killed, stand still, are restarted or have a wrong clock.

use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::wait::eventually;

use super::bed::{Bed, DEADLINE};

/// An hour.
const JUMP_MS: i64 = 3_600_000;
/// 40 days, which would let every stored response expire.
const SHARED_STEP_MS: i64 = 40 * 24 * JUMP_MS;

/// Another one takes over.
pub(super) async fn kill_leader(bed: &mut Bed) -> anyhow::Result<u64> {
    let (machine, before) = bed.leader().await?;
    bed.kill(machine, "as the leader")?;
    let (_, after) = bed.leader().await?;
    bed.start(machine).await?;
    Ok(after.term - before.term)
}

/// The others go on, and it has to catch up: answers how many entries it missed.
pub(super) async fn kill_follower(bed: &mut Bed) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    bed.kill(machine, "as a follower")?;
    let (_, before) = bed.leader().await?;
    bed.for_a_while(200, 1_500).await;
    let (_, after) = bed.leader().await?;
    bed.start(machine).await?;
    Ok(after.last_log_index.saturating_sub(before.last_log_index))
}

/// Nothing commits without a city.
pub(super) async fn kill_city(bed: &mut Bed) -> anyhow::Result<u64> {
    let city = if bed.rng.chance(50) { "shanghai" } else { "wuhan" };
    let machines = bed.manned_in(city);
    for machine in &machines {
        bed.kill(*machine, "with its city")?;
    }
    bed.for_a_while(0, 700).await;
    let stands_still = bed.stands_still().await?;
    bed.heal().await?;
    Ok(u64::from(stands_still))
}

/// What was acknowledged is on the disks: answers how many came back with a log.
pub(super) async fn kill_all(bed: &mut Bed) -> anyhow::Result<u64> {
    let machines = bed.manned();
    for machine in &machines {
        bed.kill(*machine, "with all others")?;
    }
    for machine in &machines {
        bed.cluster.launch_with(*machine, &[])?;
    }
    let mut with_log = 0;
    for machine in machines {
        let status = bed.cluster.answering(machine, DEADLINE).await?;
        with_log += u64::from(status.last_log_index > 0);
    }
    Ok(with_log)
}

/// Stands still for longer than an election takes: another one leads, and when it wakes
/// it must not take itself for the leader.
pub(super) async fn pause_leader(bed: &mut Bed) -> anyhow::Result<u64> {
    let (machine, before) = bed.leader().await?;
    bed.note(machine, "stands still as the leader");
    bed.cluster.pause(machine)?;
    let after = bed.leader().await;
    bed.cluster.resume(machine)?;
    Ok(after?.1.term - before.term)
}

/// Answers whether nobody heard of it meanwhile.
pub(super) async fn pause_follower(bed: &mut Bed) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    bed.note(machine, "stands still");
    bed.cluster.pause(machine)?;
    bed.for_a_while(100, 2_500).await;
    let operator = bed.operator()?.with_timeout(Duration::from_millis(200));
    let answered = operator.status(&bed.cluster.endpoint(machine)?, 0).await;
    bed.cluster.resume(machine)?;
    Ok(u64::from(answered.is_err()))
}

/// A node comes back with another clock and is made to lead: it transfers the leadership.
/// One whose clock runs ahead stamps nothing meanwhile; one that runs behind moves no ledger time.
pub(super) async fn jump_clock(bed: &mut Bed, is_ahead: bool) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    let offset_ms = if is_ahead { JUMP_MS } else { -JUMP_MS };
    bed.kill(machine, &format!("to come back with its clock {offset_ms} ms off"))?;
    bed.cluster.launch_with(machine, &[&format!("--clock-offset-ms={offset_ms}")])?;
    bed.cluster.answering(machine, DEADLINE).await?;
    let node = bed.cluster.config(machine)?.node.id;
    let operator = bed.operator()?.with_timeout(Duration::from_secs(2));
    let felt = eventually("the wrong clock to be felt", DEADLINE, || async {
        let alarms = bed.status(machine).await?.alarm_list;
        let code = if is_ahead { "CLOCK_AHEAD" } else { "CLOCK_BEHIND" };
        Ok(alarms.iter().any(|alarm| alarm.code == code).then_some(()))
    });
    felt.await?;
    // Refused while it has not caught up.
    let _ = operator.hand_over("", node).await;
    bed.for_a_while(300, 1_500).await;
    bed.kill(machine, "to come back with the right clock")?;
    bed.start(machine).await?;
    Ok(1)
}

/// All clocks step forwards or backwards, and the leader is killed meanwhile. The checks of the
/// history show whether the step has entered the ledger.
pub(super) async fn step_all_clocks(bed: &mut Bed) -> anyhow::Result<u64> {
    let step_ms = if bed.rng.chance(70) { SHARED_STEP_MS } else { -SHARED_STEP_MS };
    let (leader, _) = bed.leader().await?;
    let stored_time = bed.data(leader)?.join("clock");
    eventually("the stored time", DEADLINE, || async { Ok(stored_time.exists().then_some(())) })
        .await?;
    bed.history.note(&format!("all clocks step by {step_ms} ms"));
    bed.time_source.as_ref().context("a time source")?.step_to(step_ms)?;
    eventually("the step to raise an alarm", DEADLINE, || async {
        let statuses = bed.cluster.statuses(0).await?;
        let mut alarms = statuses.iter().flat_map(|status| &status.alarm_list);
        Ok(alarms.any(|alarm| alarm.code == "CLOCK_STEPPED").then_some(()))
    })
    .await?;
    kill_leader(bed).await?;
    bed.for_a_while(300, 1_500).await;
    bed.time_source.as_ref().context("a time source")?.step_to(0)?;
    Ok(1)
}

/// Every node is stopped in order and started again, the leader whenever its turn comes.
pub(super) async fn restart_all(bed: &mut Bed) -> anyhow::Result<u64> {
    let mut restarted = 0;
    for machine in bed.manned() {
        bed.note(machine, "is restarted in order");
        bed.cluster.stop(machine).await?;
        bed.start(machine).await?;
        let (_, newest) = bed.leader().await?;
        bed.cluster.applied(machine, newest.applied_log_index, bed.copy_deadline()).await?;
        restarted += 1;
    }
    Ok(restarted)
}
