//! Identities that belong to one person.

use registry_ledger::{Command, ControlsCommand, Reason};

use super::recorded;
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

const IDENTITIES: &str = "identities";

impl Model {
    pub(super) fn register_person(
        &mut self,
        person: &str,
        identities: &[String],
        document: &str,
    ) -> Outcome {
        check_text(person, 200, "person")?;
        if identities.len() > 20 {
            return refuse(Reason::TooLong, IDENTITIES);
        }
        for identity in identities {
            check_text(identity, 200, IDENTITIES)?;
            if identity.split_once('/').is_none() {
                return refuse(Reason::Malformed, IDENTITIES);
            }
            let mut others = self.controls.persons.iter().filter(|(name, _)| *name != person);
            if others.any(|(_, own)| own.contains(identity)) {
                return refuse(Reason::KeyUsed, IDENTITIES);
            }
        }
        check_text(document, 200, "document")?;
        self.controls.persons.insert(person.to_owned(), identities.to_vec());
        recorded()
    }

    /// The list that the command itself registers counts like the lists in force.
    pub(in crate::model) fn check_two_persons(
        &self,
        deciders: [&str; 2],
        command: &Command,
    ) -> Result<(), Refused> {
        let mut lists: Vec<_> = self.controls.persons.values().collect();
        if let Command::Controls(ControlsCommand::RegisterPerson { identities, .. }) = command {
            lists.push(identities);
        }
        let has_both = |list: &Vec<String>| deciders.iter().all(|it| list.contains(&(*it).into()));
        if lists.into_iter().any(has_both) && !self.plants(Planted::OnePersonIsTwo) {
            return refuse(Reason::SelfApproval, "proposal_id");
        }
        Ok(())
    }
}
