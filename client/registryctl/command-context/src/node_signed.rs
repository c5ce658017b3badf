//! Recognizes the documents that nodes sign with their TLS keys, so that `verify` can pass each
//! kind to its own check. These documents are verified against the peer CA, not against a policy.

use std::fs::File;
use std::io::{BufReader, Read as _};
use std::path::Path;

use anyhow::Result;
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_support::errors::Coded;
use registry_support::text::read_text;
use serde_json::Value;

use crate::exit::CERTIFICATE_REFUSED;

/// Maximum number of bytes to read from a JSON file. The report of a one-hour drill has 13 MB.
const MAX_JSON_BYTES: u64 = 64 << 20;

/// The line with which the signed part of a compliance notice or certificate begins.
// A raw string is not collected for translation.
pub const COMPLIANCE_DOCUMENT_BEGIN: &str = r"-----BEGIN COMPLIANCE DOCUMENT-----";

/// A function that verifies a document of the given kind and path against the given peer CA.
pub type VerifyDocument = fn(&NodeSigned, &Path, &Path) -> Result<Page>;

/// A kind of document that nodes sign with their TLS keys.
#[derive(Debug, PartialEq)]
pub enum NodeSigned {
    Compliance,
    RecoveryReport,
    SealedOverride,
    /// A drill report, with its content.
    DrillReport(Value),
    Backup,
}

impl NodeSigned {
    /// Returns the kind that the file claims to be, without verifying it. Returns `None` for any
    /// other file, such as a proof certificate.
    pub fn recognize(path: &Path) -> Result<Option<Self>> {
        if path.is_dir() {
            return Ok(Some(Self::Backup));
        }
        // A pipe can be read only once, so leave it to the check of proof certificates.
        if !path.is_file() {
            return Ok(None);
        }
        if read_text(path)?.contains(COMPLIANCE_DOCUMENT_BEGIN) {
            return Ok(Some(Self::Compliance));
        }
        let reader = BufReader::new(File::open(path)?.take(MAX_JSON_BYTES));
        let json: Value = serde_json::from_reader(reader).unwrap_or_default();
        let has = |key| json.get(key).is_some();
        Ok(match (has("secret"), has("lost_city") && has("signed"), has("signature")) {
            (true, ..) => Some(Self::SealedOverride),
            (_, true, _) => Some(Self::RecoveryReport),
            (.., true) => Some(Self::DrillReport(json)),
            _ => None,
        })
    }

    /// Returns the error for a document of this kind that was given without the peer CA.
    pub fn needs_peer_ca(&self, path: &Path) -> Coded {
        let command = match self {
            Self::Compliance => "compliance verify",
            Self::RecoveryReport => "failover verify-report",
            Self::SealedOverride => "failover verify-override",
            Self::DrillReport(_) => "drill verify",
            Self::Backup => "backup verify",
        };
        Coded {
            reason: CERTIFICATE_REFUSED,
            text: say!(
                "{} was not verified: this kind of document needs the registry's peer CA instead \
                 of a policy, as in `{command}`",
                path.display()
            ),
            hint: "get the peer CA from the registry, never from the person who gave you the \
                 document, and give --peer-ca instead of --policy",
        }
    }
}
