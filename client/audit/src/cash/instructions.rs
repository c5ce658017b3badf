//! Recomputes the numbered payments between banks, and audits the banks' confirmations.

use std::collections::BTreeMap;

use registry_core::amount::format_fen;
use registry_proto::registry::Reconciliation;

use crate::auditor::Auditor;
use crate::controls::actors::institution;
use crate::finding::{CheckResult, between, label, same};
use crate::journal::code::{Date, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::state::stored_books::kept;

/// A node lists this many of a bank's newest open instructions.
const LISTED: usize = 1_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct Instructions {
    /// The amount in fen and the confirmed reference, by bank, day and held trade. The reference is
    /// empty while the instruction is open.
    issued: BTreeMap<(u64, Date, u64), (i64, String)>,
}

kept!(Instructions: issued);

impl Instructions {
    pub(crate) fn issue(&mut self, key: (u64, Date, u64), fen: i64) {
        if fen != 0 {
            self.issued.insert(key, (fen, String::new()));
        }
    }

    pub(crate) fn compare(&self, bank: u64, found: &Reconciliation) -> CheckResult {
        let open = self.issued.iter().rev();
        let open = open.filter(|((of, ..), (_, reference))| *of == bank && reference.is_empty());
        let mut expected = open.take(LISTED).map(|((_, date, trade), (fen, _))| {
            let number = ["PAY", &date.to_string().replace('-', ""), &trade.to_string()].join("-");
            format!("{number}: {}", format_fen(*fen))
        });
        let mut listed = (found.open_instructions.iter().rev())
            .map(|it| format!("{}: {}", it.instruction_number, it.amount_yuan));
        loop {
            let (expected, listed) = (expected.next(), listed.next());
            if expected.is_none() && listed.is_none() {
                return Ok(());
            }
            let [expected, listed] = [expected, listed].map(|it| it.unwrap_or("none".to_owned()));
            same(label!("open payment instruction of bank {bank}"), expected, listed)?;
        }
    }
}

impl Auditor {
    pub(crate) fn confirm_instruction(&mut self, event: &Event) -> CheckResult {
        let EventKind::InstructionConfirmed { bank, date, trade, fen, ref reference, bank_date } =
            event.what
        else {
            return Ok(());
        };
        same("actor", format!("bank/{bank}").as_str(), institution(&event.actor))?;
        let days = (date.days(), beijing_days(event.ledger_time_ms));
        between("day of a payment between banks", days, bank_date.days())?;
        let issued = &mut self.controls.instructions.issued;
        let (instructed, earlier) =
            issued.insert((bank, date, trade), (fen, reference.clone())).unwrap_or_default();
        same("instructed amount of a confirmed payment, in fen", instructed, fen)?;
        if fen > 0 {
            self.payments.replace_reference(bank, earlier, reference)?;
        }
        Ok(())
    }
}
