//! The roster: the persons who act for each firm, bank and province. `docs/market/persons.md`
//! explains it to users.
//!
//! A CA issues the persons' TLS certificates without the ledger. The ledger learns of a person from
//! an approved application, from the person's first booking, or from a suspension.

mod application;
mod events;
pub(crate) mod messages;
mod suspension;
mod tables;

use std::collections::BTreeSet;
use std::sync::Arc;

pub use self::application::{Applicant, Application, NewPerson};
pub use self::events::RosterEvent;
pub(crate) use self::tables::{RosterTables, record};
use crate::base::collections::sha256::Sha256;
use crate::base::correction::Correction;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, LedgerTime};
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::store::Table as _;

/// Maximum number of persons on one participant's roster.
pub const ROSTER_LIMIT: usize = 1_000;
/// Maximum length of the name in a TLS certificate, which follows the role.
const NAME_LIMIT: usize = 64;

/// A command about a participant's persons.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RosterCommand {
    /// Stops a person from using the registry, and closes the person's open proposals.
    Suspend { identity: String, reason: String },
    /// Ends a suspension. Needs a checker.
    Reinstate { identity: String, document: String },
    /// Opens an account, adds a person or sets daily limits, as an application asks. Needs a
    /// checker.
    Accept(Box<Application>),
}

/// A person on a participant's roster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RosterEntry {
    /// The name in the person's TLS certificate, such as `firm/17-li`.
    pub identity: String,
    pub listed_at: LedgerTime,
    /// The person's latest approved application.
    pub approved: Option<ApprovedKey>,
    pub suspension: Option<Suspension>,
}

stored_struct!(RosterEntry: identity, listed_at, approved, suspension);

/// A TLS key that the CA may certify.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ApprovedKey {
    pub application_sha256: [u8; 32],
    pub tls_key_sha256: [u8; 32],
    pub at: LedgerTime,
}

stored_struct!(ApprovedKey: application_sha256, tls_key_sha256, at);

/// A suspension that is in force.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Suspension {
    pub by: String,
    pub at: LedgerTime,
    pub reason: String,
}

stored_struct!(Suspension: by, at, reason);

/// Returns the firm, bank or province for which an identity acts, such as `firm/17` for
/// `firm/17-li`. Returns `None` for every other role.
#[must_use]
pub fn participant_of(identity: &str) -> Option<&str> {
    let has_persons = ["firm/", "bank/", "province/"].iter().any(|role| identity.starts_with(role));
    has_persons.then(|| identity.split_once('-').map_or(identity, |(participant, _)| participant))
}

fn key_of(identity: &str) -> Option<record::Roster> {
    let participant = Sha256::digest(participant_of(identity)?);
    Some(record::Roster(participant, Sha256::digest(identity)))
}

fn number_of<T: std::str::FromStr>(identity: &str, role: &str) -> Option<T> {
    participant_of(identity)?.strip_prefix(role)?.parse().ok()
}

fn account_of(identity: &str) -> Option<AccountId> {
    number_of(identity, "firm/").map(AccountId)
}

fn bank_of(identity: &str) -> Option<BankId> {
    number_of(identity, "bank/").map(BankId)
}

/// Checks that a TLS certificate can have this identity, and returns the key of its record.
fn check_identity(identity: &str, field: &str) -> Result<record::Roster, Rejection> {
    let (_, name) = identity.split_once('/').unwrap_or_default();
    let (number, person) = name.split_once('-').unwrap_or((name, "shared"));
    let is_valid = number.parse::<u32>().is_ok_and(|it| it > 0 && it.to_string() == number)
        && !person.is_empty()
        && name.len() <= NAME_LIMIT
        && person.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    let refusal = || Rejection::new(Reason::Malformed, field, messages::invalid_identity(identity));
    key_of(identity).filter(|_| is_valid).ok_or_else(refusal)
}

impl RosterCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Suspend { .. } => Facts::ONE_PERSON,
            Self::Reinstate { .. } | Self::Accept(_) => Facts::CHECKER,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Suspend { .. } | Self::Reinstate { .. } | Self::Accept(_) => {
                Correction::MovesNoValue
            }
        }
    }
}

impl Ledger {
    pub(crate) fn execute_roster_command(
        &mut self,
        actor: &str,
        command: &RosterCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            RosterCommand::Suspend { identity, reason } => self.suspend(actor, identity, reason),
            RosterCommand::Reinstate { identity, document } => self.reinstate(identity, document),
            RosterCommand::Accept(application) => self.accept_application(application),
        }
    }

    /// Iterates over the persons of a participant such as `firm/17`, in no particular order.
    pub fn roster(&self, participant: &str) -> impl Iterator<Item = &RosterEntry> {
        self.roster.persons.of_participant(Sha256::digest(participant))
    }

    /// Returns the person whose latest approved application has this hash.
    #[must_use]
    pub fn person_of_application(&self, sha256: &[u8; 32]) -> Option<&RosterEntry> {
        self.roster.persons.of_application(sha256)
    }

    /// Returns the suspended identities. The `Arc` is replaced whenever the set changes.
    #[must_use]
    pub fn suspended_identities(&self) -> &Arc<BTreeSet<String>> {
        self.roster.persons.suspended()
    }

    /// Adds the actor of a booking to the roster, unless that roster is full.
    pub(crate) fn list_actor(&mut self, actor: &str) {
        if let Some(key) = key_of(actor)
            && !self.replays(OldRule::PersonsAreUnlisted)
            && self.roster.persons.get(key).is_none()
            && let Ok(entry) = self.entry_of(key, actor, "")
        {
            self.put(key, entry);
        }
    }

    /// Returns a person's entry, or a new entry if the roster has room for it.
    fn entry_of(
        &self,
        key: record::Roster,
        identity: &str,
        field: &str,
    ) -> Result<RosterEntry, Rejection> {
        if let Some(known) = self.roster.persons.get(key) {
            return Ok(known.clone());
        }
        if self.roster.persons.of_participant(key.0).count() >= ROSTER_LIMIT {
            return Err(Rejection::new(Reason::TooLong, field, messages::full(ROSTER_LIMIT)));
        }
        Ok(self.new_entry(identity))
    }

    fn new_entry(&self, identity: &str) -> RosterEntry {
        let identity = identity.to_owned();
        RosterEntry { identity, listed_at: self.now(), approved: None, suspension: None }
    }

    /// Checks that the firm or bank of an identity exists.
    fn check_participant(&self, identity: &str, field: &str) -> Result<(), Rejection> {
        if let Some(account) = account_of(identity) {
            self.known_account(account, field)?;
        }
        bank_of(identity).map_or(Ok(()), |bank| self.known_bank(bank, field).map(|_| ()))
    }
}
