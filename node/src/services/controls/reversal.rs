//! Compares a proposed reversal with the journal, because the ledger stores no events.

use bytes::Bytes;
use registry_ledger::history::Source as _;
use registry_ledger::{BookingDetails, Reason, Rejection, Reversible};
use registry_proto::registry::Reversal;
use tonic::Status;

use crate::decode::controls;
use crate::services::compliance::carry_over::present;
use crate::services::messages;
use crate::services::query::LiveHistory;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;

/// A booking has its own event, and at most one each for its bank reference and its bank date.
const EVENTS_PER_BOOKING: usize = 3;

/// Checks that the event to reverse exists and has the figures that the reversal states.
///
/// Events never change, so every node gives the same result. The caller must have just made a
/// linearizable read, so that this node's journal is up to date.
///
/// Returns the booking's events for the log entry.
pub(in crate::services) async fn check_original(
    gateway: &Gateway,
    reversal: Reversal,
) -> Result<Vec<Bytes>, Status> {
    let (_, end) = present(gateway, Basis::Quorum).await?;
    let compare = move |source: &LiveHistory| {
        let (event, claimed) = controls::reversed(&reversal)?;
        let numbers = (event..=end.event).take(EVENTS_PER_BOOKING);
        let events = numbers.map(|number| source.event(number)).collect::<Result<Vec<_>, _>>()?;
        if events.first().and_then(Reversible::of) == Some(claimed) {
            let own = events
                .iter()
                .take_while(|it| it.ordinal == event || BookingDetails::continues_booking(it));
            return Ok(own.map(|event| event.to_bytes().into()).collect());
        }
        let message = messages::reversal_differs(event);
        Err(Rejection::new(Reason::NotReversible, "event", message).into())
    };
    LiveHistory::of(gateway, Basis::Quorum).look_up(compare).await
}
