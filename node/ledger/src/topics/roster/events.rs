//! The events of the topic `roster`, and the subjects under which they are indexed.

use super::{account_of, bank_of};
use crate::journal::{Subject, topic_events};

topic_events! {
    RosterEvent;

    /// A person was suspended. The following events close the person's open proposals.
    PersonSuspended = 248 {
        identity: String,
        reason: String,
    }
    /// A person's suspension ended.
    PersonReinstated = 249 {
        identity: String,
        document: String,
    }
    /// An application was accepted.
    ApplicationAccepted = 250 {
        /// SHA-256 of the application's file.
        sha256: [u8; 32],
        participant: String,
        /// The person who may get a TLS certificate. It is empty if the application names no person.
        identity: String,
        /// The number of events that follow and execute the application.
        effects: u32,
        document: String,
    }
}

impl RosterEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        let (Self::PersonSuspended { identity: name, .. }
        | Self::PersonReinstated { identity: name, .. }
        | Self::ApplicationAccepted { participant: name, .. }) = self;
        let account = account_of(name).map(Subject::Account);
        account.into_iter().chain(bank_of(name).map(Subject::Bank)).collect()
    }
}
