//! Divides the process's limit of open files between connections and storage.
//!
//! The node stops if RocksDB cannot open a file, so connections must never use up all file
//! descriptors. Clients get half of the limit. Unfinished TLS handshakes get a sixteenth on each of
//! the two ports. The remaining three eighths are reserved for storage, peers and monitoring.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The highest limit of open files to request. By default, Linux refuses a higher limit
/// (`fs.nr_open`).
const HIGHEST_LIMIT: u64 = 1 << 20;
const MAX_HANDSHAKES: u64 = 1_024;

/// Raises the soft limit to the hard limit. Containers often start with a soft limit of 1,024.
pub(crate) fn raise_limit() {
    let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
    let wanted = attainable_limit();
    if limit() < wanted
        && let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum })
    {
        tracing::warn!(%error, limit = limit(), "the limit of open files could not be raised");
    }
}

/// Returns the limit that a node has after it has raised its soft limit.
pub(crate) fn attainable_limit() -> u64 {
    getrlimit(Resource::Nofile).maximum.unwrap_or(HIGHEST_LIMIT).min(HIGHEST_LIMIT)
}

/// Returns how many client connections the limit allows.
pub(crate) fn for_clients() -> u64 {
    limit() / 2
}

/// Returns how many connections of one port may be in their TLS handshake.
pub(crate) fn for_handshakes() -> usize {
    usize::try_from((limit() / 16).clamp(1, MAX_HANDSHAKES)).unwrap_or(usize::MAX)
}

/// Returns the current limit of open files. The limit is not cached, because an operator can change
/// it with `prlimit`.
fn limit() -> u64 {
    if super::simulation().is_some() {
        return HIGHEST_LIMIT;
    }
    getrlimit(Resource::Nofile).current.unwrap_or(HIGHEST_LIMIT)
}
