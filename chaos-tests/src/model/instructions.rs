//! The payment instructions of each day, and the interbank amounts that they contain.

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, BankId, ControlPayments, Date, Fen, PaymentInstructions, PaymentLine, Trade,
    TradeStatus,
};
use sha2::{Digest, Sha256};

use super::day::amount;
use super::positions::fits;
use super::{Model, Planted};

/// The payer or the receiver of an instructed payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Party {
    Account(AccountId),
    Reserve,
    /// The bank, as a pledgee.
    Proceeds,
}

/// The amount that a party receives at a bank. It is negative for the payer.
pub(super) type Side = (Party, BankId, i128);

impl Model {
    /// Adds a payment within one bank to the next instructions.
    pub(super) fn instruct_payment(
        &mut self,
        bank: BankId,
        payer: Party,
        receiver: Party,
        fen: i128,
    ) {
        self.instruct_sides(&[(payer, bank, -fen), (receiver, bank, fen)]);
    }

    /// Adds the net amounts of one event to the next instructions.
    pub(super) fn instruct_sides(&mut self, sides: &[Side]) {
        let mut nets = BTreeMap::<_, i128>::new();
        for (party, bank, fen) in sides {
            *nets.entry((*party, *bank)).or_default() += fen;
        }
        nets.retain(|_, fen| *fen != 0);
        self.other_sides.extend(nets.into_iter().map(|((party, bank), fen)| (party, bank, fen)));
    }

    /// Adds the reserve's loan to a buyer to the instructions of the trade's own day.
    pub(super) fn instruct_loan(&mut self, date: Date, trade: &Trade, fen: i128) {
        if !self.plants(Planted::LoanNotInstructed) {
            let (buyer, bank) = (Party::Account(trade.buyer), trade.buyer_bank);
            self.day_mut(date)
                .other_sides
                .extend([(Party::Reserve, bank, -fen), (buyer, bank, fen)]);
        }
    }

    pub(super) fn instruct_interbank_amounts(&mut self, date: Date) {
        for id in self.banks.keys().copied().collect::<Vec<_>>() {
            let booked: i128 = self.banks[&id].interbank.iter().sum();
            let open = booked - self.instructed_interbank.get(&id).unwrap_or(&0);
            self.issue_instruction(id, date, registry_ledger::TradeNumber(0), open);
        }
    }

    pub(super) fn instruct_held_trade(&mut self, date: Date, trade: &Trade) {
        if trade.buyer_bank != trade.seller_bank {
            self.issue_instruction(trade.buyer_bank, date, trade.number, -amount(trade));
            self.issue_instruction(trade.seller_bank, date, trade.number, amount(trade));
        }
    }

    /// The balance of a bank that has executed all of its instructions.
    pub(super) fn instructed_balance(&self, bank: BankId) -> i128 {
        if self.plants(Planted::UninstructedMoneyCounts) {
            return self.must_hold(bank);
        }
        let booked: i128 = self.banks[&bank].interbank.iter().sum();
        self.must_hold(bank) - booked + self.instructed_interbank.get(&bank).unwrap_or(&0)
    }

    /// Returns a bank's payment instructions for a day, summed from its trades and other payments.
    pub(super) fn instructions(&self, date: Date, bank: BankId) -> PaymentInstructions {
        let day = &self.days[&date];
        let (mut nets, mut interbank) = (BTreeMap::<AccountId, i128>::new(), 0);
        for deal in &day.deals {
            let leaves_covered_out = self.plants(Planted::CoveredTradeNotPaid);
            match deal.status {
                TradeStatus::Delivered => {}
                TradeStatus::Covered if !leaves_covered_out => {}
                _ => continue,
            }
            let (trade, fen) = (&deal.trade, amount(&deal.trade));
            if trade.seller_bank == bank {
                *nets.entry(trade.seller).or_default() += fen;
            }
            if trade.buyer_bank == bank {
                *nets.entry(trade.buyer).or_default() -= fen;
            }
            if trade.buyer_bank != trade.seller_bank {
                interbank += if trade.seller_bank == bank { fen } else { 0 };
                interbank -= if trade.buyer_bank == bank { fen } else { 0 };
            }
        }
        let mut controls = ControlPayments::default();
        for (party, _, fen) in day.other_sides.iter().filter(|(_, at, _)| *at == bank) {
            let mut line = AccountId(0);
            match party {
                Party::Account(account) => line = *account,
                Party::Reserve => controls.reserve.0 += fits(*fen),
                Party::Proceeds => controls.proceeds.0 += fits(*fen),
            }
            *nets.entry(line).or_default() += fen;
            interbank += fen;
        }
        let mut bytes = b"registry.v1.payments\0".to_vec();
        bytes.extend(date.yyyymmdd().to_be_bytes());
        bytes.extend(u32::from(bank.0).to_be_bytes());
        bytes.extend((nets.len() as u32).to_be_bytes());
        for (account, net) in &nets {
            bytes.extend(u64::from(account.0).to_be_bytes());
            bytes.extend(fits(*net).to_be_bytes());
        }
        let sum = |of: fn(i128) -> i128| Fen(fits(nets.values().map(|net| of(*net)).sum()));
        PaymentInstructions {
            date,
            bank,
            received: sum(|net| net.max(0)),
            paid: sum(|net| (-net).max(0)),
            interbank: Fen(fits(interbank)),
            controls,
            held_trades: day.held().len() as u64,
            sha256: Sha256::digest(bytes).into(),
            lines: nets
                .into_iter()
                .map(|(account, net)| PaymentLine { account, net: Fen(fits(net)) })
                .collect(),
        }
    }
}
