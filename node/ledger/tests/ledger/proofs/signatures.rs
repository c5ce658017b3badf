//! Who must sign what, and which key counts where in the log.

use registry_ledger::journal::{EventKind, PledgeEvent, ProofEvent};
use registry_ledger::{Command, Reason, Receipt, Request, Signed, SigningRole};

use super::{KEY, demand, pledged, register, revoke};
use crate::fixture::*;
use crate::pledge::release;

pub(crate) fn signed(key: [u8; 32], made_for: Option<&str>) -> Option<Signed> {
    let made_for = made_for.map(str::to_owned);
    Some(Signed { operation: 43, request: vec![1, 2], key, signature: [4; 64], made_for })
}

/// The events of a request.
pub(crate) fn send(
    world: &mut World,
    (actor, id): (&str, &str),
    signed: Option<Signed>,
    command: Command,
) -> Result<Vec<EventKind>, Reason> {
    let mut entry = world.entry(actor, command);
    entry.request = Some(Request { signed: signed.map(Box::new), ..Request::new(id, [7; 32]) });
    let before = world.ledger.journal().leaves();
    let outcome = world.ledger.apply(&entry).outcome;
    world.state_digest();
    let events = take_events(&mut world.ledger.clone()).into_iter();
    let new: Vec<_> = events.filter(|it| it.ordinal > before).map(|it| it.what).collect();
    assert_eq!(world.ledger.journal().leaves(), before + new.len() as u64);
    assert!(outcome.is_ok() || new.is_empty(), "a refusal wrote {new:?}");
    outcome.map(|_| new).map_err(|why| why.reason)
}

fn with_key() -> World {
    pledged().after([register(PLEDGEE, KEY)])
}

#[test]
fn the_signature_is_the_event_before_what_it_caused_and_is_written_once() {
    let mut world = with_key();
    let mut ask = || send(&mut world, (PLEDGEE, "a"), signed(KEY, Some("test")), release(3, None));
    let events = ask().unwrap();
    assert!(
        matches!(events[0], EventKind::Proof(ProofEvent::RequestSigned { key: KEY, .. })),
        "{events:?}"
    );
    assert!(
        matches!(events[1], EventKind::Pledge(PledgeEvent::PledgeReleased { .. })),
        "{events:?}"
    );
    assert_eq!(ask(), Ok(vec![]));
}

#[test]
fn a_signed_request_that_is_refused_leaves_no_event() {
    let stale = send(&mut with_key(), (PLEDGEE, "a"), signed(KEY, Some("test")), release(2, None));
    assert!(stale.is_err());
}

#[test]
fn a_wrong_signature_is_refused_and_uses_up_no_request_id() {
    let mut world = with_key().after([register("bank/103", [5; 32]), register(PLEDGEE, [6; 32])]);
    world.ok(revoke([6; 32]));
    world.ok(demand(SigningRole::Bank, Some("2021-12-16")));
    for (signature, reason) in [
        (None, Reason::SignatureNeeded),
        (signed(KEY, None), Reason::SignatureWrong),
        (signed(KEY, Some("the drill")), Reason::SignatureWrong),
        (signed([9; 32], Some("test")), Reason::UnknownKey),
        (signed([5; 32], Some("test")), Reason::UnknownKey),
        (signed([6; 32], Some("test")), Reason::UnknownKey),
    ] {
        assert_eq!(send(&mut world, (PLEDGEE, "a"), signature, release(3, None)), Err(reason));
    }
    send(&mut world, (PLEDGEE, "a"), signed(KEY, Some("test")), release(3, None)).unwrap();
}

#[test]
fn what_was_answered_is_answered_again_whatever_became_of_keys_and_demands() {
    for (mut world, signature) in [(pledged(), None), (with_key(), signed(KEY, Some("test")))] {
        send(&mut world, (PLEDGEE, "a"), signature.clone(), release(3, None)).unwrap();
        world.ok(if signature.is_some() { revoke(KEY) } else { register(PLEDGEE, KEY) });
        world = world.after([demand(SigningRole::Bank, Some("2021-12-16"))]);
        assert_eq!(send(&mut world, (PLEDGEE, "a"), signature, release(3, None)), Ok(vec![]));
    }
}

#[test]
fn a_demand_holds_from_its_day_for_its_role_and_for_what_binds() {
    let demanded = || pledged().after([demand(SigningRole::Bank, Some("2021-12-17"))]);
    let unsigned = |mut world, command| send(&mut world, (PLEDGEE, "a"), None, command).err();
    let to_midnight = 8 * HOUR_MS;
    assert_eq!(unsigned(demanded().later(to_midnight - 1), release(3, None)), None);
    let due = || demanded().later(to_midnight);
    assert_eq!(unsigned(due(), release(3, None)), Some(Reason::SignatureNeeded));

    assert_eq!(unsigned(due(), payment("P1", deposit(BUYER, 1))), None);
    assert_eq!(unsigned(due().after([demand(SigningRole::Bank, None)]), release(3, None)), None);
    let of_firms = pledged().after([demand(SigningRole::Firm, Some("2021-12-16"))]);
    assert_eq!(unsigned(of_firms, release(3, None)), None);
}

#[test]
fn officers_who_lost_their_keys_can_still_waive_the_demand() {
    let mut world = pledged().after([demand(SigningRole::Registry, Some("2021-12-16"))]);
    let command = register(CHECKER, KEY);
    let Receipt::Proposed { proposal, .. } = world.ok(propose(&command)) else { panic!() };
    let approve = Command::Approve(approval(proposal, command));
    let refused = world.refused_as(CHECKER, approve.clone());
    assert_eq!(refused.reason, Reason::SignatureNeeded);
    controlled(&mut world, demand(SigningRole::Registry, None)).unwrap();
    world.apply_as(CHECKER, approve).outcome.unwrap();
}

#[test]
fn an_identity_must_sign_while_it_has_a_key() {
    let keyed = || restarted(&mut with_key());
    let unsigned = |mut world| send(&mut world, (PLEDGEE, "a"), None, release(3, None)).map(drop);
    assert_eq!(unsigned(keyed()), Err(Reason::SignatureNeeded));
    assert_eq!(unsigned(keyed().after([revoke(KEY)])), Ok(()));
    send(&mut keyed(), (PLEDGEE, "a"), signed(KEY, Some("test")), release(3, None)).unwrap();
}

#[test]
fn an_officer_who_has_lost_a_key_can_approve_only_its_revocation() {
    let mut world = with_key().after([register(CHECKER, [6; 32])]);
    let refused = controlled(&mut world, revoke(KEY)).unwrap_err();
    assert_eq!(refused.reason, Reason::SignatureNeeded);
    controlled(&mut world, revoke([6; 32])).unwrap();
    controlled(&mut world, revoke(KEY)).unwrap();
}
