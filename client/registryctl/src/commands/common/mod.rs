//! Parts that several commands share.

pub(crate) mod awaited;
pub(crate) mod confirmation;
pub(crate) mod dry_run;
pub(crate) mod files;
pub(crate) mod notes;
pub(crate) mod paging;
pub(crate) mod preview;
pub(crate) mod progress;
pub(crate) mod row;
pub(crate) mod stop;
