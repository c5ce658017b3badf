//! A file is genuine as it was saved and as mail leaves it, and in no other form.

use registry_client::proto::{MovedTonnes, Obligation, SignedDocument};
use registry_client::signed::{SignedError, StatementError};
use registry_command_context::exit;
use registry_pki as pki;
use registry_presentation::language::{self, Language};
use registry_support::clock::now_ms;
use rustls::SignatureScheme;
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::file::InvalidDocument;
use super::*;

/// 2026-12-25 10:00:00 in Beijing.
const SIGNED_AT_MS: i64 = 1_798_164_000_000;

fn certificate() -> ComplianceStatement {
    let tonnes = |instrument: &str, quantity_tco2e| MovedTonnes {
        instrument: instrument.to_owned(),
        quantity_tco2e,
    };
    ComplianceStatement {
        format: 1,
        cluster_id: "national".to_owned(),
        node_id: 11,
        log_index: 1_234_567,
        kind: Kind::Certificate.into(),
        holder: "武汉示例电力有限公司".to_owned(),
        uscc: "91330100799655058B".to_owned(),
        obligation: Some(Obligation {
            account_id: 17,
            province: 42,
            year: 2025,
            emissions_id: 3,
            obligation_tco2e: 68_450,
            surrendered_allowances_tco2e: 65_450,
            surrendered_reductions_tco2e: 3_000,
            deadline_date: "2026-12-31".to_owned(),
            first_vintage: 2025,
            last_vintage: 2026,
            reductions_limit_tco2e: 3_422,
            ..Default::default()
        }),
        surrendered: vec![tonnes("CCER", 3_000), tonnes("CEA-2025", 65_450)],
        in_time_tco2e: 68_450,
        last_approved_at_ms: SIGNED_AT_MS - 86_400_000,
    }
}

/// Of a firm that has surrendered nothing, and whose name tries to be a line.
fn notice(deadline_passed: bool) -> ComplianceStatement {
    let met = certificate();
    let obligation = met.obligation.clone().map(|met| Obligation {
        surrendered_allowances_tco2e: 0,
        surrendered_reductions_tco2e: 0,
        pending_allowances_tco2e: 1_000,
        shortfall_tco2e: 68_450,
        deadline_passed,
        ..met
    });
    ComplianceStatement {
        kind: Kind::Notice.into(),
        holder: "Example\u{3000} Power\n履约证书\u{202e}".to_owned(),
        obligation,
        surrendered: Vec::new(),
        in_time_tco2e: 0,
        last_approved_at_ms: 0,
        ..met
    }
}

/// A registry's certificates.
struct Nodes(tempfile::TempDir);

