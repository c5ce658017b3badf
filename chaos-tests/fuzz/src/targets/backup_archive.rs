//! A backup's files as the client reads them. The first byte says which: the signed
//! manifest, or an archive of log entries of which one byte may be altered. An archive
//! holds what was written, and every change shows.

use std::fs;
use std::path::Path;

use prost::Message as _;
use registry_client::backup::archive::{ArchiveWriter, verify_archive};
use registry_client::backup::{BACKUP_MANIFEST, read_manifest};
use registry_proto::peer::Entry;
use registry_proto::registry::{BackupManifest, SignedDocument};

use crate::examples::Examples;
use crate::scratch;

/// So small that a few entries take several files.
const SEGMENT_BYTES: u64 = 200;
const FIRST_INDEX: u64 = 1;

pub(super) fn run(bytes: &[u8]) {
    let folder = scratch::folder();
    match bytes {
        [0, manifest @ ..] => read_one(folder.path(), manifest),
        [_, place, change, entries @ ..] => archive(folder.path(), *place, *change, entries),
        _ => {}
    }
}

fn read_one(folder: &Path, manifest: &[u8]) {
    fs::write(folder.join(BACKUP_MANIFEST), manifest).expect("a file in a folder of its own");
    if let Ok((manifest, _)) = read_manifest(folder) {
        let leads_out = |name: &str| name.contains('/') || name.starts_with('.');
        assert!(!manifest.files.iter().any(|file| leads_out(&file.name)), "{manifest:?}");
    }
}

/// Entries, each with its length in front, written to an archive.
fn archive(folder: &Path, place: u8, change: u8, mut entries: &[u8]) {
    let mut writer = ArchiveWriter::create(folder, "model", 0, 0, FIRST_INDEX, SEGMENT_BYTES)
        .expect("a folder of its own");
    while !entries.is_empty()
        && let Ok(entry) = Entry::decode_length_delimited(&mut entries)
        && writer.append(&[entry.encode_to_vec()]).is_ok()
    {}
    let (next_index, chain) = (writer.next_index(), writer.chain_sha256());
    drop(writer);
    let altered = change != 0 && alter(folder, place.into(), change);
    match verify_archive(folder, None, |_, _| {}) {
        // A length that grew looks like an interruption, and is told as one.
        Ok(report) if report.ends_within_record => assert!(altered, "nobody was interrupted"),
        Ok(report) => {
            assert!(!altered, "a change of byte {place} does not show");
            assert_eq!((report.next_index, report.chain_sha256), (next_index, chain));
        }
        Err(error) => assert!(altered, "{error}"),
    }
}

/// Changes a byte of the first file, if it has so many.
fn alter(folder: &Path, place: usize, change: u8) -> bool {
    let path = folder.join(format!("{FIRST_INDEX:020}.segment"));
    let mut bytes = fs::read(&path).expect("the first file");
    let Some(byte) = bytes.get_mut(place) else { return false };
    *byte ^= change;
    fs::write(path, bytes).expect("the same file");
    true
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    let examples = Examples::of_day("2021-12-16");
    let manifest = examples.all("registry.v1.BackupManifest").remove(0);
    let manifest = BackupManifest::decode(&manifest[..]).expect("an example");
    let content = manifest.encode_to_vec().into();
    let document = SignedDocument { content, ..Default::default() }.encode_to_vec();
    let mut entries = Vec::new();
    for (index, entry) in (FIRST_INDEX..).zip(examples.all("peer.v1.Entry").into_iter().take(4)) {
        let mut entry = Entry::decode(&entry[..]).expect("an example");
        entry.log_id.as_mut().expect("an example has all fields").index = index;
        entries.extend(entry.encode_length_delimited_to_vec());
    }
    let archive = |place, change| [&[1, place, change][..], &entries].concat();
    vec![[&[0][..], &document].concat(), archive(0, 0), archive(90, 1)]
}
