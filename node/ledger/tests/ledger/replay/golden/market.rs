//! Bytes of the events, records and outcomes of version 9, field by field; the events as
//! `docs/formats.md` has them.

use registry_ledger::{CarryOverFigures, DayState, OffsetItem, ParameterName as Name, Sector};

use crate::auctions::{announce, bid, notice, of_hubei};
use crate::compliance::{approve, decline};
use crate::consents::consent;
use crate::default::{give_back, money, overdue, tonnes};
use crate::fixture::*;
use crate::prices::previous_close;
use crate::publication::{earlier, volume};
use crate::{carry_over, fees, locks, offsets};

const CEA25: &str = "4345412d32303235";
const CCER: &str = "4343455200000000";

/// Compares the stored outcome of the last command, after its kind 80, with golden bytes.
fn assert_outcome(world: &World, golden: &str) {
    assert_eq!(stored_outcomes(world).pop().unwrap(), format!("50{golden}").replace(' ', ""));
}

#[test]
fn offsets_are_golden() {
    let _rules = pin_rules(1);
    let mut world = offsets::bridged();
    let now = signed(world.now.0);
    let [reference, project, name, kind, done] =
        ["F-1", "P-7", "sea wind", "wind", "done"].map(text);
    let [own, owner] = [1, 6].map(|number| text(&credit_code(number)));
    // Registered on 20240122, 100 t.
    let of = |account| {
        format!("{reference} {account} {own} {project} {name} {kind} {owner} 0134d6fa c801")
    };
    let item = of("01");

    let mut unbound = world.clone();
    let wrong = offsets::receive(OffsetItem { account: BUYER, ..offsets::item() });
    let received = format!("6a 01 {} 01 01 00", of("02"));
    assert_events(&mut unbound, wrong, &[&received, "6c 01 01 00 01 02 c801 00 00 00"]);
    let refused = offsets::answer(1, true, "done");
    assert_events(&mut unbound, refused, &[&format!("6d 01 00 01 {done} 00")]);
    assert_outcome(
        &unbound,
        &format!("02 01 01 {reference} 01 02 c801 00 03 {done} {now} 01 {now}"),
    );

    assert_events(&mut world, offsets::receive(offsets::item()), &[&format!("6a 01 {item} 00 00")]);
    assert_outcome(&world, &format!("01 01 {item} 00 c801 00 00 {now}"));
    let apply = offsets::offset_for(SELLER, 2025, 40);
    assert_events(&mut world, apply, &["6b 01 01 01 2a e90f 50 00"]);
    let declined = format!("6c 01 01 01 01 01 02 50 01 01 {} 00", text("wrong year"));
    assert_events(&mut world.clone(), decline(hubei(), 1), &[&declined]);
    assert_events(&mut world, approve(hubei(), 1), &["6c 01 01 01 01 01 01 50 01 01 00 00"]);
    let surrender = format!("01 01 2a e90f {CCER} 50 00 03 01 05 {now} 00 00");
    assert_record(&mut world, &format!("21 {FIRST_HEX}"), &surrender);
    let instruction = format!("01 01 {reference} 01 01 50 01 01");
    assert_record(&mut world, &format!("2a {FIRST_HEX}"), &format!("{instruction} 01 00 {now} 00"));

    let answer = offsets::answer(1, false, "done");
    assert_events(&mut world, answer, &[&format!("6d 01 01 01 00 {done} 00")]);
    assert_outcome(&world, &format!("02 {instruction} 02 {done} {now} 01 {now}"));
    assert_record(&mut world, &format!("29 {FIRST_HEX}"), &format!("01 {item} 00 78 50 01 {now}"));
}

#[test]
fn auctions_a_previous_close_and_earlier_totals_are_golden() {
    let _rules = pin_rules(1);
    let mut world = market();
    let (reference, hours) = (text("A-1"), text("10:00-11:00"));
    // 250 t at 60.00 to 70.00.
    let of = |applicant| {
        format!("{reference} {DAY_HEX} {CEA_HEX} 01 {applicant} f403 e05d 01 b06d {hours}")
    };
    assert_events(&mut world, announce(notice()), &[&format!("4e 01 {} 00", of("01"))]);
    assert_outcome(&world, &format!("06 01 {}", of("01")));
    let moved = format!("4e 02 {} 02 01 04 {CEA_HEX} 01 f303 01 04 {CEA_HEX} 02 f403", of("04"));
    assert_events(&mut world, of_hubei(|_| ()), &[&moved]);
    assert_record(&mut world, &format!("2b {DAY_HEX} 00000002"), &of("04"));

    let totals = format!("{CEA_HEX} 0134660f 00 00 0e 8c01 00 00 {}", text("report"));
    let command = earlier("CEA-2020", "2021-12-15", volume(7, 70));
    assert_events(&mut world, command, &[&format!("50 {totals} 00")]);
    assert_outcome(&world, &format!("07 {totals}"));
    assert_record(&mut world, &format!("1d {CEA_HEX}"), &totals);

    world.ok(open_day(today()));
    let set = format!("4f {DAY_HEX} {CEA_HEX} e05d {} 00", text("notice 9"));
    assert_events(&mut world, previous_close("2021-12-16", 6_000), &[&set]);
}

