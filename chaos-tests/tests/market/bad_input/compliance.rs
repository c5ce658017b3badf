//! The compliance year: the malformed requests that `registryctl` never builds.

use registry_chaos_tests::market::INSTRUMENT;
use registry_chaos_tests::opening_market::HUBEI;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AllocationKind, AllocationOrder, CarryOverOrder, GetProvinceRequest, ListCancellationsRequest,
    ListComplianceRequest, NonTradeTransfer, RecordEmissionsRequest, TransferCause,
};
use tonic::Code::InvalidArgument;

use super::Bench;

pub(super) async fn tables(bench: &mut Bench) {
    orders(bench).await;
    for (bytes, reason) in [(0, "FIELD_MISSING"), (16, "MALFORMED")] {
        let request = RecordEmissionsRequest {
            account_id: 1,
            year: 2021,
            verified_tco2e: 5,
            report_sha256: vec![7; bytes].into(),
            ..Default::default()
        };
        let outcome = bench.registry.record_emissions(request).await;
        let expected = (InvalidArgument, reason, "report_sha256");
        bench.refusals.row(&format!("a hash of {bytes} bytes"), outcome, expected).await;
    }
    reads(bench).await;
}

fn allocation(change: fn(&mut AllocationOrder)) -> Command {
    let mut order = AllocationOrder {
        province: HUBEI,
        account_id: 1,
        instrument: INSTRUMENT.to_owned(),
        kind: AllocationKind::TrueUp.into(),
        quantity_tco2e: 10,
        document: "letter 7".to_owned(),
    };
    change(&mut order);
    Command::Allocation(order)
}

fn carry_over(sold_from: &str, sold_to: &str) -> Command {
    Command::CarryOver(CarryOverOrder {
        account_id: 1,
        from_instrument: INSTRUMENT.to_owned(),
        to_instrument: "CEA-2025".to_owned(),
        quantity_tco2e: 10,
        sold_from_date: sold_from.to_owned(),
        sold_to_date: sold_to.to_owned(),
        document: "letter 7".to_owned(),
    })
}

fn transfer(change: fn(&mut NonTradeTransfer)) -> Command {
    let mut order = NonTradeTransfer {
        cause: TransferCause::Merger.into(),
        from_account_id: 1,
        to_account_id: 2,
        instrument: INSTRUMENT.to_owned(),
        quantity_tco2e: 10,
        document: "letter 7".to_owned(),
        document_sha256: vec![9; 32].into(),
        ..Default::default()
    };
    change(&mut order);
    Command::NonTradeTransfer(order)
}

async fn orders(bench: &mut Bench) {
    for (command, reason, field) in [
        (allocation(|it| it.instrument.clear()), "FIELD_MISSING", "instrument"),
        (allocation(|it| it.kind = 0), "FIELD_MISSING", "kind"),
        (allocation(|it| it.kind = AllocationKind::Recall.into()), "MALFORMED", "kind"),
        (allocation(|it| it.kind = 9), "MALFORMED", "kind"),
        (carry_over("", "2021-12-15"), "FIELD_MISSING", "sold_from_date"),
        (carry_over("2020-01-01", "15.12."), "BAD_DATE", "sold_to_date"),
        (transfer(|it| it.cause = 0), "FIELD_MISSING", "cause"),
        (transfer(|it| it.cause = 9), "MALFORMED", "cause"),
        (transfer(|it| it.instrument.clear()), "FIELD_MISSING", "instrument"),
        (transfer(|it| it.document_sha256.clear()), "FIELD_MISSING", "document_sha256"),
    ] {
        let what = format!("{command:?}");
        bench.controlled_row(&what, command, (InvalidArgument, reason, field)).await;
    }
}

async fn reads(bench: &mut Bench) {
    let reads = bench.registry.reads().clone();
    let outcome = reads.get_province(GetProvinceRequest::default()).await;
    let expected = (InvalidArgument, "FIELD_MISSING", "province");
    bench.refusals.row("no province", outcome, expected).await;
    let page_size = (InvalidArgument, "OUT_OF_RANGE", "page_size");
    let large = ListComplianceRequest { page_size: 1_001, ..Default::default() };
    bench.refusals.row("surrenders", reads.list_surrenders(large).await, page_size).await;
    bench.refusals.row("emissions", reads.list_emissions(large).await, page_size).await;
    bench.refusals.row("allocations", reads.list_allocations(large).await, page_size).await;
    let large = ListCancellationsRequest { page_size: 1_001, ..Default::default() };
    bench.refusals.row("cancellations", reads.list_cancellations(large).await, page_size).await;
}
