//! Tests without a module. `make test-hardware-keys` tests with SoftHSM.

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, SystemTime};

use registry_proof::SecretKey;
use tempfile::{NamedTempFile, TempPath};

use super::*;
use crate::pin::{Login, log_in};

const QUERY: &str = "module-path=/lib/m.so&pin-source=file:///etc/pin";

fn secret(seed: u8) -> SecretKey {
    SecretKey::from_pem(SecretKey::pem_of_seed(&[seed; 32]).as_bytes()).expect("a key")
}

#[test]
fn a_public_key_is_read_in_every_encoding_of_a_module() {
    let public = secret(1).public();
    let decoded = |header: &str| {
        let header = data_encoding::HEXLOWER.decode(header.as_bytes()).expect("hexadecimal");
        token::decode_public_key(&[&header[..], &public.0].concat())
    };
    for header in ["", "0420", "032100", "302a300506032b6570032100"] {
        assert_eq!(decoded(header), Some(public), "{header}");
    }
    // A compressed point of P-256, and the public key of X25519.
    for header in ["042102", "302a300506032b656e032100"] {
        assert_eq!(decoded(header), None, "{header}");
    }
    assert_eq!(token::decode_public_key(&[4; 31]), None);
}

#[test]
fn a_uri_is_percent_decoded() {
    let text = format!("pkcs11:token=My%20Token;id=%01%fF;object=签名;type=private?{QUERY}");
    let uri: Uri = text.parse().expect("valid");
    assert_eq!(uri.token.label.as_deref(), Some(&b"My Token"[..]));
    assert_eq!(uri.id, Some(vec![1, 255]));
    assert_eq!(uri.label.as_deref(), Some("签名".as_bytes()));
    assert_eq!(uri.pin_source, uri::PinSource::File("/etc/pin".into()));
    assert_eq!(uri.to_string(), text);
}

#[test]
fn an_invalid_uri_is_refused_with_its_column_and_without_its_content() {
    for (path, query, column, cause) in [
        ("token=t;object=k", "pin-value=271828", 25, "must not contain the PIN"),
        ("token=t;object=k", "module-path=/m&pin-source=271828", 40, "pin-source must"),
        ("token=t;object=k", "module-path=/m&pin=271828", 40, "not supported"),
        ("token=t;object=k", "module-path=m.so&pin-source=/p", 25, "module-path must"),
        ("token=t;object=k", "module-path=//host/m&pin-source=/p", 25, "module-path must"),
        ("token=t;object=k", "module-path=/m", 39, "pin-source must"),
        ("token=t;token=u;object=k", QUERY, 16, "repeated"),
        ("token=t;object=", QUERY, 16, "empty"),
        ("token=t;id=%1", QUERY, 16, "percent sign"),
        ("token=t;id=1;type=cert", QUERY, 21, "private key"),
        ("slot-id=0x1;id=1", QUERY, 8, "decimal"),
        ("token=t\n;id=1", QUERY, 15, "one line"),
        ("object=k", QUERY, 8, "name a token"),
        ("token=t", QUERY, 8, "name a key"),
    ] {
        let error = format!("pkcs11:{path}?{query}").parse::<Uri>().expect_err(cause);
        assert_eq!(error.column, column, "{error}");
        assert!(error.to_string().contains(cause), "{error}");
        assert!(!format!("{error:?}").contains("271828"));
    }
}

#[test]
fn a_key_file_keeps_the_order_of_its_keys_in_every_encoding() {
    let reference = format!("pkcs11-key-v1 {} pkcs11:token=t;id=1?{QUERY} \n", secret(2).public());
    let text = [SecretKey::pem_of_seed(&[1; 32]), reference, SecretKey::pem_of_seed(&[3; 32])];
    let windows = format!("\u{feff}{}", text.concat().replace('\n', "\r\n"));
    let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [text.concat().into_bytes(), windows.into_bytes(), utf16] {
        let keys = read(&private_file(&bytes)).expect("valid");
        let publics: Vec<_> = keys.iter().map(SigningKey::public).collect();
        assert_eq!(publics, [1, 2, 3].map(|seed| secret(seed).public()));
        assert!(matches!(keys[1], SigningKey::Module(_)));
    }
}