#[test]
fn a_price_line_is_golden_and_as_before_without_what_is_new() {
    let _rules = pin_rules(1);
    let key = format!("0b {DAY_HEX} {CEA_HEX}");
    let (price, none) = ("00000000000010d2", "0000000000000000");
    let empty = format!("{price} 00 {none} {none} {none} {none}");
    let mut old = at_least(8, with_provinces()).after([open_day(today())]);
    assert_record(&mut old, &key, &format!("{empty} 00"));
    let auction = [announce(notice()), settle(bid(1))];
    let mut opened_before = at_least(9, old).after(auction.clone());
    let sums = format!("c801 {}", signed(600_000));
    assert_record(&mut opened_before, &key, &format!("{empty} 02 {sums} 00"));

    let mut new = market().after([open_day(today())]);
    assert_record(&mut new, &key, &format!("{empty} 02 00 00 01 feffffffffffffffff01"));
    let mut new = new.after(auction).streamed(&[trade(2)]).until(DayState::Closed);
    let listed = format!("01 {price} {price} {price} 0000000000000064 0000000000069208");
    let at = signed(trade(2).traded_at.0);
    assert_record(&mut new, &key, &format!("{price} {listed} {none} {none} 03 {sums} 01 {at}"));
    assert_eq!(registry_ledger::formats::trade_bytes(&bid(1))[8], 3);
}

#[test]
fn a_default_is_golden() {
    let _rules = pin_rules(1);
    let mut world = overdue(tonnes(30, 80), &[sale(1)]);
    let own = format!("01 03 {CEA_HEX} 01 3b 01 03 {CEA_HEX} 02 3c");
    let lent = format!("01 05 {CEA_HEX} 01 8b01 01 03 {CEA_HEX} 02 8c01");
    assert_events(
        &mut world,
        fail(&[1]),
        &[&format!("4a {DAY_HEX} 01 03 {CEA_HEX} 8c01 04 {own} {lent}")],
    );
    assert_record(&mut world, &format!("30 00000003 {CEA_HEX}"), "8c01");
    world.ok(issue_of(POOR, cea(), 70));
    let back = format!("4b 03 {CEA_HEX} 78 02 01 03 {CEA_HEX} 01 13 01 05 {CEA_HEX} 01 14");
    assert_events(&mut world, give_back(POOR, 10), &[&back]);
    assert_outcome(&world, "0a 78");
    assert!(!has_record(&world.after([give_back(POOR, 60)]), 48));

    let mut world = overdue(money(430_591, 9), &[purchase(1)]);
    let topped_up = format!("49 {DAY_HEX} 01 02 04 66 03 11 04 66 04 12");
    assert_events(&mut world, fail(&[1]), &["", &topped_up]);
}

#[test]
fn fees_payouts_consents_and_a_new_parameter_are_golden() {
    let _rules = pin_rules(1);
    let mut world = fees::traded(DayState::Final);
    // 1,077 fen.
    let charged = format!("4d 02 {DAY_HEX} ea10 02 03 02 66 01 e910 04 66 03 ea10");
    assert_events(&mut world, fees::charge(BUYER, ICBC, "2021-12-16"), &[&charged]);
    assert_outcome(&world, &format!("0b ea10 66 {} 00", signed(100_000_000_000 - 431_677)));
    assert_record(&mut world, "31 00000002", DAY_HEX);
    let nothing = format!("4d 03 {DAY_HEX} 00 00");
    assert_events(&mut world, fees::charge(POOR, ICBC, "2021-12-16"), &[&nothing]);
    let paid = format!("4c {} 02 04 66 03 13 04 66 06 14", text("budget"));
    assert_events(&mut world, fees::pay_out(ICBC, false, 10), &[&paid]);

    let given = consent(SELLER, ICBC, Some("2021-12-16"));
    assert_events(&mut world, given, &[&format!("55 01 66 01 {DAY_HEX} 00")]);
    assert_outcome(&world, &format!("09 01 66 01 {DAY_HEX}"));
    assert_record(&mut world, "2f 00000001 0066", DAY_HEX);
    assert_events(&mut world, consent(SELLER, ICBC, None), &["55 01 66 00 00"]);
    assert!(!has_record(&world, 47));

    let row = format!("1b 02 22 00 00 {} {DAY_HEX} {} 00", text("3"), text("notice 4"));
    assert_events(&mut world, set(Name::MinimumGroup, "3"), &[&row]);
}

