//! Decodes the amendments of a pledge, and the drafts of a contract.

use registry_ledger::amount::{parse_price, parse_yuan};
use registry_ledger::{
    AgreedSale, Amendment, AmendmentStep, Command, PledgeCommand, Quantity, Rejection,
};
use registry_proto::registry as proto;
use registry_proto::registry::amend_pledge_request::Step;

use super::{Decoded, seen, step};
use crate::decode::fields;

pub(crate) fn amend_pledge(message: &proto::AmendPledgeRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let step = match &message.step {
        Some(Step::Amendment(wire)) => {
            let amendment =
                amendment(wire).map_err(|refused| fields::inside("amendment", refused))?;
            AmendmentStep::Propose(Box::new(amendment))
        }
        Some(Step::Repayment(wire)) => AmendmentStep::Repay {
            amount: parse_yuan(&wire.amount_yuan, "repayment.amount_yuan")?,
            document: fields::line(&wire.document, "repayment.document")?,
        },
        Some(Step::Acceptance(true)) => AmendmentStep::Accept,
        Some(Step::Acceptance(false)) | None => return fields::missing("amendment"),
    };
    Ok(Command::Pledge(PledgeCommand::Amend { pledge, version, step }))
}

/// Decodes a field that is empty if its term does not change.
fn stated<T>(
    text: &str,
    decode: impl FnOnce(&str) -> Result<T, Rejection>,
) -> Result<Option<T>, Rejection> {
    (!text.is_empty()).then(|| decode(text)).transpose()
}

fn amendment(message: &proto::Amendment) -> Result<Amendment, Rejection> {
    let has_sale = message.sale_tco2e != 0 || !message.sale_lowest_price_yuan.is_empty();
    let sale = has_sale.then(|| {
        let lowest_price = parse_price(&message.sale_lowest_price_yuan, "sale_lowest_price_yuan")?;
        Ok::<_, Rejection>(AgreedSale { quantity: Quantity(message.sale_tco2e), lowest_price })
    });
    let assignee =
        (message.assignee_bank != 0).then(|| fields::bank(message.assignee_bank, "assignee_bank"));
    Ok(Amendment {
        principal: stated(&message.principal_yuan, |it| parse_yuan(it, "principal_yuan"))?,
        ceiling: stated(&message.max_secured_yuan, |it| parse_yuan(it, "max_secured_yuan"))?,
        maturity: stated(&message.maturity_date, |it| fields::date(it, "maturity_date"))?,
        warning_price: stated(&message.warning_price_yuan, |it| {
            parse_price(it, "warning_price_yuan")
        })?,
        disposal_price: stated(&message.disposal_price_yuan, |it| {
            parse_price(it, "disposal_price_yuan")
        })?,
        assignee: assignee.transpose()?,
        sale: sale.transpose()?,
        early_default: stated(&message.claim_yuan, |it| {
            Ok((
                parse_yuan(it, "claim_yuan")?,
                fields::sha256(&message.evidence_sha256, "evidence_sha256")?,
            ))
        })?,
        document: fields::line(&message.document, "document")?,
    })
}

pub(crate) fn decline_amendment(message: &proto::PledgeRequest) -> Decoded {
    step(message, |pledge, version| PledgeCommand::DeclineAmendment { pledge, version })
}

pub(crate) fn amendment_confirmation(message: &proto::AmendmentConfirmation) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let document = fields::line(&message.document, "document")?;
    Ok(Command::Pledge(PledgeCommand::ConfirmAmendment { pledge, version, document }))
}

pub(crate) fn draft_pledge(message: &proto::ProposePledgeRequest) -> Decoded {
    let from = proto::Position::Registered.into();
    let offer = super::offer(&proto::ProposePledgeRequest { from, ..message.clone() })?;
    Ok(Command::Pledge(PledgeCommand::Draft(offer)))
}

pub(crate) fn accept_draft(message: &proto::AcceptDraftRequest) -> Decoded {
    Ok(Command::Pledge(PledgeCommand::AcceptDraft {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        draft: message.draft_id,
        from: fields::position(message.from, "from")?,
    }))
}
