//! The steps of a settlement day, held trades, objections and carry-over in the inbox.

use std::path::Path;

use anyhow::Result;
use registry_chaos_tests::market::INSTRUMENT;

use super::{AUDITOR, CHECKER, EMPTY, EXCHANGE, OFFICER, Scene, approve, inbox, start};
use crate::rules_v9::approval;

const DAY: &str = "2021-12-16";
const MY_STEP: [&str; 3] = ["day_step", "", ""];
const OTHERS_STEP: [&str; 3] = ["", "day_step", ""];

#[tokio::test(flavor = "multi_thread")]
async fn a_day_is_settled_by_the_commands_that_the_inboxes_suggest() -> Result<()> {
    let (scene, folder) = (start("inbox-day").await?, tempfile::tempdir()?);
    scene.run(OFFICER, &format!("day open --date {DAY}")).await?;
    delivered(&scene, folder.path()).await?;
    topped_up(&scene).await?;
    finalized(&scene).await?;
    carried_over(&scene, folder.path()).await
}

/// Firm 1 has too little money for trade 1, and firm 3 too few allowances for trade 2.
async fn delivered(scene: &Scene, folder: &Path) -> Result<()> {
    let file = folder.join("trades.csv");
    let trades = format!(
        "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,\
         quantity_tco2e,price_yuan,traded_at\n\
         1,listed,{INSTRUMENT},1,2,103,104,300,43,{DAY} 10:01\n\
         2,listed,{INSTRUMENT},4,3,301,105,1100,43,{DAY} 10:02\n"
    );
    std::fs::write(&file, trades)?;
    scene.run(OFFICER, "cash deposit --account 4 --bank 301 --amount 50000").await?;
    let with_file = format!("--trades {}", file.display());
    for (user, other, command, more) in [
        (EXCHANGE, OFFICER, "day submit", with_file.as_str()),
        (EXCHANGE, AUDITOR, "day manifest", &with_file),
        (OFFICER, EXCHANGE, "day clear", ""),
        (EXCHANGE, OFFICER, "day confirm", &with_file),
    ] {
        assert!(inbox(scene, other, OTHERS_STEP).await?.action(command).is_err());
        inbox(scene, user, MY_STEP).await?.says(DAY).act(command, more).await?;
    }
    scene.by_two([OFFICER, CHECKER], &format!("day suspend --date {DAY}")).await?;
    inbox(scene, OFFICER, MY_STEP).await?.act("day resume", "").await?;
    approve(scene, "let settlement day").await?;
    inbox(scene, EXCHANGE, MY_STEP).await?.action("day deliver")?;
    inbox(scene, OFFICER, MY_STEP).await?.act("day deliver", "").await
}

async fn topped_up(scene: &Scene) -> Result<()> {
    inbox(scene, EXCHANGE, ["", "held_trades", "topup_deadline"]).await?;
    inbox(scene, "firm-1", ["held_trade", "", ""]).await?.says("12,900.00 yuan");
    inbox(scene, "firm-2", ["", "held_trade", ""]).await?.says("the buyer is short");
    inbox(scene, "firm-4", ["", "held_trade", ""]).await?.says("the seller is short");
    scene.run(OFFICER, "cash deposit --account 1 --bank 103 --amount 5000").await?;
    scene.year.issue(3, INSTRUMENT, 800).await?;
    let seller = inbox(scene, "firm-3", ["held_trade", "", ""]).await?;
    seller.act("account move", "--quantity 100").await?;
    let officer = inbox(scene, OFFICER, ["held_trades", "", "topup_deadline"]).await?;
    assert!(officer.action("day fail-held").is_err(), "the firms still have time to top up");
    officer.says("2 of 2").act("day retry-held", "").await?;
    inbox(scene, "firm-1", EMPTY).await?;
    Ok(())
}

async fn finalized(scene: &Scene) -> Result<()> {
    inbox(scene, OFFICER, MY_STEP).await?.act("day statements", "").await?;
    for firm in [1, 2] {
        let raise = format!("day objection raise --date {DAY} --account {firm} --text 价格有误");
        scene.run(&format!("firm-{firm}"), &raise).await?;
    }
    inbox(scene, "firm-1", ["", "objection", ""]).await?;
    inbox(scene, EXCHANGE, OTHERS_STEP).await?.says("resolve the objections");
    for (firm, kinds) in [(1, "objection objection"), (2, "objection")] {
        let officer = inbox(scene, OFFICER, [kinds, "", ""]).await?;
        officer.says(&format!("Firm {firm} (account {firm})")).says("价格有误");
        officer.act("day objection resolve", "--text checked").await?;
    }
    inbox(scene, OFFICER, MY_STEP).await?.act("day finalize", "").await?;
    for user in [OFFICER, EXCHANGE, AUDITOR, "firm-1"] {
        inbox(scene, user, EMPTY).await?;
    }
    Ok(())
}

async fn carried_over(scene: &Scene, folder: &Path) -> Result<()> {
    const KIND: &str = "carry_over_application";
    scene.year.register("CEA-2021").await?;
    for (name, day) in [("sales-from", "2021-12-01"), ("cut-off", DAY), ("deadline", "2099-12-31")]
    {
        let set = format!("parameter set carry-over-{name} {day} --year 2021 --document d");
        scene.by_two([OFFICER, CHECKER], &set).await?;
    }
    let file = folder.join("firms.csv");
    std::fs::write(&file, "account,sector,net_sold,taken_over\n3,steel,1100,700\n")?;
    let fix = format!("carry-over fix-limits {} --to CEA21 --document d", file.display());
    scene.run(CHECKER, &approval(&scene.run(OFFICER, &fix).await?["proposals"][0])).await?;

    let apply = "carry-over apply --account 3 --from CEA --to CEA21 --quantity 500";
    scene.run("firm-3", apply).await?;
    inbox(scene, "firm-3", ["", KIND, ""]).await?.act("carry-over decline", "--reason no").await?;
    scene.run("firm-3", apply).await?;
    let officer = inbox(scene, OFFICER, [KIND, "", ""]).await?;
    officer.says("500 t of CEA-2020").act("carry-over process", "--document d").await?;
    approve(scene, "applications to carry over").await?;
    for user in [OFFICER, "firm-3"] {
        inbox(scene, user, EMPTY).await?;
    }
    Ok(())
}