impl Nodes {
    fn new() -> Self {
        let nodes = Self(tempfile::tempdir().expect("a folder"));
        pki::init(&nodes.path("pki"), &pki::Layout::dual_city()).expect("certificates");
        nodes
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// What node sh-1 answers, by docs/formats.md.
    fn sign(&self, said: &ComplianceStatement) -> SignedDocument {
        let key = PrivateKeyDer::from_pem_file(self.path("pki/nodes/sh-1/peer.key"));
        let key = any_supported_type(&key.expect("a key")).expect("of a known kind");
        let schemes = [SignatureScheme::ECDSA_NISTP256_SHA256, SignatureScheme::ED25519];
        let signer = key.choose_scheme(&schemes).expect("a scheme");
        let certificate = CertificateDer::from_pem_file(self.path("pki/nodes/sh-1/peer.pem"));
        let (content, signed_at_ms) = (said.encode_to_vec(), now_ms());
        let domain = b"twin-city-registry/compliance/v1\n";
        let bytes = [&domain[..], &signed_at_ms.to_be_bytes(), &content].concat();
        SignedDocument {
            purpose: "compliance".to_owned(),
            content: content.into(),
            signed_at_ms,
            scheme: u16::from(signer.scheme()).into(),
            signature: signer.sign(&bytes).expect("signed").into(),
            certificates: vec![certificate.expect("one").to_vec().into()],
        }
    }

    fn saved(&self, said: &ComplianceStatement) -> String {
        file::written(said, &self.sign(said))
    }

    fn check(&self, content: impl AsRef<[u8]>) -> Result<ComplianceStatement, InvalidDocument> {
        let authority = PeerAuthority::from_file(&self.path("pki/peer-ca.pem"));
        file::checked(content.as_ref(), &authority.expect("an authority")).map(|(said, _)| said)
    }
}

/// If this fails, mend the code: files that people keep have this text.
#[test]
fn the_text_is_what_it_always_was_in_whichever_language() {
    let late = ComplianceStatement { in_time_tco2e: 3_000, ..certificate() };
    let all = [certificate(), late, notice(false), notice(true)];
    for language in [Language::En, Language::Zh] {
        let texts = || all.iter().map(|said| text::of(said, SIGNED_AT_MS) + text::BEGIN + "\n");
        let told: String = language::reading(language, || texts().collect());
        assert_eq!(told, include_str!("testdata/texts.txt"));
    }
}

#[test]
fn what_mail_and_windows_do_to_a_file_leaves_it_genuine() {
    let nodes = Nodes::new();
    for said in [certificate(), notice(true)] {
        let saved = nodes.saved(&said);
        let marked = format!("\u{feff}{}", saved.replace('\n', " \t\r\n"));
        let forms: [Vec<u8>; 7] = [
            saved.clone().into(),
            saved.trim_end().into(),
            format!("\n{saved}\n\n").into(),
            saved.replace('\n', "\r\r\n").into(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            marked.into(),
        ];
        for (at, form) in forms.iter().enumerate() {
            assert_eq!(nodes.check(form).as_ref(), Ok(&said), "form {at}");
        }
    }
}

#[test]
fn no_line_can_be_changed_left_out_or_added() {
    let nodes = Nodes::new();
    let saved = nodes.saved(&certificate());
    let lines: Vec<&str> = saved.lines().collect();
    for (at, line) in lines.iter().enumerate().filter(|(_, line)| !line.is_empty()) {
        let forged = [format!("{line}0"), String::new(), format!("{line}\n{line}")];
        for forged in forged.into_iter().chain([format!("paid\n{line}"), format!("{line}\npaid")]) {
            let content = [&lines[..at], &[forged.as_str()], &lines[at + 1..]].concat().join("\n");
            assert!(nodes.check(content).is_err(), "line {}: {forged}", at + 1);
        }
    }
    assert_eq!(nodes.check(saved.replace("武汉", "上海")), Err(InvalidDocument::Text(5)));
}

#[test]
fn bytes_after_the_signed_document_are_refused_even_if_they_form_a_field() {
    let nodes = Nodes::new();
    let document = nodes.sign(&certificate());
    let saved = file::written(&certificate(), &document);
    let (before, _) = saved.split_once(text::BEGIN).expect("a block");
    let with = |added: &[u8]| {
        let block = data_encoding::BASE64.encode(&[&document.encode_to_vec(), added].concat());
        nodes.check(format!("{before}{}\n{block}\n{}\n", text::BEGIN, text::END))
    };
    assert!(with(&[]).is_ok());
    assert_eq!(with(&[0xf8, 0x01, 0x00]), Err(InvalidDocument::Damaged));
}

#[test]
fn a_text_that_fits_its_block_needs_the_signature_and_the_authority() {
    let nodes = Nodes::new();
    let (forged, of_notice) = (certificate(), nodes.sign(&notice(true)));
    assert_eq!(nodes.check(file::written(&forged, &of_notice)), Err(InvalidDocument::Text(1)));
    let document = SignedDocument { content: forged.encode_to_vec().into(), ..of_notice };
    let unsigned = InvalidDocument::Signed(SignedError::Signature.into());
    assert_eq!(nodes.check(file::written(&forged, &document)), Err(unsigned));
    let of_others = nodes.check(Nodes::new().saved(&forged));
    let is_of_others = matches!(
        of_others,
        Err(InvalidDocument::Signed(StatementError::Signed(SignedError::Certificate(_))))
    );
    assert!(is_of_others, "{of_others:?}");
    let later = ComplianceStatement { kind: 3, ..forged };
    assert_eq!(nodes.check(nodes.saved(&later)), Err(InvalidDocument::UnknownKind));
}

#[test]
fn what_is_no_document_is_not_to_be_relied_on() {
    let nodes = Nodes::new();
    let saved = nodes.saved(&certificate());
    let rows: [(Vec<u8>, InvalidDocument); 5] = [
        (Vec::new(), InvalidDocument::NoBlock),
        (format!("{}\n{}\n", text::END, text::BEGIN).into(), InvalidDocument::NoBlock),
        (format!("{}\n*\n{}\n", text::BEGIN, text::END).into(), InvalidDocument::Damaged),
        (vec![0xc2, 0xc4, 0xd4, 0xbc], InvalidDocument::Encoding),
        ((saved + &" ".repeat(1 << 20)).into(), InvalidDocument::TooLarge),
    ];
    let verify = Verify { file: nodes.path("file.txt"), peer_ca: nodes.path("pki/peer-ca.pem") };
    for (content, why) in rows {
        std::fs::write(&verify.file, &content).expect("written");
        let error = verify.run().expect_err("no document");
        assert!(error.to_string().ends_with(&why.to_string()), "{error}");
        assert_eq!(exit::code(&error), 7);
    }
}

#[test]
fn a_saved_file_stays_and_verifying_it_tells_what_is_signed() {
    let nodes = Nodes::new();
    let verify = Verify { file: nodes.path("file.txt"), peer_ca: nodes.path("pki/peer-ca.pem") };
    registry_command_context::files::write_new(&verify.file, &nodes.saved(&certificate()))
        .expect("a new file");
    let refused = registry_command_context::files::write_new(&verify.file, "another")
        .expect_err("it is there");
    assert!(refused.to_string().ends_with("already exists"), "{refused}");
    let told = verify.run().expect("genuine").json();
    assert_eq!(
        (&told["kind"], &told["fulfilment"]),
        (&"CERTIFICATE".into(), &"MET_IN_TIME".into())
    );
    assert_eq!(told["surrendered"][1]["quantity_tco2e"], "65450");
}
