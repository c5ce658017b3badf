//! Courts that queue, freezes that expire and frozen money, through the command line on six nodes.

use std::time::Duration;

use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::market::{bank_of, opening_ms};
use registry_chaos_tests::wait::eventually;
use serde_json::Value;

use super::rules_v9::{CHECKER, OFFICER, Scene, approval, column};
use super::strict::OFFICERS;

const IMPOSE: &str = "freeze impose --account 1 --document order";

async fn freezes(scene: &Scene) -> anyhow::Result<Value> {
    Ok(scene.run(OFFICER, "freeze list").await?["freezes"].clone())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_queued_court_takes_the_allowances_when_the_first_freeze_expires() -> anyhow::Result<()> {
    let mut scene = Scene::with_controls("freeze-queue").await?;
    let first = format!("{IMPOSE} --instrument CEA --quantity 900 --court first");
    scene.by_two(OFFICERS, &format!("{first} --until {}", date_in(1))).await?;
    let second = format!("{IMPOSE} --instrument CEA --quantity 600 --court second");
    let unqueued = approval(&scene.run(OFFICER, &second).await?);
    scene.assert_refused(CHECKER, &unqueued, "INSUFFICIENT_HOLDING").await;
    scene.by_two(OFFICERS, &format!("{second} --queue")).await?;
    let last_day = date_in(3).to_string();
    let renew = format!("freeze renew --freeze 1 --until {last_day} --document renewal");
    scene.by_two(OFFICERS, &renew).await?;
    let listed = freezes(&scene).await?;
    assert_eq!(column(&listed, "frozen_tco2e"), "900 100");
    assert_eq!(column(&listed, "queued_tco2e"), "0 500");
    assert_eq!(column(&listed, "expires_on_date"), format!("{last_day} null"));
    let lifting = scene.run(OFFICER, "freeze lift --freeze 1 --document d").await?;
    assert!(
        lifting.to_string().contains("freeze 2 of second is waiting for the same assets"),
        "{lifting}"
    );
    scene.audit().await?;

    // Nobody sends a command. The leader ends the freeze by itself.
    scene.cluster.restart_at(opening_ms(&last_day)? + 24 * 3_600_000).await?;
    let has_expired =
        async || Ok((column(&freezes(&scene).await?, "freeze_id") == "2").then_some(()));
    eventually("the first freeze to expire", Duration::from_secs(60), has_expired).await?;
    let holding = &scene.account(1).await?["holdings"][0];
    assert_eq!([&holding["frozen_tco2e"], &holding["trading_tco2e"]], ["600", "400"]);
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn frozen_money_cannot_be_withdrawn_and_is_paid_as_the_court_orders() -> anyhow::Result<()> {
    let (scene, bank) = (Scene::with_controls("frozen-money").await?, bank_of(1));
    scene.by_two(OFFICERS, &format!("{IMPOSE} --bank {bank} --amount 8000 --court c")).await?;
    let withdraw = format!("cash withdraw --account 1 --bank {bank} --amount 2000.01");
    scene.assert_refused(OFFICER, &withdraw, "INSUFFICIENT_CASH").await;

    let order = scene.cluster.plan().work_dir().join("order.pdf");
    std::fs::write(&order, "the order")?;
    let pay = "freeze pay --freeze 1 --amount 5000 --payee court --document d";
    scene.by_two(OFFICERS, &format!("{pay} --file {}", order.display())).await?;
    assert_eq!(column(&freezes(&scene).await?, "frozen_yuan"), "3000.00");
    let seen = scene.events(&format!("bank-{bank}"), &format!("--bank {bank}")).await?;
    assert_eq!(seen.last().map(|event| &event["kind"]), Some(&"frozen_money_paid".into()));
    scene.audit().await?;

    scene.by_two(OFFICERS, "freeze lift --freeze 1 --document d").await?;
    let banks = scene.run(OFFICER, &format!("cash reconciliation --bank {bank}")).await?;
    assert_eq!(banks["banks"][0]["expected_yuan"], "5000.00");
    assert_eq!(scene.account(1).await?["cash"][0]["available_yuan"], "5000.00");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bank_gets_events_when_a_freeze_meets_its_open_withdrawal() -> anyhow::Result<()> {
    let (scene, bank) = (Scene::with_controls("held-withdrawal").await?, bank_of(1));
    scene.run(OFFICER, &format!("cash withdraw --account 1 --bank {bank} --amount 70")).await?;
    scene.by_two(OFFICERS, &format!("{IMPOSE} --court c")).await?;
    scene.by_two(OFFICERS, "freeze lift --freeze 1 --document d").await?;

    let seen = scene.events(&format!("bank-{bank}"), &format!("--bank {bank}")).await?;
    let kinds = column(&Value::Array(seen), "kind");
    assert!(kinds.ends_with("withdrawal_requested withdrawal_held withdrawal_resumed"), "{kinds}");
    scene.audit().await
}
