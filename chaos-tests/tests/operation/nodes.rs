//! Nodes join, take another's place and are let go.

use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection};
use registry_chaos_tests::wait::eventually;

use super::{DEADLINE, all_are_well, nobody_noticed, probes, record, start_with, stop, voters};

/// Who joins and who goes is decided here, not by an election.
async fn start(name: &str, spares: &[(u64, &str, &str)]) -> anyhow::Result<Cluster> {
    start_with(name, Layout::DualCity, spares, RaftSection::keep_leader).await
}

async fn seat(cluster: &Cluster, id: &str, replaces: &str) -> anyhow::Result<String> {
    let arguments = ["cluster", "seat", "--node-id", id, "--replaces", replaces];
    cluster.registryctl("operator-1", arguments).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_takes_the_place_of_another_also_of_the_leader_under_load() -> anyhow::Result<()> {
    let spares = [(14, "sh-4", "shanghai"), (24, "wh-4", "wuhan")];
    let mut cluster = start("replace-node", &spares).await?;
    let working = probes(&cluster)?;
    let leader = cluster.leader().await?;
    let (new, name) = if leader.city == "shanghai" { (14, "sh-4") } else { (24, "wh-4") };
    cluster.restart(new).await?;
    cluster.admit(new, &leader.city).await?;
    // With a retry after a lost answer it is added once.
    cluster.admit(new, &leader.city).await?;
    let old = leader.node_id;
    seat(&cluster, &new.to_string(), &old.to_string()).await?;
    let after = record(&cluster, "the new voter", |topology| {
        let in_force = voters(topology).concat();
        in_force.contains(&new) && !in_force.contains(&old)
    })
    .await?;
    let node = after.nodes.iter().find(|node| node.node_id == new).expect("recorded");
    assert_eq!((node.node_name.as_str(), node.standing.as_str()), (name, "voter"));
    cluster.kill(old)?;
    let logs = stop(working).await?;
    nobody_noticed(&cluster, &logs).await?;
    assert_eq!(cluster.held_states(DEADLINE).await?.len(), 6);
    cluster.agreed_state(DEADLINE).await?;

    // The old one comes back, is refused, and its id is never used again.
    cluster.restart(old).await?;
    let refused = cluster.admit(old, &leader.city).await.expect_err("retired").to_string();
    assert!(refused.contains("NODE_ID_USED") && refused.contains("cannot be reused"), "{refused}");
    cluster.kill(old)?;
    all_are_well(&cluster).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_cannot_join_is_refused_and_nothing_changes() -> anyhow::Result<()> {
    let spares = [(14, "sh-4", "shanghai")];
    let mut cluster = start("refused-node", &spares).await?;
    let before = cluster.agreed_state(DEADLINE).await?.digest;
    // The command retries until its timeout, which is 30 seconds by default.
    let node = &cluster.config(14)?.node;
    let admit = format!(
        "cluster admit --node-id 14 --name sh-4 --city shanghai --peer-address {} \
         --client-address {} --timeout 10",
        node.peer_listen, node.client_listen
    );
    let refused = cluster.registryctl("operator-1", admit.split(' ')).await;
    let refused = refused.expect_err("it does not run").to_string();
    assert!(refused.contains("does not respond") && refused.contains("start it"), "{refused}");
    cluster.restart(14).await?;
    let refused = cluster.admit(14, "wuhan").await.expect_err("another city").to_string();
    assert!(refused.contains("configured for the city shanghai, not for wuhan"), "{refused}");
    let refused = seat(&cluster, "14", "11").await.expect_err("not admitted").to_string();
    assert!(refused.contains("UNKNOWN_NODE"), "{refused}");
    assert_eq!(cluster.operator()?.statuses(0).await.len(), 6);
    let digest = cluster.all_statuses().await?[0].state_digest.to_vec();
    assert_eq!(digest, before);
    cluster.admit(14, "shanghai").await?;
    let refused = seat(&cluster, "14", "21").await.expect_err("another city").to_string();
    assert!(refused.contains("only replace a voter of its own city"), "{refused}");
    let retired = ["cluster", "retire", "--node-id", "14"];
    cluster.registryctl("operator-1", retired).await?;
    record(&cluster, "the node to be let go", |topology| {
        topology.nodes.iter().any(|node| node.node_id == 14 && node.standing == "retired")
    })
    .await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_the_log_takes_nobody_s_vote() -> anyhow::Result<()> {
    let mut cluster = start("dead-newcomer", &[(14, "sh-4", "shanghai")]).await?;
    cluster.restart(14).await?;
    cluster.admit(14, "shanghai").await?;
    let leader = cluster.leader().await?;
    cluster.applied(14, leader.applied_log_index, DEADLINE).await?;
    cluster.kill(14)?;
    let refused = seat(&cluster, "14", "12").await.expect_err("it is dead").to_string();
    assert!(refused.contains("NOT_CAUGHT_UP") && refused.contains("not promoted"), "{refused}");
    let unchanged = record(&cluster, "the record", |_| true).await?;
    assert_eq!(voters(&unchanged), [[11, 12, 13], [21, 22, 23]]);
    assert_eq!(unchanged.commanded, unchanged.in_force);
    // The same request, once it can be carried out, and again once it was.
    cluster.restart(14).await?;
    let request_id = "5f0c0b0a-8f0e-4c38-9f6e-0a4f3d1c2b14";
    let arguments = ["cluster", "seat", "--node-id", "14", "--replaces", "12"];
    let arguments = [&arguments[..], &["--request-id", request_id]].concat();
    let told = cluster.registryctl("operator-1", arguments.clone()).await?;
    assert!(told.contains("node 14 is now a voter"), "{told}");
    // It is so when the command ends.
    let topology = cluster.leader().await?.topology.unwrap_or_default();
    assert_eq!(voters(&topology)[0], [11, 13, 14]);
    cluster.kill(14)?;
    cluster.registryctl("operator-1", arguments).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_voter_is_replaced_before_a_healthy_voter_of_its_city() -> anyhow::Result<()> {
    let mut cluster = start("fragile-promotion", &[(14, "sh-4", "shanghai")]).await?;
    cluster.led_from("wuhan").await?;
    cluster.restart(14).await?;
    cluster.admit(14, "shanghai").await?;
    cluster.kill(12)?;
    cluster
        .leader_when("the leader to miss node 12", |leader| {
            format!("{:?}", leader.alarms).contains("sh-2")
        })
        .await?;
    let refused = seat(&cluster, "14", "13").await.expect_err("12 is dead").to_string();
    assert!(refused.contains("Start or replace node 12 first"), "{refused}");
    let unchanged = record(&cluster, "the topology", |_| true).await?;
    assert_eq!(unchanged.commanded, unchanged.in_force);
    assert_eq!(voters(&unchanged)[0], [11, 12, 13]);
    seat(&cluster, "14", "12").await?;
    record(&cluster, "the new voter", |topology| voters(topology)[0] == [11, 13, 14]).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_was_away_when_it_was_replaced_learns_it_and_can_be_wiped() -> anyhow::Result<()>
{
    let mut cluster = start("replaced-while-away", &[(14, "sh-4", "shanghai")]).await?;
    cluster.kill(12)?;
    let shown = cluster.registryctl("operator-1", ["cluster", "record"]).await?;
    assert!(shown.contains("no response from sh-2"), "it has its seat, and is dead: {shown}");
    cluster.restart(14).await?;
    cluster.admit(14, "shanghai").await?;
    seat(&cluster, "14", "12").await?;
    record(&cluster, "the new voter", |topology| {
        let in_force = voters(topology).concat();
        in_force.contains(&14) && !in_force.contains(&12)
    })
    .await?;
    // Its own ledger still says that it votes; the others refuse it, and say why.
    cluster.restart(12).await?;
    cluster.await_alarm_text(12, "was retired").await?;
    let endpoint = cluster.endpoint(12)?;
    let wipe = ["failover", "wipe", "--node", "sh-2", "--endpoints", &endpoint];
    cluster.registryctl_alone("operator-1", wipe).await?;
    cluster.ended(12, DEADLINE).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_was_away_takes_the_log_from_a_leader_that_is_new_to_it() -> anyhow::Result<()>
{
    let mut cluster = start("new-leader", &[(14, "sh-4", "shanghai")]).await?;
    cluster.kill(23)?;
    cluster.restart(14).await?;
    cluster.admit(14, "shanghai").await?;
    seat(&cluster, "14", "13").await?;
    let operator = cluster.operator()?;
    eventually("the new node to lead", DEADLINE, || async {
        // Refused until it has caught up.
        let _ = operator.hand_over("", 14).await;
        Ok((cluster.leader().await?.node_id == 14).then_some(()))
    })
    .await?;
    cluster.restart(23).await?;
    let newest = cluster.leader().await?.applied_log_index;
    let caught_up = cluster.applied(23, newest, DEADLINE).await;
    cluster.with_logs(caught_up)?;
    Ok(())
}

/// Waits so many seconds for the node to follow.
async fn move_to(
    cluster: &Cluster,
    id: u64,
    (peer, client): (&str, &str),
    timeout_s: &str,
) -> anyhow::Result<String> {
    let id = id.to_string();
    let arguments = ["cluster", "move", "--node-id", &id, "--timeout", timeout_s];
    let to = ["--peer-address", peer, "--client-address", client];
    cluster.registryctl("operator-1", [&arguments[..], &to].concat()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_has_moved_once_it_answers_where_it_was_moved_to() -> anyhow::Result<()> {
    // The ports of a node that never starts are the new ones of another.
    let spares = [(14, "sh-4", "shanghai")];
    let mut cluster = start("moved-node", &spares).await?;
    let new = cluster.config(14)?.node.client_listen.to_string();
    let (moved, old_config) = (12, cluster.config(12)?.node.clone());
    let (peer, old) = (old_config.peer_listen.to_string(), old_config.client_listen.to_string());

    // Taken, so that nobody else opens it, and never opened.
    let nobody = tokio::net::TcpSocket::new_v4()?;
    nobody.bind("127.0.0.1:0".parse()?)?;
    let nowhere = nobody.local_addr()?.to_string();
    let before = record(&cluster, "the record", |_| true).await?;
    let refused = move_to(&cluster, moved, (&nowhere, &new), "10").await.expect_err("nobody");
    let told = refused.to_string();
    assert!(told.contains("does not respond") && told.contains("start it"), "{told}");
    assert_eq!(record(&cluster, "the record", |_| true).await?, before);

    // The others reach it, clients do not: it still serves them at its old port.
    let missing = move_to(&cluster, moved, (&peer, &new), "10").await.expect_err("not there");
    let told = missing.to_string();
    assert!(
        told.contains("the new addresses are recorded, but node 12 does not respond"),
        "{told}"
    );
    cluster.stop(moved).await?;
    let path = cluster.plan().config_paths().find(|path| path.ends_with("sh-2.toml"));
    let path = path.expect("its file").to_owned();
    let text = std::fs::read_to_string(&path)?;
    std::fs::write(&path, text.replace(&format!("\"{old}\""), &format!("\"{new}\"")))?;
    cluster.launch_with(moved, &[])?;
    let told = move_to(&cluster, moved, (&peer, &new), "60").await?;
    assert!(
        told.contains(&format!(
            "node 12 is replicating the log, and clients can reach it at {new}"
        )),
        "{told}"
    );
    Ok(())
}
