//! Records the identities that belong to one person, so that nobody can approve their own proposal
//! with a second TLS certificate.

use super::{ControlsCommand, ControlsEvent, messages, record};
use crate::base::collections::sha256::Sha256;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::validation::text;
use crate::command::Command;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

/// Maximum number of identities of one person.
pub const IDENTITIES_PER_PERSON_LIMIT: usize = 20;
const IDENTITIES: &str = "identities";

/// An identity such as `registry/officer-1`, and the person that holds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PersonOf {
    identity: String,
    person: String,
}

stored_struct!(PersonOf: identity, person);

fn key_of(identity: &str) -> [u8; 32] {
    Sha256::digest(identity)
}

impl Ledger {
    /// Replaces a person's identities. An empty list removes the person.
    pub(super) fn register_person(
        &mut self,
        person: &str,
        identities: &[String],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(person, "person")?;
        if identities.len() > IDENTITIES_PER_PERSON_LIMIT {
            let message = messages::too_many_identities(IDENTITIES_PER_PERSON_LIMIT);
            return Err(Rejection::new(Reason::TooLong, IDENTITIES, message));
        }
        for identity in identities {
            text::check_line(identity, IDENTITIES)?;
            if !identity.contains('/') {
                let message = messages::invalid_identity(identity);
                return Err(Rejection::new(Reason::Malformed, IDENTITIES, message));
            }
            if let Some(other) = self.person_of(identity).filter(|other| *other != person) {
                let message = messages::identity_taken(identity, other);
                return Err(Rejection::new(Reason::KeyUsed, IDENTITIES, message));
            }
        }
        text::check_line(document, "document")?;

        let former = self.controls.persons.iter().filter(|(_, known)| known.person == person);
        for key in former.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.remove(record::Person(key));
        }
        for identity in identities {
            let known = PersonOf { identity: identity.clone(), person: person.to_owned() };
            self.put(record::Person(key_of(identity)), known);
        }
        let what = ControlsEvent::PersonRegistered {
            person: person.to_owned(),
            identities: identities.to_vec(),
            document: document.to_owned(),
        };
        Ok(self.record_decision(what, Vec::new()))
    }

    fn person_of(&self, identity: &str) -> Option<&str> {
        self.controls.persons.get(&key_of(identity)).map(|known| &*known.person)
    }

    /// Rejects an approval if the maker and the checker are the same person, or if this command
    /// would register them as the same person.
    ///
    /// The second check ensures that there are always two different people left to undo a wrong
    /// registration.
    pub(crate) fn require_two_persons(
        &self,
        maker: &str,
        checker: &str,
        command: &Command,
    ) -> Result<(), Rejection> {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::DecidersAreTwoPersons) {
            return Ok(());
        }
        let is_one = self.person_of(maker).is_some_and(|it| self.person_of(checker) == Some(it));
        let would_be_one = matches!(
            command,
            Command::Controls(ControlsCommand::RegisterPerson { identities, .. })
                if [maker, checker].iter().all(|decider| identities.iter().any(|it| it == decider))
        );
        if !is_one && !would_be_one {
            return Ok(());
        }
        let message = messages::same_person(maker, checker);
        Err(Rejection::new(Reason::SelfApproval, "proposal_id", message))
    }
}
