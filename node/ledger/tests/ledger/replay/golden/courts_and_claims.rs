//! Bytes of the events 180 to 191, the records 66 to 74 and the freeze target 4, field by field.

use registry_ledger::{Command, DayState, Fen};

use super::controls::small;
use crate::compliance::{decline, record};
use crate::controls::court_queue::{defendant, queue, tonnes};
use crate::controls::freeze_expiry::{renew, until};
use crate::controls::frozen_money::{money, pay};
use crate::controls::locked_proceeds::{short_seller, take_proceeds};
use crate::controls::pending_recalls::set_pending;
use crate::controls::trade_reversals::{objected, reversal};
use crate::controls::{delays, document, documents, next_event};
use crate::default::{self, give_back, overdue};
use crate::fixture::*;
use crate::freeze::lift;
use crate::holder::{ask_help, give_help};
use crate::replay::*;

fn day(digits: u32) -> String {
    format!("{digits:08x}")
}

/// Firm 3's two postings that move money from available to pending out at a bank.
fn reserved(bank: &str, fen: i64) -> String {
    format!("02 03 03 {bank} 01 {} 03 03 {bank} 02 {}", signed(-fen), signed(fen))
}

/// Firm 3's two postings that move money from pending out to available at a bank.
fn released(bank: &str, fen: i64) -> String {
    format!("02 03 03 {bank} 02 {} 03 03 {bank} 01 {}", signed(-fen), signed(fen))
}

#[test]
fn frozen_money_its_last_day_and_its_queue_are_golden() {
    let _rules = pin_rules(1);
    let (mut world, ruling) = (at_least(13, defendant()), text(&document()));
    let (target, order) = (format!("04 03 66 {}", signed(1_000)), text("court") + &text("order"));
    let frozen = format!("39 01 {target} 03 {order} 00 {}", reserved("66", 1_000));
    let last_day = format!("b4 01 03 {DAY_HEX} 00 00");
    assert_events(&mut world, until(money(1_000), "2021-12-16"), &[&frozen, &last_day]);
    assert_record(&mut world, &format!("42 {FIRST_HEX}"), DAY_HEX);
    assert_record(&mut world, &format!("43 {FIRST_HEX}"), &signed(1_000));

    let frozen = format!("39 02 04 03 66 28 03 {order} 00 00");
    assert_events(&mut world, queue(money(20)), &[&frozen, "b5 02 03 00 28 00"]);
    assert_record(&mut world, "44 0000000000000002", "28");

    let renewed = format!("b4 01 03 {} {ruling} 00", day(20_211_217));
    assert_events(&mut world, renew(1, "2021-12-17"), &[&renewed]);
    let (payee, hash) = (text("creditor"), hex(&[4; 32]));
    let paid = format!("b8 01 03 {payee} {ruling} {hash} 02 03 03 66 02 0d 04 66 06 0e");
    assert_events(&mut world, pay(1, 7), &[&paid]);

    let expired = format!("b7 01 03 00 {}", released("66", 993));
    let advanced = format!("b6 02 03 {}", reserved("66", 20));
    let mut world = world.on("2021-12-18");
    assert_events(&mut world, Command::ExpireDue, &[&expired, &advanced]);
    world.ok(lift(2));
    assert!((66..=68).all(|kind| !has_record(&world, kind)));
}

#[test]
fn a_queue_for_allowances_and_a_held_withdrawal_are_golden() {
    let _rules = pin_rules(1);
    let mut world =
        at_least(13, defendant()).after([impose(tonnes(1_000)), withdraw(POOR, ICBC, Fen(1))]);
    assert_events(&mut world, queue(tonnes(20)), &["", "b5 02 03 28 00 00"]);
    assert_events(&mut world, freeze(POOR), &["", "b9 01 03 66 00"]);
    assert_events(&mut world, lift(3), &["", "ba 01 03 66 00"]);
}

#[test]
fn a_reversed_trade_is_golden() {
    let _rules = pin_rules(1);
    let (mut world, ruling) = (at_least(13, objected()), text(&document()));
    let (event, more, less) = (small(next_event(&world)), signed(TRADE_FEN), signed(-TRADE_FEN));
    let allowances = format!("01 02 {CEA_HEX} 03 c701 01 01 {CEA_HEX} 02 c801");
    let money = format!("03 01 67 01 {less} 03 02 66 01 {more} 04 67 02 {more} 04 66 02 {less}");
    assert_events(
        &mut world,
        reversal(),
        &[&format!("bb {DAY_HEX} 01 {ruling} 06 {allowances} {money}")],
    );
    assert_record(
        &mut world,
        &format!("45 {DAY_HEX} {FIRST_HEX}"),
        &format!("{event} 02 01 {CEA_HEX} c801 {more}"),
    );
}

