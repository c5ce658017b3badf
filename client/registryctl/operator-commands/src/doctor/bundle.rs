//! `support-bundle`: writes the nodes' logs, status and metrics to a ZIP file.
//!
//! The bundle is meant to leave the registry. It is built only from the nodes' responses, and no
//! file is ever copied into it. The nodes redact their logs, and this module redacts their status.

use std::io::{Cursor, Write as _};
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_client::proto::{DiagnoseReply, GetStatusReply};
use registry_command_context::global::Global;
use registry_presentation::language::{self, Reader};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::output_file::{self, Audience};
use serde_json::{Value, json};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::Doctor;
use super::survey::Survey;
use crate::cluster;
use crate::cluster::health::Health;

/// The version of the bundle's layout, which `docs/formats.md` describes.
const FORMAT: u32 = 1;
const WITHHELD: &str = "[withheld]";
/// The alarms whose texts describe only nodes, disks, clocks and certificates. Any other alarm may
/// name a participant or quote the ledger, so the bundle has only its code.
const INFRASTRUCTURE_ALARMS: &[&str] = &[
    "ARCHIVE_BEHIND",
    "CERTIFICATE_ENDS",
    "CERTIFICATE_NOT_TAKEN",
    "CITY_CLOCKS_DIFFER",
    "CITY_WITHOUT_QUORUM",
    "CLOCK_AHEAD",
    "CLOCK_BEHIND",
    "CLOCK_STEPPED",
    "CLOCK_UNCONFIRMED",
    "COMMITS_STALL",
    "DISK_LOW",
    "DISK_STALLS",
    "HEARTBEAT_TOO_SHORT",
    "LINK_DEGRADED",
    "LEDGER_TIME_AHEAD",
    "MEMBER_LAGS",
    "MEMBER_STOPPED",
    "MEMBER_UNREACHABLE",
    "MEMORY_HIGH",
    "REVOCATION_LIST_AT_RISK",
    "WRITES_INTERRUPTED",
];

/// Collect the nodes' logs, status and metrics in a ZIP file (operator).
///
/// The file contains no keys and no ledger data, but it does contain host names, addresses and
/// paths. The result lists the nodes whose logs and metrics are missing.
#[derive(Debug, Args)]
pub struct SupportBundle {
    /// ZIP file to create. It must not exist yet.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

impl SupportBundle {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        output_file::must_be_new(&self.out)?;
        let survey = Survey::take(&global.operator()?, true).await?;
        let (files, missing) = language::read_by(Reader::Program, || contents(survey));
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, text) in &files {
            archive.start_file(name.as_str(), SimpleFileOptions::default())?;
            archive.write_all(text.as_bytes())?;
        }
        output_file::create_new(&self.out, archive.finish()?.get_ref(), Audience::Owner)?;
        let record = Record::default()
            .with("file", self.out.display().to_string())
            .with_words("files", files.len(), say!("{} files", files.len()))
            .with("not_collected", missing.join(" "));
        Ok(match missing.is_empty() {
            true => Page::default().one(record),
            false => Page::default().one(record).with_warning(
                "the bundle has no logs or metrics of some nodes: its file doctor.json gives the \
                 reason"
                    .to_owned(),
            ),
        })
    }
}

/// Returns the name and text of each file, and the endpoints that gave no diagnosis.
pub(super) fn contents(mut survey: Survey) -> (Vec<(String, String)>, Vec<String>) {
    survey.nodes.iter_mut().filter_map(|node| node.status.as_mut().ok()).for_each(redact);
    let endpoints = survey.nodes.iter().map(|node| node.endpoint.clone());
    let missing: Vec<String> =
        endpoints.filter(|it| !matches!(survey.diagnoses.get(it), Some(Ok(_)))).collect();
    let manifest = json!({
        "format": FORMAT,
        "registryctl": env!("CARGO_PKG_VERSION"),
        "created_at_ms": survey.newest().map(|status| status.clock_ms),
        "not_collected": missing,
    });
    let mut documents = vec![
        ("bundle.json", manifest),
        ("doctor.json", Doctor::default().page(&survey).into_json()),
        ("status.json", cluster::page(&survey.observation()).into_json()),
    ];
    if let Some(topology) = survey.topology() {
        let page = cluster::record_page(topology, &Health::new(&survey.nodes).answered(), None);
        documents.push(("topology.json", page.into_json()));
    }
    let mut files: Vec<(String, String)> =
        documents.into_iter().map(|(name, it)| (name.to_owned(), format!("{it:#}\n"))).collect();
    for (number, node) in (1..).zip(survey.responding()) {
        // The name comes from the node, so it must not be able to leave the folder.
        let is_plain = |it: &char| it.is_ascii_alphanumeric() || matches!(it, '-' | '_');
        let name: String = node.name().chars().filter(is_plain).collect();
        let own = node.diagnosis.into_iter().flat_map(node_files);
        files.extend(own.map(|(file, text)| (format!("nodes/{number}-{name}/{file}"), text)));
    }
    (files, missing)
}

fn node_files(diagnosis: &DiagnoseReply) -> [(&'static str, String); 3] {
    let settings: Value = diagnosis.settings.iter().map(|it| (&*it.key, &*it.value)).collect();
    [
        ("settings.json", format!("{settings:#}\n")),
        ("metrics.txt", diagnosis.metrics.clone()),
        ("log.txt", diagnosis.log_lines.iter().flat_map(|line| [line.as_str(), "\n"]).collect()),
    ]
}

/// Removes the texts that come from the ledger or could quote it.
fn redact(status: &mut GetStatusReply) {
    for alarm in &mut status.alarm_list {
        if !INFRASTRUCTURE_ALARMS.contains(&alarm.code.as_str()) {
            alarm.text = format!("{} {WITHHELD}", alarm.code);
            alarm.text_parts.clear();
        }
    }
    status.alarms = status.alarm_list.iter().map(|alarm| alarm.text.clone()).collect();
    if let Some(one_city) = status.topology.as_mut().and_then(|it| it.one_city.as_mut()) {
        WITHHELD.clone_into(&mut one_city.document);
    }
}
