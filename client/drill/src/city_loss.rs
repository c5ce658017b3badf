//! The city loss drill: kills all nodes of a city and later brings the city back. In the dual-city
//! layout, two operators run the recovery. With a witness site, failover is automatic.

use std::time::Instant;

use anyhow::{Result, ensure};
use registry_support::clock::now_ms;
use registry_wording::text;

use crate::alerts::Situation;
use crate::course::Fault;
use crate::rehearsal::{PATIENCE, Rehearsal, names};
use crate::target::Node;

/// How long the operators' commands wait for the new nodes to receive the ledger.
const REBUILD_TIMEOUT_SECONDS: &str = "400";

/// Runs the drill in the witnessed layout: kills the leader's city, and the other sites continue.
pub(super) async fn survived(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let leader = rehearsal.leader().await?;
    let lost = rehearsal.target.members_in(&leader.city);
    let from = Instant::now();
    rehearsal.kill_temporarily(&lost).await?;
    let next = rehearsal.next_leader(|next| next.city != leader.city).await?;
    rehearsal.note(text!("the leader is now {} in {}", next.node_name, next.city));
    rehearsal.measured("city-loss", from).await?;
    rehearsal.observe(&Situation::NODES_LOST).await;
    rehearsal.start(&lost).await?;
    rehearsal.whole().await
}

/// Runs the drill in the dual-city layout: kills the leader's city, fails over to the recovery
/// city, and rebuilds the lost city from spare nodes.
pub(super) async fn recovered(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let before = rehearsal.record().await?;
    let lost_city = rehearsal.other_city(&before.recovery_city).await?;
    if rehearsal.leader().await?.city != lost_city {
        rehearsal.switch_over(&lost_city).await?;
    }
    let lost = rehearsal.target.members_in(&lost_city);
    let mut spares = rehearsal.target.spares_in(&lost_city);
    ensure!(
        spares.len() >= lost.len(),
        text!(
            "the target file lists {} spare nodes in {lost_city}, but {} are needed to rebuild that \
         city; no node was killed",
            spares.len(),
            lost.len()
        )
    );
    spares.truncate(lost.len());
    rehearsal.kill_temporarily(&lost).await?;
    rehearsal.observe(&Situation::OUTAGE).await;

    // Once the recovery has begun, starting the lost nodes no longer brings their city back.
    rehearsal.target.forget_down(&lost);
    let loses_preference = before.preferred_city == lost_city;
    if loses_preference {
        rehearsal.target.course.begins(Fault::PreferredCity(lost_city.clone()));
        rehearsal.note(text!(
            "the recovery clears the preferred city {lost_city}, and the drill restores it later"
        ));
    }
    let second = rehearsal.target.operator_path(1).display().to_string();
    let from = Instant::now();
    let recover = ["failover", "recover", "--lost", &lost_city, "--checker-identity", &second];
    let told = rehearsal.typed(&recover).await?;
    rehearsal.note(text!(
        "recovered in epoch {}: {} entries missing, states agree: {}, {} ms",
        told["recovery_epoch"],
        told["rpo_entries"],
        told["states_agree"],
        told["took_ms"]
    ));
    ensure!(
        told["rpo_entries"] == 0,
        text!("the recovery reports that log entries were lost: {told}")
    );
    ensure!(told["states_agree"] == true, text!("the survivors' states differ: {told}"));
    rehearsal.measured("city-loss", from).await?;
    returned(rehearsal, &lost_city, &lost, &spares).await?;
    if loses_preference {
        rehearsal.target.restore_preferred_city(&lost_city).await?;
        rehearsal.note(text!("{lost_city} is the preferred city again"));
    }
    Ok(())
}

async fn returned(
    rehearsal: &mut Rehearsal,
    city: &str,
    lost: &[Node],
    spares: &[Node],
) -> Result<()> {
    let from = Instant::now();
    rehearsal.start(lost).await?;
    let superseded = |statuses: &[registry_client::NodeStatus]| {
        let notices = |node: &Node| {
            let answers = statuses.iter().filter(|of| of.endpoint == node.endpoint);
            answers.filter_map(|of| of.status.as_ref().ok()).any(|of| of.superseded_by_epoch > 0)
        };
        lost.iter().all(notices).then_some(())
    };
    rehearsal
        .watch
        .until(
            "the lost city's nodes to detect that a failover has superseded them",
            PATIENCE,
            superseded,
        )
        .await?;
    rehearsal.note(text!(
        "the old nodes {} have detected that a failover has superseded them",
        names(lost)
    ));
    rehearsal.observe(&Situation::OLD_NODES_BACK).await;
    for node in lost {
        let wipe = ["failover", "wipe", "--node", &node.name];
        rehearsal.run_command_at(0, std::slice::from_ref(&node.endpoint), &wipe).await?;
    }
    rehearsal.down(lost).await?;

    rehearsal.start(spares).await?;
    rebuild(rehearsal, city, spares).await?;
    rehearsal.target.course.replaced(lost, spares);
    rehearsal.switch_over(city).await?;
    rehearsal.measured("failback", from).await
}

/// Brings the city back with the commands of the runbook, which end with a new sealed override.
async fn rebuild(rehearsal: &mut Rehearsal, city: &str, spares: &[Node]) -> Result<()> {
    let nodes = spares.iter().map(|node| node.endpoint.as_str()).collect::<Vec<_>>().join(",");
    let path = rehearsal.target.folder.join(format!("override-{}.json", now_ms()));
    let file = path.display().to_string();
    let decision = ["--city", city, "--document", "drill", "--timeout", REBUILD_TIMEOUT_SECONDS];
    let first = [&["failover", "rebuild"], &decision[..], &["--nodes", &nodes, "--out", &file]];
    let second = [&["failover", "approve-rebuild"], &decision[..]];
    rehearsal.run_together([&first.concat(), &second.concat()]).await?;
    let is_whole = |record: &registry_client::proto::Topology| {
        record.one_city.is_none() && record.in_force.len() == 2 && !record.overrides.is_empty()
    };
    rehearsal.wait_for_topology("both cities to be in the quorum", is_whole).await?;
    rehearsal.note("writes are durable in both cities again");
    rehearsal.note(text!("the new sealed override is {file}: store it offline in {city}"));
    Ok(())
}
