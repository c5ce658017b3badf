//! The daily exceptions report on six nodes. The losses here pass the basic controls and the
//! audit, and each must appear in the report.

mod market;

use serde_json::json;

use self::market::{AUDITOR, BANK, CEA, EXCHANGE, Market, SET_UP_DAY, line};
use super::{refused, words};

const DAY: &str = "2026-10-14";
const NEXT_DAY: &str = "2026-10-15";
const PROVINCE: &str = "province-42";

/// Ends the set-up with reconciled banks, so that the report of `DAY` has only the scenario.
async fn begin_day(market: &mut Market) -> anyhow::Result<()> {
    market.reconcile(SET_UP_DAY).await?;
    market.move_to(DAY).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_ordinary_day_lists_only_routine_steps() -> anyhow::Result<()> {
    let mut market = Market::start("exceptions-clean").await?;
    let seller = market.account("emitter", 200_000, 0).await?;
    let buyer = market.account("institution", 0, 0).await?;
    begin_day(&mut market).await?;
    market.officer(&format!("cash deposit --account {buyer} --bank 102 --amount 9000000")).await?;
    let trades = [
        ("listed", buyer, seller, 102, 500, "82.00"),
        ("block", buyer, seller, 103, 100_000, "75.00"),
    ];
    market.deliver(DAY, &trades).await?;
    market.finalize(DAY).await?;
    market
        .firm(seller, &format!("cash withdraw --account {seller} --bank 102 --amount 41000"))
        .await?;
    market.run(BANK, "cash confirm-withdrawal --bank 102 --withdrawal 1").await?;
    assert_eq!(market.listed(DAY).await?, ["unconfirmed_deposit 2 9000000.00 -"]);

    // The banks report the next morning, after another deposit.
    market.move_to(NEXT_DAY).await?;
    market.officer(&format!("cash deposit --account {buyer} --bank 102 --amount 5")).await?;
    for (bank, balance) in [(102, "1459000"), (103, "7500000")] {
        let report = format!("cash report --bank {bank} --date {DAY} --balance {balance}");
        market.run(&format!("bank-{bank}"), &report).await?;
    }
    let report = market.report(DAY).await?;
    let totals = ["value_count", "control_count", "controls"].map(|key| report[key].clone());
    assert_eq!(totals, [json!(0), json!(0), json!("basic")], "{report:#}");
    assert_eq!(line(&report, "confirmed_deposit")["amount_yuan"], "9000000.00");
    assert_eq!(line(&report, "routine_step")["operation"], "day_opened");
    assert_eq!(line(&report, "participant_alone")["maker"], "firm/1");
    assert_eq!(market.listed(NEXT_DAY).await?, ["unconfirmed_deposit 2 5.00 -"]);
    state_file_gives_the_same_reports(&market).await
}

async fn state_file_gives_the_same_reports(market: &Market) -> anyhow::Result<()> {
    let state = market.file("exceptions.state");
    let with_state = |date| format!("exceptions --date {date} --state {}", state.display());
    let mut saved = Vec::new();
    for date in [DAY, NEXT_DAY, SET_UP_DAY] {
        let resumed = market.run(AUDITOR, &with_state(date)).await?;
        assert_eq!(resumed["exceptions"], market.report(date).await?["exceptions"], "{date}");
        saved.push(std::fs::read(&state)?);
    }
    assert!(saved[0] != saved[1] && saved[1] == saved[2], "the state only moves forward");

    std::fs::write(&state, "my notes")?;
    let error = refused(&market.cluster, AUDITOR, &with_state(DAY)).await;
    assert!(error.contains("not the state of an exceptions report"), "{error}");
    assert_eq!(std::fs::read_to_string(&state)?, "my notes");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn money_that_one_officer_creates_or_takes_is_listed() -> anyhow::Result<()> {
    let mut market = Market::start("exceptions-money").await?;
    let friend = market.account("institution", 0, 0).await?;
    let firm = market.account("emitter", 0, 30_000_000).await?;
    begin_day(&mut market).await?;
    let money = |account, yuan: i64| format!("--account {account} --bank 102 --amount {yuan}");
    let balance = |yuan: i64| format!("cash report --bank 102 --date {DAY} --balance {yuan}");
    market.officer(&format!("cash deposit {}", money(friend, 500_000_000))).await?;
    market.run(BANK, &balance(30_000_000)).await?;
    market.officer(&balance(530_000_000)).await?;
    market.officer(&format!("cash withdraw {}", money(friend, 500_000_000))).await?;
    market.officer(&format!("cash fee {} --document =1+2", money(firm, 8_000_000))).await?;
    market.firm(firm, &format!("cash withdraw {}", money(firm, 22_000_000))).await?;
    market
        .by_two(&format!("freeze impose --account {firm} --court court --document order"))
        .await?;
    market.run(BANK, "cash confirm-withdrawal --bank 102 --withdrawal 2").await?;
    let expected = [
        "unconfirmed_deposit 1 500000000.00 -",
        "bank_difference - -500000000.00 -",
        "balance_by_officer - 530000000.00 -",
        "manual_fee 2 8000000.00 -",
        "frozen_withdrawal 2 22000000.00 -",
        "officer_alone 1 500000000.00 -",
    ];
    assert_eq!(market.listed(DAY).await?, expected);
    assert_eq!(market.listed(NEXT_DAY).await?, ["overdue_deposits - 500000000.00 -"]);
    every_format_has_the_lines(&market).await?;

    for outsider in [BANK, "firm-1", EXCHANGE, PROVINCE, "operator-1"] {
        let error = refused(&market.cluster, outsider, &format!("exceptions --date {DAY}")).await;
        assert!(error.contains("NOT_AUTHORISED"), "{outsider}: {error}");
    }
    Ok(())
}

async fn every_format_has_the_lines(market: &Market) -> anyhow::Result<()> {
    let print = async |flags: &str| {
        market.cluster.registryctl(AUDITOR, words(&format!("exceptions {flags}"))).await
    };
    let table = print(&format!("--date {DAY} --lang en")).await?;
    for text in ["basic controls", "500,000,000.00", "registry/officer-1", "entered this fee"] {
        assert!(table.contains(text), "{text}: {table}");
    }

    let file = market.file("exceptions.csv");
    print(&format!("--date {DAY} --lang zh --out {}", file.display())).await?;
    let sheet = std::fs::read_to_string(&file)?;
    assert_eq!(sheet, print(&format!("--date {DAY} --lang zh --output csv")).await?);
    let fee = sheet.lines().find(|row| row.contains(",manual_fee,")).unwrap_or_default();
    assert!(fee.contains(",registry/officer-1,,2,102,8000000.00,"), "{fee}");
    assert!(fee.contains(",'=1+2,") && fee.contains("手工") && fee.contains(DAY), "{fee}");
    assert!(sheet.contains(",-500000000.00,"), "{sheet}");

    let empty = print("--date 2026-10-01 --output csv").await?;
    assert_eq!(empty.lines().collect::<Vec<_>>(), sheet.lines().take(1).collect::<Vec<_>>());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drained_reserve_a_false_close_and_an_excessive_claim_are_listed() -> anyhow::Result<()> {
    let mut market = Market::start("exceptions-defaults").await?;
    let seller = market.account("institution", 51, 0).await?;
    let empty = market.account("institution", 0, 0).await?;
    let pledgor = market.account("emitter", 90_000, 0).await?;
    let buyer = market.account("institution", 0, 80).await?;
    market.officer("cash reserve fund --bank 102 --amount 50000000 --document decision").await?;
    market.deliver(SET_UP_DAY, &[("listed", buyer, seller, 102, 1, "80.00")]).await?;
    market.finalize(SET_UP_DAY).await?;
    begin_day(&mut market).await?;

    let offer = format!(
        "pledge propose --account {pledgor} --bank 102 {CEA} --quantity 90000 --from trading \
         --contract loan --principal 100000 --maturity 2026-12-30 --loan-to-value-bp 5000 \
         --reference-price 80 --reference-date {SET_UP_DAY} --warning-price 75 \
         --disposal-price 50 --cure-period-ms 1"
    );
    market.firm(pledgor, &offer).await?;
    market.run(BANK, "pledge accept --pledge 1 --version 1").await?;
    market.by_two("pledge activate --pledge 1 --version 2 --filing-reference filing").await?;
    let notice = format!(
        "auction announce --date {DAY} --account {seller} --side sell {CEA} --quantity 50 \
         --lowest-price 80 --reference notice"
    );
    market.run(EXCHANGE, &notice).await?;
    let trades = [
        ("auction", empty, seller, 102, 50, "1000000.00"),
        ("listed", seller, empty, 102, 1, "72.00"),
    ];
    market.deliver(DAY, &trades).await?;
    market.officer(&format!("day fail-held --date {DAY} --trades 1,2")).await?;
    market.finalize(DAY).await?;
    let evidence = market.file("trades.csv");
    let claim = "pledge default --pledge 1 --version 4 --claim 9000000 --evidence";
    market.run(BANK, &format!("{claim} {}", evidence.display())).await?;
    market.move_to(NEXT_DAY).await?;
    market.officer(&format!("day open --date {NEXT_DAY} --topup-window-ms 604800000")).await?;

    let debt = "reserve_debt 2 50000000.00 -";
    let expected = [
        "excessive_collateral 3 100000.00 90000",
        "trade_far_from_close 2 50000000.00 50",
        "reserve_draw 2 50000000.00 50",
        debt,
        "failed_trade 1 72.00 1",
        "close_on_failed_trades - - 1",
        "excessive_claim 3 9000000.00 -",
    ];
    assert_eq!(market.listed(DAY).await?, expected);
    assert_eq!(market.listed(NEXT_DAY).await?, [debt, "long_topup_window - - -"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn repos_that_give_allowances_away_or_inflate_a_carry_over_are_listed() -> anyhow::Result<()>
{
    let mut market = Market::start("exceptions-repos").await?;
    let seller = market.account("emitter", 3_200_000, 0).await?;
    let buyer = market.account("emitter", 0, 100_000_000).await?;
    begin_day(&mut market).await?;
    let repos = [
        (102, 2_000_000, "0.01", "2026-11-16"),
        (103, 500_000, "80.00", "2026-11-16"),
        (102, 700_000, "80.00", "2027-01-15"),
    ];
    for (repo, (bank, tonnes, price, due)) in (1..).zip(repos) {
        let offer = format!(
            "repo propose --seller {seller} --buyer {buyer} --seller-bank {bank} --buyer-bank 102 \
             {CEA} --quantity {tonnes} --opening-price {price} --return-price 80 --return-date {due}"
        );
        market.firm(seller, &offer).await?;
        market.firm(buyer, &format!("repo accept --repo {repo} --account {buyer}")).await?;
    }
    // The report's own books of both banks must follow the payment between them.
    market.reconcile(DAY).await?;
    let expected = [
        "repo_far_from_close 1 20000.00 2000000",
        "repo_between_banks 1 40000000.00 500000",
        "repo_across_cut_off 1 56000000.00 700000",
    ];
    assert_eq!(market.listed(DAY).await?, expected);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn mistakes_in_issuance_emissions_and_closure_are_listed() -> anyhow::Result<()> {
    let mut market = Market::start("exceptions-compliance").await?;
    let authority = market.account("province", 0, 0).await?;
    let firm = market.account("emitter", 0, 0).await?;
    let leaver = market.account("emitter", 1_000_000, 0).await?;
    let buyer = market.account("institution", 0, 80_000_000).await?;
    let assign = |account, province| {
        format!(
            "compliance assign-province --account {account} --province {province} --document list"
        )
    };
    for account in [authority, firm, leaver] {
        market.officer(&assign(account, 42)).await?;
    }
    let goods = format!("--account {firm} {CEA} --quantity 1000000");
    market.by_two(&format!("instrument issue {goods} --document plan-17")).await?;
    begin_day(&mut market).await?;

    market.by_two(&format!("parameter set trading-fee 0.6 --from {DAY} --document tariff")).await?;
    market.deliver(DAY, &[("block", buyer, leaver, 102, 1_000_000, "80.00")]).await?;
    market.finalize(DAY).await?;
    let withdrawal = format!("cash withdraw --account {leaver} --bank 102 --amount 80000000");
    market.firm(leaver, &withdrawal).await?;
    market.run(BANK, "cash confirm-withdrawal --bank 102 --withdrawal 1").await?;
    market.by_two(&format!("account close --account {leaver} --document request")).await?;

    market.by_two(&format!("instrument issue {goods} --document PLAN17")).await?;
    let paper = format!("--file {}", market.file("trades.csv").display());
    let entry = format!("--account {firm} --year 2025 --tonnes 1000000 {paper}");
    market.officer(&format!("compliance record-emissions {entry}")).await?;
    market.officer(&format!("compliance apply {goods} --year 2025")).await?;
    market.run(PROVINCE, "compliance approve --province 42 --surrender 1").await?;
    let correction = "compliance correct-emissions --corrects 1 --tonnes 100000 --document typo";
    market.by_two(&format!("{correction} {paper}")).await?;
    market.by_two(&format!("compliance recall {goods} --document mistake")).await?;
    market.officer(&assign(authority, 31)).await?;

    let expected = [
        "closed_with_fees 3 480000.00 -",
        "closed_without_emissions 3 - -",
        "duplicate_issuance 2 - 1000000",
        "emissions_by_officer 2 - 1000000",
        "reversal 2 - -900000",
        "excess_surrender 2 - 900000",
        "reversal 2 - 1000000",
        "province_reassigned 1 - -",
        "officer_alone 2 - 1000000",
        "parameter_change - - -",
    ];
    assert_eq!(market.listed(DAY).await?, expected);
    let report = market.report(DAY).await?;
    let actors = |kind| ["maker", "checker"].map(|key| line(&report, kind)[key].clone());
    assert_eq!(actors("duplicate_issuance"), ["registry/officer-1", "registry/officer-2"]);
    assert_eq!(actors("province_reassigned"), ["registry/officer-1", ""]);
    Ok(())
}
