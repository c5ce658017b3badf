//! The events of signing policies, proof certificates and signing keys.

use crate::journal::event::topic_events;

topic_events! {
    /// The policy that governs the signing of log checkpoints was set.
    150 PolicySet (Policy, since 11, None, Checker) { policy: String, }
    /// A proof certificate of a pledge's current state was issued.
    151 PledgeCertified (Certificate, since 11, None, Alone) {
        parties: PledgeParties, version: u32, state: PledgeState, instrument: Instrument,
        tonnes: i64, stays: u64, filing_reference: String, activated_log_index: u64,
        pledgor_uscc: String, pledgor_name: String, pledgee_name: String,
    }
    /// A log checkpoint that includes a new signing policy was signed with the keys of the previous
    /// policy, so verifiers can trust the new policy.
    152 PolicyHandedOver (Policy, since 11, None, Alone) { policy_event: u64, checkpoint: String, }
    /// A proof certificate was issued that a firm has met a year's obligation.
    153 ComplianceCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, year: u64, verified: i64,
        surrendered: Vec<(Instrument, i64)>, in_time: i64,
    }
    /// A proof certificate of a cancellation was issued.
    154 CancellationCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, cancellation: u64, instrument: Instrument,
        tonnes: i64, beneficiary: String, reason: String, cancelled_at_ms: i64,
    }
    /// A proof certificate of a surrender was issued.
    155 SurrenderCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, surrender: u64, year: u64, instrument: Instrument,
        tonnes: i64, approved_at_ms: i64,
    }
    /// A proof certificate of an account's statement for a period was issued.
    156 StatementCertified (Certificate, since 11, None, Alone) {
        account: u64, uscc: String, name: String, figures: StatementFigures,
    }
    /// A participant's signing key was registered.
    157 SigningKeyRegistered (General, since 11, None, Checker) {
        holder: String, key: [u8; 32], document: String,
    }
    /// A participant's signing key was revoked.
    158 SigningKeyRevoked (General, since 11, None, Checker) {
        holder: String, key: [u8; 32], document: String,
    }
    /// Signatures were made mandatory for a role from a date, or the requirement was removed.
    159 SignaturesDemanded (General, since 11, None, Checker) {
        role: SigningRole, from: Option<Date>, document: String,
    }
    /// The actor signed the request that produced the following events.
    160 RequestSigned (General, since 11, None, Alone) {
        operation: u32, request: Vec<u8>, request_sha256: [u8; 32], key: [u8; 32],
        signature: [u8; 64],
    }
    /// A proof certificate of a pledge was issued, with its effective time and the issuing body.
    247 PledgeCertificateIssued (Certificate, since 16, None, Alone) {
        parties: PledgeParties, version: u32, state: PledgeState, instrument: Instrument,
        tonnes: i64, stays: u64, filing_reference: String, activated_log_index: u64,
        pledgor_uscc: String, pledgor_name: String, pledgee_name: String,
        activated_at_ms: i64, issuer: String,
    }
    /// A proof certificate of an amended pledge was issued, with its history.
    169 AmendedPledgeCertified (Certificate, since 17, None, Alone) {
        parties: PledgeParties, version: u32, state: PledgeState, instrument: Instrument,
        tonnes: i64, stays: u64, filing_reference: String, activated_log_index: u64,
        pledgor_uscc: String, pledgor_name: String, pledgee_name: String,
        activated_at_ms: i64, issuer: String, amendment_count: u32, amended_at_ms: i64,
        former_pledgees: Vec<(String, i64)>,
    }
    /// The actor searched a firm's encumbrances, and got this report.
    239 EncumbrancesCertified (Disclosure, since 16, None, Alone) {
        report: Box<EncumbranceReport>,
    }
}
