//! Carry-over: one firm carries its remaining allowances into 2025. Another firm may not, because
//! it missed a surrender deadline.

use anyhow::{Context as _, ensure};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{REFERENCE_PRICE_YUAN, opening_ms};
use registry_chaos_tests::year::YearEnd;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    ApplyCarryOverRequest, CarryOverFigures, CarryOverLimits, CarryOverProcessing, DepositRequest,
    FrozenTonnes, GetAccountRequest, GetCarryOverLimitReply, GetCarryOverLimitRequest,
    MoveHoldingRequest, OpenBankRequest, Position, Sector, Trade, TradeKind,
};

use super::stage::{HUBEI, LATE, SAVING, Stage, TRADER, refused};
use super::{emitted, name};
use crate::console::{Console, grouped};

const OLD: &str = "CEA-2024";
const NEW: &str = "CEA-2025";
const BANK: u32 = 102;
const BOUGHT_TCO2E: i64 = 100_000;
const SOLD_TCO2E: i64 = 120_001;
/// The firm's registered position at the cut-off. The next two constants are its trading and frozen
/// positions.
const REGISTERED_TCO2E: i64 = 28_000;
const TRADING_TCO2E: i64 = 5_000;
const FROZEN_TCO2E: i64 = 3_000;
/// The quantity whose surrender awaits the province's approval at the cut-off. It does not count as
/// a holding.
pub(super) const APPLIED_TCO2E: i64 = 2_000;
/// The carry-over limit. It equals the firm's holdings, which are less than the 40,001 t that its
/// net sales would allow.
const LIMIT_TCO2E: i64 = REGISTERED_TCO2E + TRADING_TCO2E + FROZEN_TCO2E;
/// Time from the market's opening to the session for block trades.
const BLOCK_HOURS_MS: i64 = 4 * 3_600_000;

/// The firm's court freeze and pending surrender, which are both still open when the year ends.
#[derive(Clone, Copy)]
pub(super) struct Saved {
    freeze_id: u64,
    surrender_id: u64,
}

/// Sets up the firm's surrenders, court freeze and trades in the last days of 2025.
pub(super) async fn before_the_cut_off(stage: &Stage, year: &YearEnd) -> anyhow::Result<Saved> {
    let net_sold_tco2e = SOLD_TCO2E - BOUGHT_TCO2E;
    year.true_up(HUBEI, SAVING, OLD, emitted(SAVING) + LIMIT_TCO2E + net_sold_tco2e).await?;
    year.surrender(HUBEI, SAVING, OLD, emitted(SAVING) - APPLIED_TCO2E).await?;
    let surrender_id = year.apply(SAVING, OLD, APPLIED_TCO2E).await?.surrender_id;
    let instrument = OLD.to_owned();
    let tonnes = FrozenTonnes { account_id: SAVING, instrument, quantity_tco2e: FROZEN_TCO2E };
    let freeze_id = stage.freeze(Target::Tonnes(tonnes)).await?;

    let name = "Settlement bank".to_owned();
    let bank = OpenBankRequest { bank_id: BANK, name, ..Default::default() };
    year.officers().order(Order::BankOpening(bank)).await?;
    year.issue(TRADER, OLD, BOUGHT_TCO2E).await?;
    for (account_id, tonnes) in [(SAVING, TRADING_TCO2E + net_sold_tco2e), (TRADER, BOUGHT_TCO2E)] {
        shift(stage, account_id, Position::Registered, tonnes).await?;
        let amount_yuan = "10000000".to_owned();
        let money = DepositRequest { account_id, bank_id: BANK, amount_yuan, ..Default::default() };
        year.officers().deposit(money).await?;
    }
    trade(stage, "2025-12-30", [TRADER, SAVING], BOUGHT_TCO2E).await?;
    trade(stage, "2025-12-31", [SAVING, TRADER], SOLD_TCO2E).await?;
    Ok(Saved { freeze_id, surrender_id })
}

