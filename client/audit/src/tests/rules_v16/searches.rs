//! Forged search consents, search reports and verification codes.

use super::*;
use crate::tests::account_lifecycle::stories::pledged;
use crate::tests::pledges::parties;
use crate::{
    ComingSurrender, EncumbranceReport, InstrumentEncumbrances, PledgeParties, PledgeState,
};

const OTHER_BANK: &str = "bank/103";
const NO_CONSENT: &str = "search consent is in force";

fn consent(until: Option<u32>) -> Entry {
    let what = EventKind::SearchConsentSet { account: SELLER, bank: 103, until: until.map(date) };
    alone(A, (what, vec![]))
}

/// Returns another bank's search after [`pledged`], with a change to the true report.
fn search(change: impl FnOnce(&mut EncumbranceReport)) -> Entry {
    let line = |held, pledged| InstrumentEncumbrances {
        held,
        free: held - pledged,
        pledged,
        ..Default::default()
    };
    let deadline = date(20_211_231);
    let mut report = Box::new(EncumbranceReport {
        account: SELLER,
        uscc: SELLER_CODE.to_owned(),
        name: "Firm 1".to_owned(),
        issuer: String::new(),
        is_frozen: false,
        is_restricted: false,
        owes_reserve: false,
        instruments: vec![(code("CCER"), line(90, 0)), (cea(), line(21_100, 100))],
        surrenders: vec![ComingSurrender {
            year: 2020,
            verified: 1_000,
            shortfall: 1_000,
            deadline,
        }],
    });
    change(&mut report);
    alone(OTHER_BANK, (EventKind::EncumbrancesCertified { report }, vec![]))
}

#[test]
fn a_forged_search_report_is_found() {
    type Forgery = fn(&mut EncumbranceReport);
    let allowed = all![pledged(), consent(Some(DAY))];
    sound(&all![allowed, search(|_| {})]);
    let forgeries: [(Forgery, &str); 12] = [
        (|it| it.name.push('x'), "holder stated"),
        (|it| it.issuer.push('x'), "issuing body"),
        (|it| it.is_frozen = true, "freeze, restriction and debt"),
        (|it| it.is_restricted = true, "freeze, restriction and debt"),
        (|it| it.owes_reserve = true, "freeze, restriction and debt"),
        (|it| it.instruments[1].1.pledged = 0, "quantities stated"),
        (|it| it.instruments[1].1.free += 1, "quantities stated"),
        (|it| it.instruments[1].1.free -= 1, "quantities stated"),
        (|it| it.instruments.truncate(1), "quantities stated"),
        (|it| it.surrenders.clear(), "obligations stated"),
        (|it| it.surrenders[0].shortfall = 0, "obligations stated"),
        (|it| it.surrenders[0].deadline = date(DAY), "obligations stated"),
    ];
    for (forgery, finding) in forgeries {
        forged(&all![allowed, search(forgery)], finding);
    }
}

#[test]
fn a_search_without_a_consent_in_force_is_found() {
    let (given, search) = (consent(Some(DAY)), search(|_| {}));
    let older = EventKind::ConsentSet { account: SELLER, bank: 103, until: Some(date(DAY)) };
    forged(&all![pledged(), alone(A, (older, vec![])), search], NO_CONSENT);
    forged(&all![pledged(), given, consent(None), search], NO_CONSENT);
    forged(&all![pledged(), given, search.clone().later(DAY_MS)], NO_CONSENT);
    forged(&all![pledged(), given, search.clone().by(BANK)], NO_CONSENT);
    forged(&all![pledged(), search.clone().by("firm/2")], "actor");
    sound(&all![pledged(), search.clone().by(A), search.by(OFFICER)]);
}

#[test]
fn a_forged_search_consent_is_found() {
    forged(&[consent(Some(DAY)).by(OTHER_BANK)], "actor");
    forged(&[consent(Some(20_241_217))], "until the consent expires");
    forged(&[consent(None)], "once given");
    forged_under(15, &[consent(Some(DAY))], "version 16");
}

#[test]
fn a_verification_code_for_a_third_party_is_found() {
    let issued =
        |actor, parties| alone(actor, (EventKind::VerificationCodeIssued { parties }, vec![]));
    sound(&all![pledged(), issued(A, parties()), issued(BANK, parties())]);
    for stated in [parties(), PledgeParties { pledgee: 103, ..parties() }] {
        forged(&all![pledged(), issued(OTHER_BANK, stated)], "got the verification code");
    }
}

#[test]
fn a_certificate_of_a_private_pledge_for_another_bank_is_found() {
    let certificate = plain(EventKind::PledgeCertified {
        parties: parties(),
        version: 3,
        state: PledgeState::Active,
        instrument: cea(),
        tonnes: 100,
        stays: 0,
        filing_reference: "filing".to_owned(),
        activated_log_index: last_event(&story(16, &pledged())).log_index,
        pledgor_uscc: SELLER_CODE.to_owned(),
        pledgor_name: "Firm 1".to_owned(),
        pledgee_name: "ICBC".to_owned(),
    })
    .by(OTHER_BANK);
    let private = row(1, ParameterName::PrivatePledges, "", "on");
    sound(&all![pledged(), certificate]);
    forged(&all![pledged(), private, certificate], "is its pledgee");
    forged(&all![pledged(), private, consent(Some(DAY)), certificate], "is its pledgee");
    sound(&all![pledged(), private, certificate.by(BANK)]);
    forged_under(15, &[private], "version 16");
}
