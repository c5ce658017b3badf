//! The pre-trade service: what accounts may sell and spend, and reservations for orders.

mod cursor;
pub(super) mod encode;
mod events;
mod watch;

use futures::stream::BoxStream;
use registry_proto::plain_writes;
use registry_proto::registry::pre_trade_service_server::PreTradeService;
use registry_proto::registry::{
    GetPreTradeReply, GetPreTradeRequest, ListOrdersReply, ListOrdersRequest, Reservation,
    WatchPreTradeReply, WatchPreTradeRequest,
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

    plain_writes!(pre_trade_service, writes);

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

    async fn list_orders(
        &self,
        request: Request<ListOrdersRequest>,
    ) -> Result<Response<ListOrdersReply>, Status> {
        let ListOrdersRequest { account_id, consistency } = *request.get_ref();
        let _caller = Caller::of_account(request.extensions(), account_id)?;
        let read = self.0.read(consistency, |ledger| {
            let id = fields::account(account_id, "account_id")?;
            ledger.account(id).ok_or_else(|| unknown_account(id))?;
            Ok(Vec::from_iter(ledger.orders_of(id).cloned()))
        });
        let (stamp, mut orders) = read.await?;
        orders.sort_unstable_by(|one, other| one.order.cmp(&other.order));
        let orders = orders
            .into_iter()
            .map(|it| Reservation { order_id: it.order, ..encode::reservation(it.asset) });
        Ok(Response::new(ListOrdersReply { stamp: Some(stamp), orders: orders.collect() }))
    }
}
