//! The auction service: announces and lists auction notices.

use registry_ledger::amount::format_price;
use registry_ledger::{AuctionNotice, AuctionSide, Quantity};
use registry_proto::registry as proto;
use registry_proto::registry::auction_service_server::AuctionService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::writes::writes;

pub(in crate::services) struct Auctions(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl AuctionService for Auctions {
    writes! {
        announce_auction: AnnounceAuction(AnnounceAuctionRequest) -> AnnounceAuctionReply;
    }

    async fn list_auctions(
        &self,
        request: Request<proto::ListAuctionsRequest>,
    ) -> Result<Response<proto::ListAuctionsReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        self.0.fetch_day(&asked.date).await?;
        let read = self.0.read(asked.consistency, |ledger| {
            let notices = ledger.auctions_of(fields::date(&asked.date, "date")?);
            Ok(notices
                .map(|(number, it)| auction(number, it, ledger.auctioned(it, None)))
                .collect())
        });
        let (stamp, auctions) = read.await?;
        Ok(Response::new(proto::ListAuctionsReply { stamp: Some(stamp), auctions }))
    }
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
