//! Verifies the reports that the surviving nodes sign after a recovery. All reports must describe
//! the same recovery plan and the same ledger state.

use std::collections::BTreeSet;

use prost::Message as _;
use registry_proto::registry::{RecoveryPlan, RecoveryReport, SignedDocument, Survivor};
use registry_wording::{error_texts, text};

use crate::signed::{self, PeerAuthority, SignedError, Statement, StatementError};

/// The purpose label in a recovery report's signature. It prevents the signature from being reused
/// for another kind of document.
pub const REPORT_PURPOSE: &str = "recovery-report";

/// Why a set of reports does not prove a recovery.
#[error_texts]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReportError {
    /// A report does not have a valid node signature.
    #[error("report {place}: {cause}")]
    Signed {
        /// Position of the report in the input, starting at 1.
        place: usize,
        /// Why the signature was refused.
        cause: SignedError,
    },
    /// A report cannot be decoded, or has a newer format.
    #[error("report {place}: {why}")]
    Malformed {
        /// Position of the report in the input, starting at 1.
        place: usize,
        /// Description of the defect.
        why: String,
    },
    /// The reports contradict each other, or do not describe a valid recovery.
    #[error("{0}")]
    Contradiction(String),
    /// The signers are not a majority of the survivors. Contains the names of the survivors without
    /// a report.
    #[error("no report from surviving node {0}: a majority of the survivors must sign")]
    Missing(String),
}

/// A recovery for which a majority of the surviving nodes signed matching reports.
#[derive(Clone, Debug, PartialEq)]
pub struct VerifiedRecovery {
    /// The recovery plan that maker and checker approved.
    pub plan: RecoveryPlan,
    /// The people who approved the plan.
    pub approved_by: Vec<String>,
    /// Log index at which the states were compared.
    pub log_index: u64,
    /// State digest that every signer had at `log_index`.
    pub state_digest: Vec<u8>,
    /// Node ids of the signers.
    pub signed_by: Vec<u64>,
    /// Names of the survivors whose report is missing.
    pub not_signed: Vec<String>,
}

/// Verifies a set of recovery reports:
///
/// - Nodes of this CA signed all reports.
/// - All reports contain the same plan and the same state digest.
/// - The signers are a majority of the survivors that the plan lists.
///
/// # Errors
/// Returns the error of the first check that fails.
pub fn verify_reports(
    documents: &[SignedDocument],
    authority: &PeerAuthority,
) -> Result<VerifiedRecovery, ReportError> {
    let mut reports = Vec::new();
    for (place, document) in (1..).zip(documents) {
        reports.push(verified(place, document, authority)?);
    }
    let contradiction = |why: String| Err(ReportError::Contradiction(why));
    let Some(first) = reports.first() else {
        return contradiction("no recovery report was provided".to_owned());
    };
    let plan = RecoveryPlan::decode(&first.plan[..]).map_err(|e| ReportError::Malformed {
        place: 1,
        why: text!("cannot decode the recovery plan in the report: {e}"),
    })?;
    for report in &reports {
        let said = |what: &str| text!("{} reports a different {what}", report.node_name);
        if report.plan != first.plan {
            return contradiction(said("plan"));
        }
        let of = (report.cluster_id.as_str(), report.recovery_epoch);
        if of != (plan.cluster_id.as_str(), plan.recovery_epoch) {
            return contradiction(said("cluster or recovery epoch than the recovery plan"));
        }
        if (report.log_index, &report.state_digest) != (first.log_index, &first.state_digest) {
            return contradiction(said("state"));
        }
        if report.approved_by.iter().collect::<BTreeSet<_>>().len() < 2 {
            return contradiction(text!(
                "the report of {} does not name two approvers",
                report.node_name
            ));
        }
    }
    let signed_by: BTreeSet<u64> = reports.iter().map(|report| report.node_id).collect();
    let absent = plan.survivors.iter().filter(|of| !signed_by.contains(&of.node_id));
    let not_signed: Vec<String> = absent.map(|of| of.node_name.clone()).collect();
    if not_signed.len() * 2 >= plan.survivors.len() {
        return Err(ReportError::Missing(not_signed.join(", ")));
    }
    let survived = |id: &u64| plan.survivors.iter().any(|of: &Survivor| of.node_id == *id);
    if let Some(other) = signed_by.iter().find(|id| !survived(id)) {
        return contradiction(text!(
            "node {other} signed a report, but the recovery plan does not list it as a survivor"
        ));
    }
    let held = plan.last_log_index();
    if first.log_index < held {
        return contradiction(text!(
            "the states were compared at log index {}, but the survivors had entries up to \
             {held}",
            first.log_index
        ));
    }
    Ok(VerifiedRecovery {
        approved_by: first.approved_by.clone(),
        log_index: first.log_index,
        state_digest: first.state_digest.to_vec(),
        signed_by: signed_by.into_iter().collect(),
        not_signed,
        plan,
    })
}

fn verified(
    place: usize,
    document: &SignedDocument,
    authority: &PeerAuthority,
) -> Result<RecoveryReport, ReportError> {
    let said = signed::verify_statement(document, REPORT_PURPOSE, authority);
    said.map_err(|error| match error {
        StatementError::Signed(cause) => ReportError::Signed { place, cause },
        StatementError::Malformed(why) => ReportError::Malformed { place, why },
    })
}

impl Statement for RecoveryReport {
    fn format(&self) -> u32 {
        self.format
    }

    fn node_id(&self) -> u64 {
        self.node_id
    }
}
