//! Lists the outcomes of closed proposals, and finds the start of the journal's recent events.

use registry_ledger::history::{self, Edge, Moment};
use registry_ledger::{
    Date, Decision, Ledger, ProposalId, ProposalOutcome, Reason, participant_of,
};
use registry_proto::registry as proto;
use registry_proto::registry::{ListOutcomesReply, ListOutcomesRequest, ProposalDecision};
use tonic::Status;

use crate::decode::fields;
use crate::security::{Caller, Role};
use crate::services::compliance::carry_over::present;
use crate::services::query::{HistoryError, LiveHistory};
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;

pub(super) async fn list(
    gateway: &Gateway,
    caller: &Caller,
    request: ListOutcomesRequest,
) -> Result<ListOutcomesReply, Status> {
    let (actor, role) = (caller.principal.actor(), caller.principal.role);
    let may_see = |maker: &str| match participant_of(&actor) {
        Some(own) => participant_of(maker) == Some(own),
        None if matches!(role, Role::Registry | Role::Auditor) => true,
        None => maker.split_once('/').is_some_and(|(of, _)| of == role.as_str()),
    };
    let maker = if request.maker.is_empty() { &actor } else { &request.maker };
    if !may_see(maker) {
        return Err(caller.denied("see another party's data").into());
    }
    let since = fields::any_date(&request.events_since_date, "events_since_date");
    let since = since.map_err(|rejection| status::rejected(&rejection))?;
    let look = |ledger: &Ledger| {
        let outcomes: Vec<_> = match ProposalId(request.proposal_id) {
            ProposalId(0) => ledger.outcomes_of(maker).map(outcome).collect(),
            id => {
                let found = ledger.proposal_outcome(id).filter(|it| may_see(&it.maker));
                found.map(|it| outcome((id, it))).into_iter().collect()
            }
        };
        Ok(outcomes)
    };
    let (stamp, outcomes) = gateway.read(request.consistency, look).await?;
    let basis = if stamp.stale { Basis::OwnState } else { Basis::Quorum };
    let events_after = match since {
        Some(date) => last_event_before(gateway, basis, date).await?,
        None => 0,
    };
    Ok(ListOutcomesReply { stamp: Some(stamp), outcomes, events_after })
}

async fn last_event_before(gateway: &Gateway, basis: Basis, date: Date) -> Result<u64, Status> {
    let (_, end) = present(gateway, basis).await?;
    let search = move |source: &LiveHistory| match history::through(
        source,
        end,
        Moment::Date(date),
        Edge::Opening,
        "",
    ) {
        Err(HistoryError::Refused(why)) if why.reason == Reason::PositionAhead => Ok(end.event),
        Err(HistoryError::Refused(why)) if why.reason == Reason::PositionBeforeRecords => Ok(0),
        found => found,
    };
    LiveHistory::of(gateway, basis).look_up(search).await
}

fn outcome((id, outcome): (ProposalId, &ProposalOutcome)) -> proto::ProposalOutcome {
    let decision = match outcome.decision {
        Decision::Approved => ProposalDecision::Approved,
        Decision::Declined => ProposalDecision::Declined,
        Decision::Withdrawn => ProposalDecision::Withdrawn,
        Decision::Expired => ProposalDecision::Expired,
    };
    proto::ProposalOutcome {
        proposal_id: id.0,
        maker: outcome.maker.clone(),
        proposed_at_ms: outcome.proposed_at.0,
        content: outcome.content.clone().into(),
        decision: decision.into(),
        decided_by: outcome.decider.clone(),
        reason: outcome.reason.clone(),
        decided_at_ms: outcome.decided_at.0,
    }
}
