//! Collects the facts about participants that only the journal has.

use std::collections::{BTreeMap, BTreeSet};

use registry_audit::{CashPot, Event, EventKind as What, ParameterName, Posting};
use registry_client::BEIJING;
use time::OffsetDateTime;

#[derive(Default)]
pub(super) struct History {
    /// The identities that have acted or were accepted by an application, by participant.
    persons: BTreeMap<String, BTreeSet<String>>,
    suspended: BTreeSet<String>,
    /// By bank and day, the money that others booked and that no report of the bank covers.
    unconfirmed_fen: BTreeMap<u64, BTreeMap<String, i64>>,
    signers: BTreeMap<String, Signer>,
    /// The accounts that the reserve has ever lent allowances to.
    pub(super) borrowers_of_allowances: BTreeSet<u64>,
    has_repos: bool,
    has_decided_on_repos: bool,
}

/// An identity that has registered a signing key.
#[derive(Default)]
struct Signer {
    keys_in_force: BTreeSet<[u8; 32]>,
    /// The latest log entry with a signature of this identity, or with the registration of its key.
    signed_log_index: u64,
    /// Whether the latest request that can be signed had no signature.
    omits_signature: bool,
}

/// Returns `firm/17` for both `firm/17` and `firm/17-li`.
fn participant_of(identity: &str) -> &str {
    identity.split_once('-').map_or(identity, |(participant, _)| participant)
}

/// Returns the day in Beijing, as YYYY-MM-DD.
fn day_of(event: &Event) -> String {
    let time = OffsetDateTime::from_unix_timestamp(event.ledger_time_ms.div_euclid(1_000));
    let time = time.ok().and_then(|time| time.checked_to_offset(BEIJING));
    time.map(|time| time.date().to_string()).unwrap_or_default()
}

fn is_by_bank(event: &Event, bank: u64) -> bool {
    participant_of(&event.actor) == format!("bank/{bank}")
}

impl History {
    pub(super) fn record(&mut self, event: &Event) {
        self.add_person(&event.actor);
        self.record_money(event);
        self.record_signing(event);
        match &event.what {
            What::ApplicationAccepted { identity, .. } => self.add_person(identity),
            What::PersonSuspended { identity, .. } => {
                self.suspended.insert(identity.clone());
            }
            What::PersonReinstated { identity, .. } => {
                self.suspended.remove(identity);
            }
            What::TonnesCovered { seller, .. } => {
                self.borrowers_of_allowances.insert(*seller);
            }
            What::RepoProposed { .. } => self.has_repos = true,
            What::ParameterSet { name: ParameterName::Repos, .. } => {
                self.has_decided_on_repos = true;
            }
            _ => {}
        }
    }

    fn add_person(&mut self, identity: &str) {
        let persons = self.persons.entry(participant_of(identity).to_owned()).or_default();
        persons.insert(identity.to_owned());
    }

    fn record_money(&mut self, event: &Event) {
        for posting in &event.postings {
            if let Posting::CashPot { bank, pot: CashPot::Deposited, fen: fen @ ..0 } = *posting
                && !is_by_bank(event, bank)
            {
                let days = self.unconfirmed_fen.entry(bank).or_default();
                let sum = days.entry(day_of(event)).or_default();
                *sum = sum.saturating_sub(fen);
            }
        }
        if let What::BalanceReported { bank, as_of, .. } = event.what
            && is_by_bank(event, bank)
        {
            let as_of = as_of.to_string();
            self.unconfirmed_fen.entry(bank).or_default().retain(|day, _| *day > as_of);
        }
    }

    fn record_signing(&mut self, event: &Event) {
        let can_be_signed = match &event.what {
            What::SigningKeyRegistered { holder, key, .. } => {
                let signer = self.signers.entry(holder.clone()).or_default();
                signer.keys_in_force.insert(*key);
                (signer.signed_log_index, signer.omits_signature) = (event.log_index, false);
                false
            }
            What::SigningKeyRevoked { holder, key, .. } => {
                self.signers.entry(holder.clone()).or_default().keys_in_force.remove(key);
                false
            }
            What::RequestSigned { .. } | What::Approved { .. } | What::TradesAccepted { .. } => {
                true
            }
            What::PledgeAccepted { .. }
            | What::PledgeReleased { .. }
            | What::PledgeDefaulted { .. } => event.actor.starts_with("bank/"),
            _ => false,
        };
        if can_be_signed && let Some(signer) = self.signers.get_mut(&event.actor) {
            if matches!(event.what, What::RequestSigned { .. }) {
                signer.signed_log_index = event.log_index;
            }
            signer.omits_signature = signer.signed_log_index != event.log_index;
        }
    }

    /// Iterates over the known identities of a participant such as `firm/17`, except suspended ones.
    pub(super) fn persons(&self, participant: &str) -> impl Iterator<Item = &str> {
        let known = self.persons.get(participant).into_iter().flatten();
        known.filter(|identity| !self.suspended.contains(*identity)).map(String::as_str)
    }

    pub(super) fn unconfirmed_fen(&self, bank: u32) -> i64 {
        let days = self.unconfirmed_fen.get(&u64::from(bank)).into_iter().flatten();
        days.fold(0, |sum, (_, fen)| sum.saturating_add(*fen))
    }

    /// Iterates over the identities that have a key in force, and did not sign their latest request.
    pub(super) fn unsigned_senders(&self) -> impl Iterator<Item = &str> {
        let unsigned = self.signers.iter().filter(|(identity, signer)| {
            signer.omits_signature
                && !signer.keys_in_force.is_empty()
                && !self.suspended.contains(*identity)
        });
        unsigned.map(|(identity, _)| identity.as_str())
    }

    /// Returns whether firms have offered repos although officers never set the parameter `repos`.
    pub(super) fn relies_on_default_for_repos(&self) -> bool {
        self.has_repos && !self.has_decided_on_repos
    }
}
