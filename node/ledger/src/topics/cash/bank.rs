//! Settlement banks and the money they report.

use super::{CashEvent, messages, record};
use crate::base::encoding::codec::Problem;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, Posting};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::store::Table;
use crate::topics::cash::{OwnMoney, positive_amount};
use crate::topics::holder::account::overflow;

/// One settlement bank (结算银行). The money that it must hold is [`Bank::balance`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Bank {
    pub(crate) books: BankBooks,
    pub(crate) own: OwnMoney,
    /// The money that the bank has received, as a pledgee, from sales of collateral.
    pub(crate) proceeds: Fen,
}

/// A bank's name and the money that it has received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BankBooks {
    pub(crate) name: String,
    /// Total deposits from outside the market.
    pub(crate) deposited: Fen,
    /// Net amount received from the other settlement banks. The sum over all banks is 0.
    pub(crate) interbank: Fen,
}

impl Bank {
    /// Returns the amount that the bank must hold.
    pub(crate) fn balance(&self) -> Fen {
        // Cannot overflow: deposits plus interbank receipts are at most the total deposits of the
        // whole market, and that total fits in a `Fen`.
        let came = self.books.deposited.checked_add(self.books.interbank);
        came.and_then(|came| came.checked_sub(self.own.control_accounts.withdrawn))
            .unwrap_or_default()
    }
}

/// All settlement banks, indexed by bank code.
#[derive(Clone, Debug, Default)]
pub(crate) struct Banks {
    by_code: Vec<Option<Bank>>,
}

impl Banks {
    pub(crate) fn get(&self, id: BankId) -> Option<&Bank> {
        self.by_code.get(usize::from(id.0))?.as_ref()
    }

    fn get_mut(&mut self, id: BankId) -> Option<&mut Bank> {
        self.by_code.get_mut(usize::from(id.0))?.as_mut()
    }

    /// Iterates over the banks in order of code.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (BankId, &Bank)> {
        (0..).zip(&self.by_code).filter_map(|(id, bank)| Some((BankId(id), bank.as_ref()?)))
    }
}

impl Table<record::Bank> for Banks {
    type Value = BankBooks;

    fn get(&self, record::Bank(id): record::Bank) -> Option<&BankBooks> {
        self.get(id).map(|bank| &bank.books)
    }

    /// Admits a bank that has no money yet.
    fn put(&mut self, record::Bank(id): record::Bank, books: BankBooks) {
        let place = usize::from(id.0);
        if self.by_code.len() <= place {
            self.by_code.resize(place.saturating_add(1), None);
        }
        if let Some(slot) = self.by_code.get_mut(place) {
            *slot = Some(Bank { books, own: OwnMoney::default(), proceeds: Fen(0) });
        }
    }

    fn keys(&self) -> impl Iterator<Item = record::Bank> {
        self.iter().map(|(id, _)| record::Bank(id))
    }

    fn change(&mut self, record::Bank(id): record::Bank, change: impl FnOnce(&mut BankBooks)) {
        if let Some(bank) = self.get_mut(id) {
            change(&mut bank.books);
        }
    }
}

/// Implements `Table` for the fields of `Bank` that are stored as separate records.
macro_rules! parts {
    ($($record:ident: $part:ident, $type:ty;)+) => {$(
        impl Table<record::$record> for Banks {
            type Value = $type;

            fn get(&self, record::$record(id): record::$record) -> Option<&$type> {
                self.get(id).map(|bank| &bank.$part)
            }

            fn put(&mut self, key: record::$record, part: $type) {
                self.change(key, |own| *own = part);
            }

            fn keys(&self) -> impl Iterator<Item = record::$record> {
                self.iter().map(|(id, _)| record::$record(id))
            }

            fn change(&mut self, key: record::$record, change: impl FnOnce(&mut $type)) {
                if let Some(bank) = self.get_mut(key.0) {
                    change(&mut bank.$part);
                }
            }

            fn load(&mut self, key: record::$record, part: $type) -> Result<(), Problem> {
                self.get_mut(key.0).ok_or("its bank is missing")?.$part = part;
                Ok(())
            }
        }
    )+};
}

