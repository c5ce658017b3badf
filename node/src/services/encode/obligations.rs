//! Converts annual compliance records to proto messages.

use registry_ledger::{
    AccountId, Allocation, AllocationKind, Cancellation, CarryOver, Emissions, Giver,
    InstrumentCode, Ledger, Obligation, Quantity, Surrender, SurrenderState, TransferCause,
};
use registry_proto::registry as proto;

use crate::services::encode::digest;
use crate::services::parameters::today;

pub(in crate::services) fn allocation(entry: &Allocation) -> proto::Allocation {
    proto::Allocation {
        allocation_id: entry.number,
        province: entry.province.code().into(),
        account_id: entry.account.0.into(),
        instrument: entry.instrument.to_string(),
        kind: allocation_kind(entry.kind).into(),
        quantity_tco2e: entry.quantity.0,
        document: entry.document.clone(),
        decided_at_ms: entry.decided_at.0,
    }
}

pub(in crate::services) fn emissions(entry: &Emissions) -> proto::Emissions {
    proto::Emissions {
        emissions_id: entry.number,
        account_id: entry.account.0.into(),
        province: entry.province.code().into(),
        year: entry.year.year().into(),
        verified_tco2e: entry.verified.0,
        report_sha256: digest(entry.report_sha256),
        corrects_emissions_id: entry.corrects.unwrap_or_default(),
        document: entry.document.clone(),
        recorded_at_ms: entry.recorded_at.0,
    }
}

pub(in crate::services) fn surrender(entry: &Surrender) -> proto::Surrender {
    let state = match entry.state {
        SurrenderState::Pending => proto::SurrenderState::Pending,
        SurrenderState::Approved => proto::SurrenderState::Approved,
        SurrenderState::Declined => proto::SurrenderState::Declined,
        SurrenderState::Asked => proto::SurrenderState::Asked,
        SurrenderState::Confirming => proto::SurrenderState::Confirming,
    };
    let entrusted_by = match &entry.giver {
        Some(Giver::Province { document, .. }) => Some(document.clone()),
        Some(Giver::Helper { .. } | Giver::OtherRegistry { .. }) | None => None,
    };
    proto::Surrender {
        surrender_id: entry.number,
        account_id: entry.account.0.into(),
        province: entry.province.code().into(),
        year: entry.year.year().into(),
        instrument: entry.instrument.to_string(),
        quantity_tco2e: entry.quantity.0,
        state: state.into(),
        applied_at_ms: entry.applied_at.0,
        decided_at_ms: entry.decided_at.map_or(0, |time| time.0),
        reason: entry.reason.clone(),
        helper_account_id: entry.helper().map_or(0, |helper| helper.0.into()),
        entrusted: entrusted_by.is_some(),
        document: entrusted_by.unwrap_or_default(),
        offset_id: entry.offset().unwrap_or_default(),
    }
}

pub(in crate::services) fn cancellation(
    entry: &Cancellation,
    holder: String,
) -> proto::Cancellation {
    proto::Cancellation {
        cancellation_id: entry.number,
        account_id: entry.account.0.into(),
        holder,
        instrument: entry.instrument.to_string(),
        quantity_tco2e: entry.quantity.0,
        beneficiary: entry.beneficiary.clone(),
        reason: entry.reason.clone(),
        cancelled_at_ms: entry.cancelled_at.0,
    }
}

pub(in crate::services) fn carry_over(entry: &CarryOver) -> proto::CarryOver {
    proto::CarryOver {
        carry_over_id: entry.number,
        account_id: entry.account.0.into(),
        from_instrument: entry.from.to_string(),
        to_instrument: entry.to.to_string(),
        quantity_tco2e: entry.quantity.0,
        sold_from_date: entry.sold_from.to_string(),
        sold_to_date: entry.sold_to.to_string(),
        net_sold_tco2e: entry.net_sold.0,
        document: entry.document.clone(),
        decided_at_ms: entry.decided_at.0,
    }
}

pub(in crate::services) fn transfer(
    from: AccountId,
    to: AccountId,
    moved: &[(InstrumentCode, Quantity)],
) -> proto::TransferDone {
    proto::TransferDone {
        from_account_id: from.0.into(),
        to_account_id: to.0.into(),
        moved: tonnes(moved),
    }
}

pub(in crate::services) fn tonnes(lines: &[(InstrumentCode, Quantity)]) -> Vec<proto::MovedTonnes> {
    let lines = lines.iter().map(|(instrument, quantity)| proto::MovedTonnes {
        instrument: instrument.to_string(),
        quantity_tco2e: quantity.0,
    });
    lines.collect()
}

pub(in crate::services) fn obligation(ledger: &Ledger, line: &Obligation) -> proto::Obligation {
    let terms = ledger.surrender_terms_of(line, today(ledger));
    let reductions_limit = terms.ccer_share.of(line.verified.0.into());
    proto::Obligation {
        account_id: line.account.0.into(),
        province: line.province.code().into(),
        year: line.year.year().into(),
        emissions_id: line.emissions,
        obligation_tco2e: line.verified.0,
        surrendered_allowances_tco2e: line.surrendered.allowances.0,
        surrendered_reductions_tco2e: line.surrendered.reductions.0,
        pending_allowances_tco2e: line.pending.allowances.0,
        pending_reductions_tco2e: line.pending.reductions.0,
        shortfall_tco2e: line.shortfall().0,
        excess_tco2e: line.excess().0,
        deadline_date: terms.deadline.to_string(),
        deadline_passed: terms.is_late,
        first_vintage: terms.vintages.0.into(),
        last_vintage: terms.vintages.1.into(),
        // The conversion cannot fail, because the limit is at most 100% of the verified emissions.
        reductions_limit_tco2e: i64::try_from(reductions_limit).unwrap_or(line.verified.0),
    }
}

pub(in crate::services) fn allocation_kind(kind: AllocationKind) -> proto::AllocationKind {
    match kind {
        AllocationKind::PreAllocation => proto::AllocationKind::PreAllocation,
        AllocationKind::TrueUp => proto::AllocationKind::TrueUp,
        AllocationKind::Recall => proto::AllocationKind::Recall,
    }
}

pub(in crate::services) fn transfer_cause(cause: TransferCause) -> proto::TransferCause {
    match cause {
        TransferCause::Merger => proto::TransferCause::Merger,
        TransferCause::Division => proto::TransferCause::Division,
        TransferCause::Succession => proto::TransferCause::Succession,
        TransferCause::Court => proto::TransferCause::Court,
    }
}
