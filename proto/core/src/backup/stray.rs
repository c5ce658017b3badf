//! Files that desktops, file systems and storage servers add to any folder without being asked.

use std::ffi::OsStr;

/// Names of files and folders that operating systems create automatically. They are compared in
/// lower case, because Windows shares and FAT disks do not always preserve the case.
const STRAY_NAMES: [&str; 12] = [
    "lost+found",
    "thumbs.db",
    "ehthumbs.db",
    "desktop.ini",
    "$recycle.bin",
    // A raw string, so that it is not collected for translation.
    r"system volume information",
    "__macosx",
    "icon\r",
    "@eadir",
    "@recycle",
    "#recycle",
    "#snapshot",
];

/// Suffix of the metadata stream with which Windows marks a downloaded file. When copied to Linux,
/// the stream becomes a separate file.
const DOWNLOAD_MARK_SUFFIX: &str = ":zone.identifier";

/// Returns whether a file in a backup or archive folder was added by the operating system or a
/// storage server, and should be ignored.
///
/// All hidden files are ignored, for example `.DS_Store`, `._CURRENT` and `.Trash-1000`. This is
/// safe, because neither RocksDB nor the archive reader opens files with these names.
#[must_use]
pub fn is_stray(name: &OsStr) -> bool {
    let name = name.to_string_lossy().to_ascii_lowercase();
    name.starts_with('.')
        || name.ends_with(DOWNLOAD_MARK_SUFFIX)
        || STRAY_NAMES.contains(&name.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_files_are_stray_and_database_files_are_not() {
        for name in [".DS_Store", "._000012.sst", "Thumbs.db", "Desktop.ini", "lost+found"] {
            assert!(is_stray(name.as_ref()), "{name}");
        }
        assert!(is_stray("CURRENT:Zone.Identifier".as_ref()));
        for name in ["000099.sst", "000100.log", "MANIFEST-000007", "CURRENT", "7.segment", "a.db"]
        {
            assert!(!is_stray(name.as_ref()), "{name}");
        }
    }
}
