//! Two cities and a third place: a lost city is survived without an operator.

use std::time::Duration;

use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::machine::Machine;

use super::{
    DEADLINE, interrupted_for_less_than, nobody_noticed, probes, record, some_more, start, stop,
    voters,
};

/// From the loss of a city to the next answered write.
const RTO: Duration = Duration::from_secs(5);

#[tokio::test(flavor = "multi_thread")]
async fn the_loss_of_the_leading_city_is_survived_within_five_seconds() -> anyhow::Result<()> {
    let mut cluster = start("witnessed-city-lost", Layout::Witnessed, &[]).await?;
    let first = record(&cluster, "five voters", |_| true).await?;
    assert_eq!(voters(&first), [[11, 12, 21, 22, 31]]);
    let leader = cluster.leader().await?;
    assert_ne!(leader.city, "beijing", "the third place does not lead");
    let (working, machine) = (probes(&cluster)?, Machine::watch(&cluster)?);
    some_more(&working).await?;
    let lost = cluster.nodes_in(&leader.city);
    cluster.kill_each(&lost)?;
    let next = cluster
        .leader_when("a leader in the other city", |next| {
            next.city != leader.city && next.city != "beijing"
        })
        .await?;
    let logs = stop(working).await?;
    interrupted_for_less_than(RTO, &logs, &machine.stalls(&cluster));
    nobody_noticed(&cluster, &logs).await?;
    assert_ne!(next.city, leader.city);
    cluster.restart_each(&lost).await?;
    assert_eq!(cluster.held_states(DEADLINE).await?.len(), 5);
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_third_place_leads_only_to_transfer_leadership_when_it_alone_has_the_newest_entries()
-> anyhow::Result<()> {
    let mut cluster = start("witness-has-the-newest", Layout::Witnessed, &[]).await?;
    cluster.registryctl("operator-1", ["failover", "prefer", "--city", "shanghai"]).await?;
    let leader = cluster.leader_when("a leader in shanghai", |it| it.city == "shanghai").await?;
    // Wuhan stands still: what is committed now only Shanghai and Beijing have.
    cluster.pause_each(&[21, 22])?;
    let (working, machine) = (probes(&cluster)?, Machine::watch(&cluster)?);
    let before = leader.last_log_index;
    cluster
        .status_when(leader.node_id, "entries that Wuhan lacks", |it| {
            it.last_log_index > before + 5
        })
        .await?;
    cluster.kill_each(&[11, 12])?;
    cluster.resume_each(&[21, 22])?;
    cluster.leader_when("a leader in wuhan", |leader| leader.city == "wuhan").await?;
    let logs = stop(working).await?;
    interrupted_for_less_than(RTO, &logs, &machine.stalls(&cluster));
    nobody_noticed(&cluster, &logs).await?;
    cluster.restart_each(&[11, 12]).await?;
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}
