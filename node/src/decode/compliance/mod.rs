//! Decodes annual compliance commands, both direct and maker-checker.

pub(crate) mod carry_over;
pub(crate) mod files;
pub(crate) mod offset;

use registry_ledger::{
    AllocationKind, Command, ComplianceCommand, InstrumentCode, OffsetCommand, Quantity, Reason,
    Rejection, Succession, TransferCause,
};
use registry_proto::registry as proto;
use registry_proto::registry::{
    AllocationOrder, ApplySurrenderRequest, ApproveSurrenderRequest, AskHelpRequest,
    AssignProvinceRequest, CancelUnitsRequest, CarryOverOrder, DeclineHelpRequest,
    DeclineSurrenderRequest, EmissionsCorrection, EntrustedSurrender, GiveHelpRequest,
    NonTradeTransfer, RecallOrder, RecordEmissionsRequest, SetConsentRequest,
};

use super::fields;
use crate::decode::messages;

const QUANTITY: &str = "quantity_tco2e";

pub(crate) fn assign_province(message: &AssignProvinceRequest) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::AssignProvince {
        account: fields::account(message.account_id, "account_id")?,
        province: fields::province(message.province, "province")?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn record_emissions(message: &RecordEmissionsRequest) -> Result<Command, Rejection> {
    let by = match message.province {
        0 => None,
        code => Some(fields::province(code, "province")?),
    };
    Ok(Command::Compliance(ComplianceCommand::RecordEmissions {
        by,
        account: fields::account(message.account_id, "account_id")?,
        year: fields::year(message.year, "year")?,
        verified: verified(message.verified_tco2e)?,
        report_sha256: fields::sha256(&message.report_sha256, "report_sha256")?,
    }))
}

pub(crate) fn apply_surrender(message: &ApplySurrenderRequest) -> Result<Command, Rejection> {
    let account = fields::account(message.account_id, "account_id")?;
    let year = fields::year(message.year, "year")?;
    let instrument = fields::instrument(&message.instrument, "instrument")?;
    let quantity = fields::quantity(message.quantity_tco2e, QUANTITY)?;
    match (message.offset_id, instrument) {
        (0, _) => Ok(Command::Compliance(ComplianceCommand::ApplySurrender {
            account,
            year,
            instrument,
            quantity,
        })),
        (offset, InstrumentCode::CCER) => {
            Ok(Command::Offset(OffsetCommand::Surrender { account, year, offset, quantity }))
        }
        _ => {
            let message = messages::offset_not_ccer();
            Err(Rejection::new(Reason::Malformed, "instrument", message))
        }
    }
}

pub(crate) fn set_consent(message: &SetConsentRequest) -> Result<Command, Rejection> {
    Ok(Command::SetConsent {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        until: fields::any_date(&message.until_date, "until_date")?,
    })
}

pub(crate) fn approve_surrender(message: &ApproveSurrenderRequest) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::ApproveSurrender {
        province: fields::province(message.province, "province")?,
        surrender: fields::number(message.surrender_id, "surrender_id")?,
    }))
}

pub(crate) fn decline_surrender(message: &DeclineSurrenderRequest) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::DeclineSurrender {
        province: fields::province(message.province, "province")?,
        surrender: fields::number(message.surrender_id, "surrender_id")?,
        reason: fields::line(&message.reason, "reason")?,
    }))
}

pub(crate) fn ask_help(message: &AskHelpRequest) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::AskHelp {
        account: fields::account(message.account_id, "account_id")?,
        helper: fields::account(message.helper_account_id, "helper_account_id")?,
        year: fields::year(message.year, "year")?,
        instrument: fields::instrument(&message.instrument, "instrument")?,
        quantity: fields::quantity(message.quantity_tco2e, QUANTITY)?,
    }))
}

pub(crate) fn give_help(message: &GiveHelpRequest) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::GiveHelp {
        helper: fields::account(message.account_id, "account_id")?,
        surrender: fields::number(message.surrender_id, "surrender_id")?,
    }))
}

pub(crate) fn decline_help(message: &DeclineHelpRequest) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::DeclineHelp {
        party: fields::account(message.account_id, "account_id")?,
        surrender: fields::number(message.surrender_id, "surrender_id")?,
        reason: fields::line(&message.reason, "reason")?,
    }))
}

pub(crate) fn entrusted_surrender(order: &EntrustedSurrender) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::EntrustSurrender {
        province: fields::province(order.province, "province")?,
        account: fields::account(order.account_id, "account_id")?,
        year: fields::year(order.year, "year")?,
        instrument: fields::instrument(&order.instrument, "instrument")?,
        quantity: fields::quantity(order.quantity_tco2e, QUANTITY)?,
        document: fields::line(&order.document, "document")?,
    }))
}