parts! {
    ControlAccounts: own, OwnMoney;
    Proceeds: proceeds, Fen;
}

impl Ledger {
    /// Returns the bank, or a rejection that names `field`.
    pub(crate) fn known_bank(&self, bank: BankId, field: &str) -> Result<&Bank, Rejection> {
        self.cash.banks.get(bank).ok_or_else(|| {
            Rejection::new(Reason::UnknownBank, field, messages::unknown_bank(bank.0))
        })
    }

    pub(crate) fn open_bank(&mut self, bank: BankId, name: &str) -> Result<Receipt, Rejection> {
        if !(100..=999).contains(&bank.0) {
            return Err(Rejection::new(
                Reason::OutOfRange,
                "bank_id",
                messages::bank_id_out_of_range(bank.0),
            ));
        }
        text::check_line(name, "name")?;
        if let Some(existing) = self.cash.banks.get(bank) {
            return Err(Rejection::new(
                Reason::BankExists,
                "bank_id",
                messages::bank_exists(bank.0, &existing.books.name),
            ));
        }

        let (deposited, interbank) = (Fen(0), Fen(0));
        self.put(record::Bank(bank), BankBooks { name: name.to_owned(), deposited, interbank });
        self.record(CashEvent::BankOpened { bank, name: name.to_owned() }, Vec::new());
        Ok(Receipt::Done)
    }

    pub(crate) fn deposit(
        &mut self,
        account: AccountId,
        bank: BankId,
        amount: Fen,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "amount_yuan";
        let mut balance = self.known_balances(account, "account_id")?.cash(bank);
        let deposited = self.known_bank(bank, "bank_id")?.books.deposited;
        positive_amount(amount)?;
        self.check_deposit_fits(amount)?;
        let deposited = deposited.checked_add(amount).ok_or_else(|| overflow(FIELD))?;
        balance.available = balance.available.checked_add(amount).ok_or_else(|| overflow(FIELD))?;

        self.set_deposited(bank, deposited);
        if let Some(holder) = self.balances_mut(account) {
            holder.set_cash(bank, balance);
        }
        let position = CashPosition::Available;
        let paid_in = Posting::Cash { account, bank, position, amount };
        self.record(CashEvent::Deposited {}, vec![paid_in, from_outside(bank, amount)]);
        Ok(Receipt::Cash(bank, balance))
    }

    pub(crate) fn all_banks(&self) -> &Banks {
        &self.cash.banks
    }

    /// Returns the actor that submitted a bank's latest balance report.
    pub(crate) fn reporter_of(&self, bank: BankId) -> Option<&String> {
        self.cash.reporters.get(&bank)
    }

    /// Stores a bank's position against the other banks.
    pub(crate) fn set_interbank(&mut self, bank: BankId, interbank: Fen) {
        self.change(record::Bank(bank), |books| books.interbank = interbank);
    }

    pub(crate) fn proceeds(&self, bank: BankId) -> Fen {
        self.cash.banks.get(bank).map_or(Fen(0), |bank: &Bank| bank.proceeds)
    }

    pub(crate) fn set_proceeds(&mut self, bank: BankId, proceeds: Fen) {
        self.put(record::Proceeds(bank), proceeds);
    }
}

impl Ledger {
    /// Checks that the market's total deposits plus `amount` fit in a `Fen`. This ensures that no
    /// later transfer between accounts, control accounts or banks can overflow.
    pub(crate) fn check_deposit_fits(&self, amount: Fen) -> Result<(), Rejection> {
        let sum = self
            .cash
            .banks
            .iter()
            .try_fold(amount, |sum, (_, bank)| sum.checked_add(bank.books.deposited));
        sum.map(|_| ()).ok_or_else(|| overflow("amount_yuan"))
    }
}

/// Returns the posting that balances a deposit: it debits `amount` from the bank's `Deposited`
/// control account.
pub(crate) fn from_outside(bank: BankId, amount: Fen) -> Posting {
    let amount = Fen(amount.0.saturating_neg());
    Posting::CashControl { bank, control: CashControl::Deposited, amount }
}