#[test]
fn locked_proceeds_are_golden() {
    let _rules = pin_rules(1);
    let (mut world, repay_by) = (strict(at_least(13, short_seller(0))), day(20_211_221));
    let locked =
        format!("bc {DAY_HEX} 01 03 67 {CEA_HEX} {repay_by} {}", reserved("67", TRADE_FEN));
    assert_events(&mut world, fail(&[1]), &["", "", &locked]);
    let (more, less) = (signed(TRADE_FEN), signed(-TRADE_FEN));
    assert_record(
        &mut world,
        &format!("46 00000003 {CEA_HEX} 0067"),
        &format!("{repay_by} {more}"),
    );

    let ruling = text(&document());
    let taken = format!("be 03 67 {CEA_HEX} 00 {ruling} 02 03 03 67 02 {less} 04 67 04 {more}");
    assert_events(&mut world.clone().on("2021-12-22"), take_proceeds(ABC), &[&taken]);

    world.ok(issue_of(POOR, cea(), 100));
    let unlocked = format!("bd 03 67 {CEA_HEX} {}", released("67", TRADE_FEN));
    assert_events(&mut world, give_back(POOR, 100), &["", &unlocked]);
    assert!(!has_record(&world, 70));
}

#[test]
fn a_pending_recall_is_golden() {
    let _rules = pin_rules(1);
    let mut world = at_least(13, market());
    let set = format!("bf 03 {CEA_HEX} 28 {} 00", text(&document()));
    assert_events(&mut world, set_pending(POOR, 20), &[&set]);
    assert_record(&mut world, &format!("47 00000003 {CEA_HEX}"), "28");
}

#[test]
fn older_commands_write_the_records_of_delays_and_issuances_only_under_version_13() {
    let _rules = pin_rules(1);
    let delivered = |world: World| world.on("2022-01-04").until(DayState::Delivered);
    assert!(!has_record(&delivered(at_least(12, delays::undelivered(100))), 72));
    let mut world = delivered(at_least(13, delays::undelivered(100)));
    assert_record(&mut world, &format!("48 {}", day(20_211_231)), &day(20_220_104));

    let declined = |world: World| world.after([give_help(BUYER, 1), decline(hubei(), 1)]);
    assert!(!has_record(&declined(at_least(12, delays::asked_for_help())), 73));
    let mut world = declined(at_least(13, delays::asked_for_help()));
    let event = small(next_event(&world) - 1);
    assert_record(&mut world, &format!("49 {FIRST_HEX}"), &event);

    let repeated =
        |world: World| world.after([5, 6].map(|t| documents::issue(POOR, t, "Notice 7")));
    assert!(!has_record(&repeated(at_least(12, market())), 74));
    let mut world = repeated(at_least(13, market()));
    let second = next_event(&world) - 1;
    assert_record(&mut world, &format!("4a {second:016x}"), &small(second - 1));
}

#[test]
fn a_ledger_with_every_new_record_loads_to_the_same_state() {
    let _rules = pin_rules(16);
    let before = [record(SELLER, 2020, 100), issue_of(BUYER, cea(), 100), ask_help(SELLER, BUYER)];
    let world = overdue(default::tonnes(0, 100).into_iter().chain(before), &[trade(1), sale(2)]);
    let repeated = [5, 6].map(|tonnes| documents::issue(SELLER, tonnes, "Notice 7"));
    let world =
        at_least(13, world).after(repeated).after([give_help(BUYER, 1), decline(hubei(), 1)]);
    let mut world = strict(world).after([fail(&[2])]).until(DayState::Final).after([
        object(BUYER),
        resolve(BUYER),
        reversal(),
    ]);
    ok_as(&mut world, "bank/102", payment("P1", deposit(POOR, 50)));
    let world =
        world.after([until(money(50), "2021-12-20"), queue(money(20)), set_pending(POOR, 9)]);
    let mut world =
        world.day("2021-12-17", &[], DayState::Closed).on("2021-12-18").until(DayState::Final);
    assert_eq!((66..=74).find(|kind| !has_record(&world, *kind)), None);

    let loaded = restarted(&mut world);
    assert_eq!(loaded.ledger.records(), world.ledger.records());
    assert_eq!(loaded.ledger.next_due(), world.ledger.next_due());
    Checked::new(world)
        .on("2021-12-22")
        .after([Command::ExpireDue, take_proceeds(ABC)])
        .check_history();
}
