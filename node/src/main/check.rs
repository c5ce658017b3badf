//! `registry-node check`: prints the findings about this node's configuration and host.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, ValueEnum};
use registry_node::{Config, HostReport, check_host};
use registry_proto::registry::HostFinding;
use serde_json::{Value, json};

use crate::BAD_CONFIGURATION;
use crate::tool::print;

/// Each severity, most serious first, with the result that a finding of that severity gives.
const SEVERITIES: [(&str, &str); 3] =
    [("error", "errors"), ("warning", "warnings"), ("not_checked", "incomplete")];
const HEALTHY: &str = "healthy";

/// Check the configuration, data folder, ports, limits, certificates and keys of a node.
///
/// Run it as the node's user and in the node's working directory, before the first start or while
/// the node is running. It changes nothing in the data folder and contacts no other host.
///
/// The exit code is 0 without errors, 1 with errors, and 2 if the configuration is invalid.
#[derive(Debug, Args)]
pub(crate) struct Check {
    /// The node's TOML file.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Format::Table)]
    output: Format,
    /// Also exit with code 1 for warnings, and for checks that could not run.
    #[arg(long)]
    strict: bool,
    /// Warn if the median fsync on the data folder's disk takes longer than this.
    #[arg(long, value_name = "MS", default_value_t = 20)]
    max_fsync_ms: u64,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    Table,
    Json,
}

impl Check {
    pub(crate) fn run(&self) -> ExitCode {
        let max_fsync = Duration::from_millis(self.max_fsync_ms);
        let report = Config::load(&self.config).map(|config| check_host(&config, max_fsync));
        let mut findings = match &report {
            Ok(report) => report.findings.clone(),
            Err(error) => vec![HostFinding {
                code: "CONFIG_INVALID".to_owned(),
                severity: "error".to_owned(),
                cause: error.to_string(),
                remedy: "correct the configuration, then run the check again".to_owned(),
                cause_parts: Vec::new(),
            }],
        };
        let rank = |of: &HostFinding| SEVERITIES.iter().position(|(name, _)| *name == of.severity);
        findings.sort_by_key(rank);
        let result = findings.first().and_then(rank).map_or(HEALTHY, |rank| SEVERITIES[rank].1);
        let facts = report.as_ref().map(facts).unwrap_or_default();
        let text = match self.output {
            Format::Table => table(result, &facts, &findings),
            Format::Json => format!("{:#}\n", as_json(result, facts, &findings)),
        };
        if let Err(error) = print(text.as_bytes()) {
            eprintln!("registry-node: cannot write the findings: {error}");
            return ExitCode::FAILURE;
        }
        match result {
            _ if report.is_err() => ExitCode::from(BAD_CONFIGURATION),
            HEALTHY => ExitCode::SUCCESS,
            "warnings" | "incomplete" if !self.strict => ExitCode::SUCCESS,
            _ => ExitCode::FAILURE,
        }
    }
}

/// Returns the measured values by name. An unknown value is null.
fn facts(report: &HostReport) -> Vec<(&'static str, Value)> {
    vec![
        ("running", report.is_running.into()),
        ("fsync_us", report.fsync.and_then(|took| u64::try_from(took.as_micros()).ok()).into()),
        ("disk_free_bytes", report.disk_free_bytes.into()),
        ("open_files_limit", report.open_files_limit.into()),
    ]
}

fn as_json(result: &str, facts: Vec<(&str, Value)>, findings: &[HostFinding]) -> Value {
    let findings = findings.iter().map(|HostFinding { code, severity, cause, remedy, .. }| {
        json!({ "severity": severity, "code": code, "cause": cause, "remedy": remedy })
    });
    facts.into_iter().chain([("result", result.into()), ("findings", findings.collect())]).collect()
}

fn table(result: &str, facts: &[(&str, Value)], findings: &[HostFinding]) -> String {
    let mut lines = vec![format!("{:18}{result}", "result")];
    lines.extend(facts.iter().map(|(name, value)| format!("{name:18}{value}")));
    let width = findings.iter().map(|finding| finding.code.len() + 2).max().unwrap_or(0);
    let row = |severity: &str, code: &str, text: &str| format!("{severity:13}{code:width$}{text}");
    if !findings.is_empty() {
        lines.extend([String::new(), row("severity", "code", "cause")]);
    }
    for HostFinding { code, severity, cause, remedy, .. } in findings {
        lines.push(row(severity, code, cause));
        lines.push(row("", "", &format!("remedy: {remedy}")));
    }
    lines.join("\n") + "\n"
}
