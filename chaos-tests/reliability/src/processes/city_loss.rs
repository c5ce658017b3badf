//! Carries out the loss of a city and the split of the ledger on real nodes, step by step as the
//! clients in `workload::lost_city` ask for it.

use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::link::Command;
use tokio::time::sleep;

use super::bed::Bed;
use super::committed_log::CommittedLog;
use crate::workload::{Stage, Step};

const INTERVAL: Duration = Duration::from_millis(5);

/// Waits until the clients ask for the next step, and returns it. Returns `None` when they are done.
pub(super) async fn next_step(stage: &Stage) -> Option<Step> {
    while stage.step.get().is_none() && !stage.is_over.get() {
        sleep(INTERVAL).await;
    }
    stage.step.get()
}

pub(super) async fn run(bed: &mut Bed, stage: &Stage, log: &CommittedLog) -> anyhow::Result<()> {
    let (lost, others) = (bed.manned_in(Step::LOST_CITY), bed.manned_in(Step::SURVIVING_CITY));
    let all = bed.manned();
    let lagging = *bed.rng.pick(&others).context("a survivor")?;
    while let Some(step) = next_step(stage).await {
        let (killed, started) = match step {
            Step::OneLags => (&[lagging][..], &[][..]),
            Step::CityGone => {
                log.leave(&bed.machines_in(Step::LOST_CITY));
                (&lost[..], &[lagging][..])
            }
            Step::TurnsUpCutOff => {
                bed.links.emulator.apply(&Command::cut(Step::LOST_CITY, Step::SURVIVING_CITY));
                // Operators reach the client ports without the emulated links.
                (&all[..], &lost[..])
            }
            Step::Reconnects => {
                bed.links.emulator.heal();
                (&[][..], &others[..])
            }
            Step::TurnsUp | Step::NewNodes | Step::Upgrade(_) => {
                anyhow::bail!("only the simulation has the step {step:?}")
            }
        };
        let running: Vec<u64> = bed.cluster.running().filter(|it| killed.contains(it)).collect();
        running.into_iter().try_for_each(|machine| bed.kill(machine, "for the loss of a city"))?;
        for machine in started {
            bed.start(*machine).await?;
        }
        stage.step.set(None);
    }
    Ok(())
}
