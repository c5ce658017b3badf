//! Opening a day rewrites no balances, and the responses of one log entry share records.

use registry_ledger::{
    ANSWER_RETENTION_MS, AccountId, Answer, Command, DayState, Entry, Fen, Holding, Ledger,
    LedgerTime, Quantity, Reason, Request, Trade, TradeStatus,
};

use crate::fixture::*;

const BALANCES: u8 = 7;
const ANSWERS: u8 = 14;

pub(crate) fn two_buyers() -> World {
    World::market().after([deposit(POOR, MONEY.0)])
}

pub(crate) fn bought_by(buyer: AccountId, number: u64) -> Trade {
    Trade { buyer, ..trade(number) }
}

/// In trading, and pending.
pub(crate) fn tonnes(ledger: &Ledger, account: AccountId) -> (i64, i64) {
    let Holding { trading, pending_in, .. } = ledger.account(account).unwrap().holdings[0].1;
    (trading.0, pending_in.0)
}

fn records_of(ledger: &Ledger, kind: u8) -> Vec<Vec<u8>> {
    let records = ledger.records().into_iter();
    records.filter(|(key, _)| key[0] == kind).map(|(_, value)| value).collect()
}

/// Opens a day; how many accounts' records that changes.
pub(crate) fn changed_by_opening(world: &mut World, day: &str) -> usize {
    *world = world.clone().on(day);
    world.ledger.take_changes();
    world.ok(open_day(date(day)));
    world.ledger.check_invariants().unwrap();
    world.ledger.take_changes().iter().filter(|(key, _)| key[0] == BALANCES).count()
}

#[test]
fn opening_a_day_changes_no_account_and_releases_all_that_was_bought() {
    let trades = [bought_by(BUYER, 1), bought_by(POOR, 2)];
    let mut world = two_buyers().day("2021-12-16", &trades, DayState::Final);
    assert_eq!(tonnes(&world.ledger, BUYER), (0, 100));
    assert_eq!(changed_by_opening(&mut world, "2021-12-17"), 0);
    for ledger in [restarted(&mut world).ledger, world.ledger] {
        assert_eq!([BUYER, POOR].map(|of| tonnes(&ledger, of)), [(100, 0); 2]);
    }
}

#[test]
fn what_was_bought_on_earlier_days_is_sold_and_what_is_bought_today_is_not() {
    let sale = |number, tonnes| Trade {
        seller: BUYER,
        buyer: POOR,
        quantity: Quantity(tonnes),
        ..trade(number)
    };
    let mut checked = Checked::new(two_buyers())
        .day("2021-12-16", &[trade(1)], DayState::Final)
        .day("2021-12-17", &[], DayState::Final)
        .day("2021-12-20", &[trade(1), sale(2, 101), sale(3, 60)], DayState::Delivered);
    let ledger = &checked.world.ledger;
    let trades = ledger.trades_after(date("2021-12-20"), None, 0, 9).unwrap();
    let delivered: Vec<_> = trades.iter().map(|it| it.status == TradeStatus::Delivered).collect();
    assert_eq!(delivered, [true, false, true]);
    assert_eq!([tonnes(ledger, BUYER), tonnes(ledger, POOR)], [(40, 100), (0, 60)]);
    // Another change of the account on the same day releases nothing.
    checked.play(Command::Deposit { account: BUYER, bank: ABC, amount: Fen(1) });
    assert_eq!(tonnes(&checked.world.ledger, BUYER), (40, 100));
    checked.check_history();
}

#[test]
fn a_day_may_open_in_the_entry_that_changed_a_buyer() {
    let mut world = two_buyers().day("2021-12-16", &[trade(1)], DayState::Final).on("2021-12-17");
    let next = date("2021-12-17");
    let deposit = Command::Deposit { account: BUYER, bank: ABC, amount: Fen(1) };
    let again = Command::SettleTrade { date: next, trade: traded_on(next, bought_by(POOR, 1)) };
    for command in [deposit, open_day(next), again] {
        world.attempt(command).unwrap();
    }
    world.state_digest();
    world.ledger.check_invariants().unwrap();
    assert_eq!([tonnes(&world.ledger, BUYER), tonnes(&world.ledger, POOR)], [(100, 0), (0, 100)]);
}

