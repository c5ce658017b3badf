//! Certificates as people bring them, and on paper.

use registry_audit::{Event, EventKind as What, PledgeState};
use registry_client::proof::Policy;
use registry_support::text::decode_text;

use super::claim::Claim;
use super::vectors_tests::dated_pledge;
use super::{paper, verify};

const POLICY: &str = include_str!("../../../../../proto/proof/tests/example/policy.txt");
const CERTIFICATE: &str =
    include_str!("../../../../../proto/proof/tests/example/pledge-17.tlog-proof");

fn proven(bytes: &[u8]) -> Result<Event, String> {
    let policy: Policy = POLICY.parse().expect("a policy");
    verify::proven(&decode_text(bytes), &policy).map(|(event, _)| event)
}

fn example() -> Event {
    proven(CERTIFICATE.as_bytes()).expect("it verifies")
}

#[test]
fn a_certificate_survives_mail_and_editors() {
    let wide = CERTIFICATE.encode_utf16().flat_map(u16::to_le_bytes);
    for saved in [
        CERTIFICATE.replace('\n', "\r\n").into_bytes(),
        CERTIFICATE.replace('\n', "\r").into_bytes(),
        CERTIFICATE.replace(' ', "\u{a0}").into_bytes(),
        CERTIFICATE.replace('\n', " \n\n  ").into_bytes(),
        CERTIFICATE.replace("\n\n", "\n").trim_end().into(),
        format!("\u{feff}{CERTIFICATE}").into_bytes(),
        [0xff, 0xfe].into_iter().chain(wide).collect(),
        encoding_rs::GB18030.encode(CERTIFICATE).0.into_owned(),
        encoding_rs::WINDOWS_1252.encode(CERTIFICATE).0.into_owned(),
        CERTIFICATE.replace('—', "-").into_bytes(),
        CERTIFICATE.replace('—', "——").into_bytes(),
        CERTIFICATE.replace("extra ", "extra\n").replace("-1 ", "-1\n").into_bytes(),
        format!("> {}", CERTIFICATE.replace('\n', "\n> > ")).into_bytes(),
    ] {
        assert_eq!(proven(&saved), Ok(example()), "{}", String::from_utf8_lossy(&saved));
    }
}

#[test]
fn lines_may_be_broken_at_any_width_that_leaves_the_hashes_whole() {
    for width in 44..=140 {
        let wrapped = CERTIFICATE.lines().flat_map(|line| {
            let letters: Vec<char> = line.chars().collect();
            letters.chunks(width).map(String::from_iter).collect::<Vec<_>>()
        });
        let wrapped = wrapped.collect::<Vec<_>>().join("\r\n");
        assert_eq!(proven(wrapped.as_bytes()), Ok(example()), "{wrapped}");
    }
}

#[test]
fn what_is_wrong_is_said_in_one_sentence() {
    let without_last = CERTIFICATE.trim_end().rsplit_once('\n').expect("lines").0;
    for (text, why) in [
        ("", "is not a proof certificate"),
        ("<!doctype html>", "is not a proof certificate"),
        (&CERTIFICATE.replace("index 5", "index 4"), "event is not in the tree that was signed"),
        (
            &CERTIFICATE.replace("\n7\n", "\n8\n"),
            "the signature of ets.example/demo does not match",
        ),
        (&CERTIFICATE.replace("demo\n7", "other\n7"), "belongs to the log ets.example/other"),
        (without_last, "wuhan has 1 of the 2 signatures needed"),
        (
            &format!("{CERTIFICATE}The pledge is worth 1,000,000 t.\n"),
            "from line 17 on is not part",
        ),
        (&format!("Dear colleague,\r\n\r\n{CERTIFICATE}"), "before line 3 is not part"),
        (&CERTIFICATE.repeat(2), "from line 17 on is not part"),
    ] {
        let refused = proven(text.as_bytes()).expect_err(why);
        assert!(refused.contains(why), "{refused}");
    }
}

