//! Decodes offset (CCER) commands: items and responses from the bridge, and releases by firms.

use registry_ledger::{Command, OffsetCommand, OffsetItem, Rejection};
use registry_proto::registry as proto;
use registry_proto::registry::{
    AnswerInstructionRequest, ReceiveOffsetRequest, ReleaseOffsetRequest,
};

use crate::decode::fields;

pub(crate) fn receive_offset(message: &ReceiveOffsetRequest) -> Result<Command, Rejection> {
    let Some(message) = &message.item else { return fields::missing("item") };
    let item = item(message).map_err(|refused| fields::inside("item", refused))?;
    Ok(Command::Offset(OffsetCommand::Receive(Box::new(item))))
}

fn item(message: &proto::OffsetItem) -> Result<OffsetItem, Rejection> {
    Ok(OffsetItem {
        reference: fields::line(&message.reference, "reference")?,
        account: fields::account(message.account_id, "account_id")?,
        uscc: fields::line(&message.uscc, "uscc")?,
        project: fields::line(&message.project, "project")?,
        project_name: fields::line(&message.project_name, "project_name")?,
        project_type: fields::line(&message.project_type, "project_type")?,
        owner_uscc: fields::line(&message.owner_uscc, "owner_uscc")?,
        registered_on: fields::date(&message.registered_date, "registered_date")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
    })
}

pub(crate) fn release_offset(message: &ReleaseOffsetRequest) -> Result<Command, Rejection> {
    Ok(Command::Offset(OffsetCommand::Release {
        account: fields::account(message.account_id, "account_id")?,
        offset: fields::number(message.offset_id, "offset_id")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
    }))
}

pub(crate) fn answer_instruction(message: &AnswerInstructionRequest) -> Result<Command, Rejection> {
    Ok(Command::Offset(OffsetCommand::Answer {
        instruction: fields::number(message.instruction_id, "instruction_id")?,
        is_refused: message.refused,
        answer: fields::line(&message.answer, "answer")?,
    }))
}
