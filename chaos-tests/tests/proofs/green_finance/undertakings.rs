//! Firm 1's undertakings to pledge a future allocation to bank 102.

use registry_chaos_tests::market::INSTRUMENT;
use registry_chaos_tests::wait::eventually;
use registry_chaos_tests::year::YearEnd;
use serde_json::json;

use super::{OTHER_BANK, PROVINCE, by_two_representatives, column, inbox_item};
use crate::{BANK, DEADLINE, Scene};

pub(super) async fn an_undertaking_becomes_an_offer(
    scene: &Scene,
    year: &YearEnd,
    authority: u64,
) -> anyhow::Result<()> {
    let make = |contract: &str| {
        format!(
            "undertaking make --bank 102 --instrument {INSTRUMENT} --quantity 2000 --contract \
             {contract} --principal 30000 --max-secured 36000 --maturity 2199-06-30 \
             --loan-to-value-bp 5000 --warning-bp 8000 --disposal-bp 7000 --cure-period 5d"
        )
    };
    let ended = scene.ok("firm-1", &make("L1")).await?;
    assert!(ended.to_string().contains("secures nothing"), "{ended}");
    let (review, approved) = by_two_representatives(scene, 1, &make("L2")).await?;
    for part in ["2,000 t of its future allocation", "30,000", "secures nothing"] {
        assert!(review.to_string().contains(part), "{part}: {review}");
    }
    let open = async |bank| {
        let listed = scene.ok(bank, "undertaking list").await?;
        anyhow::Ok(column(&listed, "undertakings", "undertaking_id"))
    };
    assert_eq!(open(BANK).await?, [ended["undertaking_id"].clone(), approved["event"].clone()]);
    assert!(open(OTHER_BANK).await?.is_empty());

    let values = json!({ "account": "1", "undertaking": ended["undertaking_id"].to_string() });
    for user in ["firm-1", BANK] {
        let item = inbox_item(scene, user, "waiting", "undertaking").await?;
        assert_eq!(item["actions"], json!([{ "command": "undertaking end", "values": values }]));
    }

    let end = format!("undertaking end --account 1 --undertaking {}", ended["undertaking_id"]);
    scene.fails(OTHER_BANK, &end, (3, "UNKNOWN_UNDERTAKING")).await?;
    scene.ok(BANK, &end).await?;
    assert_eq!(column(&scene.ok(BANK, "pledge list").await?, "pledges", "pledge_id"), [1]);

    year.issue(authority, INSTRUMENT, 5_000).await?;
    year.allocate(PROVINCE, 1, INSTRUMENT, 5_000).await?;
    let is_closed = || async { Ok(open(BANK).await?.is_empty().then_some(())) };
    eventually("the offer", DEADLINE, is_closed).await?;
    assert!(inbox_item(scene, BANK, "waiting", "undertaking").await?.is_null());
    assert_eq!(column(&scene.ok(BANK, "pledge list").await?, "pledges", "pledge_id"), [1, 2]);
    // The lines are 80 % and 70 % of the close of 43.06 yuan, rounded down.
    let offer = scene.ok(BANK, "pledge verify --pledge 2").await?;
    let keys =
        ["status", "contract", "quantity_tco2e", "warning_price_yuan", "disposal_price_yuan"];
    assert_eq!(
        json!(keys.map(|key| &offer[key])),
        json!(["PROPOSED", "L2", "2000", "34.44", "30.14"])
    );
    scene.ok(BANK, "pledge accept --pledge 2 --version 1").await.map(drop)
}
