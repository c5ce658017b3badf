//! Strict controls, through the command line on six nodes.

use std::path::Path;

use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::market::{INSTRUMENT, bank_of, opening_ms};
use registry_chaos_tests::pledging::recent_trading_days;
use registry_client::proto::ChargeFeeRequest;
use registry_ledger::RULES_KNOWN;
use serde_json::Value;

use super::reason;
use super::rules_v9::{CHECKER, OFFICER, Scene, approval};

pub(super) const OFFICERS: [&str; 2] = [OFFICER, CHECKER];
pub(super) const DAY: &str = "2021-12-16";
const EXCHANGE: &str = "exchange-sh";

impl Scene {
    /// The scene of [`Scene::start`] under the newest rules and `basic`.
    pub(super) async fn with_controls(name: &str) -> anyhow::Result<Self> {
        let scene = Self::start(name).await?;
        for version in 10..=RULES_KNOWN {
            let activate = format!("cluster rules activate --to {version} --document d");
            scene.by_two(OFFICERS, &activate).await?;
        }
        Ok(scene)
    }

    /// Delivers listed trades, each given as buyer, seller, tonnes and price, on the open `DAY`.
    pub(super) async fn deliver(
        &self,
        folder: &Path,
        trades: &[(u64, u64, i64, i64)],
    ) -> anyhow::Result<()> {
        self.deliver_on(DAY, folder, trades).await
    }

    pub(super) async fn deliver_on(
        &self,
        day: &str,
        folder: &Path,
        trades: &[(u64, u64, i64, i64)],
    ) -> anyhow::Result<()> {
        let mut lines = vec![
            "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,\
             quantity_tco2e,price_yuan,traded_at"
                .to_owned(),
        ];
        for (number, (buyer, seller, tonnes, price)) in (1..).zip(trades) {
            let (pays, receives) = (bank_of(*buyer), bank_of(*seller));
            lines.push(format!(
                "{number},listed,{INSTRUMENT},{buyer},{seller},{pays},{receives},{tonnes},{price},\
                 {day} 10:00"
            ));
        }
        let file = folder.join("trades.csv");
        std::fs::write(&file, lines.join("\n"))?;
        let with_file = |step: &str| format!("day {step} --date {day} --trades {}", file.display());
        self.run(EXCHANGE, &with_file("submit")).await?;
        self.run(EXCHANGE, &with_file("manifest")).await?;
        self.run(OFFICER, &format!("day clear --date {day}")).await?;
        self.run(EXCHANGE, &with_file("confirm")).await?;
        self.run(EXCHANGE, &format!("day deliver --date {day}")).await.map(drop)
    }

    pub(super) async fn overview(&self, account: u64) -> anyhow::Result<Value> {
        self.run(OFFICER, &format!("query overview --account {account}")).await
    }

    /// The events that `user` gets from `events list` with these flags.
    pub(super) async fn events(&self, user: &str, flags: &str) -> anyhow::Result<Vec<Value>> {
        let line = format!("events list {flags} --output json");
        let lines = self.cluster.registryctl(user, line.split(' ')).await?;
        let values = lines.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        Ok(values.filter(|it| it["event"].is_u64()).collect())
    }

    pub(super) async fn account(&self, account: u64) -> anyhow::Result<Value> {
        self.run(OFFICER, &format!("account get --account {account}")).await
    }
}

