//! A decision that the other city may have acted on, and this one has not heard to be
//! final, is not recovered past.

use registry_chaos_tests::cluster::{Cluster, RaftSection};
use registry_chaos_tests::link::{Command, Shape};
use registry_chaos_tests::wait::eventually;
use registry_client::proto::controlled_command::Command as Decision;
use registry_client::proto::{CityLeave, RecoveryRight};
use registry_client::{RegistryClient, TwoOfficers};

use super::{DEADLINE, lose, recover, start, start_with};

/// Of an entry that is in the log and not applied.
const UNKNOWN: &str = "this node does not know whether that entry was committed";

/// Two operators decide, the leader answers, and the other city is cut off before it
/// hears that it was final.
async fn decide_and_cut_off(cluster: &Cluster, decision: Decision) -> anyhow::Result<()> {
    // So much time there is between the answer and the cut.
    let slow = Shape { delay_us: Some(700_000), ..Shape::default() };
    let slow = Command::Shape { from: "shanghai".into(), to: "wuhan".into(), shape: slow };
    cluster.links()?.apply(&slow);
    let operators = ["operator-1", "operator-2"].map(|user| cluster.connect_as(user));
    let [maker, checker] = operators.map(|user| user.map(RegistryClient::new));
    let operators = TwoOfficers::new(maker?, checker?);
    // In this process: no other has to end before the cut.
    operators.carry_out("", decision).await?;
    cluster.links()?.apply_all(&Command::partition("shanghai", "wuhan"));
    let operator = cluster.operator()?;
    let wuhan = cluster.endpoint(21)?;
    let inspected = operator.inspect(&wuhan, "").await?;
    assert!(!inspected.uncertain.is_empty(), "wuhan heard it: the fault did not bite");
    Ok(())
}

pub(super) async fn led_by(city: &str, name: &str) -> anyhow::Result<Cluster> {
    let cluster = start_with(name, &[], RaftSection::keep_leader).await?;
    cluster.led_from(city).await?;
    Ok(cluster)
}

