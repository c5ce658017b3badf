//! Signs drill reports as a node would. The tests of `drill readiness` include this file too.

use std::path::Path;

use prost::Message as _;
use registry_client::attestation::ATTESTATION_PURPOSE;
use registry_client::proto::{Attestation, SignedDocument};
use registry_client::signed::PeerAuthority;
use rustls::SignatureScheme;
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::Value;

use super::{KEY, Signature, report_sha256};

pub(super) const STATE: [u8; 32] = [0xaa; 32];

pub(super) fn authority(pki: &Path) -> PeerAuthority {
    PeerAuthority::from_file(&pki.join("peer-ca.pem")).expect("an authority")
}

/// Builds the attestation that node sh-1 would return, according to `docs/formats.md`.
fn attested(pki: &Path, cluster_id: &str, document_sha256: [u8; 32]) -> SignedDocument {
    let said = Attestation {
        format: 1,
        cluster_id: cluster_id.to_owned(),
        node_id: 11,
        node_name: "sh-1".to_owned(),
        log_index: 7,
        state_digest: STATE.to_vec().into(),
        document_sha256: document_sha256.to_vec().into(),
        ..Attestation::default()
    };
    let (node, content) = (pki.join("nodes/sh-1"), said.encode_to_vec());
    let key = PrivateKeyDer::from_pem_file(node.join("peer.key")).expect("a key");
    let key = any_supported_type(&key).expect("of a known kind");
    let schemes = [SignatureScheme::ECDSA_NISTP256_SHA256, SignatureScheme::ED25519];
    let signer = key.choose_scheme(&schemes).expect("a scheme");
    let certificate = CertificateDer::from_pem_file(node.join("peer.pem")).expect("one");
    let signed_at_ms = registry_support::clock::now_ms();
    let mut bytes = b"twin-city-registry/attestation/v1\n".to_vec();
    bytes.extend(signed_at_ms.to_be_bytes());
    bytes.extend(&content);
    SignedDocument {
        purpose: ATTESTATION_PURPOSE.to_owned(),
        content: content.into(),
        signed_at_ms,
        scheme: u16::from(signer.scheme()).into(),
        signature: signer.sign(&bytes).expect("signed").into(),
        certificates: vec![certificate.to_vec().into()],
    }
}

/// Adds the signature of node sh-1 to a report.
pub(super) fn sign(pki: &Path, cluster_id: &str, report: &mut Value) {
    let document = attested(pki, cluster_id, report_sha256(report).expect("an object"));
    let pem = std::fs::read_to_string(pki.join("peer-ca.pem")).expect("an authority");
    let signature = Signature::read(&document, &authority(pki), &pem).expect("its node");
    report[KEY] = serde_json::to_value(signature).expect("encoded");
}
