//! Carry-over limits and applications.

use registry_client::proto::{
    CarryOverApplication, CarryOverFigures, CarryOverLimit, GetCarryOverLimitReply,
};
use registry_presentation::output::Record;
use registry_presentation::views::message::columns;

pub(crate) fn figures(firm: &CarryOverFigures) -> Record {
    columns(firm, &["account_id", "sector"])
        .with("held_at_cut_off_tco2e", firm.held_tco2e.to_string())
        .and(columns(firm, &["net_sold_tco2e", "taken_over", "apply_until_date"]))
}

pub(crate) fn limit(limit: &CarryOverLimit) -> Record {
    figures(&limit.figures.clone().unwrap_or_default())
        .and(columns(
            limit,
            &["limit_tco2e", "to_instrument", "sold_from_date", "cut_off_date", "document"],
        ))
        .narrowed_to(&[
            "account_id",
            "sector",
            "held_at_cut_off_tco2e",
            "net_sold_tco2e",
            "apply_until_date",
            "limit_tco2e",
        ])
}

/// Returns a firm's carry-over figures from the registry's records. If the firm's limit has been
/// set, the record also shows how much of it is left.
pub(crate) fn standing(reply: &GetCarryOverLimitReply) -> Record {
    let limit = reply.fixed.as_ref().map(|fixed| fixed.limit_tco2e);
    // The limit may have been lowered below the quantity already carried over, so do not let the
    // remainder go negative.
    let left = limit.map(|limit| limit.saturating_sub(reply.used_tco2e).max(0));
    Record::default()
        .with("limit_tco2e", limit.map(|tonnes| tonnes.to_string()))
        .with("carried_or_applied_tco2e", reply.used_tco2e.to_string())
        .with("limit_left_tco2e", left.map(|tonnes| tonnes.to_string()))
        .with("held_at_cut_off_tco2e", reply.held_tco2e.to_string())
        .and(columns(
            reply,
            &[
                "net_sold_tco2e",
                "sold_from_date",
                "cut_off_date",
                "deadline_date",
                "is_emitter",
                "missed_years",
            ],
        ))
}

pub(crate) fn application(application: &CarryOverApplication) -> Record {
    let kept = [
        "application_id",
        "account_id",
        "from_instrument",
        "to_instrument",
        "quantity_tco2e",
        "state",
        "reason",
    ];
    let times = columns(application, &["applied_at_ms", "decided_at_ms"]);
    columns(application, &kept).and(times).narrowed_to(&kept)
}