/// Shanghai lives and cannot be reached: Wuhan must not go on by what it knew before.
async fn wuhan_is_refused(cluster: &Cluster, why: &str) -> anyhow::Result<()> {
    cluster.pause_each(&cluster.nodes_in("shanghai"))?;
    for more in [&[][..], &["--accept-loss"]] {
        let refused = recover(cluster, "shanghai", more).await.expect_err("it may be final");
        assert!(refused.to_string().contains(why), "{refused}");
    }
    cluster.resume_each(&cluster.nodes_in("shanghai"))?;
    for status in cluster.all_statuses().await? {
        assert_eq!(status.recovery_epoch, 0, "a refusal changed something");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_right_that_has_just_moved_is_not_used_by_the_city_that_had_it() -> anyhow::Result<()> {
    let mut cluster = led_by("shanghai", "right-just-moved").await?;
    let (city, document) = ("shanghai".to_owned(), "moved".to_owned());
    let moved = Decision::RecoveryRight(RecoveryRight { city, document });
    decide_and_cut_off(&cluster, moved).await?;
    wuhan_is_refused(&cluster, UNKNOWN).await?;
    // The city that has it now knows so, and may.
    cluster.kill_each(&cluster.nodes_in("wuhan"))?;
    recover(&cluster, "wuhan", &[]).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_city_that_is_just_leaving_does_not_recover_the_one_that_goes_on() -> anyhow::Result<()> {
    let cluster = led_by("shanghai", "just-leaving").await?;
    let (city, document) = ("wuhan".to_owned(), "maintenance".to_owned());
    decide_and_cut_off(&cluster, Decision::CityLeave(CityLeave { city, document })).await?;
    wuhan_is_refused(&cluster, UNKNOWN).await
}

/// That a city is on its way out.
async fn wuhan_knows(cluster: &Cluster) -> anyhow::Result<()> {
    let operator = cluster.operator()?;
    eventually("all of Wuhan to know", DEADLINE, || async {
        let mut known = 0;
        for id in cluster.nodes_in("wuhan") {
            let topology = operator.status(&cluster.endpoint(id)?, 0).await?.topology;
            known += usize::from(topology.is_some_and(|topology| topology.one_city.is_some()));
        }
        Ok((known == 3).then_some(()))
    })
    .await
}

/// Its nodes may still be needed to elect, and the record says that it is out.
#[tokio::test(flavor = "multi_thread")]
async fn a_city_that_dies_while_it_leaves_is_no_dead_end() -> anyhow::Result<()> {
    let mut cluster = led_by("shanghai", "dies-while-it-leaves").await?;
    let slow = Shape { delay_us: Some(150_000), ..Shape::default() };
    let slow = Command::Shape { from: "shanghai".into(), to: "wuhan".into(), shape: slow };
    cluster.links()?.apply(&slow);
    let leave = ["failover", "leave", "--city", "shanghai", "--document", "maintenance"];
    cluster.by_two_operators(&leave).await?;
    wuhan_knows(&cluster).await?;
    lose(&mut cluster, "shanghai")?;
    // Unless it was quicker, and Wuhan goes on already.
    if let Err(refused) = recover(&cluster, "shanghai", &[]).await {
        let refused = refused.to_string();
        assert!(refused.contains("shanghai is already out of the quorum"), "{refused}");
    }
    let prefer = ["failover", "prefer", "--city", "wuhan"];
    cluster.registryctl("operator-1", prefer).await?;
    let topology = cluster.leader().await?.topology.unwrap_or_default();
    let sets: Vec<Vec<u64>> = topology.in_force.into_iter().map(|set| set.node_ids).collect();
    assert_eq!(sets, [[21, 22, 23]]);
    Ok(())
}

/// Here Wuhan knows that it was decided, and not whether Shanghai went on since.
#[tokio::test(flavor = "multi_thread")]
async fn a_city_that_knows_that_it_leaves_does_not_recover_the_one_that_goes_on()
-> anyhow::Result<()> {
    let cluster = led_by("wuhan", "known-to-leave").await?;
    let leave = ["failover", "leave", "--city", "wuhan", "--document", "maintenance"];
    cluster.by_two_operators(&leave).await?;
    wuhan_knows(&cluster).await?;
    cluster.links()?.apply_all(&Command::partition("shanghai", "wuhan"));
    wuhan_is_refused(&cluster, "wuhan was taken out of the quorum (maintenance").await
}

/// The other city burns down during the maintenance: all that is left is what the city
/// that is out has, and maker and checker may go on with it when they accept everything.
#[tokio::test(flavor = "multi_thread")]
async fn a_city_that_is_out_goes_on_alone_only_when_all_is_accepted() -> anyhow::Result<()> {
    let mut cluster = start("out-and-alone", &[]).await?;
    let sealed = cluster.path_argument("sealed.json");
    cluster.issue_override("wuhan", "vault 4", &sealed).await?;
    cluster.registryctl("operator-1", ["failover", "seal", &sealed]).await?;
    let leave = ["failover", "leave", "--city", "wuhan", "--document", "maintenance"];
    cluster.by_two_operators(&leave).await?;
    eventually("Wuhan to be out", DEADLINE, || async {
        let topology = cluster.leader().await?.topology.unwrap_or_default();
        Ok((topology.in_force.len() == 1 && topology.commanded == topology.in_force).then_some(()))
    })
    .await?;
    cluster.agreed_state(DEADLINE).await?;
    lose(&mut cluster, "shanghai")?;
    let with_override = ["--override", &sealed];
    for more in [&[][..], &with_override, &["--accept-loss"]] {
        let refused = recover(&cluster, "shanghai", more).await.expect_err("it is out");
        let refused = refused.to_string();
        assert!(refused.contains("wuhan was taken out of the quorum"), "{refused}");
    }
    let told = recover(&cluster, "shanghai", &["--override", &sealed, "--accept-loss"]).await;
    let told = cluster.with_logs(told)?;
    assert!(told.contains("may exist only in shanghai"), "{told}");
    let leader = cluster.leader().await?;
    assert_eq!((leader.recovery_epoch, leader.city.as_str()), (1, "wuhan"));
    cluster.registryctl("auditor-1", ["audit"]).await?;
    Ok(())
}