#[test]
fn locks_are_golden() {
    let _rules = pin_rules(1);
    let mut world = locks::holder();
    let (reference, now) = (text("M-1"), signed(world.now.0));
    let offered = format!(
        "51 01 03 05 {CEA_HEX} c801 {reference} 02 01 03 {CEA_HEX} 01 c701 01 03 {CEA_HEX} 06 c801"
    );
    assert_events(&mut world, locks::offer(POOR, FUND, 100), &[&offered]);
    assert_outcome(&world, &format!("08 01 03 05 {CEA_HEX} c801 00 01 {reference} {now}"));
    assert_events(&mut world, locks::accept(FUND), &["52 01 03 05 00"]);
    let taken = format!(
        "54 01 03 05 78 {} 02 01 03 {CEA_HEX} 06 4f 01 02 {CEA_HEX} 01 50",
        text("delivery")
    );
    assert_events(&mut world, locks::take(FUND, 40, BUYER), &[&taken]);
    assert_outcome(&world, &format!("08 01 03 05 {CEA_HEX} 78 50 02 {reference} {now}"));
    let released = format!("53 01 03 05 00 02 01 03 {CEA_HEX} 06 77 01 03 {CEA_HEX} 01 78");
    assert_events(&mut world, locks::release(FUND, 60), &[&released]);
    let ended = format!("01 03 05 {CEA_HEX} 00 50 03 {reference} {now}");
    assert_record(&mut world, &format!("2e {FIRST_HEX}"), &ended);
}

#[test]
fn a_carry_over_is_golden() {
    let _rules = pin_rules(1);
    let mut world = carry_over::cut_off();
    let now = signed(world.now.0);
    let (sector, apply_until) = (Sector::Cement, Some(date("2026-09-01")));
    let firm = CarryOverFigures { sector, apply_until, ..carry_over::figures(SELLER, 100, 20_001) };
    let [own, from, cut_off] = [20_260_901, 20_240_101, 20_251_231].map(|day| format!("{day:08x}"));
    let limit =
        format!("01 03 c801 c2b802 00 01 {own} {CEA25} {from} {cut_off} c801 {}", text("list"));
    assert_events(&mut world, carry_over::fix(&[firm]), &[&format!("6e {limit} 00")]);
    assert_outcome(&world, &format!("03 01 {limit}"));
    assert_record(&mut world, &format!("2c 00000001 {CEA25}"), &limit);

    let application = format!("01 01 {CEA_HEX} {CEA25} 14");
    let applied = format!("6f {application} 02 01 01 {CEA_HEX} 01 13 01 01 {CEA_HEX} 06 14");
    assert_events(&mut world, carry_over::apply(SELLER, 10), &[&applied]);
    assert_outcome(&world, &format!("04 {application} 01 {now} 00 00"));

    let (mut declined, no) = (world.clone(), text("no"));
    let back = format!("71 01 {no} 02 01 01 {CEA_HEX} 06 13 01 01 {CEA_HEX} 01 14");
    assert_events(&mut declined, carry_over::decline(SELLER, 1), &[&back]);
    let ended = format!("{application} 03 {now} 01 {now} {no}");
    assert_record(&mut declined, &format!("2d {FIRST_HEX}"), &ended);

    let postings =
        format!("04 01 01 {CEA_HEX} 06 13 02 {CEA_HEX} 0c 14 01 01 {CEA25} 01 14 02 {CEA25} 01 13");
    let processed = format!("70 01 01 {} {postings}", text("batch"));
    assert_events(&mut world, carry_over::process(&[1]), &[&processed]);
    assert_outcome(&world, &format!("05 01 {application} 02 {now} 01 {now} 00"));
}
