//! Provides the drill data for the console. Only reports that the hash chain verifies are shown.

use std::path::Path;

use anyhow::Result;
use registry_drill::drills::Drill;
use registry_drill::{chain, running};
use registry_presentation::language::say;
use registry_support::clock::now_ms;
use registry_support::errors::Usage;
use serde_json::{Value, json};

/// A drill that has not updated its progress file for this long is considered killed.
const PROGRESS_TIMEOUT_MS: i64 = 5_000;
/// The fields of a report that the list of reports shows.
const LISTED: [&str; 8] =
    ["name", "layout", "target", "runs", "began_at_ms", "passed", "measures", "rpo_entries"];

/// Returns the available drills and the reports. If the chain is broken, the list ends there.
pub(crate) fn all(folder: &Path) -> Value {
    let mut reports = Vec::new();
    let verified = chain::follow(folder, None, |sha256, report, is_signed| {
        let mut line: Value = LISTED.iter().map(|key| (*key, report[key].clone())).collect();
        line["sha256"] = sha256.into();
        line["is_signed"] = is_signed.into();
        reports.push(line);
    });
    let broken = verified.err().map(|error| {
        error.chain().map(|part| say(&part.to_string()).into_owned()).collect::<Vec<_>>().join(": ")
    });
    let drills =
        Drill::ALL.map(|drill| json!({ "name": drill.name(), "purpose": drill.purpose() }));
    let folder = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
    let folder = registry_presentation::output::word(&folder.display().to_string());
    json!({ "drills": drills, "reports": reports, "broken": broken, "folder": folder })
}

/// Returns the report whose hash is `wanted`.
pub(crate) fn one(folder: &Path, wanted: &str) -> Result<Value> {
    let mut found = None;
    let verified = chain::follow(folder, None, |sha256, report, _| {
        if sha256 == wanted {
            found = Some(report);
        }
    });
    match found {
        Some(report) => Ok(report),
        None => Err(verified
            .err()
            .unwrap_or_else(|| Usage("there is no such report".to_owned()).into())),
    }
}

/// Returns the drill in progress, if any, and the size of the chain file, which changes whenever a
/// report is added.
pub(crate) fn running(folder: &Path) -> Value {
    let session = std::fs::read(folder.join(running::FILE)).ok();
    let session = session.and_then(|bytes| serde_json::from_slice::<Value>(&bytes).ok());
    let is_alive = |of: &Value| of["written_at_ms"].as_i64() > Some(now_ms() - PROGRESS_TIMEOUT_MS);
    let chain_bytes = std::fs::metadata(folder.join(chain::CHAIN)).map_or(0, |of| of.len());
    json!({ "session": session.filter(is_alive), "chain_bytes": chain_bytes })
}
