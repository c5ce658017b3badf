//! Limits the number of unfinished TLS handshakes on one port.
//!
//! Anybody who can reach the port can open a connection without a certificate. At the limit, the
//! node finds the IP address with the most handshakes and drops its oldest handshake. One machine
//! therefore cannot lock out other callers.

use std::collections::BTreeMap;
use std::net::IpAddr;

use tokio::task::{AbortHandle, JoinSet};

/// Runs TLS handshakes concurrently and yields their results.
pub(super) struct Handshakes<T> {
    tasks: JoinSet<T>,
    /// The TLS handshakes in progress, oldest first.
    running: Vec<(Option<IpAddr>, AbortHandle)>,
}

impl<T: Send + 'static> Handshakes<T> {
    pub(super) fn new() -> Self {
        Self { tasks: JoinSet::new(), running: Vec::new() }
    }

    /// Starts a handshake, and drops another one if more than `limit` would be running.
    pub(super) async fn start(
        &mut self,
        from: Option<IpAddr>,
        limit: usize,
        handshake: impl Future<Output = T> + Send + 'static,
    ) {
        self.running.retain(|(_, task)| !task.is_finished());
        self.running.push((from, self.tasks.spawn(handshake)));
        if self.running.len() > limit {
            self.drop_one();
            // Yield, because an aborted task closes its connection only when the runtime next polls
            // it.
            tokio::task::yield_now().await;
        }
    }

    /// Returns the next result, or `None` if no handshake is running.
    pub(super) async fn next(&mut self) -> Option<T> {
        loop {
            if let Ok(result) = self.tasks.join_next().await? {
                return Some(result);
            }
        }
    }

    fn drop_one(&mut self) {
        let mut counts: BTreeMap<Option<IpAddr>, usize> = BTreeMap::new();
        for (from, _) in &self.running {
            *counts.entry(*from).or_default() += 1;
        }
        let highest = counts.values().max();
        if let Some(oldest) = self.running.iter().position(|(from, _)| counts.get(from) == highest)
        {
            self.running.remove(oldest).1.abort();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_flood_from_one_address_displaces_only_its_own_handshakes() {
        let mut handshakes = Handshakes::new();
        let slow = async |name: u32| {
            tokio::time::sleep(Duration::from_secs(1)).await;
            name
        };
        handshakes.start(Some([127, 0, 0, 1].into()), 3, slow(0)).await;
        for name in 1..=100 {
            handshakes.start(Some([127, 0, 0, 2].into()), 3, slow(name)).await;
        }
        let mut finished = Vec::new();
        while let Some(name) = handshakes.next().await {
            finished.push(name);
        }
        finished.sort_unstable();
        assert_eq!(finished, [0, 99, 100]);
    }
}