#[test]
fn balances_name_their_day_while_something_is_pending() {
    let world = two_buyers().day("2021-12-16", &[trade(1)], DayState::Final);
    let records = records_of(&world.ledger, BALANCES);
    assert_eq!(records[SELLER.0 as usize - 1][0], 2);
    // Format, day, one instrument with its six positions.
    let begins = ["03", "01", "01", &hex(b"CEA-2020"), "000064000000"].concat();
    assert_eq!(hex(&records[BUYER.0 as usize - 1][..17]), begins);
}

/// Single trades in one entry, of which every tenth is refused.
fn entry_of_trades(world: &mut World, count: u64) -> Vec<Entry> {
    let first = world.entry("exchange/sh", settle(trade(1)));
    let one = |number| {
        let seller = if number % 10 == 0 { POOR } else { SELLER };
        let command = settle(Trade { seller, ..trade(number) });
        let request = Some(Request::new(format!("trade-{number}"), [7; 32]));
        Entry { request, command, ..first.clone() }
    };
    (1..=count).map(one).collect()
}

fn apply_all(ledger: &mut Ledger, entries: &[Entry]) -> Vec<Answer> {
    let answers = entries.iter().map(|entry| ledger.apply(entry)).collect();
    let sealed = ledger.seal();
    assert_eq!(ledger.recompute_digests(), (sealed.state_digest, sealed.answers_digest));
    answers
}

#[test]
fn the_answers_of_an_entry_share_records_and_each_is_found_until_it_is_forgotten() {
    let mut world = two_buyers().after([open_day(date("2021-12-16"))]);
    let before = records_of(&world.ledger, ANSWERS).len();
    let entries = entry_of_trades(&mut world, 200);
    let mut sealed_often = world.ledger.clone();
    let answers = apply_all(&mut world.ledger, &entries);
    let more = records_of(&world.ledger, ANSWERS).len() - before;
    assert!((2..=6).contains(&more), "{more} records");
    entries.chunks(7).for_each(|few| drop(apply_all(&mut sealed_often, few)));
    assert_eq!(sealed_often.answers_digest(), world.ledger.answers_digest());

    world.ledger.take_changes();
    let at = |entry: &Entry, after_ms| Entry {
        log_index: entry.log_index + 1,
        proposed_at: LedgerTime(entry.proposed_at.0 + after_ms),
        ..entry.clone()
    };
    let retries: Vec<_> = entries.iter().map(|it| at(it, ANSWER_RETENTION_MS)).collect();
    let mut both = [restarted(&mut world).ledger, world.ledger];
    for ledger in &mut both {
        // Time passes in steps, because a jump would delay the expiry.
        let tick = |day| Entry {
            request: None,
            command: Command::ExpireDue,
            ..at(&entries[0], day * DAY_MS)
        };
        apply_all(ledger, &[10, 20].map(tick));
        assert_eq!(apply_all(ledger, &retries), answers);
        let request = Some(Request::new("trade-77", [8; 32]));
        let reused = ledger.apply(&Entry { request, ..retries[0].clone() });
        assert_eq!(reused.outcome.unwrap_err().reason, Reason::RequestIdReused);

        let late = Entry { request: None, ..at(&entries[0], ANSWER_RETENTION_MS + 1) };
        for _ in 0..100 {
            let remembered = ledger.check_invariants().unwrap().answers;
            apply_all(ledger, std::slice::from_ref(&late));
            assert!(remembered - ledger.check_invariants().unwrap().answers < 100);
        }
        assert_eq!(records_of(ledger, ANSWERS).len(), 0);
        assert!(!ledger.has_answered("exchange/sh", "trade-200"));
    }
    assert_eq!(both[0].seal(), both[1].seal());
}

#[test]
fn a_shared_record_has_the_entry_once_and_then_its_answers() {
    let mut world = two_buyers().after([open_day(date("2021-12-16"))]);
    let entries = entry_of_trades(&mut world, 2);
    apply_all(&mut world.ledger, &entries);
    let text = |text: &str| format!("{:08x}{}", text.len(), hex(text.as_bytes()));
    let answer = |number: u64| {
        let asked = text("exchange/sh") + &text(&format!("trade-{number}")) + &hex(&[7; 32]);
        // The result of a trade: its number, delivered.
        format!("{asked}09{number:016x}02")
    };
    let head = format!("02{:016x}{:016x}{:016x}", world.now.0, 1, world.log_index);
    let last = records_of(&world.ledger, ANSWERS).pop().unwrap();
    assert_eq!(hex(&last), head + &answer(1) + &answer(2));
}
