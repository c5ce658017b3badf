//! The account service: opens and reads accounts, and moves allowances between the registered and
//! trading positions.

use registry_ledger::{AccountId, Reason, Rejection};
use registry_proto::plain_writes;
use registry_proto::registry::account_service_server::AccountService;
use registry_proto::registry::{
    FindAccountsReply, FindAccountsRequest, GetAccountReply, GetAccountRequest, ListAccountsReply,
    ListAccountsRequest,
};
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::holder::{self, find_accounts};
use crate::services::messages;
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::writes::writes;

pub(in crate::services) struct Accounts(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl AccountService for Accounts {
    plain_writes!(account_service, writes);

    async fn get_account(
        &self,
        request: Request<GetAccountRequest>,
    ) -> Result<Response<GetAccountReply>, Status> {
        let _caller = Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        let message = request.into_inner();
        let (stamp, account) = self
            .0
            .read(message.consistency, |ledger| {
                let id = fields::account(message.account_id, "account_id")?;
                let account = ledger.account(id).ok_or_else(|| unknown_account(id))?;
                Ok(holder::account(ledger, &account))
            })
            .await?;
        Ok(Response::new(GetAccountReply { stamp: Some(stamp), account: Some(account) }))
    }

    async fn list_accounts(
        &self,
        request: Request<ListAccountsRequest>,
    ) -> Result<Response<ListAccountsReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        // A cursor above the largest possible account number gives an empty page.
        let after = u32::try_from(message.after_account_id).unwrap_or(u32::MAX);
        let (stamp, (accounts, more)) = self
            .0
            .read(message.consistency, |ledger| {
                let mut views = ledger.accounts_after(after, limit + 1);
                let more = views.len() > limit;
                views.truncate(limit);
                Ok((
                    views.iter().map(|view| holder::account(ledger, view)).collect::<Vec<_>>(),
                    more,
                ))
            })
            .await?;
        let last = accounts.last().map_or(0, |account| account.account_id);
        Ok(Response::new(ListAccountsReply {
            stamp: Some(stamp),
            accounts,
            next_after_account_id: if more { last } else { 0 },
        }))
    }

    async fn find_accounts(
        &self,
        request: Request<FindAccountsRequest>,
    ) -> Result<Response<FindAccountsReply>, Status> {
        let caller = Caller::of_party(request.extensions())?;
        find_accounts::find(&self.0, &caller, request.get_ref()).await.map(Response::new)
    }
}

/// Returns the rejection for an account that does not exist.
pub(in crate::services) fn unknown_account(id: AccountId) -> Rejection {
    let message = messages::unknown_account(id.0);
    Rejection::new(Reason::UnknownAccount, "account_id", message)
}
