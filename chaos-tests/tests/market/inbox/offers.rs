//! Withdrawals, repos and locks in the inbox.

use anyhow::Result;
use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::market::INSTRUMENT;
use registry_chaos_tests::wait::eventually;

use super::{CHECKER, EMPTY, OFFICER, Scene, column, inbox, start, words};

#[tokio::test(flavor = "multi_thread")]
async fn withdrawals_repos_and_locks_wait_for_the_other_party() -> Result<()> {
    let scene = start("inbox-offers").await?;
    withdrawals(&scene).await?;
    repos(&scene).await?;
    locks(&scene).await
}

async fn withdrawals(scene: &Scene) -> Result<()> {
    for yuan in [1_000, 20] {
        scene
            .run("firm-3", &format!("cash withdraw --account 3 --bank 105 --amount {yuan}"))
            .await?;
    }
    inbox(scene, "firm-3", ["", "withdrawal withdrawal", ""]).await?;
    inbox(scene, "bank-103", EMPTY).await?;
    let limited = scene.run("bank-105", "inbox --limit 1").await?;
    assert_eq!(column(&limited["for_me"], "kind"), "withdrawal");
    assert_eq!(column(&limited["more"], "count"), "1");
    let table = scene.cluster.registryctl("bank-105", words("inbox")).await?;
    let reject = "registryctl cash reject-withdrawal --bank 105 --withdrawal 2 --reason REASON";
    assert!(table.starts_with("Waiting for you:") && table.contains(reject), "{table}");

    let bank = inbox(scene, "bank-105", ["withdrawal withdrawal", "", ""]).await?;
    bank.says("1,000.00 yuan by Firm 3 (account 3) awaits payment by Settlement bank 105");
    bank.act("cash confirm-withdrawal", "").await?;
    scene.by_two([OFFICER, CHECKER], "freeze impose --account 3 --court c --document d").await?;
    for user in ["bank-105", "firm-3"] {
        inbox(scene, user, ["", "frozen_withdrawal", ""]).await?;
    }
    scene.by_two([OFFICER, CHECKER], "freeze lift --freeze 1 --document d").await?;
    let bank = inbox(scene, "bank-105", ["withdrawal", "", ""]).await?;
    bank.act("cash reject-withdrawal", "--reason no").await?;
    for user in ["bank-105", "firm-3"] {
        inbox(scene, user, EMPTY).await?;
    }
    Ok(())
}

async fn repos(scene: &Scene) -> Result<()> {
    let offer = |return_price, days| {
        format!(
            "repo propose --seller 1 --buyer 2 --seller-bank 103 --buyer-bank 104 --instrument CEA \
             --quantity 100 --opening-price 44 --return-price {return_price} --return-date {} \
             --grace 3d",
            date_in(days)
        )
    };
    // The return leg is due immediately, and the seller will have too little money for it.
    scene.run("firm-1", &offer(45, 0)).await?;
    inbox(scene, "firm-1", ["", "repo_offer", "repo_offer_expiry"]).await?;
    scene.run("firm-1", "cash withdraw --account 1 --bank 103 --amount 10000").await?;
    scene.run("bank-103", "cash confirm-withdrawal --bank 103 --withdrawal 3").await?;
    let buyer = inbox(scene, "firm-2", ["repo_offer", "", "repo_offer_expiry"]).await?;
    buyer.says("account 1 offers to sell 100 t").act("repo accept", "").await?;
    eventually("the return leg to be missed", std::time::Duration::from_secs(60), || async {
        let seller = scene.run("firm-1", "inbox").await?;
        Ok((column(&seller["for_me"], "kind") == "repo_return").then_some(()))
    })
    .await?;
    inbox(scene, "firm-2", ["", "repo_return", "repo_return"]).await?;
    let seller = inbox(scene, "firm-1", ["repo_return", "", "repo_return"]).await?;
    scene.run(OFFICER, "cash deposit --account 1 --bank 103 --amount 100").await?;
    seller.says("can pay 4,500.00 yuan").act("repo return", "").await?;
    inbox(scene, "firm-1", EMPTY).await?;

    scene.run("firm-1", &offer(46, 10)).await?;
    scene.run("firm-2", "repo accept --repo 2 --account 2").await?;
    inbox(scene, "firm-2", ["", "", "repo_return"]).await?.says("pays 4,600.00 yuan");
    assert_eq!(column(&scene.run("firm-2", "inbox --days 5").await?["deadlines"], "kind"), "");
    Ok(())
}

async fn locks(scene: &Scene) -> Result<()> {
    scene.certify("clearing", "5").await?;
    scene.year.issue(4, INSTRUMENT, 300).await?;
    let offer = "lock offer --account 4 --house 5 --instrument CEA --quantity 100 --reference M1";
    scene.run("firm-4", offer).await?;
    inbox(scene, "firm-4", ["", "lock_offer", ""]).await?.act("lock withdraw", "").await?;
    for command in ["lock release", "lock accept"] {
        scene.run("firm-4", offer).await?;
        inbox(scene, "clearing-5", ["lock_offer", "", ""]).await?.act(command, "").await?;
    }
    for user in ["clearing-5", "firm-4"] {
        inbox(scene, user, EMPTY).await?;
    }
    Ok(())
}
