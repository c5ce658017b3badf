//! The facts that a readiness report takes from one signed drill report.

use anyhow::{Result, ensure};
use registry_client::BEIJING;
use registry_drill::report::FORMAT;
use registry_presentation::say;
use serde::Deserialize;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// A drill report whose signature was verified.
#[derive(Debug)]
pub(super) struct Source {
    pub(super) file: String,
    /// The hash of the file, as `sha256sum` prints it.
    pub(super) sha256: String,
    /// The time of signing, in Beijing time. It comes from the node's clock, so the person who runs
    /// the drill cannot choose it.
    pub(super) signed_at: OffsetDateTime,
    pub(super) report: Report,
}

/// The fields of a stored report that the summary uses. A missing count is an error, never zero.
#[derive(Debug, Deserialize)]
pub(super) struct Report {
    pub(super) name: String,
    pub(super) layout: String,
    /// The emulated round-trip time between the cities, or `None` on a real network.
    pub(super) rtt_ms: Option<u64>,
    passed: bool,
    pub(super) failures: Vec<String>,
    #[serde(default)]
    failure_origins: String,
    pub(super) measures: Vec<Measure>,
    pub(super) acknowledged: u64,
    pub(super) acknowledged_lost: u64,
    pub(super) rpo_entries: u64,
    pub(super) split_brain_writes: u64,
    #[serde(default)]
    pub(super) alerts_evaluated: bool,
    pub(super) signature: Signer,
}

/// The recovery times of one event, with the limits that applied when the drill ran.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct Measure {
    pub(super) event: String,
    pub(super) runs: u64,
    pub(super) rto_ms_p99: u64,
    pub(super) rto_own_ms_p50: u64,
    pub(super) rto_own_ms_p99: u64,
    pub(super) limit_ms_p50: Option<u64>,
    pub(super) limit_ms_p99: Option<u64>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Signer {
    pub(super) node: String,
    signed_at: String,
    cluster_id: String,
}

impl Source {
    /// Parses a report. The caller sets the file's name.
    pub(super) fn parse(sha256: &str, report: Value) -> Result<Self> {
        ensure!(
            report["format"] == FORMAT,
            say!(
                "the drill report has format version {}, but this release reads only version {FORMAT}",
                report["format"]
            )
        );
        let report: Report = serde_json::from_value(report)?;
        let signed_at = OffsetDateTime::parse(&report.signature.signed_at, &Rfc3339)?;
        let signed_at = signed_at.to_offset(BEIJING);
        Ok(Self { file: String::new(), sha256: sha256.to_owned(), signed_at, report })
    }

    /// Returns the date of signing, as `YYYY-MM-DD`.
    pub(super) fn date(&self) -> String {
        self.signed_at.date().to_string()
    }

    pub(super) fn signed_at_ms(&self) -> i64 {
        self.signed_at.unix_timestamp() * 1_000
    }

    pub(super) fn cluster_id(&self) -> &str {
        &self.report.signature.cluster_id
    }

    /// Returns whether the report says that the drill passed, and its figures agree.
    pub(super) fn passed(&self) -> bool {
        let report = &self.report;
        report.passed
            && report.failures.is_empty()
            && [report.acknowledged_lost, report.rpo_entries, report.split_brain_writes] == [0; 3]
            && report.measures.iter().all(|measure| measure.is_within_limits() != Some(false))
    }

    /// Returns the reasons why the drill failed. A failed drill has at least one reason.
    pub(super) fn failures(&self) -> Vec<String> {
        registry_wording::import(&self.report.failure_origins);
        match self.passed() || !self.report.failures.is_empty() {
            true => self.report.failures.iter().map(|why| why.trim_end().to_owned()).collect(),
            false => vec!["the report's result contradicts its figures".to_owned()],
        }
    }
}

impl Measure {
    /// Returns `None` if the event has no limit.
    pub(super) fn is_within_limits(&self) -> Option<bool> {
        let p50 = self.limit_ms_p50.map(|limit| self.rto_own_ms_p50 <= limit);
        let p99 = self.limit_ms_p99.map(|limit| self.rto_own_ms_p99 <= limit);
        [p50, p99].into_iter().flatten().min()
    }
}
