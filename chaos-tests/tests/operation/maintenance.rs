//! A whole city leaves the quorum for maintenance and comes back, also when some of its
//! nodes do not.

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_client::proto::event::What;
use registry_client::proto::{Consistency, GetAccountRequest};

use super::{
    DEADLINE, all_are_well, nobody_noticed, probes, record, start, start_with, stop, voters,
};

#[tokio::test(flavor = "multi_thread")]
async fn a_city_is_taken_out_stopped_and_brought_back_under_load() -> anyhow::Result<()> {
    let mut cluster = start("maintenance", Layout::DualCity, &[]).await?;
    let working = probes(&cluster)?;
    let leave = ["failover", "leave", "--city", "shanghai", "--document", "change 7"];
    cluster.by_two_operators(&leave).await?;
    let alone =
        record(&cluster, "wuhan to go on alone", |topology| voters(topology) == [[21, 22, 23]])
            .await?;
    let one_city = alone.one_city.expect("said everywhere");
    assert_eq!((one_city.city_out.as_str(), one_city.durable_city.as_str()), ("shanghai", "wuhan"));

    cluster.agreed_state(DEADLINE).await?;
    // Everybody is told: with every answer, in the status, and who serves is well.
    let account = GetAccountRequest { account_id: 1, consistency: Consistency::StaleOk.into() };
    let stamp = cluster.registry()?.reads().get_account(account).await?.stamp.expect("a stamp");
    assert!(stamp.one_city);
    let told = cluster.registryctl("operator-1", ["cluster", "status"]).await?;
    assert!(told.contains("commits are durable in wuhan only: shanghai is out"), "{told}");

    // A second city cannot leave, and nothing else changes meanwhile.
    let both = ["failover", "leave", "--city", "wuhan", "--document", "change 8"];
    let refused = cluster.by_two_operators(&both).await.expect_err("one city is out");
    let refused = refused.to_string();
    assert!(refused.contains("CITY_OUT") && refused.contains("shanghai is"), "{refused}");

    let nodes = cluster.nodes_in("shanghai");
    cluster.stop_each(&nodes).await?;
    cluster.restart_each(&nodes).await?;
    let back = ["failover", "return", "--city", "shanghai", "--document", "change 7 is done"];
    cluster.by_two_operators(&back).await?;
    let whole = record(&cluster, "both cities", |topology| topology.one_city.is_none()).await?;
    assert_eq!(voters(&whole), [[11, 12, 13], [21, 22, 23]]);
    let logs = stop(working).await?;
    nobody_noticed(&cluster, &logs).await?;
    all_are_well(&cluster).await?;
    cluster.agreed_state(DEADLINE).await?;
    // What maker and checker decided, and what the leaders did, stands in the journal.
    cluster.registryctl("auditor-1", ["audit"]).await?;
    let expected = ["CITY_LEFT", "VOTERS_CONFIRMED", "CITY_RETURNING", "VOTERS_CONFIRMED"];
    assert_eq!(changes(&cluster).await?, expected);
    Ok(())
}

/// What the journal says of the cluster since its founding, in its order.
async fn changes(cluster: &Cluster) -> anyhow::Result<Vec<String>> {
    let mut events = cluster.registry()?.reads().all_events(0, None, Consistency::Linearizable);
    let mut changes = Vec::new();
    while let Some(event) = events.next().await? {
        if let Some(What::ClusterChanged(change)) = event.what
            && !event.actor.starts_with("registry/founding/")
        {
            changes.push(change.change);
        }
    }
    Ok(changes)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_that_waits_for_dead_nodes_is_taken_back_and_others_take_their_places()
-> anyhow::Result<()> {
    let spares = [(14, "sh-4", "shanghai"), (15, "sh-5", "shanghai")];
    let mut cluster = start_with("return-taken-back", Layout::DualCity, &spares, |_| {}).await?;
    let leave = ["failover", "leave", "--city", "shanghai", "--document", "change 7"];
    let back = ["failover", "return", "--city", "shanghai", "--document", "change 7 is done"];
    cluster.by_two_operators(&leave).await?;
    record(&cluster, "shanghai to be out", |topology| voters(topology) == [[21, 22, 23]]).await?;
    cluster.kill_each(&[12, 13])?;

    // One of three nodes is no majority of the city: the return waits for the others.
    cluster.by_two_operators(&back).await?;
    let waits = record(&cluster, "the record", |_| true).await?;
    assert_eq!(voters(&waits), [[21, 22, 23]]);
    assert!(waits.one_city.expect("as before").returning);

    // The return is cancelled, and the city is out as before.
    cluster.by_two_operators(&leave).await?;
    let out = record(&cluster, "shanghai to be out again", |topology| {
        topology.in_force == topology.commanded
    })
    .await?;
    assert_eq!(voters(&out), [[21, 22, 23]]);
    assert!(out.one_city.is_some_and(|one| !one.returning));
    let told = cluster.registryctl("operator-1", ["cluster", "record"]).await?;
    assert!(
        told.contains("durable in wuhan only: shanghai is out of the quorum (change 7)"),
        "{told}"
    );

    for (new, dead) in [("14", "12"), ("15", "13")] {
        let id = new.parse()?;
        cluster.restart(id).await?;
        cluster.admit(id, "shanghai").await?;
        cluster.applied(id, cluster.leader().await?.last_log_index, DEADLINE).await?;
        let seat = ["cluster", "seat", "--node-id", new, "--replaces", dead];
        cluster.registryctl("operator-1", seat).await?;
    }
    let seated = record(&cluster, "the record", |_| true).await?;
    assert_eq!((voters(&seated), &seated.commanded), (vec![vec![21, 22, 23]], &seated.in_force));

    cluster.by_two_operators(&back).await?;
    let whole = record(&cluster, "both cities", |topology| topology.one_city.is_none()).await?;
    assert_eq!(voters(&whole), [[11, 14, 15], [21, 22, 23]]);
    assert_eq!(cluster.held_states(DEADLINE).await?.len(), 6);
    cluster.agreed_state(DEADLINE).await?;
    all_are_well(&cluster).await?;
    cluster.registryctl("auditor-1", ["audit"]).await?;
    let [left, returning, confirmed] = ["CITY_LEFT", "CITY_RETURNING", "VOTERS_CONFIRMED"];
    let [admitted, seated] = ["NODE_ADMITTED", "NODE_SEATED"];
    let taken_back = [left, confirmed, returning, left, confirmed];
    let replaced = [admitted, seated, admitted, seated, returning, confirmed];
    assert_eq!(changes(&cluster).await?, [&taken_back[..], &replaced].concat());
    Ok(())
}
