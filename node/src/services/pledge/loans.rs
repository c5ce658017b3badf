//! Converts amendments, drafts, exposures and a borrower's risks to proto messages.

use registry_ledger::amount::{format_price, format_yuan};
use registry_ledger::{
    Amendment, BankId, BorrowerRisks, Exposure, Fen, LedgerTime, LoanParty, PledgeDraft,
};
use registry_proto::registry as proto;

use crate::services::encode::wire_field::{OnWire, on_wire};

on_wire! {
    Option<BankId> => u32: |bank| bank.map_or(0, |it| it.0.into());
    LoanParty => i32: |party| match party {
        LoanParty::Firm => proto::LoanParty::Firm,
        LoanParty::Lender => proto::LoanParty::Lender,
        LoanParty::Assignee => proto::LoanParty::Assignee,
        LoanParty::Officers => proto::LoanParty::Officers,
    }.into();
    (String, LedgerTime) => proto::FormerPledgee: |of| proto::FormerPledgee {
        pledgee_name: of.0.clone(),
        assigned_at_ms: of.1.0,
    };
    Amendment => Option<proto::Amendment>: |of| Some(proto::Amendment {
        principal_yuan: of.principal.map(format_yuan).unwrap_or_default(),
        max_secured_yuan: of.ceiling.map(format_yuan).unwrap_or_default(),
        maturity_date: of.maturity.on_wire(),
        warning_price_yuan: of.warning_price.map(format_price).unwrap_or_default(),
        disposal_price_yuan: of.disposal_price.map(format_price).unwrap_or_default(),
        assignee_bank: of.assignee.on_wire(),
        sale_tco2e: of.sale.map_or(0, |it| it.quantity.0),
        sale_lowest_price_yuan: of.sale.map(|it| format_price(it.lowest_price)).unwrap_or_default(),
        claim_yuan: of.early_default.map(|it| format_yuan(it.0)).unwrap_or_default(),
        evidence_sha256: of.early_default.map(|it| it.1.on_wire()).unwrap_or_default(),
        document: of.document.clone(),
    });
    PledgeDraft => Option<proto::PledgeDraft>: |of| Some(proto::PledgeDraft {
        draft_id: of.number,
        instrument: of.instrument.on_wire(),
        quantity_tco2e: of.quantity.0,
        contract: of.terms.contract.clone(),
        principal_yuan: of.terms.principal.on_wire(),
        max_secured_yuan: of.ceiling.on_wire(),
        maturity_date: of.terms.maturity.on_wire(),
        loan_to_value_bp: of.terms.loan_to_value_bp,
        warning_price_yuan: of.terms.warning_price.on_wire(),
        disposal_price_yuan: of.terms.disposal_price.on_wire(),
        cure_period_ms: of.terms.cure_period_ms,
        expires_at_ms: of.expires_at.0,
    });
    Exposure => proto::PledgeExposure: |of| proto::PledgeExposure {
        cover_percent: percent(of.cover_bp),
        uncovered_yuan: of.uncovered.on_wire(),
        value_after_fall_yuan: of.value_after_fall.on_wire(),
        uncovered_after_fall_yuan: of.uncovered_after_fall.on_wire(),
        fall_to_warning_percent: percent(of.fall_to_warning_bp),
        top_up_yuan: of.top_up.map(format_yuan).unwrap_or_default(),
        top_up_tco2e: of.top_up_quantity.map_or(0, |it| it.0),
    };
    BorrowerRisks => proto::BorrowerRisks: |of| proto::BorrowerRisks {
        account_frozen: of.is_frozen,
        account_restricted: of.is_restricted,
        freeze_count: of.freeze_count as u64,
        recalled_tco2e: of.recalled.0,
        surrender_year: of.surrender.map(|it| it.year).on_wire(),
        surrender_deadline_date: of.surrender.map(|it| it.deadline).on_wire(),
        surrender_owed_tco2e: of.surrender.map_or(0, |it| it.owed.0),
        surrender_missing_tco2e: of.surrender.map_or(0, |it| it.missing.0),
    };
}

/// Formats basis points as a percentage, which has two decimals like an amount of yuan.
fn percent(bp: Option<i64>) -> String {
    bp.map(Fen).map(format_yuan).unwrap_or_default()
}
