//! The state of the topic `roster`, and the records that store it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::RosterEntry;
use crate::base::types::LedgerTime;
use crate::claims::{ClaimCheck, Claimant};
use crate::store::{Table, tables};

tables! {
    pub(super) RosterTables in roster;

    /// A person of a participant. The key is the hash of each name.
    Roster(participant: [u8; 32], identity: [u8; 32]) in persons: Persons;
    /// The time at which the application with this hash was accepted.
    Application(sha256: [u8; 32]) in applications: BTreeMap<[u8; 32], LedgerTime>;
}

impl Claimant for RosterTables {
    const CLAIMS: &[ClaimCheck] = &[];
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Persons {
    entries: BTreeMap<record::Roster, RosterEntry>,
    /// Index by the hash of the latest approved application.
    by_application: BTreeMap<[u8; 32], record::Roster>,
    /// Index of the suspended identities. A node checks every call against it.
    suspended: Arc<BTreeSet<String>>,
}

impl Persons {
    pub(super) fn of_participant(&self, hash: [u8; 32]) -> impl Iterator<Item = &RosterEntry> {
        let all = record::Roster(hash, [0; 32])..=record::Roster(hash, [u8::MAX; 32]);
        self.entries.range(all).map(|(_, entry)| entry)
    }

    pub(super) fn of_application(&self, hash: &[u8; 32]) -> Option<&RosterEntry> {
        self.entries.get(self.by_application.get(hash)?)
    }

    pub(super) fn suspended(&self) -> &Arc<BTreeSet<String>> {
        &self.suspended
    }
}

impl Table<record::Roster> for Persons {
    type Value = RosterEntry;

    fn get(&self, key: record::Roster) -> Option<&RosterEntry> {
        self.entries.get(&key)
    }

    fn put(&mut self, key: record::Roster, entry: RosterEntry) {
        if entry.suspension.is_some() {
            Arc::make_mut(&mut self.suspended).insert(entry.identity.clone());
        } else if self.suspended.contains(&entry.identity) {
            Arc::make_mut(&mut self.suspended).remove(&entry.identity);
        }
        let approved = entry.approved;
        if let Some(earlier) = self.entries.insert(key, entry).and_then(|it| it.approved) {
            self.by_application.remove(&earlier.application_sha256);
        }
        self.by_application.extend(approved.map(|it| (it.application_sha256, key)));
    }

    fn keys(&self) -> impl Iterator<Item = record::Roster> {
        self.entries.keys().copied()
    }
}
