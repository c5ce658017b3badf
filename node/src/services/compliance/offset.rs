//! The offset service: CCER offsets, and the instructions that the bridge forwards to the CCER
//! registry.

use registry_ledger::{
    EntryFilter, InstructionKind, InstructionState, Ledger, Offset, OffsetInstruction, OffsetItem,
    OffsetRefusal, Reason, Rejection,
};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::offset_service_server::OffsetService;
use registry_proto::storage::log_command::Command;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::messages;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::page::Page;
use crate::services::rpc::writes::writes;

pub(in crate::services) struct Offsets(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl OffsetService for Offsets {
    plain_writes!(offset_service, writes);

    async fn answer_instruction(
        &self,
        mut request: Request<proto::AnswerInstructionRequest>,
    ) -> Result<Response<proto::OffsetInstructionReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        // A recovery can cause an instruction number to be reused, and the issue time distinguishes
        // such instructions. A recovery also restarts this node, so the result of this check cannot
        // become outdated before the command is applied. The issue time is therefore left out of
        // the log.
        let issued_at_ms = std::mem::take(&mut request.get_mut().issued_at_ms);
        if issued_at_ms != 0 {
            let number = request.get_ref().instruction_id;
            let is_meant = |ledger: &Ledger| require_issued_at(ledger, number, issued_at_ms);
            self.0.read(proto::Consistency::Linearizable.into(), is_meant).await?;
        }
        self.0.carry_out(request, Command::AnswerInstruction).await
    }

    async fn list_offsets(
        &self,
        request: Request<proto::ListOffsetsRequest>,
    ) -> Result<Response<proto::ListOffsetsReply>, Status> {
        let asked = *request.get_ref();
        let _caller =
            Caller::of_account_in_province(request.extensions(), asked.account_id, asked.province)?;
        let number = |offset: &Offset| offset.number;
        let page =
            self.0.entry_page(asked.consistency, asked.page_size, number, |ledger, limit| {
                if asked.province != 0 {
                    let province = fields::province(asked.province, "province")?;
                    ledger.require_firm_of(
                        province,
                        fields::account(asked.account_id, "account_id")?,
                    )?;
                }
                let account = fields::any_account(asked.account_id, "account_id")?;
                let filter = EntryFilter { account, province: None };
                Ok(ledger.offset_page(filter, asked.after_id, limit))
            });
        let Page { stamp, entries, next_after } = page.await?;
        Ok(Response::new(proto::ListOffsetsReply {
            stamp,
            offsets: entries.iter().map(offset).collect(),
            next_after_id: next_after,
        }))
    }

    async fn list_offset_instructions(
        &self,
        request: Request<proto::ListOffsetInstructionsRequest>,
    ) -> Result<Response<proto::ListOffsetInstructionsReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let number = |entry: &OffsetInstruction| entry.number;
        let page =
            self.0.entry_page(asked.consistency, asked.page_size, number, |ledger, limit| {
                Ok(match asked.only_open {
                    true => ledger.open_instruction_page(asked.after_id, limit),
                    false => ledger.instruction_page(EntryFilter::default(), asked.after_id, limit),
                })
            });
        let Page { stamp, entries, next_after: next_after_id } = page.await?;
        let instructions = entries.iter().map(instruction).collect();
        Ok(Response::new(proto::ListOffsetInstructionsReply { stamp, instructions, next_after_id }))
    }
}

fn require_issued_at(ledger: &Ledger, number: u64, issued_at_ms: i64) -> Result<(), Rejection> {
    let found = ledger.instructions_after(EntryFilter::default(), number.saturating_sub(1), 1);
    if found.iter().any(|it| (it.number, it.issued_at.0) == (number, issued_at_ms)) {
        return Ok(());
    }
    let message = messages::instruction_lost(number);
    Err(Rejection::new(Reason::OffsetConflict, "issued_at_ms", message))
}

pub(in crate::services) fn offset(offset: &Offset) -> proto::Offset {
    proto::Offset {
        offset_id: offset.number,
        item: Some(item(&offset.item)),
        refusal: refusal(offset.refusal).into(),
        left_tco2e: offset.left.0,
        used_tco2e: offset.used.0,
        received_at_ms: offset.received_at.0,
    }
}

pub(in crate::services) fn item(item: &OffsetItem) -> proto::OffsetItem {
    proto::OffsetItem {
        reference: item.reference.clone(),
        account_id: item.account.on_wire(),
        uscc: item.uscc.clone(),
        project: item.project.clone(),
        project_name: item.project_name.clone(),
        project_type: item.project_type.clone(),
        owner_uscc: item.owner_uscc.clone(),
        registered_date: item.registered_on.on_wire(),
        quantity_tco2e: item.quantity.0,
    }
}

pub(in crate::services) fn refusal(refusal: Option<OffsetRefusal>) -> proto::OffsetRefusal {
    match refusal {
        None => proto::OffsetRefusal::Unspecified,
        Some(OffsetRefusal::NotBound) => proto::OffsetRefusal::NotBound,
        Some(OffsetRefusal::EmittersProject) => proto::OffsetRefusal::EmittersProject,
    }
}

pub(in crate::services) fn instruction(entry: &OffsetInstruction) -> proto::OffsetInstruction {
    let state = match entry.state {
        InstructionState::Open => proto::OffsetInstructionState::Open,
        InstructionState::Done => proto::OffsetInstructionState::Done,
        InstructionState::Refused => proto::OffsetInstructionState::Refused,
    };
    proto::OffsetInstruction {
        instruction_id: entry.number,
        offset_id: entry.offset,
        reference: entry.reference.clone(),
        part: entry.part,
        kind: kind(entry.kind).into(),
        quantity_tco2e: entry.quantity.0,
        surrender_id: entry.surrender.on_wire(),
        state: state.into(),
        answer: entry.answer.clone(),
        issued_at_ms: entry.issued_at.0,
        answered_at_ms: entry.answered_at.map_or(0, |time| time.0),
    }
}

pub(in crate::services) fn kind(kind: InstructionKind) -> proto::OffsetInstructionKind {
    match kind {
        InstructionKind::Cancel => proto::OffsetInstructionKind::Cancel,
        InstructionKind::Release => proto::OffsetInstructionKind::Release,
    }
}
