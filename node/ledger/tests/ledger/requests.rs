//! Request ids: the same answer again, or a refusal.

use registry_ledger::{
    ANSWER_RETENTION_MS, Answer, Command, Entry, LedgerTime, Reason, Request, Trade, TradeRequest,
    TradeRequests,
};

use crate::fixture::*;

fn ask(world: &mut World, actor: &str, id: &str, content: u8, command: Command) -> Answer {
    let request = Some(Request::new(id, [content; 32]));
    let entry = Entry { request, ..world.entry(actor, command) };
    world.ledger.apply(&entry)
}

#[test]
fn same_id_and_content_gets_the_identical_answer() {
    let mut world = World::market();
    let first = ask(&mut world, OFFICER, "a", 1, open_account(9));
    let digest = world.state_digest();
    world.now.0 += 1_000;
    let again = ask(&mut world, OFFICER, "a", 1, open_account(9));
    assert_eq!(again, first, "term, log index and time included");
    assert_eq!(world.state_digest(), digest);
}

#[test]
fn a_rejection_is_remembered_too() {
    let mut world = World::open();
    let short = trade(1);
    let poor = registry_ledger::Trade { buyer: POOR, ..short };
    let first = ask(&mut world, "exchange/sh", "a", 1, settle(poor));
    assert_eq!(first.outcome.as_ref().unwrap_err().reason, Reason::CashShort);
    let amount = registry_ledger::Fen(10_000_000);
    let (account, bank) = (poor.buyer, poor.buyer_bank);
    world.ok(Command::Deposit { account, bank, amount });
    assert_eq!(ask(&mut world, "exchange/sh", "a", 1, settle(poor)), first);
    // The trade number stayed free: a new request may settle it.
    assert!(ask(&mut world, "exchange/sh", "b", 1, settle(poor)).outcome.is_ok());
}

#[test]
fn other_content_under_the_same_id_is_refused_and_not_remembered() {
    let mut world = World::market();
    let first = ask(&mut world, OFFICER, "a", 1, open_account(9));
    let digest = world.state_digest();
    let reused = ask(&mut world, OFFICER, "a", 2, open_account(10));
    assert_eq!(reused.outcome.unwrap_err().reason, Reason::RequestIdReused);
    assert_eq!(world.state_digest(), digest);
    assert_eq!(ask(&mut world, OFFICER, "a", 1, open_account(9)), first);
}

#[test]
fn ids_belong_to_their_actor() {
    let mut world = World::market();
    let one = ask(&mut world, OFFICER, "a", 1, open_account(9));
    let other = ask(&mut world, "registry/officer-2", "a", 2, open_account(10));
    assert!(one.outcome.is_ok() && other.outcome.is_ok());
}

#[test]
fn malformed_ids_are_refused() {
    let rows = [
        ("", Reason::FieldMissing),
        (&*"x".repeat(65), Reason::TooLong),
        ("a b", Reason::BadCharacter),
        ("ａ", Reason::BadCharacter),
    ];
    for (id, reason) in rows {
        let mut world = World::market();
        let digest = world.state_digest();
        let rejection = ask(&mut world, "x/y", id, 1, open_account(9)).outcome.unwrap_err();
        assert_eq!(why(&rejection), (reason, "request_id"), "{id:?}");
        assert_eq!(world.state_digest(), digest);
    }
}

#[test]
fn answers_are_forgotten_after_thirty_days_a_few_at_a_time() {
    let mut world = World::market();
    for number in 0..20 {
        ask(&mut world, "x/y", &format!("old-{number}"), 1, open_account(100 + number));
    }
    let remembered = world.ledger.check_invariants().unwrap().answers;
    let mut world = world.later_by_days(30);
    assert!(ask(&mut world, "x/y", "old-19", 2, open_account(1)).outcome.is_err(), "kept 30 days");
    assert_eq!(world.ledger.check_invariants().unwrap().answers, remembered);

    world.now = LedgerTime(world.now.0 + 1);
    let mut steps = 0;
    loop {
        steps += 1;
        let entry = world.entry("node/11", Command::FinalizeDay(today()));
        world.ledger.apply(&entry);
        world.state_digest();
        if world.ledger.check_invariants().unwrap().answers == 0 {
            break;
        }
    }
    assert!(steps > 1 && steps < remembered, "{steps} steps for {remembered} answers");
    assert_eq!(world.ledger.answer_to("x/y", "old-19"), Ok(None));
    let free = ask(&mut world, "x/y", "old-19", 2, open_account(500));
    assert!(free.outcome.is_ok(), "the id is free again");
}

/// Returns whether the response to the request `once` survives enough commands to remove it.
fn keeps_response(world: &World) -> bool {
    world.clone().after(vec![Command::ExpireDue; 20]).ledger.has_answered("x/y", "once")
}