pub(crate) fn cancel_units(message: &CancelUnitsRequest) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::Cancel {
        account: fields::account(message.account_id, "account_id")?,
        instrument: fields::instrument(&message.instrument, "instrument")?,
        quantity: fields::quantity(message.quantity_tco2e, QUANTITY)?,
        beneficiary: fields::line(&message.beneficiary, "beneficiary")?,
        reason: fields::line(&message.reason, "reason")?,
    }))
}

pub(crate) fn allocation(order: &AllocationOrder) -> Result<Command, Rejection> {
    const KIND: &str = "kind";
    let kind = match proto::AllocationKind::try_from(order.kind) {
        Ok(proto::AllocationKind::PreAllocation) => AllocationKind::PreAllocation,
        Ok(proto::AllocationKind::TrueUp) => AllocationKind::TrueUp,
        Ok(proto::AllocationKind::Unspecified) => return fields::missing(KIND),
        Ok(proto::AllocationKind::Recall) => {
            let message = messages::recall_is_no_allocation();
            return Err(Rejection::new(Reason::Malformed, KIND, message));
        }
        Err(_) => return fields::unknown_value(KIND, order.kind),
    };
    Ok(Command::Compliance(ComplianceCommand::Allocate {
        province: fields::province(order.province, "province")?,
        account: fields::account(order.account_id, "account_id")?,
        instrument: fields::instrument(&order.instrument, "instrument")?,
        kind,
        quantity: fields::quantity(order.quantity_tco2e, QUANTITY)?,
        document: fields::line(&order.document, "document")?,
    }))
}

pub(crate) fn recall(order: &RecallOrder) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::Recall {
        account: fields::account(order.account_id, "account_id")?,
        instrument: fields::instrument(&order.instrument, "instrument")?,
        quantity: fields::quantity(order.quantity_tco2e, QUANTITY)?,
        document: fields::line(&order.document, "document")?,
    }))
}

pub(crate) fn emissions_correction(order: &EmissionsCorrection) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::CorrectEmissions {
        corrects: fields::number(order.corrects_emissions_id, "corrects_emissions_id")?,
        verified: verified(order.verified_tco2e)?,
        report_sha256: fields::sha256(&order.report_sha256, "report_sha256")?,
        document: fields::line(&order.document, "document")?,
    }))
}

pub(crate) fn carry_over(order: &CarryOverOrder) -> Result<Command, Rejection> {
    Ok(Command::Compliance(ComplianceCommand::CarryOver {
        account: fields::account(order.account_id, "account_id")?,
        from: fields::instrument(&order.from_instrument, "from_instrument")?,
        to: fields::instrument(&order.to_instrument, "to_instrument")?,
        quantity: fields::quantity(order.quantity_tco2e, QUANTITY)?,
        sold_from: fields::date(&order.sold_from_date, "sold_from_date")?,
        sold_to: fields::date(&order.sold_to_date, "sold_to_date")?,
        document: fields::line(&order.document, "document")?,
    }))
}

pub(crate) fn non_trade_transfer(order: &NonTradeTransfer) -> Result<Command, Rejection> {
    const CAUSE: &str = "cause";
    let cause = match proto::TransferCause::try_from(order.cause) {
        Ok(proto::TransferCause::Merger) => TransferCause::Merger,
        Ok(proto::TransferCause::Division) => TransferCause::Division,
        Ok(proto::TransferCause::Succession) => TransferCause::Succession,
        Ok(proto::TransferCause::Court) => TransferCause::Court,
        Ok(proto::TransferCause::Unspecified) => return fields::missing(CAUSE),
        Err(_) => return fields::unknown_value(CAUSE, order.cause),
    };
    let part = match (order.instrument.as_str(), order.quantity_tco2e) {
        ("", 0) => None,
        _ if order.all => {
            return Err(Rejection::new(Reason::Malformed, "all", messages::all_with_part()));
        }
        // A quantity needs an instrument.
        ("", _) => return fields::missing("instrument"),
        (code, tonnes) => {
            Some((fields::instrument(code, "instrument")?, fields::quantity(tonnes, QUANTITY)?))
        }
    };
    let decided = order.province != 0;
    Ok(Command::Compliance(ComplianceCommand::Transfer {
        cause,
        from: fields::account(order.from_account_id, "from_account_id")?,
        to: fields::account(order.to_account_id, "to_account_id")?,
        part,
        document: fields::line(&order.document, "document")?,
        document_sha256: fields::sha256(&order.document_sha256, "document_sha256")?,
        succession: Succession {
            province: decided.then(|| fields::province(order.province, "province")).transpose()?,
            liable: fields::any_account(order.liable_account_id, "liable_account_id")?,
        },
    }))
}

/// Validates verified emissions. Zero is allowed, because a firm may have emitted nothing.
fn verified(tonnes: i64) -> Result<Quantity, Rejection> {
    const FIELD: &str = "verified_tco2e";
    if tonnes < 0 {
        let message = messages::negative(FIELD, tonnes);
        return Err(Rejection::new(Reason::OutOfRange, FIELD, message));
    }
    Ok(Quantity(tonnes))
}
