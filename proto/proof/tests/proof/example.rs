//! The certificate of pledge 17, event 6 of 7. Its bytes were first made by a prototype that shares
//! no code with this package; `make test-proofs` has Go's packages read them too.

use registry_audit::{
    Event, EventKind, Instrument, PledgeParties, PledgeState, PositionPart, Posting,
};
use registry_proof::merkle::{leaf_hash, root_of};
use registry_proof::{
    Certificate, Checkpoint, KeyKind, NamedKey, Policy, Refusal, SecretKey, SignedCheckpoint,
    TiledTree, Unmet,
};

use crate::trees::Leaves;

pub(crate) const POLICY: &str = include_str!("../example/policy.txt");
const CERTIFICATE: &str = include_str!("../example/pledge-17.tlog-proof");
const ORIGIN: &str = "ets.example/demo";
const BEGINS_MS: i64 = 1_639_641_600_000;
const SIGNED_AT_S: u64 = 1_639_641_663;

/// Of `log`, or of a node.
pub(crate) fn key(name: &str) -> (NamedKey, SecretKey) {
    let secret = SecretKey::pem_of_seed(&leaf_hash(name.as_bytes()));
    let secret = SecretKey::from_pem(secret.as_bytes()).expect("a key");
    let named = match name {
        "log" => NamedKey::new(ORIGIN, KeyKind::Log, secret.public()),
        node => NamedKey::new(&format!("{ORIGIN}/{node}"), KeyKind::Cosigner, secret.public()),
    };
    (named.expect("a name"), secret)
}

fn salt(entry: &str, number: u64) -> Option<[u8; 16]> {
    let key = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, &leaf_hash(entry.as_bytes()));
    ring::hmac::sign(&key, &number.to_be_bytes()).as_ref().first_chunk().copied()
}

fn event(number: u64) -> Event {
    let instrument = Instrument::from_text("CEA-2021").expect("an instrument");
    if number != 6 {
        let account = 3_000 + number;
        let moved = |part, tonnes| Posting::Goods { account, instrument, part, tonnes };
        return Event {
            number,
            log_index: number,
            ledger_time_ms: BEGINS_MS + 1_000 * number.cast_signed(),
            actor: "firm/3768".to_owned(),
            what: EventKind::HoldingMoved {},
            postings: vec![
                moved(PositionPart::Registered, -100),
                moved(PositionPart::Trading, 100),
            ],
            salt: salt("entry", number),
        };
    }
    let what = EventKind::PledgeCertified {
        parties: PledgeParties { pledge: 17, pledgor: 3_768, pledgee: 102 },
        version: 4,
        state: PledgeState::Active,
        instrument,
        tonnes: 120_000,
        stays: 0,
        filing_reference: "0734216800".to_owned(),
        activated_log_index: 57,
        pledgor_uscc: "91310000MA1K00001X".to_owned(),
        pledgor_name: "沪江电力有限公司".to_owned(),
        pledgee_name: "工商银行".to_owned(),
    };
    let (actor, salt) = ("bank/102".to_owned(), salt("entry 61", number));
    Event {
        number,
        log_index: 61,
        ledger_time_ms: BEGINS_MS + 60_000,
        actor,
        what,
        postings: vec![],
        salt,
    }
}

fn signed_by(names: &[&str]) -> Certificate {
    let leaves = Leaves((1..=7).map(|number| leaf_hash(&event(number).to_bytes())).collect());
    let checkpoint = Checkpoint { origin: ORIGIN.to_owned(), size: 7, root: root_of(&leaves.0) };
    let keys = names.iter().map(|name| key(name));
    let signatures =
        keys.map(|(named, secret)| named.sign(&secret, &checkpoint.to_string(), SIGNED_AT_S));
    let signed = SignedCheckpoint { signatures: signatures.collect(), checkpoint };
    let Ok(path) = TiledTree { tiles: &leaves, size: 7 }.path_of(5);
    Certificate { event: event(6).to_bytes(), index: 5, path, signed }
}

fn verified(certificate: &Certificate) -> Result<Vec<String>, Refusal> {
    let policy: Policy = POLICY.parse().expect("a policy");
    Ok(certificate.verify(&policy)?.into_iter().map(|it| it.witness).collect())
}

#[test]
fn the_example_is_made_byte_by_byte_and_verifies() {
    let made = signed_by(&["log", "sh-1", "sh-2", "wh-1", "wh-3"]);
    assert_eq!(made.to_string(), CERTIFICATE);
    assert_eq!(CERTIFICATE.parse(), Ok(made.clone()));
    assert_eq!(verified(&made).expect("it verifies"), ["sh-1", "sh-2", "wh-1", "wh-3"]);
    for name in ["log", "sh-3", "wh-2"] {
        assert!(POLICY.contains(&format!(" {}\n", key(name).0)), "{name}");
    }
}

#[test]
fn no_letter_of_it_can_be_changed() {
    for (at, letter) in CERTIFICATE.char_indices() {
        for other in
            ["", "A", "b", "3", "\n", " "].into_iter().filter(|it| *it != letter.to_string())
        {
            let changed =
                [&CERTIFICATE[..at], other, &CERTIFICATE[at + letter.len_utf8()..]].concat();
            let is_taken = changed.parse().is_ok_and(|read| verified(&read).is_ok());
            assert!(!is_taken, "{letter:?} at {at} became {other:?}");
        }
    }
}

#[test]
fn it_takes_the_log_and_two_nodes_of_each_city() {
    let too_few =
        |group: &str, has| Err(Unmet::TooFew { group: group.to_owned(), has, needs: 2 }.into());
    for (names, expected) in [
        (&["log", "sh-1", "sh-2", "sh-3"][..], too_few("wuhan", 0)),
        (&["log", "sh-1", "wh-1", "wh-2", "wh-3"], too_few("shanghai", 1)),
        (&["log", "sh-1", "sh-1", "wh-1", "wh-2"], too_few("shanghai", 1)),
        (&["log", "sh-1", "sh-9", "wh-1", "wh-2"], too_few("shanghai", 1)),
        (&["sh-1", "sh-2", "wh-1", "wh-2"], Err(Unmet::NotByLog.into())),
    ] {
        assert_eq!(verified(&signed_by(names)), expected, "{names:?}");
    }
}

#[test]
fn a_signature_of_another_algorithm_is_passed_over() {
    let more = format!("{CERTIFICATE}— {ORIGIN}/sm2 {}\n", "QUJD".repeat(25));
    assert!(verified(&more.parse().expect("a certificate")).is_ok());
}
