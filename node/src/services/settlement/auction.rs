//! The auction service: announces and lists auction notices.

use registry_ledger::amount::format_price;
use registry_ledger::{AuctionNotice, AuctionSide, Ledger, Quantity, history};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::auction_service_server::AuctionService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::query::LiveHistory;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::writes::writes;

pub(in crate::services) struct Auctions(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl AuctionService for Auctions {
    plain_writes!(auction_service, writes);

    async fn list_auctions(
        &self,
        request: Request<proto::ListAuctionsRequest>,
    ) -> Result<Response<proto::ListAuctionsReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let list = |basis| auctions_of(&self.0, basis, &asked.date);
        self.0.answer(asked.consistency, list).await.map(Response::new)
    }
}

async fn auctions_of(
    gateway: &Gateway,
    basis: Basis,
    date: &str,
) -> Result<proto::ListAuctionsReply, Status> {
    let validate = |ledger: &Ledger| {
        let date = fields::date(date, "date")?;
        Ok(ledger.auctions_of(date).next().map(|_| date))
    };
    let (stamp, date) = gateway.look(basis, validate).await?;
    let Some(date) = date else {
        return Ok(proto::ListAuctionsReply { stamp: Some(stamp), auctions: Vec::new() });
    };
    let read = move |source: &LiveHistory| {
        history::index_day(source, date);
        let (stamp, notices) = source.stamped(|ledger| {
            let with_trades = |(number, notice): (u32, &AuctionNotice)| {
                (number, notice.clone(), ledger.own_trades(date, notice.applicant))
            };
            ledger.auctions_of(date).map(with_trades).collect::<Vec<_>>()
        });
        let mut auctions = Vec::new();
        for (number, notice, trades) in notices {
            auctions.push(auction(number, &notice, notice.traded(&trades.read(source)?)));
        }
        Ok(proto::ListAuctionsReply { stamp: Some(stamp), auctions })
    };
    LiveHistory::of(gateway, basis).read(read).await
}

pub(in crate::services) fn auction(
    number: u32,
    of: &AuctionNotice,
    traded: Quantity,
) -> proto::Auction {
    proto::Auction { auction_number: number, notice: Some(notice(of)), traded_tco2e: traded.0 }
}

pub(in crate::services) fn notice(notice: &AuctionNotice) -> proto::AuctionNotice {
    let side = match notice.side {
        AuctionSide::Sell => proto::AuctionSide::Sell,
        AuctionSide::Buy => proto::AuctionSide::Buy,
    };
    proto::AuctionNotice {
        reference: notice.reference.clone(),
        date: notice.date.on_wire(),
        instrument: notice.instrument.on_wire(),
        side: side.into(),
        account_id: notice.applicant.on_wire(),
        quantity_tco2e: notice.quantity.0,
        lowest_price_yuan: notice.lowest.on_wire(),
        highest_price_yuan: notice.highest.map(format_price).unwrap_or_default(),
        hours: notice.hours.to_string(),
    }
}
