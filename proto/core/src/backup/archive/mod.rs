//! The log archive: files that hold the committed Raft entries after a backup.
//!
//! Each entry is stored exactly as in the nodes' logs, with a hash that covers it and all earlier
//! entries. `docs/formats.md` specifies the format.

mod buffer;
mod reader;
mod segment;
#[cfg(test)]
mod tests;
mod writer;

pub use buffer::SegmentBuffer;
pub use reader::{
    ArchiveEnd, ArchiveReport, EntryId, end_of_archive, read_archive, verify_archive,
};
pub use segment::{chained, ends_unwritten, has_rotted_length};
pub use writer::ArchiveWriter;
