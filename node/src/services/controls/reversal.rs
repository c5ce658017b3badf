//! Compares a proposed reversal with the journal, because the ledger stores no events.

use registry_ledger::history::Source as _;
use registry_ledger::{Reason, Rejection, Reversible};
use registry_proto::registry::Reversal;
use tonic::Status;

use crate::decode::controls;
use crate::services::compliance::carry_over::present;
use crate::services::messages;
use crate::services::query::LiveHistory;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;

/// Checks that the event to reverse exists and has the figures that the reversal states.
///
/// Events never change, so every node gives the same result. The caller must have just made a
/// linearizable read, so that this node's journal is up to date.
pub(in crate::services) async fn check_original(
    gateway: &Gateway,
    reversal: Reversal,
) -> Result<(), Status> {
    let (_, end) = present(gateway, Basis::Quorum).await?;
    let compare = move |source: &LiveHistory| {
        let (event, claimed) = controls::reversed(&reversal)?;
        if event <= end.event && Reversible::of(&source.event(event)?) == Some(claimed) {
            return Ok(());
        }
        let message = messages::reversal_differs(event);
        Err(Rejection::new(Reason::NotReversible, "event", message).into())
    };
    LiveHistory::of(gateway, Basis::Quorum).look_up(compare).await
}
