//! Runs text files of commands and their expected results on real nodes.
//!
//! - A scenario tests the current behaviour. `../scenarios/README.md` describes the language.
//! - A transcript was recorded with the programs of a release. Its replay shows that the callers of
//!   that release keep working. `../released/README.md` explains the files.

mod allowed;
mod call;
mod coverage;
mod grpc;
mod pattern;
mod record_kinds;
mod recorder;
mod releases;
mod replay;
mod scenarios;
mod session;
mod stored_data;
mod transcript;
mod variables;
