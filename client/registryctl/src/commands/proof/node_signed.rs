//! Recognizes the documents that nodes sign with their TLS keys, so that `verify` can pass each
//! kind to its own check. These documents are verified against the peer CA, not against a policy.

use std::fs::File;
use std::io::{BufReader, Read as _};
use std::path::Path;

use anyhow::Result;
use registry_client::signed::PeerAuthority;
use serde_json::Value;

use super::verify::Verify;
use crate::commands::cluster::backup;
use crate::commands::cluster::drill::signature;
use crate::commands::cluster::failover::{report, sealed};
use crate::commands::compliance::document;
use crate::exit::CERTIFICATE_REFUSED;
use crate::output::{Page, Record};
use crate::support::errors::{Coded, Usage};
use crate::support::text::read_text;

/// Maximum number of bytes to read from a JSON file. The report of a one-hour drill has 13 MB.
const MAX_JSON_BYTES: u64 = 64 << 20;

/// Runs the command `verify`.
pub(crate) fn verify(command: &Verify) -> Result<Page> {
    match NodeSigned::recognize(&command.file)? {
        Some(document) => document.verify(&command.file, command.peer_ca.as_deref()),
        None => command.run(),
    }
}

/// A kind of document that nodes sign with their TLS keys.
#[derive(Debug, PartialEq)]
pub(super) enum NodeSigned {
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
    pub(super) fn recognize(path: &Path) -> Result<Option<Self>> {
        if path.is_dir() {
            return Ok(Some(Self::Backup));
        }
        // A pipe can be read only once, so leave it to the check of proof certificates.
        if !path.is_file() {
            return Ok(None);
        }
        if read_text(path)?.contains(document::BEGIN) {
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

    /// Verifies the document against the peer CA. Fails if the user gave no peer CA.
    pub(super) fn verify(&self, path: &Path, peer_ca: Option<&Path>) -> Result<Page> {
        let peer_ca = peer_ca.ok_or_else(|| self.needs_peer_ca(path))?.to_owned();
        let file = path.to_owned();
        match self {
            Self::Compliance => document::Verify { file, peer_ca }.run(),
            Self::RecoveryReport => report::VerifyReport { file, peer_ca }.run(),
            Self::SealedOverride => sealed::VerifyOverride { file, peer_ca }.run(),
            Self::DrillReport(report) => verify_drill_report(report, path, &peer_ca),
            Self::Backup => {
                let (folder, peer_ca) = (Some(file), Some(peer_ca));
                backup::Verify { folder, peer_ca, ..Default::default() }.run()
            }
        }
    }

    fn needs_peer_ca(&self, path: &Path) -> Coded {
        let command = match self {
            Self::Compliance => "compliance verify",
            Self::RecoveryReport => "failover verify-report",
            Self::SealedOverride => "failover verify-override",
            Self::DrillReport(_) => "drill verify",
            Self::Backup => "backup verify",
        };
        Coded {
            reason: CERTIFICATE_REFUSED,
            text: format!(
                "{} was not verified: this kind of document needs the registry's peer CA instead \
                 of a policy, as in `{command}`",
                path.display()
            ),
            hint: "get the peer CA from the registry, never from the person who gave you the \
                 document, and give --peer-ca instead of --policy",
        }
    }
}

fn verify_drill_report(report: &Value, path: &Path, peer_ca: &Path) -> Result<Page> {
    let authority = PeerAuthority::from_file(peer_ca);
    let authority = authority.map_err(|error| Usage(format!("--peer-ca: {error}")))?;
    let broken = |why: String| Coded {
        reason: "REPORT_BROKEN",
        text: format!("do not rely on {}: {why}", path.display()),
        hint: "check that --peer-ca is the registry's peer CA; if it is, ask the sender for the \
             original file or for a new file",
    };
    // The report of a local drill is checked against the CA inside it, which anyone can create.
    if report["target"] == signature::LOCAL {
        let why = "a temporary local cluster signed this drill report, not the registry";
        return Err(broken(why.to_owned()).into());
    }
    signature::check(report, Some(&authority)).map_err(|why| broken(format!("{why:#}")))?;
    let headline = "genuine: a node certified by this CA signed this drill report";
    Ok(Page::default()
        .with_headline(headline.to_owned())
        .one(Record::default().with("file", path.display().to_string()))
        .note("use `drill verify` to check that no report is missing from the folder".to_owned()))
}

#[cfg(test)]
mod tests {
    use registry_client::pki::{self, Layout};

    use super::*;
    use crate::exit;

    #[test]
    fn each_kind_is_recognized_and_is_refused_without_a_valid_signature() {
        let dir = tempfile::tempdir().expect("a folder");
        pki::init(dir.path(), &Layout { nodes: Vec::new(), users: Vec::new() }).expect("CAs");
        let (file, peer_ca) = (dir.path().join("document"), dir.path().join("peer-ca.pem"));
        let rows = [
            (document::BEGIN, "`compliance verify`"),
            (r#"{"lost_city":"wuhan","signed":[]}"#, "`failover verify-report`"),
            (r#"{"secret":"00","signed":[]}"#, "`failover verify-override`"),
            (r#"{"target":"production","signature":{}}"#, "`drill verify`"),
            (r#"{"target":"local","signature":{}}"#, "`drill verify`"),
        ];
        for (content, command) in rows {
            std::fs::write(&file, content).expect("a file");
            let kind = NodeSigned::recognize(&file).expect("readable").expect(content);
            let refused = kind.verify(&file, None).expect_err(content);
            assert!(refused.to_string().contains(command), "{refused}");
            assert_eq!(exit::code(&refused), exit::BROKEN);
            assert!(kind.verify(&file, Some(&peer_ca)).is_err(), "{content}");
        }
        let local = NodeSigned::recognize(&file).expect("readable").expect("a report");
        let refused = local.verify(&file, Some(&peer_ca)).expect_err("not the registry");
        assert!(refused.to_string().contains("local cluster"), "{refused}");
        assert_eq!(NodeSigned::recognize(dir.path()).expect("a folder"), Some(NodeSigned::Backup));
        assert_eq!(NodeSigned::recognize(&peer_ca).expect("readable"), None);
    }
}
