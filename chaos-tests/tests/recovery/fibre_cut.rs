//! Follows the runbook city-cut-off, and checks the alarms about missing precautions on the way.

use std::time::Duration;

use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::market::{bank_of, payment};
use registry_chaos_tests::wait::eventually;
use registry_client::proto::{Consistency, GetAccountRequest};
use registry_client::{BankClient, ClientError, RegistryClient};
use serde_json::Value;

use super::{
    DEADLINE, await_superseded, even_a_stale_read_is_refused, recover, recovery_report, start,
};

fn bank_in(cluster: &Cluster, city: &str) -> anyhow::Result<BankClient> {
    let user = format!("bank-{}", bank_of(1));
    Ok(BankClient::new(cluster.connect_to(&user, &cluster.nodes_in(city))?))
}

/// Waits until `cluster status` succeeds and lists exactly these precautions, and returns its output.
async fn await_missing_precautions(cluster: &Cluster, codes: &[&str]) -> anyhow::Result<Value> {
    let found = eventually("the missing precautions", DEADLINE, || async {
        let status = cluster.registryctl_json("operator-1", &["cluster", "status"]).await?;
        let lines = status["missing_precautions"].as_array().into_iter().flatten();
        let listed: Vec<&Value> = lines.map(|line| &line["code"]).collect();
        anyhow::ensure!(listed == codes, "{listed:?}");
        Ok(Some(status))
    });
    cluster.with_logs(found.await)
}

/// Takes the precautions that a new cluster lacks, and returns the path of Shanghai's override.
async fn take_precautions(cluster: &Cluster) -> anyhow::Result<String> {
    let status = await_missing_precautions(cluster, &["NO_OVERRIDE", "NO_ARCHIVE"]).await?;
    assert!(!status["node_alarms"].to_string().contains("NO_"), "they are not faults: {status}");
    let (sealed, archive) =
        (cluster.path_argument("sealed.json"), cluster.path_argument("archive"));
    cluster.issue_override("shanghai", "vault", &sealed).await?;
    cluster.agreed_state(DEADLINE).await?;
    cluster.registryctl("operator-1", ["failover", "seal", &sealed]).await?;
    await_missing_precautions(cluster, &["NO_ARCHIVE"]).await?;
    cluster.registryctl("operator-1", ["backup", "follow", "--once", "--out", &archive]).await?;
    await_missing_precautions(cluster, &[]).await?;
    Ok(sealed)
}

#[tokio::test(flavor = "multi_thread")]
async fn one_city_continues_during_a_long_cut_and_the_other_never_serves_again()
-> anyhow::Result<()> {
    let mut cluster = start("fibre-cut", &[]).await?;
    let sealed = take_precautions(&cluster).await?;
    cluster.bank_of(1)?.deposit(payment("before", 1, "1.00")).await?;
    cluster.links()?.cut("shanghai", "wuhan");
    let impatient = bank_in(&cluster, "wuhan")?.with_timeout(Duration::from_secs(2));
    let during = impatient.deposit(payment("during", 1, "1.00")).await;
    let has_failed =
        matches!(during, Err(ClientError::Unavailable { .. } | ClientError::Unknown { .. }));
    assert!(has_failed, "{during:?}");

    // Shanghai is chosen. Wuhan is the recovery city, so its nodes must be stopped first.
    let with_override = ["--override", &sealed];
    let refused = recover(&cluster, "wuhan", &with_override).await.expect_err("wuhan is running");
    assert!(refused.to_string().contains("wuhan is not lost"), "{refused}");
    let stopped = cluster.nodes_in("wuhan");
    cluster.stop_each(&stopped).await?;
    let report = recovery_report(&cluster, "wuhan", &with_override).await?;
    assert_eq!(report["rpo_entries"], 0, "{report}");

    // Each repeated request is booked once, whether or not it had been acknowledged.
    let bank = bank_in(&cluster, "shanghai")?;
    let officer = RegistryClient::new(
        cluster.connect_to("registry-officer-1", &cluster.nodes_in("shanghai"))?,
    );
    let balance = async || {
        let consistency = Consistency::Linearizable.into();
        let reply = officer.reads().get_account(GetAccountRequest { account_id: 1, consistency });
        anyhow::Ok(reply.await?.account.unwrap_or_default().cash[0].available_yuan.clone())
    };
    bank.deposit(payment("during", 1, "1.00")).await?;
    assert_eq!(balance().await?, "2.00");
    bank.deposit(payment("before", 1, "1.00")).await?;
    assert_eq!(balance().await?, "2.00");

    // The failover has used up the override, and Wuhan is now the city that needs one.
    let status = await_missing_precautions(&cluster, &["NO_OVERRIDE"]).await?;
    let text = status["missing_precautions"][0]["alarm"].as_str().unwrap_or_default();
    assert!(text.starts_with("wuhan has no sealed override"), "{text}");

    cluster.links()?.heal();
    let old = stopped[0];
    cluster.restart(old).await?;
    await_superseded(&cluster, old).await?;
    even_a_stale_read_is_refused(&cluster, old).await
}
