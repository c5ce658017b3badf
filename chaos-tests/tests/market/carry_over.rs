//! The carry-over into 2025 by the command line, with the plan's own dates: six nodes whose clocks
//! show the day of the cut-off, and then the morning after.

use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _};
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{INSTRUMENT, Market, REFERENCE_PRICE_YUAN, bank_of, opening_ms};
use registry_chaos_tests::scratch;
use registry_chaos_tests::year::YearEnd;
use registry_client::FirmClient;
use registry_client::proto::{
    ApplyCarryOverRequest, MoveHoldingRequest, Position, Trade, TradeKind,
};
use serde_json::Value;

use super::rules_v9::{CHECKER, HUBEI, OFFICER, Scene, approval, column};

const CUT_OFF: &str = "2025-12-31";
const DAY_AFTER: &str = "2026-01-01";
const OLD: &str = "CEA-2024";
const NEW: &str = "CEA-2025";
/// What every firm has in trading at first.
const TRADING_TCO2E: i64 = 25_001;
/// Firms that never trade: one more than an order takes.
const MANY: RangeInclusive<u64> = 4..=504;
const HOUR_MS: i64 = 3_600_000;

#[tokio::test(flavor = "multi_thread")]
async fn firms_carry_over_what_the_journal_says_they_held_however_many_they_are()
-> anyhow::Result<()> {
    let plan = scratch::plan("carry-over", Layout::DualCity, |_| {})?;
    let mut cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    // Ledger time never goes back, and nothing is stamped before the bootstrap.
    cluster.restart_at(opening_ms(CUT_OFF)? + 7 * HOUR_MS).await?;
    cluster.bootstrap().await?;
    Market::take_over(&cluster.officers()?, *MANY.end(), TRADING_TCO2E, 1_000_000_000).await?;
    let mut scene = Scene { year: YearEnd::new(&cluster, 2024, &[HUBEI])?, cluster };
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("firms.csv");
    let firms = "account,sector,net_sold\n1,power,20001\n2,power,-40002\n3,power,20001\n";
    std::fs::write(&file, firms)?;

    traded(&scene).await?;
    let too_early = held_at_the_cut_off(&scene, &file).await?;
    // Within the day for which a proposal lives.
    scene.cluster.restart_at(opening_ms(DAY_AFTER)?).await?;
    scene.cluster.leader().await?;
    limits_fixed(&scene, &file, &too_early).await?;
    carried_over(&scene).await?;

    limits_of_many_fixed(&scene, &file).await?;
    many_carried_over(&scene).await?;
    scene.audit().await
}

fn fix_limits(file: &Path) -> String {
    format!("carry-over fix-limits {} --to CEA25 --document d", file.display())
}

/// Firms 1 and 3 each buy 100,000 t of firm 2 and sell it 120,001 t, which leaves them 5,000 t.
async fn traded(scene: &Scene) -> anyhow::Result<()> {
    scene.year.issue(2, INSTRUMENT, 200_000).await?;
    let offer = "account move --account 2 --instrument CEA --from registered --quantity 200000";
    scene.run(OFFICER, offer).await?;
    for (date, sides, quantity_tco2e) in
        [("2025-12-30", [(2, 1), (2, 3)], 100_000), (CUT_OFF, [(1, 2), (3, 2)], 120_001)]
    {
        let traded_at_ms = opening_ms(date)? + 4 * HOUR_MS;
        let trade = |(trade_number, (seller_account, buyer_account))| Trade {
            trade_number,
            kind: TradeKind::Block.into(),
            instrument: INSTRUMENT.to_owned(),
            buyer_account,
            seller_account,
            buyer_bank: bank_of(buyer_account),
            seller_bank: bank_of(seller_account),
            quantity_tco2e,
            price_yuan: REFERENCE_PRICE_YUAN.to_owned(),
            traded_at_ms,
        };
        let day = ExchangeDay::new(date, (1..).zip(sides).map(trade).collect())?;
        assert_eq!(day.settle(scene.year.registry(), &scene.cluster.exchange()?, 2).await?, 2);
    }
    Ok(())
}

