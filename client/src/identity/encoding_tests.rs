//! Tests that PEM files load in every encoding that Notepad offers.

use registry_pki as pki;
use registry_pki::Layout;

use super::Identity;
use crate::signed::PeerAuthority;

#[test]
fn certificates_and_keys_that_notepad_saved_still_load() {
    let dir = tempfile::tempdir().expect("a folder");
    pki::init(dir.path(), &Layout::dual_city()).expect("certificates");
    let originals = Identity::files_in_pki(dir.path(), "exchange-sh");
    let encodings: [fn(&str) -> Vec<u8>; 4] = [
        |text| ["\u{feff}", text].concat().into_bytes(),
        |text| ["\u{feff}", text].concat().encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| ["\u{feff}", text].concat().encode_utf16().flat_map(u16::to_be_bytes).collect(),
        // A comment in GBK precedes the PEM section.
        |text| [b"\xd6\xa4\xca\xe9\r\n", text.as_bytes()].concat(),
    ];
    for encode in encodings {
        let [ca, cert, key] = originals.each_ref().map(|original| {
            let text = std::fs::read_to_string(original).expect("a PEM file");
            let saved = std::path::PathBuf::from(format!("{}.txt", original.display()));
            std::fs::write(&saved, encode(&text.replace('\n', "\r\n"))).expect("a copy");
            saved
        });
        let identity = Identity::from_files(&ca, &cert, &key).expect("an identity");
        assert_eq!(identity.holder().expect("a holder").role, "exchange");
        identity.client_config().expect("a TLS configuration");
        PeerAuthority::from_file(&ca).expect("a CA");
    }
}

#[test]
fn a_key_that_another_windows_user_protected_is_refused_with_that_reason() {
    let dir = tempfile::tempdir().expect("a folder");
    pki::init(dir.path(), &Layout::dual_city()).expect("certificates");
    let [ca, cert, key] = Identity::files_in_pki(dir.path(), "exchange-sh");
    let protected =
        "-----BEGIN DPAPI PROTECTED KEY-----\r\nAQAAAA==\r\n-----END DPAPI PROTECTED KEY-----\r\n";
    std::fs::write(&key, protected).expect("a key file");
    let error = Identity::from_files(&ca, &cert, &key).expect_err("refused").to_string();
    assert!(error.contains("encrypted for another user or computer"), "{error}");
}
