//! The pre-trade service: what accounts may sell and spend, and reservations for orders.

mod cursor;
mod encode;
mod events;
mod watch;

use futures::stream::BoxStream;
use registry_proto::registry::pre_trade_service_server::PreTradeService;
use registry_proto::registry::{
    GetPreTradeReply, GetPreTradeRequest, WatchPreTradeReply, WatchPreTradeRequest,
};
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::holder::account::unknown_account;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::writes::writes;

pub(super) struct PreTrade(pub(super) Gateway);

#[tonic::async_trait]
impl PreTradeService for PreTrade {
    type WatchPreTradeStream = BoxStream<'static, Result<WatchPreTradeReply, Status>>;

    writes! {
        reserve: Reserve(ReserveRequest) -> ReservationReply;
        release_reservations: ReleaseReservations(ReleaseReservationsRequest) -> ReservationReply;
    }

    async fn watch_pre_trade(
        &self,
        request: Request<WatchPreTradeRequest>,
    ) -> Result<Response<Self::WatchPreTradeStream>, Status> {
        let _caller = Caller::of(request.extensions())?;
        watch::start(self.0.clone(), &request.get_ref().cursor).await.map(Response::new)
    }

    async fn get_pre_trade(
        &self,
        request: Request<GetPreTradeRequest>,
    ) -> Result<Response<GetPreTradeReply>, Status> {
        let GetPreTradeRequest { account_id, consistency } = *request.get_ref();
        let _caller = Caller::of_account(request.extensions(), account_id)?;
        let read = self.0.read(consistency, |ledger| {
            let id = fields::account(account_id, "account_id")?;
            let account = ledger.pre_trade_account(id).ok_or_else(|| unknown_account(id))?;
            Ok((ledger.pre_trade_market(), account))
        });
        let (stamp, (market, account)) = read.await?;
        Ok(Response::new(GetPreTradeReply {
            stamp: Some(stamp),
            market: Some(encode::market(&market)),
            account: Some(encode::account(&account)),
        }))
    }
}