#[test]
fn an_invalid_reference_is_never_skipped_in_favour_of_another_key() {
    let public = secret(1).public();
    for (line, expected) in [
        (format!("pkcs11:token=t;id=1?{QUERY}"), "k, line 4, column 1: this release"),
        (format!("pkcs11-key-v2 {public} pkcs11:"), "k, line 4, column 1: this release"),
        ("pkcs11-key-v1 12 pkcs11:".to_owned(), "k, line 4, column 15: a public key"),
        (format!("pkcs11-key-v1 {public} pkcs11:x=1"), "k, line 4, column 87: this attribute"),
    ] {
        let text = SecretKey::pem_of_seed(&[1; 32]) + &line;
        let error = parse(&text, Path::new("k")).expect_err("invalid").to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

fn private_file(bytes: &[u8]) -> TempPath {
    let mut file = NamedTempFile::new().expect("a file");
    file.write_all(bytes).expect("written");
    file.into_temp_path()
}

/// A token that records each PIN, and whose state never changes.
struct FakeToken {
    state: LoginState,
    login_result: Result<(), ModuleError>,
    pins: Vec<String>,
}

impl FakeToken {
    fn new(login_result: Result<(), ModuleError>) -> Self {
        Self { state: LoginState::Ready, login_result, pins: Vec::new() }
    }

    /// Requests five logins, and returns the number of PINs that the token has ever received.
    fn attempts_after(&mut self, pin_file: &Path, login: Login) -> usize {
        for _ in 0..5 {
            let _ = log_in(self, &uri_with(pin_file), login);
        }
        self.pins.len()
    }
}

impl Token for FakeToken {
    fn login_state(&mut self) -> Result<LoginState, ModuleError> {
        Ok(self.state)
    }

    fn log_in(&mut self, pin: &str) -> Result<(), ModuleError> {
        self.pins.push(pin.to_owned());
        self.login_result.clone()
    }

    fn sign(&mut self, message: &[u8]) -> Result<Vec<u8>, ModuleError> {
        Ok(secret(1).sign(message).to_vec())
    }
}

/// Names the token after the PIN file, so that tests do not share the history of a PIN.
fn uri_with(pin_file: &Path) -> Uri {
    let path = pin_file.display();
    format!("pkcs11:token={path};id=1?module-path=/m&pin-source={path}").parse().expect("valid")
}

#[test]
fn a_rejected_pin_is_tried_once_until_its_file_is_saved_again() {
    let (file, mut token) = (private_file(b"1111"), FakeToken::new(Err(ModuleError::PinRejected)));
    assert_eq!(token.attempts_after(&file, Login::Automatic), 1);
    let saved = fs::File::options().write(true).open(&file).expect("opened");
    saved.set_modified(SystemTime::UNIX_EPOCH).expect("touched");
    assert_eq!(token.attempts_after(&file, Login::Automatic), 2);
}

#[test]
fn only_a_person_tries_a_pin_after_a_wrong_pin_and_nobody_uses_the_last_attempt() {
    let (file, mut token) = (private_file(b"1111"), FakeToken::new(Err(ModuleError::PinRejected)));
    token.state = LoginState::NoSpareAttempt;
    assert_eq!(token.attempts_after(&file, Login::Manual), 0);
    token.state = LoginState::AfterWrongPin;
    assert_eq!(token.attempts_after(&file, Login::Automatic), 0);
    assert_eq!(token.attempts_after(&file, Login::Manual), 1);
}

#[test]
fn logins_without_a_result_are_limited_unless_the_pin_has_worked() {
    let mut token = FakeToken::new(Err(ModuleError::Timeout(1)));
    assert_eq!(token.attempts_after(&private_file(b"1111"), Login::Automatic), 2);

    let (file, mut token) = (private_file(b"1111"), FakeToken::new(Ok(())));
    assert_eq!(token.attempts_after(&file, Login::Automatic), 5);
    token.login_result = Err(ModuleError::Timeout(1));
    assert_eq!(token.attempts_after(&file, Login::Automatic), 10);
}

#[test]
fn an_ambiguous_or_exposed_pin_file_costs_no_attempt() {
    let mut token = FakeToken::new(Ok(()));
    for bytes in [&b""[..], b"1111 \r\n", b"1111\n2222\n", b"\xc3\xdc\xc2\xeb"] {
        assert_eq!(token.attempts_after(&private_file(bytes), Login::Manual), 0, "{bytes:?}");
    }
    let file = private_file(b"\xff\xfe1\x002\x00\r\x00\n\x00");
    log_in(&mut token, &uri_with(&file), Login::Manual).expect("accepted");
    #[cfg(unix)]
    {
        let everyone = std::os::unix::fs::PermissionsExt::from_mode(0o644);
        fs::set_permissions(&file, everyone).expect("changed");
        log_in(&mut token, &uri_with(&file), Login::Manual).expect_err("exposed");
    }
    assert_eq!(token.pins, ["12"]);
}

async fn sign_with(open: Opener, seed: u8, timeout: Duration) -> Result<[u8; 64], ModuleError> {
    let file = private_file(b"1111");
    let key = KeyReference { public: secret(seed).public(), uri: uri_with(&file) };
    ModuleSigner::start(key, open)?.sign(b"message", timeout).await
}

#[tokio::test]
async fn a_signature_by_another_key_is_never_returned() {
    let open: Opener = |_| Ok(Box::new(FakeToken::new(Ok(()))));
    let timeout = Duration::from_secs(60);
    assert_eq!(sign_with(open, 1, timeout).await, Ok(secret(1).sign(b"message")));
    let error = sign_with(open, 2, timeout).await.expect_err("another key");
    assert!(error.to_string().contains("does not match the public key"), "{error}");
}

#[tokio::test]
async fn a_hanging_module_blocks_neither_the_runtime_nor_its_shutdown() {
    let open: Opener = |_| loop {
        std::thread::park();
    };
    assert_eq!(sign_with(open, 1, Duration::from_secs(1)).await, Err(ModuleError::Timeout(1)));
}
