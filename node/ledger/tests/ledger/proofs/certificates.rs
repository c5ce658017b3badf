//! A certificate says how things stand at its own place in the log.

use registry_ledger::journal::{EventKind, ProofEvent};
use registry_ledger::{
    CertificateSubject, Command, Fen, LedgerTime, Movement, PledgeId, PledgeState, ProofCommand,
    Quantity, Reason, StatementFigures,
};

use super::{certify, complied, of_cancellation, of_pledge, of_surrender, of_year, pledged};
use crate::compliance::correct;
use crate::controls::excess::return_excess;
use crate::fixture::*;
use crate::pledge::release;

fn standing(world: &mut Checked) -> (PledgeState, i64, u32) {
    match world.events_of(of_pledge(1)).as_slice() {
        [
            EventKind::Proof(ProofEvent::PledgeCertified {
                state,
                quantity,
                version,
                pledgor_uscc,
                ..
            }),
        ] => {
            assert_eq!(*pledgor_uscc, credit_code(1));
            (*state, quantity.0, *version)
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_release_shows_in_the_very_next_certificate() {
    let mut world = Checked::new(pledged());
    assert_eq!(standing(&mut world), (PledgeState::Active, 1_000, 3));
    world.outcome(PLEDGEE, release(3, None)).unwrap();
    let (state, _, version) = standing(&mut world);
    assert_eq!((state, version), (PledgeState::Released, 4));
}

#[test]
fn a_flood_of_one_asker_writes_one_event_a_minute() {
    let mut world = Checked::new(pledged());
    let asked = |world: &mut Checked, actor| event_of(world.outcome(actor, of_pledge(1)).unwrap());
    let first = asked(&mut world, PLEDGEE);
    assert_eq!(first, world.end().event);
    world = world.later(59_999);
    assert_eq!((asked(&mut world, PLEDGEE), world.end().event), (first, first));
    world = world.later(1);
    assert_eq!(asked(&mut world, PLEDGEE), first + 1);
    assert_eq!(asked(&mut world, PLEDGOR), first + 2, "nobody gets an event with another's name");
}

#[test]
fn a_firm_does_not_learn_of_the_pledges_of_others() {
    let mut world = pledged();
    assert_eq!(world.refused_as("firm/2", of_pledge(1)).reason, Reason::UnknownPledge);
}

#[test]
fn what_was_retired_is_certified_with_its_number() {
    let mut world = Checked::new(complied());
    let year = world.events_of(of_year(2020));
    let [EventKind::Proof(ProofEvent::ComplianceCertified { verified, surrendered, .. })] =
        year.as_slice()
    else {
        panic!("{year:?}");
    };
    assert_eq!((*verified, surrendered.as_slice()), (Quantity(300), &[(cea(), Quantity(300))][..]));
    assert!(matches!(
        world.events_of(of_surrender(SELLER, 1)).as_slice(),
        [EventKind::Proof(ProofEvent::SurrenderCertified {
            surrender: 1,
            quantity: Quantity(300),
            ..
        })]
    ));
    assert!(matches!(
        world.events_of(of_cancellation(SELLER, 1)).as_slice(),
        [EventKind::Proof(ProofEvent::CancellationCertified { cancellation: 1, quantity: Quantity(40), beneficiary, .. })]
            if beneficiary == "第九届军运会"
    ));
}

#[test]
fn two_callers_that_alternate_reuse_their_own_certificates() {
    let mut it = Checked::new(pledged());
    let before = it.end().event;
    let events = [PLEDGEE, PLEDGOR, PLEDGEE, PLEDGOR]
        .map(|actor| event_of(it.outcome(actor, of_pledge(1)).unwrap()) - before);
    assert_eq!(events, [1, 2, 1, 2]);
}

#[test]
fn a_statement_is_reused_if_only_its_last_event_and_its_number_of_entries_differ() {
    let statement = |entries, fen| {
        let (from, to, through_event) = (today(), today(), 20 + entries);
        let money = Movement { opening: Fen(0), added: Fen(fen), taken: Fen(0), closing: Fen(fen) };
        let (goods, cash) = (Vec::new(), vec![(ICBC, money)]);
        let figures =
            StatementFigures { from, to, after_event: 0, through_event, entries, goods, cash };
        certify(CertificateSubject::Statement { account: SELLER, figures: Box::new(figures) })
    };
    let mut it = Checked::new(pledged());
    let new_events = [statement(1, 5), statement(2, 5), statement(3, 6)]
        .map(|command| it.events_of(command).len());
    assert_eq!(new_events, [1, 0, 1]);
}

#[test]
fn no_certificate_states_a_surrender_of_zero_tonnes() {
    let lines = |it: &mut Checked| match it.events_of(of_year(2020)).as_slice() {
        [EventKind::Proof(ProofEvent::ComplianceCertified { surrendered, .. })] => {
            surrendered.clone()
        }
        other => panic!("{other:?}"),
    };
    let mut it = Checked::new(complied()).after([correct(1, 0), return_excess(1, 300)]);

    assert_eq!(it.refused(of_surrender(SELLER, 1)).reason, Reason::NotSurrendered);
    assert_eq!(lines(&mut it), []);
}

fn of_dated_pledge(activated_at: Option<LedgerTime>) -> Command {
    certify(CertificateSubject::DatedPledge { pledge: PledgeId(1), activated_at })
}

#[test]
fn a_dated_certificate_appends_the_time_and_the_issuer_to_the_older_encoding() {
    let (origin, text) = ("ets/a".to_owned(), "# issuer AB\nlog ets/a\n".to_owned());
    let policy = Command::Proof(ProofCommand::SetPolicy { origin, text });
    let mut world = at_least(16, pledged()).after([policy]);
    let [older, dated] = [of_pledge(1), of_dated_pledge(Some(LedgerTime(5)))].map(|command| {
        world.ok(command);
        let events = world.ledger.take_events();
        hex(&event_body(&decoded(&events.last().unwrap().bytes)))
    });
    let fields = older.strip_prefix("97").unwrap().strip_suffix("00").unwrap();
    assert_eq!(dated, format!("f7{fields}0a02414200"));
}

#[test]
fn an_active_pledge_is_not_certified_without_its_effective_time() {
    let mut world = at_least(16, pledged());
    assert_eq!(world.refused_as(PLEDGEE, of_dated_pledge(None)).reason, Reason::StaleVersion);
}
