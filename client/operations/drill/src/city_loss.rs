//! The city loss drill: kills all nodes of a city and later brings the city back. In the dual-city
//! layout, two operators run the recovery. With a witness site, failover is automatic.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use registry_client::NodeStatus;
use registry_client::proto::Topology;
use registry_support::clock::now_ms;
use registry_wording::text;

use crate::alerts::Situation;
use crate::course::Fault;
use crate::drills::Drill;
use crate::rehearsal::{PATIENCE, Rehearsal, names};
use crate::target::Node;

/// How long the operators' commands wait for the new nodes to receive the ledger.
const REBUILD_TIMEOUT_SECONDS: &str = "400";
/// How long the drill waits for operators who bring the city back themselves.
const RUNBOOK_TIMEOUT: Duration = Duration::from_hours(4);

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

/// Runs the drill in the dual-city layout: kills a city while it leads, fails over to the other city,
/// and brings the lost city back with new nodes.
pub(super) async fn recovered(rehearsal: &mut Rehearsal, drill: Drill) -> Result<()> {
    rehearsal.whole().await?;
    let before = rehearsal.record().await?;
    let standby = rehearsal.other_city(&before.recovery_city).await?;
    let (lost_city, sealed) = match drill {
        Drill::RecoveryCityLoss => {
            (&before.recovery_city, Some(usable_override(rehearsal, &standby).await?))
        }
        _ => (&standby, None),
    };
    if rehearsal.leader().await?.city != *lost_city {
        rehearsal.switch_over(lost_city).await?;
    }
    let lost = rehearsal.target.members_in(lost_city);
    rehearsal.kill_temporarily(&lost).await?;
    rehearsal.observe(&Situation::OUTAGE).await;
    let mut recover = vec!["failover", "recover", "--lost", lost_city];
    recover.extend(sealed.iter().flat_map(|file| ["--override", file]));
    // If the failover would be refused, the drill can still be undone by starting the lost nodes.
    rehearsal.typed(&[&recover[..], &["--dry-run"]].concat()).await?;

    rehearsal.target.forget_down(&lost);
    let loses_preference = before.preferred_city == *lost_city;
    if loses_preference {
        rehearsal.target.course.begins(Fault::PreferredCity(lost_city.clone()));
        rehearsal.note(text!(
            "the recovery clears the preferred city {lost_city}, and the drill restores it later"
        ));
    }
    let approved = fail_over(rehearsal, &recover).await?;
    rehearsal.measured(drill.name(), approved).await?;
    let file = returned(rehearsal, lost_city, &lost).await?;
    if sealed.is_some() {
        let right = ["failover", "right", "--city", lost_city, "--document", "drill"];
        let is_moved = |it: &Topology| it.recovery_city == *lost_city;
        rehearsal.by_two(&right, "the recovery right to move back", is_moved).await?;
        // That override was for the city that is now the recovery city again.
        file.iter().try_for_each(std::fs::remove_file)?;
        let file = new_override(rehearsal, &standby).await?;
        rehearsal.note(text!("the new sealed override is {file}: store it offline in {standby}"));
    } else if let Some(file) = file {
        rehearsal.note(text!("the new sealed override is {file}: store it offline in {standby}"));
    }
    if loses_preference {
        rehearsal.target.restore_preferred_city(lost_city).await?;
        rehearsal.note(text!("{lost_city} is the preferred city again"));
    }
    Ok(())
}

/// Returns the target's override file after verifying it, or else seals a new override.
async fn usable_override(rehearsal: &mut Rehearsal, city: &str) -> Result<String> {
    let Some(file) = &rehearsal.target.r#override else {
        return new_override(rehearsal, city).await;
    };
    let file = rehearsal.target.folder.join(file).display().to_string();
    let authority = rehearsal.target.peer_authority().display().to_string();
    let verify = ["failover", "verify-override", &file, "--peer-ca", &authority];
    let verified = rehearsal.typed(&verify).await?;
    ensure!(
        verified["city"] == city
            && verified["recovery_epoch"] == rehearsal.record().await?.recovery_epoch,
        text!("{file} is not the current override of {city}; no node was killed")
    );
    Ok(file)
}

