//! The flags and the output of paginated lists.

use clap::Args;
use registry_client::proto::Stamp;
use registry_presentation::output::Page;
use registry_presentation::views::{next, stamp};

#[derive(Debug, Args)]
pub struct Paging {
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    pub after: u64,
    /// Lines per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    pub page_size: u32,
}

/// Adds the cursor of the next page and the response metadata to a list.
pub fn paged(list: Page, next_after: u64, at: Option<Stamp>) -> Page {
    list.one(next("next_after", next_after)).stamp(stamp(at))
}
