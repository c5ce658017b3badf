//! Naming and removing the insurer of a pledge.

use registry_ledger::journal::{EventKind, PledgeEvent};
use registry_ledger::{AccountId, Command, Fen, Insurance, PledgeId, PledgeProductCommand, Reason};

use super::{
    ACTIVE, DEFAULTED, INSURER, assert_rejected, events_as, insured, market, name_insurer, pledge,
    remove_insurer, take_over, waive,
};
use crate::cash::confirm;
use crate::fixture::*;
use crate::pledge::{CLAIM, offer, offered, release};

fn insured_by(world: &World, insurer: AccountId) -> Vec<(PledgeId, Insurance)> {
    let all = world.ledger.insured_after(insurer, PledgeId(0));
    all.map(|(id, insurance)| (id, insurance.clone())).collect()
}

#[test]
fn the_pledgor_names_an_insurer_and_the_pledgee_removes_it() {
    let mut it = Checked::new(market());
    let before = pledge(&it.world, ACTIVE);
    let (of, policy) = (before.to_ref(), "P-1".to_owned());
    let named = EventKind::Pledge(PledgeEvent::InsurerNamed {
        pledge: of,
        insurer: FUND,
        policy: policy.clone(),
    });
    assert_eq!(events_as(&mut it, "firm/1-a", name_insurer(ACTIVE, FUND)), [named]);
    assert_eq!(insured_by(&it.world, FUND), [(ACTIVE, Insurance { policy, paid: None })]);
    assert_eq!(insured_by(&it.world, SELLER), []);
    assert_eq!(pledge(&it.world, ACTIVE), before);

    let removed = EventKind::Pledge(PledgeEvent::InsurerRemoved { pledge: of, insurer: FUND });
    assert_eq!(events_as(&mut it, PLEDGEE, remove_insurer(ACTIVE)), [removed]);
    assert_eq!(insured_by(&it.world, FUND), []);
    it.outcome(PLEDGOR, name_insurer(ACTIVE, FUND)).unwrap();
}

#[test]
fn each_invalid_naming_is_rejected_with_its_field() {
    let mut world = market();
    for stranger in [PLEDGEE, INSURER, OFFICER, "firm/11"] {
        let expected = (Reason::NotCounterparty, "pledge_id");
        assert_rejected(&mut world, stranger, name_insurer(ACTIVE, FUND), expected);
    }
    let under = |policy: &str| {
        let (pledge, insurer, policy) = (ACTIVE, FUND, policy.to_owned());
        Command::PledgeProduct(PledgeProductCommand::NameInsurer { pledge, insurer, policy })
    };
    for (command, expected) in [
        (name_insurer(PledgeId(9), FUND), (Reason::UnknownPledge, "pledge_id")),
        (name_insurer(DEFAULTED, FUND), (Reason::PledgeNotActive, "pledge_id")),
        (name_insurer(ACTIVE, NOBODY), (Reason::UnknownAccount, "insurer_account_id")),
        (name_insurer(ACTIVE, BUYER), (Reason::AccountKind, "insurer_account_id")),
        (name_insurer(ACTIVE, OWN), (Reason::AccountKind, "insurer_account_id")),
        (under(" "), (Reason::FieldMissing, "insurance_policy")),
        (under(&"x".repeat(201)), (Reason::TooLong, "insurance_policy")),
        (under("a\u{202e}b"), (Reason::BadCharacter, "insurance_policy")),
    ] {
        assert_rejected(&mut world, PLEDGOR, command, expected);
    }
    let expected = (Reason::InsurerNamed, "pledge_id");
    assert_rejected(&mut insured(), PLEDGOR, name_insurer(ACTIVE, FUND), expected);

    let mut closed = world.clone().after([withdraw(FUND, ICBC, Fen(CLAIM))]);
    ok_as(&mut closed, PLEDGEE, confirm(ICBC, 1));
    closed.ok(close(FUND, None));
    let expected = (Reason::AccountClosed, "insurer_account_id");
    assert_rejected(&mut closed, PLEDGOR, name_insurer(ACTIVE, FUND), expected);

    ok_as(&mut world, PLEDGEE, release(3, None));
    let expected = (Reason::PledgeNotActive, "pledge_id");
    assert_rejected(&mut world, PLEDGOR, name_insurer(ACTIVE, FUND), expected);
}

#[test]
fn an_institution_cannot_insure_its_own_pledge() {
    let mut world = market().after([issue_of(FUND, cea(), 1_000)]);
    ok_as(&mut world, INSURER, offered(registry_ledger::PledgeOffer { pledgor: FUND, ..offer() }));
    let expected = (Reason::AccountKind, "insurer_account_id");
    assert_rejected(&mut world, INSURER, name_insurer(PledgeId(3), FUND), expected);
}

#[test]
fn only_the_pledgee_removes_an_insurer() {
    let mut world = insured();
    for stranger in [PLEDGOR, INSURER, OFFICER, "bank/103"] {
        let expected = (Reason::NotCounterparty, "pledge_id");
        assert_rejected(&mut world, stranger, remove_insurer(DEFAULTED), expected);
    }
    let unknown = remove_insurer(PledgeId(9));
    assert_rejected(&mut world, PLEDGEE, unknown, (Reason::UnknownPledge, "pledge_id"));
    ok_as(&mut world, PLEDGEE, remove_insurer(DEFAULTED));
    let expected = (Reason::NotInsured, "pledge_id");
    assert_rejected(&mut world, PLEDGEE, remove_insurer(DEFAULTED), expected);
    assert_rejected(&mut world, INSURER, take_over(FUND, DEFAULTED, CLAIM), expected);
}

#[test]
fn a_stranger_cannot_tell_whether_a_pledge_is_insured() {
    let (mut with, mut without) = (insured(), market());
    for (stranger, command) in [
        ("firm/2", name_insurer(ACTIVE, FUND)),
        ("bank/103", remove_insurer(ACTIVE)),
        ("firm/2", take_over(FUND, DEFAULTED, CLAIM)),
        ("firm/2", waive(FUND, DEFAULTED)),
    ] {
        let rejection = with.refused_as(stranger, command.clone());
        assert_eq!(rejection.reason, Reason::NotCounterparty);
        assert_eq!(rejection, without.refused_as(stranger, command));
    }
}

#[test]
fn a_firm_cannot_tell_whether_a_pledge_that_it_does_not_insure_exists() {
    let (mut with, mut without) = (insured(), with_provinces());
    for command in [take_over(BUYER, DEFAULTED, 1), waive(BUYER, DEFAULTED)] {
        let rejection = with.refused_as("firm/2", command.clone());
        assert_eq!(rejection.reason, Reason::NotInsured);
        assert_eq!(rejection, without.refused_as("firm/2", command));
    }
}
