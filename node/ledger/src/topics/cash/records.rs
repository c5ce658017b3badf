//! Records of banks' control accounts and of open withdrawals.

use super::bank::BankBooks;
use super::{ControlAccounts, OpenWithdrawal, OwnMoney, ReportedBalance, record};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::base::types::Fen;
use crate::ledger::Ledger;
use crate::store::{FORMAT, Marked, Record, Table as _, TableRecord as _};

stored_struct!(ControlAccounts: fees, reserve, suspense, withdrawn);
stored_struct!(ReportedBalance: as_of, balance, reported_at);
stored_struct!(OwnMoney: control_accounts, withdrawals, reported);
stored_struct!(OpenWithdrawal: number, account, bank, amount, requested_at);

/// A withdrawal's record omits the withdrawal's number, because the record's key holds it.
impl Record for record::Withdrawal {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let OpenWithdrawal { account, bank, amount, requested_at, .. } =
            Self::table(ledger).get(self)?;
        writer.u8(FORMAT);
        account.write(writer);
        bank.write(writer);
        amount.write(writer);
        requested_at.write(writer);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let mut reader = Reader::record(value, FORMAT)?;
        let withdrawal = OpenWithdrawal {
            number: self.0,
            account: Stored::read(&mut reader)?,
            bank: Stored::read(&mut reader)?,
            amount: Stored::read(&mut reader)?,
            requested_at: Stored::read(&mut reader)?,
        };
        reader.finish()?;
        Self::table_mut(ledger).open(&Marked::NOTHING).load(self, withdrawal)
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        Self::table(ledger).keys()
    }
}

impl Stored for BankBooks {
    fn write(&self, writer: &mut Writer) {
        writer.text(&self.name);
        writer.i64(self.deposited.0);
        writer.i64(self.interbank.0);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self {
            name: reader.text()?,
            deposited: Fen(reader.i64()?),
            interbank: Fen(reader.i64()?),
        })
    }
}
