//! Making and ending an undertaking.

use registry_ledger::journal::{EventKind, PledgeEvent};
use registry_ledger::{
    AccountId, BankId, ComplianceStep, Fen, Quantity, Reason, UNDERTAKINGS_LIMIT, UndertakingTerms,
};

use super::{
    BORROWER, apply_file, assert_rejected, end_undertaking, events_as, market, open_undertakings,
    row, terms, undertake, undertaken,
};
use crate::compliance::record;
use crate::fixture::*;

#[test]
fn an_undertaking_is_listed_and_ties_up_nothing() {
    let mut it = Checked::new(market());
    let (before, id) = (it.world.ledger.accounts_after(0, 99), it.world.ledger.next_event());
    let made = EventKind::Pledge(PledgeEvent::UndertakingMade {
        account: SELLER,
        terms: Box::new(terms()),
    });
    assert_eq!(events_as(&mut it, "firm/1-a", undertake(SELLER, terms())), [made]);

    // The firm has enough allowances already, but the undertaking waits for an allocation.
    assert_eq!(it.events_of(registry_ledger::Command::ExpireDue), []);
    assert_eq!(it.world.ledger.accounts_after(0, 99), before);
    let listed: Vec<_> = it.world.ledger.undertakings_from(AccountId(0)).collect();
    assert_eq!(listed, [(SELLER, id, &terms())]);
}

type Change = fn(&mut UndertakingTerms);

#[test]
fn each_invalid_term_is_rejected_with_its_field() {
    use Reason::{BadCharacter, FieldMissing, NotPositive, OutOfRange, TooLong, UnknownBank};
    let cases: [(Change, Reason, &str); 19] = [
        (|it| it.bank = BankId(999), UnknownBank, "bank_id"),
        (|it| it.instrument = ccer(), OutOfRange, "instrument"),
        (|it| it.quantity = Quantity(0), NotPositive, "quantity_tco2e"),
        (|it| it.quantity = Quantity(i64::MIN), NotPositive, "quantity_tco2e"),
        (|it| it.contract.clear(), FieldMissing, "contract"),
        (|it| it.contract = "碳".repeat(67), TooLong, "contract"),
        (|it| it.contract = "a\nb".to_owned(), BadCharacter, "contract"),
        (|it| it.principal = Fen(0), OutOfRange, "principal_yuan"),
        (|it| it.ceiling = Fen(1_999_999), OutOfRange, "max_secured_yuan"),
        (|it| it.maturity = monday(), OutOfRange, "maturity_date"),
        (|it| it.loan_to_value_bp = 0, OutOfRange, "loan_to_value_bp"),
        (|it| it.loan_to_value_bp = 10_001, OutOfRange, "loan_to_value_bp"),
        (|it| it.warning_bp = 0, OutOfRange, "warning_bp"),
        (|it| it.warning_bp = 10_001, OutOfRange, "warning_bp"),
        (|it| it.disposal_bp = 0, OutOfRange, "disposal_bp"),
        (|it| it.disposal_bp = 9_001, OutOfRange, "disposal_bp"),
        (|it| it.cure_period_ms = DAY_MS - 1, OutOfRange, "cure_period_ms"),
        (|it| it.cure_period_ms = 90 * DAY_MS + 1, OutOfRange, "cure_period_ms"),
        (|it| it.cure_period_ms = i64::MIN, OutOfRange, "cure_period_ms"),
    ];
    let mut world = market();
    for (change, reason, field) in cases {
        let mut changed = terms();
        change(&mut changed);
        let expected = (reason, &*format!("terms.{field}"));
        assert_rejected(&mut world, BORROWER, undertake(EMPTY, changed), expected);
    }
}

#[test]
fn terms_at_their_bounds_are_accepted() {
    let changes: [Change; 6] = [
        |it| it.instrument = code("CEA-2026"),
        |it| it.ceiling = it.principal,
        |it| it.maturity = date("2021-12-21"),
        |it| (it.loan_to_value_bp, it.warning_bp, it.disposal_bp) = (10_000, 10_000, 10_000),
        |it| it.cure_period_ms = DAY_MS,
        |it| it.cure_period_ms = 90 * DAY_MS,
    ];
    let mut world = market();
    for change in changes {
        let mut changed = terms();
        change(&mut changed);
        ok_as(&mut world, BORROWER, undertake(EMPTY, changed));
    }
}

