//! What an account must deliver or pay for trades that wait stays where it is.

use registry_ledger::{
    Command, DayState, Fen, FreePosition, PledgeOffer, Quantity, Reason, Trade, TradeKind,
};

use crate::default::overdue;
use crate::fixture::*;
use crate::holder::{firms, first_chunk, pay, repo_offer};
use crate::pledge::{add, offer, offered, other_tonnes, substitute};
use crate::repo::accept;

pub(crate) fn take_out(tonnes: i64) -> Command {
    to_registered(SELLER, tonnes)
}

/// Two trades of 100 t and 4,306 yuan wait.
fn waiting() -> World {
    market().day("2021-12-16", &[trade(1), trade(2)], DayState::Open)
}

/// In [`firms`], firm 1 has sold all its trading tonnes but 99, and bought with all its money
/// but 57,446 fen.
fn all_but_a_little() -> World {
    let kind = TradeKind::Block;
    let sold = Trade { kind, quantity: Quantity(GOODS.0 - 199), ..trade_at_noon(1) };
    let bought =
        Trade { buyer: SELLER, seller: POOR, quantity: Quantity(2_309), ..trade_at_noon(2) };
    firms().after([first_chunk(&[sold, bought])])
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::OwedForTrades, "quantity_tco2e", || (waiting(), take_out(GOODS.0 - 199))),
    (Reason::InsufficientHolding, "quantity_tco2e", || (waiting(), take_out(GOODS.0 + 1))),
    (Reason::OwedForTrades, "amount_yuan", || {
        (waiting(), withdraw(BUYER, ICBC, Fen(MONEY.0 - 861_199)))
    }),
    (Reason::OwedForTrades, "amount_yuan", || {
        (waiting(), order(BUYER, withdraw(BUYER, ICBC, MONEY)))
    }),
    (Reason::OwedForTrades, "amount_yuan", || {
        (overdue([deposit(POOR, 5)], &[purchase(1)]), withdraw(POOR, ICBC, Fen(1)))
    }),
    (Reason::OwedForTrades, "amount_yuan", || (all_but_a_little(), accept(1, SELLER))),
];

#[test]
fn all_that_the_trades_do_not_need_may_go() {
    let elsewhere = Command::Deposit { account: BUYER, bank: ABC, amount: Fen(7) };
    let it = Checked::new(waiting()).after([
        take_out(GOODS.0 - 200),
        withdraw(BUYER, ICBC, Fen(MONEY.0 - 861_200)),
        elsewhere,
        withdraw(BUYER, ABC, Fen(7)),
    ]);
    let it = it.until(DayState::Disputed).after([amend(2, None), take_out(100)]);
    let it = it.until(DayState::Final);
    assert_eq!(it.world.ledger.last_day().unwrap().delivered_count, 1);

    overdue([deposit(POOR, 5)], &[purchase(1)]).after([fail(&[1]), withdraw(POOR, ICBC, Fen(5))]);
}

#[test]
fn no_step_of_a_pledge_takes_it() {
    let from_trading = |tonnes| {
        let mut offer =
            PledgeOffer { from: FreePosition::Trading, quantity: Quantity(tonnes), ..offer() };
        offer.terms.principal = Fen(1);
        offered(offer)
    };
    let world = all_but_a_little();
    for command in [from_trading(100), add(3, 100), substitute(3, other_tonnes(990))] {
        assert_eq!(
            world.clone().refused_as(PLEDGOR, command.clone()).reason,
            Reason::OwedForTrades
        );
        let by_another = world.clone().refused_as("firm/2", command);
        assert_eq!(by_another.reason, Reason::NotCounterparty, "it learns nothing of the trades");
    }
    for command in [from_trading(99), add(3, 99), offered(offer())] {
        world.clone().apply_as(PLEDGOR, command).outcome.unwrap();
    }
}

#[test]
fn a_pledgor_does_not_pay_its_bank_with_what_it_owes_a_seller() {
    let mut it = Checked::new(all_but_a_little());
    assert_eq!(it.outcome(PLEDGOR, pay(2, 4, 57_447)).unwrap_err().reason, Reason::OwedForTrades);
    it.outcome(PLEDGOR, pay(2, 4, 57_446)).unwrap();
}

#[test]
fn the_buyer_of_a_repo_is_not_told_what_its_seller_has_sold() {
    let mut world = all_but_a_little().after([repo_offer(SELLER, BUYER)]);
    let refused = world.refused_as("firm/2", accept(2, BUYER));
    assert_eq!(refused.reason, Reason::OwedForTrades);
    assert!(!refused.to_string().contains(&(GOODS.0 - 199).to_string()), "{refused}");
}
