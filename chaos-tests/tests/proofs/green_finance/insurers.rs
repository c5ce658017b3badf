//! An insurer of pledge 3, which firm 2 gives to bank 102 and then defaults on.

use std::fs;

use registry_chaos_tests::market::{INSTRUMENT, bank_of, credit_code, opening_ms};
use registry_chaos_tests::pledging::{Close, offer, pledge, settle_close};
use registry_client::pki::{self, Role};
use registry_client::proto::{SellPledgedRequest, Trade, TradeKind};
use registry_client::{BankClient, FirmClient};
use serde_json::{Value, json};

use super::{by_two_representatives, column, inbox_item};
use crate::{BANK, OFFICER, Scene};

const INSURER: &str = "firm-6";
const NOT_INSURED: (i32, &str) = (3, "NOT_INSURED");

/// Opens the insurer's account 6, and makes pledge 3, whose cure period is 1 ms.
async fn set_up(scene: &Scene) -> anyhow::Result<()> {
    let open = format!("account open --uscc {} --name Insurer --kind institution", credit_code(6));
    assert_eq!(scene.ok(OFFICER, &open).await?["account_id"], 6);
    pki::issue_user(&scene.cluster.plan().pki_dir(), Role::Firm, "6")?;
    for account in [2, 6] {
        let deposit = format!("cash deposit --account {account} --bank 102 --amount 20000");
        scene.ok(OFFICER, &deposit).await?;
    }
    let mut weak = offer(2, 102, 1_000, &scene.close);
    let terms = weak.terms.get_or_insert_default();
    (terms.warning_price_yuan, terms.cure_period_ms) = ("43.06".to_owned(), 1);
    let firm = FirmClient::new(scene.cluster.connect_as("firm-2")?);
    let bank = BankClient::new(scene.cluster.connect_as(BANK)?);
    assert_eq!(pledge(&firm, &bank, &scene.cluster.officers()?, weak).await?.pledge_id, 3);
    Ok(())
}

/// Returns the flags that name pledge 3 in its current version.
async fn current(scene: &Scene) -> anyhow::Result<String> {
    let version = scene.ok(BANK, "pledge verify --pledge 3").await?["version"].take();
    Ok(format!("--pledge 3 --version {version}"))
}

async fn declare_default(scene: &Scene) -> anyhow::Result<()> {
    let fallen = Close { date: scene.days[1].clone(), price_fen: 4_000 };
    let trade = scene.market.trades(&fallen.date, 1, 1)?.remove(0);
    settle_close(&scene.cluster.registry()?, &scene.cluster.exchange()?, trade, &fallen).await?;
    fs::write(scene.path("evidence.txt"), "unpaid")?;
    let line =
        format!("pledge default {} --claim 15000 --evidence evidence.txt", current(scene).await?);
    scene.ok(BANK, &line).await.map(drop)
}

/// Sells 100 t of the collateral for 4,000 yuan.
async fn sell(scene: &Scene) -> anyhow::Result<()> {
    let date = scene.days[2].clone();
    scene.by_two(&format!("pledge enforce {} --document judgment", current(scene).await?)).await?;
    scene.ok(OFFICER, &format!("day open --date {date}")).await?;
    let trade = Some(Trade {
        trade_number: 1,
        kind: TradeKind::Listed.into(),
        instrument: INSTRUMENT.to_owned(),
        buyer_account: 3,
        seller_account: 2,
        buyer_bank: bank_of(3),
        seller_bank: 102,
        quantity_tco2e: 100,
        price_yuan: "40.00".to_owned(),
        traded_at_ms: opening_ms(&date)?,
    });
    let sale = SellPledgedRequest { pledge_id: 3, date, trade, ..Default::default() };
    scene.cluster.exchange()?.sell_pledged(sale).await?;
    Ok(())
}

/// Returns the insurer's money, and the outstanding claim of its only pledge.
async fn position(scene: &Scene) -> anyhow::Result<Value> {
    let account = scene.ok(INSURER, "account get").await?;
    let insured = scene.ok(INSURER, "insurer pledges").await?;
    Ok(json!([account["cash"][0]["available_yuan"], insured["pledges"][0]["outstanding_yuan"]]))
}

