//! Paging for entries that are numbered from 1.

use registry_ledger::{Ledger, Rejection};
use registry_proto::registry::Stamp;
use tonic::Status;

use crate::services::rpc::gateway::{Gateway, page_size};

pub(in crate::services) struct Page<T> {
    pub(in crate::services) stamp: Option<Stamp>,
    pub(in crate::services) entries: Vec<T>,
    /// The number of the page's last entry, or 0 if no entries follow.
    pub(in crate::services) next_after: u64,
}

impl Gateway {
    /// Reads one page of a list. `look` is asked for one item more than the page size, which shows
    /// whether another page follows.
    pub(in crate::services) async fn page<T: Send>(
        &self,
        consistency: i32,
        asked_size: u32,
        number: fn(&T) -> u64,
        look: impl Fn(&Ledger, usize) -> Result<Vec<T>, Rejection> + Sync,
    ) -> Result<Page<T>, Status> {
        let limit = page_size(asked_size)?;
        let (stamp, mut entries) = self.read(consistency, |ledger| look(ledger, limit + 1)).await?;
        let has_more = entries.len() > limit;
        entries.truncate(limit);
        let next_after = entries.last().filter(|_| has_more).map_or(0, number);
        Ok(Page { stamp: Some(stamp), entries, next_after })
    }
}
