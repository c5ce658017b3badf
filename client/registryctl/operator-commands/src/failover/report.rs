//! The recovery report: a readable JSON file that includes a signed statement from every survivor.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use prost::Message as _;
use registry_client::proto::SignedDocument;
use registry_client::recovery_report::{VerifiedRecovery, verify_reports};
use registry_client::signed::PeerAuthority;
use registry_client::{hex, unhex};
use registry_cluster::recovery::{Proof, last_recovery, plan_sha256};
use registry_command_context::global::Global;
use registry_presentation::language::titled;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use serde_json::{Value, json};

use super::proof::{self, may_be_lost, rpo_entries};
use super::resumption::{RecoveryOutcome, serving};

/// The JSON keys that the report file repeats outside its signed statements. Their values must
/// match the signed values.
const REPEATED: [&str; 4] =
    [titled("cluster_id"), titled("lost_city"), titled("recovery_epoch"), titled("plan_sha256")];

#[derive(Debug, Args)]
pub struct VerifyReport {
    /// File that `failover recover --report` or `failover report` wrote.
    pub file: PathBuf,
    /// PEM file of the peer CA, which is `tls.peer_ca` in the nodes' configuration.
    #[arg(long, value_name = "FILE")]
    pub peer_ca: PathBuf,
}

/// Writes the report of the last recovery, with fresh signatures from its survivors.
#[derive(Debug, Args)]
pub struct Report {
    /// File to write, as JSON.
    #[arg(long, value_name = "FILE", value_parser = registry_command_context::files::plain_name)]
    out: PathBuf,
}

impl Report {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        let operator = global.operator()?;
        let Some((survey, plan)) = last_recovery(&operator).await? else {
            bail!(Usage("none of the responding nodes has been through a recovery".to_owned()));
        };
        let after = serving(&operator, &survey, &plan).await?;
        let proof = survey.proof(&plan, None);
        write(&self.out, &plan, (&after, &proof), None)?;
        let absent = [survey.absent(&plan), after.not_resumed.clone()].concat();
        let headline = match &absent[..] {
            [] => "every survivor signed".to_owned(),
            absent => say!("every survivor except {} signed", absent.join(", ")),
        };
        let record = Record::default()
            .with("lost_city", plan.lost_city.as_str())
            .with("recovery_epoch", plan.recovery_epoch)
            .with("rpo_entries", rpo_entries(&proof, &after))
            .with("may_be_lost", may_be_lost(&proof))
            .with("states_agree", after.states_agree);
        Ok(Page::default().with_headline(headline).one(record))
    }
}

/// Writes the recovery report to `path`.
pub fn write(
    path: &Path,
    plan: &registry_client::proto::RecoveryPlan,
    (after, proof): (&RecoveryOutcome, &Proof),
    took_ms: Option<u64>,
) -> Result<()> {
    let survivors: Vec<Value> = plan
        .survivors
        .iter()
        .map(|of| {
            json!({
                "node_id": of.node_id, "node_name": of.node_name, "last_term": of.last_term,
                "last_leader_node_id": of.last_leader_node_id, "last_log_index": of.last_log_index,
                "committed_log_index": of.committed_log_index,
            })
        })
        .collect();
    let signed: Vec<String> = after.reports.iter().map(|of| hex(&of.encode_to_vec())).collect();
    let report = json!({
        "cluster_id": plan.cluster_id,
        "lost_city": plan.lost_city,
        "recovery_epoch": plan.recovery_epoch,
        "plan_sha256": hex(&plan_sha256(plan)),
        "survivors": survivors,
        "chosen_node_id": plan.chosen_node_id,
        "with_override": plan.with_override,
        "with_possible_loss": plan.with_possible_loss,
        "leader_node_id": after.leader_node_id,
        "log_index": after.log_index,
        "rpo_entries": rpo_entries(proof, after),
        "proof": proof::told(proof),
        "states_agree": after.states_agree,
        "digests": after.digests.iter().cloned().collect::<BTreeMap<_, _>>(),
        "took_ms": took_ms,
        "signed": signed,
    });
    let text = serde_json::to_string_pretty(&report)?;
    output_file::replace(path, text.as_bytes(), Audience::Public)
}

impl VerifyReport {
    pub fn run(&self) -> Result<Page> {
        let authority = PeerAuthority::from_file(&self.peer_ca);
        let authority = authority.map_err(|error| Usage(say!("--peer-ca: {error}")))?;
        let text = std::fs::read_to_string(&self.file)
            .with_context(|| say!("reading {}", self.file.display()))?;
        let report: Value = serde_json::from_str(&text).map_err(|error| {
            Usage(say!("{} is not a valid recovery report: {error}", self.file.display()))
        })?;
        let documents = documents(&report)
            .ok_or_else(|| Usage(say!("{} holds no signed reports", self.file.display())))?;
        let verified = verify_reports(&documents, &authority)?;
        let record = described(&verified);
        let said = told(&verified);
        for key in REPEATED {
            if report[key] != said[key] {
                bail!(registry_client::recovery_report::ReportError::Contradiction(say!(
                    "the file gives {key} as {}, but the survivors signed {}",
                    report[key],
                    said[key]
                )));
            }
        }
        let who = match &verified.not_signed[..] {
            [] => "every survivor".to_owned(),
            absent => {
                say!("every survivor except {}, which was unreachable,", absent.join(", "))
            }
        };
        let headline = say!(
            "{who} signed this plan and held the same state afterwards; the rest of the file is \
             not covered by the signatures"
        );
        Ok(Page::default().with_headline(headline).one(record))
    }
}

fn told(verified: &VerifiedRecovery) -> Value {
    json!({
        "cluster_id": verified.plan.cluster_id,
        "lost_city": verified.plan.lost_city,
        "recovery_epoch": verified.plan.recovery_epoch,
        "plan_sha256": hex(&plan_sha256(&verified.plan)),
    })
}

fn described(verified: &VerifiedRecovery) -> Record {
    let told = told(verified);
    let mut record = Record::default();
    for key in REPEATED {
        record = record.with(key, told[key].clone());
    }
    let signed_by: Vec<String> = verified.signed_by.iter().map(u64::to_string).collect();
    record
        .with("approved_by", verified.approved_by.join(", "))
        .with("with_override", verified.plan.with_override)
        .with("with_possible_loss", verified.plan.with_possible_loss)
        .with("log_index", verified.log_index)
        .with("state_digest", hex(&verified.state_digest))
        .with("signed_by_nodes", signed_by.join(", "))
}

fn documents(report: &Value) -> Option<Vec<SignedDocument>> {
    let signed = report["signed"].as_array()?.iter();
    signed.map(|of| SignedDocument::decode(&unhex(of.as_str()?)?[..]).ok()).collect()
}
