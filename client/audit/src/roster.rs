//! Audits suspensions and approved applications.

use std::collections::BTreeSet;

use crate::controls::actors::is_officer;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::event::{Event, EventKind, topic_events};
use crate::state::stored_books::kept;

topic_events! {
    /// A participant's person was suspended.
    248 PersonSuspended (Roster, since 16, None, Alone) { identity: String, reason: String, }
    /// A person's suspension ended.
    249 PersonReinstated (Roster, since 16, None, Checker) { identity: String, document: String, }
    /// An application was accepted. The next `effects` events execute it, and one approval follows
    /// them all.
    250 ApplicationAccepted (Roster, since 16, None, ByTopic) {
        sha256: [u8; 32], participant: String, identity: String, effects: u64, document: String,
    }
}

/// An application can open an account, assign its province, set its limits and register one key.
const MAX_EFFECTS: u64 = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct Roster {
    suspended: BTreeSet<String>,
    /// The hashes of the accepted applications.
    accepted: BTreeSet<[u8; 32]>,
    /// The application whose effects are being read.
    application: Option<Application>,
}

kept!(Roster: suspended, accepted; without application);

#[derive(Clone, Debug)]
struct Application {
    participant: String,
    identity: String,
    effects_left: u64,
}

/// An event's place in an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// More effects follow.
    Inner,
    /// The approval must follow.
    Last,
}

/// Returns the firm, bank or province of an identity.
fn participant(identity: &str) -> Option<&str> {
    let (role, _) = identity.split_once('/')?;
    identity.split('-').next().filter(|_| ["firm", "bank", "province"].contains(&role))
}

impl Roster {
    /// Checks any event against the suspensions and against the application that is being executed.
    /// Returns the event's place in that application.
    pub(crate) fn admit(&mut self, event: &Event) -> CheckResult<Option<Part>> {
        // A person who suspends themselves also withdraws their proposals.
        let is_withdrawal = matches!(event.what, EventKind::ProposalWithdrawn { .. });
        let is_suspended = !is_withdrawal && self.suspended.contains(&event.actor);
        same(label!("whether {} is suspended", event.actor), false, is_suspended)?;
        let application = match (self.application.take(), &event.what) {
            (Some(application), what) => application.after(what)?,
            (None, EventKind::ApplicationAccepted { participant, identity, effects, .. }) => {
                between("number of an application's effects", (0, MAX_EFFECTS), *effects)?;
                let (participant, identity) = (participant.clone(), identity.clone());
                Application { participant, identity, effects_left: *effects }
            }
            (None, _) => return Ok(None),
        };
        self.application = Some(application).filter(|it| it.effects_left > 0);
        Ok(Some(if self.application.is_some() { Part::Inner } else { Part::Last }))
    }

    pub(crate) fn take(&mut self, event: &Event) -> CheckResult {
        let (identity, was_suspended, expected) = match &event.what {
            EventKind::PersonSuspended { identity, .. } => {
                check_suspender(&event.actor, identity)?;
                (identity, !self.suspended.insert(identity.clone()), false)
            }
            EventKind::PersonReinstated { identity, .. } => {
                (identity, self.suspended.remove(identity), true)
            }
            EventKind::ApplicationAccepted { sha256, identity, participant: applicant, .. } => {
                same("whether the application is new", true, self.accepted.insert(*sha256))?;
                let of_identity = participant(identity).unwrap_or(applicant);
                same("participant of the application's person", applicant.as_str(), of_identity)?;
                (identity, self.suspended.contains(identity), false)
            }
            _ => return Ok(()),
        };
        same(label!("whether {} is suspended", identity), expected, was_suspended)
    }
}

impl Application {
    /// Checks that an event is an effect for this applicant, and counts it.
    fn after(self, what: &EventKind) -> CheckResult<Self> {
        let (expected, found) = match what {
            EventKind::AccountOpened { account, .. }
            | EventKind::ProvinceAssigned { account, .. }
            | EventKind::LimitsSet { account, .. } => {
                (&self.participant, format!("firm/{account}"))
            }
            EventKind::SigningKeyRegistered { holder, .. } => (&self.identity, holder.clone()),
            other => (&self.participant, other.name().to_owned()),
        };
        same("subject of an application's effect", expected, &found)?;
        Ok(Self { effects_left: self.effects_left - 1, ..self })
    }
}

fn check_suspender(actor: &str, identity: &str) -> CheckResult {
    let is_named = identity.starts_with("firm/") || identity.contains('-');
    let is_colleague = participant(actor) == participant(identity) && is_named;
    match participant(identity).is_some() && (is_officer(actor) || is_colleague) {
        true => Ok(()),
        false => Err(Violation::new(
            "identity that suspends a person",
            "a colleague or an officer",
            actor,
        )),
    }
}
