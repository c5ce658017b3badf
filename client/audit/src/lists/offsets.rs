//! Rows of offsets and their instructions, and the effect of instructions on surrenders.

use registry_proto::registry::{
    self as wire, Offset, OffsetInstruction, OffsetInstructionKind, OffsetInstructionState,
    SurrenderState,
};

use super::{Lists, narrow};
use crate::journal::code::{InstructionKind, OffsetRefusal};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::OffsetItem;

impl Lists {
    pub(super) fn note_offset(&mut self, event: &Event) {
        match event.what {
            EventKind::OffsetReceived { offset, ref item, refusal } => self.offsets.add(Offset {
                offset_id: offset,
                item: Some(listed_item(item.clone())),
                refusal: listed_refusal(refusal).into(),
                left_tco2e: item.tonnes,
                used_tco2e: 0,
                received_at_ms: event.ledger_time_ms,
            }),
            EventKind::OffsetApplied { offset, tonnes, .. } => {
                self.offsets.change(offset, |row| row.left_tco2e -= tonnes);
            }
            EventKind::OffsetInstructed { .. } => self.instruct(event),
            EventKind::OffsetAnswered { instruction, refused, ref answer, .. } => {
                self.answer(instruction, refused, answer, event.ledger_time_ms);
            }
            _ => {}
        }
    }

    fn instruct(&mut self, event: &Event) {
        let EventKind::OffsetInstructed {
            instruction,
            offset,
            part,
            kind,
            tonnes,
            surrender,
            ref reason,
            ..
        } = event.what
        else {
            return;
        };
        let Some(item) = self.offsets.get(offset).and_then(|row| row.item.as_ref()) else {
            return;
        };
        let listed_kind = match kind {
            InstructionKind::Cancel => OffsetInstructionKind::Cancel,
            InstructionKind::Release => OffsetInstructionKind::Release,
        };
        self.instructions.add(OffsetInstruction {
            instruction_id: instruction,
            offset_id: offset,
            reference: item.reference.clone(),
            part: narrow(part),
            kind: listed_kind.into(),
            quantity_tco2e: tonnes,
            surrender_id: surrender.unwrap_or(0),
            state: OffsetInstructionState::Open.into(),
            issued_at_ms: event.ledger_time_ms,
            ..Default::default()
        });
        match (surrender, kind) {
            (None, _) => self.offsets.change(offset, |row| row.left_tco2e -= tonnes),
            (Some(surrender), InstructionKind::Cancel) => {
                self.surrenders.change(surrender, |row| row.set_state(SurrenderState::Confirming));
            }
            (Some(surrender), InstructionKind::Release) => {
                self.decide(surrender, Some(reason), event.ledger_time_ms);
            }
        }
    }

    fn answer(&mut self, instruction: u64, refused: bool, answer: &str, now_ms: i64) {
        let Some(row) = self.instructions.0.get_mut(&instruction) else { return };
        row.set_state(match refused {
            true => OffsetInstructionState::Refused,
            false => OffsetInstructionState::Done,
        });
        (row.answer, row.answered_at_ms) = (answer.to_owned(), now_ms);
        if row.kind() != OffsetInstructionKind::Cancel {
            return;
        }
        let OffsetInstruction { offset_id, surrender_id, quantity_tco2e, .. } = *row;
        self.decide(surrender_id, refused.then_some(answer), now_ms);
        if !refused {
            self.offsets.change(offset_id, |row| row.used_tco2e += quantity_tco2e);
        }
    }
}

fn listed_item(item: OffsetItem) -> wire::OffsetItem {
    wire::OffsetItem {
        reference: item.reference,
        account_id: item.account,
        uscc: item.uscc,
        project: item.project,
        project_name: item.project_name,
        project_type: item.project_type,
        owner_uscc: item.owner_uscc,
        registered_date: item.registered_on.to_string(),
        quantity_tco2e: item.tonnes,
    }
}

fn listed_refusal(refusal: Option<OffsetRefusal>) -> wire::OffsetRefusal {
    match refusal {
        None => wire::OffsetRefusal::Unspecified,
        Some(OffsetRefusal::NotBound) => wire::OffsetRefusal::NotBound,
        Some(OffsetRefusal::EmittersProject) => wire::OffsetRefusal::EmittersProject,
    }
}
