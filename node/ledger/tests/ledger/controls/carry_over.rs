//! What counts as sold and as held in a carry-over. Allowances that came back by
//! repo do not count as sold.

use registry_ledger::{Command, DayState, Quantity, RepoTerms, Trade, TradeKind, history};

use crate::carry_over::{figures, later_vintage, limit};
use crate::fixture::*;
use crate::repo;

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
    let stock = [issue_of(BUYER, cea(), tonnes), to_trading(BUYER, Quantity(tonnes))];
    let world = market().after(stock).day("2025-12-30", &[sale], DayState::Final);
    world.after([
        deposit(SELLER, 10_000_000_000),
        repo::propose_for(terms, HOUR_MS),
        repo::accept(1, SELLER),
    ])
}

/// Firm 1's limit.
fn final_limit(world: World) -> i64 {
    let world = world.day("2025-12-31", &[], DayState::Final).on("2026-01-10");
    let world = world.after([Command::ExpireDue]);
    limit(&mut Checked::new(world), figures(SELLER, 5_000_000, 700_000))
}

#[test]
fn a_repo_that_is_open_at_the_cut_off_reduces_the_net_sales() {
    assert_eq!(final_limit(sold_and_taken_back(700_000, "2026-06-30")), 10_000);
    assert_eq!(final_limit(sold_and_taken_back(699_998, "2026-01-01")), 10_003);
}

#[test]
fn a_repo_that_returned_by_the_cut_off_does_not_count() {
    let world = sold_and_taken_back(700_000, "2025-12-31").on("2025-12-31");
    assert_eq!(final_limit(world.after([Command::ExpireDue])), 1_060_000);
}

#[test]
fn a_repo_that_failed_counts_as_a_purchase() {
    let world = sold_and_taken_back(700_000, "2025-12-31").on("2025-12-31");
    let all_money = available(&world, BUYER);
    let spent = withdraw(BUYER, ICBC, registry_ledger::Fen(all_money));
    assert_eq!(final_limit(world.after([spent, Command::ExpireDue])), 10_000);
}

/// What the firms 1 to 3 held at the cut-off on 31 December 2025.
fn held(it: &Checked) -> [i64; 3] {
    let (to, cut_off) = (later_vintage(), date("2025-12-31"));
    [SELLER, BUYER, POOR]
        .map(|of| history::held_for_carry_over(it, it.end(), of, to, cut_off).unwrap().0)
}

#[test]
fn a_trade_of_the_cut_off_day_is_held_by_its_buyer_whenever_it_is_delivered() {
    for delivered_on in ["2025-12-31", "2026-01-01"] {
        let it = Checked::new(market()).day("2025-12-31", &[trade(1)], DayState::Closed);
        let it = it.on(delivered_on).until(DayState::Final).on("2026-01-02");
        assert_eq!(held(&it), [GOODS.0 - 100, 100, 0], "{delivered_on}");
        let it = it.day("2026-01-05", &[trade(1)], DayState::Final).day(
            "2026-01-06",
            &[],
            DayState::Final,
        );
        assert_eq!(held(&it), [GOODS.0 - 100, 100, 0], "{delivered_on}");
    }
}

#[test]
fn a_held_trade_of_the_cut_off_day_counts_only_if_it_settles() {
    let trades = [1, 2].map(|number| Trade { seller: POOR, ..trade(number) });
    let it = Checked::new(market()).after([issue_of(POOR, cea(), 130)]);
    let it = it.day("2025-12-31", &trades, DayState::Delivered).on("2026-01-01");
    let numbers = trades.map(|it| it.number).to_vec();
    let it =
        it.after([Command::FailHeld { date: date("2025-12-31"), numbers }]).until(DayState::Final);
    assert_eq!(held(&it), [GOODS.0, 100, 30]);
}
