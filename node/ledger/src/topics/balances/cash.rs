//! An account's money at each of its banks.

use crate::base::types::BankId;
use crate::receipt::CashBalance;

/// An account's cash balance at each bank. A `SmallVec` would be 8 bytes larger than this enum, and
/// would not fit in the 128 bytes of [`Balances`](super::Balances).
#[derive(Clone, Debug, Default)]
pub(super) enum CashByBank {
    #[default]
    None,
    One(BankId, CashBalance),
    /// Two or more balances, sorted by bank.
    Many(Box<[(BankId, CashBalance)]>),
}

impl CashByBank {
    pub(super) fn len(&self) -> usize {
        match self {
            Self::None => 0,
            Self::One(..) => 1,
            Self::Many(all) => all.len(),
        }
    }

    /// Iterates over the balances in order of bank.
    pub(super) fn iter(&self) -> impl Iterator<Item = (BankId, CashBalance)> {
        let (one, many) = match self {
            Self::None => (None, &[][..]),
            Self::One(bank, balance) => (Some((*bank, *balance)), &[][..]),
            Self::Many(all) => (None, &all[..]),
        };
        one.into_iter().chain(many.iter().copied())
    }

    pub(super) fn get(&self, bank: BankId) -> CashBalance {
        self.iter().find(|(at, _)| *at == bank).map(|(_, balance)| balance).unwrap_or_default()
    }

    pub(super) fn set(&mut self, bank: BankId, balance: CashBalance) {
        let known = match self {
            Self::None => return *self = Self::One(bank, balance),
            Self::One(at, known) => (*at == bank).then_some(known),
            Self::Many(all) => all.iter_mut().find(|(at, _)| *at == bank).map(|(_, known)| known),
        };
        if let Some(known) = known {
            *known = balance;
            return;
        }
        let mut all: Vec<_> = self.iter().collect();
        all.insert(all.partition_point(|(at, _)| *at < bank), (bank, balance));
        *self = Self::Many(all.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::types::Fen;

    #[test]
    fn banks_stay_in_order_and_each_has_its_last_balance() {
        let balance = |fen| CashBalance { available: Fen(fen), pending_out: Fen(0) };
        let mut cash = CashByBank::default();
        for (bank, fen) in [(103, 1), (103, 2), (101, 3), (102, 4), (101, 5)] {
            cash.set(BankId(bank), balance(fen));
            assert_eq!(cash.get(BankId(bank)), balance(fen));
            assert_eq!(cash.get(BankId(104)), CashBalance::default());
        }
        let all: Vec<_> = cash.iter().map(|(bank, it)| (bank.0, it.available.0)).collect();
        assert_eq!((all, cash.len()), (vec![(101, 5), (102, 4), (103, 2)], 3));
    }
}
