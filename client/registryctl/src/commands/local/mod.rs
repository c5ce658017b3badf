//! Commands about the program itself and the caller's own settings.

pub(crate) mod completion;
pub(crate) mod context;
pub(crate) mod explain;
pub(crate) mod man;
pub(crate) mod runbook;
pub(crate) mod template;
pub(crate) mod whoami;
