//! What keeps an account open, and that nothing reaches a closed one.

use registry_ledger::{
    AccountId, AccountKind, Authority, BankReference, Closure, Command, ComplianceCommand,
    DayState, Fen, FreezeTarget, ParameterName, PledgeOffer, Price, Quantity, Reason, Restricted,
    Trade, TransferCause,
};

use super::{after, ask_help, at_once, first_chunk, lift, repo_offer, transfer};
use crate::cash::{self, fee, repay};
use crate::compliance::{allocate, apply, approve, cancel, carry, correct, recall, record};
use crate::controls::cover::take_security;
use crate::fixture::*;
use crate::freeze::execute;
use crate::opening::{books, load};
use crate::pledge::{offer, offered};
use crate::repo;

fn assert_in_use(world: &mut World, account: AccountId, obstacle: &str) {
    let refused = world.refused(close(account, None));
    assert_eq!(why(&refused), (Reason::AccountInUse, "account_id"));
    assert!(refused.to_string().contains(obstacle), "{obstacle}: {refused}");
}

fn assert_closes(world: &mut World, account: AccountId) {
    world.ok(close(account, None));
    world.ledger.check_invariants().unwrap();
}

/// Closed after it met its obligation of 2020, which is entry 3 of the emissions.
fn closed() -> World {
    let mut world = after([
        record(EMPTY, 2020, 10),
        issue(EMPTY, Quantity(10)),
        apply(EMPTY, 2020, cea(), 10),
        approve(hubei(), 2),
        set_limits(EMPTY, Some(allowance(0, 0))),
        close(EMPTY, Some(BUYER)),
    ]);
    restarted(&mut world)
}

#[test]
fn each_obstacle_keeps_an_account_open_until_it_is_gone() {
    let (ten, reason) = (Quantity(10), "no".to_owned());
    let no_help = ComplianceCommand::DeclineHelp { party: EMPTY, surrender: 2, reason };
    let no_help = Command::Compliance(no_help);
    let no_repo = Command::Repo(registry_ledger::RepoCommand::Decline {
        repo: registry_ledger::RepoId(2),
        account: EMPTY,
        reason: "no".to_owned(),
    });
    let rows = [
        ("holds CEA-2020", vec![issue(EMPTY, ten)], recall(EMPTY, cea(), 10)),
        (
            "holds CEA-2020",
            vec![record(EMPTY, 2020, 10), issue(EMPTY, ten), apply(EMPTY, 2020, cea(), 10)],
            approve(hubei(), 2),
        ),
        ("money at bank 102", vec![deposit(EMPTY, 1)], fee(EMPTY, ICBC, Fen(1))),
        (
            "money at bank 102",
            vec![deposit(EMPTY, 1), withdraw(EMPTY, ICBC, Fen(1))],
            cash::confirm(ICBC, 1),
        ),
        ("freeze", vec![impose(FreezeTarget::Account { account: EMPTY })], crate::freeze::lift(1)),
        (
            "still waits",
            vec![record(EMPTY, 2020, 100), ask_help(EMPTY, SELLER), correct(3, 0)],
            no_help,
        ),
        ("allowances for 2020", vec![record(EMPTY, 2020, 1)], correct(3, 0)),
        ("repo", vec![repo_offer(EMPTY, BUYER)], no_repo),
    ];
    for (obstacle, before, ends_it) in rows {
        let mut world = after(before);
        assert_in_use(&mut restarted(&mut world), EMPTY, obstacle);
        world.ok(ends_it);
        assert_closes(&mut world, EMPTY);
    }
}

#[test]
fn an_offer_or_a_request_of_another_firm_does_not_keep_an_account_open() {
    for sent in [ask_help(POOR, EMPTY), repo_offer(BUYER, EMPTY)] {
        assert_closes(&mut after([sent]), EMPTY);
    }
}

#[test]
fn a_closure_declines_the_offers_and_then_the_requests_unless_it_is_rejected() {
    let sent = [ask_help(POOR, EMPTY), repo_offer(BUYER, EMPTY), repo_offer(SELLER, EMPTY)];
    let mut it = Checked::new(after(sent)).after([deposit(EMPTY, 1)]);
    assert_eq!(it.refused(close(EMPTY, None)).reason, Reason::AccountInUse);
    let mut it =
        it.after([fee(EMPTY, ICBC, Fen(1))]).after([2020, 2021].map(|of| record(EMPTY, of, 0)));
    let events = it.recorded(close(EMPTY, None));
    let reason = text("ACCOUNT_CLOSED");
    assert_eq!(events.len(), 4);
    // Repos 2 and 3 and then surrender 2, each with its parties.
    for (event, start) in events.iter().zip(["84 02 02 06", "84 03 01 06", "68 02 03 06"]) {
        assert_event_bytes(&event.to_bytes(), OFFICER, &format!("{start} {reason} 00"));
    }
}

#[test]
fn a_restriction_keeps_an_account_open() {
    let mut world = after([restrict(EMPTY, Restricted::Cash)]);
    assert_in_use(&mut world, EMPTY, "restriction");
    let number = world.ledger.holder(EMPTY).unwrap().restrictions[0].number;
    world.ok(lift(EMPTY, number, Authority::Registry));
    assert_closes(&mut world, EMPTY);
}

