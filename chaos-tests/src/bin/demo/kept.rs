//! Records, finds and stops the processes that `--keep` and `demo cluster` leave running.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use registry_chaos_tests::cluster::{ClusterPlan, command_line, has_ended, signal};
use registry_chaos_tests::wait::eventually;

const STOP_TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum time for a shell to `exec` the program that it was told to start.
const START_TIMEOUT: Duration = Duration::from_secs(5);

/// The folder of the process ids. It exists until the cluster is stopped.
pub(crate) const PIDS_FOLDER: &str = "pids";
/// The programs that the demo starts. It never stops any other process.
const PROGRAMS: [&str; 2] = ["registry-node", "link-emulator"];

/// Writes one file per process, `pids/<name>.pid`.
pub(crate) fn record(work_dir: &Path, processes: &[(String, u32)]) -> anyhow::Result<()> {
    let folder = work_dir.join(PIDS_FOLDER);
    fs::create_dir_all(&folder).with_context(|| format!("making {}", folder.display()))?;
    for (name, pid) in processes {
        let path = folder.join(format!("{name}.pid"));
        fs::write(&path, format!("{pid}\n"))
            .with_context(|| format!("writing {}", path.display()))?;
    }
    Ok(())
}

/// Copies each node's configuration file into the work folder, where its relative paths are valid.
/// A user can then restart a node from that folder.
pub(crate) fn configurations(plan: &ClusterPlan) -> anyhow::Result<()> {
    for path in plan.config_paths() {
        let here = plan.work_dir().join(path.file_name().unwrap_or_default());
        if here != path {
            fs::copy(path, &here).with_context(|| format!("writing {}", here.display()))?;
        }
    }
    Ok(())
}

/// Returns the names and ids of the recorded processes that are still running.
pub(crate) fn running(work_dir: &Path) -> anyhow::Result<Vec<(String, u32)>> {
    let folder = work_dir.join(PIDS_FOLDER);
    let mut running = Vec::new();
    if !folder.is_dir() {
        return Ok(running);
    }
    for entry in fs::read_dir(&folder).with_context(|| format!("reading {}", folder.display()))? {
        let path = entry?.path();
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let text =
            fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))?;
        let pid: u32 = text
            .trim()
            .parse()
            .with_context(|| format!("parsing the process id in {}", path.display()))?;
        // The id may have been reused by an unrelated process.
        if becomes_ours(pid, work_dir) {
            running.push((name, pid));
        }
    }
    running.sort();
    Ok(running)
}

/// Stops the recorded processes. Returns the names of those that were running.
pub(crate) async fn stop(work_dir: &Path) -> anyhow::Result<Vec<String>> {
    let running = running(work_dir)?;
    for (name, pid) in &running {
        signal(*pid, "TERM").with_context(|| format!("stopping {name}"))?;
    }
    for (name, pid) in &running {
        let what = format!("{name} to exit");
        let ended =
            || eventually(&what, STOP_TIMEOUT, || async { Ok(has_ended(*pid).then_some(())) });
        if ended().await.is_err() && is_ours(*pid, work_dir) {
            signal(*pid, "KILL").with_context(|| format!("stopping {name}"))?;
            ended().await?;
        }
    }
    let folder = work_dir.join(PIDS_FOLDER);
    if folder.is_dir() {
        fs::remove_dir_all(&folder).with_context(|| format!("removing {}", folder.display()))?;
    }
    // A node that ran on a drill's small disk has a marker in `disks` until its data is copied
    // back. Wait for that, but ignore a timeout: a killed script never removes its marker.
    let disks = work_dir.join("disks");
    let are_gone = || fs::read_dir(&disks).map_or(true, |mut marks| marks.next().is_none());
    let _ = eventually(
        "the nodes' data to be copied back from the small disks",
        STOP_TIMEOUT,
        || async { Ok(are_gone().then_some(())) },
    )
    .await;
    Ok(running.into_iter().map(|(name, _)| name).collect())
}

/// Checks whether a process is one of the demo's programs, or becomes one within `START_TIMEOUT`.
///
/// When a node is started by hand, its id is recorded while the process is still the shell or
/// `nohup`.
fn becomes_ours(pid: u32, work_dir: &Path) -> bool {
    let asked = Instant::now();
    while works_in(pid, work_dir) && asked.elapsed() < START_TIMEOUT {
        if is_ours(pid, work_dir) {
            return true;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    false
}

/// Checks whether a process is one of the demo's programs and runs in `work_dir`.
fn is_ours(pid: u32, work_dir: &Path) -> bool {
    let Some(arguments) = command_line(pid) else { return false };
    let program = arguments
        .first()
        .map(|path| Path::new(path).file_name().unwrap_or_default().to_string_lossy().into_owned());
    works_in(pid, work_dir) && program.is_some_and(|program| PROGRAMS.contains(&program.as_str()))
}

fn works_in(pid: u32, work_dir: &Path) -> bool {
    fs::read_link(format!("/proc/{pid}/cwd"))
        .is_ok_and(|cwd| fs::canonicalize(work_dir).is_ok_and(|work_dir| cwd == work_dir))
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn a_node_that_a_shell_is_still_starting_counts_as_running() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let script = "sleep 0.3; exec -a registry-node sleep 60";
        let mut node = Command::new("bash").args(["-c", script]).current_dir(&folder).spawn()?;
        let recorded = [("wh-1".to_owned(), node.id())];
        record(folder.path(), &recorded)?;
        let found = running(folder.path());
        node.kill()?;
        node.wait()?;
        assert_eq!(found?, recorded);
        Ok(())
    }
}
