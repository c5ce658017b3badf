//! Remembers the reserve's loans for each trade, so that the trade's reversal can repay them.

use std::collections::BTreeMap;

use super::ReversedTrade;
use super::awaited::Awaited;
use crate::auditor::Auditor;
use crate::journal::code::{CashPart, Date, Instrument};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

/// The loans that make up one debt, by day and trade number.
type Debt = BTreeMap<(Date, u64), Loan>;

#[derive(Debug, Clone, Default)]
pub(super) struct Loans {
    /// The loans to buyers, by account and bank.
    money: BTreeMap<(u64, u64), Debt>,
    /// The loans to sellers, by account and instrument.
    allowances: BTreeMap<(u64, Instrument), Debt>,
}

kept!(Loans: money, allowances);

#[derive(Debug, Clone, Copy, Default)]
struct Loan {
    /// The lent fen or tonnes.
    amount: i64,
    /// The bank under which the loan's security is recorded, if the loan is secured.
    secured_at: Option<u64>,
}

kept!(Loan: amount, secured_at);

/// The debts and the securities that the reversal of one trade ends.
#[derive(Debug, Clone, Copy)]
pub(super) struct TradeLoans {
    pub(super) owed_fen: i64,
    pub(super) owed_tonnes: i64,
    pub(super) pledged_tonnes: i64,
    pub(super) locked_fen: i64,
}

impl Loans {
    pub(super) fn note(&mut self, event: &Event) {
        match event.what {
            EventKind::ReserveUsed { date, trade, .. } => {
                for posting in &event.postings {
                    if let Posting::Cash { account, bank, fen, .. } = *posting {
                        loan(&mut self.money, (account, bank), (date, trade)).amount = fen;
                    }
                }
            }
            EventKind::TonnesCovered { date, trade, seller, instrument, .. } => {
                if let lent @ 1.. = lent_tonnes(event, seller) {
                    loan(&mut self.allowances, (seller, instrument), (date, trade)).amount = lent;
                }
            }
            EventKind::CoverSecured { date, trade, account, bank, .. } => {
                loan(&mut self.money, (account, bank), (date, trade)).secured_at = Some(bank);
            }
            EventKind::ProceedsLocked { date, trade, account, bank, instrument, .. } => {
                loan(&mut self.allowances, (account, instrument), (date, trade)).secured_at =
                    Some(bank);
            }
            EventKind::ReserveRepaid { claim_fen: 0 } => {
                for debt in event.postings.iter().filter_map(|it| it.account().zip(it.bank())) {
                    self.money.remove(&debt);
                }
            }
            EventKind::SecurityTaken { account, bank, claim_fen: 0, .. } => {
                self.money.remove(&(account, bank));
            }
            EventKind::TonnesReturned { account, instrument, owed: 0 }
            | EventKind::LockedProceedsTaken { account, instrument, owed: 0, .. } => {
                self.allowances.remove(&(account, instrument));
            }
            EventKind::SecurityTaken { account, bank, .. } => {
                mark_unsecured(self.money.get_mut(&(account, bank)), bank);
            }
            EventKind::LockedProceedsTaken { account, bank, instrument, .. } => {
                mark_unsecured(self.allowances.get_mut(&(account, instrument)), bank);
            }
            _ => {}
        }
    }
}

fn loan<K: Ord>(debts: &mut BTreeMap<K, Debt>, debt: K, trade: (Date, u64)) -> &mut Loan {
    debts.entry(debt).or_default().entry(trade).or_default()
}

fn mark_unsecured(debt: Option<&mut Debt>, bank: u64) {
    for loan in debt.into_iter().flat_map(Debt::values_mut) {
        loan.secured_at.take_if(|at| *at == bank);
    }
}

/// Returns the allowances that the reserve lent to deliver a seller's trade, without those taken
/// from the seller's own account.
pub(crate) fn lent_tonnes(event: &Event, seller: u64) -> i64 {
    let lent = event.postings.iter().map(|posting| match *posting {
        Posting::Goods { account, tonnes: tonnes @ ..0, .. } if account != seller => tonnes,
        _ => 0,
    });
    lent.fold(0, i64::saturating_sub)
}

impl Auditor {
    /// Forgets the loans for a reversed trade, and takes their part out of the parties' securities.
    pub(super) fn end_loans(&mut self, key: (Date, u64), trade: &ReversedTrade) -> TradeLoans {
        let ReversedTrade { buyer, seller, buyer_bank, seller_bank, instrument, tonnes, fen } =
            *trade;
        let take =
            |debt: Option<&mut Debt>| debt.and_then(|it| it.remove(&key)).unwrap_or_default();
        let money = take(self.controls.loans.money.get_mut(&(buyer, buyer_bank)));
        let goods = take(self.controls.loans.allowances.get_mut(&(seller, instrument)));
        let loans = TradeLoans {
            owed_fen: money.amount.min(self.dues.fen_owed((buyer, buyer_bank))),
            owed_tonnes: goods.amount.min(self.dues.tonnes_owed(seller, instrument)),
            pledged_tonnes: money.secured_at.map_or(0, |_| tonnes),
            locked_fen: goods.secured_at.map_or(0, |_| goods.amount.saturating_mul(fen / tonnes)),
        };
        self.shrink_security((buyer, buyer_bank), instrument, loans.pledged_tonnes);
        self.shrink_locked_proceeds((seller, instrument, seller_bank), loans.locked_fen);
        loans
    }

    /// Returns the events that must repay the loans for a reversed trade.
    pub(super) fn repayments(&self, trade: &ReversedTrade, loans: TradeLoans) -> Vec<Awaited> {
        let mut follows = Vec::new();
        if loans.owed_fen > 0 {
            let (account, bank, part) = (trade.buyer, trade.buyer_bank, CashPart::Available);
            let debit = Posting::Cash { account, bank, part, fen: -loans.owed_fen };
            follows.push(Awaited::Repayment { debit });
        }
        if loans.owed_tonnes > 0 {
            let (account, instrument) = (trade.seller, trade.instrument);
            let owed = self.dues.tonnes_owed(account, instrument) - loans.owed_tonnes;
            let what = EventKind::TonnesReturned { account, instrument, owed };
            follows.push(Awaited::consequence(what, loans.owed_tonnes));
        }
        follows
    }
}
