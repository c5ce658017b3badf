//! Certificates that lie, and signatures that are forged, misplaced or missing.

use prost::Message as _;
use registry_proof::request::{Operation, RequestSignature};
use registry_proto::registry::ReleasePledgeRequest;

use super::*;

fn pledged() -> Story {
    let offered = Story::under(11).by(FIRM, offer(|_| {}), taken(100));
    offered.by(BANK, accept(), vec![]).controlled(activate(), vec![])
}

fn called() -> (String, String) {
    (format!("91330100799655058{SELLER}"), format!("Firm {SELLER}"))
}

fn certificate(version: u32, state: PledgeState, tonnes: i64) -> EventKind {
    let (pledgor_uscc, pledgor_name) = called();
    EventKind::PledgeCertified {
        parties: parties(),
        version,
        state,
        instrument: cea(),
        tonnes,
        stays: 0,
        filing_reference: "filing".to_owned(),
        activated_log_index: pledged().log_index,
        pledgor_uscc,
        pledgor_name,
        pledgee_name: "ICBC".to_owned(),
    }
}

#[test]
fn a_certificate_that_the_events_do_not_bear_out_is_found() {
    let says = |story: Story, what| story.by(BANK, what, vec![]).steps;
    let released = || pledged().by(BANK, release(100, 0, ""), back(100));
    audit(&says(pledged(), certificate(3, PledgeState::Active, 100))).expect("a true one");
    audit(&says(released(), certificate(4, PledgeState::Released, 0))).expect("a true one");

    let (account, instrument, (uscc, name)) = (SELLER, cea(), called());
    let of_year = EventKind::ComplianceCertified {
        account,
        uscc: uscc.clone(),
        name: name.clone(),
        year: 2020,
        verified: 5,
        surrendered: vec![(instrument, 5)],
        in_time: 5,
    };
    let of_surrender = |name: &str| EventKind::SurrenderCertified {
        account,
        uscc: uscc.clone(),
        name: name.to_owned(),
        surrender: 1,
        year: 2020,
        instrument,
        tonnes: 5,
        approved_at_ms: 1,
    };
    for (story, lie, found) in [
        (
            pledged(),
            certificate(3, PledgeState::Active, 101),
            "pledge stated in the proof certificate",
        ),
        (
            released(),
            certificate(3, PledgeState::Active, 100),
            "pledge stated in the proof certificate",
        ),
        (pledged(), of_year, "verified emissions and surrendered total"),
        (pledged(), of_surrender(&name), "surrender in the proof certificate exists"),
        (pledged(), of_surrender("Another"), "holder stated in the proof certificate"),
    ] {
        caught(found, &says(story, lie), found);
    }
}

#[test]
fn a_false_effective_time_or_issuing_body_is_found() {
    let certified = |tonnes, earlier_ms: i64, issuer: &str| {
        let offered = Story::under(16).by(FIRM, offer(|_| {}), taken(100));
        let story = offered.by(BANK, accept(), vec![]).controlled(activate(), vec![]);
        let (pledgor_uscc, pledgor_name) = called();
        let what = EventKind::PledgeCertificateIssued {
            parties: parties(),
            version: 3,
            state: PledgeState::Active,
            instrument: cea(),
            tonnes,
            stays: 0,
            filing_reference: "filing".to_owned(),
            activated_log_index: story.log_index,
            pledgor_uscc,
            pledgor_name,
            pledgee_name: "ICBC".to_owned(),
            activated_at_ms: story.now_ms - earlier_ms,
            issuer: issuer.to_owned(),
        };
        story.by(BANK, what, vec![]).steps
    };
    audit(&certified(100, 0, "")).expect("a true certificate");
    caught("quantity", &certified(101, 0, ""), "pledge stated");
    caught("backdated", &certified(100, 1, ""), "effective time");
    caught("issuer", &certified(100, 0, "A ministry"), "issuing body");
}

/// The bank has key 1, another bank key 2, and banks must sign.
fn demanded() -> Story {
    let (document, from) = (|| "d".to_owned(), Some(date(DAY)));
    let registered = |holder: &str, seed| EventKind::SigningKeyRegistered {
        holder: holder.to_owned(),
        key: secret_key(seed).public().0,
        document: document(),
    };
    let demand =
        EventKind::SignaturesDemanded { role: SigningRole::Bank, from, document: document() };
    let all = [registered(BANK, 1), registered("bank/103", 2), demand];
    all.into_iter().fold(pledged(), |story, what| story.controlled(what, vec![]))
}

fn signature(seed: u8, cluster_id: &str, quantity_tco2e: i64) -> EventKind {
    let asked =
        ReleasePledgeRequest { pledge_id: 1, version: 3, quantity_tco2e, ..Default::default() };
    let (operation, request) = (Operation::ReleasePledge, asked.encode_to_vec());
    let request_sha256 = operation.digest(&request);
    let RequestSignature { key, signature } =
        RequestSignature::new(&secret_key(seed), cluster_id, &request_sha256);
    let (operation, key) = (operation as u32, key.0);
    EventKind::RequestSigned { operation, request, request_sha256, key, signature }
}

#[test]
fn a_release_needs_the_banks_own_signature_of_that_very_release() {
    let released = |story: Story, signature| {
        story.by(BANK, signature, vec![]).and(BANK, release(100, 0, ""), back(100)).steps
    };
    audit(&released(demanded(), signature(1, "test", 0))).expect("as it was signed");
    let (holder, document) = (BANK.to_owned(), "lost".to_owned());
    let revocation =
        EventKind::SigningKeyRevoked { holder, key: secret_key(1).public().0, document };
    for (story, signature, found) in [
        (demanded(), signature(2, "test", 0), "holder of the key"),
        (demanded().controlled(revocation, vec![]), signature(1, "test", 0), "holder of the key"),
        (demanded(), signature(1, "a drill", 0), "signature is valid"),
        (demanded(), signature(1, "test", 10), "matches the signed request"),
    ] {
        caught(found, &released(story, signature), found);
    }
    let unsigned = demanded().by(BANK, release(100, 0, ""), back(100));
    caught("unsigned", &unsigned.steps, "required signature is missing");
}
