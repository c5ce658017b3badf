//! A survivor that fails during a failover does not turn the failover into a failure.

use registry_chaos_tests::wait::eventually;
use serde_json::Value;

use super::{DEADLINE, lose, recovery_report, start};

#[tokio::test(flavor = "multi_thread")]
async fn a_survivor_whose_log_turns_out_to_be_damaged_joins_through_its_repair()
-> anyhow::Result<()> {
    let mut cluster = start("sick-survivor", &[]).await?;
    // With the longest log everywhere, the failover depends on no single survivor.
    eventually("equal logs", DEADLINE, || async {
        let statuses = cluster.all_statuses().await?;
        let ends: Vec<u64> = statuses.iter().map(|status| status.last_log_index).collect();
        Ok(ends.iter().all(|end| *end == ends[0]).then_some(()))
    })
    .await?;
    lose(&mut cluster, "shanghai")?;
    // The node notices nothing until the recovery makes it open its log again.
    std::fs::write(cluster.data_dir(21)?.join("log/CURRENT"), "damaged")?;

    let planned = recovery_report(&cluster, "shanghai", &["--dry-run"]).await?;
    let hash = planned["plan_sha256"].as_str().unwrap_or_default();
    let approve = ["failover", "approve", "--lost", "shanghai", "--plan", hash, "--output", "json"];
    let first: Value = serde_json::from_str(&cluster.registryctl("operator-2", approve).await?)?;
    assert_eq!(first["needs_second_approval"], true, "{first}");
    let again = cluster.registryctl("operator-2", approve).await.expect_err("the same person");
    assert!(again.to_string().contains("has already approved"), "{again}");

    let report = cluster.path_argument("recovery.json");
    let told = recovery_report(&cluster, "shanghai", &["--report", &report]).await?;
    assert_eq!((&told["rpo_entries"], &told["states_agree"]), (&0.into(), &true.into()), "{told}");
    let ca = cluster.peer_ca();
    cluster
        .registryctl("operator-1", ["failover", "verify-report", &report, "--peer-ca", &ca])
        .await?;
    // Every commit now needs the repaired node.
    cluster.agreed_state(DEADLINE).await?;
    assert!(cluster.data_dir(21)?.join("damaged/log").exists());
    cluster.kill(23)?;
    cluster.registryctl("operator-1", ["failover", "prefer", "--city", "wuhan"]).await?;
    Ok(())
}
