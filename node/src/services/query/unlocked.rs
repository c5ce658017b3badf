//! Finishes a query after the ledger's lock has been released, so that writes wait neither for the
//! disk nor for a long computation.

use registry_ledger::{CorruptRecord, EntryPage, PledgePage, PledgeView};
use registry_wording::text;
use tonic::Status;

use super::source::{HistoryError, LiveHistory};
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;

impl Gateway {
    /// Runs `work` as a long read if `is_slow` is set, and immediately otherwise.
    pub(in crate::services) async fn unlocked<T: Send + 'static>(
        &self,
        is_slow: bool,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Status> {
        if !is_slow {
            return Ok(work());
        }
        // The basis affects only rejections, and `work` cannot reject.
        let history = LiveHistory::of(self, Basis::OwnState);
        history.read(move |_| Ok::<_, HistoryError>(work())).await
    }

    /// Reads a page of numbered entries, some of which may be evicted.
    pub(in crate::services) async fn read_entries<T: Send + 'static>(
        &self,
        page: EntryPage<T>,
    ) -> Result<Vec<T>, Status> {
        self.unlocked(page.needs_disk(), move || page.read()).await?.map_err(unreadable)
    }

    /// Reads a page of pledges, some of which may be evicted.
    pub(in crate::services) async fn read_pledges(
        &self,
        page: PledgePage,
    ) -> Result<Vec<PledgeView>, Status> {
        self.unlocked(page.needs_disk(), move || page.read()).await?.map_err(unreadable)
    }
}

fn unreadable(corrupt: CorruptRecord) -> Status {
    status::fault(&text!(
        "this node cannot read a finished record from its disk ({corrupt}); use another node, and \
         ask an operator to restart this node"
    ))
}
