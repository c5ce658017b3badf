//! Disks that lose what was not synced, fail, are slow or full, or rot.

use std::fs::OpenOptions;
use std::os::unix::fs::FileExt as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::signal;
use registry_chaos_tests::wait::eventually;

use super::bed::{Bed, DEADLINE};
use super::disk::Trap;
use super::members::{Meanwhile, replace};
use crate::check::Broken;

/// What is flipped lies among the last bytes of a log file: entries that the node still
/// needs.
const TAIL_BYTES: u64 = 16 << 10;

/// The signal of a process that ended itself at once.
const ABORTED: i32 = 6;

/// The power of a node, of a city or of all fails while they sync: answers how many writes
/// were lost, or were torn.
pub(super) async fn cut_power(bed: &mut Bed, tears: bool) -> anyhow::Result<u64> {
    let one = bed.follower().await?;
    let city = bed.city_of(one)?;
    let mut machines = bed.manned();
    match bed.rng.below(100) {
        0..60 => machines = vec![one],
        60..85 => machines.retain(|it| bed.machines_in(&city).contains(it)),
        _ => {}
    }
    for machine in &machines {
        bed.disk(*machine)?.set(Some(Trap::SyncHangs));
    }
    eventually("a node to sync", DEADLINE, || async {
        let hangs = |machine: &u64| bed.disk(*machine).is_ok_and(|disk| disk.sprung() > 0);
        Ok(machines.iter().any(hangs).then_some(()))
    })
    .await?;
    for machine in &machines {
        // It waits for its disk and cannot end before that answers.
        signal(bed.cluster.pid(*machine)?, "KILL")?;
        bed.disk(*machine)?.let_go();
        bed.kill(*machine, "without power")?;
    }
    let mut felt = 0;
    for machine in &machines {
        let lost = bed.disk(*machine)?.power_cut(tears, &mut bed.rng.clone())?;
        bed.rng.bits();
        bed.note(*machine, &format!("{} writes lost, {} torn", lost.writes, lost.torn));
        felt += if tears { lost.torn } else { lost.writes };
    }
    bed.heal().await?;
    Ok(felt)
}

/// A node whose disk refuses an fsync, or another byte, ends: nobody knows any more what
/// is on that disk.
pub(super) async fn fail(bed: &mut Bed, trap: Trap) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    bed.note(machine, &format!("{trap:?}"));
    bed.disk(machine)?.set(Some(trap));
    let ended = eventually("the node to end", DEADLINE, || {
        let exited = bed.cluster.exited(machine);
        async move { exited }
    });
    let ended = ended.await;
    let status = bed.cluster.with_logs(ended)?;
    let is_meant = status.code().is_some() || status.signal() == Some(ABORTED);
    ensure!(is_meant, "its disk failed, and it ended with {status}");
    let felt = bed.disk(machine)?.set(None);
    // The kernel drops what it could not write.
    bed.disk(machine)?.power_cut(false, &mut bed.rng.clone())?;
    bed.start(machine).await?;
    Ok(felt)
}

/// Every fsync of a node, also of the leader, takes its time for a while.
pub(super) async fn slow_down(bed: &mut Bed) -> anyhow::Result<u64> {
    let machines = bed.manned();
    let machine = bed.rng.pick(&machines).copied().context("a machine")?;
    let delay = Duration::from_millis(20 + bed.rng.below(700));
    bed.note(machine, &format!("each fsync takes {delay:?}"));
    bed.disk(machine)?.set(Some(Trap::SyncTakes(delay)));
    bed.for_a_while(500, 3_000).await;
    Ok(bed.disk(machine)?.set(None))
}

/// Flips a bit in a follower's log or in one of its tables.
pub(super) async fn damage_one(bed: &mut Bed, is_log: bool) -> anyhow::Result<u64> {
    let machine = bed.follower().await?;
    damage(bed, &[(machine, is_log)]).await
}

/// Flips a bit on one node of each city. It counts only if both nodes needed a refill.
pub(super) async fn damage_both_cities(bed: &mut Bed) -> anyhow::Result<u64> {
    let mut victims = Vec::new();
    for city in ["shanghai", "wuhan"] {
        let machines = bed.manned_in(city);
        victims.push((bed.rng.pick(&machines).copied().context("a machine")?, true));
    }
    Ok(damage(bed, &victims).await? / 2)
}

/// Flips a bit in the log or in a table of each of these stopped nodes. A node notices the damage
/// and is refilled from its peers, or does not need that byte. In both cases another node takes its
/// place afterwards. Returns the number of refilled nodes.
async fn damage(bed: &mut Bed, victims: &[(u64, bool)]) -> anyhow::Result<u64> {
    let mut damaged = Vec::new();
    for &(machine, is_log) in victims {
        bed.kill(machine, "and a bit of its disk flips")?;
        let (folder, ending) = if is_log { ("log", "log") } else { ("ledger", "sst") };
        let Some(file) = newest(&bed.data(machine)?.join(folder), ending)? else {
            bed.note(machine, "has no such file yet");
            bed.start(machine).await?;
            continue;
        };
        let at = flip(&file, is_log, bed.rng.bits())?;
        bed.note(machine, &format!("byte {at} of {} changed", file.display()));
        damaged.push(machine);
    }
    for machine in &damaged {
        bed.cluster.launch_with(*machine, &[])?;
    }
    for machine in &damaged {
        bed.cluster.answering(*machine, DEADLINE).await?;
    }
    let states = bed.cluster.held_states(bed.copy_deadline()).await?;
    let same = states.windows(2).all(|pair| pair[0].digest == pair[1].digest);
    Broken::Divergent.unless(same, || format!("digests differ: {states:?}"))?;
    let mut refilled = 0;
    for machine in damaged {
        let was_refilled = bed.data(machine)?.join("damaged").exists();
        bed.note(machine, if was_refilled { "noticed it" } else { "does without that byte" });
        replace(bed, machine, Meanwhile::Nothing).await?;
        refilled += u64::from(was_refilled);
    }
    Ok(refilled)
}

/// The last file with such an ending that has something in it, if there is one.
fn newest(folder: &Path, extension: &str) -> anyhow::Result<Option<PathBuf>> {
    let mut found = Vec::new();
    for item in std::fs::read_dir(folder)? {
        let path = item?.path();
        let is_one = path.extension().is_some_and(|other| other == extension);
        if is_one && path.metadata()?.len() > 0 {
            found.push(path);
        }
    }
    found.sort();
    Ok(found.pop())
}

fn flip(path: &Path, is_log: bool, chance: u64) -> anyhow::Result<u64> {
    let file = OpenOptions::new().read(true).write(true).open(path)?;
    let length = file.metadata()?.len();
    let among = if is_log { length.min(TAIL_BYTES) } else { length };
    let at = length - among + chance % among;
    let mut byte = [0];
    file.read_exact_at(&mut byte, at)?;
    file.write_all_at(&[byte[0] ^ 1 << (chance >> 61)], at)?;
    file.sync_all()?;
    Ok(at)
}
