//! Checks on the identity and role of an event's actor.

use registry_wording::text;

use crate::cluster::{ACCOUNT_LIFECYCLE, NAMED_STAFF};
use crate::finding::{CheckResult, Violation};
use crate::journal::event::Event;

pub(crate) fn is_officer(actor: &str) -> bool {
    actor.starts_with("registry/")
}

/// Returns the firm that an actor belongs to: `firm/17` for both `firm/17` and its representative
/// `firm/17-a`.
pub(crate) fn firm_of(actor: &str) -> Option<&str> {
    let firm = match actor.split_once('-') {
        Some((firm, person)) if !person.is_empty() => firm,
        _ => actor,
    };
    firm.starts_with("firm/").then_some(firm)
}

/// Returns the bank or province of a staff member: `bank/102` for `bank/102-li`. Returns every
/// other actor unchanged.
pub(crate) fn institution(actor: &str) -> &str {
    match (actor.split('/').next(), actor.split_once('-')) {
        (Some("bank" | "province"), Some((employer, person))) if !person.is_empty() => employer,
        _ => actor,
    }
}

pub(crate) fn bank_of(actor: &str) -> Option<u64> {
    institution(actor).strip_prefix("bank/").and_then(|code| code.parse().ok())
}

pub(crate) fn is_of_firm(actor: &str, account: u64) -> bool {
    firm_of(actor) == Some(&format!("firm/{account}"))
}

/// Returns the party in whose name the actor acts. From `ACCOUNT_LIFECYCLE` on, a representative acts
/// in the name of its firm.
/// From `NAMED_STAFF` on, a staff member acts in the name of its bank or province.
pub(crate) fn principal(event: &Event, rules_version: u32) -> &str {
    if rules_version >= NAMED_STAFF && firm_of(&event.actor).is_none() {
        return institution(&event.actor);
    }
    firm_of(&event.actor).filter(|_| rules_version >= ACCOUNT_LIFECYCLE).unwrap_or(&event.actor)
}

pub(crate) fn by_officer_or(principal: &str, firms: &[u64]) -> CheckResult {
    let firms: Vec<String> = firms.iter().map(|firm| format!("firm/{firm}")).collect();
    if is_officer(principal) || firms.iter().any(|firm| firm == principal) {
        return Ok(());
    }
    Err(Violation::new("actor", text!("{} or an officer", firms.join(" or ")), principal))
}

/// Checks that the actor is the firm or one of its representatives, not an officer acting on its
/// behalf.
pub(crate) fn by_firm(event: &Event, account: u64) -> CheckResult {
    match is_of_firm(&event.actor, account) {
        true => Ok(()),
        false => Err(Violation::new("actor", format!("firm/{account}"), &event.actor)),
    }
}

/// Checks that the actor has the given role. The name after the role does not matter.
pub(crate) fn by_role(event: &Event, role: &str) -> CheckResult {
    match event.actor.split_once('/') {
        Some((of, _)) if of == role => Ok(()),
        _ => Err(Violation::new("actor", text!("the {role}"), &event.actor)),
    }
}
