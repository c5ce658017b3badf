//! Maker and checker are two persons, not two TLS certificates.

use registry_ledger::{Command, ControlsCommand, Fen, IDENTITIES_PER_PERSON_LIMIT, Reason};

use super::{assert_accepted, assert_rejected, document, proposed};
use crate::fixture::*;

const SPARE: &str = "registry/officer-1-spare";
const ONE_PERSON: (Reason, &str) = (Reason::SelfApproval, "proposal_id");

pub(crate) fn register(person: &str, identities: &[&str]) -> Command {
    let identities = identities.iter().map(|it| (*it).to_owned()).collect();
    let (person, document) = (person.to_owned(), document());
    Command::Controls(ControlsCommand::RegisterPerson { person, identities, document })
}

#[test]
fn a_registered_person_cannot_approve_with_a_second_identity() {
    let mut it = Checked::new(market());
    let approval = proposed(&mut it, OFFICER, issue_of(POOR, cea(), 1));
    it.play(register("Li", &[OFFICER, SPARE]));
    it.play(register("Wang", &[CHECKER]));
    assert_rejected(&mut it, SPARE, approval.clone(), ONE_PERSON);
    assert_accepted(&mut it, CHECKER, approval);
}

#[test]
fn two_representatives_must_be_two_persons_too() {
    let mut it = Checked::new(market()).after([register("Anna", &[ANNA, BO])]);
    let approval = proposed(&mut it, ANNA, order(SELLER, withdraw(SELLER, ICBC, Fen(1))));
    assert_rejected(&mut it, BO, approval, ONE_PERSON);
}

#[test]
fn a_new_list_replaces_the_persons_earlier_list() {
    for identities in [&[OFFICER][..], &[]] {
        let commands = [register("Li", &[OFFICER, SPARE]), register("Li", identities)];
        let mut it = Checked::new(market()).after(commands);
        let approval = proposed(&mut it, OFFICER, issue_of(POOR, cea(), 1));
        assert_accepted(&mut it, SPARE, approval);
    }
}

#[test]
fn two_deciders_cannot_register_themselves_as_one_person() {
    let mut it = Checked::new(market());
    let approval = proposed(&mut it, OFFICER, register("Li", &[OFFICER, CHECKER]));
    assert_rejected(&mut it, CHECKER, approval.clone(), ONE_PERSON);
    assert_accepted(&mut it, "registry/officer-3", approval);
}

#[test]
fn an_identity_is_well_formed_and_belongs_to_one_person() {
    let mut it = Checked::new(market()).after([register("Li", &[OFFICER])]);
    let names: Vec<_> = (0..=IDENTITIES_PER_PERSON_LIMIT).map(|n| format!("firm/1-{n}")).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    let cases = [
        (register("Wang", &[CHECKER, OFFICER]), (Reason::KeyUsed, "identities")),
        (register("Wang", &["officer-2"]), (Reason::Malformed, "identities")),
        (register("", &[CHECKER]), (Reason::FieldMissing, "person")),
        (register("Wang", &names), (Reason::TooLong, "identities")),
    ];
    for (command, expected) in cases {
        assert_rejected(&mut it, OFFICER, command, expected);
    }
    it.play(register("Wang", &names[1..]));
}