async fn strict(name: &str) -> anyhow::Result<Scene> {
    let scene = Scene::with_controls(name).await?;
    scene.by_two(OFFICERS, "parameter set controls strict --document d").await?;
    Ok(scene)
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_bank_books_money_and_only_under_strict_controls() -> anyhow::Result<()> {
    let (scene, bank) = (Scene::with_controls("strict-deposits").await?, bank_of(1));
    let clerk = format!("bank-{bank}");
    let deposit = format!("cash deposit --account 1 --bank {bank} --amount 5.00");
    let referenced = format!("{deposit} --bank-reference p1");
    scene.assert_refused(&clerk, &referenced, "NOT_AUTHORISED").await;
    assert_eq!(scene.run("operator-1", "cluster status").await?["controls"], "basic");

    scene.by_two(OFFICERS, "parameter set controls strict --document d").await?;
    assert_eq!(scene.run("operator-1", "cluster status").await?["controls"], "strict");
    scene.assert_refused(OFFICER, &referenced, "BANK_MUST_CONFIRM").await;
    scene.assert_refused(&format!("bank-{}", bank_of(2)), &referenced, "NOT_AUTHORISED").await;
    scene.assert_refused(&clerk, &deposit, "FIELD_MISSING").await;
    assert_eq!(scene.run(&clerk, &referenced).await?["available_yuan"], "10005.00");

    let report = format!("cash report --bank {bank} --date {DAY} --balance 1.00");
    scene.assert_refused(OFFICER, &report, "BANK_MUST_CONFIRM").await;
    scene.run(&clerk, &report).await?;
    let banks = scene.run(OFFICER, &format!("cash reconciliation --bank {bank}")).await?;
    assert_eq!(banks["banks"][0]["reported_by"], format!("bank/{bank}"));
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fee_becomes_one_proposal_that_another_person_approves() -> anyhow::Result<()> {
    let scene = strict("strict-fee").await?;
    let fee = format!(
        "cash fee --account 1 --bank {} --amount 9.00 --document t --request-id f",
        bank_of(1)
    );
    let alone = ChargeFeeRequest {
        account_id: 1,
        bank_id: bank_of(1),
        amount_yuan: "9.00".to_owned(),
        document: "t".to_owned(),
        ..Default::default()
    };
    assert_eq!(reason(scene.year.registry().charge_fee(alone).await), "SECOND_OFFICER_NEEDED");
    let proposed = scene.run(OFFICER, &fee).await?;
    assert_eq!(scene.run(OFFICER, &fee).await?["proposal_id"], proposed["proposal_id"]);
    assert_eq!(scene.account(1).await?["cash"][0]["available_yuan"], "10000.00");

    scene.certify("registry", "officer-7").await?;
    let person = "control person --person A1 --identities registry/officer-1,registry/officer-7";
    scene.by_two(OFFICERS, &format!("{person} --document d")).await?;
    scene.assert_refused("registry-officer-7", &approval(&proposed), "SELF_APPROVAL").await;
    scene.run(CHECKER, &approval(&proposed)).await?;
    assert_eq!(scene.account(1).await?["cash"][0]["available_yuan"], "9991.00");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn one_document_issues_only_once() -> anyhow::Result<()> {
    let scene = strict("strict-issuance").await?;
    let issue = "instrument issue --account 8 --instrument CEA --quantity 70 --document plan17";
    scene.by_two(OFFICERS, issue).await?;
    scene
        .assert_refused(CHECKER, &approval(&scene.run(OFFICER, issue).await?), "DOCUMENT_USED")
        .await;
    assert_eq!(scene.registered(8, INSTRUMENT).await?, 70);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn cover_is_limited_and_its_security_pays_an_overdue_debt() -> anyhow::Result<()> {
    let (mut scene, folder) = (strict("strict-cover").await?, tempfile::tempdir()?);
    for parameter in ["cover-limit 5000", "reserve-account 5"] {
        scene.by_two(OFFICERS, &format!("parameter set {parameter} --document d")).await?;
    }
    let bank = bank_of(7);
    let fund =
        format!("cash reserve fund --bank {bank} --amount 50000 --document d --bank-reference r");
    scene.run(&format!("bank-{bank}"), &fund).await?;
    scene.run(OFFICER, &format!("day open --date {DAY} --topup-window-ms 1")).await?;
    // Account 7 has no money. Either purchase is within the limit, but not both.
    scene.deliver(folder.path(), &[(7, 1, 100, 40), (7, 2, 100, 40)]).await?;
    scene.run(OFFICER, &format!("day fail-held --date {DAY} --trades 1")).await?;
    let cover = format!("cash reserve use --date {DAY} --trade 2 --document d");
    scene
        .assert_refused(CHECKER, &approval(&scene.run(OFFICER, &cover).await?), "COVER_LIMIT")
        .await;
    let ended = scene.run(OFFICER, &format!("day fail-held --date {DAY} --trades 2")).await?;
    assert!(ended.to_string().contains("FAILED"), "{ended}");
    let claim = &scene.run(OFFICER, "cash reconciliation").await?["claims"][0];
    assert_eq!(
        (&claim["claim_yuan"], &claim["security_tco2e"]),
        (&"4000.00".into(), &"100".into())
    );
    assert_eq!(scene.account(7).await?["holdings"][0]["pledged_tco2e"], "100");

    let take = format!("cash reserve take-security --account 7 --bank {bank} --document d");
    let early = scene.run(OFFICER, &take).await?;
    scene.assert_refused(CHECKER, &approval(&early), "CURE_PERIOD_OPEN").await;
    let last_day = opening_ms(claim["repay_by_date"].as_str().unwrap_or_default())?;
    scene.cluster.restart_at(last_day + 24 * 3_600_000).await?;
    scene.by_two(OFFICERS, &take).await?;
    assert_eq!(scene.registered(5, INSTRUMENT).await?, 100);
    assert_eq!(
        scene.run(OFFICER, "cash reconciliation").await?["claims"],
        Value::Array(Vec::new())
    );
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_proceeds_of_lent_allowances_secure_the_sellers_debt() -> anyhow::Result<()> {
    let (mut scene, folder) = (strict("strict-proceeds").await?, tempfile::tempdir()?);
    scene.by_two(OFFICERS, "parameter set reserve-account 5 --document d").await?;
    scene.year.issue(5, INSTRUMENT, 100).await?;
    scene.run(OFFICER, &format!("day open --date {DAY} --topup-window-ms 1")).await?;
    scene.deliver(folder.path(), &[(1, 7, 100, 40)]).await?;
    scene.run(OFFICER, &format!("day fail-held --date {DAY} --trades 1")).await?;
    let locked = &scene.overview(7).await?["locked_proceeds"][0];
    assert_eq!(locked["amount_yuan"], "4000.00");
    assert_eq!(scene.account(7).await?["cash"][0]["available_yuan"], "0.00");

    let last_day = opening_ms(locked["repay_by_date"].as_str().unwrap_or_default())?;
    scene.cluster.restart_at(last_day + 24 * 3_600_000).await?;
    let bank = bank_of(7);
    let take = format!("cash reserve take-security --account 7 --bank {bank} --instrument CEA");
    scene.by_two(OFFICERS, &format!("{take} --document d")).await?;
    assert_eq!(scene.overview(7).await?["tonnes_owed"], Value::Array(Vec::new()));
    let banks = scene.run(OFFICER, &format!("cash reconciliation --bank {bank}")).await?;
    assert_eq!(banks["banks"][0]["reserve_yuan"], "4000.00");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn two_officers_decline_a_pledge_that_the_bank_has_accepted() -> anyhow::Result<()> {
    let (scene, folder) = (Scene::with_controls("strict-decline").await?, tempfile::tempdir()?);
    let (day, bank) = (recent_trading_days(1)?.remove(0), bank_of(1));
    scene.run(OFFICER, &format!("day open --date {day}")).await?;
    scene.deliver_on(&day, folder.path(), &[(2, 1, 1, 40)]).await?;
    scene.certify("firm", "1").await?;
    let offer = format!(
        "pledge propose --account 1 --bank {bank} --instrument CEA --quantity 500 --from trading \
         --contract loan --principal 100 --maturity {} --loan-to-value-bp 5000 \
         --reference-price 40 --reference-date {day} --warning-price 30 --disposal-price 20 \
         --cure-period-ms 1",
        date_in(90)
    );
    scene.run("firm-1", &offer).await?;
    scene.run(&format!("bank-{bank}"), "pledge accept --pledge 1 --version 1").await?;
    scene.by_two(OFFICERS, "parameter set controls strict --document d").await?;

    let proposed = scene.run(OFFICER, "pledge decline --pledge 1 --version 2").await?;
    assert_eq!(scene.account(1).await?["holdings"][0]["pledged_tco2e"], "500");
    scene.run(CHECKER, &approval(&proposed)).await?;
    assert_eq!(scene.account(1).await?["holdings"][0]["pledged_tco2e"], "0");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_public_screen_does_not_see_one_firms_surrender() -> anyhow::Result<()> {
    let scene = Scene::with_controls("strict-totals").await?;
    scene.year.register("CEA-2025").await?;
    scene.year.assign(7, 42).await?;
    scene.year.issue(7, "CEA-2025", 1_234).await?;
    scene.year.verify_emissions(42, 7, 1_234).await?;
    scene.year.surrender(42, 7, "CEA-2025", 1_234).await?;
    scene.certify("display", "hall").await?;
    let held = async |user| {
        let totals = scene.run(user, "query instruments").await?;
        let all = totals["instruments"].as_array().cloned().unwrap_or_default();
        let line = all.into_iter().find(|line| line["instrument"] == "CEA-2025");
        anyhow::Ok(line.unwrap_or_default()["total_tco2e"].clone())
    };
    assert_eq!(held("display-hall").await?, "0");
    scene.by_two(OFFICERS, "parameter set controls strict --document d").await?;
    assert_eq!([held("display-hall").await?, held(OFFICER).await?], ["1234", "0"]);
    Ok(())
}
