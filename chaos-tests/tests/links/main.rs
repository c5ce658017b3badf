//! What passes between nodes, and how long it takes: the emulated wide-area network itself,
//! and snapshots over slow and broken links. These tests measure time and bytes, so they
//! do not share the machine with those of other programs.

mod emulator;
mod lagging;
mod snapshots;
