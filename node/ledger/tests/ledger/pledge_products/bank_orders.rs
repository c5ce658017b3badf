//! A bank's second person, and the bytes of event 243 and record 113.

use registry_ledger::{
    BankId, Command, ControlsCommand, Fen, PledgeCommand, PledgeState, Quantity, Reason,
};

use super::{ACTIVE, DEFAULTED, assert_rejected, market, pledge};
use crate::fixture::*;

const MAKER: &str = "bank/102-li";
const CHECKER: &str = "bank/102-wu";

fn requirement(required: bool) -> Command {
    let document = "policy".to_owned();
    Command::Controls(ControlsCommand::SetBankSecondPerson { bank: ICBC, required, document })
}

fn bank_order(bank: BankId, command: PledgeCommand) -> Command {
    let command = Box::new(Command::Pledge(command));
    Command::Controls(ControlsCommand::BankOrder { bank, command })
}

fn release_of(quantity: Option<Quantity>) -> PledgeCommand {
    PledgeCommand::Release { pledge: ACTIVE, version: 3, quantity }
}

fn by_two_staff_members(world: &mut World, command: Command) {
    let approve = proposed_by(world, MAKER, command);
    happened(world);
    ok_as(world, CHECKER, approve);
}

fn with_requirement() -> World {
    let mut world = market();
    by_two_staff_members(&mut world, requirement(true));
    world
}

#[test]
fn no_single_identity_risks_collateral_until_two_lift_the_requirement() {
    let mut world = restarted(&mut with_requirement());
    let (claim, evidence_sha256) = (Fen(1), [9; 32]);
    for command in [
        release_of(None),
        release_of(Some(Quantity(1))),
        PledgeCommand::AcceptSubstitution { pledge: ACTIVE, version: 3 },
        PledgeCommand::Default { pledge: ACTIVE, version: 3, claim, evidence_sha256 },
        PledgeCommand::CorrectClaim { pledge: DEFAULTED, version: 4, claim, evidence_sha256 },
    ] {
        for actor in [PLEDGEE, MAKER] {
            let expected = (Reason::SecondPersonNeeded, "pledge_id");
            assert_rejected(&mut world, actor, Command::Pledge(command.clone()), expected);
        }
    }
    by_two_staff_members(&mut world, requirement(false));
    ok_as(&mut world, PLEDGEE, Command::Pledge(release_of(None)));
}

#[test]
fn only_two_named_staff_members_of_the_bank_decide() {
    for command in [requirement(false), bank_order(ICBC, release_of(None))] {
        for (maker, checker, reason) in [
            (MAKER, MAKER, Reason::SelfApproval),
            (MAKER, PLEDGEE, Reason::WrongDeciders),
            (PLEDGEE, CHECKER, Reason::WrongDeciders),
            (MAKER, OFFICER, Reason::WrongDeciders),
            (OFFICER, CHECKER, Reason::WrongDeciders),
            (MAKER, "bank/103-wu", Reason::WrongDeciders),
        ] {
            let mut world = with_requirement();
            let approve = proposed_by(&mut world, maker, command.clone());
            assert_eq!(world.refused_as(checker, approve).reason, reason, "{maker}, {checker}");
        }
    }
}

#[test]
fn an_order_executes_only_a_listed_operation_on_the_banks_own_pledge() {
    let mut world = with_requirement();
    let foreign = proposed_by(&mut world, "bank/103-li", bank_order(BankId(103), release_of(None)));
    assert_rejected(&mut world, "bank/103-wu", foreign, (Reason::NotCounterparty, "pledge_id"));

    let enforce =
        PledgeCommand::Enforce { pledge: DEFAULTED, version: 4, document: "d".to_owned() };
    let unlisted = proposed_by(&mut world, MAKER, bank_order(ICBC, enforce));
    assert_rejected(&mut world, CHECKER, unlisted, (Reason::Malformed, "order"));

    by_two_staff_members(&mut world, bank_order(ICBC, release_of(None)));
    assert_eq!(pledge(&world, ACTIVE).state, PledgeState::Released);
}

#[test]
fn the_requirement_is_golden() {
    let world = &mut market();
    let golden = |flag: &str| format!("f3 66 {flag} {} 00", text("policy"));
    // The proposal's event comes first.
    let event = world.ledger.next_event() + 1;
    by_two_staff_members(world, requirement(true));
    assert_event_bytes(&world.ledger.take_events()[0].bytes, CHECKER, &golden("01"));
    assert_record(world, "71 0066", &unsigned(event));

    by_two_staff_members(world, requirement(false));
    assert_event_bytes(&world.ledger.take_events()[0].bytes, CHECKER, &golden("00"));
    assert!(!has_record(world, 113));
}

#[test]
fn a_staff_member_always_needs_a_colleague_but_the_banks_own_system_does_not() {
    let mut world = at_least(registry_ledger::SAFE_BY_DEFAULT, market());
    by_two_staff_members(&mut world, requirement(false));
    let release = || Command::Pledge(release_of(None));
    assert_rejected(&mut world, MAKER, release(), (Reason::SecondPersonNeeded, "pledge_id"));
    by_two_staff_members(&mut world.clone(), bank_order(ICBC, release_of(None)));
    ok_as(&mut world, PLEDGEE, release());
}
