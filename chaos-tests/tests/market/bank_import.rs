//! `registryctl bank import` during a partition. `../scenarios/bank_import` tests its rules.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::Result;
use registry_chaos_tests::cluster::{Cluster, Layout, registryctl_command};
use registry_pki as pki;
use registry_pki::Role;
use serde_json::Value;
use tokio::process::Child;

use super::scene::{OFFICER, Scene, column};

/// The bank of account 1, which holds that account's 10,000 yuan and nothing else.
const BANK: u32 = 103;
const HEADER: &str = "交易日期,交易流水号,贷方发生额,借方发生额,余额,附言\n";

/// How an import ended: its exit code, its standard output and its error.
#[derive(Debug)]
struct Ended {
    code: i32,
    page: Value,
    error: Value,
}

impl Ended {
    async fn wait(child: Child) -> Result<Self> {
        let output = child.wait_with_output().await?;
        let json = |bytes: &[u8]| serde_json::from_slice(bytes).unwrap_or_default();
        let code = output.status.code().unwrap_or(-1);
        Ok(Self { code, page: json(&output.stdout), error: json(&output.stderr) })
    }
}

fn start(cluster: &Cluster, user: &str, file: &Path, timeout_s: u32) -> Result<Child> {
    let mut command = registryctl_command()?;
    command.args(["bank", "import", "--output", "json"]).arg(file);
    command.args([format!("--bank={BANK}"), format!("--timeout={timeout_s}")]);
    command.arg("--endpoints").arg(cluster.plan().endpoints().join(","));
    command.arg("--identity").arg(cluster.plan().pki_dir().join(user));
    Ok(command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true).spawn()?)
}

async fn available(scene: &Scene, account: u64) -> Result<String> {
    let reply = scene.run(OFFICER, &format!("account get --account {account}")).await?;
    let cash = reply["cash"].as_array().into_iter().flatten();
    let at_bank: Vec<Value> = cash.filter(|cash| cash["bank_id"] == BANK).cloned().collect();
    Ok(column(&at_bank.into(), "available_yuan"))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_that_loses_the_quorum_is_completed_by_two_concurrent_imports() -> Result<()> {
    const PAYMENTS: u64 = 600;
    let scene = Scene::start_on("bank-import-cut", Layout::DualCity).await?;
    let rows = (1..=PAYMENTS).map(|number| format!("2021-12-16,P{number},1,,,登记账户1\n"));
    let statement = scene.cluster.plan().work_dir().join("many.csv");
    std::fs::write(&statement, format!("{HEADER}{}", rows.collect::<String>()))?;
    let mut running = start(&scene.cluster, "bank-103", &statement, 5)?;
    while available(&scene, 1).await? == "10000.00" {
        assert!(running.try_wait()?.is_none(), "the import ended without booking anything");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    scene.cluster.links()?.cut("shanghai", "wuhan");
    let stopped = Ended::wait(running).await?;
    // Usually a write is in flight. On a busy machine the leader may notice the cut first.
    let (reason, hint) = match stopped.code {
        4 => ("UNAVAILABLE", "same command again"),
        5 => ("OUTCOME_UNKNOWN", "same import again"),
        _ => panic!("{stopped:?}"),
    };
    assert_eq!(stopped.error["reason"], reason);
    assert!(stopped.error["hint"].to_string().contains(hint), "{stopped:?}");
    assert!(stopped.error["where"].to_string().contains("many.csv"), "{stopped:?}");

    scene.cluster.links()?.heal();
    scene.cluster.leader().await?;
    pki::issue_user(&scene.cluster.plan().pki_dir(), Role::Bank, "103-a")?;
    let again = |user| start(&scene.cluster, user, &statement, 60);
    for child in [again("bank-103")?, again("bank-103-a")?] {
        let ended = Ended::wait(child).await?;
        assert_eq!(ended.code, 0, "{}", ended.error);
        let count = |key: &str| ended.page[key].as_u64().unwrap_or_default();
        assert_eq!(count("deposit_count") + count("already_booked_count"), PAYMENTS);
    }
    assert_eq!(available(&scene, 1).await?, "10600.00");
    scene.audit().await
}
