//! Checks that a maker and a checker are different persons, even if one person has several
//! identities.

use std::collections::BTreeMap;

use registry_wording::text;

use crate::finding::{CheckResult, Violation, between, label};
use crate::state::stored_books::kept;

const MAX_IDENTITIES: usize = 20;

#[derive(Clone, Debug, Default)]
pub(crate) struct Identities {
    /// The person who holds each identity (the name in a TLS certificate).
    holders: BTreeMap<String, String>,
    /// A person and the identities to be registered for that person. They take effect with the
    /// approval, which is the next event.
    announced: Option<(String, Vec<String>)>,
}

kept!(Identities: holders; without announced);

impl Identities {
    pub(super) fn announce(&mut self, person: &str, identities: &[String]) -> CheckResult {
        between(label!("number of identities of {person}"), (0, MAX_IDENTITIES), identities.len())?;
        for identity in identities {
            if let Some(holder) = self.holders.get(identity).filter(|holder| *holder != person) {
                return Err(Violation::new(text!("person who holds {identity}"), holder, person));
            }
        }
        self.announced = Some((person.to_owned(), identities.to_vec()));
        Ok(())
    }

    /// Checks that the maker and the checker are different persons. If the proposal registers a
    /// person's identities, the check is repeated with the new identities.
    pub(crate) fn check_approval(&mut self, maker: &str, checker: &str) -> CheckResult {
        self.check_two_persons(maker, checker)?;
        let Some((person, identities)) = self.announced.take() else { return Ok(()) };
        self.holders.retain(|_, holder| *holder != person);
        self.holders.extend(identities.into_iter().map(|identity| (identity, person.clone())));
        self.check_two_persons(maker, checker)
    }

    fn check_two_persons(&self, maker: &str, checker: &str) -> CheckResult {
        match self.holders.get(maker).filter(|person| self.holders.get(checker) == Some(person)) {
            None => Ok(()),
            Some(person) => Err(Violation::new(
                "checker of the operation",
                text!("someone other than {person}"),
                checker,
            )),
        }
    }
}
