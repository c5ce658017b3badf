//! Under `strict`, allowances that came back by repo do not count as sold in a carry-over.

use registry_ledger::{Command, DayState, Quantity, RepoTerms, Trade, TradeKind};

use super::{basic, both_modes};
use crate::carry_over::{figures, limit};
use crate::compliance::issue;
use crate::holder::deposit;
use crate::real_market::{Plays, market};
use crate::repo;
use crate::world::{BUYER, HOUR_MS, ICBC, SELLER, World, cea, date, to_trading, trade};

/// Firm 1 sells 700,000 t on the exchange and takes `tonnes` back in a repo, on 30 December 2025.
fn sold_and_taken_back(tonnes: i64, return_date: &str) -> World {
    let sale = Trade { kind: TradeKind::Block, quantity: Quantity(700_000), ..trade(1) };
    let terms = RepoTerms {
        seller: BUYER,
        buyer: SELLER,
        seller_bank: ICBC,
        quantity: Quantity(tonnes),
        return_date: date(return_date),
        ..repo::terms()
    };
    let stock = [issue(BUYER, cea(), tonnes), to_trading(BUYER, Quantity(tonnes))];
    let world = basic(market().after(stock)).day("2025-12-30", &[sale], DayState::Final);
    world.after([
        deposit(SELLER, 10_000_000_000),
        repo::propose_for(terms, HOUR_MS),
        repo::accept(1, SELLER),
    ])
}

/// Firm 1's limit under `basic` and `strict`.
fn limits(world: World) -> [i64; 2] {
    let world = world.day("2025-12-31", &[], DayState::Final).on("2026-01-10");
    let world = world.after([Command::ExpireDue]);
    both_modes(world).map(|mut it| limit(&mut it, figures(SELLER, 5_000_000, 700_000)))
}

#[test]
fn a_repo_that_is_open_at_the_cut_off_reduces_the_net_sales() {
    assert_eq!(limits(sold_and_taken_back(700_000, "2026-06-30")), [1_060_000, 10_000]);
    assert_eq!(limits(sold_and_taken_back(699_998, "2026-01-01")), [1_060_000, 10_003]);
}

#[test]
fn a_repo_that_returned_by_the_cut_off_does_not_count() {
    let world = sold_and_taken_back(700_000, "2025-12-31").on("2025-12-31");
    assert_eq!(limits(world.after([Command::ExpireDue])), [1_060_000; 2]);
}

#[test]
fn a_repo_that_failed_counts_as_a_purchase() {
    let world = sold_and_taken_back(700_000, "2025-12-31").on("2025-12-31");
    let all_money = super::available(&world, BUYER);
    let spent = crate::cash::withdraw(BUYER, ICBC, registry_ledger::Fen(all_money));
    assert_eq!(limits(world.after([spent, Command::ExpireDue])), [1_060_000, 10_000]);
}
