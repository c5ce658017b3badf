//! A certificate says how things stand at its own place in the log.

use registry_ledger::journal::{EventKind, ProofEvent};
use registry_ledger::{PledgeState, Quantity, Reason};

use super::{complied, of_cancellation, of_pledge, of_surrender, of_year, pledged};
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
