//! Collects the postings that belong in the banks' payment instructions beside the trades, and
//! tracks how much the banks have been instructed to pay each other.
//!
//! An event belongs there if it moves money only between accounts, the reserve, a pledgee's
//! proceeds and other banks. Deposits, withdrawals, fees and suspense have their own procedures.

use std::collections::BTreeMap;

use crate::base::encoding::stored::stored_struct;
use crate::base::types::{AccountId, BankId, Date, DayState, Fen, Trade};
use crate::journal::{CashControl, CashEvent, EventKind, Posting};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::cash::record;

/// The account number of the payment line for a bank's control accounts. No holder has it.
const CONTROL_LINE: AccountId = AccountId(0);

/// The net receipts of a bank's control accounts in one day's payment instructions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ControlPayments {
    /// Repayments to the reserve, minus its loans.
    pub reserve: Fen,
    /// The proceeds that the bank receives as a pledgee.
    pub proceeds: Fen,
}

stored_struct!(ControlPayments: reserve, proceeds);

impl Ledger {
    /// Returns the number, counted from 1, of the first settlement day that is not delivered yet.
    /// A new payment belongs to that day, because banks may have executed the earlier instructions.
    pub(crate) fn next_instruction_day(&self) -> u32 {
        let is_delivered = self.all_days().last_key_value().is_none_or(|(_, day)| {
            matches!(day.underlying_state(), DayState::Delivered | DayState::Final)
        });
        self.days_opened().saturating_add(is_delivered.into())
    }

    fn instruction_day(&self, date: Date) -> u32 {
        u32::try_from(self.all_days().range(..=date).count()).unwrap_or(u32::MAX)
    }

    /// Adds an event's postings to the payment instructions, if they belong there.
    pub(crate) fn instruct_postings(&mut self, what: &EventKind, postings: &[Posting]) {
        if postings.is_empty()
            || self.replays(OldRule::InstructionsIgnorePostings)
            || !postings.iter().all(is_instructed)
        {
            return;
        }
        // A loan belongs to the day of the held trade that it pays for.
        let is_loan = matches!(what, EventKind::Cash(CashEvent::ReserveUsed { .. }));
        let day = if is_loan { self.days_opened() } else { self.next_instruction_day() };
        let mut nets: BTreeMap<_, Fen> = BTreeMap::new();
        for posting in postings {
            match *posting {
                Posting::Cash { account, bank, amount, .. } => {
                    add(nets.entry((bank, account)).or_default(), amount);
                }
                Posting::CashControl { control: CashControl::Interbank, .. }
                | Posting::Goods { .. }
                | Posting::GoodsControl { .. } => {}
                Posting::CashControl { bank, control, amount } => {
                    let mut sums = self
                        .cash
                        .instructed_controls
                        .get(&(day, bank))
                        .copied()
                        .unwrap_or_default();
                    let is_reserve = control == CashControl::Reserve;
                    add(if is_reserve { &mut sums.reserve } else { &mut sums.proceeds }, amount);
                    self.put(record::InstructedControls(day, bank), sums);
                }
            }
        }
        for ((bank, account), mut net) in nets.into_iter().filter(|(_, net)| net.0 != 0) {
            let key = record::InstructedPayment(day, bank, account);
            add(&mut net, self.cash.instructed_payments.find(key).map_or(Fen(0), |it| *it));
            self.put(key, net);
        }
    }

    pub(super) fn control_payments(&self, date: Date, bank: BankId) -> ControlPayments {
        let key = (self.instruction_day(date), bank);
        self.cash.instructed_controls.get(&key).copied().unwrap_or_default()
    }

    /// Returns the payments of a day's instructions that are not the price of a trade. Money
    /// received is positive. Account 0 stands for the bank's control accounts.
    #[must_use]
    pub fn posted_sides(&self, date: Date, bank: BankId) -> Vec<(AccountId, Fen)> {
        let day = self.instruction_day(date);
        let mut sides = self.repo_sides(day, bank);
        let key = |account| record::InstructedPayment(day, bank, AccountId(account));
        let payments = self.cash.instructed_payments.range(key(0)..=key(u32::MAX));
        sides.extend(payments.into_iter().map(|(key, net)| (key.2, *net)));
        if let Some(sums) = self.cash.instructed_controls.get(&(day, bank)) {
            sides.extend([(CONTROL_LINE, sums.reserve), (CONTROL_LINE, sums.proceeds)]);
        }
        sides
    }

    /// Returns the net amount that a bank will receive from other banks under instructions that
    /// are not issued yet.
    #[must_use]
    pub fn uninstructed_interbank(&self, bank: BankId) -> Fen {
        let known = self.cash.banks.get(bank);
        let known = known.filter(|_| !self.replays(OldRule::InstructionsIgnorePostings));
        let instructed = self.cash.instructed_interbank.get(&bank).map_or(0, |sum| sum.0);
        Fen(known.map_or(0, |it| it.books.interbank.0.saturating_sub(instructed)))
    }

    /// Issues each bank's instruction for a day whose delivery has just ended.
    pub(crate) fn instruct_delivery(&mut self, date: Date) {
        for bank in self.cash.banks.iter().map(|(id, _)| id).collect::<Vec<_>>() {
            let amount = self.uninstructed_interbank(bank);
            self.issue_instruction(record::Instruction(bank, date, 0), amount);
        }
    }

    /// Issues the two banks' instructions for a held trade that has just settled.
    pub(crate) fn instruct_held_trade(&mut self, date: Date, trade: &Trade) {
        if trade.buyer_bank != trade.seller_bank {
            let amount = trade.amount().unwrap_or_default();
            let key = |bank| record::Instruction(bank, date, trade.number.0);
            self.issue_instruction(key(trade.buyer_bank), super::negative(amount));
            self.issue_instruction(key(trade.seller_bank), amount);
        }
    }

    fn issue_instruction(&mut self, key: record::Instruction, amount: Fen) {
        self.instruct_interbank(key.0, amount);
        if amount.0 != 0 && !self.replays(OldRule::PaymentsAreUnnumbered) {
            self.put(key, super::Instruction { amount, paid: None });
        }
    }

    fn instruct_interbank(&mut self, bank: BankId, mut amount: Fen) {
        if amount.0 != 0 && !self.replays(OldRule::InstructionsIgnorePostings) {
            self.note_opening_balances();
            add(
                &mut amount,
                self.cash.instructed_interbank.get(&bank).copied().unwrap_or_default(),
            );
            self.put(record::InstructedInterbank(bank), amount);
        }
    }
}

fn is_instructed(posting: &Posting) -> bool {
    let Posting::CashControl { control, .. } = posting else { return true };
    match control {
        CashControl::Interbank | CashControl::Reserve | CashControl::Proceeds => true,
        CashControl::Deposited
        | CashControl::Withdrawn
        | CashControl::Fees
        | CashControl::Suspense => false,
    }
}

fn add(sum: &mut Fen, amount: Fen) {
    sum.0 = sum.0.saturating_add(amount.0);
}
