//! Reversals, warnings and the banks' figures, through the command line on six nodes.

use anyhow::Context as _;
use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::market::{INSTRUMENT, bank_of};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{Reversal, ReversalKind};
use registry_ledger::calendar::is_weekend;
use serde_json::Value;

use super::rules_v9::{CHECKER, OFFICER, Scene, approval};
use super::strict::{DAY, OFFICERS};

/// An account's latest event, in JSON.
async fn last_event_of(scene: &Scene, account: u64) -> anyhow::Result<Value> {
    let mut events = scene.events(OFFICER, &format!("--account {account}")).await?;
    events.pop().context("the account has no event")
}

async fn last_event(scene: &Scene, account: u64) -> anyhow::Result<u64> {
    Ok(last_event_of(scene, account).await?["event"].as_u64().unwrap_or_default())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deposit_to_the_wrong_account_is_reversed_once_and_booked_again() -> anyhow::Result<()> {
    let (scene, bank) = (Scene::with_controls("reversed-deposit").await?, bank_of(7));
    let deposit =
        |to| format!("cash deposit --account {to} --bank {bank} --amount 12.00 --bank-reference p");
    scene.run(OFFICER, &deposit(7)).await?;
    let event = last_event(&scene, 7).await?;

    let smaller = Reversal {
        event,
        kind: ReversalKind::Deposit.into(),
        account_id: 7,
        bank_id: bank,
        amount_yuan: "11.00".to_owned(),
        document: "d".to_owned(),
        ..Default::default()
    };
    let refused = scene.year.officers().carry_out("", Command::Reversal(smaller)).await;
    assert!(refused.is_err_and(|error| error.is_rejected_with("NOT_REVERSIBLE")));

    let reverse = format!("cash reverse --event {event} --document d");
    scene.by_two(OFFICERS, &reverse).await?;
    assert_eq!(scene.account(7).await?["cash"][0]["available_yuan"], "0.00");
    assert_eq!(scene.run(OFFICER, &deposit(8)).await?["available_yuan"], "12.00");
    let again = scene.run(OFFICER, &reverse).await?;
    scene.assert_refused(CHECKER, &approval(&again), "ALREADY_REVERSED").await;
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_checker_is_warned_of_a_repeated_issuance_until_it_is_reversed() -> anyhow::Result<()> {
    let scene = Scene::with_controls("repeated-issuance").await?;
    let issue = |document| {
        format!("instrument issue --account 8 --instrument CEA --quantity 70 --document {document}")
    };
    scene.by_two(OFFICERS, &issue("plan17")).await?;
    let event = last_event(&scene, 8).await?;
    let repeated = scene.run(OFFICER, &issue("ＰＬＡＮ17")).await?;
    let show = format!("control show --proposal {}", repeated["proposal_id"]);
    let warning = format!("event {event} already issued");
    assert!(scene.run(CHECKER, &show).await?.to_string().contains(&warning));

    scene.by_two(OFFICERS, &format!("instrument reverse --event {event} --document d")).await?;
    assert_eq!(scene.registered(8, INSTRUMENT).await?, 0);
    assert!(!scene.run(CHECKER, &show).await?.to_string().contains(&warning));
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_steel_firm_gets_its_share_and_its_excess_surrender_back() -> anyhow::Result<()> {
    let scene = Scene::with_controls("excess-surrender").await?;
    scene.year.register("CEA-2025").await?;
    scene.year.assign(7, 42).await?;
    scene.year.issue(6, "CEA-2025", 1_000).await?;
    scene.year.of_year(2024).verify_emissions(42, 7, 1_000).await?;
    assert!(scene.year.allocate(42, 7, "CEA-2025", 700).await.is_err());
    scene.by_two(OFFICERS, "account sectors --account 7 --sectors 钢铁 --document d").await?;
    scene.year.allocate(42, 7, "CEA-2025", 700).await?;

    scene.year.verify_emissions(42, 7, 700).await?;
    scene.year.surrender(42, 7, "CEA-2025", 700).await?;
    let hash = "07".repeat(32);
    let correct = format!(
        "compliance correct-emissions --corrects 2 --tonnes 70 --document d --sha256 {hash}"
    );
    scene.by_two(OFFICERS, &correct).await?;
    let obligation = "compliance obligation --account 7 --year 2025";
    assert_eq!(scene.run(OFFICER, obligation).await?["excess_tco2e"], "630");
    scene
        .by_two(OFFICERS, "compliance return-excess --surrender 1 --quantity 630 --document d")
        .await?;
    assert_eq!(scene.registered(7, "CEA-2025").await?, 630);
    assert_eq!(scene.run(OFFICER, obligation).await?["excess_tco2e"], "0");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_checker_sees_how_many_firms_a_deadline_makes_late() -> anyhow::Result<()> {
    let scene = Scene::with_controls("late-firms").await?;
    scene
        .by_two(OFFICERS, "parameter set surrender-deadline 2099-12-31 --year 2024 --document d")
        .await?;
    for (account, tonnes) in [(1, 5), (2, 5), (3, 0)] {
        scene.year.assign(account, 42).await?;
        scene.year.of_year(2024).verify_emissions(42, account, tonnes).await?;
    }
    let set = |date| format!("parameter set surrender-deadline {date} --year 2024 --document d");
    let proposed = scene.run(OFFICER, &set("2025-06-30")).await?;
    assert!(proposed.to_string().contains("firms that become late: 2"), "{proposed}");
    let mistyped = scene.run(OFFICER, &set("2015-12-31")).await?;
    scene.assert_refused(CHECKER, &approval(&mistyped), "IMPLAUSIBLE").await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repo_is_instructed_and_a_long_window_is_shortened() -> anyhow::Result<()> {
    let (mut scene, folder) =
        (Scene::with_controls("shortened-window").await?, tempfile::tempdir()?);
    let (receives, pays) = (bank_of(1), bank_of(2));
    scene.certify("firm", "1").await?;
    scene.certify("firm", "2").await?;
    let is_saturday = |day: &i64| is_weekend(date_in(*day)) && is_weekend(date_in(day + 1));
    let return_date = date_in((2..9).find(is_saturday).unwrap_or_default());
    let offer = format!(
        "repo propose --seller 1 --buyer 2 --seller-bank {receives} --buyer-bank {pays} \
         --instrument CEA --quantity 10 --opening-price 40 --return-price 40 --return-date {return_date}"
    );
    let offered = scene.run("firm-1", &offer).await?;
    assert!(offered["warning"].to_string().contains("has no trading day"), "{offered}");
    scene.run("firm-2", "repo accept --repo 1 --account 2").await?;

    scene.run(OFFICER, &format!("day open --date {DAY} --topup-window-ms 604800000")).await?;
    scene.deliver(folder.path(), &[(3, 8, 1, 40)]).await?;
    let file = folder.path().join("payments.csv");
    let save = format!("cash instructions --date {DAY} --bank {pays} --out {}", file.display());
    assert_eq!(scene.run(&format!("bank-{pays}"), &save).await?["interbank_yuan"], "-400.00");

    let fail = format!("day fail-held --date {DAY} --trades 1");
    let day = scene
        .by_two(OFFICERS, &format!("day shorten-topups --date {DAY} --minutes 30 --document d"))
        .await?;
    scene.assert_refused(OFFICER, &fail, "TOPUP_OPEN").await;
    assert_eq!(last_event_of(&scene, 8).await?["kind"], "topups_shortened");
    scene.cluster.restart_at(day["topup_deadline_ms"].as_i64().unwrap_or_default() + 1_000).await?;
    for step in [fail, format!("day statements --date {DAY}"), format!("day finalize --date {DAY}")]
    {
        scene.run(OFFICER, &step).await?;
    }
    let opened = scene.run(OFFICER, "day open --date 2021-12-20").await?;
    assert!(opened["warning"].to_string().contains("skips the trading day 2021-12-17"), "{opened}");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trade_is_reversed_after_an_objection_and_the_banks_are_instructed() -> anyhow::Result<()>
{
    let (scene, folder) = (Scene::with_controls("trade-reversal").await?, tempfile::tempdir()?);
    scene.run(OFFICER, &format!("day open --date {DAY}")).await?;
    scene.deliver(folder.path(), &[(2, 1, 100, 40)]).await?;
    scene.run(OFFICER, &format!("day statements --date {DAY}")).await?;
    let reverse = format!("day reverse-trade --date {DAY} --trade 1 --document d");
    let proposed = scene.run(OFFICER, &reverse).await?;
    assert!(proposed.to_string().contains("returns 100 t of CEA-2020 to account 1"), "{proposed}");
    scene.assert_refused(CHECKER, &approval(&proposed), "UNKNOWN_OBJECTION").await;

    scene
        .run(OFFICER, &format!("day objection raise --date {DAY} --account 2 --text wrong"))
        .await?;
    scene.run(CHECKER, &approval(&proposed)).await?;
    for party in [1, 2] {
        let account = scene.account(party).await?;
        assert_eq!(account["cash"][0]["available_yuan"], "10000.00");
        assert_eq!(account["holdings"][0]["total_tco2e"], "1000");
    }
    let again = approval(&scene.run(OFFICER, &reverse).await?);
    scene.assert_refused(CHECKER, &again, "ALREADY_REVERSED").await;

    scene
        .run(OFFICER, &format!("day objection resolve --date {DAY} --account 2 --text upheld"))
        .await?;
    scene.run(OFFICER, &format!("day finalize --date {DAY}")).await?;
    scene.run(OFFICER, "day open --date 2021-12-17").await?;
    scene.deliver_on("2021-12-17", folder.path(), &[]).await?;
    let (bank, file) = (bank_of(2), folder.path().join("payments.csv"));
    for (date, expected) in [(DAY, "-4000.00"), ("2021-12-17", "4000.00")] {
        let save =
            format!("cash instructions --date {date} --bank {bank} --out {}", file.display());
        assert_eq!(scene.run(OFFICER, &save).await?["interbank_yuan"], expected);
    }
    let report = scene.run(OFFICER, "exceptions").await?.to_string();
    assert!(report.contains("trade_reversed"), "{report}");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pending_recall_keeps_allowances_registered_until_it_is_collected() -> anyhow::Result<()>
{
    let scene = Scene::with_controls("pending-recall").await?;
    scene.year.assign(7, 42).await?;
    let of_firm = "--account 7 --instrument CEA";
    let claim = format!("compliance pending-recall {of_firm} --quantity 80 --document d");
    scene.by_two(OFFICERS, &claim).await?;
    scene.year.issue(7, INSTRUMENT, 100).await?;
    let to_trading = format!("account move {of_firm} --from registered --quantity 20");
    scene.assert_refused(OFFICER, &to_trading, "RECALL_PENDING").await;

    let recall = |tonnes| format!("compliance recall {of_firm} --quantity {tonnes} --document d");
    scene.by_two(OFFICERS, &recall(30)).await?;
    assert_eq!(scene.overview(7).await?["pending_recalls"][0]["quantity_tco2e"], "50");
    scene.by_two(OFFICERS, &recall(50)).await?;
    scene.run(OFFICER, &to_trading).await?;
    scene.audit().await
}
