//! Faults and restarts that affect several nodes, one node after another.

use super::running::Cluster;

impl Cluster {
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
