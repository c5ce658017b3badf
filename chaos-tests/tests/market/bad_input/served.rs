//! The limit of a pre-allocation, and help that nobody has given yet.

use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AllocationKind, AllocationOrder, ApproveSurrenderRequest, AskHelpRequest, Issuance,
};
use registry_client::{FirmClient, ProvinceClient};
use tonic::Code::FailedPrecondition;

use super::Bench;
use super::compliance::HUBEI;

/// Firm 1 has its certificate, is Hubei's and emitted 900 t in 2025;
/// `own` is the province's account.
pub(super) async fn tables(
    bench: &mut Bench,
    province: &ProvinceClient,
    own: u64,
) -> anyhow::Result<()> {
    let (instrument, document) = (|| "CEA-2027".to_owned(), || "plan".to_owned());
    let units = Issuance {
        account_id: own,
        instrument: instrument(),
        quantity_tco2e: 1_000,
        document: document(),
    };
    bench.officers.issue("", units).await?;
    bench.refusals.accept_changes().await?;
    let order = AllocationOrder {
        province: HUBEI,
        account_id: 1,
        instrument: instrument(),
        kind: AllocationKind::PreAllocation.into(),
        quantity_tco2e: 451,
        document: document(),
    };
    let expected = (FailedPrecondition, "PRE_ALLOCATION_LIMIT", "quantity_tco2e");
    bench.controlled_row("more than half in advance", Command::Allocation(order), expected).await;

    let firm = FirmClient::new(bench.cluster.connect_as("firm-1")?);
    let ask = || AskHelpRequest {
        account_id: 1,
        helper_account_id: 2,
        year: 2025,
        instrument: "CEA-2025".to_owned(),
        quantity_tco2e: 1,
        ..Default::default()
    };
    let mut surrender_id = 0;
    for _ in 0..16 {
        surrender_id = firm.ask_help(ask()).await?.surrender.unwrap_or_default().surrender_id;
    }
    bench.refusals.accept_changes().await?;
    let expected = (FailedPrecondition, "TOO_MANY_REQUESTS", "account_id");
    bench.refusals.row("the 17th request for help", firm.ask_help(ask()).await, expected).await;
    let early = ApproveSurrenderRequest { province: HUBEI, surrender_id, ..Default::default() };
    let outcome = province.approve_surrender(early).await;
    let expected = (FailedPrecondition, "HELP_NOT_GIVEN", "surrender_id");
    bench.refusals.row("approval before the helper gave", outcome, expected).await;
    Ok(())
}
