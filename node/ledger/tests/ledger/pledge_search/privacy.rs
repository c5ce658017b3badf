//! Verification codes, and the parameter `private-pledges`.

use registry_ledger::{
    BankId, CertificateSubject, Command, PledgeId, ProofCommand, Reason, VerificationCode,
};

use super::{PLEDGE, SEARCHER, consent_for_today, issue_code};
use crate::fixture::*;
use crate::pledge::active;

fn new_code(world: &mut World, actor: &str) -> VerificationCode {
    ok_as(world, actor, issue_code(PLEDGE));
    VerificationCode::of_salt(&take_events(&mut world.ledger).pop().unwrap().salt.unwrap())
}

#[test]
fn only_the_latest_code_of_a_party_verifies_its_own_pledge() {
    let mut world = active();
    let [replaced, current] = [ANNA, PLEDGEE].map(|actor| new_code(&mut world, actor));
    for actor in [SEARCHER, "firm/2", OFFICER] {
        assert_eq!(world.refused_as(actor, issue_code(PLEDGE)).reason, Reason::NotCounterparty);
    }
    assert_eq!(world.refused_as(PLEDGOR, issue_code(PledgeId(2))).reason, Reason::UnknownPledge);
    let ledger = reloaded(&mut world);
    ledger.check_verification_code(PLEDGE, current).unwrap();
    for (pledge, wrong) in [(PLEDGE, replaced), (PledgeId(2), current)] {
        let refused = ledger.check_verification_code(pledge, wrong).unwrap_err();
        assert_eq!(why(&refused), (Reason::NoConsent, "verification_code"));
    }
}

#[test]
fn a_code_has_sixteen_hexadecimal_digits_in_any_case_and_width() {
    for typed in ["0F0A-91C2-77DE-0B45", " 0f0a 91c2 77de0b45", "０Ｆ０Ａ－91C2-77DE-0B45"] {
        assert_eq!(VerificationCode::parse(typed).unwrap().to_string(), "0F0A-91C2-77DE-0B45");
    }
    for typed in
        ["", "F0A91C277DE0B45", "+F0A91C277DE0B45", "00F0A91C277DE0B45", "OF0A91C277DE0B45"]
    {
        let refused = VerificationCode::parse(typed).unwrap_err();
        assert_eq!(why(&refused), (Reason::Malformed, "verification_code"), "{typed}");
    }
}

#[test]
fn a_search_consent_opens_a_private_pledge_but_not_its_certificate() {
    let (origin, text) = ("ets/a".to_owned(), "log ets/a\n".to_owned());
    let private = active().after([Command::Proof(ProofCommand::SetPolicy { origin, text })]);

    let allowed = private.clone().after([consent_for_today()]);
    let expired = allowed.clone().later(DAY_MS);
    let certify = || Command::Proof(ProofCommand::Certify(CertificateSubject::Pledge(PLEDGE)));
    let hidden = Some(Reason::NoConsent);
    for (mut world, read) in [(private, hidden), (allowed, None), (expired, hidden)] {
        for actor in [PLEDGOR, PLEDGEE, OFFICER] {
            ok_as(&mut world, actor, certify());
        }
        let checked = world.ledger.check_pledge_reader(BankId(103), PLEDGE, world.ledger.today());
        assert_eq!(checked.err().map(|it| it.reason), read);
        for actor in [SEARCHER, "bank/103-li"] {
            assert_eq!(world.apply_as(actor, certify()).outcome.err().map(|it| it.reason), hidden);
        }
    }
}
