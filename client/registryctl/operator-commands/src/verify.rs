//! The part of `verify` that checks the documents about a cluster's operation.

use std::path::Path;

use anyhow::Result;
use registry_client::signed::PeerAuthority;
use registry_command_context::node_signed::NodeSigned;
use registry_drill::signature;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::{Coded, Usage};
use serde_json::Value;

use crate::backup;
use crate::failover::{report, sealed};

/// Verifies a recovery report, a sealed override, a drill report or a backup against the peer CA.
pub fn verify_document(kind: &NodeSigned, path: &Path, peer_ca: &Path) -> Result<Page> {
    let (file, peer_ca) = (path.to_owned(), peer_ca.to_owned());
    match kind {
        NodeSigned::Compliance => unreachable!("the market's commands verify compliance documents"),
        NodeSigned::RecoveryReport => report::VerifyReport { file, peer_ca }.run(),
        NodeSigned::SealedOverride => sealed::VerifyOverride { file, peer_ca }.run(),
        NodeSigned::DrillReport(report) => verify_drill_report(report, path, &peer_ca),
        NodeSigned::Backup => {
            let (folder, peer_ca) = (Some(file), Some(peer_ca));
            backup::Verify { folder, peer_ca, ..Default::default() }.run()
        }
    }
}

fn verify_drill_report(report: &Value, path: &Path, peer_ca: &Path) -> Result<Page> {
    let authority = PeerAuthority::from_file(peer_ca);
    let authority = authority.map_err(|error| Usage(say!("--peer-ca: {error}")))?;
    let broken = |why: String| Coded {
        reason: "REPORT_BROKEN",
        text: say!("do not rely on {}: {why}", path.display()),
        hint: "check that --peer-ca is the registry's peer CA from the time of signing; if it is, \
               ask the sender for the original file or for a new file",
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
