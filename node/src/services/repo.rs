//! The repo service: propose, accept, decline, return and list.

use registry_ledger::amount::format_price;
use registry_ledger::{Ledger, LedgerTime, Rejection, Repo, RepoShortage, RepoState, RepoTerms};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::repo_service_server::RepoService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::events::events;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::writes::writes;
use crate::services::view::event::readers;

type Reply<T> = Result<Response<T>, Status>;

pub(super) struct Repos(pub(super) Gateway);

#[tonic::async_trait]
impl RepoService for Repos {
    plain_writes!(repo_service, writes);

    async fn list_repos(
        &self,
        request: Request<proto::ListReposRequest>,
    ) -> Reply<proto::ListReposReply> {
        let _caller = Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        let message = request.into_inner();
        let look = |ledger: &Ledger, limit| {
            let account = fields::any_account(message.account_id, "account_id")?;
            Ok(ledger.repo_page(account, state_in(message.state)?, message.after_repo_id, limit))
        };
        let page =
            self.0.entry_page(message.consistency, message.page_size, |it| it.id.0, look).await?;
        Ok(Response::new(proto::ListReposReply {
            stamp: page.stamp,
            repos: page.entries.iter().map(repo).collect(),
            next_after_repo_id: page.next_after,
        }))
    }
}

fn state_in(state: i32) -> Result<Option<RepoState>, Rejection> {
    Ok(match proto::RepoState::try_from(state) {
        Ok(proto::RepoState::Unspecified) => None,
        Ok(proto::RepoState::Proposed) => Some(RepoState::Proposed),
        Ok(proto::RepoState::Open) => Some(RepoState::Open),
        Ok(proto::RepoState::Returned) => Some(RepoState::Returned),
        Ok(proto::RepoState::Failed) => Some(RepoState::Failed),
        Ok(proto::RepoState::Declined) => Some(RepoState::Declined),
        Ok(proto::RepoState::Expired) => Some(RepoState::Expired),
        Err(_) => return fields::unknown_value("state", state),
    })
}

fn state_out(state: RepoState) -> proto::RepoState {
    match state {
        RepoState::Proposed => proto::RepoState::Proposed,
        RepoState::Open => proto::RepoState::Open,
        RepoState::Returned => proto::RepoState::Returned,
        RepoState::Failed => proto::RepoState::Failed,
        RepoState::Declined => proto::RepoState::Declined,
        RepoState::Expired => proto::RepoState::Expired,
    }
}

/// Returns the reason code for a repo's shortage of allowances or money.
pub(super) fn shortage(reason: RepoShortage) -> String {
    reason.reason().code().to_owned()
}

pub(super) fn terms(terms: &RepoTerms) -> proto::RepoTerms {
    proto::RepoTerms {
        seller_account: terms.seller.0.into(),
        buyer_account: terms.buyer.0.into(),
        seller_bank: terms.seller_bank.0.into(),
        buyer_bank: terms.buyer_bank.0.into(),
        instrument: terms.instrument.to_string(),
        quantity_tco2e: terms.quantity.0,
        opening_price_yuan: format_price(terms.opening_price),
        return_price_yuan: format_price(terms.return_price),
        return_date: terms.return_date.to_string(),
        grace_ms: terms.grace_ms,
    }
}

pub(super) fn repo(repo: &Repo) -> proto::Repo {
    let time = |time: Option<LedgerTime>| time.map_or(0, |time| time.0);
    proto::Repo {
        repo_id: repo.id.0,
        terms: Some(terms(&repo.terms)),
        state: state_out(repo.state).into(),
        proposed_at_ms: repo.proposed_at.0,
        expires_at_ms: repo.expires_at.0,
        opened_at_ms: time(repo.opened_at),
        return_due_at_ms: repo.terms.due_at().0,
        return_deadline_ms: repo.terms.deadline().0,
        shortage: repo.shortage.map(shortage).unwrap_or_default(),
        closed_at_ms: time(repo.closed_at),
    }
}

events! {
    RepoEvent;

    RepoProposed { repo_id: repo, terms: terms, expires_at_ms: expires_at };
    RepoOpened { repo_id: repo, seller_account: seller, buyer_account: buyer };
    RepoDeclined { repo_id: repo, seller_account: seller, buyer_account: buyer, reason: reason };
    RepoReturned { repo_id: repo, seller_account: seller, buyer_account: buyer };
    RepoReturnMissed { repo_id: repo, seller_account: seller, buyer_account: buyer, shortage: reason };
    RepoFailed { repo_id: repo, seller_account: seller, buyer_account: buyer, shortage: reason };
    RepoExpired { repo_id: repo, seller_account: seller, buyer_account: buyer };
}

readers! {
    RepoEvent for reader;

    reader.holds(&terms.seller) || reader.holds(&terms.buyer) =>
        RepoProposed { repo terms expires_at };
    reader.holds(seller) || reader.holds(buyer) =>
        RepoOpened { repo seller buyer } RepoDeclined { repo seller buyer reason }
        RepoReturned { repo seller buyer } RepoReturnMissed { repo seller buyer reason }
        RepoFailed { repo seller buyer reason } RepoExpired { repo seller buyer };
}
