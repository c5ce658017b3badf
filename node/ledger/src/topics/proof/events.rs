//! The events of the topic `proof`, and the subjects under which they are indexed.

use super::{EncumbranceReport, SigningRole, StatementFigures};
use crate::base::types::{AccountId, Date, InstrumentCode, LedgerTime, Quantity};
use crate::journal::{Subject, topic_events};
use crate::topics::compliance::ComplianceYear;
use crate::topics::emissions::{ClassIntensity, Figure, IntensityPeriod, Measure};
use crate::topics::pledge::{PledgeRef, PledgeState};

topic_events! {
    ProofEvent;

    /// A new signing policy was set. It applies to log checkpoints from this event on.
    PolicySet = 150 {
        policy: String,
    }
    /// Certifies the current state of a pledge.
    PledgeCertified = 151 {
        pledge: PledgeRef,
        version: u32,
        state: PledgeState,
        instrument: InstrumentCode,
        quantity: Quantity,
        /// Number of court freezes that block the pledge from being released or enforced.
        stays: u32,
        filing_reference: String,
        /// The log index at which the pledge became active, or 0 if it never became active.
        activated_log_index: u64,
        pledgor_uscc: String,
        pledgor_name: String,
        pledgee_name: String,
    }
    /// The previous signing policy endorsed a new one: its keys signed a log checkpoint that
    /// includes the new policy's event.
    PolicyHandedOver = 152 {
        policy_event: u64,
        checkpoint: String,
    }
    /// Certifies that a firm has fulfilled a year's obligation.
    ComplianceCertified = 153 {
        account: AccountId,
        uscc: String,
        name: String,
        year: ComplianceYear,
        verified: Quantity,
        surrendered: Vec<(InstrumentCode, Quantity)>,
        /// The part of the surrendered quantity that was applied for by the deadline.
        in_time: Quantity,
    }
    /// Certifies that allowances were cancelled on behalf of a beneficiary.
    CancellationCertified = 154 {
        account: AccountId,
        uscc: String,
        name: String,
        cancellation: u64,
        instrument: InstrumentCode,
        quantity: Quantity,
        beneficiary: String,
        reason: String,
        cancelled_at: LedgerTime,
    }
    /// Certifies that allowances were surrendered for a firm's compliance year.
    SurrenderCertified = 155 {
        account: AccountId,
        uscc: String,
        name: String,
        surrender: u64,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
        approved_at: LedgerTime,
    }
    /// Certifies an account's statement totals for a period.
    StatementCertified = 156 {
        account: AccountId,
        uscc: String,
        name: String,
        figures: Box<StatementFigures>,
    }
    /// A participant's signing key was registered.
    SigningKeyRegistered = 157 {
        holder: String,
        key: [u8; 32],
        document: String,
    }
    /// A participant's signing key was revoked.
    SigningKeyRevoked = 158 {
        holder: String,
        key: [u8; 32],
        document: String,
    }
    /// A role was required to sign its requests from a given day, or that requirement was
    /// removed.
    SignaturesDemanded = 159 {
        role: SigningRole,
        from: Option<Date>,
        document: String,
    }
    /// The actor signed the request that caused the following events.
    RequestSigned = 160 {
        operation: u32,
        /// The bytes of the signed request. This is empty for a chunk of trades, which is
        /// stored only in the Raft log.
        request: Vec<u8>,
        request_sha256: [u8; 32],
        key: [u8; 32],
        signature: Box<[u8; 64]>,
    }
    /// Certifies a firm's emission intensity in a period.
    IntensityCertified = 216 {
        account: AccountId,
        uscc: String,
        name: String,
        period: IntensityPeriod,
        classes: Vec<ClassIntensity>,
    }
    /// Certifies an installation's verified intensity in a measure's base year and in `year`.
    MeasureCertified = 218 {
        account: AccountId,
        uscc: String,
        name: String,
        id: u64,
        measure: Box<Measure>,
        year: ComplianceYear,
        base_intensity: Figure,
        intensity: Figure,
    }
    /// Certifies a firm's allowances and all claims on them. The actor searched for them.
    EncumbrancesCertified = 239 {
        report: Box<EncumbranceReport>,
    }
    /// Certifies the facts of `PledgeCertified`, the effective time and the issuing body.
    PledgeCertificateIssued = 247 {
        pledge: PledgeRef,
        version: u32,
        state: PledgeState,
        instrument: InstrumentCode,
        quantity: Quantity,
        stays: u32,
        filing_reference: String,
        activated_log_index: u64,
        pledgor_uscc: String,
        pledgor_name: String,
        pledgee_name: String,
        /// The time at which the pledge became active, or 0 if it never became active.
        activated_at: LedgerTime,
        issuer: String,
    }
    /// Certifies the facts of `PledgeCertificateIssued`, and the history of an amended pledge.
    AmendedPledgeCertified = 169 {
        pledge: PledgeRef,
        version: u32,
        state: PledgeState,
        instrument: InstrumentCode,
        quantity: Quantity,
        stays: u32,
        filing_reference: String,
        activated_log_index: u64,
        pledgor_uscc: String,
        pledgor_name: String,
        pledgee_name: String,
        activated_at: LedgerTime,
        issuer: String,
        amendment_count: u32,
        amended_at: LedgerTime,
        /// The name of each earlier pledgee, and the time at which it assigned the pledge.
        former_pledgees: Vec<(String, LedgerTime)>,
    }
}

impl ProofEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            // A firm sees who has searched its encumbrances.
            Self::EncumbrancesCertified { ref report } => vec![Subject::Account(report.account)],
            // These events are not indexed under any account. Otherwise an account holder could see
            // who requested a proof certificate about its account.
            Self::PledgeCertified { .. }
            | Self::PledgeCertificateIssued { .. }
            | Self::AmendedPledgeCertified { .. }
            | Self::ComplianceCertified { .. }
            | Self::CancellationCertified { .. }
            | Self::SurrenderCertified { .. }
            | Self::StatementCertified { .. }
            | Self::IntensityCertified { .. }
            | Self::MeasureCertified { .. }
            | Self::PolicySet { .. }
            | Self::PolicyHandedOver { .. }
            | Self::SigningKeyRegistered { .. }
            | Self::SigningKeyRevoked { .. }
            | Self::SignaturesDemanded { .. }
            | Self::RequestSigned { .. } => Vec::new(),
        }
    }
}
