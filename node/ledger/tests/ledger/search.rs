//! Finding accounts, days and prices as people ask for them.

use registry_ledger::{
    AccountId, AccountKind, Command, DayState, FoundAccounts, Reason, SearchText, Trade,
};

use crate::fixture::*;

fn named(names: &[&str]) -> World {
    let mut world = World::market();
    for (number, name) in (10..).zip(names) {
        let (uscc, name) = (credit_code(number), (*name).to_owned());
        world.ok(Command::OpenAccount { uscc, name, kind: AccountKind::Emitter });
    }
    world
}

fn text(typed: &str) -> SearchText {
    SearchText::parse(typed).unwrap()
}

fn found(world: &World, typed: &str) -> Vec<u32> {
    let found = world.ledger.accounts_named(&text(typed), 0, 100, 1_000, |_| true);
    assert_eq!(found.next_after, None, "{typed}");
    found.accounts.iter().map(|account| account.0).collect()
}

#[test]
fn a_name_is_found_by_a_part_of_it_in_any_width_and_case() {
    let world = named(&["浙江第一电力有限公司", "Example Power (Zhejiang) Ltd", "江苏ＡＢＣ化工"]);
    let rows: [(&str, &[u32]); 9] = [
        ("电力", &[4]),
        ("example power", &[5]),
        ("ＥＸＡＭＰＬＥ　Ｐｏｗｅｒ", &[5]),
        ("power（zhejiang）", &[5]),
        ("abc", &[6]),
        ("江", &[4, 6]),
        ("江　苏", &[6]),
        ("电力第一", &[]),
        ("%", &[]),
    ];
    for (typed, expected) in rows {
        assert_eq!(found(&world, typed), expected, "{typed}");
    }
    for (typed, reason) in [
        ("", Reason::FieldMissing),
        (" \u{3000}", Reason::FieldMissing),
        ("a\nb", Reason::BadCharacter),
        (&"a".repeat(201), Reason::TooLong),
    ] {
        assert_eq!(SearchText::parse(typed).unwrap_err().reason, reason, "{typed:?}");
    }
}

#[test]
fn a_whole_credit_code_is_its_account_and_a_part_of_one_is_not() {
    let world = named(&["A", "B"]);
    let code = credit_code(11);
    let of = |typed: &str| world.ledger.account_of_code(&text(typed));
    assert_eq!(of(&code), Some(AccountId(5)));
    assert_eq!(of(&format!(" {} ", code.to_lowercase())), Some(AccountId(5)));
    assert_eq!(of(&code[..17]), None);
    assert_eq!(of(&credit_code(99)), None);
}

#[test]
fn a_search_in_pieces_finds_what_one_in_one_piece_finds() {
    let names: Vec<String> = (0..50).map(|n| format!("firm {}", n % 7)).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let world = named(&names);
    let whole = found(&world, "firm 3");
    assert_eq!(whole.len(), 7);
    for (limit, look_at) in [(1, 1), (1, 1_000), (2, 5), (3, 9), (100, 10)] {
        let (mut pieces, mut after) = (Vec::new(), 0);
        loop {
            let piece =
                world.ledger.accounts_named(&text("firm 3"), after, limit, look_at, |_| true);
            let FoundAccounts { accounts, next_after } = piece;
            assert!(accounts.len() <= limit);
            pieces.extend(accounts.iter().map(|account| account.0));
            match next_after {
                Some(next) if next > after => after = next,
                Some(next) => panic!("it stays at {next}"),
                None => break,
            }
        }
        assert_eq!(pieces, whole, "{limit} of {look_at} at a time");
    }
    let one = world.ledger.accounts_named(&text("firm"), 0, 100, 1_000, |id| id.0 == 9);
    assert_eq!(one.accounts, [AccountId(9)]);
}

#[test]
fn the_latest_day_comes_first_and_prices_are_of_the_last_with_a_trade() {
    let mut world = World::with_trades(&[trade(1)], DayState::Final);
    let next = date("2021-12-17");
    world.now = registry_ledger::LedgerTime(registry_ledger::calendar::beijing_midnight(next).0);
    world.ok(open_day(next));
    let dates = |before, limit| {
        let days = world.ledger.days_before(before, limit);
        days.iter().map(|day| day.date).collect::<Vec<_>>()
    };
    assert_eq!(dates(None, 10), [next, today()]);
    assert_eq!(dates(None, 1), [next]);
    assert_eq!(dates(Some(next), 10), [today()]);
    assert_eq!(dates(Some(today()), 10), []);

    assert_eq!(world.ledger.last_day_traded(None), Some(today()));
    assert_eq!(world.ledger.last_day_traded(Some(cea())), Some(today()));
    let board = world.ledger.price_board(today()).unwrap();
    assert_eq!(board, [world.ledger.daily_price(cea(), today()).unwrap()]);
    assert_eq!(world.ledger.price_board(date("2021-12-20")), None);
    assert_eq!(World::open().ledger.last_day_traded(None), None, "open, and without a trade");

    let later = Trade { traded_at: world.now, ..trade(2) };
    world.ok(Command::SettleTrade { date: next, trade: later });
    assert_eq!(world.ledger.last_day_traded(None), Some(next));
}
