//! The targets, a file for each.

mod applications;
mod backup_archive;
mod bank_statements;
mod certificates;
mod client_requests;
mod csv;
mod hostile_commands;
mod journal_events;
mod ledger_apply;
mod log_entries;
mod peer_messages;
mod proofs;
mod snapshot_parts;
mod stored_records;
mod texts;
mod workbooks;

/// Something that reads bytes of others.
#[derive(Debug)]
pub struct Target {
    /// As `FUZZ_TARGET` and the corpus' folder have it.
    pub name: &'static str,
    /// Tries an input; panics when a claim does not hold.
    pub run: fn(&[u8]),
    /// What the search begins with, as the program writes it today.
    pub seeds: fn() -> Vec<Vec<u8>>,
}

macro_rules! targets {
    ($($name:ident),+ $(,)?) => {
        /// All of them.
        pub const TARGETS: &[Target] = &[$(Target {
            name: stringify!($name),
            run: $name::run,
            seeds: $name::seeds,
        }),+];
    };
}

// Those that need the longest first: two run at a time.
targets!(
    ledger_apply,
    hostile_commands,
    log_entries,
    client_requests,
    stored_records,
    journal_events,
    peer_messages,
    snapshot_parts,
    backup_archive,
    certificates,
    proofs,
    workbooks,
    bank_statements,
    applications,
    csv,
    texts,
);
