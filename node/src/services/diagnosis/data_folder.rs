//! Checks the data folder and its disk, without opening the storage.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use registry_ledger::Message;
use registry_proto::registry::HostFinding;
use rustix::fs::{Access, access, statfs};

use super::code::Code;
use super::messages;
use crate::services::alarms;
use crate::storage::repair::RepairFolders;
use crate::storage::{data_dir, storage_id};

/// The types that `statfs` reports for tmpfs and ramfs.
const MEMORY_FILE_SYSTEMS: [u32; 2] = [0x0102_1994, 0x8584_58f6];
/// The types that `statfs` reports for NFS, CIFS and SMB2.
const NETWORK_FILE_SYSTEMS: [u32; 3] = [0x6969, 0xff53_4d42, 0xfe53_4d42];

/// Returns the data folder, or the path above it in which the node would create it.
pub(super) fn nearest_existing(folder: &Path) -> &Path {
    folder.ancestors().find(|path| fs::symlink_metadata(path).is_ok()).unwrap_or(folder)
}

pub(super) fn check(folder: &Path) -> Vec<HostFinding> {
    let existing = nearest_existing(folder);
    let mut findings = Vec::new();
    let mut usable = check_writable(existing);
    if usable.is_ok() && existing == folder {
        usable = check_contents(folder);
    }
    findings.extend(usable.err().map(|cause| Code::DataFolderUnusable.because(cause)));
    if let Err(error) = data_dir::check_no_unfinished_restore(folder) {
        findings.push(Code::RestoreUnfinished.because(messages::check_failed(error)));
    } else if let Err(error) = storage_id::check_log_is_there(folder) {
        findings.push(Code::DataFolderDamaged.because(messages::check_failed(error)));
    }
    let path = folder.display();
    if RepairFolders::of(folder).has_set_aside() {
        findings.push(Code::DataRepaired.because(messages::data_repaired(&path)));
    }
    for copy in data_dir::recovery_copies(folder) {
        findings.push(Code::FailoverCopyKept.because(messages::failover_copy_kept(copy.display())));
    }
    match statfs(existing).ok().and_then(|found| u32::try_from(found.f_type).ok()) {
        Some(kind) if MEMORY_FILE_SYSTEMS.contains(&kind) => {
            let cause = messages::data_folder_in_memory(path);
            findings.push(Code::DataFolderInMemory.because(cause));
        }
        Some(kind) if NETWORK_FILE_SYSTEMS.contains(&kind) => {
            let cause = messages::data_folder_on_network(path);
            findings.push(Code::DataFolderOnNetwork.because(cause));
        }
        _ => {}
    }
    let shortage = alarms::disk_of(existing).and_then(|disk| disk.shortage());
    findings.extend(shortage.map(|cause| Code::DiskLow.because(cause)));
    findings
}

/// Checks that this process can list the folder and create files in it.
fn check_writable(folder: &Path) -> Result<(), Message> {
    let allowed = match folder.is_dir() {
        true => access(folder, Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK),
        false => Err(rustix::io::Errno::NOTDIR),
    };
    allowed.map_err(|error| messages::folder_not_writable(folder.display(), io::Error::from(error)))
}

/// Finds a file that the node cannot use, such as one that a restore as root has left behind.
fn check_contents(folder: &Path) -> Result<(), Message> {
    let mut pending = data_dir::own_entries(folder).map_err(messages::check_failed)?;
    while let Some(entry) = pending.pop() {
        let path = entry.path();
        let checked = access(&path, Access::READ_OK | Access::WRITE_OK).map_err(io::Error::from);
        let listed = checked.and_then(|()| match entry.file_type()?.is_dir() {
            true => fs::read_dir(&path)?.collect(),
            false => Ok(Vec::new()),
        });
        match listed {
            Ok(entries) => pending.extend(entries),
            // A running node removes files at any time.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => {
                return Err(messages::file_not_accessible(path.display(), error));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_copies_of_failovers_are_reported_but_a_rehearsal_is_not() {
        let home = tempfile::tempdir().expect("a folder");
        for folder in ["data/before-epoch-2", "data.before-epoch-1", "data.before-epoch-trial"] {
            fs::create_dir_all(home.path().join(folder)).expect("created");
        }
        let mut findings = check(&home.path().join("data"));
        findings.retain(|finding| finding.code == "FAILOVER_COPY_KEPT");
        let [inside, beside] = &findings[..] else { panic!("{findings:?}") };
        assert!(inside.cause.contains("data/before-epoch-2"), "{inside:?}");
        assert!(beside.cause.contains("data.before-epoch-1"), "{beside:?}");
    }
}
