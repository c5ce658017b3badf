//! Version 9 of the rules by the command line, on six nodes: auctions, defaults, fees and the
//! carry-over after a settled day; locks and consents.

use std::path::Path;
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{INSTRUMENT, Market, bank_of, credit_code};
use registry_chaos_tests::scratch;
use registry_chaos_tests::year::YearEnd;
use registry_client::journal::audit_node;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AccountKind, CarryOverFigures, CarryOverLimits, Consistency, ControlledCommand,
    GetAccountRequest, OpenAccountRequest, ProposeRequest, Sector,
};
use serde_json::Value;

use super::{refused, words};

pub(super) const OFFICER: &str = "registry-officer-1";
pub(super) const CHECKER: &str = "registry-officer-2";
const EXCHANGE: &str = "exchange-sh";
pub(super) const HUBEI: u32 = 42;
const DAY: &str = "2021-12-16";

pub(super) struct Scene {
    pub(super) cluster: Cluster,
    pub(super) year: YearEnd,
}

impl Scene {
    /// Emitters 1 to 4 have 1,000 t in trading and 10,000 yuan. The institutions 5 and 8, Hubei's
    /// account 6 and emitter 7 have nothing.
    pub(super) async fn start(name: &str) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, Layout::DualCity, |_| {})?;
        let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
        cluster.bootstrap_with_rules(9).await?;
        Market::take_over(&cluster.officers()?, 4, 1_000, 1_000_000).await?;
        let year = YearEnd::new(&cluster, 2025, &[HUBEI])?;
        year.registry().open_account(opening(5, AccountKind::Institution)).await?;
        year.open_authority(HUBEI, credit_code(6)).await?;
        year.registry().open_account(opening(7, AccountKind::Emitter)).await?;
        year.registry().open_account(opening(8, AccountKind::Institution)).await?;
        Ok(Self { cluster, year })
    }

    pub(super) async fn run(&self, user: &str, line: &str) -> anyhow::Result<Value> {
        let line = format!("{line} --output json");
        Ok(serde_json::from_str(&self.cluster.registryctl(user, words(&line)).await?)?)
    }

    /// What the approval of a proposal answers.
    pub(super) async fn by_two(
        &self,
        [maker, checker]: [&str; 2],
        line: &str,
    ) -> anyhow::Result<Value> {
        self.run(checker, &approval(&self.run(maker, line).await?)).await
    }

    async fn set(&self, parameter: &str) -> anyhow::Result<Value> {
        self.by_two([OFFICER, CHECKER], &format!("parameter set {parameter} --document n")).await
    }

    pub(super) async fn certify(&self, role: &str, name: &str) -> anyhow::Result<Value> {
        let dir = self.cluster.plan().pki_dir();
        let line = format!("pki issue --dir {} --role {role} --name {name}", dir.display());
        self.run(OFFICER, &line).await
    }

    pub(super) async fn assert_refused(&self, user: &str, line: &str, reason: &str) {
        let said = refused(&self.cluster, user, line).await;
        let is_refused = said.contains(reason) && !said.starts_with("not refused");
        assert!(is_refused, "{user}: {line}: {said}");
    }

    pub(super) async fn registered(
        &self,
        account_id: u64,
        instrument: &str,
    ) -> anyhow::Result<i64> {
        let asked = GetAccountRequest { account_id, ..Default::default() };
        let account = self.year.registry().reads().get_account(asked).await?.account;
        let mut holdings = account.unwrap_or_default().holdings.into_iter();
        Ok(holdings.find(|of| of.instrument == instrument).map_or(0, |of| of.registered_tco2e))
    }

    async fn deposit(&self, account: u64, yuan: &str) -> anyhow::Result<Value> {
        let bank = bank_of(account);
        let line = format!("cash deposit --account {account} --bank {bank} --amount {yuan}");
        self.run(OFFICER, &line).await
    }

    pub(super) async fn audit(&self) -> anyhow::Result<()> {
        let reads = self.year.registry().reads();
        audit_node(reads, Consistency::Linearizable, None, |_, _| {}).await?;
        Ok(())
    }
}

