//! Checks shared by the commands about pledges.

use std::borrow::Cow;

use super::messages;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, PledgeId};
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::holder::{institution, is_of_firm, is_officer};
use crate::topics::pledge::state::{Pledge, PledgeState};

/// The name of the request field that most rejections of pledge commands report.
pub(super) const FIELD: &str = "pledge_id";

/// Checks that the actor is the party with this role and id.
pub(super) fn require_party(actor: &str, role: &str, id: u32) -> Result<(), Rejection> {
    if institution(actor) == format!("{role}/{id}") {
        return Ok(());
    }
    let message = messages::wrong_party(actor, role, id);
    Err(Rejection::new(Reason::NotCounterparty, FIELD, message))
}

pub(super) fn require_pledgee(actor: &str, pledge: &Pledge) -> Result<(), Rejection> {
    require_party(actor, "bank", pledge.pledgee.0.into())
}

pub(super) fn require_no_stay(pledge: &Pledge) -> Result<(), Rejection> {
    #[cfg(feature = "planted")]
    if crate::planted::is(crate::planted::Bug::StayIgnored) {
        return Ok(());
    }
    if pledge.stays == 0 {
        return Ok(());
    }
    let message = messages::court_stay(pledge.id.0);
    Err(Rejection::new(Reason::CourtStay, FIELD, message))
}

impl Ledger {
    pub(super) fn require_pledgor(&self, actor: &str, pledge: &Pledge) -> Result<(), Rejection> {
        self.require_firm(actor, pledge.pledgor)
    }

    /// Rejects a caller that may not decline an offer of collateral for this pledge.
    pub(super) fn require_decliner(&self, actor: &str, pledge: &Pledge) -> Result<(), Rejection> {
        if is_officer(actor) && !self.replays(OldRule::OfficersCannotDeclineOffers) {
            return Ok(());
        }
        self.require_pledgor(actor, pledge).or_else(|_| require_pledgee(actor, pledge))
    }

    pub(super) fn require_firm(&self, actor: &str, account: AccountId) -> Result<(), Rejection> {
        if !self.replays(OldRule::NoRepresentatives) && is_of_firm(actor, account) {
            return Ok(());
        }
        require_party(actor, "firm", account.0)
    }

    /// Returns the pledge, or rejects with `UNKNOWN_PLEDGE`.
    pub(crate) fn known_pledge(&self, id: PledgeId) -> Result<Cow<'_, Pledge>, Rejection> {
        self.pledge(id).ok_or_else(|| {
            Rejection::new(Reason::UnknownPledge, FIELD, messages::unknown_pledge(id.0))
        })
    }

    /// Returns a pledge that is in one of `states`. Unlike `pledge_in`, it also succeeds if the
    /// pledge has changed since `version`.
    pub(super) fn pledge_at_or_after_version(
        &self,
        id: PledgeId,
        version: u32,
        states: &[PledgeState],
    ) -> Result<Cow<'_, Pledge>, Rejection> {
        let now = self.known_pledge(id)?.version;
        self.pledge_in(id, if version < now { now } else { version }, states)
    }

    /// Returns a pledge, after checking that it has exactly this `version` and is in one of
    /// `states`.
    pub(super) fn pledge_in(
        &self,
        id: PledgeId,
        version: u32,
        states: &[PledgeState],
    ) -> Result<Cow<'_, Pledge>, Rejection> {
        let pledge = self.known_pledge(id)?;
        if pledge.version != version {
            let message = messages::stale_version(id.0, pledge.version, version);
            return Err(Rejection::new(Reason::StaleVersion, "version", message));
        }
        require_state(&pledge, states)?;
        if pledge.state.is_open() {
            let (claim, of) = (|| messages::claim(id.0), (pledge.pledgor, pledge.instrument));
            self.require_reserved(claim, of, Position::Pledged, pledge.quantity)?;
        }
        Ok(pledge)
    }
}

pub(super) fn require_state(pledge: &Pledge, states: &[PledgeState]) -> Result<(), Rejection> {
    if states.contains(&pledge.state) {
        return Ok(());
    }
    let expired = pledge.state == PledgeState::Expired;
    let reason = if expired { Reason::ProposalExpired } else { Reason::PledgeNotActive };
    let mut names = states.iter().map(|state| state.name());
    let first = messages::state(names.next().unwrap_or_default());
    let needed = names.fold(first, messages::states);
    let message = messages::wrong_state(pledge.id.0, pledge.state.name(), needed);
    Err(Rejection::new(reason, FIELD, message))
}
