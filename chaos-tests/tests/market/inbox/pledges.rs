//! A pledge in the inbox, from the offer to the default.

use anyhow::Result;
use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::market::Market;
use registry_chaos_tests::pledging::{Close, recent_trading_days, settle_close};

use super::{EMPTY, OFFICER, Scene, approve, inbox, start};

const BANK: &str = "bank-103";
const FIRM: &str = "firm-1";
const MATURITY: &str = "loan_maturity";
const CALLED: &str = "margin_call loan_maturity";

#[tokio::test(flavor = "multi_thread")]
async fn each_step_of_a_pledge_waits_for_the_party_whose_turn_it_is() -> Result<()> {
    let (scene, days) = (start("inbox-pledges").await?, recent_trading_days(2)?);
    close(&scene, &days[0], 4_300).await?;
    let prices = format!(
        "--instrument CEA --from trading --reference-price 43 --reference-date {} \
         --warning-price 42 --disposal-price 30",
        days[0]
    );
    // Firm 1 has three days to meet a margin call, and firm 2 has no time.
    for (firm, cure_period) in [(1, "--cure-period 3d"), (2, "--cure-period-ms 1")] {
        let offer = format!(
            "pledge propose --account {firm} --bank 103 --quantity 100 {prices} --contract L{firm} \
             --principal 2000 --maturity {} --loan-to-value-bp 5000 {cure_period}",
            date_in(20)
        );
        scene.run(&format!("firm-{firm}"), &offer).await?;
        if firm == 1 {
            activated(&scene).await?;
            substituted(&scene, &prices).await?;
        }
    }
    scene.run(BANK, "pledge accept --pledge 2 --version 1").await?;
    scene.run(OFFICER, "pledge activate --pledge 2 --version 2 --filing-reference F2").await?;
    approve(&scene, "put pledge 2 in force").await?;

    close(&scene, &days[1], 3_900).await?;
    margin_called(&scene).await?;
    defaulted(&scene).await
}

/// Settles a day on which the firms 3 and 4 trade one tonne at this price.
async fn close(scene: &Scene, date: &str, price_fen: i64) -> Result<()> {
    let mut trade = Market::of_firms(4).trades(date, 1, 1)?.remove(0);
    (trade.buyer_account, trade.buyer_bank) = (3, 105);
    (trade.seller_account, trade.seller_bank) = (4, 301);
    let close = Close { date: date.to_owned(), price_fen };
    settle_close(scene.year.registry(), &scene.cluster.exchange()?, trade, &close).await
}

async fn activated(scene: &Scene) -> Result<()> {
    inbox(scene, FIRM, ["", "pledge_offer", "pledge_offer_expiry"]).await?;
    for user in ["bank-102", OFFICER] {
        inbox(scene, user, EMPTY).await?;
    }
    let bank = inbox(scene, BANK, ["pledge_offer", "", "pledge_offer_expiry"]).await?;
    assert!(bank.json["notice"].is_string() && bank.json["for_me"][0]["due_at_ms"].is_i64());
    bank.says("Firm 1 (account 1) offers 100 t").act("pledge accept", "").await?;
    for user in [BANK, FIRM] {
        inbox(scene, user, ["", "pledge_activation", ""]).await?;
    }
    let officer = inbox(scene, OFFICER, ["pledge_activation", "", ""]).await?;
    officer.act("pledge activate", "--filing-reference F1").await?;
    inbox(scene, OFFICER, ["", "proposal", "proposal_expiry"]).await?;
    approve(scene, "concerns Firm 1 (account 1)").await?;
    inbox(scene, FIRM, ["", "", MATURITY]).await?.says("the loan of 2,000.00 yuan");
    Ok(())
}

async fn substituted(scene: &Scene, prices: &str) -> Result<()> {
    let substitute = format!("pledge substitute --pledge 1 --version 3 --quantity 200 {prices}");
    scene.run(FIRM, &substitute).await?;
    let deadlines = "substitution_expiry loan_maturity";
    inbox(scene, FIRM, ["", "substitution", deadlines]).await?;
    let bank = inbox(scene, BANK, ["substitution", "", deadlines]).await?;
    bank.says("offers 200 t").act("pledge accept-substitution", "").await?;
    inbox(scene, BANK, ["", "", MATURITY]).await?;
    Ok(())
}

async fn margin_called(scene: &Scene) -> Result<()> {
    let deadlines = "margin_call margin_call loan_maturity loan_maturity";
    let bank = inbox(scene, BANK, ["margin_call", "margin_call", deadlines]).await?;
    assert_eq!(bank.json["waiting"][0]["actions"], serde_json::json!([]));
    let firm = inbox(scene, FIRM, ["margin_call", "", CALLED]).await?;
    // 8,400 yuan at 39 yuan per tonne need 216 t.
    firm.says("are worth 7,800.00 yuan and must be worth 8,400.00 yuan");
    assert!(firm.action("pledge add")?.contains("--quantity 16"));
    firm.act("pledge add", "--from trading").await?;
    inbox(scene, FIRM, ["", "", MATURITY]).await?;
    let bank = inbox(scene, BANK, ["margin_call", "", &format!("{CALLED} {MATURITY}")]).await?;
    bank.act("pledge release", "").await?;
    inbox(scene, FIRM, EMPTY).await?;
    Ok(())
}

async fn defaulted(scene: &Scene) -> Result<()> {
    const KIND: &str = "pledge_default";
    let evidence = tempfile::NamedTempFile::new()?;
    std::fs::write(&evidence, "reminder")?;
    let claim = format!("--claim 2100 --evidence {}", evidence.path().display());
    inbox(scene, BANK, ["margin_call", "", CALLED]).await?.act("pledge default", &claim).await?;
    inbox(scene, BANK, ["", KIND, ""]).await?;
    inbox(scene, OFFICER, [KIND, "", ""]).await?.act("pledge enforce", "--document d").await?;
    approve(scene, "pledge 2 be sold").await?;
    inbox(scene, OFFICER, EMPTY).await?;
    scene.run(OFFICER, "cash deposit --account 2 --bank 103 --amount 2100").await?;
    let firm = inbox(scene, "firm-2", [KIND, "", ""]).await?;
    firm.says("still owes 2,100.00 yuan").act("pledge pay", "").await?;
    for user in [BANK, "firm-2"] {
        inbox(scene, user, EMPTY).await?;
    }
    Ok(())
}
