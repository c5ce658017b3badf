//! Applies the events of the topic `cash` to the auditor's books.

use super::{Auditor, without_check};
use crate::cluster::AUTOMATIC_DAYS;
use crate::controls::actors::{bank_of, by_role};
use crate::finding::{CheckResult, same};
use crate::journal::event::{Event, EventKind};

/// First rules version in which a payment is booked only once per bank reference.
const PAYMENTS_HAVE_REFERENCES: u32 = 5;

impl Auditor {
    pub(super) fn check_cash_event(&mut self, event: &Event) -> CheckResult {
        let rules_version = self.cluster.rules_version();
        match &event.what {
            EventKind::BankOpened { bank, name } => self.books.open_bank(*bank, name)?,
            EventKind::WithdrawalRequested { .. } | EventKind::ReserveRepaid { .. } => {
                if matches!(event.what, EventKind::WithdrawalRequested { .. }) {
                    self.check_bank_not_short(event)?;
                }
                self.books.must_be_free(&event.postings)?;
                self.dues.take(event)?;
            }
            EventKind::WithdrawalConfirmed { .. } | EventKind::WithdrawalRejected { .. } => {
                self.dues.take(event)?;
            }
            EventKind::FeeCharged { .. } => self.books.must_be_free(&event.postings)?,
            EventKind::BalanceReported { bank, as_of, balance_fen } => {
                self.books.bank_mut(*bank)?.reported =
                    Some((*as_of, *balance_fen, event.ledger_time_ms));
            }
            EventKind::PaymentReferenced { bank, reference } => {
                let known = rules_version >= PAYMENTS_HAVE_REFERENCES;
                same("whether the rules in force support payment references", true, known)?;
                self.payments.refer(event, *bank, reference)?;
            }
            EventKind::PaymentDated { bank, date, amount_fen, .. } => {
                self.controls.balances.backdate(event, *bank, *date, *amount_fen)?;
            }
            EventKind::SettlementAccountSet { bank, .. } => {
                self.books.bank_mut(*bank)?;
                if bank_of(&event.actor) != Some(*bank) {
                    by_role(event, "registry")?;
                }
            }
            EventKind::InstructionConfirmed { .. } => self.confirm_instruction(event)?,
            EventKind::PaymentMatched { .. } => self.payments.match_entry(event)?,
            EventKind::TradingFeesCharged { account, through, .. } => {
                // The ledger collects fees while the exchange or the leader advances a day.
                if rules_version < AUTOMATIC_DAYS
                    || (by_role(event, "exchange").is_err() && by_role(event, "node").is_err())
                {
                    by_role(event, "registry")?;
                }
                self.books.account(*account)?;
                self.books.must_be_free(&event.postings)?;
                self.must_be_final(*through)?;
                self.fees.charge(event)?;
            }
            _ => return Err(without_check(event)),
        }
        Ok(())
    }
}