/// Firm 1 has 30,000 t registered, 5,000 t in trading and 3,000 t frozen, and applies to surrender
/// 2,000 t. Answers limits that were proposed before that application.
async fn held_at_the_cut_off(scene: &Scene, file: &Path) -> anyhow::Result<Value> {
    for vintage in [OLD, NEW] {
        scene.year.register(vintage).await?;
    }
    for (firm, vintage, tonnes) in [(1, OLD, 33_000), (1, NEW, 900), (3, OLD, 45_000)] {
        scene.year.issue(firm, vintage, tonnes).await?;
    }
    let freeze = "freeze impose --account 1 --instrument CEA24 --quantity 3000 --court c";
    scene.by_two([OFFICER, CHECKER], &format!("{freeze} --document d")).await?;
    let too_early = scene.run(OFFICER, &fix_limits(file)).await?["proposals"][0].clone();
    scene.assert_refused(CHECKER, &approval(&too_early), "FUTURE_DAY").await;

    scene.year.assign(1, HUBEI).await?;
    scene.year.verify_emissions(HUBEI, 1, 2_000).await?;
    scene.year.apply(1, OLD, 2_000).await?;
    Ok(too_early)
}

/// Firm 1 is bound by what it held, firm 2 by the base, firm 3 by what it sold.
async fn limits_fixed(scene: &Scene, file: &Path, too_early: &Value) -> anyhow::Result<()> {
    // What comes after the cut-off is not held at it.
    scene.year.issue(1, OLD, 7_000).await?;
    for said in ["FIGURES_DIFFER", "held 36000 t", "not 38000 t"] {
        scene.assert_refused(CHECKER, &approval(too_early), said).await;
    }
    let standing = scene.run(OFFICER, "carry-over limit --account 1 --to CEA25").await?;
    assert_eq!(standing["held_at_cut_off_tco2e"], "36000");
    assert_eq!(standing["limit_tco2e"], Value::Null);
    let withdraw = format!("control withdraw --proposal {}", too_early["proposal_id"]);
    scene.run(OFFICER, &withdraw).await?;

    let proposed = scene.run(OFFICER, &fix_limits(file)).await?;
    let limits = &scene.run(CHECKER, &approval(&proposed["proposals"][0])).await?["limits"];
    assert_eq!(column(limits, "taken_over"), "false false false");
    assert_eq!(column(limits, "held_at_cut_off_tco2e"), "36000 265003 50000");
    assert_eq!(column(limits, "limit_tco2e"), "36000 10000 40001");
    Ok(())
}

async fn carried_over(scene: &Scene) -> anyhow::Result<()> {
    scene.certify("firm", "1").await?;
    let firm = "firm-1";
    let apply = |from, tonnes| {
        format!("carry-over apply --account 1 --from {from} --to CEA25 --quantity {tonnes}")
    };
    // Frozen tonnes count for the limit, but only registered ones can be applied with.
    scene.assert_refused(firm, &apply("CEA24", 35_001), "INSUFFICIENT_HOLDING").await;
    scene.run(firm, &apply("CEA24", 35_000)).await?;
    let back = "account move --account 1 --instrument CEA --from trading --quantity 5000";
    scene.run(firm, back).await?;
    scene.assert_refused(firm, &apply("CEA", 1_001), "CARRY_OVER_LIMIT").await;
    scene.run(firm, &apply("CEA", 1_000)).await?;
    assert_eq!(scene.registered(1, NEW).await?, 900);

    scene.by_two([OFFICER, CHECKER], "carry-over process --applications 1,2 --document d").await?;
    for (vintage, tonnes) in [(INSTRUMENT, 4_000), (OLD, 0), (NEW, 36_900)] {
        assert_eq!(scene.registered(1, vintage).await?, tonnes, "{vintage}");
    }
    assert_eq!(scene.run(firm, "carry-over limit --to CEA25").await?["limit_left_tco2e"], "0");
    Ok(())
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
    for (firm, tonnes) in [(4, 5), (504, 505)] {
        assert_eq!(scene.registered(firm, NEW).await?, tonnes);
        assert_eq!(scene.registered(firm, INSTRUMENT).await?, 1_000 - tonnes);
    }
    scene.assert_refused(OFFICER, &process, "no pending carry-over application").await;
    Ok(())
}
