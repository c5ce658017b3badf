//! Claims that block an outflow, through the command line on six nodes.

use registry_chaos_tests::market::bank_of;
use registry_client::journal::audit_node;
use registry_client::proto::Consistency;

use super::rules_v9::{CHECKER, OFFICER, Scene};

const OFFICERS: [&str; 2] = [OFFICER, CHECKER];

#[tokio::test(flavor = "multi_thread")]
async fn a_bank_sees_that_a_withdrawal_is_frozen_and_can_still_confirm_it() -> anyhow::Result<()> {
    let scene = Scene::start("frozen-withdrawal").await?;
    let bank = bank_of(1);
    let (clerk, list) = (format!("bank-{bank}"), format!("cash withdrawals --bank {bank}"));
    scene.run(OFFICER, &format!("cash withdraw --account 1 --bank {bank} --amount 5.00")).await?;
    let before = scene.run(&clerk, &list).await?;
    assert_eq!(before["withdrawals"][0]["account_frozen"], false, "{before}");
    assert!(before.get("notice").is_none(), "{before}");

    scene.by_two(OFFICERS, "freeze impose --account 1 --court court --document order").await?;
    let after = scene.run(&clerk, &list).await?;
    assert_eq!(after["withdrawals"][0]["account_frozen"], true, "{after}");
    assert!(after["notice"].to_string().contains("Do not pay"), "{after}");

    let confirm = format!("cash confirm-withdrawal --bank {bank} --withdrawal 1");
    assert_eq!(scene.run(&clerk, &confirm).await?["status"], "PAID");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lock_is_not_accepted_under_a_later_restriction() -> anyhow::Result<()> {
    let scene = Scene::start("restricted-lock").await?;
    for version in 10..=12 {
        scene
            .by_two(OFFICERS, &format!("cluster rules activate --to {version} --document d"))
            .await?;
    }
    scene.year.register("CEA-2025").await?;
    scene.year.issue(7, "CEA-2025", 100).await?;
    scene.certify("firm", "7").await?;
    scene.certify("clearing", "5").await?;
    let offer =
        "lock offer --account 7 --house 5 --instrument CEA-2025 --quantity 100 --reference m";
    scene.run("firm-7", offer).await?;
    let restrict = "account restrict --account 7 --scope units --reason fraud --document d";
    scene.by_two(OFFICERS, restrict).await?;

    scene.assert_refused("clearing-5", "lock accept --lock 1", "ACCOUNT_RESTRICTED").await;
    audit_node(scene.year.registry().reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    Ok(())
}
