//! Request ids for calls that are so frequent that a system call for each id would matter.

use std::sync::{Mutex, PoisonError};

use registry_core::ids::{hex, random_bytes};

use crate::error::ClientError;

const ID_BYTES: usize = 16;
/// How many ids one system call provides.
const IDS_PER_DRAW: usize = 64;

/// Random ids that were drawn in advance. They look like those of
/// [`registry_core::ids::new_request_id`].
///
/// The ids belong to a connector, which a forked process cannot use. If a whole machine is cloned,
/// both copies may use the same few ids. A node then rejects the second request with
/// `REQUEST_ID_REUSED`, unless it is the same request.
#[derive(Debug, Default)]
pub(crate) struct RandomIds(Mutex<Vec<[u8; ID_BYTES]>>);

impl RandomIds {
    /// Returns a new request id.
    ///
    /// # Errors
    /// `Setup` if the operating system's random source fails.
    pub(crate) fn draw(&self) -> Result<String, ClientError> {
        let mut unused = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        loop {
            if let Some(id) = unused.pop() {
                return Ok(hex(&id));
            }
            unused.extend_from_slice(random_bytes::<{ ID_BYTES * IDS_PER_DRAW }>()?.as_chunks().0);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use registry_core::ids::is_valid_request_id;

    use super::*;

    #[test]
    fn ids_differ_across_draws_and_connectors() {
        let sources = [RandomIds::default(), RandomIds::default()];
        let drawn = sources.iter().cycle().take(5 * IDS_PER_DRAW).map(RandomIds::draw);
        let ids: BTreeSet<String> = drawn.collect::<Result<_, _>>().expect("random bytes");
        assert_eq!(ids.len(), 5 * IDS_PER_DRAW);
        assert!(ids.iter().all(|id| id.len() == 32 && is_valid_request_id(id)), "{ids:?}");
    }
}
