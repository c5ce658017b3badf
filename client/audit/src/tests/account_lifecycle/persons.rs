//! Persons have accounts while they are admitted.

use super::stories::*;
use super::{forged, sound};
use crate::HolderKind::Person;
use crate::ParameterName::Persons;
use crate::tests::fixture::*;

#[test]
fn a_person_opens_an_account_only_while_persons_are_admitted() {
    let (on, off) = (switched(1, Persons, "on"), switched(2, Persons, "off"));
    sound(&[on.clone(), opened(Person), off.clone()]);
    forged(&[opened(Person)], "natural persons may open accounts");
    forged(&[on.clone(), off, opened(Person)], "natural persons may open accounts");
    forged_under(7, &[on], "version 8");
    forged_under(7, &[opened(Person)], "version 8");
}

#[test]
fn a_person_belongs_to_no_province() {
    forged(
        &[switched(1, Persons, "on"), opened(Person), assigned_to_hubei(NEW)],
        "province of account 6",
    );
}
