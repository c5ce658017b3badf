//! A recovery that stops halfway goes on where it stopped, with the same plan.

use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::wait::eventually;
use registry_client::OperatorClient;
use registry_client::proto::RecoveryPlan;
use registry_cluster::recovery::survey;

use super::uncertain::led_by;
use super::{DEADLINE, await_superseded, lose, probe, recover, recovery_report, start};

/// Both operators approve everywhere.
async fn approved(cluster: &Cluster) -> anyhow::Result<RecoveryPlan> {
    let operators = ["operator-1", "operator-2"];
    let operators = operators.map(|user| cluster.connect_as(user).map(OperatorClient::new));
    let [first, second] = operators;
    let (first, second) = (first?, second?);
    let survey = survey(&first, "shanghai").await?;
    let plan = survey.plan("shanghai", false, false)?;
    for survivor in &plan.survivors {
        let endpoint = cluster.endpoint(survivor.node_id)?;
        first.approve_recovery(&endpoint, &plan).await?;
        second.approve_recovery(&endpoint, &plan).await?;
    }
    Ok(plan)
}

/// Begins the recovery only on the survivor that the plan has chosen.
async fn begin_at_the_chosen_one(cluster: &Cluster, plan: &RecoveryPlan) -> anyhow::Result<()> {
    let (operator, chosen) = (cluster.operator()?, cluster.endpoint(plan.chosen_node_id)?);
    operator.recover(&chosen, plan, None).await?;
    cluster.status_when(plan.chosen_node_id, "the new epoch", |it| it.recovery_epoch == 1).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_recovery_is_finished_with_those_who_are_there_and_takes_the_others_in()
-> anyhow::Result<()> {
    let mut cluster = start("half-recovered", &[]).await?;
    let lost = lose(&mut cluster, "shanghai")?;
    let plan = approved(&cluster).await?;
    begin_at_the_chosen_one(&cluster, &plan).await?;
    let mut waiting = plan.survivors.iter().filter(|of| of.node_id != plan.chosen_node_id);
    let (stays, dies) = (waiting.next().expect("three"), waiting.next().expect("three"));

    // Those of the plan learn that they are to follow, and are not to be wiped.
    for survivor in [stays, dies] {
        let endpoint = cluster.endpoint(survivor.node_id)?;
        let status = cluster
            .status_when(survivor.node_id, "the unfinished recovery", |it| it.unfinished_epoch == 1)
            .await?;
        assert_eq!((status.recovery_epoch, status.superseded_by_epoch), (0, 0));
        let alarm = status.alarms.iter().find(|alarm| alarm.contains("has not finished here"));
        assert!(alarm.is_some(), "{:?}", status.alarms);
        let wipe = ["failover", "wipe", "--node", &survivor.node_name, "--endpoints", &endpoint];
        let refused = cluster.registryctl_alone("operator-1", wipe).await.expect_err("of the plan");
        assert!(refused.to_string().contains("has not finished here"), "{refused}");
    }
    // A node of the lost city that turns up meanwhile is told, and stops nobody.
    cluster.restart(lost[0]).await?;
    await_superseded(&cluster, lost[0]).await?;

    // A survivor dies: two of three are enough, and one is not.
    cluster.kill(dies.node_id)?;
    cluster.kill(stays.node_id)?;
    let alone = recover(&cluster, "shanghai", &[]).await.expect_err("one of three").to_string();
    assert!(alone.contains("2 of the survivors must respond"), "{alone}");
    cluster.restart(stays.node_id).await?;
    let report = cluster.path_argument("recovery.json");
    let told = recover(&cluster, "shanghai", &["--report", &report]).await;
    let told = cluster.with_logs(told)?;
    assert!(told.contains(&format!("; {} did not respond", dies.node_name)), "{told}");
    let told: serde_json::Value = serde_json::from_str(&told)?;
    assert_eq!((&told["rpo_entries"], &told["recovery_epoch"]), (&0.into(), &1.into()), "{told}");
    let ca = cluster.peer_ca();
    let verify = ["failover", "verify-report", &report, "--peer-ca", &ca];
    let verified = cluster.registryctl("operator-1", verify).await?;
    assert!(verified.contains(&format!("every survivor except {}", dies.node_name)), "{verified}");

    // The dead one comes back, waits, and the same command takes it in.
    cluster.restart(dies.node_id).await?;
    cluster
        .status_when(dies.node_id, "the late node to wait", |it| it.unfinished_epoch == 1)
        .await?;
    let told = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!(told["states_agree"], true, "{told}");
    eventually("three voters again", DEADLINE, || async {
        let statuses = cluster.statuses(0).await?;
        let going_on = statuses.iter().filter(|of| of.recovery_epoch == 1).count();
        Ok((going_on == 3).then_some(()))
    })
    .await?;
    let again = recover(&cluster, "shanghai", &[]).await.expect_err("it is done").to_string();
    assert!(again.contains("already out of the quorum"), "{again}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_recovery_that_one_node_began_stops_nobody_who_went_on() -> anyhow::Result<()> {
    let mut cluster = start("began-alone", &[]).await?;
    let mut others = lose(&mut cluster, "shanghai")?;
    let plan = approved(&cluster).await?;
    let chosen = plan.chosen_node_id;
    // Nobody else is there to be told, and the command ends.
    for survivor in plan.survivors.iter().filter(|of| of.node_id != chosen) {
        cluster.kill(survivor.node_id)?;
        others.push(survivor.node_id);
    }
    begin_at_the_chosen_one(&cluster, &plan).await?;
    cluster.kill(chosen)?;

    // The lost city was not lost.
    cluster.restart_each(&others).await?;
    let prefer = |city| ["failover", "prefer", "--city", city];
    cluster.registryctl("operator-1", prefer("shanghai")).await?;
    let newest = cluster.leader().await?.last_log_index;
    for id in &others {
        cluster.applied(*id, newest, DEADLINE).await?;
    }

    // It comes back, tells everybody of its epoch, and is told itself that it is alone.
    cluster.restart(chosen).await?;
    let operator = cluster.operator()?;
    let endpoint = cluster.endpoint(chosen)?;
    let refused = |id| Ok::<_, anyhow::Error>(cluster.log(id)?.contains("replace that node"));
    eventually("its epoch to be refused", DEADLINE, || async {
        let status = operator.status(&endpoint, 0).await?;
        let is_told = status.alarms.iter().any(|alarm| alarm.contains("replace this node"));
        let by_all = others.iter().map(|id| refused(*id)).collect::<Result<Vec<_>, _>>()?;
        Ok((is_told && by_all.into_iter().all(|refused| refused)).then_some(()))
    })
    .await?;
    cluster.registryctl("operator-1", prefer("wuhan")).await?;
    for id in &others {
        let status = operator.status(&cluster.endpoint(*id)?, 0).await?;
        assert_eq!((status.superseded_by_epoch, status.unfinished_epoch), (0, 0));
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_same_command_finishes_after_the_survivor_with_the_newest_log_is_gone()
-> anyhow::Result<()> {
    let mut cluster = led_by("wuhan", "newest-gone").await?;
    let writer = probe(&cluster, "wuhan")?;
    assert!(writer.more(10, DEADLINE).await);
    let written = writer.stop().await.expect("the probe's task ends");
    // The leader appends an entry that no other node gets.
    let leader = cluster.leader().await?;
    let mut followers = cluster.nodes_in("wuhan");
    followers.retain(|id| *id != leader.node_id);
    cluster.kill_each(&[cluster.nodes_in("shanghai"), followers.clone()].concat())?;
    let prefer = ["failover", "prefer", "--city", "wuhan", "--timeout", "1"];
    drop(cluster.registryctl("operator-1", prefer).await);
    cluster.kill(leader.node_id)?;
    cluster.start_all(&cluster.nodes_in("wuhan")).await?;

    let plan = approved(&cluster).await?;
    assert_eq!(plan.chosen_node_id, leader.node_id);
    // A follower begins first, so that it never receives the newest log.
    cluster.operator()?.recover(&cluster.endpoint(followers[0])?, &plan, None).await?;
    cluster.status_when(followers[0], "the new epoch", |it| it.recovery_epoch == 1).await?;
    cluster.kill(leader.node_id)?;
    let unfinished = survey(&cluster.operator()?, "shanghai").await?.unfinished();
    assert!(unfinished.is_err(), "the first plan can still finish: {unfinished:?}");

    let told = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!((&told["with_possible_loss"], &told["recovery_epoch"]), (&false.into(), &1.into()));
    assert!(told["verdict"].as_str().is_some_and(|it| it.contains("was left out")), "{told}");
    cluster.has_everything_of(&written).await?;
    cluster.restart(leader.node_id).await?;
    await_superseded(&cluster, leader.node_id).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_returns_halfway_does_not_block_a_plan_that_omits_it() -> anyhow::Result<()> {
    let mut cluster = start("returns-halfway", &[]).await?;
    lose(&mut cluster, "shanghai")?;
    cluster.kill(23)?;
    let plan = approved(&cluster).await?;
    begin_at_the_chosen_one(&cluster, &plan).await?;
    let other = if plan.chosen_node_id == 21 { 22 } else { 21 };
    cluster.status_when(other, "news of the plan", |it| it.unfinished_epoch == 1).await?;
    cluster.restart(23).await?;
    let told = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!(told["rpo_entries"], 0, "{told}");
    Ok(())
}
