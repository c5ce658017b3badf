//! The state of the topic `proof`, and the records that store it.

use std::collections::BTreeMap;

use super::{LastCertificate, Policies, SigningKeys};
use crate::base::types::Date;
use crate::claims::{ClaimCheck, Claimant};
use crate::store::{Archive, tables};

tables! {
    pub(super) ProofTables in proof;

    /// A signing policy for log checkpoints, keyed by the event that set it.
    Policy(event: u64) in policies: Policies;
    /// The most recent proof certificate of a subject. The key is the number of the certificate's
    /// `EventKind` variant, and the subject's id.
    /// From version 16 of the rules, a hash of that id and the caller replaces the id.
    Certificate(kind: u32, number: u64) in certificates: Archive<record::Certificate, LastCertificate>;
    SigningKey(key: [u8; 32]) in signing_keys: SigningKeys;
    /// The day from which a role must sign its requests.
    Demand(role: u32) in demands: BTreeMap<u32, Date>;
}

impl Claimant for ProofTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
