//! What was traded before the registry's first day, as the daily report counts it.

use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{INSTRUMENT, bank_of, opening_ms};
use registry_client::proto::{Trade, TradeKind};

use super::rules_v9::{CHECKER, OFFICER, Scene, approval};
use super::words;

const FIRST_DAY: &str = "2021-12-16";

#[tokio::test(flavor = "multi_thread")]
async fn earlier_totals_count_since_2021_and_not_for_the_day() -> anyhow::Result<()> {
    let scene = Scene::start("earlier-totals").await?;
    settled(&scene).await?;
    let enter = |through| {
        format!("instrument earlier-totals --instrument CEA --document n --through {through}")
    };
    let listed = "--listed-tonnes 1000 --listed-yuan 50000";
    let overlapping = scene.run(OFFICER, &format!("{} {listed}", enter(FIRST_DAY))).await?;
    scene.assert_refused(CHECKER, &approval(&overlapping), "OUT_OF_RANGE").await;

    let enter = enter("2021-12-15");
    let others =
        "--block-tonnes 200000 --block-yuan 8000000.50 --auction-tonnes 30 --auction-yuan 1500";
    let proposed = scene.run(OFFICER, &format!("{enter} {listed} {others}")).await?;
    let alone = "TOTAL,ALL,100,4400.00,100,4400.00,2021-12-16,2021-12-16,44.00";
    assert_eq!(report(&scene).await?[7..], [alone]);

    assert_eq!(scene.run(CHECKER, &approval(&proposed)).await?["block_yuan"], "8000000.50");
    let rows = report(&scene).await?;
    let of_instrument = [
        "CEA,LISTED,100,4400.00,1100,54400.00,2021-12-16,,",
        "CEA,BLOCK,0,0.00,200000,8000000.50,2021-12-16,,",
        "CEA,AUCTION,0,0.00,30,1500.00,2021-12-16,,",
    ];
    assert_eq!(rows[..3], of_instrument);
    assert_eq!(rows[7..], ["TOTAL,ALL,100,4400.00,201130,8055900.50,2021-12-16,,44.00"]);

    // A correction replaces all three methods, also those that it leaves out.
    let corrected = format!("{enter} --listed-tonnes 900 --listed-yuan 45000");
    scene.by_two([OFFICER, CHECKER], &corrected).await?;
    assert_eq!(
        report(&scene).await?[7..],
        ["TOTAL,ALL,100,4400.00,1000,49400.00,2021-12-16,,44.00"]
    );
    scene.audit().await
}

/// One listed trade of 100 t at 44 yuan.
async fn settled(scene: &Scene) -> anyhow::Result<()> {
    let trade = Trade {
        trade_number: 1,
        kind: TradeKind::Listed.into(),
        instrument: INSTRUMENT.to_owned(),
        buyer_account: 1,
        seller_account: 2,
        buyer_bank: bank_of(1),
        seller_bank: bank_of(2),
        quantity_tco2e: 100,
        price_yuan: "44.00".to_owned(),
        traded_at_ms: opening_ms(FIRST_DAY)?,
    };
    let day = ExchangeDay::new(FIRST_DAY, vec![trade])?;
    day.settle(scene.year.registry(), &scene.cluster.exchange()?, 1).await.map(drop)
}

/// Four rows of the instrument and four of the total: code, method, tonnes and yuan of the day and
/// since 2021, date, the day from which it counts, average price.
async fn report(scene: &Scene) -> anyhow::Result<Vec<String>> {
    let sheet = scene.cluster.registryctl("bank-102", words("publish report --output csv")).await?;
    Ok(sheet.lines().skip(1).map(str::to_owned).collect())
}
