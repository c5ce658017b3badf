//! Payment instructions follow the postings, and a bank's balance includes only the interbank
//! amounts that are instructed.

use registry_ledger::{Command, ControlPayments, DayState, Fen, FreezeTarget, RepoTerms};

use super::banks::difference;
use super::cover::short_buyer;
use super::repos::instructed;
use crate::cash::{allocate, confirm, cover, repay, suspense};
use crate::default::{money, overdue};
use crate::fixture::*;
use crate::{pledge, repo};

/// Firm 2 at bank 102 pays 4,000 yuan to firm 1 at bank 103.
pub(crate) fn open_repo() -> [Command; 2] {
    [repo::propose_for(repo::terms(), HOUR_MS), repo::accept(1, BUYER)]
}

/// Returns the fen that bank 103, which has no deposits, had to hold at the end of a day.
pub(crate) fn received(it: &mut Checked, day: &str) -> i64 {
    -difference(it, ABC, day, 0)
}

#[test]
fn the_reserve_pays_on_the_day_of_the_trade_and_is_repaid_on_the_next_day() {
    let it = Checked::new(short_buyer(600)).after([
        cover(1),
        deposit(POOR, 50),
        repay(POOR, ICBC, Fen(50)),
    ]);
    let it = it.until(DayState::Final).day("2021-12-17", &[], DayState::Final);
    let lines = ["2021-12-16", "2021-12-17"].map(|day| instructed(&it, day, ICBC));

    assert_eq!(lines, [[(0, -430_000), (3, -600)], [(0, 50), (3, -50)]]);
}

#[test]
fn the_pledgee_receives_its_share_of_a_forced_sale() {
    let it = Checked::new(pledge::enforcing())
        .after([pledge::sell(pledge::sale(1, 488))])
        .until(DayState::Final);

    assert_eq!(instructed(&it, "2022-10-12", ICBC), [(0, 2_100_000), (1, 1_328), (2, -2_101_328)]);
    let all = it.world.ledger.payment_instructions(date("2022-10-12"), ICBC).unwrap();
    let controls = ControlPayments { reserve: Fen(0), proceeds: Fen(pledge::CLAIM) };
    assert_eq!((all.controls, all.interbank), (controls, Fen(0)));
}

#[test]
fn bookings_with_their_own_procedure_and_moves_within_an_account_have_no_line() {
    let it = Checked::new(market()).after(money(9, 9)).after([
        suspense(ICBC, Fen(9)),
        allocate(ICBC, POOR, Fen(9)),
        withdraw(BUYER, ICBC, Fen(9)),
        confirm(ICBC, 1),
        impose(FreezeTarget::Money { account: BUYER, bank: ICBC, amount: Fen(9) }),
    ]);
    assert_eq!(instructed(&it.day("2021-12-16", &[], DayState::Final), "2021-12-16", ICBC), []);
}

#[test]
fn a_line_remains_when_its_payments_cancel_out() {
    let back = RepoTerms {
        seller: BUYER,
        seller_bank: ICBC,
        buyer: SELLER,
        buyer_bank: ABC,
        ..repo::terms()
    };
    let it = Checked::new(market()).after(open_repo());
    let it = it.after([repo::propose_for(back, HOUR_MS), repo::accept(2, SELLER)]);
    assert_eq!(
        instructed(&it.day("2021-12-16", &[], DayState::Final), "2021-12-16", ICBC),
        [(2, 0)]
    );
}

#[test]
fn a_repo_after_the_delivery_counts_for_the_banks_with_the_next_delivery() {
    let mut it =
        Checked::new(market()).day("2021-12-16", &[trade(1)], DayState::Final).after(open_repo());
    let evening = received(&mut it, "2021-12-16");
    let mut it = it.day("2021-12-17", &[], DayState::Delivered);
    let balances = [evening, received(&mut it, "2021-12-16"), received(&mut it, "2021-12-17")];
    assert_eq!(balances, [TRADE_FEN, TRADE_FEN, 830_600]);
}

#[test]
fn trades_count_for_the_banks_only_with_the_last_step_of_the_delivery() {
    let it = Checked::new(World::open()).streamed(&[trade(1), trade(2)]).after([settle(trade(3))]);
    let mut it = it.until(DayState::Confirmed).after([deliver(1, 1)]);
    assert_eq!(received(&mut it, "2021-12-16"), 0);
    assert_eq!(it.world.ledger.uninstructed_interbank(ICBC), Fen(-2 * TRADE_FEN));
    assert_eq!(received(&mut it.after([deliver(2, 2)]), "2021-12-16"), 3 * TRADE_FEN);
}

#[test]
fn a_held_trade_counts_when_it_settles_without_instructing_other_payments() {
    for settlement in
        [vec![cover(1)], vec![fail(&[1])], vec![deposit(POOR, TRADE_FEN), retry(&[1])]]
    {
        let it = Checked::new(overdue(money(TRADE_FEN, 1), &[purchase(1)]))
            .after(open_repo())
            .on("2021-12-17");
        let mut it = it.after(settlement).after([deliver(1, 1)]);
        assert_eq!(["2021-12-16", "2021-12-17"].map(|day| received(&mut it, day)), [0, TRADE_FEN]);
    }
    let mut failed = Checked::new(overdue([], &[purchase(1)])).after([fail(&[1])]);
    assert_eq!(received(&mut failed, "2021-12-16"), 0);
}

#[test]
fn the_records_97_to_99_are_golden() {
    let world = &mut short_buyer(TRADE_FEN - 20).after([cover(1)]);
    assert_record(world, "61 00000001 0066 00000003", "28");
    assert_record(world, "62 00000001 0066", "27 00");
    assert_record(world, "63 0066", &signed(-TRADE_FEN));
}
