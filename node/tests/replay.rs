//! Replays the logs that release 1.0.0 wrote under each version of the rules and each mode of
//! controls. `chaos-tests/tests/released/README.md` describes them.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use registry_core::backup::archive::read_archive;
use registry_ledger::Ledger;
use tempfile::TempDir;

/// Applies an archived log to an empty ledger, and returns its state and response digests.
fn replay(archive: &Path) -> anyhow::Result<String> {
    let mut ledger = Ledger::new();
    read_archive(archive, |entry| {
        if registry_node::fuzz::apply(&mut ledger, entry).is_some() {
            ledger.seal();
        }
    })?;
    Ok(format!("{} {}", ledger.state_digest(), ledger.answers_digest()))
}

#[test]
fn the_logs_of_all_earlier_rules_give_their_recorded_digests() -> anyhow::Result<()> {
    let recorded = registry_docs::repository().join("chaos-tests/tests/released/0dcf0ebf/logs");
    let folder = TempDir::new()?;
    let mut tar = Command::new("tar");
    let status = tar.arg("-xzf").arg(recorded.join("logs.tar.gz")).current_dir(&folder).status()?;
    ensure!(status.success(), "tar ended with {status}");

    let digests = fs::read_to_string(recorded.join("digests.txt"))?;
    assert_eq!(digests.lines().count(), fs::read_dir(&folder)?.count());
    let mut changed = Vec::new();
    for (name, expected) in digests.lines().filter_map(|line| line.split_once(' ')) {
        let found = replay(&folder.path().join(name))?;
        if found != expected {
            changed.push(format!("{name} {found}"));
        }
    }
    ensure!(changed.is_empty(), "these logs now give other digests:\n{}", changed.join("\n"));
    Ok(())
}
