//! Signs and verifies drill reports. A node signs the report's hash together with its state digest
//! at the end of the drill, so the report cannot be changed without the node's key.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use prost::Message as _;
use registry_client::attestation::verify_attestation;
use registry_client::proto::SignedDocument;
use registry_client::signed::PeerAuthority;
use registry_client::{hex, unhex};
use registry_wording::text;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use crate::conditions::date_and_time;
use crate::target::Target;

/// The JSON key of the signature in a report. All other keys are signed.
pub const KEY: &str = "signature";
/// The target name of temporary local clusters, whose CA is deleted after the drill.
pub const LOCAL: &str = "local";
/// Timeout for one node to sign.
const SIGNING_TIMEOUT: Duration = Duration::from_secs(5);

/// A node's signature of a report. All fields except the last two are derived from `document`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signature {
    pub node: String,
    pub signed_at: String,
    cluster_id: String,
    pub log_index: u64,
    /// The node's state digest at `log_index`.
    pub(super) state_sha256: String,
    /// The hash of the report without its signature, as specified in `docs/formats.md`.
    report_sha256: String,
    /// An encoded `registry.v1.SignedDocument`.
    document: String,
    /// The certificate of the CA that certified the node, in PEM format.
    peer_authority: String,
}

impl Signature {
    /// Requests a signature of the report from each member in turn, until one signs. The signature
    /// also covers that node's state digest at `log_index`, or at the end of its log if `log_index`
    /// is 0.
    pub async fn ask(report: &impl Serialize, target: &Target, log_index: u64) -> Result<Self> {
        let sha256 = report_sha256(&serde_json::to_value(report)?)?;
        let path = target.peer_authority();
        let pem = registry_client::pem::read(&path);
        let pem = pem.with_context(|| text!("reading {}", path.display()))?;
        let operator = target.watcher()?.with_timeout(SIGNING_TIMEOUT);
        let mut refused = Vec::new();
        for node in target.members() {
            match operator.attest(&node.endpoint, sha256, log_index).await {
                Ok(Some(document)) => {
                    let authority =
                        PeerAuthority::from_pem(path.display().to_string(), pem.as_bytes())?;
                    return Self::read(&document, &authority, &pem);
                }
                Ok(None) => refused.push(text!(
                    "{} has not retained its state digest for log index {log_index}",
                    node.name
                )),
                Err(error) => refused.push(format!("{}: {error}", node.name)),
            }
        }
        bail!(text!("no node signed the report: {}", refused.join("; ")))
    }

    pub fn read(document: &SignedDocument, authority: &PeerAuthority, pem: &str) -> Result<Self> {
        let said = verify_attestation(document, authority)?;
        Ok(Self {
            node: said.node_name,
            signed_at: date_and_time(document.signed_at_ms),
            cluster_id: said.cluster_id,
            log_index: said.log_index,
            state_sha256: hex(&said.state_digest),
            report_sha256: hex(&said.document_sha256),
            document: hex(&document.encode_to_vec()),
            peer_authority: pem.to_owned(),
        })
    }
}

/// Returns whether a report is signed, and fails if its signature is invalid.
///
/// With `authority`, the report must be signed by a node that this CA has certified. Without it, the
/// CA included in the report is used.
pub fn check(report: &Value, authority: Option<&PeerAuthority>) -> Result<bool> {
    let Some(told) = report.get(KEY) else {
        ensure!(authority.is_none(), "no node has signed this report");
        return Ok(false);
    };
    let told: Signature =
        serde_json::from_value(told.clone()).context("parsing the report's signature")?;
    let pem = &told.peer_authority;
    let authority = match authority {
        Some(given) => given.clone(),
        None => PeerAuthority::from_pem("included in the report".to_owned(), pem.as_bytes())?,
    };
    let document = unhex(&told.document).and_then(|of| SignedDocument::decode(&of[..]).ok());
    let document = document.context("the report's signature is not a valid signed document")?;
    let signed = Signature::read(&document, &authority, pem)?;
    ensure!(
        signed == told,
        text!(
            "the signature details in the report differ from the statement that {} signed",
            signed.node
        )
    );
    let sha256 = hex(&report_sha256(report)?);
    ensure!(
        signed.report_sha256 == sha256,
        text!(
            "{} signed a report with the hash {}, but this report has the hash {sha256}",
            signed.node,
            signed.report_sha256
        )
    );
    let sessions = report["sessions"].as_array().and_then(|sessions| sessions.last());
    let states = sessions.and_then(|last| last["digests"].as_array()).into_iter().flatten();
    for state in states.filter(|state| state["log_index"] == signed.log_index) {
        ensure!(
            state["state_sha256"] == *signed.state_sha256,
            text!(
                "the state that {} signed differs from the state that the report shows for {}",
                signed.node,
                state["node"]
            )
        );
    }
    Ok(true)
}

