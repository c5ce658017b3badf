//! Rejects what did not exist yet under the rules in force.
//!
//! Released leaders kept such commands out of the log, so the ledger needs almost no gates.

use super::OldRule;
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::ledger::Ledger;
use crate::rules::messages;

// No log can produce this message, but a released message stays declared.
const _: fn() -> Message = crate::topics::holder::messages::rename_needs_later_rules;

impl Ledger {
    /// Rejects an auction trade before version 9 of the rules.
    pub(crate) fn require_auctions(&self) -> Result<(), Rejection> {
        if !self.replays(OldRule::NoAuctions) {
            return Ok(());
        }
        let message = messages::later_rules_needed(9_u32);
        Err(Rejection::new(Reason::RulesVersion, "rules_version", message))
    }
}
