//! Alarms about the CCER bridge. Offsets do not reduce an obligation until the CCER registry
//! responds.

use registry_ledger::{LedgerTime, OffsetInstruction};

use super::{Alarm, Code, messages};

/// An alarm is raised when an instruction is unanswered for this long (one hour). That is longer
/// than a restart of the bridge or of the CCER registry takes.
const INSTRUCTION_TIMEOUT_MS: i64 = 3_600_000;

/// A refusal is reported for this long (24 hours). No later command marks it as dealt with.
const REFUSAL_TIMEOUT_MS: i64 = 24 * 3_600_000;

/// Returns an alarm if the CCER registry has recently refused to cancel an approved offset.
pub(super) fn of_refusal(refused: &OffsetInstruction, now: LedgerTime) -> Option<Alarm> {
    let message = messages::offset_refused(refused.number, refused.surrender?);
    (now.0.saturating_sub(refused.answered_at?.0) < REFUSAL_TIMEOUT_MS)
        .then(|| Alarm::new(Code::OffsetRefused, message))
}

/// Returns an alarm if the oldest open instruction has waited too long.
pub(super) fn of(oldest: &OffsetInstruction, now: LedgerTime) -> Option<Alarm> {
    let waited_ms = now.0.saturating_sub(oldest.issued_at.0);
    (waited_ms > INSTRUCTION_TIMEOUT_MS).then(|| {
        let (number, minutes) = (oldest.number, waited_ms / 60_000);
        Alarm::new(Code::BridgeWaits, messages::bridge_waits(number, minutes))
    })
}

#[cfg(test)]
mod tests {
    use registry_ledger::{InstructionKind, InstructionState, Quantity};

    use super::*;

    #[test]
    fn an_instruction_is_an_alarm_after_an_hour_without_an_answer() {
        let open = OffsetInstruction {
            number: 7,
            offset: 1,
            reference: "F-1".to_owned(),
            part: 1,
            kind: InstructionKind::Cancel,
            quantity: Quantity(10),
            surrender: Some(1),
            state: InstructionState::Open,
            answer: String::new(),
            issued_at: LedgerTime(1_000),
            answered_at: None,
        };
        assert_eq!(of(&open, LedgerTime(1_000 + INSTRUCTION_TIMEOUT_MS)), None);
        let alarm = of(&open, LedgerTime(1_001 + INSTRUCTION_TIMEOUT_MS)).expect("an alarm");
        assert!(
            alarm.message.to_string().contains("instruction 7 for 60 minutes"),
            "{}",
            alarm.message
        );
    }
}
