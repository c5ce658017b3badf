//! A page of entries that are numbered from 1.

use registry_ledger::{Ledger, Rejection};
use registry_proto::registry::Stamp;
use tonic::Status;

use crate::services::gateway::{Gateway, page_size};

pub(super) struct Page<T> {
    pub(super) stamp: Option<Stamp>,
    pub(super) entries: Vec<T>,
    /// Number of its last entry; 0 when there are no more.
    pub(super) next_after: u64,
}

impl Gateway {
    /// `look` is told how many entries to find at most, which is one more than the page shows.
    pub(super) async fn page<T>(
        &self,
        consistency: i32,
        asked_size: u32,
        number: fn(&T) -> u64,
        look: impl Fn(&Ledger, usize) -> Result<Vec<T>, Rejection>,
    ) -> Result<Page<T>, Status> {
        let limit = page_size(asked_size)?;
        let (stamp, mut entries) = self.read(consistency, |ledger| look(ledger, limit + 1)).await?;
        let has_more = entries.len() > limit;
        entries.truncate(limit);
        let next_after = entries.last().filter(|_| has_more).map_or(0, number);
        Ok(Page { stamp: Some(stamp), entries, next_after })
    }
}
