//! The few things that all libraries of the command line share: errors with a remedy, dates, and
//! files as people save them. Nothing here prints, translates or parses a command line.

pub(crate) mod clock;
pub(crate) mod errors;
pub(crate) mod reporter;
pub(crate) mod statuses;
pub(crate) mod table_file;
pub(crate) mod text;
