//! Rejects what did not exist yet under the rules in force.
//!
//! Released leaders kept such commands out of the log, so the ledger needs almost no gates.

use super::OldRule;
use super::versions::{PROOFS, RULES_V9};
use crate::ledger::Ledger;
use crate::message::Message;
use crate::rejection::{Reason, Rejection};
use crate::rules::messages;

// No log can produce this message, but a released message stays declared.
const _: fn() -> Message = crate::holder::messages::rename_needs_later_rules;

impl Ledger {
    /// Rejects an auction trade before version 9 of the rules.
    ///
    /// An old log can contain such a trade. The leader stopped scanning a chunk at unknown protobuf
    /// groups that were nested too deeply for it, and the chunk's decoder accepts one more level.
    pub(crate) fn require_auctions(&self) -> Result<(), Rejection> {
        if self.replays(OldRule::NoAuctions) { Err(later_rules_needed(RULES_V9)) } else { Ok(()) }
    }

    /// # Errors
    /// Rejects with `RULES_VERSION` before version 11 of the rules.
    pub fn require_proofs(&self) -> Result<(), Rejection> {
        if self.rules_version() < PROOFS { Err(later_rules_needed(PROOFS)) } else { Ok(()) }
    }
}

fn later_rules_needed(version: u32) -> Rejection {
    Rejection::new(Reason::RulesVersion, "rules_version", messages::later_rules_needed(version))
}
