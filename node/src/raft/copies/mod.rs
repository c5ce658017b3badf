//! Copies of the registry outside the cluster: backups, the log archive and read-only served
//! copies.

pub(crate) mod backup;
pub(crate) mod last_copied;
pub(crate) mod served_copy;
#[cfg(test)]
pub(crate) mod served_copy_tests;
