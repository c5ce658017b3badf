#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;

use super::*;
use crate::security::test_pki::Authority;

const OWN: &str = "spiffe://carbon-registry/node/11";
const PEER_NAME: &str = "node-11.carbon-registry";

/// A node's configuration over certificates of two authorities.
struct Files {
    folder: tempfile::TempDir,
    clients: Authority,
    peers: Authority,
}

impl Files {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let files = Self { folder, clients: Authority::new(), peers: Authority::new() };
        fs::write(files.path("client-ca.pem"), files.clients.pem()).unwrap();
        fs::write(files.path("peer-ca.pem"), files.peers.pem()).unwrap();
        files.issue("client.pem", &files.clients, OWN, "carbon-registry");
        files.issue("peer.pem", &files.peers, OWN, PEER_NAME);
        files
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn issue(&self, name: &str, authority: &Authority, uri: &str, dns: &str) {
        let holder = authority.issue(&[uri], &[dns]);
        fs::write(self.path(name), holder.certificate.pem()).unwrap();
    }

    fn check(&self, client_cert: &str, peer_cert: &str) -> Result<(), TlsError> {
        let file = std::path::PathBuf::from("../deploy/shanghai/sh-1.toml");
        let mut config = Config::load(&file).unwrap();
        assert_eq!(config.node.id, 11);
        config.tls.client_cert = self.path(client_cert);
        config.tls.peer_cert = self.path(peer_cert);
        config.tls.peer_ca = self.path("peer-ca.pem");
        check_own_certificates(&config)
    }
}

#[test]
fn a_node_starts_on_its_own_two_certificates() {
    Files::new().check("client.pem", "peer.pem").expect("both are its own");
}

#[test]
fn files_that_were_saved_with_a_byte_order_mark_are_loaded() {
    let encodings: [fn(&str) -> Vec<u8>; 3] = [
        |text| text.into(),
        |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];
    for encode in encodings {
        let files = Files::new();
        fs::write(files.path("peer.key"), rcgen::KeyPair::generate().unwrap().serialize_pem())
            .unwrap();
        for name in ["client.pem", "peer.pem", "peer-ca.pem", "peer.key"] {
            let text = fs::read_to_string(files.path(name)).unwrap().replace('\n', "\r\n");
            fs::write(files.path(name), encode(&format!("\u{feff}{text}"))).unwrap();
        }
        files.check("client.pem", "peer.pem").expect("the certificates load");
        let key = key_pem(&files.path("peer.key")).unwrap();
        rustls::pki_types::PrivateKeyDer::from_pem_slice(&key).expect("the key loads");
    }
}

#[test]
fn the_client_port_s_certificate_does_not_do_for_the_peer_port() {
    let files = Files::new();
    let told = files.check("client.pem", "client.pem").unwrap_err().to_string();
    for part in ["tls.peer_cert", "client.pem", "peer-ca.pem", PEER_NAME, "peer.pem"] {
        assert!(told.contains(part), "{told}");
    }
    // Of the right authority, but for what clients dial.
    files.issue("mixed.pem", &files.peers, OWN, "carbon-registry");
    let told = files.check("client.pem", "mixed.pem").unwrap_err();
    assert!(matches!(told, TlsError::NotOfPeers { .. }), "{told}");
}

#[test]
fn somebody_else_s_certificate_is_told_with_whose_it_is() {
    let files = Files::new();
    for (uri, told) in [
        ("spiffe://carbon-registry/node/12", "it was issued to node/12"),
        ("spiffe://carbon-registry/operator/operator-1", "it was issued to operator/operator-1"),
    ] {
        files.issue("other.pem", &files.peers, uri, PEER_NAME);
        let error = files.check("client.pem", "other.pem").unwrap_err().to_string();
        assert!(error.contains("must be issued to node/11") && error.contains(told), "{error}");
    }
}
