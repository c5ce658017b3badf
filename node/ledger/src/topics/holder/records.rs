//! The stored form of accounts.

use super::account::Account;
use super::record;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::ledger::Ledger;
use crate::store::{FORMAT, Marked, Record};
use crate::topics::balances::Balances;

impl Account {
    /// Returns the encoded value of the account's record.
    pub(crate) fn to_record(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        self.write_record(&mut writer);
        writer.finish()
    }

    fn write_record(&self, writer: &mut Writer) {
        writer.u8(FORMAT);
        writer.raw(&self.uscc);
        writer.text(&self.name);
        Stored::write(&self.kind, writer);
    }
}

/// The record of an account's holder. The account's balances are in a separate record.
impl Record for record::Account {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        ledger.account_at(self.0)?.write_record(writer);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let account = Reader::whole_record(value, FORMAT, |reader| {
            Ok(Account {
                uscc: reader.array()?,
                name: reader.text()?.into_boxed_str(),
                kind: Stored::read(reader)?,
            })
        })?;
        ledger.holder.accounts.numbers().check_next(self.0.0.into(), "account")?;
        if let Some(other) = ledger.holder.by_uscc.get(&account.uscc, &ledger.holder.accounts) {
            return Err(format!("its credit code has account {} already", other.0));
        }
        let loading = (Marked::NOTHING, Marked::NOTHING);
        ledger.push_account(&loading, self.0, account, Balances::default());
        Ok(())
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        ledger.account_ids_after(0).map(Self)
    }
}
