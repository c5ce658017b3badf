//! Freezes of money, queues, last days, and open withdrawals.

use registry_proto::registry as wire;

use super::*;
use crate::FreezeTarget;
use crate::PositionPart::Frozen;

/// All the money that `POOR` has.
const ALL_FEN: i64 = 69_400;

fn order(freeze: u64, account: u64, target: FreezeTarget, postings: Vec<Posting>) -> Entry {
    officers((court_order(freeze, account, target, vec![]), postings))
}

fn of_money(freeze: u64, fen: i64, taken_fen: i64) -> Entry {
    let postings = if taken_fen > 0 { set_aside(POOR, 102, taken_fen) } else { vec![] };
    order(freeze, POOR, FreezeTarget::Money { account: POOR, bank: 102, fen }, postings)
}

fn lifted(freeze: u64, account: u64, postings: Vec<Posting>) -> Entry {
    let what = EventKind::FreezeLifted { freeze, account, document: document(), stayed: vec![] };
    officers((what, postings))
}

fn queued(freeze: u64, fen: i64) -> Change {
    (EventKind::FreezeQueued { freeze, account: POOR, tonnes: 0, fen }, vec![])
}

fn advanced(freeze: u64, fen: i64) -> Change {
    (EventKind::FreezeAdvanced { freeze, account: POOR }, set_aside(POOR, 102, fen))
}

fn paid(fen: i64) -> Entry {
    let (payee, document, document_sha256) = ("creditor".to_owned(), document(), [1; 32]);
    let what =
        EventKind::FrozenMoneyPaid { freeze: 1, account: POOR, payee, document, document_sha256 };
    officers((what, vec![pending_out(POOR, 102, -fen), pot(102, CashPot::Withdrawn, fen)]))
}

fn last_day(freeze: u64, day: u32, document: &str) -> Change {
    let (expires_on, document) = (date(day), document.to_owned());
    (EventKind::FreezeExpirySet { freeze, account: POOR, expires_on, document }, vec![])
}

fn expired(freeze: u64, days: i64) -> Entry {
    let what = EventKind::FreezeExpired { freeze, account: POOR, stayed: vec![] };
    alone(OFFICER, (what, released(POOR, 102, 500))).later(days * DAY_MS)
}

#[test]
fn a_target_of_money_has_the_documented_bytes() {
    let mut bytes = Vec::new();
    FreezeTarget::Money { account: 3, bank: 102, fen: 5 }.put(&mut bytes);
    assert_eq!(bytes, [4, 3, 102, 10]);
}

#[test]
fn frozen_money_is_paid_out_or_released() {
    let held = of_money(1, 500, 500);
    sound(&all![held, paid(200), lifted(1, POOR, released(POOR, 102, 300))]);
    sound(&all![held, paid(500), lifted(1, POOR, vec![])]);
    forged(&[of_money(1, 500, 499)], "postings");
    forged(&[of_money(1, 0, 0)], "amount to freeze");
    forged(&all![held, paid(200), paid(301)], "frozen money that is paid");
    forged(&all![held, paid(200).by(OFFICER)], "Approval");
    forged(&all![held, paid(200), lifted(1, POOR, released(POOR, 102, 500))], "postings");
    forged(&all![frozen(POOR), paid(1)], "target of the freeze");
    forged_under(12, &[held], "version 13");
}

#[test]
fn a_freeze_queues_only_for_assets_that_other_freezes_hold() {
    let first = of_money(1, 500, 500);
    let second = |fen| of_money(2, fen, ALL_FEN - 500);
    sound(&all![first, second(ALL_FEN).and(queued(2, 500))]);
    forged(&all![first, second(ALL_FEN)], "FreezeQueued");
    forged(&all![first, second(ALL_FEN).and(queued(2, 499))], "fen: 500");
    forged(&all![first, second(ALL_FEN + 1).and(queued(2, 501))], "queued after other freezes");
    forged(&all![first, alone(OFFICER, queued(1, 1))], "cause of the event");
}

#[test]
fn queued_freezes_take_released_money_in_order() {
    let waiting = |freeze| of_money(freeze, 300, 0).and(queued(freeze, 300));
    let queue = all![of_money(1, ALL_FEN, ALL_FEN), waiting(2), waiting(3), paid(ALL_FEN - 400)];
    let end = || lifted(1, POOR, released(POOR, 102, 400));
    sound(&all![queue, end().and(advanced(2, 300)).and(advanced(3, 100))]);
    forged(&all![queue, end()], "FreezeAdvanced");
    forged(&all![queue, end().and(advanced(3, 300)).and(advanced(2, 100))], "freeze: 2");
    forged(&all![queue, end().and(advanced(2, 300)).and(advanced(3, 99))], "postings");
}

