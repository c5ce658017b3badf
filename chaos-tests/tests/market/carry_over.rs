//! The carry-over of more firms and applications than one proposal can hold.

use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _};
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{INSTRUMENT, opening_ms};
use registry_chaos_tests::scratch;
use registry_client::FirmClient;
use registry_client::proto::{ApplyCarryOverRequest, MoveHoldingRequest, Position};
use serde_json::Value;

use super::scene::{CHECKER, OFFICER, Scene, approval};

const CUT_OFF: &str = "2025-12-31";
const DAY_AFTER: &str = "2026-01-01";
const NEW: &str = "CEA-2025";
/// What every firm has in trading at first.
const TRADING_TCO2E: i64 = 25_001;
/// Firms that never trade: one more than an order takes.
const MANY: RangeInclusive<u64> = 1..=501;

#[tokio::test(flavor = "multi_thread")]
async fn limits_and_applications_of_many_firms_are_split_into_proposals() -> anyhow::Result<()> {
    let plan = scratch::plan("carry-over", Layout::SingleNode, |_| {})?;
    let plan = plan.starting_at(opening_ms(CUT_OFF)?);
    let mut scene = Scene::start_empty(plan, Duration::ZERO).await?;
    scene.open_firms(*MANY.end(), TRADING_TCO2E).await?;
    scene.cluster.restart_at(opening_ms(DAY_AFTER)?).await?;
    scene.cluster.leader().await?;
    scene.year.register(NEW).await?;
    // Limits can be fixed only after the day of the cut-off is final.
    let last_day = ExchangeDay::new(CUT_OFF, Vec::new())?;
    last_day.settle(scene.year.registry(), &scene.cluster.exchange()?, 1).await?;

    let file = scene.cluster.plan().work_dir().join("firms.csv");
    limits_of_many_fixed(&scene, &file).await?;
    many_carried_over(&scene).await?;
    scene.audit().await
}

fn fix_limits(file: &Path) -> String {
    format!("carry-over fix-limits {} --to CEA25 --document d", file.display())
}

/// Approves all that one command has proposed, the last first; answers each one's list.
async fn approve_each(scene: &Scene, line: &str, list: &str) -> anyhow::Result<Vec<Vec<Value>>> {
    let proposed = scene.run(OFFICER, line).await?;
    let mut lists = Vec::new();
    for proposal in proposed["proposals"].as_array().into_iter().flatten().rev() {
        let done = scene.run(CHECKER, &approval(proposal)).await?;
        lists.insert(0, serde_json::from_value(done[list].clone())?);
    }
    Ok(lists)
}

fn account_and(line: &Value, tonnes: &str) -> Option<(u64, i64)> {
    Some((line["account_id"].as_u64()?, line[tonnes].as_str()?.parse().ok()?))
}

async fn limits_of_many_fixed(scene: &Scene, file: &Path) -> anyhow::Result<()> {
    // The base of steel is more than these firms held.
    let terms = |firm| if firm % 3 == 0 { ("steel", TRADING_TCO2E) } else { ("power", 10_000) };
    let rows: Vec<_> = MANY.map(|firm| format!("{firm},{},0", terms(firm).0)).collect();
    std::fs::write(file, format!("account,sector,net_sold\n{}\n", rows.join("\n")))?;

    let orders = approve_each(scene, &fix_limits(file), "limits").await?;
    assert_eq!(orders.iter().map(Vec::len).collect::<Vec<_>>(), [500, 1]);
    let fixed = orders.iter().flatten().filter_map(|line| account_and(line, "limit_tco2e"));
    assert_eq!(Vec::from_iter(fixed), Vec::from_iter(MANY.map(|firm| (firm, terms(firm).1))));
    Ok(())
}

/// Each firm applies twice, so that the applications do not fit on one page of their list either.
async fn many_carried_over(scene: &Scene) -> anyhow::Result<()> {
    let applied = |firm: u64| [(firm, 1), (firm, firm.cast_signed())];
    let officer = &FirmClient::new(scene.cluster.connect_as(OFFICER)?);
    let apply = |account_id| async move {
        let back = MoveHoldingRequest {
            account_id,
            instrument: INSTRUMENT.to_owned(),
            from: Position::Trading.into(),
            quantity_tco2e: 1_000,
            ..Default::default()
        };
        officer.move_holding(back).await?;
        for (account_id, quantity_tco2e) in applied(account_id) {
            let request = ApplyCarryOverRequest {
                account_id,
                from_instrument: INSTRUMENT.to_owned(),
                to_instrument: NEW.to_owned(),
                quantity_tco2e,
                ..Default::default()
            };
            officer.apply_carry_over(request).await?;
        }
        anyhow::Ok(())
    };
    futures::stream::iter(MANY).map(apply).buffer_unordered(128).try_collect::<()>().await?;

    let process = format!("carry-over process --document d --applied-until {DAY_AFTER}");
    let with_one_id = format!("{process} --request-id batch-1");
    scene.assert_refused(OFFICER, &with_one_id, "creates several proposals").await;
    assert_eq!(scene.run(CHECKER, "control list").await?["proposals"], serde_json::json!([]));

    let orders = approve_each(scene, &process, "applications").await?;
    assert_eq!(orders.iter().map(Vec::len).collect::<Vec<_>>(), [500, 500, 2]);
    let done = orders.iter().flatten().filter(|line| line["state"] == "DONE");
    let mut done: Vec<_> = done.filter_map(|line| account_and(line, "quantity_tco2e")).collect();
    done.sort_unstable();
    assert_eq!(done, Vec::from_iter(MANY.flat_map(applied)));
    for (firm, tonnes) in [(1, 2), (501, 502)] {
        assert_eq!(scene.registered(firm, NEW).await?, tonnes);
        assert_eq!(scene.registered(firm, INSTRUMENT).await?, 1_000 - tonnes);
    }
    scene.assert_refused(OFFICER, &process, "no pending carry-over application").await;
    Ok(())
}
