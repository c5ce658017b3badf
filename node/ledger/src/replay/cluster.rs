//! Earlier rules for the cluster, and the migrations that an activation of rules performs.

use crate::base::rejection::{Reason, Rejection};
use crate::ledger::Ledger;
use crate::topics::cluster::{Topology, messages};

impl Ledger {
    /// Converts the stored state for a version of the rules that has just been activated.
    pub(crate) fn migrate_to(&mut self, rules_version: u32) {
        if rules_version == 16 {
            self.adopt_interbank_positions();
            self.adopt_entitlements();
        }
    }
}

/// Rejects the promotion of a node whose city is out of the quorum.
pub(crate) fn require_city_in_quorum(now: &Topology, city: &str) -> Result<(), Rejection> {
    if now.one_city.as_ref().is_some_and(|one| one.city_out == city) {
        return Err(Rejection::new(Reason::CityOut, "node_id", messages::seat_in_city_out(city)));
    }
    Ok(())
}
