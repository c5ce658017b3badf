//! Failed trades do not move the price that limits credit and values security.

use registry_ledger::{
    Command, DayState, Fen, ParameterName as Name, Price, Quantity, Reason, RepoTerms, Trade,
    TradeKind,
};

use super::cover::{short_buyer, take_security};
use super::document;
use super::locked_proceeds::{short_seller, take_proceeds};
use crate::cash::fund;
use crate::default::tonnes;
use crate::fixture::*;
use crate::repo;

fn listed(number: u64, price: i64) -> Trade {
    Trade { quantity: Quantity(1_000), price: Price(price), ..trade(number) }
}

/// Settles a day whose only trade fails, because neither its seller nor the reserve has 3,000 t.
pub(crate) fn after_failed_trade(it: Checked, day: &str, price: i64) -> Checked {
    let trade = Trade { seller: POOR, quantity: Quantity(3_000), ..listed(1, price) };
    it.day(day, &[trade], DayState::Delivered).with_first_trade_failed()
}

/// Asserts that the band of repos ends 30 % above a price.
#[track_caller]
pub(crate) fn assert_band_around(it: &Checked, price: i64) {
    let highest = (price * 13 + 5) / 10;
    let offer = |price| {
        let (opening_price, return_price) = (Price(price), Price(price));
        let terms = RepoTerms {
            opening_price,
            return_price,
            return_date: date("2021-12-31"),
            ..repo::terms()
        };
        order(SELLER, repo::propose_for(terms, HOUR_MS))
    };
    let mut world = it.world.clone().after([offer(highest)]);
    assert_eq!(world.refused(offer(highest + 1)).reason, Reason::PriceLimit);
}

#[test]
fn the_price_is_the_rounded_average_of_a_final_days_delivered_listed_trades() {
    let block = Trade { kind: TradeKind::Block, quantity: Quantity(100_000), ..listed(4, 5_000) };
    let trades =
        [Trade { seller: POOR, ..listed(1, 4_700) }, listed(2, 4_000), listed(3, 4_001), block];
    let it = Checked::new(market()).day("2021-12-16", &trades, DayState::Delivered);
    assert_band_around(&it, 4_306);
    let it = it.with_first_trade_failed();
    assert_band_around(&it, 4_001);
    let mut it = after_failed_trade(it, "2021-12-17", 4_500);
    assert_band_around(&it, 4_001);
    assert_record(&mut it.world, &format!("65 {CEA_HEX}"), &signed(4_001));
}

#[test]
fn failed_trades_do_not_widen_the_band_of_the_cover() {
    let funded = market().after([fund(ICBC, Fen(1_000_000_000))]);
    let it = Checked::new(funded);
    // The band ends at 61.10 around the close of 47.00, and at 55.98 around 43.06.
    let (kind, quantity, price) = (TradeKind::Block, Quantity(100_000), Price(6_000));
    let dear = Trade { kind, quantity, price, ..purchase(1) };
    let it =
        after_failed_trade(it, "2021-12-16", 4_700).day("2021-12-17", &[dear], DayState::Delivered);
    let debts = reserve_debt(&it.with_first_trade_failed().world);
    assert_eq!(debts, 0);
}

#[test]
fn failed_trades_do_not_make_room_under_the_loan_limit() {
    let limited = market().after(tonnes(0, 1_000)).after([set(Name::CoverLimit, "8611")]);
    let it = Checked::new(limited);
    // Two loans of 100 t are worth 8,000 yuan at 40.00, and 8,612 yuan at 43.06.
    let it = it.day("2021-12-16", &[sale(1)], DayState::Delivered).with_first_trade_failed();
    let it = after_failed_trade(it, "2021-12-17", 4_000);
    let it = it.day("2021-12-20", &[Trade { price: Price(4_000), ..sale(1) }], DayState::Delivered);
    let lent = 1_000 - holding(&it.with_first_trade_failed().world, FUND, cea()).registered.0;
    assert_eq!(lent, 100);
}

#[test]
fn failed_trades_do_not_change_the_value_of_seized_security() {
    let seized = |short: fn(i64) -> World, price, seizure: Command| {
        let it = Checked::new(short(0).with_first_trade_failed());
        after_failed_trade(it, "2021-12-17", price).on("2021-12-22").after([seizure]).world
    };
    // At 47.00, 92 t would pay the debt of 4,306 yuan. At 40.00, the lent 100 t would cost 4,000
    // yuan.
    let world = seized(short_buyer, 4_700, take_security());
    assert_eq!(holding(&world, POOR, cea()).pending_in, Quantity(0));
    assert_eq!(available(&seized(short_seller, 4_000, take_proceeds(ABC)), POOR), 0);
}

#[test]
fn officers_set_the_price_with_a_previous_close() {
    let it = Checked::new(market())
        .day("2021-12-16", &[listed(1, 4_400)], DayState::Final)
        .day("2021-12-17", &[], DayState::Final)
        .day("2021-12-20", &[], DayState::Open);
    let (date, instrument, price, document) = (monday(), cea(), Price(6_000), document());
    assert_band_around(
        &it.after([Command::SetPreviousClose { date, instrument, price, document }]),
        6_000,
    );
}
