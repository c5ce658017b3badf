//! Bytes of the events 170 to 179 and the records 56 to 65, field by field.

use registry_ledger::{Command, DayState, Fen, Sector};
use sha2::{Digest as _, Sha256};

use crate::cash::{repay, report};
use crate::compliance::correct;
use crate::controls::cover::{short_buyer, take_security};
use crate::controls::{
    days, document, documents, excess, next_event, persons, pledges, punctuality, reverse_deposit,
    sectors,
};
use crate::fixture::*;
use crate::replay::*;
use crate::{pledge, repo};

/// A number below 128, which takes one byte.
pub(super) fn small(number: u64) -> String {
    assert!(number < 128);
    format!("{number:02x}")
}

fn with_old_commands(world: World) -> World {
    let offer = repo::propose_for(repo::terms(), HOUR_MS);
    let issuance = documents::issue(POOR, 5, "Notice 7");
    world.after([deposit(POOR, 7), report(ICBC, MONEY), offer, repo::accept(1, BUYER), issuance])
}

#[test]
fn older_commands_write_the_new_records_only_under_version_12() {
    let _rules = pin_rules(1);
    let old = with_old_commands(built_under(11, market));
    assert!((56..=65).all(|kind| !has_record(&old, kind)));

    let mut world = with_old_commands(at_least(12, market()));
    // 16 December 2021 is day 18,977 since 1970.
    assert_record(&mut world, "38 00004a21", &format!("02 66 {} 67 00", signed(MONEY.0)));
    assert_record(&mut world, "39 0066", &text(OFFICER));
    assert_record(&mut world, "3a 00000001 00000000", &format!("02 66 01 67 {}", signed(400_000)));
    let key = Sha256::digest(b"\0\0\0\x03CEA-2020NOTICE7");
    let event = small(next_event(&world) - 1);
    assert_record(&mut world, &format!("3f {}", hex(&key)), &event);
}

#[test]
fn corrections_are_golden() {
    let _rules = pin_rules(1);
    let (mut world, ruling) = (at_least(12, market()), text(&document()));
    let event = next_event(&world);
    world.ok(deposit(POOR, 7));
    let reversed = format!("aa {} {ruling} 02 03 03 66 01 0d 04 66 01 0e", small(event));
    assert_events(&mut world, reverse_deposit(event, POOR, 7), &[&reversed]);
    assert_record(&mut world, &format!("3e {event:016x}"), &small(event + 1));

    let mut world = at_least(12, punctuality::surrendered()).after([correct(1, 990)]);
    let returned = format!("ab 01 01 {ruling} 02 01 01 {CEA_HEX} 01 14 02 {CEA_HEX} 0a 13");
    assert_events(&mut world, excess::return_excess(1, 10), &[&returned]);

    let mut world = days::held();
    let deadline = world.now.0 + HOUR_MS;
    let shortened = format!("af {DAY_HEX} {} 02 02 03 {ruling} 00", signed(deadline));
    assert_events(&mut world, days::shorten_to(deadline), &[&shortened]);
}

#[test]
fn a_security_is_golden() {
    let _rules = pin_rules(1);
    let (mut world, repay_by) = (strict(short_buyer(0)), format!("{:08x}", 20_211_221));
    let secured = format!(
        "ac {DAY_HEX} 01 03 66 {repay_by} 02 01 03 {CEA_HEX} 03 c701 01 03 {CEA_HEX} 04 c801"
    );
    assert_events(&mut world, fail(&[1]), &["", "", &secured]);
    assert_record(&mut world, "3b 00000003 0066", &format!("{repay_by} 01 {CEA_HEX} c801"));

    let ruling = text(&document());
    let taken = format!("ae 03 66 00 {ruling} 02 01 03 {CEA_HEX} 04 c701 01 05 {CEA_HEX} 01 c801");
    assert_events(&mut world.clone().on("2021-12-22"), take_security(), &[&taken]);

    ok_as(&mut world, "bank/102", payment("P1", deposit(POOR, TRADE_FEN)));
    let released = format!("ad 03 66 02 01 03 {CEA_HEX} 04 c701 01 03 {CEA_HEX} 03 c801");
    assert_events(&mut world, repay(POOR, ICBC, Fen(TRADE_FEN)), &["", &released]);
    assert!(!has_record(&world, 59));
}

#[test]
fn a_maximum_secured_amount_and_a_margin_price_are_golden() {
    let _rules = pin_rules(1);
    let (mut world, ceiling) = (strict(pledge::active()), signed(5_000_000));
    let entered = format!("b0 01 01 66 {ceiling} {} 00", text(&document()));
    assert_events(&mut world, pledges::set_ceiling(5_000_000), &[&entered]);
    assert_record(&mut world, &format!("3c {FIRST_HEX}"), &ceiling);

    let (friday, price) = (date("2021-12-17"), signed(3_900));
    let world = world.day("2021-12-17", &[pledges::cheap(1, 1_000)], DayState::Delivered);
    let (mut world, day) =
        (world.after([Command::IssueStatements(friday)]), format!("{:08x}", 20_211_217));
    let prices = format!("b1 {day} 01 {CEA_HEX} {price} 00");
    assert_events(&mut world, Command::FinalizeDay(friday), &["", &prices]);
    assert_record(&mut world, &format!("3d {CEA_HEX}"), &format!("{day} {price}"));
}

#[test]
fn sectors_and_persons_are_golden() {
    let _rules = pin_rules(1);
    let (mut world, ruling) = (at_least(12, market()), text(&document()));
    let command = sectors::set_sectors(SELLER, &[Sector::Cement, Sector::Power]);
    assert_events(&mut world, command, &[&format!("b2 01 02 01 03 {ruling} 00")]);
    assert_record(&mut world, "40 00000001", "02 01 03");

    let (identity, person) = (text("firm/1-a"), text("Li"));
    let registered = format!("b3 {person} 01 {identity} {ruling} 00");
    assert_events(&mut world, persons::register("Li", &["firm/1-a"]), &[&registered]);
    let key = format!("41 {}", hex(&Sha256::digest("firm/1-a")));
    assert_record(&mut world, &key, &format!("{identity} {person}"));
}
