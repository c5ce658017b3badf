//! Finds the time at which a pledge took effect, for its certificate. Only the journal has it.

use registry_ledger::history::Source as _;
use registry_ledger::journal::{EventKind, PledgeEvent, Subject};
use registry_ledger::{Ledger, PledgeId};
use registry_proto::registry::Consistency;
use tonic::Status;

use crate::services::query::{HistoryError, LiveHistory};
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;

/// Returns the ledger time of the activation, or 0 if there was none. The ledger rejects an unknown
/// pledge and a caller without the right to read it when it applies the command.
pub(super) async fn find_time_ms(gateway: &Gateway, pledge_id: u64) -> Result<i64, Status> {
    let id = PledgeId(pledge_id);
    let look = |ledger: &Ledger| Ok(ledger.pledge_page(&[id]));
    let (_, page) = gateway.read(Consistency::Linearizable.into(), look).await?;
    let view = gateway.read_pledges(page).await?.pop();
    if view.is_none_or(|it| it.pledge.activated_log_index == 0) {
        return Ok(0);
    }
    LiveHistory::of(gateway, Basis::Quorum).look_up(move |it| read_time_ms(it, id)).await
}

/// Reads the pledge's events from its offer on. The activation is normally the third event.
fn read_time_ms(source: &LiveHistory, id: PledgeId) -> Result<i64, HistoryError> {
    let mut after = 0;
    while let Some(next) = source.about(Subject::Pledge(id), after, 1)?.pop() {
        let event = source.event(next)?;
        if matches!(event.what, EventKind::Pledge(PledgeEvent::PledgeActivated { .. })) {
            return Ok(event.ledger_time.0);
        }
        after = next;
    }
    Ok(0)
}
