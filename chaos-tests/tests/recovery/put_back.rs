//! A disk is put back from an older copy, as a virtual machine is from its snapshot: the
//! node itself cannot tell, and the others know what it had acknowledged.

use std::fs;

use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::market::payment;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::GetStatusReply;

use super::uncertain::led_by;
use super::{DEADLINE, lose, recover, recovery_report, start};

async fn deposits(cluster: &Cluster, count: usize) -> anyhow::Result<()> {
    let bank = cluster.bank_of(1)?;
    for _ in 0..count {
        cluster.with_logs(bank.deposit(payment("", 1, "1.00")).await.map_err(Into::into))?;
    }
    Ok(())
}

/// Copies the data folders of these nodes while all of them are stopped.
async fn copy(cluster: &mut Cluster, ids: &[u64]) -> anyhow::Result<()> {
    cluster.stop_each(ids).await?;
    for id in ids {
        let data = cluster.data_dir(*id)?;
        let older = data.with_extension("older");
        let _ = fs::remove_dir_all(&older);
        scratch::copy(&data, &older)?;
    }
    cluster.restart_each(ids).await?;
    let newest = cluster.leader().await?.applied_log_index;
    for id in ids {
        cluster.applied(*id, newest, DEADLINE).await?;
    }
    Ok(())
}

fn put_back(cluster: &mut Cluster, id: u64) -> anyhow::Result<()> {
    let data = cluster.data_dir(id)?;
    fs::remove_dir_all(&data)?;
    fs::rename(data.with_extension("older"), &data)?;
    Ok(())
}

/// Waits until a node knows that each of these had the log as far as the leader has it.
async fn is_known(cluster: &Cluster, by: u64, of: &[u64]) -> anyhow::Result<()> {
    let (operator, by) = (cluster.operator()?, cluster.endpoint(by)?);
    let last = cluster.leader().await?.applied_log_index;
    eventually("word of what the others hold", DEADLINE, || async {
        let held = operator.inspect(&by, "").await?.evidence.unwrap_or_default().held;
        let knows = |id: &u64| held.iter().any(|of| of.node_id == *id && of.log_index >= last);
        Ok(of.iter().all(knows).then_some(()))
    })
    .await
}

