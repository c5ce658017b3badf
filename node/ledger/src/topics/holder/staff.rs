//! The staff of banks and provinces, whose actor names have the form `bank/102-li`.
//!
//! Nodes admit such a name to the log only since version 16 of the rules, so the functions here
//! need not check the version.

use crate::base::types::BankId;

/// Returns the bank or province for which a staff member acts, such as `bank/102` for
/// `bank/102-li`. Returns every other actor unchanged.
#[must_use]
pub fn institution(actor: &str) -> &str {
    let has_staff = actor.starts_with("bank/") || actor.starts_with("province/");
    actor.split_once('-').filter(|_| has_staff).map_or(actor, |(institution, _)| institution)
}

/// Returns whether an actor is a named staff member of a bank or a province.
#[must_use]
pub fn is_staff_member(actor: &str) -> bool {
    institution(actor) != actor
}

/// Returns the bank of a shared identity such as `bank/102`, or of a staff member.
pub(crate) fn bank_of(actor: &str) -> Option<BankId> {
    institution(actor).strip_prefix("bank/")?.parse().ok().map(BankId)
}
