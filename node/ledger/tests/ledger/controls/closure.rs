//! An account stays open until its fees and emissions have been entered.

use registry_ledger::{DayState, Fen, ParameterName as Name, Quantity, Reason, Trade};

use super::{assert_accepted, assert_rejects};
use crate::cash::confirm;
use crate::compliance::record;
use crate::fees;
use crate::fixture::*;

const IN_USE: (Reason, &str) = (Reason::AccountInUse, "account_id");

#[test]
fn an_emitter_needs_its_emissions_of_this_year_and_the_last() {
    for [first, second] in [[2020, 2021], [2021, 2020]] {
        let world = market().after([record(POOR, first, 0)]);
        let mut it = assert_rejects(world, OFFICER, close(POOR, None), IN_USE);
        assert_accepted(&mut it, "province/31", record(POOR, second, 0));
        it.play(close(POOR, None));
    }
}

#[test]
fn an_account_that_traded_pays_its_fees_first() {
    let before = [
        set(Name::TradingFee, "0.25"),
        issue_of(FUND, cea(), 100),
        to_trading(FUND, Quantity(100)),
    ];
    let world = market().after(before).day(
        "2021-12-16",
        &[Trade { seller: FUND, ..trade(1) }],
        DayState::Final,
    );
    let world = world.after([withdraw(FUND, ABC, Fen(430_600 - 1_077)), confirm(ABC, 1)]);
    let mut it = assert_rejects(world, OFFICER, close(FUND, None), IN_USE);
    assert_eq!(it.refused(withdraw(FUND, ABC, Fen(1))).reason, Reason::FeesOwed);
    it.after([fees::charge(FUND, ABC, "2021-12-16"), close(FUND, None)]);
}