#[test]
fn only_the_firm_of_an_open_emitters_account_makes_an_undertaking() {
    let mut world = market().after([open_account(7), unlimited(AccountId(7))]);
    for stranger in [OFFICER, PLEDGEE, "firm/1", "firm/66", "province/42"] {
        let rejection = world.refused_as(stranger, undertake(EMPTY, terms()));
        assert_eq!(rejection.reason, Reason::NotCounterparty, "{stranger}");
    }
    world.ok(close(EMPTY, None));
    for (account, reason) in [
        (FUND, Reason::AccountKind),
        (OWN, Reason::AccountKind),
        (AccountId(7), Reason::ProvinceMissing),
        (NOBODY, Reason::UnknownAccount),
        (EMPTY, Reason::AccountClosed),
    ] {
        let (firm, command) = (format!("firm/{}", account.0), undertake(account, terms()));
        assert_rejected(&mut world, &firm, command, (reason, "account_id"));
    }
}

#[test]
fn a_vintage_with_a_final_allocation_takes_no_undertaking() {
    let mut world = market().after([record(EMPTY, 2020, 500)]);
    apply_file(&mut world, ComplianceStep::FinalAllocation, 2020, row(EMPTY, 500));
    let expected = (Reason::AlreadyAllocated, "terms.instrument");
    assert_rejected(&mut world, BORROWER, undertake(EMPTY, terms()), expected);
    let later = UndertakingTerms { instrument: code("CEA-2021"), ..terms() };
    ok_as(&mut world, BORROWER, undertake(EMPTY, later));
    ok_as(&mut world, "firm/1", undertake(SELLER, terms()));
}

#[test]
fn the_limit_counts_only_the_firms_own_open_undertakings() {
    let (mut world, first) = undertaken(terms());
    for _ in 1..UNDERTAKINGS_LIMIT {
        ok_as(&mut world, BORROWER, undertake(EMPTY, terms()));
    }
    let expected = (Reason::TooLong, "account_id");
    assert_rejected(&mut world, BORROWER, undertake(EMPTY, terms()), expected);
    ok_as(&mut world, "firm/1", undertake(SELLER, terms()));
    ok_as(&mut world, BORROWER, end_undertaking(EMPTY, first));
    ok_as(&mut world, BORROWER, undertake(EMPTY, terms()));
}

#[test]
fn the_firm_or_its_bank_ends_an_undertaking_once() {
    for party in [BORROWER, "firm/6-a", PLEDGEE] {
        let (world, id) = undertaken(terms());
        let mut it = Checked::new(world);
        let ended = EventKind::Pledge(PledgeEvent::UndertakingEnded {
            undertaking: id,
            account: EMPTY,
            bank: ICBC,
        });
        assert_eq!(events_as(&mut it, party, end_undertaking(EMPTY, id)), [ended]);
        assert_eq!(open_undertakings(&it.world), []);
        let expected = (Reason::UnknownUndertaking, "undertaking_id");
        assert_rejected(&mut it.world, party, end_undertaking(EMPTY, id), expected);
    }
}

#[test]
fn a_stranger_cannot_tell_whether_an_undertaking_exists() {
    let (mut with, id) = undertaken(terms());
    let mut without = market();
    for stranger in ["bank/103", "bank/1020", "firm/1", "firm/66", OFFICER] {
        let rejection = with.refused_as(stranger, end_undertaking(EMPTY, id));
        assert_eq!(rejection.reason, Reason::UnknownUndertaking);
        assert_eq!(rejection, without.refused_as(stranger, end_undertaking(EMPTY, id)));
    }
    let expected = (Reason::UnknownUndertaking, "undertaking_id");
    assert_rejected(&mut with, "firm/1", end_undertaking(SELLER, id), expected);
}

#[test]
fn an_open_undertaking_prevents_the_accounts_closure() {
    let (mut world, id) = undertaken(terms());
    assert_rejected(&mut world, OFFICER, close(EMPTY, None), (Reason::AccountInUse, "account_id"));
    ok_as(&mut world, PLEDGEE, end_undertaking(EMPTY, id));
    world.ok(close(EMPTY, None));
}
