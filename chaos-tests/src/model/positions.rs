//! Goods and money: what each account has, where.

use std::collections::BTreeMap;

use registry_ledger::{AccountId, BankId, Holding, InstrumentCode, Quantity};

/// The positions that this part of the market uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Position {
    Registered,
    Trading,
    PendingIn,
    PendingOut,
    Pledged,
    Frozen,
}

/// Every balance that was ever changed.
#[derive(Clone, Debug, Default)]
pub(super) struct Positions {
    goods: BTreeMap<(AccountId, InstrumentCode), BTreeMap<Position, i128>>,
    cash: BTreeMap<(AccountId, BankId), i128>,
}

impl Positions {
    pub(super) fn post_goods(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        position: Position,
        tonnes: i128,
    ) {
        *self.goods.entry((account, instrument)).or_default().entry(position).or_default() +=
            tonnes;
    }

    pub(super) fn post_cash(&mut self, account: AccountId, bank: BankId, fen: i128) {
        *self.cash.entry((account, bank)).or_default() += fen;
    }

    pub(super) fn goods(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        position: Position,
    ) -> i128 {
        let held = self.goods.get(&(account, instrument));
        held.and_then(|held| held.get(&position)).copied().unwrap_or_default()
    }

    pub(super) fn cash(&self, account: AccountId, bank: BankId) -> i128 {
        self.cash.get(&(account, bank)).copied().unwrap_or_default()
    }

    pub(super) fn holding(&self, account: AccountId, instrument: InstrumentCode) -> Holding {
        let quantity = |position| Quantity(fits(self.goods(account, instrument, position)));
        Holding {
            registered: quantity(Position::Registered),
            trading: quantity(Position::Trading),
            pending_in: quantity(Position::PendingIn),
            pending_out: quantity(Position::PendingOut),
            pledged: quantity(Position::Pledged),
            frozen: quantity(Position::Frozen),
        }
    }

    /// Everything of one instrument, whoever holds it wherever.
    pub(super) fn held(&self, instrument: InstrumentCode) -> i128 {
        let of_instrument = self.goods.iter().filter(|((_, code), _)| *code == instrument);
        of_instrument.flat_map(|(_, held)| held.values()).sum()
    }

    /// What each account has of each instrument in the other positions.
    pub(super) fn all_but(&self, left_out: Position) -> Vec<(AccountId, InstrumentCode, i128)> {
        let sum = |held: &BTreeMap<Position, i128>| {
            held.iter().filter(|(at, _)| **at != left_out).map(|(_, tonnes)| tonnes).sum()
        };
        self.goods.iter().map(|((account, code), held)| (*account, *code, sum(held))).collect()
    }

    /// All sub-ledgers of one bank.
    pub(super) fn at_bank(&self, bank: BankId) -> i128 {
        self.cash.iter().filter(|((_, at), _)| *at == bank).map(|(_, fen)| fen).sum()
    }

    /// The instruments an account ever held.
    pub(super) fn instruments_of(&self, account: AccountId) -> Vec<InstrumentCode> {
        self.goods.keys().filter(|(of, _)| *of == account).map(|(_, code)| *code).collect()
    }

    /// The banks where an account ever had money.
    pub(super) fn banks_of(&self, account: AccountId) -> Vec<BankId> {
        self.cash.keys().filter(|(of, _)| *of == account).map(|(_, bank)| *bank).collect()
    }

    /// Yesterday's purchases can be sold from today.
    pub(super) fn release_pending_in(&mut self) {
        for held in self.goods.values_mut() {
            let bought = held.remove(&Position::PendingIn).unwrap_or_default();
            *held.entry(Position::Trading).or_default() += bought;
        }
    }
}

/// The ledger counts in 64 bits; the model's wider sums have to fit.
pub(super) fn fits(sum: i128) -> i64 {
    i64::try_from(sum).expect("the rules keep every sum within 64 bits")
}
