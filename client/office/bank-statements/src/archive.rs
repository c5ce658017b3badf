//! Unpacks a zip archive of statements in memory.

use std::io::{Cursor, Read};

use anyhow::{Error, Result};
use encoding_rs::GB18030;
use registry_presentation::say;
use zip::ZipArchive;

use crate::statement::Position;

/// Maximum number of files and folders in an archive.
pub(crate) const MEMBER_LIMIT: usize = 2_000;
/// Maximum unpacked size of an archive, including the unpacked size of its workbooks.
pub(crate) const UNPACKED_LIMIT_MIB: u64 = 128;

const UNPACK_IT: &str = "unpack the archive, and import the statements in it";

type Archive<'b> = ZipArchive<Cursor<&'b [u8]>>;

/// A file from an archive.
pub(crate) struct Member {
    /// The archive's path, followed by the file's path in the archive.
    pub(crate) path: String,
    pub(crate) bytes: Vec<u8>,
}

/// Returns the files of an archive, or `None` if the bytes are not an archive. A workbook is a zip
/// file too, but does not count as an archive.
pub(crate) fn unpack(bytes: &[u8], file: &Position) -> Result<Option<Vec<Member>>> {
    let Some(mut archive) = open(bytes) else { return Ok(None) };
    if is_workbook(&mut archive) {
        return Ok(None);
    }
    if archive.len() > MEMBER_LIMIT {
        let cause = say!("an archive can have at most {MEMBER_LIMIT} files");
        return Err(file.refuse(cause, UNPACK_IT));
    }
    let (mut members, mut room) = (Vec::new(), UNPACKED_LIMIT_MIB << 20);
    for index in 0..archive.len() {
        let name = name(&mut archive, index).ok_or_else(|| unreadable(file))?;
        if !is_statement(&name) {
            continue;
        }
        let path = format!("{}/{}", file.file, name.replace(char::is_control, "?"));
        let member = Position { file: path.as_str().into(), ..Position::default() };
        let bytes = extract(&mut archive, index, &mut room, &member)?;
        if let Some(mut inner) = open(&bytes) {
            if !is_workbook(&mut inner) {
                return Err(member.refuse("the archive contains another archive", UNPACK_IT));
            }
            for index in 0..inner.len() {
                extract(&mut inner, index, &mut room, &member)?;
            }
        }
        members.push(Member { path, bytes });
    }
    if members.is_empty() {
        return Err(file.refuse("the archive has no files", "check that this is the right file"));
    }
    Ok(Some(members))
}

fn open(bytes: &[u8]) -> Option<Archive<'_>> {
    bytes.starts_with(b"PK").then(|| ZipArchive::new(Cursor::new(bytes)).ok()).flatten()
}

fn is_workbook(archive: &mut Archive<'_>) -> bool {
    let is_marker = |name: String| {
        let name = name.trim_start_matches('/');
        name.eq_ignore_ascii_case("_rels/.rels") || name == "mimetype"
    };
    (0..archive.len()).any(|index| name(archive, index).is_some_and(is_marker))
}

/// Returns a file's path. Chinese editions of Windows write it in GB18030, without saying so.
fn name(archive: &mut Archive<'_>, index: usize) -> Option<String> {
    let member = archive.by_index_raw(index).ok()?;
    let raw = member.name_raw();
    let name = str::from_utf8(raw).map_or_else(|_| GB18030.decode(raw).0, Into::into);
    Some(name.replace('\\', "/"))
}

/// Returns `false` for a folder, and for the files that operating systems add to a folder.
fn is_statement(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default().to_lowercase();
    !(["", ".ds_store", "thumbs.db", "desktop.ini"].contains(&name.as_str())
        || name.starts_with("._")
        || name.starts_with("~$"))
}

/// Unpacks a file, and subtracts its size from `room`. The size that the archive declares is used
/// only to refuse early, because it may be wrong.
fn extract(
    archive: &mut Archive<'_>,
    index: usize,
    room: &mut u64,
    file: &Position,
) -> Result<Vec<u8>> {
    let too_large = || {
        let cause = say!("an archive can unpack to at most {UNPACKED_LIMIT_MIB} MiB");
        file.refuse(cause, "import fewer files at a time, or export a shorter period")
    };
    let member = archive.by_index(index).map_err(|_| unreadable(file))?;
    if member.size() > *room {
        return Err(too_large());
    }
    let mut bytes = Vec::new();
    member.take(*room + 1).read_to_end(&mut bytes).map_err(|_| unreadable(file))?;
    *room = room.checked_sub(bytes.len() as u64).ok_or_else(too_large)?;
    Ok(bytes)
}

fn unreadable(file: &Position) -> Error {
    let cause = "the archive is damaged, has a password, or uses an unsupported compression";
    file.refuse(cause, UNPACK_IT)
}