async fn new_override(rehearsal: &mut Rehearsal, city: &str) -> Result<String> {
    let (file, before) = (override_path(rehearsal), rehearsal.record().await?.overrides);
    let issue = ["failover", "override", "--city", city, "--document", "drill", "--out", &file];
    rehearsal.by_two(&issue, "the override to be approved", |it| it.overrides != before).await?;
    rehearsal.whole().await?;
    rehearsal.typed(&["failover", "seal", &file]).await?;
    Ok(file)
}

fn override_path(rehearsal: &Rehearsal) -> String {
    rehearsal.target.folder.join(format!("override-{}.json", now_ms())).display().to_string()
}

/// Runs the failover, and returns the time of the second operator's approval.
async fn fail_over(rehearsal: &mut Rehearsal, recover: &[&str]) -> Result<Instant> {
    let second = rehearsal.target.operator_path(1).display().to_string();
    let mut recover = recover.to_vec();
    if rehearsal.target.has_second_operator() {
        recover.extend(["--checker-identity", &second]);
    }
    let from = Instant::now();
    let told = rehearsal.typed(&recover).await?;
    let approved = from + Duration::from_millis(told["approved_after_ms"].as_u64().unwrap_or(0));
    rehearsal.decided = Some(approved);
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
    Ok(approved)
}

/// Brings the lost city back. Returns the file of the new override, if the drill has made it.
async fn returned(rehearsal: &mut Rehearsal, city: &str, lost: &[Node]) -> Result<Option<String>> {
    let from = Instant::now();
    rehearsal.start(lost).await?;
    let superseded = |statuses: &[NodeStatus]| {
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

    let spares = rehearsal.target.spares_in(city);
    let mut file = None;
    match spares.get(..lost.len()) {
        _ if rehearsal.target.commands.contains_key("renew_city") => {
            rehearsal.note(text!("starting new nodes on the machines of {}", names(lost)));
            rehearsal.target.renew_city(city, lost).await?;
            adopt_new_nodes(rehearsal, lost, PATIENCE).await?;
            file = Some(rebuild(rehearsal, city, lost).await?);
        }
        Some(spares) => {
            rehearsal.start(spares).await?;
            file = Some(rebuild(rehearsal, city, spares).await?);
            rehearsal.target.course.replaced(lost, spares);
        }
        None => {
            rehearsal.note(text!(
                "waiting for the operators to bring {city} back: `registryctl runbook city-returns`"
            ));
            adopt_new_nodes(rehearsal, lost, RUNBOOK_TIMEOUT).await?;
        }
    }
    let is_whole = |record: &Topology| {
        record.one_city.is_none() && record.in_force.len() == 2 && !record.overrides.is_empty()
    };
    let timeout = if file.is_some() { PATIENCE } else { RUNBOOK_TIMEOUT };
    rehearsal.wait_for_topology("both cities to be in the quorum", timeout, is_whole).await?;
    rehearsal.note("writes are durable in both cities again");
    rehearsal.switch_over(city).await?;
    rehearsal.measured("failback", from).await?;
    Ok(file)
}

/// Waits for a new node on the machine of each old node, and makes it the target's node there.
async fn adopt_new_nodes(rehearsal: &Rehearsal, old: &[Node], timeout: Duration) -> Result<()> {
    for node in old {
        let new = |statuses: &[NodeStatus]| {
            let status =
                statuses.iter().find(|it| it.endpoint == node.endpoint)?.status.as_ref().ok()?;
            (status.node_id != node.id).then(|| (status.node_id, status.node_name.clone()))
        };
        let what = text!("a new node at {}", node.endpoint);
        let (id, name) = rehearsal.watch.until(&what, timeout, new).await?;
        rehearsal.target.course.renewed(&node.endpoint, id, &name);
    }
    Ok(())
}

/// Runs the commands of the runbook, and returns the file of the override with which they end.
async fn rebuild(rehearsal: &mut Rehearsal, city: &str, nodes: &[Node]) -> Result<String> {
    let nodes = nodes.iter().map(|node| node.endpoint.as_str()).collect::<Vec<_>>().join(",");
    let file = override_path(rehearsal);
    let decision = ["--city", city, "--document", "drill", "--timeout", REBUILD_TIMEOUT_SECONDS];
    let first = [&["failover", "rebuild"], &decision[..], &["--nodes", &nodes, "--out", &file]];
    let second = [&["failover", "approve-rebuild"], &decision[..]];
    rehearsal.run_together([&first.concat(), &second.concat()]).await?;
    Ok(file)
}