/// Hashes the report without its signature. The hash does not depend on key order or whitespace.
pub fn report_sha256(report: &Value) -> Result<[u8; 32]> {
    let mut unsigned = report.as_object().context("the report is not a JSON object")?.clone();
    unsigned.remove(KEY);
    let bytes = serde_json::to_vec(&Sorted(&Value::Object(unsigned)))?;
    Ok(Sha256::digest(bytes).into())
}

/// Serializes a JSON value with its keys sorted bytewise.
struct Sorted<'a>(&'a Value);

impl Serialize for Sorted<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::Object(fields) => {
                let fields: BTreeMap<&String, &Value> = fields.iter().collect();
                serializer.collect_map(fields.into_iter().map(|(key, of)| (key, Sorted(of))))
            }
            Value::Array(items) => serializer.collect_seq(items.iter().map(Sorted)),
            other => other.serialize(serializer),
        }
    }
}

#[cfg(test)]
#[path = "test_signer.rs"]
mod test_signer;

#[cfg(test)]
mod tests {
    use registry_pki as pki;
    use serde_json::json;

    use super::test_signer::{STATE, authority, sign};
    use super::*;

    /// Returns the directory of the CA that certified the node, and a signed report.
    fn signed(target: &str, state_sha256: &str) -> (tempfile::TempDir, Value) {
        let folder = tempfile::tempdir().expect("a folder");
        let pki = folder.path().join("pki");
        pki::init(&pki, &pki::Layout::dual_city()).expect("certificates");
        let digest = json!({ "node": "wh-1", "log_index": 7, "state_sha256": state_sha256 });
        let mut report = json!({
            "target": target, "rto_ms_p99": 900, "sessions": [{ "digests": [digest] }],
        });
        sign(&pki, "", &mut report);
        (folder, report)
    }

    fn refused(report: &Value, authority: Option<&PeerAuthority>) -> String {
        format!("{:#}", check(report, authority).expect_err("it does not fit"))
    }

    #[test]
    fn whoever_changes_a_report_lacks_the_node_s_key() {
        let (folder, report) = signed("staging", &hex(&STATE));
        let given = authority(&folder.path().join("pki"));
        assert!(check(&report, None).expect("as it was") && check(&report, Some(&given)).is_ok());
        let changed = |key: &str, value: Value| {
            let mut report = report.clone();
            *report.pointer_mut(key).expect("a key") = value;
            refused(&report, None)
        };
        assert!(changed("/rto_ms_p99", 1.into()).contains("signed a report with the hash"));
        let later = changed("/signature/signed_at", "2030-01-01T00:00:00Z".into());
        assert!(later.contains("differ from the statement that sh-1 signed"), "{later}");
        assert!(
            changed("/signature/document", "00".into()).contains("not a valid signed document")
        );
        assert!(changed("/signature", json!({})).contains("parsing the report's signature"));
    }

    #[test]
    fn a_node_signs_no_other_state_than_its_own() {
        let (_folder, report) = signed("staging", &hex(&[0xbb; 32]));
        let told = refused(&report, None);
        assert!(told.contains("differs from the state that the report shows"), "{told}");
    }

    #[test]
    fn a_given_authority_must_have_certified_the_signer_of_every_report() {
        let (other, local) = signed(LOCAL, &hex(&STATE));
        let other = authority(&other.path().join("pki"));
        let (folder, report) = signed("staging", &hex(&STATE));
        let told = refused(&report, Some(&other));
        assert!(told.contains("does not verify against the CA"), "{told}");
        let told = refused(&local, Some(&authority(&folder.path().join("pki"))));
        assert!(told.contains("does not verify against the CA"), "{told}");
        let unsigned = json!({ "target": "staging" });
        assert!(refused(&unsigned, Some(&other)).contains("no node has signed"));
        assert!(!check(&unsigned, None).expect("not signed"));
    }
}