#[test]
fn an_open_repo_keeps_an_account_open_that_has_nothing_else() {
    let mut world = after([
        issue(EMPTY, Quantity(100)),
        to_trading(EMPTY, Quantity(100)),
        repo_offer(EMPTY, BUYER),
        repo::accept(2, BUYER),
        fee(EMPTY, ICBC, Fen(400_000)),
    ]);
    assert_in_use(&mut world, EMPTY, "repo");
}

#[test]
fn who_is_liable_stays_open_while_the_giver_owes() {
    let mut world = after([
        transfer(TransferCause::Succession, [SELLER, EMPTY], None, Some(EMPTY)),
        transfer(TransferCause::Court, [EMPTY, SELLER], None, None),
    ]);
    assert_in_use(&mut world, EMPTY, "answers for what account 1 still owes");
}

#[test]
fn a_provinces_own_account_is_never_closed() {
    let (uscc, name) = (credit_code(7), "广东省生态环境厅".to_owned());
    let open = Command::OpenAccount { uscc, name, kind: AccountKind::Province };
    let mut world = after([open, assign(AccountId(7), province(44))]);
    assert_in_use(&mut world, AccountId(7), "province's own");
}

#[test]
fn a_trade_keeps_both_sides_open_while_it_is_accepted_or_held() {
    for trade in [Trade { buyer: POOR, ..trade(1) }, Trade { seller: POOR, ..trade(1) }] {
        let mut world = World::with_trades(&[trade], DayState::Open);
        for state in [DayState::Open, DayState::Confirmed, DayState::Delivered] {
            world.advance(state);
            assert_in_use(&mut world, POOR, "not delivered");
        }
        let mut suspended = world.clone();
        suspended.ok(Command::SuspendDay(today()));
        assert_in_use(&mut suspended, POOR, "not delivered");

        world.now.0 += WINDOW_MS + 1;
        world.ok(fail(&[1]));
        assert_closes(&mut world, POOR);
        world.advance(DayState::Final);
    }
}

#[test]
fn an_amendment_frees_an_account_and_does_not_bring_it_back() {
    let sale = Trade { buyer: POOR, ..trade(1) };
    let mut world = World::with_trades(&[sale], DayState::Disputed);
    world.ok(amend(1, Some(trade(1))));
    assert_closes(&mut world, POOR);
    let refused = world.refused(amend(1, Some(sale)));
    assert_eq!(why(&refused), (Reason::AccountClosed, "replacement.buyer_account"));
}

#[test]
fn a_debt_to_the_reserve_keeps_an_account_open() {
    const PRICE: i64 = 430_600;
    let sale = Trade { buyer: POOR, ..trade(1) };
    let mut world = World::with_trades(&[sale], DayState::Delivered);
    world.ok(cash::fund(ICBC, Fen(PRICE)));
    world.ok(cash::cover(1));
    assert_in_use(&mut world, POOR, "holds CEA-2020");
    world.advance(DayState::Final);
    // The security pays only 4,000 yuan of the debt at this price.
    let fall = Trade { price: Price(4_000), quantity: Quantity(1_000), ..trade(1) };
    let (uscc, name) = (credit_code(4), "reserve".to_owned());
    let open_reserve = Command::OpenAccount { uscc, name, kind: AccountKind::Institution };
    let world = world.day("2021-12-17", &[fall], DayState::Final).on("2021-12-22");
    let mut world =
        world.after([open_reserve, set(ParameterName::ReserveAccount, "4"), take_security()]);
    assert_in_use(&mut world, POOR, "reserve");
    world.ok(deposit(POOR, PRICE - 400_000));
    world.ok(repay(POOR, ICBC, Fen(PRICE - 400_000)));
    assert_closes(&mut world, POOR);
}