#[test]
fn a_queued_freeze_takes_registered_allowances_first() {
    let account = LOADED;
    let target = |tonnes| FreezeTarget::Tonnes { account, instrument: cea(), tonnes };
    let lines = |parts: &[_]| parts.iter().map(|(part, it)| goods(account, *part, *it)).collect();
    let first = order(
        1,
        account,
        target(1_000),
        lines(&[(Registered, -300), (Trading, -700), (Frozen, 1_000)]),
    );
    let second = |tonnes| {
        let what = EventKind::FreezeQueued { freeze: 2, account, tonnes, fen: 0 };
        order(2, account, target(tonnes), vec![]).and((what, vec![]))
    };
    let end = |taken: &[_]| {
        lifted(1, account, lines(&[(Frozen, -1_000), (Registered, 300), (Trading, 700)]))
            .and((EventKind::FreezeAdvanced { freeze: 2, account }, lines(taken)))
    };
    sound(&all![first, second(400), end(&[(Registered, -300), (Trading, -100), (Frozen, 400)])]);
    forged(&all![first, second(400), end(&[(Trading, -400), (Frozen, 400)])], "postings");
    forged(&all![first, second(1_001)], "enough allowances for the freeze");
    forged_under(12, &all![first, second(400)], "enough allowances for the freeze");
}

#[test]
fn a_freeze_expires_after_its_last_day_unless_it_is_renewed() {
    let until = |freeze, day| of_money(freeze, 500, 500).and(last_day(freeze, day, ""));
    let renewal = officers(last_day(1, DAY + 2, "renewal"));
    sound(&[until(1, DAY), expired(1, 1)]);
    sound(&all![until(1, DAY), renewal, expired(1, 3)]);
    sound(&[until(1, 20_241_216)]);
    forged(&[until(1, 20_241_217)], "days until the last day");
    forged(&[until(1, DAY - 1)], "days until the last day");
    forged(&[until(1, DAY), expired(1, 0)], "next freeze to expire");
    forged(&[of_money(1, 500, 500), expired(1, 1)], "next freeze to expire");
    forged(&all![until(1, DAY), renewal, expired(1, 2)], "next freeze to expire");
    forged(&[until(1, DAY + 1), until(2, DAY), expired(1, 2)], "expected 2");
    forged(&[until(1, DAY), renewal.by(OFFICER)], "Approval");
    forged(
        &[until(1, DAY), alone(OFFICER, last_day(1, DAY + 2, ""))],
        "document that renews the freeze",
    );
}

#[test]
fn banks_learn_of_the_first_and_the_last_freeze_of_an_account() {
    let (account, bank) = (SELLER, 103);
    let held = |withdrawal| (EventKind::WithdrawalHeld { withdrawal, account, bank }, vec![]);
    let resumed = |withdrawal| (EventKind::WithdrawalResumed { withdrawal, account, bank }, vec![]);
    let whole = |freeze| order(freeze, account, FreezeTarget::Account { account }, vec![]);
    let end = |freeze| lifted(freeze, account, vec![]);
    let open = all![withdrawn(1, 5), withdrawn(2, 5)];
    let twice = all![open, whole(1).and(held(1)).and(held(2)), whole(2)];
    sound(&all![twice, end(1), end(2).and(resumed(1)).and(resumed(2))]);
    forged(&all![open, whole(1).and(held(2)).and(held(1))], "withdrawal: 1");
    forged(&all![twice, end(1).and(resumed(1))], "required follow-up event");
    forged(&all![twice, end(1), end(2)], "WithdrawalResumed");
    judged(&story(12, &all![open, whole(1)])).expect("earlier rules have no notice");
}

#[test]
fn the_terms_that_a_node_lists_are_compared() {
    let second = of_money(2, ALL_FEN, ALL_FEN - 500).and(queued(2, 500)).and(last_day(2, DAY, ""));
    let auditor = sound(&[of_money(1, 500, 500), second]);
    let amount_yuan = "694.00".to_owned();
    let money = wire::FrozenMoney { account_id: POOR, bank_id: 102, amount_yuan };
    let right = wire::Freeze {
        freeze_id: 2,
        account_id: POOR,
        target: Some(wire::FreezeTarget {
            target: Some(wire::freeze_target::Target::Money(money)),
        }),
        court: "court".to_owned(),
        document: "order".to_owned(),
        imposed_at_ms: auditor.ledger_time_ms,
        frozen_yuan: "689.00".to_owned(),
        queued_yuan: "5.00".to_owned(),
        expires_on_date: "2021-12-16".to_owned(),
        ..Default::default()
    };
    let compare = |found| auditor.compare_freezes(1, &[found], true);
    compare(right.clone()).expect("the node agrees");
    for wrong in [
        wire::Freeze { frozen_yuan: "694.00".to_owned(), ..right.clone() },
        wire::Freeze { queued_yuan: String::new(), ..right.clone() },
        wire::Freeze { queued_tco2e: 500, ..right.clone() },
        wire::Freeze { expires_on_date: String::new(), ..right },
    ] {
        assert!(compare(wrong).is_err());
    }
}
