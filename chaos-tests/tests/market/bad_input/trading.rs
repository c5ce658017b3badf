//! An auction without a side, and an offset that arrives again with other content.

use registry_chaos_tests::ccer::item;
use registry_chaos_tests::market::INSTRUMENT;
use registry_chaos_tests::year::YearEnd;
use registry_client::BridgeClient;
use registry_client::proto::{
    AnnounceAuctionRequest, AuctionNotice, AuctionSide, ReceiveOffsetRequest,
};
use registry_pki as pki;
use registry_pki::Role;
use tonic::Code::{AlreadyExists, InvalidArgument};

use super::{Bench, DATE};

/// It switches the bridge on, after which no CCER is issued.
pub(super) async fn tables(bench: &mut Bench) -> anyhow::Result<()> {
    auction_without_side(bench).await;
    offsets(bench).await
}

async fn auction_without_side(bench: &mut Bench) {
    let notice = AuctionNotice {
        reference: "notice 1".to_owned(),
        date: DATE.to_owned(),
        instrument: INSTRUMENT.to_owned(),
        side: AuctionSide::Unspecified.into(),
        account_id: 1,
        quantity_tco2e: 100,
        lowest_price_yuan: "40.00".to_owned(),
        ..Default::default()
    };
    let request = AnnounceAuctionRequest { notice: Some(notice), ..Default::default() };
    let outcome = bench.exchange.announce_auction(request).await;
    let expected = (InvalidArgument, "FIELD_MISSING", "notice.side");
    bench.refusals.row("an auction without a side", outcome, expected).await;
}

async fn offsets(bench: &mut Bench) -> anyhow::Result<()> {
    YearEnd::new(&bench.cluster, 2025, &[])?.switch_bridge_on().await?;
    pki::issue_user(&bench.cluster.plan().pki_dir(), Role::Bridge, "a")?;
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
