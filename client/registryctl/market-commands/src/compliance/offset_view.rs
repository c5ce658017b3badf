//! Offsets, and the instructions about them that are sent to the CCER registry.

use registry_client::proto::{Offset, OffsetInstruction, OffsetRefusal};
use registry_presentation::output::Record;
use registry_presentation::views::message::columns;
use serde_json::Value;

pub(crate) fn offset(offset: &Offset) -> Record {
    let item = offset.item.clone().unwrap_or_default();
    let refusal = match offset.refusal() {
        OffsetRefusal::Unspecified => Record::default().with("refusal", Value::Null),
        _ => columns(offset, &["refusal"]),
    };
    columns(offset, &["offset_id"])
        .and(columns(&item, &["account_id", "project", "registered_date", "quantity_tco2e"]))
        .and(columns(offset, &["left_tco2e", "used_tco2e"]))
        .and(refusal)
        .and(columns(&item, &["reference", "uscc", "project_name", "project_type", "owner_uscc"]))
        .and(columns(offset, &["received_at_ms"]))
        .narrowed_to(&[
            "offset_id",
            "account_id",
            "project",
            "registered_date",
            "left_tco2e",
            "used_tco2e",
            "refusal",
        ])
}

pub(crate) fn instruction(instruction: &OffsetInstruction) -> Record {
    let kept = ["instruction_id", "offset_id", "kind", "quantity_tco2e", "state", "answer"];
    let others = ["surrender_id", "reference", "part", "issued_at_ms", "answered_at_ms"];
    columns(instruction, &kept).and(columns(instruction, &others)).narrowed_to(&kept)
}
