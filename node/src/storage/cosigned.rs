//! The last checkpoint that this node signed of each origin, among the log's notes: its format on
//! a line, then the checkpoints' own lines. No snapshot replaces it.

use std::io;

use registry_proof::Checkpoint;

use super::StorageError;
use super::log_disk::Note;
use super::log_store::LogStore;
use super::log_writer::Job;

const FORMAT: u32 = 1;
const WHAT: &str = "the signed checkpoints beside the log";

impl LogStore {
    pub(crate) fn cosigned(&self) -> Result<Vec<Checkpoint>, StorageError> {
        self.shared.disk.note(Note::Cosigned)?.map_or_else(|| Ok(Vec::new()), |it| decode(&it))
    }

    /// They are on the disk when the call returns.
    pub(crate) async fn write_cosigned(&self, checkpoints: &[Checkpoint]) -> io::Result<()> {
        let lines: String = checkpoints.iter().map(Checkpoint::to_string).collect();
        let bytes = format!("{FORMAT}\n{lines}").into_bytes();
        self.call(|done| Job::Note { note: Note::Cosigned, bytes, done }).await
    }
}

fn decode(bytes: &[u8]) -> Result<Vec<Checkpoint>, StorageError> {
    let text = String::from_utf8_lossy(bytes);
    let (format, lines) = text.split_once('\n').unwrap_or_default();
    if format != FORMAT.to_string() {
        let found = format.to_owned();
        return Err(StorageError::OtherFormat { what: WHAT.into(), found, reads: FORMAT });
    }
    let lines: Vec<&str> = lines.split_inclusive('\n').collect();
    let checkpoints = lines.chunks(3).map(|three| three.concat().parse::<Checkpoint>());
    checkpoints
        .collect::<Result<_, _>>()
        .map_err(|why| StorageError::Corrupt { what: WHAT.into(), why: why.to_string() })
}
