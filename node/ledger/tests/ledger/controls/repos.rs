//! Repo prices keep to the block band, and repo legs appear in the banks' payment instructions.

use registry_ledger::{BankId, Command, DayState, Price, Quantity, Reason, RepoTerms, Trade};

use super::{assert_accepted, assert_rejects};
use crate::fixture::*;
use crate::repo;

fn offer(opening: i64, back: i64) -> Command {
    let (opening_price, return_price) = (Price(opening), Price(back));
    let terms = RepoTerms { opening_price, return_price, ..repo::terms() };
    order(SELLER, repo::propose_for(terms, 48 * HOUR_MS))
}

#[test]
fn both_prices_keep_to_the_block_band_around_the_close() {
    let cases = [
        (offer(3_013, 4_000), "opening_price_yuan"),
        (offer(5_599, 4_000), "opening_price_yuan"),
        (offer(4_000, 3_013), "return_price_yuan"),
        (offer(4_000, 5_599), "return_price_yuan"),
    ];
    for (command, field) in cases {
        let expected = (Reason::PriceLimit, field);
        let mut it = assert_rejects(market(), OFFICER, command, expected);
        assert_accepted(&mut it, OFFICER, offer(3_014, 5_598));
    }
}

#[test]
fn the_band_is_checked_again_when_the_repo_opens() {
    let rise = Trade { price: Price(4_307), quantity: Quantity(1_000), ..trade(1) };
    let world = market().after([offer(3_014, 4_000)]).day("2021-12-16", &[rise], DayState::Final);
    let (accept, expected) = (repo::accept(1, BUYER), (Reason::PriceLimit, "opening_price_yuan"));
    assert_rejects(world, OFFICER, order(BUYER, accept), expected);
}

/// Each account's net payment, in fen.
pub(crate) fn instructed(it: &Checked, day: &str, bank: BankId) -> Vec<(u32, i64)> {
    let instructions = it.world.ledger.payment_instructions(date(day), bank).unwrap();
    instructions.lines.iter().map(|line| (line.account.0, line.net.0)).collect()
}

#[test]
fn a_leg_is_instructed_together_with_the_days_trades() {
    let it = Checked::new(market()).day("2021-12-16", &[trade(1)], DayState::Confirmed);
    let it = it.after([offer(4_000, 4_100), repo::accept(1, BUYER)]).until(DayState::Final);
    assert_eq!(instructed(&it, "2021-12-16", ICBC), [(2, -830_600)]);
    assert_eq!(instructed(&it, "2021-12-16", ABC), [(1, 830_600)]);
}

#[test]
fn a_leg_after_the_delivery_belongs_to_the_next_settlement_day() {
    let it = Checked::new(market());
    let it = it.day("2021-12-16", &[], DayState::Delivered);
    let it = it.after([offer(4_000, 3_900), repo::accept(1, BUYER)]).until(DayState::Final);
    let it = it.day("2021-12-17", &[], DayState::Final);
    // The return is on a Saturday.
    let it = it.on("2021-12-18").later(-15 * HOUR_MS).after([Command::ExpireDue]);
    let it = it.day("2021-12-20", &[], DayState::Final);
    let days = ["2021-12-16", "2021-12-17", "2021-12-20"].map(|day| instructed(&it, day, ICBC));
    assert_eq!(days, [vec![], vec![(2, -400_000)], vec![(2, 390_000)]]);
}

#[test]
fn a_rejected_leg_does_not_reveal_the_other_partys_balance() {
    let stock = [issue_of(POOR, cea(), 77), to_trading(POOR, Quantity(77)), deposit(POOR, 7_700)];
    let cases = [
        (RepoTerms { seller: POOR, ..repo::terms() }, Reason::GoodsShort),
        (RepoTerms { buyer: POOR, ..repo::terms() }, Reason::CashShort),
    ];
    for (terms, reason) in cases {
        let accept = repo::accept(1, terms.buyer);
        let world = market().after(stock.clone()).after([repo::propose_for(terms, HOUR_MS)]);
        let rejection = Checked::new(world).refused(accept);
        assert_eq!((rejection.reason, rejection.to_string().contains("77")), (reason, false));
    }
}
