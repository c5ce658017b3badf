//! The roster service: suspends and lists a participant's persons.

use registry_ledger::{Ledger, RosterEntry, participant_of};
use registry_proto::plain_writes;
use registry_proto::registry::roster_service_server::RosterService;
use registry_proto::registry::{ListPersonsReply, ListPersonsRequest, ListedPerson};
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::{Caller, Role, Scope};
use crate::services::encode;
use crate::services::encode::events::events;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::status;
use crate::services::rpc::writes::writes;
use crate::services::view::event::readers;

pub(super) struct Roster(pub(super) Gateway);

#[tonic::async_trait]
impl RosterService for Roster {
    plain_writes!(roster_service, writes);

    async fn list_persons(
        &self,
        request: Request<ListPersonsRequest>,
    ) -> Result<Response<ListPersonsReply>, Status> {
        let caller = Caller::of_party(request.extensions())?;
        let ListPersonsRequest { participant, application_sha256, consistency } =
            request.into_inner();
        let actor = caller.principal.actor();
        let own = participant_of(&actor).unwrap_or_default();
        let participant = if participant.is_empty() { own } else { &participant };
        let is_search = !application_sha256.is_empty();
        // An operator needs only the one person whose certificate the CA is about to issue.
        let is_allowed = match (caller.scope, caller.principal.role) {
            (Scope::Own, _) => participant == own && !is_search,
            (_, role) => is_search || role != Role::Operator,
        };
        if !is_allowed {
            return Err(caller.denied("see another party's data").into());
        }
        let hash = is_search.then(|| fields::sha256(&application_sha256, "application_sha256"));
        let hash = hash.transpose().map_err(|rejection| status::rejected(&rejection))?;
        let look = |ledger: &Ledger| match hash {
            Some(hash) => Ok(ledger.person_of_application(&hash).map(person).into_iter().collect()),
            None if participant.is_empty() => fields::missing("participant"),
            None => Ok(ledger.roster(participant).map(person).collect::<Vec<_>>()),
        };
        let (stamp, mut persons) = self.0.read(consistency, look).await?;
        persons.sort_by(|one, other| one.identity.cmp(&other.identity));
        Ok(Response::new(ListPersonsReply { stamp: Some(stamp), persons }))
    }
}

fn person(entry: &RosterEntry) -> ListedPerson {
    let hashes =
        entry.approved.map(|it| [it.application_sha256, it.tls_key_sha256].map(encode::digest));
    let [application_sha256, tls_key_sha256] = hashes.unwrap_or_default();
    let suspension = entry.suspension.as_ref();
    ListedPerson {
        identity: entry.identity.clone(),
        listed_at_ms: entry.listed_at.0,
        application_sha256,
        tls_key_sha256,
        approved_at_ms: entry.approved.map_or(0, |it| it.at.0),
        suspended_by: suspension.map(|it| it.by.clone()).unwrap_or_default(),
        suspended_at_ms: suspension.map_or(0, |it| it.at.0),
        suspension_reason: suspension.map(|it| it.reason.clone()).unwrap_or_default(),
    }
}

events! {
    RosterEvent;

    PersonSuspended { identity: identity, reason: reason };
    PersonReinstated { identity: identity, document: document };
    ApplicationAccepted {
        application_sha256: sha256, participant: participant, identity: identity,
        effect_count: effects, document: document
    };
}

readers! {
    RosterEvent for reader;

    true =>
        PersonSuspended { identity reason } PersonReinstated { identity document }
        ApplicationAccepted { sha256 participant identity effects document };
}