#[test]
fn a_jump_of_ledger_time_counts_towards_the_age_of_a_response_only_after_a_week() {
    const DAY_MS: i64 = 24 * HOUR_MS;
    let mut world = World::market();
    ask(&mut world, "x/y", "once", 1, open_account(9));
    let world = world.later_by_days(20);
    assert!(!keeps_response(&world.clone().later(14 * DAY_MS)));

    let mut world = world.later(14 * DAY_MS + 1).after([Command::ExpireDue]);
    world.ledger = restarted(&mut world).ledger;
    let world = world.later(7 * DAY_MS - 1);
    assert!(keeps_response(&world));
    assert!(!keeps_response(&world.later(1)));
}

#[test]
fn responses_also_expire_in_a_registry_whose_time_only_jumps() {
    let mut world = World::market();
    ask(&mut world, "x/y", "once", 1, open_account(9));
    let world = world.later(ANSWER_RETENTION_MS + 1).after([Command::ExpireDue]);
    assert!(keeps_response(&world));
    assert!(!keeps_response(&world.later(ANSWER_RETENTION_MS)));
}

#[test]
fn ledger_time_never_runs_back() {
    let mut world = World::market();
    let before = world.ledger.ledger_time();
    world.now = LedgerTime(before.0 - 60_000);
    let answer = world.apply_as("x/y", open_account(9));
    assert_eq!(answer.ledger_time, before);
    assert_eq!(world.ledger.ledger_time(), before);
}

#[test]
fn single_trades_of_one_entry_are_applied_as_one_after_the_other() {
    let ids: Vec<String> = (0..50).map(|number| format!("id-{}", number % 37)).collect();
    // Repeats within the entry and of the one before, ids that are used otherwise, ids of
    // another actor, and trades that are refused.
    let request = |(at, id): (u8, _)| TradeRequest {
        actor: if at == 40 { "exchange/other" } else { "exchange/sh" },
        request_id: String::as_str(id),
        fingerprint: [if at == 45 { 99 } else { at % 37 }; 32],
        date: today(),
        trade: match at % 5 {
            0 => Trade { buyer: POOR, ..trade(at.into()) },
            _ => trade(at.into()),
        },
    };
    let requests: Vec<_> = (0..).zip(&ids).map(request).collect();
    let world = World::open();
    let (mut together, mut apart) = (world.ledger.clone(), world.ledger);
    let later =
        [(100, 0, &requests[..20]), (101, 1, &requests), (102, ANSWER_RETENTION_MS + 1, &requests)];
    for (log_index, after_ms, requests) in later {
        let (term, proposed_at, salt) = (3, LedgerTime(world.now.0 + after_ms), [9; 32]);
        let one = |asked: &TradeRequest<'_>| {
            let request = Some(Request::new(asked.request_id, asked.fingerprint));
            let command = Command::SettleTrade { date: asked.date, trade: asked.trade };
            let actor = asked.actor.to_owned();
            apart.apply(&Entry { term, log_index, proposed_at, salt, actor, request, command })
        };
        let expected: Vec<Answer> = requests.iter().map(one).collect();
        assert!(expected.iter().any(|it| it.outcome.is_ok()));
        assert!(expected.iter().any(|it| it.outcome.is_err()));
        let all = TradeRequests { term, log_index, proposed_at, salt, requests: requests.to_vec() };
        assert_eq!(together.apply_trade_requests(&all), expected);
        assert_eq!(together.seal(), apart.seal());
        assert_eq!(together.take_events(), apart.take_events());
    }
    together.check_invariants().unwrap();
}

#[test]
fn a_caller_looks_up_only_its_own_answers() {
    let mut world = World::market();
    let applied = ask(&mut world, OFFICER, "a", 1, open_account(9));
    let rejected = ask(&mut world, CHECKER, "a", 1, open_account(9));
    assert!(applied.outcome.is_ok() && rejected.outcome.is_err());
    for ledger in [reloaded(&mut world), world.ledger] {
        assert_eq!(ledger.answer_to(OFFICER, "a"), Ok(Some(applied.clone())));
        assert_eq!(ledger.answer_to(CHECKER, "a"), Ok(Some(rejected.clone())));
        assert_eq!(ledger.answer_to(EXCHANGE, "a"), Ok(None));
        assert_eq!(ledger.answer_to(OFFICER, "b"), Ok(None));
        assert_eq!(ledger.answer_to(OFFICER, "a b").unwrap_err().reason, Reason::BadCharacter);
    }
}

#[test]
fn each_single_trade_of_one_entry_has_its_own_answer_to_look_up() {
    let World { mut ledger, now, .. } = World::open();
    let callers = [(EXCHANGE, "a"), (EXCHANGE, "b"), ("exchange/other", "a")];
    let requests = (1..).zip(callers).map(|(number, (actor, request_id))| TradeRequest {
        actor,
        request_id,
        fingerprint: [1; 32],
        date: today(),
        trade: trade(number),
    });
    let entry = TradeRequests {
        term: 1,
        log_index: 100,
        proposed_at: now,
        salt: [9; 32],
        requests: requests.collect(),
    };
    let answers = ledger.apply_trade_requests(&entry);
    ledger.seal();
    assert_eq!(answers, callers.map(|(actor, id)| ledger.answer_to(actor, id).unwrap().unwrap()));
}
