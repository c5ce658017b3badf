//! Parts that several commands share.

pub(super) mod awaited;
pub(super) mod confirmation;
pub(super) mod dry_run;
pub(crate) mod files;
pub(super) mod notes;
pub(super) mod paging;
pub(crate) mod preview;
pub(crate) mod progress;
pub(crate) mod row;
pub(crate) mod stop;
