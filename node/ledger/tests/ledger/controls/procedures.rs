//! One officer or one representative cannot act alone on value.

use registry_ledger::{BankId, Command, Fen, Price, Reason};

use super::{assert_accepted, assert_rejected, assert_rejects, proposed};
use crate::carry_over;
use crate::cash::{allocate, fee, give_back, suspense};
use crate::compliance::{apply, record};
use crate::fixture::*;
use crate::holder::{deeds, firms};

#[test]
fn each_operation_on_value_needs_an_order_of_two_officers() {
    let world = market().after([payment("P1", suspense(ICBC, Fen(100)))]);
    let commands = [
        Command::OpenBank { bank: BankId(104), name: "中国银行".to_owned() },
        Command::RegisterInstrument { instrument: code("CEA-2022"), reference_price: Price(1) },
        Command::SetUsableUntil { instrument: cea(), usable_until: Some(date("2022-01-31")) },
        Command::SetHolidays(vec![date("2022-01-03")]),
        fee(BUYER, ICBC, Fen(1)),
        allocate(ICBC, POOR, Fen(100)),
        payment("P1", allocate(ICBC, POOR, Fen(100))),
        give_back(ICBC, Fen(100)),
        assign(SELLER, shanghai()),
        assign(OWN, shanghai()),
        record(SELLER, 2020, 0),
    ];
    for command in commands {
        let mut it = assert_rejects(world.clone(), OFFICER, command.clone(), SECOND_OFFICER);
        let approval = proposed(&mut it, OFFICER, order_of_officers(command));
        assert_rejected(&mut it, OFFICER, approval.clone(), (Reason::SelfApproval, "proposal_id"));
        assert_accepted(&mut it, CHECKER, approval);
    }
}

#[test]
fn an_ordered_fee_takes_exactly_its_amount() {
    let it = Checked::new(market()).after([order_of_officers(fee(BUYER, ICBC, Fen(250)))]);
    assert_eq!(available(&it.world, BUYER), MONEY.0 - 250);
}

#[test]
fn a_province_records_emissions_and_a_firm_takes_back_its_application_alone() {
    assert_accepted(&mut Checked::new(market()), "province/42", record(SELLER, 2020, 5));

    let limit = carry_over::fix(&[carry_over::figures(SELLER, 5_000_000, 20_001)]);
    let world = carry_over::cut_off().after([limit, carry_over::apply(SELLER, 10)]);
    let decline = carry_over::decline(SELLER, 1);
    let mut it = assert_rejects(world, OFFICER, decline.clone(), SECOND_OFFICER);
    assert_accepted(&mut it, ANNA, decline);
}

#[test]
fn two_officers_cannot_order_what_is_not_theirs() {
    let mut it = Checked::new(market());
    let nested = order_of_officers(fee(BUYER, ICBC, Fen(1)));
    for command in [payment("P1", deposit(POOR, 1)), withdraw(BUYER, ICBC, Fen(1)), nested] {
        assert_rejected(&mut it, OFFICER, order_of_officers(command), (Reason::Malformed, "order"));
    }
}

#[test]
fn a_firm_without_limits_commits_nothing_through_one_representative() {
    for deed in deeds() {
        let world = firms().after([set_limits(SELLER, None)]);
        let mut it = assert_rejects(world, ANNA, deed.command.clone(), SECOND_PERSON);
        assert_accepted(&mut it, BO, order(SELLER, deed.command));
    }
}

#[test]
fn one_representative_acts_within_the_firms_limits_and_one_officer_does_not() {
    let world = firms().after([set_limits(SELLER, Some(allowance(100, 5_000)))]);
    for command in [withdraw(SELLER, ICBC, Fen(1)), apply(SELLER, 2020, cea(), 1)] {
        assert_rejects(world.clone(), OFFICER, command, SECOND_PERSON);
    }
    let mut it = Checked::new(world);
    assert_rejected(&mut it, ANNA, withdraw(SELLER, ICBC, Fen(5_001)), SECOND_PERSON);
    assert_accepted(&mut it, ANNA, withdraw(SELLER, ICBC, Fen(5_000)));
}
