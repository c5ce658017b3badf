//! The test vectors that `verify` and the offline verifier page must both pass.
//!
//! This module signs the vectors, runs `verify` on them, and compares its verdicts and displayed
//! facts with `client/browser/verifier/tests/vectors.json`. The browser tests compare the page with the
//! same file. `make generate` rewrites the file.

use std::path::PathBuf;

use data_encoding::{BASE64, HEXLOWER};
use registry_audit::{
    ClassIntensity, Date, Event, EventKind as What, Figure, InstallationClass, Instrument,
    Intensity, IntensityPeriod, Measure, Movement, PledgeParties, PledgeState, PositionPart,
    Posting, StatementFigures,
};
use registry_client::proof::merkle::{leaf_hash, root_of};
use registry_client::proof::{
    Certificate, Checkpoint, KeyKind, NamedKey, Policy, PublicKey, SecretKey, SignedCheckpoint,
};
use registry_command_context::node_signed::COMPLIANCE_DOCUMENT_BEGIN;
use registry_presentation::language::{self, Language};
use registry_presentation::output::{self, Record};
use registry_support::text::decode_text;
use serde_json::{Value, json};

use super::claim::{Claim, WORDINGS};
use super::encumbrances_tests::{search, search_with_every_claim};
use super::policy::sha256;
use super::{paper, verify};

const ORIGIN: &str = "ets.example/demo";
const NODES: [&str; 6] = ["sh-1", "sh-2", "sh-3", "wh-1", "wh-2", "wh-3"];
const QUORUM: [&str; 5] = ["log", "sh-1", "sh-2", "wh-1", "wh-3"];
const ISSUED_AT_MS: i64 = 1_639_641_660_000;
const HOSTILE: &str =
    "<img src=x onerror=alert(1)></script>\u{202e}电力\u{200b}  A\tB\n\u{e0041}&amp;";

/// The causes of a refusal, as the page names them, with the words by which `verify` states each.
const CAUSES: [(&str, &[&str]); 11] = [
    (
        "malformed",
        &["is not a proof certificate, which", "is damaged", "checkpoint must", "checkpoint has"],
    ),
    ("unsigned-text", &["is not part of the certificate"]),
    ("not-in-tree", &["is not in the tree"]),
    ("other-log", &["belongs to the log"]),
    ("bad-signature", &["does not match"]),
    ("other-keys", &["not signed with any log key"]),
    ("too-few", &["too few signatures"]),
    ("not-a-certificate", &["cannot decode the event", "that event is not a proof"]),
    ("checkpoint", &["the file is a log checkpoint"]),
    ("older-policy", &["older than your policy file"]),
    ("node-signed", &["needs the registry's peer CA"]),
];

