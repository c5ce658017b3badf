//! Converts emission figures, compliance files and the terms of undertakings to proto messages.
//!
//! The ledger's enums of these topics have the same numbers as their proto enums.

use bytes::Bytes;
use registry_ledger::{
    Activity, CheckedRow, ClassIntensity, ComplianceFile, Declaration, EmissionsFlag, Estimate,
    Factor, Figure, FileHeader, FirmIdentity, FirmRow, Installation, InstallationActivity,
    Intensity, IntensityPeriod, Measure, RowChange, RowFinding, RowResult, RowReview,
    UndertakingTerms,
};
use registry_proto::registry as proto;

use super::wire_field::{OnWire, on_wire};
use crate::services::compliance::carry_over;
use crate::services::rpc::status;

/// Works like `on_wire!`, and also converts the value to an optional message.
macro_rules! messages {
    ($($own:ty => $wire:ty: |$value:ident| $shown:expr;)+) => {
        on_wire! {$(
            $own => $wire: |$value| $shown;
            $own => Option<$wire>: |value| Some(value.on_wire());
        )+}
    };
}

on_wire! {
    Figure => String: |figure| figure.to_string();
    EmissionsFlag => i32: |flag| *flag as i32;
    (String, Activity) => proto::VerifiedFigures: |figures| proto::VerifiedFigures {
        installation: figures.0.clone(),
        activity: figures.1.on_wire(),
    };
    Installation => proto::Installation: |it| proto::Installation {
        name: it.name.clone(),
        class: it.class as i32,
        capacity: it.capacity.on_wire(),
        retired: it.is_retired,
    };
    Declaration => proto::Declaration: |it| proto::Declaration {
        number: it.number,
        month: it.month,
        figures: it.figures.on_wire(),
        file_sha256: it.file_sha256.on_wire(),
        corrects_number: it.corrects,
        flags: it.flags.on_wire(),
        declared_at_ms: it.declared_at.0,
    };
    ClassIntensity => proto::ClassIntensity: |it| proto::ClassIntensity {
        class: it.class as i32,
        period: it.period.on_wire(),
        base_year: it.base_year.map(|it| it.on_wire()),
        benchmark: it.benchmark.map(intensity).unwrap_or_default(),
    };
    (CheckedRow, RowReview) => proto::FileRow: |it| proto::FileRow {
        row: it.0.row.on_wire(),
        firm_name: it.0.firm_name.clone(),
        result: it.0.result.on_wire(),
        row_review: Some(proto::RowReview {
            value_changes: it.1.changes.on_wire(),
            findings: it.1.findings.on_wire(),
            books_differ: it.1.books_differ,
        }),
    };
    RowChange => proto::RowChange: |it| proto::RowChange {
        changed_item: it.subject as i32,
        installation: it.installation.clone(),
        old_value: it.old.clone(),
        new_value: it.new.clone(),
        at_stake_tco2e: it.at_stake.unwrap_or_default().0,
        is_stake_known: it.at_stake.is_some(),
    };
    RowFinding => proto::RowFinding: |it| proto::RowFinding {
        kind: it.kind as i32,
        finding: it.message.to_string(),
        finding_parts: status::message_parts(&it.message),
    };
}