fn opening(number: u64, kind: AccountKind) -> OpenAccountRequest {
    let (uscc, name) = (credit_code(number), format!("Holder {number}"));
    OpenAccountRequest { uscc, name, kind: kind.into(), ..Default::default() }
}

pub(super) fn approval(proposed: &Value) -> String {
    let sha256 = proposed["content_sha256"].as_str().unwrap_or_default();
    format!("control approve --proposal {} --sha256 {sha256}", proposed["proposal_id"])
}

/// One column of a list, with blanks between its values.
pub(super) fn column(list: &Value, key: &str) -> String {
    let text = |line: &Value| line[key].to_string().trim_matches('"').to_owned();
    list.as_array().into_iter().flatten().map(text).collect::<Vec<_>>().join(" ")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_day_with_auctions_and_defaults_is_settled_charged_and_carried_over() -> anyhow::Result<()>
{
    let (scene, folder) = (Scene::start("real-market-day").await?, tempfile::tempdir()?);
    for parameter in
        [&format!("trading-fee 0.1% --from {DAY}"), "must-cover on", "reserve-account 5"]
    {
        scene.set(parameter).await?;
    }
    scene.run(OFFICER, &format!("day open --date {DAY} --topup-window-ms 1")).await?;
    traded(&scene, folder.path()).await?;
    covered_and_repaid(&scene).await?;
    for step in ["statements", "finalize"] {
        scene.run(OFFICER, &format!("day {step} --date {DAY}")).await?;
    }
    charged_and_paid_out(&scene).await?;
    limits_fixed(&scene, folder.path()).await?;
    carried_over(&scene).await?;
    scene.audit().await
}

/// Trade 3 lacks 5,600 yuan, and trade 4 all of its 50 t.
async fn traded(scene: &Scene, folder: &Path) -> anyhow::Result<()> {
    let close =
        format!("price set-previous-close --instrument CEA --date {DAY} --price 50 --document n");
    scene.by_two([EXCHANGE, OFFICER], &close).await?;
    let notice =
        format!("auction announce --date {DAY} --instrument CEA --side sell --lowest-price 60");
    scene.run(EXCHANGE, &format!("{notice} --account 1 --quantity 100 --reference a")).await?;
    scene.year.issue(6, INSTRUMENT, 500).await?;
    let of_hubei = format!("{notice} --account 6 --quantity 200 --reference b");
    scene.assert_refused(EXCHANGE, &of_hubei, "ACCOUNT_KIND").await;
    scene.by_two(["province-42", OFFICER], &format!("{of_hubei} --province 42")).await?;
    assert_eq!(scene.registered(6, INSTRUMENT).await?, 300);

    let trades = [
        ("auction", 2, 1, 100, 60),
        ("auction", 3, 6, 150, 60),
        ("listed", 4, 2, 300, 52),
        ("listed", 1, 7, 50, 50),
    ];
    let mut lines = vec![
        "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,\
         quantity_tco2e,price_yuan,traded_at"
            .to_owned(),
    ];
    for (number, (kind, buyer, seller, tonnes, price)) in (1..).zip(trades) {
        let (pays, receives) = (bank_of(buyer), bank_of(seller));
        lines.push(format!(
            "{number},{kind},{INSTRUMENT},{buyer},{seller},{pays},{receives},{tonnes},{price},\
             {DAY} 10:0{number}"
        ));
    }
    let file = folder.join("trades.csv");
    std::fs::write(&file, lines.join("\n"))?;
    let with_file = |step: &str| format!("day {step} --date {DAY} --trades {}", file.display());
    scene.run(EXCHANGE, &with_file("submit")).await?;
    scene.run(EXCHANGE, &with_file("manifest")).await?;
    scene.run(OFFICER, &format!("day clear --date {DAY}")).await?;
    scene.run(EXCHANGE, &with_file("confirm")).await?;
    scene.run(OFFICER, &format!("day deliver --date {DAY}")).await?;

    let trades = scene.run(OFFICER, &format!("day trades --date {DAY}")).await?;
    assert_eq!(column(&trades["trades"], "kind"), "AUCTION AUCTION LISTED LISTED");
    assert_eq!(column(&trades["trades"], "status"), "DELIVERED DELIVERED HELD HELD");
    let notices = scene.run(EXCHANGE, &format!("auction list --date {DAY}")).await?;
    assert_eq!(column(&notices["auctions"], "traded_tco2e"), "100 150");
    let price = scene.run(OFFICER, &format!("price show --instrument CEA --date {DAY}")).await?;
    let keys = ["code", "previous_close_yuan", "opening_price_yuan", "high_yuan", "auction_yuan"];
    assert_eq!(keys.map(|key| price[key].clone()), ["CEA", "50.00", "52.00", "52.00", "15000.00"]);
    Ok(())
}

async fn covered_and_repaid(scene: &Scene) -> anyhow::Result<()> {
    scene.year.issue(5, INSTRUMENT, 80).await?;
    let end = format!("day fail-held --date {DAY} --trades");
    let ended = scene.run(OFFICER, &format!("{end} 3,4")).await?;
    assert_eq!(ended["verdict"], "1 delivered, 0 paid by the reserve, 1 still held, 0 failed");
    let bank = bank_of(4);
    let fund = format!("cash reserve fund --bank {bank} --amount 6000 --document d");
    scene.run(OFFICER, &fund).await?;
    let ended = scene.run(OFFICER, &format!("{end} 3")).await?;
    assert_eq!(column(&ended["results"], "status"), "RESERVE_COVERED");

    scene.deposit(4, "5600").await?;
    let repay = format!("cash reserve repay --account 4 --bank {bank} --amount 5600");
    assert_eq!(scene.run(OFFICER, &repay).await?["claim_yuan"], "0.00");
    let overview = scene.run(OFFICER, "query overview --account 7").await?;
    assert_eq!(column(&overview["tonnes_owed"], "owed_tco2e"), "50");
    assert_eq!(scene.registered(5, INSTRUMENT).await?, 30);
    scene.year.issue(7, INSTRUMENT, 50).await?;
    let back = "cash return-tonnes --account 7 --instrument CEA --quantity 50";
    assert_eq!(scene.run(OFFICER, back).await?["owed_tco2e"], "0");
    assert_eq!(scene.registered(5, INSTRUMENT).await?, 80);
    Ok(())
}

async fn charged_and_paid_out(scene: &Scene) -> anyhow::Result<()> {
    let (charge, bank) = (format!("cash charge-trading-fees --through {DAY}"), bank_of(1));
    let of_one = format!("{charge} --account 1 --bank {bank}");
    assert_eq!(scene.run(OFFICER, &of_one).await?["fee_yuan"], "8.50");
    scene.assert_refused(OFFICER, &of_one, "FEES_CHARGED").await;
    let of_all = format!("{charge} --traded-since 2021-12-01");
    scene.assert_refused(OFFICER, &of_all, "could not pay: 1").await;
    scene.deposit(4, "20").await?;
    let rest = scene.run(OFFICER, &of_all).await?;
    assert_eq!(column(&rest["charged"], "fee_yuan"), "15.60");
    assert_eq!(rest["paid_before_count"], 5);

    let payout = format!("cash payout --from fees --bank {bank} --amount 8 --document d");
    assert_eq!(scene.by_two([OFFICER, CHECKER], &payout).await?["fees_yuan"], "0.50");
    let again = approval(&scene.run(OFFICER, &payout).await?);
    scene.assert_refused(CHECKER, &again, "INSUFFICIENT_CASH").await;
    Ok(())
}

/// The journal begins after the cut-off, so by it nobody held anything: firm 3's holding is
/// taken over.
async fn limits_fixed(scene: &Scene, folder: &Path) -> anyhow::Result<()> {
    scene.year.register("CEA-2021").await?;
    for (name, day) in [("sales-from", "2021-12-01"), ("cut-off", DAY), ("deadline", "2099-12-31")]
    {
        scene.set(&format!("carry-over-{name} {day} --year 2021")).await?;
    }
    let wrong = CarryOverFigures {
        account_id: 1,
        sector: Sector::Power.into(),
        held_tco2e: 950,
        net_sold_tco2e: 50,
        ..Default::default()
    };
    let order = Command::CarryOverLimits(CarryOverLimits {
        to_instrument: "CEA-2021".to_owned(),
        cut_off_date: DAY.to_owned(),
        firms: vec![wrong],
        document: "d".to_owned(),
    });
    let content = prost::Message::encode_to_vec(&ControlledCommand { command: Some(order) });
    let request = ProposeRequest { content: content.into(), ..Default::default() };
    let id = scene.year.registry().propose(request).await?.proposal_id;
    let shown = scene.run(CHECKER, &format!("control show --proposal {id}")).await?;
    assert_eq!(column(&shown["firms"], "held_at_cut_off_tco2e"), "950");
    for said in ["FIGURES_DIFFER", "not 950 t"] {
        scene.assert_refused(CHECKER, &approval(&shown), said).await;
    }

    let file = folder.join("firms.csv");
    let fix = format!("carry-over fix-limits {} --to CEA21 --document d", file.display());
    let table = |sold| {
        format!(
            "account,sector,net_sold,taken_over\n1,power,{sold},\n3,steel,-150,700\n5,power,0,\n"
        )
    };
    std::fs::write(&file, table(51))?;
    scene.assert_refused(OFFICER, &fix, "net sales differ from the registry's figures: 1").await;
    std::fs::write(&file, table(50))?;
    let proposed = scene.run(OFFICER, &fix).await?;
    assert_eq!(column(&proposed["excluded"], "account_id"), "5");
    let fixed = scene.run(CHECKER, &approval(&proposed["proposals"][0])).await?;
    assert_eq!(column(&fixed["limits"], "limit_tco2e"), "0 700");
    Ok(())
}

async fn carried_over(scene: &Scene) -> anyhow::Result<()> {
    scene.certify("firm", "3").await?;
    let firm = "firm-3";
    scene
        .run(firm, "account move --account 3 --instrument CEA --from trading --quantity 800")
        .await?;
    let apply =
        |tonnes| format!("carry-over apply --account 3 --from CEA --to CEA21 --quantity {tonnes}");
    scene.run(firm, &apply(500)).await?;
    scene.assert_refused(firm, &apply(201), "CARRY_OVER_LIMIT").await;
    scene.run(firm, &apply(200)).await?;
    let decline = "carry-over decline --account 3 --reason no --application";
    scene.run(firm, &format!("{decline} 2")).await?;
    scene.assert_refused(firm, &format!("{decline} 2"), "APPLICATION_CLOSED").await;
    scene.assert_refused(firm, &format!("{decline} 3"), "UNKNOWN_APPLICATION").await;
    let process = "carry-over process --document d --applied-until";
    scene
        .assert_refused(OFFICER, &format!("{process} {DAY}"), "no pending carry-over application")
        .await;
    scene.by_two([OFFICER, CHECKER], &format!("{process} 2099-12-31")).await?;
    let listed = scene.run(firm, "carry-over applications").await?;
    assert_eq!(column(&listed["applications"], "state"), "DONE DECLINED");
    assert_eq!(scene.run(firm, "carry-over limit --to CEA21").await?["limit_left_tco2e"], "200");
    assert_eq!(scene.registered(3, INSTRUMENT).await?, 300);
    assert_eq!(scene.registered(3, "CEA-2021").await?, 500);
    scene.set("carry-over-deadline 2022-06-10 --year 2021").await?;
    scene.assert_refused(firm, &apply(200), "DEADLINE_MISSED").await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_house_alone_decides_on_a_lock_and_a_firm_on_what_its_bank_sees() -> anyhow::Result<()> {
    let scene = Scene::start("real-market-locks").await?;
    for (role, name) in [("firm", "1-a"), ("firm", "1-b"), ("clearing", "5"), ("clearing", "8")] {
        scene.certify(role, name).await?;
    }
    locked_and_taken(&scene).await?;
    consented(&scene).await?;
    scene.audit().await
}

async fn locked_and_taken(scene: &Scene) -> anyhow::Result<()> {
    let (firm, house) = ("firm-1-a", "clearing-5");
    assert_eq!(scene.run(house, "whoami").await?["account_id"], 5);
    scene.year.issue(1, INSTRUMENT, 900).await?;
    let offer = "lock offer --account 1 --house 5 --instrument CEA --quantity 600 --reference m";
    scene.assert_refused(OFFICER, offer, "NOT_AUTHORISED").await;
    scene.run(firm, offer).await?;
    assert_eq!(scene.run(OFFICER, "lock withdraw --lock 1 --account 1").await?["state"], "ENDED");
    let ordered = scene.by_two([firm, "firm-1-b"], &format!("{offer} --propose")).await?;
    assert_eq!(ordered["state"], "OFFERED");
    let take = "lock take --lock 2 --quantity 400 --to 7 --document delivery";
    scene.assert_refused(house, take, "LOCK_STATE").await;
    scene.run(house, "lock accept --lock 2").await?;

    scene.assert_refused(firm, "lock withdraw --lock 2", "LOCK_STATE").await;
    scene.assert_refused(OFFICER, "lock withdraw --lock 2 --account 1", "LOCK_STATE").await;
    for line in [take, "lock release --lock 2 --quantity 1"] {
        scene.assert_refused("clearing-8", line, "UNKNOWN_LOCK").await;
        for stranger in ["bank-102", OFFICER, "clearing-8"] {
            scene.assert_refused(stranger, &format!("{line} --account 5"), "NOT_AUTHORISED").await;
        }
    }
    scene.assert_refused("bank-102", "lock list", "NOT_AUTHORISED").await;
    assert_eq!(column(&scene.run("clearing-8", "lock list").await?["locks"], "lock_id"), "");
    scene.run(house, "lock release --lock 2 --quantity 200").await?;
    scene.run(house, take).await?;
    assert_eq!(column(&scene.run(firm, "lock list").await?["locks"], "taken_tco2e"), "0 400");
    assert_eq!(scene.registered(1, INSTRUMENT).await?, 500);
    assert_eq!(scene.registered(7, INSTRUMENT).await?, 400);
    Ok(())
}

async fn consented(scene: &Scene) -> anyhow::Result<()> {
    let (firm, bank, show) = ("firm-1-a", "bank-102", "consent show --account 1");
    scene.year.assign(1, HUBEI).await?;
    scene.year.verify_emissions(HUBEI, 1, 1_234).await?;
    scene.assert_refused(bank, show, "NO_CONSENT").await;
    let until = time::OffsetDateTime::now_utc().date() + time::Duration::days(30);
    let give = format!("consent give --account 1 --bank 102 --until {until}");
    scene.assert_refused(OFFICER, &give, "NOT_AUTHORISED").await;
    scene.run(firm, &give).await?;
    assert_eq!(column(&scene.run(bank, "consent list").await?["consents"], "account_id"), "1");
    assert_eq!(column(&scene.run(bank, show).await?["obligations"], "shortfall_tco2e"), "1234");
    scene.assert_refused("bank-103", show, "NO_CONSENT").await;
    scene.run(firm, "consent end --account 1 --bank 102").await?;
    scene.assert_refused(bank, show, "NO_CONSENT").await;

    // No offset is here: the CCER of the holdings must not be taken in its place.
    let offset = "compliance apply --account 1 --year 2025 --offset 1 --quantity 5";
    scene.assert_refused(firm, offset, "UNKNOWN_OFFSET").await;
    Ok(())
}