/// A vector's name, the cause of its refusal (empty if it is genuine), and its file.
type Vector = (String, &'static str, Vec<u8>);

fn vector(name: &str, cause: &'static str, file: impl Into<Vec<u8>>) -> Vector {
    (name.to_owned(), cause, file.into())
}

/// Returns the key that `owner` uses for the log or for a node.
fn key(owner: &str, name: &str) -> (NamedKey, SecretKey) {
    let secret = SecretKey::pem_of_seed(&leaf_hash(format!("{owner} {name}").as_bytes()));
    let secret = SecretKey::from_pem(secret.as_bytes()).expect("a key");
    let named = match name {
        "log" => NamedKey::new(ORIGIN, KeyKind::Log, secret.public()),
        node => NamedKey::new(&format!("{ORIGIN}/{node}"), KeyKind::Cosigner, secret.public()),
    };
    (named.expect("a name"), secret)
}

fn policy(owner: &str) -> String {
    let nodes = NODES.map(|node| format!("witness {node} {}\n", key(owner, node).0)).concat();
    format!(
        "# follows-event 3\n# </script><!--here--><!--<script>\nlog {}\n{nodes}\
         group shanghai 2 sh-1 sh-2 sh-3\ngroup wuhan 2 wh-1 wh-2 wh-3\n\
         group registry all shanghai wuhan\nquorum registry\n",
        key(owner, "log").0
    )
}

/// Returns the certificate of a leaf in a tree of seven events, with the signatures of `names`.
fn signed(event: Vec<u8>, index: usize, owner: &str, names: &[&str]) -> Certificate {
    let mut leaves: Vec<_> = (0..7).map(|other| leaf_hash(&[other])).collect();
    leaves[index] = leaf_hash(&event);
    let checkpoint = Checkpoint { origin: ORIGIN.to_owned(), size: 7, root: root_of(&leaves) };
    let (mut path, mut subtree, mut at) = (Vec::new(), &leaves[..], index);
    while subtree.len() > 1 {
        let (left, right) = subtree.split_at(1 << (subtree.len() - 1).ilog2());
        path.insert(0, root_of(if at < left.len() { right } else { left }));
        (subtree, at) = if at < left.len() { (left, at) } else { (right, at - left.len()) };
    }
    let signatures = names.iter().zip(1_639_641_661..).map(|(name, at_s)| {
        let (named, secret) = key(owner, name);
        named.sign(&secret, &checkpoint.to_string(), at_s)
    });
    let signed = SignedCheckpoint { signatures: signatures.collect(), checkpoint };
    Certificate { event, index: index as u64, path, signed }
}

pub(super) fn event(what: What) -> Event {
    Event {
        number: 6,
        log_index: 61,
        ledger_time_ms: ISSUED_AT_MS,
        actor: "bank/102".to_owned(),
        what,
        postings: Vec::new(),
        salt: Some([7; 16]),
    }
}

fn issued(event: &Event) -> String {
    let index = usize::try_from(event.number - 1).expect("a small number");
    signed(event.to_bytes(), index, "registry", &QUORUM).to_string()
}

pub(super) fn instrument(code: &str) -> Instrument {
    Instrument::from_text(code).expect("an instrument")
}

fn pledge(state: PledgeState, tonnes: i64, name: &str) -> Event {
    event(What::PledgeCertified {
        parties: PledgeParties { pledge: 17, pledgor: 3_768, pledgee: 102 },
        version: 4,
        state,
        instrument: instrument("CEA-2021"),
        tonnes,
        stays: 1,
        filing_reference: "0734216800".to_owned(),
        activated_log_index: if state < PledgeState::Active { 0 } else { 57 },
        pledgor_uscc: "91310000MA1K00001X".to_owned(),
        pledgor_name: name.to_owned(),
        pledgee_name: "工商银行".to_owned(),
    })
}

fn active() -> Event {
    pledge(PledgeState::Active, 120_000, "沪江电力有限公司")
}

fn pledges() -> Vec<Vector> {
    use PledgeState::*;
    let states = [
        Proposed, Accepted, MarginCall, Defaulted, Enforcing, Disposed, Released, Declined, Expired,
    ];
    let of_state = |state| (format!("pledge {state:?}"), pledge(state, 5, "沪江电力有限公司"));
    let part = PositionPart::Trading;
    let posting = Posting::Goods { account: 1, instrument: instrument("CCER"), part, tonnes: -1 };
    let others = [
        ("pledge", active()),
        ("hostile name", pledge(Active, i64::MAX, HOSTILE)),
        ("name after a byte order mark", pledge(Active, 1, "\u{feff}A\u{3000}\u{a0}B\u{85}")),
        ("first leaf", Event { number: 1, ..active() }),
        ("last leaf", Event { number: 7, log_index: u64::MAX, ..active() }),
        ("time after the year 9999", Event { ledger_time_ms: i64::MAX, ..active() }),
        ("with a posting", Event { postings: vec![posting], ..active() }),
    ];
    let all =
        others.map(|(name, it)| (name.to_owned(), it)).into_iter().chain(states.map(of_state));
    all.map(|(name, event)| vector(&name, "", issued(&event))).collect()
}

pub(super) fn dated_pledge(state: PledgeState, issuer: &str) -> Event {
    let was_activated = state >= PledgeState::Active;
    event(What::PledgeCertificateIssued {
        parties: PledgeParties { pledge: 17, pledgor: 3_768, pledgee: 102 },
        version: 4,
        state,
        instrument: instrument("CEA-2021"),
        tonnes: 120_000,
        stays: 0,
        filing_reference: "0734216800".to_owned(),
        activated_log_index: if was_activated { 57 } else { 0 },
        pledgor_uscc: "91310000MA1K00001X".to_owned(),
        pledgor_name: "沪江电力有限公司".to_owned(),
        pledgee_name: "工商银行".to_owned(),
        activated_at_ms: if was_activated { ISSUED_AT_MS - 86_400_000 } else { 0 },
        issuer: issuer.to_owned(),
    })
}

fn amended_pledge(former_pledgees: Vec<(String, i64)>) -> Event {
    event(What::AmendedPledgeCertified {
        parties: PledgeParties { pledge: 17, pledgor: 3_768, pledgee: 105 },
        version: 9,
        state: PledgeState::Active,
        instrument: instrument("CEA-2021"),
        tonnes: 120_000,
        stays: 0,
        filing_reference: "0734216800".to_owned(),
        activated_log_index: 57,
        pledgor_uscc: "91310000MA1K00001X".to_owned(),
        pledgor_name: "沪江电力有限公司".to_owned(),
        pledgee_name: "建设银行".to_owned(),
        activated_at_ms: ISSUED_AT_MS - 86_400_000,
        issuer: "示例登记机构".to_owned(),
        amendment_count: 2,
        amended_at_ms: ISSUED_AT_MS - 1_000,
        former_pledgees,
    })
}

/// Returns the kinds of certificate that name their issuing body.
fn with_issuers() -> Vec<Vector> {
    let events = [
        ("dated pledge", dated_pledge(PledgeState::Active, "示例登记机构")),
        ("amended pledge", amended_pledge(Vec::new())),
        ("assigned pledge", amended_pledge(vec![("工商银行".to_owned(), ISSUED_AT_MS - 1_000)])),
        ("dated offer", dated_pledge(PledgeState::Proposed, "")),
        ("hostile issuer", dated_pledge(PledgeState::Released, HOSTILE)),
        ("search without holdings", search(|it| it.instruments.clear())),
        ("search after a purchase", search(|it| it.instruments[0].1.bought_today = 5)),
        ("search of a frozen account", search(|it| it.is_frozen = true)),
        ("search of a debtor", search(|it| it.owes_reserve = true)),
        ("search with a shortfall", search(|it| it.surrenders[0].shortfall = 5)),
        ("search with a pledge", search(|it| it.instruments[0].1.pledged = 5)),
        ("search with every claim", search_with_every_claim()),
    ];
    events.into_iter().map(|(name, event)| vector(name, "", issued(&event))).collect()
}

fn other_kinds() -> Vec<Vector> {
    let (account, cea) = (3_768, instrument("CEA-2021"));
    let (uscc, name) = (|| "91310000MA1K00001X".to_owned(), || "沪江电力有限公司".to_owned());
    let compliance = |in_time| What::ComplianceCertified {
        account,
        uscc: uscc(),
        name: name(),
        year: 2021,
        verified: 850_000,
        surrendered: vec![(cea, 820_000), (instrument("CCER"), 30_000)],
        in_time,
    };
    let cancellation = What::CancellationCertified {
        account,
        uscc: uscc(),
        name: name(),
        cancellation: 1_204,
        instrument: cea,
        tonnes: 7_000,
        beneficiary: "武汉马拉松".to_owned(),
        reason: HOSTILE.to_owned(),
        cancelled_at_ms: ISSUED_AT_MS - 86_400_000,
    };
    let surrender = What::SurrenderCertified {
        account,
        uscc: uscc(),
        name: name(),
        surrender: 9,
        year: 2020,
        instrument: cea,
        tonnes: 820_000,
        approved_at_ms: ISSUED_AT_MS - 999,
    };
    let statement = |goods, cash| {
        let [from, to] = [20_200_229, 20_211_216].map(|it| Date::from_number(it).expect("a date"));
        let (after_event, through_event, entries) = (0, 5, 12_345);
        let figures =
            StatementFigures { from, to, after_event, through_event, entries, goods, cash };
        What::StatementCertified { account, uscc: uscc(), name: name(), figures }
    };
    let moved = Movement { opening: -5, added: 123_456_789, taken: 0, closing: 123_456_784 };
    let next = policy("registry")
        .replace(&key("registry", "wh-2").0.to_string(), &key("next", "wh-2").0.to_string())
        .replace("wuhan 2", "wuhan any");
    let kinds = [
        ("compliance", compliance(850_000)),
        ("late compliance", compliance(849_999)),
        ("cancellation", cancellation),
        ("surrender", surrender),
        ("statement", statement(vec![(cea, moved)], vec![(102, moved), (308, moved)])),
        ("empty statement", statement(Vec::new(), Vec::new())),
        ("next policy", What::PolicySet { policy: next }),
        ("invalid next policy", What::PolicySet { policy: "quorum none\n".to_owned() }),
    ];
    kinds.into_iter().map(|(name, what)| vector(name, "", issued(&event(what)))).collect()
}

fn intensities() -> Vec<Vector> {
    use InstallationClass::*;
    let account = 3_768;
    let (uscc, name) = (|| "91310000MA1K00001X".to_owned(), || "沪江电力有限公司".to_owned());
    let figure = |millionths| Figure { millionths };
    let verified = |millionths| Intensity {
        value: figure(millionths),
        verified: true,
        missing_months: 0,
        flagged_months: 0,
    };
    let declared = |value| Intensity {
        verified: false,
        missing_months: 2,
        flagged_months: 1,
        ..verified(value)
    };
    let class = |class, period, base_year, benchmark: Option<i64>| ClassIntensity {
        class,
        period,
        base_year,
        benchmark: benchmark.map(figure),
    };
    let intensity = |last_month, classes| {
        let period = IntensityPeriod { year: 2026, first_month: 1, last_month, base_year: 2025 };
        What::IntensityCertified { account, uscc: uscc(), name: name(), period, classes }
    };
    let coal = |period, base| class(CoalLarge, period, Some(base), Some(789_400));
    let every_class = vec![
        coal(declared(800_000), verified(826_100)),
        class(CoalSmall, declared(1_999_900), Some(declared(2_000_000)), Some(798_512)),
        class(CoalUnconventional, declared(2_999_900), Some(verified(3_000_000)), Some(808_010)),
        class(Gas, declared(0), Some(verified(0)), Some(0)),
        class(Clinker, declared(815_800), None, None),
        class(Steelworks, declared(i64::MAX), Some(verified(100)), None),
        class(Sintering, declared(-500), None, Some(-1)),
        class(Ironmaking, declared(900_000), None, Some(950_000)),
        class(Potline, declared(1_601_800), None, Some(1_560_000)),
    ];
    let measure = |description: &str, patent: &str, base| What::MeasureCertified {
        account,
        uscc: uscc(),
        name: name(),
        measure_id: 5_120,
        measure: Measure {
            installation: "1号机组".to_owned(),
            description: description.to_owned(),
            patent: patent.to_owned(),
            start: Date::from_number(20_260_301).expect("a date"),
            base_year: 2025,
        },
        year: 2026,
        base_intensity: figure(base),
        intensity: figure(800_000),
    };
    let kinds = [
        ("verified intensity", intensity(12, vec![coal(verified(800_000), verified(826_100))])),
        ("declared base year", intensity(12, vec![coal(verified(800_000), declared(826_100))])),
        ("no base year", intensity(12, vec![class(Clinker, verified(815_800), None, None)])),
        ("declared intensities", intensity(6, every_class)),
        ("measure", measure("汽轮机通流改造", "ZL202410123456.7", 826_100)),
        ("measure with a hostile description", measure(HOSTILE, "", 0)),
    ];
    kinds.into_iter().map(|(name, what)| vector(name, "", issued(&event(what)))).collect()
}

/// Returns one genuine certificate as email programs and editors save it.
fn resaved() -> Vec<Vector> {
    let text = issued(&active());
    let wide = format!("\u{feff}{text}");
    let wide = |bytes: fn(u16) -> [u8; 2]| wide.encode_utf16().flat_map(bytes).collect::<Vec<_>>();
    let wrapped = text.lines().flat_map(|line| {
        let letters: Vec<char> = line.chars().collect();
        letters.chunks(60).map(String::from_iter).collect::<Vec<_>>()
    });
    vec![
        vector("Notepad", "", format!("\u{feff}{}", text.replace('\n', "\r\n"))),
        vector("UTF-16LE", "", wide(u16::to_le_bytes)),
        vector("UTF-16BE", "", wide(u16::to_be_bytes)),
        vector("GB18030", "", encoding_rs::GB18030.encode(&text).0),
        vector("Windows-1252", "", encoding_rs::WINDOWS_1252.encode(&text).0),
        vector("quoted", "", format!("> {}", text.replace('\n', "\n> > "))),
        vector("wrapped", "", wrapped.collect::<Vec<_>>().join("\r")),
        vector("from a web page", "", text.replace(' ', "\u{a0}").replace('—', "-")),
        vector("unknown signer", "", format!("{text}— {ORIGIN}/sm2 {}\n", "QUJD".repeat(25))),
    ]
}

fn refused() -> Vec<Vector> {
    let (text, bytes) = (issued(&active()), active().to_bytes());
    let by = |owner, names: &[&str]| signed(bytes.clone(), 5, owner, names).to_string();
    let of_bytes = |bytes| signed(bytes, 5, "registry", &QUORUM).to_string();
    let larger = pledge(PledgeState::Active, 920_000, "沪江电力有限公司").to_bytes();
    let genuine: Certificate = text.parse().expect("a certificate");
    let mut new_root = signed(larger.clone(), 5, "registry", &[]);
    new_root.signed.signatures.clone_from(&genuine.signed.signatures);
    let mut forged_nodes = signed(bytes.clone(), 5, "forger", &NODES);
    forged_nodes.signed.signatures.push(genuine.signed.signatures[0].clone());
    let forgery = signed(larger.clone(), 5, "forger", &QUORUM).to_string();
    let fee = event(What::FeeCharged { document: "pledge 17 is ACTIVE over 120,000 t".to_owned() });
    let older = Event { number: 3, ..event(What::PolicySet { policy: policy("retired") }) };
    let unknown = format!("— {ORIGIN}/other QUJDREVG\n");
    let padded = [&[2, 0x86, 0][..], &bytes[2..]].concat();
    vec![
        vector("empty", "malformed", ""),
        vector("picture", "malformed", *b"\x89PNG\r\n\x1a\n\0\0"),
        vector("truncated", "malformed", &text[..200]),
        vector("index with a leading zero", "malformed", text.replace("index 5", "index 05")),
        vector("101 signatures", "malformed", text.clone() + &unknown.repeat(96)),
        vector("text before", "unsigned-text", format!("Dear colleague,\n\n{text}")),
        vector("text after", "unsigned-text", format!("{text}The pledge is worth 1,000,000 t.\n")),
        vector("two certificates", "unsigned-text", text.repeat(2)),
        vector("forgery with its policy", "unsigned-text", forgery.clone() + &policy("forger")),
        vector("other index", "not-in-tree", text.replace("index 5", "index 4")),
        vector("index after the tree", "not-in-tree", text.replace("index 5", "index 13")),
        vector(
            "changed quantity",
            "not-in-tree",
            Certificate { event: larger, ..genuine.clone() }.to_string(),
        ),
        vector("changed quantity and root", "bad-signature", new_root.to_string()),
        vector("changed size", "bad-signature", text.replace("\n7\n", "\n8\n")),
        vector("other log", "other-log", text.replace("demo\n7", "<b>\u{202e}other\n7")),
        vector("forgery under another policy", "other-keys", forgery),
        vector("no signature of the log", "other-keys", by("registry", &NODES)),
        vector("forged nodes", "too-few", forged_nodes.to_string()),
        vector("one city", "too-few", by("registry", &["log", "sh-1", "sh-2", "sh-3"])),
        vector(
            "one node twice",
            "too-few",
            by("registry", &["log", "sh-1", "sh-1", "wh-1", "wh-2"]),
        ),
        vector("other event", "not-a-certificate", issued(&fee)),
        vector("no salt", "not-a-certificate", issued(&Event { salt: None, ..active() })),
        vector(
            "other number",
            "not-a-certificate",
            of_bytes(Event { number: 5, ..active() }.to_bytes()),
        ),
        vector("trailing byte", "not-a-certificate", of_bytes([&bytes[..], &[0]].concat())),
        vector("padded number", "not-a-certificate", of_bytes(padded)),
        vector("log checkpoint", "checkpoint", genuine.signed.to_string()),
        vector("older policy", "older-policy", issued(&older)),
        vector("compliance document", "node-signed", COMPLIANCE_DOCUMENT_BEGIN),
        vector("recovery report", "node-signed", r#"{"lost_city":"wuhan","signed":[]}"#),
        vector("sealed override", "node-signed", r#"{"secret":"00","signed":[]}"#),
        vector("drill report", "node-signed", r#"{"target":"production","signature":{}}"#),
    ]
}

/// Returns a policy and signatures on which Ed25519 libraries disagree. Both keys encode the neutral
/// point, so the signature (R, S) satisfies the verification equation if R = S times the base point.
fn edge_cases() -> (String, Vec<Vector>) {
    let bytes = |hex: &str| HEXLOWER.decode(hex.as_bytes()).expect("hexadecimal");
    let (zero, neutral) = ("00".repeat(32), format!("01{}", "00".repeat(31)));
    let [unreduced, order_two] = ["ee", "ec"].map(|low| format!("{low}{}7f", "ff".repeat(30)));
    let order = "edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010";
    let [log, node] =
        [(KeyKind::Log, &neutral), (KeyKind::Cosigner, &unreduced)].map(|(kind, hex)| {
            let public: PublicKey = hex.parse().expect("a key");
            NamedKey::new(ORIGIN, kind, public).expect("a name").to_string()
        });
    let line = |key: &str, signature: String| {
        let id = key.split('+').nth(1).expect("an id");
        format!("— {ORIGIN} {}\n", BASE64.encode(&bytes(&format!("{id}{signature}"))))
    };
    let with = |r: &str, s: &str| {
        let unsigned = signed(active().to_bytes(), 5, "registry", &[]);
        let by_node = line(&node, format!("0000000061baf23f{neutral}{zero}"));
        format!("{unsigned}{}{by_node}", line(&log, format!("{r}{s}")))
    };
    let vectors = vec![
        vector("keys of small order", "", with(&neutral, &zero)),
        vector("valid only with the cofactor", "bad-signature", with(&order_two, &zero)),
        vector("unreduced R", "bad-signature", with(&unreduced, &zero)),
        vector("unreduced S", "bad-signature", with(&neutral, order)),
        vector("long signature", "bad-signature", with(&neutral, &"00".repeat(33))),
    ];
    (format!("log {log}\nwitness only {node}\nquorum only\n"), vectors)
}

/// Verifies a vector regardless of its age.
fn run_verify(file: &[u8], policy: &str) -> Result<output::Page, String> {
    run_verify_with(file, policy, &["--max-age", "36500d"])
}

fn run_verify_with(file: &[u8], policy: &str, options: &[&str]) -> Result<output::Page, String> {
    let dir = tempfile::tempdir().expect("a folder");
    let paths = ["certificate", "policy"].map(|name| dir.path().join(name));
    std::fs::write(&paths[0], file).expect("a file");
    std::fs::write(&paths[1], policy).expect("a file");
    let [file, policy] = paths.each_ref().map(|path| path.to_str().expect("UTF-8"));
    let (verify, _): (verify::Verify, _) = registry_command_context::global::parse_with(
        [file, "--policy", policy].iter().chain(options),
    )
    .expect("a command");
    verify.run(|kind, _, _| panic!("{kind:?} was given a peer CA")).map_err(|error| {
        assert_eq!(
            registry_command_context::exit::code(&error),
            registry_command_context::exit::BROKEN,
            "{error}"
        );
        error.to_string()
    })
}

/// Returns what `verify` displays for a genuine certificate, in the current language.
fn displayed(file: &[u8], policy: &Policy) -> Value {
    let (event, cosigned) = verify::proven(&decode_text(file), policy).expect("genuine");
    let mut claim = Claim::of(&event, ORIGIN).expect("a certificate");
    if let What::PolicySet { policy: next } = &event.what {
        claim.record = claim.record.and(verify::changes(policy, next).unwrap_or_default());
    }
    let rows = |rows: &[Record]| rows.iter().map(Record::titled_words).collect::<Vec<_>>();
    let lists = claim.lists.iter().filter(|(_, list)| !list.is_empty());
    let signers = verify::signers(&cosigned);
    let signers = signers.iter().map(|it| [it.words("witness"), it.words("signed_at_ms")]);
    json!({
        "title": language::say(claim.title),
        "facts": claim.record.titled_words(),
        "lists": lists.map(|(name, list)| (output::title(name), rows(list))).collect::<Vec<_>>(),
        "limits": claim.limits.iter().map(|limit| language::say(limit)).collect::<Vec<_>>(),
        "signers": signers.collect::<Vec<_>>(),
    })
}

fn judged(policy_name: &str, policy: &str, (name, cause, file): &Vector) -> Value {
    let mut vector = json!({ "name": name, "policy": policy_name, "file": BASE64.encode(file) });
    match run_verify(file, policy) {
        Ok(_) => {
            assert_eq!(*cause, "", "{name} is accepted");
            // Every vector is years old, so this shows whether its kind has a default age limit.
            let expires = run_verify_with(file, policy, &[]).is_err();
            let policy = policy.parse().expect("a policy");
            for it in [Language::Zh, Language::En] {
                vector[it.code()] = language::reading(it, || displayed(file, &policy));
            }
            vector["expires"] = expires.into();
        }
        Err(why) => {
            assert_eq!(cause_of(&why), *cause, "{name}: {why}");
            vector["cause"] = (*cause).into();
        }
    }
    vector
}

fn cause_of(why: &str) -> &'static str {
    let found = CAUSES.iter().find(|(_, phrases)| phrases.iter().any(|it| why.contains(it)));
    found.unwrap_or_else(|| panic!("an unknown cause: {why}")).0
}

/// Replaces each character of a certificate in turn. Returns, for each replacement, the positions at
/// which the certificate still verifies.
fn harmless_changes(certificate: &str, policy: &Policy) -> Value {
    let positions = |other: &str| {
        let changed = certificate.char_indices().map(|(at, letter)| {
            [&certificate[..at], other, &certificate[at + letter.len_utf8()..]].concat()
        });
        let harmless = changed.enumerate().filter(|(_, text)| verify::proven(text, policy).is_ok());
        harmless.map(|(at, _)| at).collect::<Vec<_>>()
    };
    ["", "B", " ", "\n"].map(|other| json!([other, positions(other)])).into_iter().collect()
}

#[test]
fn verify_gives_the_results_that_the_vectors_record() {
    let (registry, (weak, edge_cases)) = (policy("registry"), edge_cases());
    let ordinary =
        [pledges(), with_issuers(), other_kinds(), intensities(), resaved(), refused()].concat();
    let mut vectors: Vec<Value> =
        ordinary.iter().map(|it| judged("registry", &registry, it)).collect();
    vectors.extend(edge_cases.iter().map(|it| judged("weak", &weak, it)));
    // The forgery is consistent: it verifies under the forger's own policy.
    let (forger, forgery) =
        (policy("forger"), ordinary.iter().find(|it| it.0.starts_with("forgery under")));
    let forgery = vector("forgery under its own policy", "", forgery.expect("a forgery").2.clone());
    vectors.push(judged("forger", &forger, &forgery));
    for (name, wording) in WORDINGS {
        assert!(vectors.iter().any(|it| it["en"]["title"] == wording.title), "no vector: {name}");
    }

    let policies = [("registry", &registry), ("forger", &forger), ("weak", &weak)]
        .map(|(name, text)| json!({ "name": name, "text": text, "sha256": sha256(text) }));
    let changes = harmless_changes(&issued(&active()), &registry.parse().expect("a policy"));
    let lines = |all: &[Value]| all.iter().map(Value::to_string).collect::<Vec<_>>().join(",\n");
    let made = format!(
        "{{\"policies\":[\n{}\n],\"harmless_changes\":\n{changes}\n,\"vectors\":[\n{}\n]}}\n",
        lines(&policies),
        lines(&vectors)
    );
    let path = PathBuf::from("../../browser/verifier/tests/vectors.json");
    if std::env::var_os("WRITE_VECTORS").is_some() {
        std::fs::write(&path, &made).expect("writable");
    }
    let recorded = std::fs::read_to_string(&path).expect("the vectors").replace("\r\n", "\n");
    assert!(recorded == made, "{} is out of date: run `make generate`", path.display());
}

/// Only the verifier page reads a printed page, because it can warn that the tables are unsigned.
#[test]
fn verify_refuses_the_printed_page() {
    let claim = || Claim::of(&active(), ORIGIN).expect("a certificate");
    let page = paper::page(claim, &issued(&active())).expect("a page");
    assert!(run_verify(page.as_bytes(), &policy("registry")).is_err());
}

#[test]
fn a_pledge_certificate_is_too_old_after_a_day() {
    for (age_hours, is_accepted) in [(23, true), (25, false)] {
        let ledger_time_ms = registry_support::clock::now_ms() - age_hours * 3_600_000;
        let certificate = issued(&Event { ledger_time_ms, ..active() });
        let verdict = run_verify_with(certificate.as_bytes(), &policy("registry"), &[]);
        assert_eq!(verdict.is_ok(), is_accepted, "{age_hours} hours");
    }
}
