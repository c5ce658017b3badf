//! Auctions, a previous close, and what is not issued here or was received otherwise.

use registry_chaos_tests::ccer::item;
use registry_chaos_tests::market::{INSTRUMENT, REFERENCE_PRICE_YUAN};
use registry_chaos_tests::year::YearEnd;
use registry_client::BridgeClient;
use registry_client::pki::{self, LaterRole};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AnnounceAuctionRequest, AuctionNotice, AuctionSide, PreviousClose, ReceiveOffsetRequest,
    RegisterInstrumentRequest, Trade, TradeKind,
};
use tonic::Code::{AlreadyExists, FailedPrecondition, InvalidArgument, NotFound};

use super::{Bench, DATE, Refused, immediate, trade};

fn notice() -> AuctionNotice {
    AuctionNotice {
        reference: "notice 1".to_owned(),
        date: DATE.to_owned(),
        instrument: INSTRUMENT.to_owned(),
        side: AuctionSide::Sell.into(),
        account_id: 1,
        quantity_tco2e: 100,
        lowest_price_yuan: "40.00".to_owned(),
        ..Default::default()
    }
}

fn announcement(notice: AuctionNotice) -> AnnounceAuctionRequest {
    AnnounceAuctionRequest { notice: Some(notice), ..Default::default() }
}

/// It switches the bridge on, after which no CCER is issued.
pub(super) async fn tables(bench: &mut Bench) -> anyhow::Result<()> {
    auctions(bench).await?;
    let close = PreviousClose {
        date: DATE.to_owned(),
        instrument: INSTRUMENT.to_owned(),
        price_yuan: "50.00".to_owned(),
        document: "notice 2".to_owned(),
    };
    let traded = (FailedPrecondition, "NO_GAP", "instrument");
    bench.controlled_row("a close after a trade", Command::PreviousClose(close), traded).await;
    let old = RegisterInstrumentRequest {
        instrument: "CEA-2019".to_owned(),
        reference_price_yuan: REFERENCE_PRICE_YUAN.to_owned(),
        ..Default::default()
    };
    let outcome = bench.registry.register_instrument(old).await;
    let one = (FailedPrecondition, "NOT_ISSUED_HERE", "instrument");
    bench.refusals.row("2019 by itself", outcome, one).await;
    offsets(bench).await
}

async fn auctions(bench: &mut Bench) -> anyhow::Result<()> {
    let auctioned = Trade { kind: TradeKind::Auction.into(), ..trade(900) };
    let outcome = bench.exchange.settle_trade(immediate("", auctioned)).await;
    let unknown = (NotFound, "UNKNOWN_AUCTION", "trade.kind");
    bench.refusals.row("an auction without a notice", outcome, unknown).await;

    bench.exchange.announce_auction(announcement(notice())).await?;
    bench.refusals.accept_changes().await?;
    let rows: [(&str, AuctionNotice, Refused); 3] = [
        (
            "at the same time",
            AuctionNotice { reference: "notice 3".to_owned(), ..notice() },
            (AlreadyExists, "AUCTION_CONFLICT", "notice.hours"),
        ),
        (
            "that ends before it begins",
            AuctionNotice { hours: "11:00-10:00".to_owned(), ..notice() },
            (InvalidArgument, "MALFORMED", "notice.hours"),
        ),
        (
            "without a side",
            AuctionNotice { side: AuctionSide::Unspecified.into(), ..notice() },
            (InvalidArgument, "FIELD_MISSING", "notice.side"),
        ),
    ];
    for (what, notice, expected) in rows {
        let outcome = bench.exchange.announce_auction(announcement(notice)).await;
        bench.refusals.row(&format!("an auction {what}"), outcome, expected).await;
    }
    Ok(())
}

async fn offsets(bench: &mut Bench) -> anyhow::Result<()> {
    YearEnd::new(&bench.cluster, 2025, &[])?.switch_bridge_on().await?;
    pki::issue_later(&bench.cluster.plan().pki_dir(), LaterRole::Bridge, "a")?;
    let bridge = BridgeClient::new(bench.cluster.connect_as("bridge-a")?);
    let brought = |tonnes| ReceiveOffsetRequest {
        item: Some(item("F-1", 1, "2025-03-06", tonnes)),
        ..Default::default()
    };
    bridge.receive_offset(brought(100)).await?;
    bench.refusals.accept_changes().await?;
    let outcome = bridge.receive_offset(brought(101)).await;
    let other = (AlreadyExists, "OFFSET_CONFLICT", "item.reference");
    bench.refusals.row("the same item with other tonnes", outcome, other).await;
    Ok(())
}
