//! Times that are measured on a machine which others use as well: for how long it stood
//! still is theirs to answer for, not the registry's.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use registry_cluster::probe::{StallMonitor, Stalls};

use crate::cluster::{Cluster, ProcessUsage, machine_busy_us};

/// Watches the machine while a cluster on it is measured.
#[derive(Debug)]
pub struct Machine {
    monitor: StallMonitor,
    began: Instant,
    before: ProcessorTime,
}

/// Processor time used so far.
#[derive(Clone, Copy, Debug)]
struct ProcessorTime {
    machine_us: u64,
    /// By the cluster and this process.
    own_us: u64,
}

impl ProcessorTime {
    fn now(cluster: &Cluster) -> Self {
        let nodes: u64 = cluster.usage().values().map(|used| used.cpu_us).sum();
        let own_us = nodes + ProcessUsage::of_this_process().cpu_us;
        Self { machine_us: machine_busy_us(), own_us }
    }

    /// What others have used since.
    fn others_since(self, before: Self) -> Duration {
        let machine_us = self.machine_us.saturating_sub(before.machine_us);
        let own_us = self.own_us.saturating_sub(before.own_us);
        Duration::from_micros(machine_us.saturating_sub(own_us))
    }
}

/// Whether others took more than a tenth of the processors.
fn is_shared(others: Duration, elapsed: Duration, processors: usize) -> bool {
    others.as_micros() * 10 > elapsed.as_micros() * processors as u128
}

impl Machine {
    /// Begins; the disk that counts is the cluster's.
    ///
    /// # Errors
    /// When nothing can be written beside the cluster's files.
    pub fn watch(cluster: &Cluster) -> anyhow::Result<Self> {
        let monitor = StallMonitor::start(cluster.plan().work_dir()).context("a monitor")?;
        Ok(Self { monitor, began: Instant::now(), before: ProcessorTime::now(cluster) })
    }

    /// When the machine has stood still since, if others used it. If nobody did, nothing is
    /// left out: whoever kept the processors or the disk busy was the registry.
    #[must_use]
    pub fn stalls(&self, cluster: &Cluster) -> Stalls {
        let others = ProcessorTime::now(cluster).others_since(self.before);
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        match is_shared(others, self.began.elapsed(), processors) {
            true => self.monitor.stalls(),
            false => Stalls::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_registry_keeps_busy_is_not_put_down_to_others() {
        let before = ProcessorTime { machine_us: 5_000_000, own_us: 1_000_000 };
        let after = |machine_us, own_us| ProcessorTime { machine_us, own_us };
        let elapsed = Duration::from_secs(10);
        let shared = |now: ProcessorTime| is_shared(now.others_since(before), elapsed, 2);
        assert!(!shared(after(25_000_000, 19_500_000)), "the registry took nearly all");
        assert!(shared(after(25_000_000, 3_000_000)), "a compiler did");
        assert!(!shared(after(6_000_000, 1_500_000)), "nobody did much");
        // Both are counted in steps, and not at one moment.
        assert!(!shared(after(6_000_000, 2_500_000)));
    }
}