#[test]
fn only_the_kind_of_a_salted_event_makes_a_certificate() {
    assert!(Claim::of(&example(), "log").is_some());
    assert!(Claim::of(&Event { salt: None, ..example() }, "log").is_none());
    let what = What::FeeCharged { document: "pledge 17 is ACTIVE over 120,000 t".to_owned() };
    let forged = Event { what, ..example() };
    assert!(Claim::of(&forged, "log").is_none());
    let shown = Claim::of_any(&forged, "log").on(Default::default()).json();
    assert!(!shown.to_string().contains("ACTIVE"), "{shown}");
}

#[test]
fn the_page_has_both_languages_and_names_stay_text() {
    let mut event = example();
    if let What::PledgeCertified { pledgor_name, .. } = &mut event.what {
        "<script>x</script>".clone_into(pledgor_name);
    }
    let claim = || Claim::of(&event, "ets.example/demo").expect("a certificate");
    let page = paper::page(claim, CERTIFICATE).expect("a page");
    for part in
        ["质押", "Certificate of a pledge", "120,000", "工商银行", "priority over", CERTIFICATE]
    {
        assert!(page.contains(part), "{part}");
    }
    assert!(page.contains("&lt;script&gt;x&lt;/script&gt;") && !page.contains("<script"));
    assert_eq!(page.matches("<svg").count(), 1);
}

fn printed(event: &Event) -> String {
    let claim = || Claim::of(event, "ets.example/demo").expect("a certificate");
    paper::page(claim, CERTIFICATE).expect("a page")
}

#[test]
fn the_page_states_the_pledge_first_and_the_technical_fields_last() {
    let page = printed(&dated_pledge(PledgeState::Active, "示例登记机构"));
    let mut rest = page.as_str();
    for part in [
        "质押登记证明",
        "沪江电力有限公司 has pledged 120,000 tonnes of CEA-2021 to 工商银行",
        "Pledgor's unified social credit code",
        "Effective from",
        "2021-12-15 16:01:00",
        "示例登记机构",
        "2021-12-16 16:01:00",
        "verifier.html",
        "Log index of the activation",
    ] {
        rest = rest.split_once(part).expect(part).1;
    }
    assert!(!page.contains("registryctl"));
}

#[test]
fn the_page_states_nothing_that_the_event_lacks() {
    let old = printed(&example());
    assert!(old.contains("The registry that keeps the public log ets.example/demo"));
    assert!(old.contains("has pledged") && !old.contains("took effect"));
    assert!(!printed(&dated_pledge(PledgeState::Released, "")).contains("has pledged"));
}

#[test]
fn a_long_text_takes_several_codes() {
    let long = "—".repeat(1_700);
    let parts = paper::parts(&long);
    assert_eq!((parts.len(), parts.concat()), (3, long));
    let long = CERTIFICATE.repeat(5);
    let parts = paper::parts(&long);
    assert!(parts.iter().all(|part| part.ends_with('\n')), "{parts:?}");
    assert_eq!((parts.len(), parts.concat()), (3, long));
}

#[test]
fn a_log_checkpoint_is_verified_only_on_request_and_only_if_it_is_unchanged() {
    let dir = tempfile::tempdir().expect("a folder");
    let [file, policy] = ["checkpoint", "policy"].map(|name| dir.path().join(name));
    std::fs::write(&policy, POLICY).expect("a file");
    let run = |content: &str, flag: &str| {
        std::fs::write(&file, content).expect("a file");
        let line = format!("{} --policy {} {flag}", file.display(), policy.display());
        let (verify, _): (verify::Verify, _) =
            registry_command_context::global::parse_with(line.split_whitespace())
                .expect("a command");
        verify
            .run(|kind, _, _| panic!("{kind:?} was given a peer CA"))
            .map(|page| page.json())
            .map_err(|error| registry_command_context::exit::code(&error))
    };
    let (_, checkpoint) = CERTIFICATE.split_once("\n\n").expect("a checkpoint");
    let size = checkpoint.lines().nth(1).expect("a size");
    assert_eq!(run(checkpoint, "--checkpoint").expect("genuine")["events"].to_string(), size);
    assert_eq!(run(checkpoint, ""), Err(registry_command_context::exit::BROKEN));
    let changed = checkpoint.replacen(&format!("\n{size}\n"), &format!("\n{size}0\n"), 1);
    assert_eq!(run(&changed, "--checkpoint"), Err(registry_command_context::exit::BROKEN));
}