async fn an_insurer_reads_only_its_own_pledge(scene: &Scene) -> anyhow::Result<()> {
    let name = |pledge| format!("insurer name --pledge {pledge} --insurer 6 --insurance-policy P1");
    scene.ok("firm-1", &name(1)).await?;
    scene.fails("firm-1", &name(1), (3, "INSURER_NAMED")).await?;
    let named = scene.ok("firm-2", &name(3)).await?;
    assert!(named.to_string().contains("is unsettled"), "{named}");
    let insured = scene.ok(INSURER, "insurer pledges").await?;
    assert_eq!(column(&insured, "pledges", "pledge_id"), [1, 3]);

    scene.fails("firm-1", "insurer remove --pledge 1", (3, "NOT_COUNTERPARTY")).await?;
    scene.ok(BANK, "insurer remove --pledge 1").await?;
    let insured = scene.ok(INSURER, "insurer pledges").await?;
    assert_eq!(column(&insured, "pledges", "contract"), ["Loan of firm 2"]);
    scene.fails(INSURER, "pledge verify --pledge 1", (6, "NOT_AUTHORISED")).await?;
    scene.fails(INSURER, "insurer take-over --pledge 1 --amount 1", NOT_INSURED).await?;
    scene.fails("firm-1", "insurer pledges --account 6", (6, "NOT_AUTHORISED")).await
}

pub(super) async fn an_insurer_pays_the_bank_and_receives_later_proceeds(
    scene: &Scene,
) -> anyhow::Result<()> {
    set_up(scene).await?;
    an_insurer_reads_only_its_own_pledge(scene).await?;
    let claim = || inbox_item(scene, INSURER, "for_me", "insured_claim");
    assert!(claim().await?.is_null());
    declare_default(scene).await?;
    assert_eq!(position(scene).await?, json!(["20000.00", "15000.00"]));
    let values = json!({ "pledge": "3", "amount": "15000.00" });
    let actions = json!([{ "command": "insurer take-over", "values": values }]);
    assert_eq!(claim().await?["actions"], actions);
    let notice = scene.ok(INSURER, "inbox").await?["notice"].to_string();
    assert!(notice.contains("priority over other creditors is not assured"), "{notice}");

    let take_over = "insurer take-over --pledge 3 --amount";
    scene.fails(INSURER, &format!("{take_over} 14999.99"), (3, "FIGURES_DIFFER")).await?;
    // The second request has the same id, so the insurer pays only once.
    for _ in 0..2 {
        scene.ok(INSURER, &format!("{take_over} 15000 --request-id claim-3")).await?;
    }
    assert_eq!(position(scene).await?, json!(["5000.00", "15000.00"]));
    let release = format!("pledge release {}", current(scene).await?);
    scene.fails(BANK, &release, (3, "CLAIM_TAKEN_OVER")).await?;

    scene.ok("firm-2", &format!("pledge pay {} --amount 1000", current(scene).await?)).await?;
    sell(scene).await?;
    assert_eq!(position(scene).await?, json!(["10000.00", "10000.00"]));
    assert!(claim().await?.is_null());
    let recourse = inbox_item(scene, INSURER, "waiting", "recourse").await?;
    assert!(recourse["what"].to_string().contains("owes you 10,000.00 yuan"), "{recourse}");
    let taken = scene.ok(BANK, "pledge take-proceeds --bank 102 --amount 15000").await?;
    assert_eq!(taken["left_yuan"], "0.00");

    let (review, _) = by_two_representatives(scene, 6, "insurer waive --pledge 3").await?;
    let effects = json!([
        "account 6 gives up an outstanding claim of 10,000.00 yuan",
        format!("900 t of {INSTRUMENT} are released to account 2, and the pledge ends"),
    ]);
    assert_eq!(json!(column(&review, "effects", "effect")), effects);
    let story = scene.ok(BANK, "pledge show --pledge 3").await?;
    assert_eq!(story["status"], "RELEASED");
    let kinds = column(&story, "steps", "kind");
    let count = |kind: &str| kinds.iter().filter(|it| *it == kind).count();
    let counts = ["insurer_named", "claim_taken_over", "proceeds_forwarded"].map(count);
    assert_eq!(counts, [1, 1, 2], "{kinds:?}");
    Ok(())
}
