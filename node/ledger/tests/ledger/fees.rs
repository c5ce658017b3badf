//! Fees for trades, and the registry's own money leaving the market.

use registry_ledger::{
    AccountId, BankId, Command, DayState, Fen, MarketReceipt, ParameterName as Name, Reason, Scope,
};

use crate::default::money;
use crate::fixture::*;

pub(crate) fn charge(account: AccountId, bank: BankId, through: &str) -> Command {
    Command::ChargeTradingFees { account, bank, through: date(through) }
}

pub(crate) fn pay_out(bank: BankId, from_reserve: bool, fen: i64) -> Command {
    Command::PayOut { bank, from_reserve, amount: Fen(fen), document: "budget".to_owned() }
}

pub(crate) fn charged(it: &mut Checked, command: Command) -> i64 {
    let MarketReceipt::FeesCharged { fee, .. } = of_market(it.play(command)) else {
        panic!("no fee")
    };
    fee.0
}

/// 0.25 per cent of 4,306 yuan are 1,076.5 fen.
pub(crate) fn traded(to: DayState) -> World {
    market().after([set(Name::TradingFee, "0.25")]).day("2021-12-16", &[trade(1)], to)
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::UnknownDay, "through_date", || (market(), charge(BUYER, ICBC, "2021-12-16"))),
    (Reason::DayState, "through_date", || {
        (traded(DayState::Delivered), charge(BUYER, ICBC, "2021-12-16"))
    }),
    (Reason::UnknownAccount, "account_id", || (market(), charge(NOBODY, ICBC, "2021-12-16"))),
    (Reason::UnknownBank, "bank_id", || (market(), charge(BUYER, BankId(9), "2021-12-16"))),
    (Reason::InsufficientCash, "amount_yuan", || {
        (traded(DayState::Final), charge(BUYER, ABC, "2021-12-16"))
    }),
    (Reason::AccountFrozen, "account_id", || {
        (traded(DayState::Final).after([freeze(BUYER)]), charge(BUYER, ICBC, "2021-12-16"))
    }),
    (Reason::FeesCharged, "through_date", || {
        let paid = traded(DayState::Final).after([charge(BUYER, ICBC, "2021-12-16")]);
        (paid, charge(BUYER, ABC, "2021-12-16"))
    }),
    (Reason::FeesOwed, "amount_yuan", || {
        (traded(DayState::Final), withdraw(SELLER, ABC, Fen(430_600)))
    }),
    (Reason::ParameterInUse, "valid_from_date", || {
        let row = set_for(Name::TradingFee, Scope::All, "1", Some("2021-12-16"));
        (traded(DayState::Open), row)
    }),
    (Reason::UnknownBank, "bank_id", || (market(), pay_out(BankId(9), true, 1))),
    (Reason::NotPositive, "amount_yuan", || (market(), pay_out(ICBC, true, -1))),
    (Reason::InsufficientCash, "amount_yuan", || {
        (market().after(money(5, 9)), pay_out(ICBC, true, 6))
    }),
    (Reason::InsufficientCash, "amount_yuan", || {
        (market().after(money(9, 5)), pay_out(ICBC, false, 6))
    }),
];

#[test]
fn each_day_is_charged_once_at_its_rate_and_rounded_by_itself() {
    let it = Checked::new(traded(DayState::Final)).day("2021-12-17", &[trade(1)], DayState::Final);
    let it = it.after([set(Name::TradingFee, "1")]);
    let mut it = it.day("2021-12-20", &[trade(1), trade(2)], DayState::Final);
    assert!(it.lean.evicted_day(date("2021-12-17")).is_some());
    assert_eq!(charged(&mut it, charge(BUYER, ICBC, "2021-12-17")), 2 * 1_077);
    assert_eq!(it.refused(charge(BUYER, ICBC, "2021-12-16")).reason, Reason::FeesCharged);
    assert_eq!(charged(&mut it, charge(BUYER, ICBC, "2021-12-20")), 8_612);
    assert_eq!(charged(&mut it, charge(SELLER, ABC, "2021-12-20")), 10_766);
    let fees = it.world.ledger.banks().into_iter().map(|bank| bank.control_accounts.fees.0);
    assert_eq!(fees.collect::<Vec<_>>(), [10_766; 2]);
    it.check_history();
}

#[test]
fn a_failed_trade_costs_nothing_and_a_covered_one_its_fee() {
    let world = market().after([set(Name::TradingFee, "1")]).after(money(430_600, 1));
    let world = world.day("2021-12-16", &[purchase(1), purchase(2)], DayState::Delivered);
    let world = world.later(WINDOW_MS + 1).after([fail(&[1, 2])]).until(DayState::Final);
    let mut it = Checked::new(world);
    assert_eq!(charged(&mut it, charge(SELLER, ABC, "2021-12-16")), 4_306);
    assert_eq!(charged(&mut it, charge(BUYER, ABC, "2021-12-16")), 0);
    assert_eq!(it.refused(charge(POOR, ICBC, "2021-12-16")).reason, Reason::InsufficientCash);
}

#[test]
fn two_officers_pay_fees_and_reserve_out_of_the_market() {
    assert!(pay_out(ICBC, true, 1).needs_checker());
    let it = Checked::new(market().after(money(100, 50)));
    let before = it.world.ledger.banks()[0].balance.0;
    let it = it.after([pay_out(ICBC, true, 70), pay_out(ICBC, false, 50)]);
    let bank = &it.world.ledger.banks()[0];
    let controls = bank.control_accounts;
    assert_eq!([controls.reserve.0, controls.fees.0, controls.withdrawn.0], [30, 0, 120]);
    assert_eq!(bank.balance.0, before - 120);
}

/// Settles one trade on each of these days.
pub(crate) fn trading_on<W: Plays>(world: W, days: &[&str]) -> W {
    days.iter().fold(world, |world, day| world.day(day, &[trade(1)], DayState::Final))
}

pub(crate) const LATER_DAYS: [&str; 4] = ["2021-12-17", "2021-12-20", "2021-12-21", "2021-12-22"];

#[test]
fn a_charge_reads_only_the_days_after_its_own_last_day() {
    let mut world = trading_on(at_least(16, traded(DayState::Final)), &LATER_DAYS);
    world.ledger.seal();
    let disk = Disk::of(&world.ledger);
    world.ledger = disk.load();
    let mut fee_and_reads = |command| match of_market(world.ok(command)) {
        MarketReceipt::FeesCharged { fee, .. } => (fee.0, disk.take_reads()),
        other => panic!("{other:?}"),
    };
    assert_eq!(fee_and_reads(charge(POOR, ICBC, "2021-12-17")), (0, 0), "it has never traded");
    assert_eq!(fee_and_reads(charge(BUYER, ICBC, "2021-12-22")), (5 * 1_077, 0));
    // The 21st is read in two scans, one for its trades and one for their statuses.
    assert_eq!(fee_and_reads(charge(SELLER, ABC, "2021-12-20")), (3 * 1_077, 2));
    assert_eq!(fee_and_reads(charge(SELLER, ABC, "2021-12-22")), (2 * 1_077, 0));
}
