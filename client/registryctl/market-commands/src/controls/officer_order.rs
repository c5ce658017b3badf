//! Some commands of a registry officer become an order that a second officer
//! must approve.

use anyhow::Result;
use registry_client::proto::OfficerOrder;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order;
use registry_client::{ClientError, hex, needs_second_officer, without_request_id};
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use sha2::{Digest as _, Sha256};

use super::control;

/// Proposes `order` if its request was rejected because it needs a second officer, and returns the
/// proposal's page.
pub(crate) async fn propose_if_needed<T>(
    global: &Global,
    result: &Result<T, ClientError>,
    order: Order,
) -> Result<Option<Page>> {
    if !result.as_ref().is_err_and(needs_second_officer) {
        return Ok(None);
    }
    let order = Command::OfficerOrder(OfficerOrder { order: Some(without_request_id(order)) });
    propose_after_rejection(global, order).await.map(Some)
}

/// Proposes an order in place of a request that was rejected because it needs a checker.
pub(crate) async fn propose_after_rejection(global: &Global, order: Command) -> Result<Page> {
    // The ledger has stored the rejection under the caller's request id, so the proposal needs
    // another id. Derive that id from the caller's id, so that repeating the command finds the same
    // proposal.
    let derived = |id: &String| hex(&Sha256::digest(format!("{id}:order")));
    let request_id = global.request_id.as_ref().map(derived).unwrap_or_default();
    Box::pin(control::propose_as(global, order, request_id)).await
}
