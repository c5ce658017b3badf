//! Short top-up windows, pending recalls, successions, quotas and the delivered price.

use registry_ledger::{
    Command, DayState, Price, Quantity, Reason, Trade, TradeKind, TransferCause,
};

use super::{assert_accepted, assert_rejects, proposed, set_pending_recall};
use crate::compliance::recall;
use crate::controls::delivered_price::assert_band_around;
use crate::fixture::*;
use crate::holder::transfer;
use crate::inclusive::{self, NAME, quota};
use crate::{carry_over, pre_trade};

#[test]
fn a_window_of_less_than_thirty_minutes_needs_two_officers() {
    let open = |topup_window_ms| Command::OpenDay { date: today(), topup_window_ms };
    for permitted in [open(HOUR_MS / 2), order_of_officers(open(1))] {
        let mut it = assert_rejects(market(), OFFICER, open(HOUR_MS / 2 - 1), SECOND_OFFICER);
        assert_accepted(&mut it, OFFICER, permitted);
    }
}

#[test]
fn a_firm_cannot_sell_the_allowances_of_a_pending_recall() {
    let all = Trade { kind: TradeKind::Block, quantity: GOODS, ..trade(1) };

    let it = Checked::new(market()).after([set_pending_recall(SELLER, 400_000)]);
    let mut it = it.day("2021-12-16", &[all], DayState::Delivered);
    assert_accepted(&mut it, OFFICER, recall(SELLER, cea(), 400_000));
}

#[test]
fn a_pending_recall_leaves_the_greater_of_the_reservation_and_the_undelivered_sales() {
    // Firm 2 has 10 t registered, 90 t tradable and 100 t pending, and has sold 30 t.
    let stock = [issue_of(BUYER, cea(), 100), to_trading(BUYER, Quantity(90))];
    let sold = Trade { seller: BUYER, buyer: POOR, quantity: Quantity(30), ..trade(1) };
    let world =
        market().after(stock).day("2021-12-16", &[sold], DayState::Open).after([settle(trade(2))]);
    let cases = [
        (20, 10, ""),
        (20, 70, "2 Trading -60, 2 Registered 60"),
        (20, 71, "2 Trading -60, 2 Registered 60, 2 PendingIn -1, 2 Registered 1"),
        (50, 71, "2 Trading -40, 2 Registered 40, 2 PendingIn -21, 2 Registered 21"),
        (90, 999, "2 PendingIn -100, 2 Registered 100"),
    ];
    for (reserved, to_recall, expected) in cases {
        let reservation = pre_trade::reserve(BUYER, pre_trade::tonnes(reserved));
        let mut it = Checked::new(world.clone().after([reservation]));
        assert_eq!(postings_text(&it.recorded(set_pending_recall(BUYER, to_recall))[0]), expected);
        it.check_history();
    }
}

#[test]
fn the_next_opening_keeps_later_purchases_off_the_market_for_a_pending_recall() {
    // Firms 2 and 3 buy 100 t each. Firm 1's pending recall is covered from the start.
    let recalls =
        [(POOR, 30), (BUYER, 150), (SELLER, 5)].map(|(of, tonnes)| set_pending_recall(of, tonnes));
    let it = Checked::new(market()).after([deposit(POOR, TRADE_FEN)]);
    let it = it.after(recalls).day("2021-12-16", &[trade(1), purchase(2)], DayState::Final);
    let mut it = it.on("2021-12-17");
    let events = it.recorded(open_day(date("2021-12-17")));
    it.check_history();
    assert_eq!(kinds(&events), [9, 237, 237]);
    assert_eq!(postings_text(&events[1]), "2 Trading -100, 2 Registered 100");
    assert_eq!(postings_text(&events[2]), "3 Trading -30, 3 Registered 30");
    let golden = format!("ed 03 02 01 03 {CEA_HEX} 02 3b 01 03 {CEA_HEX} 01 3c");
    assert_event_bytes(&events[2].to_bytes(), OFFICER, &golden);
}

#[test]
fn an_uncovered_recall_blocks_each_step_of_a_carry_over() {
    let world = carry_over::applied();
    let held = holding(&world, SELLER, cea());
    let owed = held.registered.0 + held.trading.0 + 1;
    let world = world.after([set_pending_recall(SELLER, owed)]);
    let steps = [
        (carry_over::apply(SELLER, 1), "account_id"),
        (carry_over::process(&[1]), "application_ids[0]"),
    ];
    for (step, field) in steps {
        let it =
            assert_rejects(world.clone(), OFFICER, step.clone(), (Reason::RecallPending, field));
        it.after([set_pending_recall(SELLER, 1), step]);
    }
}

#[test]
fn the_province_decides_on_a_succession_that_leaves_it() {
    let world = market().after([issue_of(SELLER, cea(), 20)]);
    let succession =
        |to, province| transfer(TransferCause::Succession, [SELLER, to], province, None);
    // Firm 3 belongs to Shanghai, and the institution has no province.
    for successor in [POOR, FUND] {
        let mut it = assert_rejects(
            world.clone(),
            OFFICER,
            succession(successor, None),
            (Reason::WrongDeciders, "province"),
        );
        let approval = proposed(&mut it, "province/42", succession(successor, Some(hubei())));
        assert_accepted(&mut it, CHECKER, approval);
        it.play(succession(BUYER, None));
    }
}

#[test]
fn a_platform_has_one_account_for_each_whole_kilogram_of_its_quota() {
    let world = market().after([quota(NAME, 2_999), inclusive::open(NAME, &[1])]);
    let two_more = inclusive::open(NAME, &[2, 3]);
    assert_rejects(world, OFFICER, two_more.clone(), (Reason::QuotaExceeded, "owner_ids"))
        .after([quota(NAME, 1), two_more]);
}

#[test]
fn the_delivered_price_changes_only_with_the_margin_volume() {
    for (tonnes, expected) in [(999, 4_306), (1_000, 4_700)] {
        let trades =
            [sale(1), Trade { quantity: Quantity(tonnes), price: Price(4_700), ..trade(2) }];
        let it = Checked::new(market()).day("2021-12-16", &trades, DayState::Delivered);
        assert_band_around(&it.with_first_trade_failed(), expected);
    }
}
