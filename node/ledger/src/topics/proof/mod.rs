//! The state that lets third parties verify the ledger: signing policies for log checkpoints, proof
//! certificates, and participants' signing keys.
//!
//! This module neither creates nor verifies signatures. `docs/internals/decisions/0015-proofs.md`
//! describes the components that do.

mod certificate;
mod encumbrances;
mod events;
mod keys;
pub(crate) mod messages;
mod policy;
mod signing;
mod tables;

pub use self::events::ProofEvent;
use std::collections::BTreeMap;

pub(crate) use self::tables::{ProofTables, record};
use crate::base::correction::Correction;
use crate::base::rejection::Rejection;
use crate::base::types::Date;
use crate::entry::Entry;
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
pub(crate) use certificate::LastCertificate;
pub use certificate::{CertificateSubject, Movement, StatementFigures};
pub use encumbrances::{ComingSurrender, EncumbranceReport, InstrumentEncumbrances};
pub(crate) use keys::SigningKeys;
pub use policy::SigningPolicy;
pub use signing::{Signed, SigningKey, SigningRole};

/// The signing policies, keyed by the number of the event that set each policy.
pub(crate) type Policies = BTreeMap<u64, SigningPolicy>;

/// A command about signing policies, proof certificates or participants' keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProofCommand {
    /// Activates a signing policy, whose text the node has already parsed. Needs a checker.
    SetPolicy { origin: String, text: String },
    /// Stores the previous signing policy's endorsement of a new policy. The leader proposes this
    /// command automatically.
    ///
    /// The endorsement is a log checkpoint that includes the new policy's event and is signed under
    /// the previous policy.
    HandOver { policy_event: u64, checkpoint: String },
    /// Issues a proof certificate.
    Certify(CertificateSubject),
    /// Registers a participant's signing key. Needs a checker.
    RegisterKey { holder: String, key: [u8; 32], document: String },
    /// Permanently revokes a signing key. Needs a checker.
    RevokeKey { key: [u8; 32], document: String },
    /// Requires a role to sign its requests from a given day in Beijing, or removes that
    /// requirement. Needs a checker.
    Demand { role: SigningRole, from: Option<Date>, document: String },
}

impl ProofCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::HandOver { .. } | Self::Certify(_) => Facts::ONE_PERSON,
            Self::SetPolicy { .. }
            | Self::RegisterKey { .. }
            | Self::RevokeKey { .. }
            | Self::Demand { .. } => Facts::CHECKER,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::HandOver { .. }
            | Self::Certify(_)
            | Self::SetPolicy { .. }
            | Self::RegisterKey { .. }
            | Self::RevokeKey { .. }
            | Self::Demand { .. } => Correction::MovesNoValue,
        }
    }
}

impl Ledger {
    pub(crate) fn execute_proof_command(
        &mut self,
        entry: &Entry,
        command: &ProofCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            ProofCommand::SetPolicy { origin, text } => self.set_policy(origin, text),
            ProofCommand::HandOver { policy_event, checkpoint } => {
                self.hand_over(*policy_event, checkpoint)
            }
            ProofCommand::Certify(about) => self.certify(&entry.actor, about),
            ProofCommand::RegisterKey { holder, key, document } => {
                self.register_key(holder, *key, document)
            }
            ProofCommand::RevokeKey { key, document } => self.revoke_key(*key, document),
            ProofCommand::Demand { role, from, document } => {
                self.demand_signatures(*role, *from, document)
            }
        }
    }

    /// Records an event that moves no allowances or money, and returns a receipt with the event's
    /// number.
    fn recorded(&mut self, what: crate::journal::EventKind) -> Receipt {
        let event = self.next_event();
        self.record(what, Vec::new());
        crate::market_receipt::MarketReceipt::Recorded { event }.into()
    }
}
