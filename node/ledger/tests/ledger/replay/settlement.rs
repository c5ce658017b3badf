//! Purchases, loans, fees and payment instructions that were open at an upgrade.

use registry_ledger::{Command, DayState, HeldReason, Price, Trade, TradeNumber, TradeStatus};

use super::*;
use crate::compact_records::{bought_by, changed_by_opening, tonnes, two_buyers};
use crate::controls::banks::difference;
use crate::controls::delivered_price::{after_failed_trade, assert_band_around};
use crate::controls::document;
use crate::controls::instructions::{open_repo, received};
use crate::controls::repos::instructed;
use crate::fees::{LATER_DAYS, charge, charged, traded, trading_on};
use crate::fixture::*;
use crate::freeze::freeze_account;
use crate::repo;

#[test]
fn what_was_bought_before_the_version_came_is_released_alike_by_who_loaded_it() {
    let _rules = pin_rules(1);
    let mut world = at_least(9, two_buyers()).after([open_day(date("2021-12-16"))]);
    world = world.after([settle(bought_by(BUYER, 1)), settle(bought_by(POOR, 2))]);
    activate_next_rules(&mut world);
    // One buys on under the new version, the other does not.
    let world = world.after([settle(bought_by(BUYER, 3))]).until(DayState::Final);
    assert_eq!(changed_by_opening(&mut world.clone(), "2021-12-17"), 1);
    let checked = Checked::new(world).on("2021-12-17").after([open_day(date("2021-12-17"))]);
    let ledger = &checked.world.ledger;
    assert_eq!([tonnes(ledger, BUYER), tonnes(ledger, POOR)], [(200, 0), (100, 0)]);
}

#[test]
fn the_last_close_applies_after_the_activation_until_officers_set_a_previous_close() {
    let [old, new] = versions_15_and_16(|| strict(market()))
        .map(|it| after_failed_trade(it, "2021-12-16", 4_700));
    assert_band_around(&new, 4_306);
    assert_band_around(&old, 4_700);
    let it = old.after([activation(16)]);
    assert_band_around(&it, 4_700);

    let it = it.day("2021-12-17", &[], DayState::Final).day("2021-12-20", &[], DayState::Open);
    let (date, instrument, price, document) = (monday(), cea(), Price(6_000), document());
    assert_band_around(
        &it.after([Command::SetPreviousClose { date, instrument, price, document }]),
        6_000,
    );
}

#[test]
fn activating_version_16_changes_no_balance_and_loses_no_pending_instruction() {
    let traded = || market().day("2021-12-16", &[trade(1)], DayState::Final).after(open_repo());
    for mut it in versions_15_and_16(traded) {
        assert_eq!(received(&mut it, "2021-12-16"), 830_600);
        assert_eq!(difference(&mut it, ICBC, "2021-12-16", MONEY.0 - 830_600), 0);
        let it = it.after([repo::propose_for(repo::terms(), HOUR_MS), repo::accept(2, BUYER)]);
        let mut it = it.day("2021-12-17", &[], DayState::Final);
        assert_eq!(instructed(&it, "2021-12-17", ABC), [(1, 800_000)]);
        assert_eq!(received(&mut it, "2021-12-17"), 1_230_600);
        let has_new_records = (95..=105).any(|kind| has_record(&it.world, kind));
        assert_eq!(has_new_records, it.world.ledger.rules_version() == 16);
    }
}

#[test]
fn the_days_from_before_accrual_are_charged_once() {
    let old = || {
        let world = trading_on(traded(DayState::Final), &LATER_DAYS[..2]);
        world.after([charge(BUYER, ICBC, "2021-12-17")])
    };
    for it in versions_15_and_16(old) {
        let mut it = trading_on(it, &LATER_DAYS[2..]);
        assert_eq!(charged(&mut it, charge(SELLER, ABC, "2021-12-16")), 1_077);
        assert_eq!(charged(&mut it, charge(BUYER, ICBC, "2021-12-22")), 3 * 1_077);
        assert_eq!(charged(&mut it, charge(SELLER, ABC, "2021-12-22")), 4 * 1_077);
    }
}

#[test]
fn a_short_seller_s_trade_is_held_for_the_buyer_s_freeze_only_before_version_17() {
    let statuses = before_and_under(17, built_under(16, World::open)).map(|mut world| {
        world.stream(&[Trade { seller: POOR, seller_bank: ABC, ..trade(1) }, trade(2)]);
        freeze_account(&mut world, BUYER);
        world.advance(DayState::Delivered);
        [1, 2].map(|number| world.ledger.trade(today(), TradeNumber(number)).unwrap().status)
    });
    let [frozen, short] =
        [HeldReason::AccountFrozen, HeldReason::GoodsShort].map(TradeStatus::Held);
    assert_eq!(statuses, [[frozen, frozen], [short, frozen]]);
}
