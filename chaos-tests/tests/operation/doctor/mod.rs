//! `registry-node check` and `registryctl doctor` name the cause of each planted misconfiguration,
//! and report nothing false about a healthy cluster. A support bundle holds no secrets.

mod bundle;
mod cluster;
mod host;

use std::process::Output;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

/// The JSON output and the exit code of `check` or `doctor`.
struct Report {
    json: Value,
    exit_code: Option<i32>,
}

impl Report {
    fn of(output: &Output) -> Result<Self> {
        let json = serde_json::from_slice(&output.stdout);
        let json = json.with_context(|| String::from_utf8_lossy(&output.stderr).into_owned())?;
        Ok(Self { json, exit_code: output.status.code() })
    }

    fn findings(&self) -> impl Iterator<Item = &Value> {
        self.json["findings"].as_array().into_iter().flatten()
    }

    /// Returns the codes of the findings, except for those in `ignored`.
    fn codes_except(&self, ignored: &[&str]) -> Vec<&str> {
        let codes = self.findings().filter_map(|finding| finding["code"].as_str());
        codes.filter(|code| !ignored.contains(code)).collect()
    }

    /// Fails unless a finding has this code, concerns exactly these nodes, mentions `cause` and has
    /// a remedy.
    fn names(&self, code: &str, nodes: &str, cause: &str) -> Result<()> {
        let text =
            |finding: &Value, key: &str| finding[key].as_str().unwrap_or_default().to_owned();
        let is_found = self.findings().any(|it| {
            it["code"] == code
                && text(it, "nodes") == nodes
                && text(it, "cause").contains(cause)
                && !text(it, "remedy").is_empty()
        });
        ensure!(is_found, "no {code} of {nodes:?} with {cause:?}: {:#}", self.json["findings"]);
        Ok(())
    }
}
