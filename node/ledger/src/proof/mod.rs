//! What lets outsiders believe the ledger: whose signatures make a checkpoint, statements that
//! are events so that they can be proven, and the keys with which participants sign.
//!
//! No signature is made or checked here; docs/internals/decisions/0015-proofs.md says who does.

mod certificate;
mod policy;
mod signing;

use std::collections::BTreeMap;

pub(crate) use certificate::Certified;
pub use certificate::{Movement, StatementFigures, ToCertify};
pub use policy::SigningPolicy;
pub use signing::{Signed, SigningKey, SigningRole};

use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::rejection::Rejection;
use crate::rules::PROOFS;
use crate::types::Date;

/// By the number of the event that set each.
pub(crate) type Policies = BTreeMap<u64, SigningPolicy>;
/// The last certificate of each thing.
pub(crate) type Certificates = BTreeMap<(u32, u64), Certified>;
pub(crate) type SigningKeys = BTreeMap<[u8; 32], SigningKey>;

/// About proofs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProofCommand {
    /// Puts a policy in force, whose text the node has read; needs a checker.
    SetPolicy { origin: String, text: String },
    /// Keeps a checkpoint with a policy's event that is signed under the policy before; a leader
    /// proposes it itself.
    HandOver { policy_event: u64, checkpoint: String },
    /// Writes down how something stands.
    Certify(ToCertify),
    /// Lets a participant sign with a key; needs a checker, as the next two do.
    RegisterKey { holder: String, key: [u8; 32], document: String },
    /// Ends a key for good.
    RevokeKey { key: [u8; 32], document: String },
    /// Demands signatures of a role from a day in Beijing on, or no longer.
    Demand { role: SigningRole, from: Option<Date>, document: String },
}

impl ProofCommand {
    pub(crate) fn needs_checker(&self) -> bool {
        !matches!(self, Self::HandOver { .. } | Self::Certify(_))
    }
}

impl Ledger {
    /// # Errors
    /// `RULES_VERSION` before version 11.
    pub fn require_proofs(&self) -> Result<(), Rejection> {
        self.require_rules(PROOFS)
    }

    pub(crate) fn carry_out_proof(
        &mut self,
        entry: &Entry,
        command: &ProofCommand,
    ) -> Result<Receipt, Rejection> {
        self.require_proofs()?;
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

    /// Records an event that moves nothing, and answers its number.
    fn recorded(&mut self, what: crate::journal::EventKind) -> Receipt {
        let event = self.next_event();
        self.record(what, Vec::new());
        crate::market_receipt::MarketReceipt::Recorded { event }.into()
    }
}
