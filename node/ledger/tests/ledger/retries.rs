//! A retry is recognized by the values of its fields.

use registry_ledger::{Answer, Command, Entry, Fen, Request};

use crate::fixture::*;

/// `1000.00`, as the registry writes it.
pub(crate) const CANONICAL: [u8; 32] = [1; 32];

/// `1000`.
pub(crate) const SHORT: [u8; 32] = [2; 32];

/// `01000.0`.
pub(crate) const ODD: [u8; 32] = [3; 32];

/// Asks for the same deposit, written in one of these ways.
pub(crate) fn send_deposit(world: &mut World, id: &str, written: [u8; 32]) -> Answer {
    let command = Command::Deposit { account: BUYER, bank: ICBC, amount: Fen(100_000) };
    let canonical = (written != CANONICAL).then(|| Box::new(CANONICAL));
    let request = Some(Request { canonical, ..Request::new(id, written) });
    let entry = Entry { request, ..world.entry(PLEDGEE, payment(id, command)) };
    world.ledger.apply(&entry)
}

#[test]
fn a_retry_is_recognized_however_its_values_are_written() {
    let mut world = World::market();
    for (first, again) in [(CANONICAL, SHORT), (SHORT, CANONICAL), (SHORT, ODD)] {
        let id = format!("{}-{}", first[0], again[0]);

        let done = send_deposit(&mut world, &id, first);
        assert!(done.outcome.is_ok(), "{id}");
        let digest = world.state_digest();
        assert_eq!(send_deposit(&mut world, &id, again), done, "{id}");
        assert_eq!(world.state_digest(), digest, "{id} is booked once");
    }
}

#[test]
fn whose_id_is_used_is_told_what_became_of_the_first_request() {
    let mut world = World::market();
    let first = send_deposit(&mut world, "a", CANONICAL);
    let request = Some(Request::new("a", [9; 32]));
    let other = Entry { request, ..world.entry(PLEDGEE, payment("b", deposit(BUYER, 1))) };
    let refused = world.ledger.apply(&other).outcome.unwrap_err();
    let place = format!("carried out at log index {}", first.log_index);
    assert!(refused.to_string().contains(&place), "{refused}");
}