#[test]
fn nothing_reaches_a_closed_account() {
    let (account, instrument, quantity) = (EMPTY, cea(), Quantity(1));
    let mut world = closed();
    world.ok(cash::suspense(ICBC, Fen(5)));
    world.ok(impose(FreezeTarget::Tonnes { account: SELLER, instrument, quantity }));
    let (name, document) = (Some("new".to_owned()), "licence".to_owned());
    let reference = BankReference::parse("P1").unwrap();
    let entrust = ComplianceCommand::EntrustSurrender {
        province: hubei(),
        account,
        year: year(2020),
        instrument,
        quantity,
        document: document.clone(),
    };
    let by_account_id = [
        deposit(EMPTY, 1),
        Command::Payment { reference, booking: Box::new(deposit(EMPTY, 1)) },
        cash::allocate(ICBC, EMPTY, Fen(1)),
        withdraw(EMPTY, ICBC, Fen(1)),
        fee(EMPTY, ICBC, Fen(1)),
        repay(EMPTY, ICBC, Fen(1)),
        issue(EMPTY, quantity),
        to_trading(EMPTY, quantity),
        allocate(EMPTY, 1),
        recall(EMPTY, cea(), 1),
        Command::Compliance(entrust),
        assign(EMPTY, shanghai()),
        record(EMPTY, 2021, 1),
        apply(EMPTY, 2020, cea(), 1),
        ask_help(EMPTY, SELLER),
        cancel(EMPTY, cea(), 1),
        carry(EMPTY, "CEA-2020", "CEA-2025", 1),
        impose(FreezeTarget::Account { account }),
        impose(FreezeTarget::Tonnes { account, instrument, quantity }),
        Command::ChangeAccount { account, name, uscc: None, document },
        restrict(EMPTY, Restricted::All),
        set_limits(EMPTY, None),
        close(EMPTY, None),
    ];
    let early =
        Trade { traded_at: registry_ledger::LedgerTime(world.now.0 - 1), ..trade_at_noon(1) };
    let by_other_fields = [
        ("corrects_emissions_id", correct(3, 11)),
        ("helper_account_id", ask_help(POOR, EMPTY)),
        ("to_account_id", execute(1, EMPTY, 1)),
        ("to_account_id", transfer(TransferCause::Court, [SELLER, EMPTY], None, None)),
        ("to_account_id", transfer(TransferCause::Succession, [OWN, EMPTY], None, None)),
        ("from_account_id", transfer(TransferCause::Court, [EMPTY, SELLER], None, None)),
        ("trade.buyer_account", at_once(Trade { buyer: EMPTY, ..early })),
        ("chunk.trades[0].seller_account", first_chunk(&[Trade { seller: EMPTY, ..early }])),
        ("buyer_account", repo_offer(SELLER, EMPTY)),
        ("seller_account", repo_offer(EMPTY, BUYER)),
        ("pledgor_account", offered(PledgeOffer { pledgor: EMPTY, ..offer() })),
        ("successor_account_id", close(FUND, Some(EMPTY))),
    ];
    let all = by_account_id.map(|command| ("account_id", command)).into_iter();
    for (field, command) in all.chain(by_other_fields) {
        // The closed firm can neither book money nor offer another firm's repo.
        let is_of_bank = matches!(command, Command::Deposit { .. } | Command::Payment { .. });
        let of_firm = (!is_of_bank && field != "buyer_account")
            .then(|| world.refused_as("firm/6", command.clone()));
        for refused in of_firm.into_iter().chain([world.refused(command.clone())]) {
            assert_eq!(why(&refused), (Reason::AccountClosed, field), "{command:?}");
        }
    }
    let approval = proposed_by(&mut world, OFFICER, order(EMPTY, cancel(EMPTY, cea(), 1)));
    assert_eq!(world.refused_as(CHECKER, approval).reason, Reason::AccountClosed);
}

#[test]
fn an_account_that_cannot_act_is_not_sent_for_a_second_person() {
    let mut world = after([close(EMPTY, None)]);
    for (account, reason) in
        [(EMPTY, Reason::AccountClosed), (AccountId(9), Reason::UnknownAccount)]
    {
        assert_eq!(world.refused(withdraw(account, ICBC, Fen(1))).reason, reason);
    }
}

#[test]
fn its_credit_code_gets_no_other_account() {
    let mut world = closed();
    let (uscc, document) = (Some(credit_code(EMPTY.0)), "licence".to_owned());
    let change = Command::ChangeAccount { account: BUYER, name: None, uscc, document };
    for command in [open_account(EMPTY.0), load(vec![books(EMPTY.0)]), change] {
        assert_eq!(world.refused(command).reason, Reason::AccountExists);
    }
}

#[test]
fn its_end_and_its_certificates_can_be_read() {
    let mut world = closed();
    let end = Closure { successor: Some(BUYER), document: "request".into(), closed_at: world.now };
    assert_eq!(world.ledger.holder(EMPTY).unwrap().closure, Some(end));
    assert!(world.ledger.overview(EMPTY).is_some());
    for asked_by in [None, Some(hubei())] {
        world.ledger.year_standing(EMPTY, year(2020), asked_by).unwrap().require_met().unwrap();
    }
    let refused = world.ledger.obligation(EMPTY, year(2020), Some(shanghai())).unwrap_err();
    assert_eq!(why(&refused), (Reason::OtherProvince, "province"));

    // One without a province is answered as before its end.
    let before = world.ledger.obligation(FUND, year(2020), None);
    world.ok(close(FUND, None));
    assert_eq!(world.ledger.obligation(FUND, year(2020), None), before);
}

#[test]
fn the_invariants_notice_a_closed_account_that_has_or_awaits_something() {
    let is_holder = |(key, _): &(Vec<u8>, Vec<u8>)| key[0] == 19;
    let closure =
        after([close(EMPTY, None)]).ledger.records().into_iter().rfind(is_holder).unwrap();
    let sale = Trade { buyer: EMPTY, ..trade_at_noon(1) };
    for command in [deposit(EMPTY, 1), first_chunk(&[sale])] {
        let mut records = after([command]).ledger.records();
        records.push(closure.clone());
        let broken = registry_ledger::Ledger::load(records).unwrap().check_invariants();
        assert!(format!("{broken:?}").contains("though closed"), "{broken:?}");
    }
}
