//! Paging for entries that are numbered from 1.

use registry_ledger::{EntryPage, Ledger, Rejection};
use registry_proto::registry::Stamp;
use tonic::Status;

use crate::services::rpc::gateway::{Gateway, page_size};

pub(in crate::services) struct Page<T> {
    pub(in crate::services) stamp: Option<Stamp>,
    pub(in crate::services) entries: Vec<T>,
    /// The number of the page's last entry, or 0 if no entries follow.
    pub(in crate::services) next_after: u64,
}

impl<T> Page<T> {
    /// Makes a page from up to `limit + 1` entries. The surplus entry shows that a page follows.
    fn of(stamp: Stamp, mut entries: Vec<T>, limit: usize, number: fn(&T) -> u64) -> Self {
        let has_more = entries.len() > limit;
        entries.truncate(limit);
        let next_after = entries.last().filter(|_| has_more).map_or(0, number);
        Self { stamp: Some(stamp), entries, next_after }
    }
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
        let (stamp, entries) = self.read(consistency, |ledger| look(ledger, limit + 1)).await?;
        Ok(Page::of(stamp, entries, limit, number))
    }

    /// Like [`Self::page`], for entries that may be evicted. They are read after the ledger's lock
    /// has been released.
    pub(in crate::services) async fn entry_page<T: Send + 'static>(
        &self,
        consistency: i32,
        asked_size: u32,
        number: fn(&T) -> u64,
        look: impl Fn(&Ledger, usize) -> Result<EntryPage<T>, Rejection> + Sync,
    ) -> Result<Page<T>, Status> {
        let limit = page_size(asked_size)?;
        let (stamp, page) = self.read(consistency, |ledger| look(ledger, limit + 1)).await?;
        Ok(Page::of(stamp, self.read_entries(page).await?, limit, number))
    }
}
