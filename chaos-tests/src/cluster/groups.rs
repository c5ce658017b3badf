//! Faults and restarts that affect several nodes, one node after another.

use super::running::Cluster;

/// The times after its launch at which a node is killed. They reach from the opening of its
/// databases to its first write after an election.
const START_INTERRUPTIONS_MS: [u64; 6] = [40, 100, 200, 400, 900, 1_600];

impl Cluster {
    /// Launches all nodes twice, and kills each node at another moment of its start. The nodes must
    /// be down, and are down afterwards.
    ///
    /// # Errors
    /// Fails if a node cannot be launched or killed.
    pub async fn interrupt_starts(&mut self) -> anyhow::Result<()> {
        let mut ids = self.node_ids();
        for _ in 0..2 {
            ids.iter().try_for_each(|id| self.launch_with(*id, &[]))?;
            let launched = tokio::time::Instant::now();
            for (at, id) in ids.iter().enumerate() {
                let delay = START_INTERRUPTIONS_MS[at * START_INTERRUPTIONS_MS.len() / ids.len()];
                tokio::time::sleep_until(launched + std::time::Duration::from_millis(delay)).await;
                self.kill(*id)?;
            }
            ids.reverse();
        }
        Ok(())
    }

    /// Kills these nodes.
    ///
    /// # Errors
    /// As [`Cluster::kill`].
    pub fn kill_each(&mut self, ids: &[u64]) -> anyhow::Result<()> {
        ids.iter().try_for_each(|id| self.kill(*id))
    }

    /// Pauses these nodes.
    ///
    /// # Errors
    /// As [`Cluster::pause`].
    pub fn pause_each(&self, ids: &[u64]) -> anyhow::Result<()> {
        ids.iter().try_for_each(|id| self.pause(*id))
    }

    /// Resumes these nodes.
    ///
    /// # Errors
    /// As [`Cluster::resume`].
    pub fn resume_each(&self, ids: &[u64]) -> anyhow::Result<()> {
        ids.iter().try_for_each(|id| self.resume(*id))
    }

    /// Stops these nodes. Each node has ended before the next node is stopped.
    ///
    /// # Errors
    /// As [`Cluster::stop`].
    pub async fn stop_each(&mut self, ids: &[u64]) -> anyhow::Result<()> {
        for id in ids {
            self.stop(*id).await?;
        }
        Ok(())
    }

    /// Starts these nodes. Each node responds before the next node is started.
    ///
    /// # Errors
    /// As [`Cluster::restart`].
    pub async fn restart_each(&mut self, ids: &[u64]) -> anyhow::Result<()> {
        for id in ids {
            self.restart(*id).await?;
        }
        Ok(())
    }
}
