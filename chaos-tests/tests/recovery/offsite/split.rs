//! Both sides of a split ledger are backed up, and their copies are never mixed.

use anyhow::Result;

use super::mock::MockStore;
use super::site::{Site, refused};
use crate::split::{await_alarm, fail_over_twice, in_city, open_account};

#[tokio::test(flavor = "multi_thread")]
async fn a_store_restores_the_continuing_ledger_although_the_stopped_one_is_longer() -> Result<()> {
    let (mut cluster, store) = (crate::start("split-store", &[]).await?, MockStore::start().await?);
    let site = Site::on_mock(cluster.plan(), &store.endpoint).await?;
    let wuhan = fail_over_twice(&mut cluster).await?;
    for firm in 210..240 {
        open_account(&cluster, "shanghai", firm, &[]).await?;
    }
    site.create().await?;
    open_account(&cluster, "shanghai", 240, &[]).await?;
    let stopped_end = site.run("follow --once").await?["next_log_index"].as_u64();

    cluster.start_all(&wuhan).await?;
    cluster.links()?.heal();
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    let continuing = site.create().await?;
    refused(site.run("create --node sh-1").await, "USAGE", 2);
    open_account(&cluster, "wuhan", 203, &[]).await?;
    let end = site.run("follow --once").await?["next_log_index"].as_u64();
    assert!(end < stopped_end, "{end:?} must be before {stopped_end:?}");
    let tested = site.run("test-restore --decrypt-with backup.key").await?;
    assert_eq!(tested["backup"], continuing);
    assert!(tested["entries_applied"].as_u64() >= Some(1), "{tested}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_archive_of_one_ledger_is_refused_by_the_other() -> Result<()> {
    let mut cluster = crate::start("split-archive", &[]).await?;
    let wuhan = fail_over_twice(&mut cluster).await?;
    let ca = cluster.peer_ca();
    let [sh, sh_log, wh, wh_log] =
        ["sh", "sh-log", "wh", "wh-log"].map(|it| cluster.path_argument(it));
    let backup = async |cluster: &_, city, line: String| {
        let words: Vec<&str> = ["backup"].into_iter().chain(line.split(' ')).collect();
        in_city(cluster, city, "operator-1", &words).await
    };
    backup(&cluster, "shanghai", format!("create --out {sh} --peer-ca {ca}")).await?;
    backup(&cluster, "shanghai", format!("follow --once --out {sh_log} --from-backup {sh}"))
        .await?;
    cluster.start_all(&wuhan).await?;
    open_account(&cluster, "wuhan", 203, &[]).await?;
    backup(&cluster, "wuhan", format!("create --out {wh} --peer-ca {ca}")).await?;

    for mixing in [
        format!("follow --once --out {sh_log}"),
        format!("follow --once --out {wh_log} --from-backup {sh}"),
        format!("verify {wh} --peer-ca {ca} --archive {sh_log}"),
    ] {
        let refused = backup(&cluster, "wuhan", mixing.clone()).await.expect_err(&mixing);
        assert!(refused.to_string().contains("of a split ledger"), "{mixing}: {refused}");
    }
    cluster.links()?.heal();
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    let at_both =
        cluster.registryctl("operator-1", ["backup", "follow", "--once", "--out", &sh_log]);
    assert!(at_both.await.expect_err("it has stopped").to_string().contains("of a split ledger"));
    let recover = ["failover", "recover", "--lost", "shanghai", "--accept-loss", "--dry-run"];
    cluster.kill_each(&[11, 12, 13, 22, 23])?;
    let recover = [&recover[..], &["--archive", &sh_log]].concat();
    let refused = in_city(&cluster, "wuhan", "operator-1", &recover).await.expect_err("a rival");
    assert!(refused.to_string().contains("of a split ledger"), "{refused}");
    cluster.start_all(&[22, 23]).await?;
    open_account(&cluster, "wuhan", 204, &[]).await?;
    backup(&cluster, "wuhan", format!("follow --once --out {wh_log} --from-backup {wh}")).await?;
    let test = format!("test-restore --from {wh} --peer-ca {ca} --archive {wh_log}");
    backup(&cluster, "wuhan", test).await.map(drop)
}