async fn is_fenced(cluster: &Cluster, id: u64) -> anyhow::Result<GetStatusReply> {
    let fenced = cluster.status_when(id, "the fence", |it| it.lacks_log_index > 0).await?;
    assert!(fenced.last_log_index < fenced.lacks_log_index, "{fenced:?}");
    assert_eq!((fenced.raft_state.as_str(), fenced.leader_id), ("fenced", 0));
    let told = fenced.alarms.iter().find(|alarm| alarm.contains("restored from an older copy"));
    assert!(
        told.is_some_and(|alarm| alarm.contains("runbook node-replaced")),
        "{:?}",
        fenced.alarms
    );
    Ok(fenced)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_disk_was_put_back_is_fenced_and_another_takes_its_place() -> anyhow::Result<()>
{
    let mut cluster = start("put-back", &[(24, "wh-4", "wuhan")]).await?;
    cluster.led_from("shanghai").await?;
    copy(&mut cluster, &[23]).await?;
    deposits(&cluster, 5).await?;
    is_known(&cluster, 22, &[23]).await?;
    cluster.kill(23)?;
    put_back(&mut cluster, 23)?;
    cluster.restart(23).await?;
    let fenced = is_fenced(&cluster, 23).await?;

    // The others go on and say who is missing; it takes nothing from them.
    deposits(&cluster, 3).await?;
    let alarm = "wh-3 (node 23) restarted without log entries";
    cluster.leader_when(alarm, |it| it.alarms.iter().any(|text| text.contains(alarm))).await?;
    let told = cluster.registryctl("operator-1", ["cluster", "status"]).await?;
    assert!(told.contains("serving; wh-3 has lost acknowledged log entries"), "{told}");
    assert!(told.contains("fenced"), "{told}");
    // Nor after another start, when nobody had to tell it.
    cluster.kill(23)?;
    cluster.restart(23).await?;
    let again = is_fenced(&cluster, 23).await?;
    assert_eq!(again.last_log_index, fenced.last_log_index);

    cluster.restart(24).await?;
    cluster.admit(24, "wuhan").await?;
    let seat = ["cluster", "seat", "--node-id", "24", "--replaces", "23"];
    eventually("the new node to have the log", DEADLINE, || async {
        Ok(cluster.registryctl("operator-1", seat).await.ok())
    })
    .await?;
    let whole = eventually("the new voter, and no alarm", DEADLINE, || async {
        let leader = cluster.leader().await?;
        let in_force = leader.topology.unwrap_or_default().in_force;
        let votes = in_force.iter().any(|set| set.node_ids == [21, 22, 24]);
        Ok((votes && leader.alarms.is_empty()).then_some(()))
    });
    cluster.with_logs(whole.await)?;
    cluster.kill(23)?;
    cluster.agreed_state(DEADLINE).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn survivors_whose_disks_were_put_back_do_not_pass_for_everything() -> anyhow::Result<()> {
    let mut cluster = led_by("shanghai", "survivors-put-back").await?;
    for id in [22, 23] {
        copy(&mut cluster, &[id]).await?;
    }
    deposits(&cluster, 33).await?;
    is_known(&cluster, 21, &[22, 23]).await?;
    for id in [22, 23] {
        cluster.kill(id)?;
        put_back(&mut cluster, id)?;
        cluster.restart(id).await?;
        is_fenced(&cluster, id).await?;
    }
    // One of three is whole: nothing is written, and everybody is told what to do.
    let stopped = eventually("the alarm", DEADLINE, || async {
        let alarms = cluster.status(21).await?.alarms;
        Ok(alarms.into_iter().find(|alarm| alarm.contains("writes have stopped")))
    });
    assert!(cluster.with_logs(stopped.await)?.contains("runbook city-lost"));
    let told = cluster.registryctl("operator-1", ["cluster", "status"]).await;
    let told = told.expect_err("nobody can write").to_string();
    assert!(told.contains("NO QUORUM IN wuhan"), "{told}");

    let written = cluster.status(21).await?.last_log_index;
    lose(&mut cluster, "shanghai")?;
    cluster.kill(21)?;
    let refused = recover(&cluster, "shanghai", &[]).await.expect_err("33 deposits are missing");
    let refused = refused.to_string();
    assert!(refused.contains("wh-2, wh-3") && refused.contains("--accept-loss"), "{refused}");
    assert!(refused.contains("At least log entries "), "{refused}");
    let told = recovery_report(&cluster, "shanghai", &["--accept-loss"]).await?;
    assert_eq!(told["rpo_entries"], "unknown", "{told}");
    assert_eq!(told["with_possible_loss"], true, "{told}");
    let kept = cluster.status(22).await?.recovery_epoch;
    assert_eq!(kept, 1, "two people went on with what there is");
    let lost = told["may_be_lost"].as_str().unwrap_or_default().to_owned();
    let last: u64 =
        lost.split(&[' ', ','][..]).filter_map(|word| word.parse().ok()).max().unwrap_or(0);
    assert!(last + 3 >= written && last <= written, "{lost}, of {written}");
    deposits(&cluster, 1).await?;
    Ok(())
}

/// As after a storage system went back to its own copy: the survivors know nothing better.
#[tokio::test(flavor = "multi_thread")]
async fn a_city_that_was_put_back_as_a_whole_proves_nothing() -> anyhow::Result<()> {
    let mut cluster = led_by("shanghai", "city-put-back").await?;
    let wuhan = cluster.nodes_in("wuhan");
    copy(&mut cluster, &wuhan).await?;
    deposits(&cluster, 10).await?;
    let archive = cluster.plan().work_dir().join("archive");
    let _ = fs::remove_dir_all(&archive);
    let archive = archive.display().to_string();
    cluster.registryctl("operator-1", ["backup", "follow", "--once", "--out", &archive]).await?;
    lose(&mut cluster, "shanghai")?;
    for id in &wuhan {
        cluster.kill(*id)?;
        put_back(&mut cluster, *id)?;
    }
    cluster.restart_each(&wuhan).await?;
    let with_archive = ["--archive", &*archive];
    let refused = recover(&cluster, "shanghai", &with_archive).await.expect_err("it has more");
    assert!(refused.to_string().contains("the archive ends at log entry"), "{refused}");
    let told = recovery_report(&cluster, "shanghai", &[]).await?;
    assert_eq!(told["rpo_entries"], "unknown", "{told}");
    let risks = told["risks"].to_string();
    assert!(risks.contains("the disks of wh-1, wh-2, wh-3 may have been rolled back"), "{risks}");
    Ok(())
}
