//! Suspensions, applications, and the outcomes of proposals.

use registry_ledger::{
    AccountId, AccountKind, Applicant, Application, Command, DailyTotals, Decision, Fen,
    MAKERS_OUTCOMES_LIMIT, NewPerson, OUTCOME_RETENTION_MS, ProposalId, Reason, Receipt,
    RosterCommand,
};

use crate::fixture::*;

fn suspend(identity: &str) -> Command {
    let (identity, reason) = (identity.to_owned(), "lost".to_owned());
    Command::Roster(RosterCommand::Suspend { identity, reason })
}

fn reinstate(identity: &str) -> Command {
    let (identity, document) = (identity.to_owned(), "found".to_owned());
    Command::Roster(RosterCommand::Reinstate { identity, document })
}

fn application(applicant: Applicant, name: &str, seed: u8) -> Command {
    let person = NewPerson { name: name.to_owned(), tls_key_sha256: [2; 32], signing_key: None };
    Command::Roster(RosterCommand::Accept(Box::new(Application {
        sha256: [seed; 32],
        applicant,
        person: Some(person),
        limits: None,
        document: "d".to_owned(),
    })))
}

fn new_firm(number: u32) -> Applicant {
    let (uscc, name) = (credit_code(number), "新电厂".to_owned());
    Applicant::New { uscc, name, kind: AccountKind::Emitter, province: Some(hubei()) }
}

fn withdrawal() -> Command {
    order(SELLER, withdraw(SELLER, ICBC, Fen(5)))
}

fn proposed(world: &mut World, maker: &str) -> ProposalId {
    let Command::Approve(approval) = proposed_by(world, maker, withdrawal()) else { panic!() };
    approval.proposal
}

#[test]
fn a_suspension_stops_the_person_and_closes_the_persons_proposals_for_ever() {
    let mut world = market().after([deposit(SELLER, 100)]);
    let approval = proposed_by(&mut world, ANNA, withdrawal());
    ok_as(&mut world, BO, suspend(ANNA));
    let mut world = restarted(&mut world);
    let own = withdraw(SELLER, ICBC, Fen(1));
    assert_eq!(world.refused_as(ANNA, own.clone()).reason, Reason::PersonSuspended);
    assert_eq!(world.refused_as(BO, suspend(ANNA)).reason, Reason::PersonSuspended);

    world.ok(reinstate(ANNA));
    assert_eq!(world.refused_as(BO, approval).reason, Reason::UnknownProposal);
    assert_eq!(world.refused_as(OFFICER, reinstate(ANNA)).reason, Reason::NotSuspended);
    ok_as(&mut world, ANNA, own);
}

#[test]
fn only_a_colleague_or_an_officer_suspends_and_nobody_suspends_an_officer() {
    let mut world = market();
    for (actor, identity) in [("firm/2-a", ANNA), ("firm/11-a", ANNA), ("bank/102-a", "bank/102")] {
        assert_eq!(world.refused_as(actor, suspend(identity)).reason, Reason::NotColleague);
    }
    for identity in [CHECKER, "exchange/sh", "firm/01-a", "firm/1-"] {
        assert_eq!(world.refused_as(OFFICER, suspend(identity)).reason, Reason::Malformed);
    }
    world.ok(suspend("bank/102"));
    assert!(reinstate(ANNA).needs_checker() && application(new_firm(90), "li", 1).needs_checker());
}

#[test]
fn an_application_opens_the_account_and_admits_its_person_once() {
    let mut world = market();
    let Receipt::Account(AccountId(id)) = world.ok(application(new_firm(90), "li", 1)) else {
        panic!("no account was opened");
    };
    let mut world = restarted(&mut world);
    let person = world.ledger.person_of_application(&[1; 32]).unwrap();
    assert_eq!(person.identity, format!("firm/{id}-li"));

    let digest = world.state_digest();
    assert_eq!(
        world.refused_as(OFFICER, application(new_firm(91), "li", 1)).reason,
        Reason::ApplicationUsed
    );
    assert_eq!(
        world.refused_as(OFFICER, application(new_firm(91), "李", 2)).reason,
        Reason::Malformed
    );
    assert_eq!(world.state_digest(), digest, "a rejected application opened its account");
}

#[test]
fn an_old_application_cannot_restore_the_limits_or_the_key_that_a_later_one_replaced() {
    let firm = || Applicant::Known("firm/1".to_owned());
    let limits = |seed| {
        Command::Roster(RosterCommand::Accept(Box::new(Application {
            sha256: [seed; 32],
            applicant: firm(),
            person: None,
            limits: Some(DailyTotals::default()),
            document: "d".to_owned(),
        })))
    };
    let keys = |seed| application(firm(), "li", seed);
    let mut world = restarted(&mut market().after([limits(1), limits(2), keys(3), keys(4)]));
    for old in [limits(1), keys(3)] {
        assert_eq!(world.refused_as(OFFICER, old).reason, Reason::ApplicationUsed);
    }
}

#[test]
fn an_application_cannot_undo_a_suspension() {
    let mut world = market().after([suspend("firm/1-li")]);
    let again = application(Applicant::Known("firm/1".to_owned()), "li", 1);
    assert_eq!(world.refused_as(OFFICER, again).reason, Reason::PersonSuspended);
}

#[test]
fn the_events_about_persons_are_golden() {
    let world = &mut market();
    let (name, li) = (text("firm/1"), text("firm/1-li"));
    assert_events(world, suspend("firm/1-li"), &[&format!("f8 {li} {} 00", text("lost"))]);
    assert_events(world, reinstate("firm/1-li"), &[&format!("f9 {li} {} 00", text("found"))]);
    let accepted = format!("fa {} {name} {li} 00 0164 00", hex(&[1; 32]));
    assert_events(world, application(Applicant::Known("firm/1".to_owned()), "li", 1), &[&accepted]);
    // The person, the application, and the bank that booked the market's money.
    assert_eq!(checked_records(world, 121..=122).len(), 3);
}

#[test]
fn an_outcome_names_its_decider_and_is_removed_when_it_is_old_or_surplus() {
    let mut world = market();
    let first = proposed(&mut world, ANNA);
    ok_as(&mut world, BO, Command::Decline { proposal: first, reason: "wrong month".to_owned() });
    let outcome = restarted(&mut world).ledger.proposal_outcome(first).unwrap().clone();
    assert_eq!((outcome.decision, &*outcome.decider), (Decision::Declined, BO));
    assert_eq!((&*outcome.reason, outcome.content), ("wrong month", content(&withdrawal())));
    assert_eq!(checked_records(&mut world, 119..=119).len(), 1);

    for _ in 0..=MAKERS_OUTCOMES_LIMIT {
        let id = proposed(&mut world, BO);
        ok_as(&mut world, BO, Command::WithdrawProposal(id));
    }
    assert_eq!(world.ledger.outcomes_of(BO).count(), MAKERS_OUTCOMES_LIMIT);
    assert_eq!(world.ledger.outcomes_of(ANNA).count(), 1, "one maker displaced another's outcome");

    let last = proposed(&mut world, ANNA);
    let world = world.later(OUTCOME_RETENTION_MS + 1).after([Command::ExpireDue]);
    let kept: Vec<_> = world.ledger.outcomes_of(ANNA).map(|(id, it)| (id, it.decision)).collect();
    assert_eq!(kept, [(last, Decision::Expired)]);
}
