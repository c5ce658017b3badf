//! Whoever was left behind falls silent and tells the others; a number in a file
//! supersedes nobody.

use registry_chaos_tests::link::Command;

use super::{DEADLINE, even_a_stale_read_is_refused, lose, recover, start};

#[tokio::test(flavor = "multi_thread")]
async fn a_superseded_leader_falls_silent_and_its_followers_learn_why() -> anyhow::Result<()> {
    let mut cluster = start("superseded-leader", &[]).await?;
    let leader = cluster.led_from("shanghai").await?;
    // The city is not lost but asleep; only its leader will reach the other one.
    let asleep = cluster.nodes_in("shanghai");
    cluster.pause_each(&asleep)?;
    recover(&cluster, "shanghai", &[]).await?;
    let followers: Vec<u64> = asleep.iter().copied().filter(|id| *id != leader.node_id).collect();
    for follower in &followers {
        for far in cluster.nodes_in("wuhan") {
            cluster.links()?.apply(&Command::cut(*follower, far));
        }
    }
    cluster.resume_each(&asleep)?;
    for id in [&[leader.node_id][..], &followers].concat() {
        cluster
            .status_when(id, "the node to be superseded", |status| {
                status.superseded_by_epoch == 1 && status.raft_state != "leader"
            })
            .await?;
        even_a_stale_read_is_refused(&cluster, id).await?;
    }
    // Also after a restart, before anybody has told it again.
    let id = followers[0];
    cluster.kill(id)?;
    let status = cluster.restart(id).await?;
    assert_eq!(status.superseded_by_epoch, 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_epoch_without_a_recovery_behind_it_is_refused_at_the_start() -> anyhow::Result<()> {
    let mut cluster = start("stray-epoch", &[]).await?;
    let lost = lose(&mut cluster, "shanghai")?;
    recover(&cluster, "shanghai", &[]).await?;
    // Of a survivor, in the folder of a node that was left behind.
    std::fs::copy(
        cluster.data_dir(21)?.join("recovery.epoch"),
        cluster.data_dir(lost[0])?.join("recovery.epoch"),
    )?;
    // Gone from a survivor's.
    let (kept, away) =
        (cluster.data_dir(22)?.join("recovery.epoch"), cluster.data_dir(22)?.join("recovery.away"));
    cluster.kill(22)?;
    std::fs::rename(&kept, &away)?;
    for (id, says) in [(lost[0], "remove it"), (22, "the file recovery.epoch says 0")] {
        cluster.launch_with(id, &[])?;
        assert_ne!(cluster.exit_code(id, DEADLINE).await?, 0);
        let log = cluster.log(id)?;
        assert!(log.contains(says), "node {id}: {log}");
    }
    std::fs::rename(&away, &kept)?;
    let status = cluster.restart(22).await?;
    assert_eq!((status.recovery_epoch, status.superseded_by_epoch), (1, 0));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_on_a_copy_of_another_nodes_folder_is_refused() -> anyhow::Result<()> {
    let mut cluster = start("copied-folder", &[]).await?;
    let (from, to) = (cluster.data_dir(21)?, cluster.data_dir(22)?);
    // Not stopped but killed: what the ledger has is in the log only.
    cluster.kill(21)?;
    cluster.kill(22)?;
    std::fs::remove_dir_all(&to)?;
    registry_chaos_tests::scratch::copy(&from, &to)?;
    cluster.launch_with(22, &[])?;
    assert_ne!(cluster.exit_code(22, DEADLINE).await?, 0);
    let log = cluster.log(22)?;
    assert!(log.contains("storage.id") && log.contains("from another node"), "{log}");
    Ok(())
}