messages! {
    Activity => proto::Activity: |it| proto::Activity {
        emissions: it.emissions.on_wire(),
        output: it.output.on_wire(),
        heat: it.heat.on_wire(),
        running_hours: it.hours.on_wire(),
        exemption: it.exemption.clone(),
    };
    InstallationActivity => proto::InstallationActivity: |it| proto::InstallationActivity {
        installation: it.installation.clone(),
        class: it.class as i32,
        capacity: it.capacity.on_wire(),
        activity: it.activity.on_wire(),
    };
    Factor => proto::Factor: |it| proto::Factor {
        name: it.name.clone(),
        first_year: it.first_year.into(),
        last_year: it.last_year.into(),
        value: it.value.on_wire(),
        source: it.source.clone(),
    };
    Estimate => proto::Estimate: |it| proto::Estimate {
        low_tco2e: it.low.0,
        expected_tco2e: it.expected.0,
        high_tco2e: it.high.0,
    };
    FirmIdentity => proto::FirmIdentity: |it| proto::FirmIdentity {
        account_id: it.account.on_wire(),
        uscc: it.uscc.clone(),
        name: it.name.clone(),
        province: it.province.on_wire(),
        sectors: it.sectors.iter().map(|sector| carry_over::sector(*sector).into()).collect(),
    };
    IntensityPeriod => proto::IntensityPeriod: |it| proto::IntensityPeriod {
        year: it.year.into(),
        first_month: it.first_month,
        last_month: it.last_month,
        base_year: it.base_year.into(),
    };
    Intensity => proto::Intensity: |it| proto::Intensity {
        value: intensity(it.value),
        verified: it.is_verified,
        missing_months: it.missing_months,
        flagged_months: it.flagged_months,
    };
    Measure => proto::Measure: |it| proto::Measure {
        installation: it.installation.clone(),
        description: it.description.clone(),
        patent: it.patent.clone(),
        start_date: it.start.on_wire(),
        base_year: it.base_year.into(),
    };
    UndertakingTerms => proto::UndertakingTerms: |it| proto::UndertakingTerms {
        bank_id: it.bank.on_wire(),
        instrument: it.instrument.on_wire(),
        quantity_tco2e: it.quantity.0,
        contract: it.contract.clone(),
        principal_yuan: it.principal.on_wire(),
        max_secured_yuan: it.ceiling.on_wire(),
        maturity_date: it.maturity.on_wire(),
        loan_to_value_bp: it.loan_to_value_bp,
        warning_bp: it.warning_bp,
        disposal_bp: it.disposal_bp,
        cure_period_ms: it.cure_period_ms,
    };
    FileHeader => proto::FileHeader: |it| proto::FileHeader {
        province: it.province.on_wire(),
        step: it.step as i32,
        year: it.year.into(),
        document: it.document.clone(),
        file_sha256: it.file_sha256.on_wire(),
        row_count: it.row_count,
    };
    ComplianceFile => proto::ComplianceFile: |it| proto::ComplianceFile {
        file_id: it.id,
        header: it.header.on_wire(),
        state: it.state as i32,
        uploaded_parts: it.uploaded_parts,
        uploaded_rows: it.uploaded_rows,
        rows_sha256: it.rows_sha256.on_wire(),
        applied_parts: it.applied_parts,
        refused_rows: it.refused_rows,
        uploader: it.uploader.clone(),
        begun_at_ms: it.begun_at.0,
    };
    FirmRow => proto::FirmRow: |it| proto::FirmRow {
        line: it.line,
        uscc: it.uscc.clone(),
        name: it.name.clone(),
        installations: it.installations.on_wire(),
        signing_key: it.signing_key.map_or_else(String::new, |key| key.on_wire()),
        representative: it.representative.clone(),
        quantity_tco2e: it.quantity.0,
        report_sha256: it.report_sha256.map_or_else(Bytes::new, |hash| hash.on_wire()),
        verified: it.verified.on_wire(),
        surrender_id: it.surrender,
        reason: it.reason.clone(),
    };
    RowResult => proto::RowResult: |it| {
        let refusal = it.refusal.as_ref().map(|(reason, message)| (reason.clone(), message.to_string()));
        let (refusal_reason, refusal) = refusal.unwrap_or_default();
        let parts = it.refusal.iter().flat_map(|(_, message)| status::message_parts(message));
        proto::RowResult {
            account_id: it.account.on_wire(),
            changes: it.changes,
            refusal_reason,
            refusal,
            refusal_parts: parts.collect(),
            allocated_tco2e: it.allocated.0,
            withheld_tco2e: it.withheld.0,
            recalled_tco2e: it.recalled.0,
            recall_pending_tco2e: it.recall_pending.0,
            deduction_remaining_tco2e: it.deduction_remaining.0,
            recomputed_tco2e: it.recomputed.unwrap_or_default().0,
            is_recomputed: it.recomputed.is_some(),
            missing_factors: it.missing_factors.clone(),
            flags: it.flags.on_wire(),
            corrects: it.corrects,
        }
    };
}

/// Writes an intensity or a benchmark with at least four decimals, as the allocation plans do.
fn intensity(figure: Figure) -> String {
    let text = figure.to_string();
    let (whole, part) = text.split_once('.').unwrap_or((&text, ""));
    format!("{whole}.{part:0<4}")
}