/// Fixes the carry-over limits, and carries the firm's allowances into 2025. Returns the quantity
/// carried over.
pub(super) async fn into_2025(
    console: &Console,
    stage: &Stage,
    year: &YearEnd,
    saved: Saved,
) -> anyhow::Result<i64> {
    year.approve(HUBEI, saved.surrender_id).await?;
    let open = year.obligation(SAVING).await?.shortfall_tco2e;
    ensure!(open == 0, "a shortfall of {open} t remains");
    console.say(&format!(
        "  the province approves the surrender that {} applied for before the deadline",
        name(SAVING)
    ));

    let late = standing(year, LATE).await?;
    ensure!(late.missed_years == [2023], "{late:?}");
    let why = refused(fix_limit(year, LATE, &late).await, "DEADLINE_MISSED")?;
    console.say(&format!(
        "  {} missed the deadline for 2023, so it may not carry allowances over: {why}",
        name(LATE)
    ));

    fix_limit(year, SAVING, &standing(year, SAVING).await?).await?;
    let found = standing(year, SAVING).await?;
    let limit_tco2e =
        found.fixed.as_ref().context("no carry-over limit has been fixed")?.limit_tco2e;
    let figures = [found.net_sold_tco2e, found.held_tco2e, limit_tco2e];
    ensure!(figures == [SOLD_TCO2E - BOUGHT_TCO2E, LIMIT_TCO2E, LIMIT_TCO2E], "{found:?}");
    ensure!(
        [&found.cut_off_date, &found.deadline_date] == ["2025-12-31", "2026-06-10"],
        "{found:?}"
    );
    let [net_sold, held, limit] = figures.map(grouped);
    console.say(&format!(
        "  {} sold {net_sold} t net and held {held} t on {}, so it may carry over {limit} t \
         until {}",
        name(SAVING),
        found.cut_off_date,
        found.deadline_date
    ));

    let first = apply(stage, REGISTERED_TCO2E).await?;
    stage.lift(saved.freeze_id).await?;
    shift(stage, SAVING, Position::Trading, TRADING_TCO2E).await?;
    let second = apply(stage, TRADING_TCO2E + FROZEN_TCO2E).await?;
    let batch = CarryOverProcessing {
        application_ids: vec![first, second],
        document: "batch 1".to_owned(),
    };
    year.officers().carry_out("", Command::CarryOverProcessing(batch)).await?;
    let request = GetAccountRequest { account_id: SAVING, ..Default::default() };
    let account = year.registry().reads().get_account(request).await?.account.unwrap_or_default();
    let held = [OLD, NEW].map(|instrument| {
        let of_it = account.holdings.iter().filter(|holding| holding.instrument == instrument);
        of_it.map(|holding| holding.total_tco2e).sum::<i64>()
    });
    ensure!(held == [0, LIMIT_TCO2E], "{:?}", account.holdings);
    console.say(&format!(
        "  it applies once before and once after a court lifts a freeze: {} t are carried over \
         into {NEW}",
        grouped(held[1])
    ));
    Ok(held[1])
}

async fn standing(year: &YearEnd, account_id: u64) -> anyhow::Result<GetCarryOverLimitReply> {
    let to_instrument = NEW.to_owned();
    let request = GetCarryOverLimitRequest { account_id, to_instrument, ..Default::default() };
    Ok(year.registry().reads().get_carry_over_limit(request).await?)
}

async fn fix_limit(
    year: &YearEnd,
    account_id: u64,
    found: &GetCarryOverLimitReply,
) -> anyhow::Result<()> {
    let figures = CarryOverFigures {
        account_id,
        sector: Sector::Power.into(),
        held_tco2e: found.held_tco2e,
        net_sold_tco2e: found.net_sold_tco2e,
        ..Default::default()
    };
    let limits = CarryOverLimits {
        to_instrument: NEW.to_owned(),
        cut_off_date: found.cut_off_date.clone(),
        firms: vec![figures],
        document: "limits of 2025".to_owned(),
    };
    year.officers().carry_out("", Command::CarryOverLimits(limits)).await?;
    Ok(())
}

/// Applies to carry over `quantity_tco2e`. Returns the application's id.
async fn apply(stage: &Stage, quantity_tco2e: i64) -> anyhow::Result<u64> {
    let request = ApplyCarryOverRequest {
        account_id: SAVING,
        from_instrument: OLD.to_owned(),
        to_instrument: NEW.to_owned(),
        quantity_tco2e,
        ..Default::default()
    };
    let applied = stage.firm(SAVING)?.apply_carry_over(request).await?.application;
    Ok(applied.context("the response contains no application")?.application_id)
}

/// Moves allowances between the registered position and the trading position.
async fn shift(
    stage: &Stage,
    account_id: u64,
    from: Position,
    quantity_tco2e: i64,
) -> anyhow::Result<()> {
    let request = MoveHoldingRequest {
        account_id,
        instrument: OLD.to_owned(),
        from: from.into(),
        quantity_tco2e,
        ..Default::default()
    };
    stage.firm(account_id)?.move_holding(request).await?;
    Ok(())
}

/// Settles a day that has a single block trade.
async fn trade(
    stage: &Stage,
    date: &str,
    [seller_account, buyer_account]: [u64; 2],
    quantity_tco2e: i64,
) -> anyhow::Result<()> {
    let trade = Trade {
        trade_number: 1,
        kind: TradeKind::Block.into(),
        instrument: OLD.to_owned(),
        buyer_account,
        seller_account,
        buyer_bank: BANK,
        seller_bank: BANK,
        quantity_tco2e,
        price_yuan: REFERENCE_PRICE_YUAN.to_owned(),
        traded_at_ms: opening_ms(date)? + BLOCK_HOURS_MS,
    };
    let (day, exchange) = (ExchangeDay::new(date, vec![trade])?, stage.cluster.exchange()?);
    let delivered = day.settle(stage.year.registry(), &exchange, 1).await?;
    ensure!(delivered == 1, "the trade of {date} was not delivered");
    Ok(())
}
