//! Records that do not belong to a settlement day: genesis, clock, holidays, instruments, banks,
//! accounts and proposals.

use std::collections::BTreeSet;
use std::sync::Arc;

use sha2::{Digest as _, Sha256};

use crate::balances::Balances;
use crate::cash::bank::BankBooks;
use crate::cluster::Topology;
use crate::controls::maker_checker::{Counters, Proposal};
use crate::encoding::codec::{Problem, Reader, Writer};
use crate::encoding::stored::Stored;
use crate::entry::{Genesis, Member};
use crate::holder::account::Account;
use crate::instrument::Instrument;
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::records::table::{Marked, Record, TYPICAL_RECORD_BYTES, Table as _, TableRecord as _};
use crate::records::{FORMAT, record};
use crate::types::{AccountId, Date, Fen, LedgerTime, Price, Quantity};

/// Decodes a record's whole value, and fails if bytes are left over.
fn read<T>(
    value: &[u8],
    read: impl FnOnce(&mut Reader<'_>) -> Result<T, Problem>,
) -> Result<T, Problem> {
    let mut reader = Reader::record(value, FORMAT)?;
    let found = read(&mut reader)?;
    reader.finish()?;
    Ok(found)
}

impl Record for record::Genesis {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let genesis = ledger.genesis.as_ref()?;
        writer.u8(FORMAT);
        writer.text(&genesis.cluster_id);
        writer.text(&genesis.layout);
        writer.count(genesis.cities.len());
        for (city, members) in &genesis.cities {
            writer.text(city);
            writer.count(members.len());
            for member in members {
                writer.u64(member.node_id);
                writer.raw(&member.storage_id);
            }
        }
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let genesis = read(value, |reader| {
            Ok(Genesis {
                cluster_id: reader.text()?,
                layout: reader.text()?,
                cities: reader.list(|reader| Ok((reader.text()?, reader.list(member)?)))?,
            })
        })?;
        *ledger.topology.open(&Marked::NOTHING) = Some(Arc::new(Topology::founded(&genesis)));
        *ledger.genesis.open(&Marked::NOTHING) = Some(genesis);
        Ok(())
    }

    fn keys(_: &Ledger) -> impl Iterator<Item = Self> {
        [Self()].into_iter()
    }
}

fn member(reader: &mut Reader<'_>) -> Result<Member, Problem> {
    Ok(Member { node_id: reader.u64()?, storage_id: reader.array()? })
}

/// The record that holds ledger time and the sequence number of the next response record. It does
/// not exist until the first log entry is applied.
impl Record for record::Clock {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        if ledger.now() == LedgerTime::default() && ledger.answers.next_ordinal == 0 {
            return None;
        }
        writer.u8(FORMAT);
        writer.i64(ledger.now().0);
        writer.u64(ledger.answers.next_ordinal);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let (now, next_ordinal) =
            read(value, |reader| Ok((LedgerTime(reader.i64()?), reader.u64()?)))?;
        *ledger.now.open(&Marked::NOTHING) = now;
        ledger.answers.open(&Marked::NOTHING).next_ordinal = next_ordinal;
        Ok(())
    }

    fn keys(_: &Ledger) -> impl Iterator<Item = Self> {
        [Self()].into_iter()
    }
}

/// The encoding of the set of holidays.
impl Stored for BTreeSet<Date> {
    fn write(&self, writer: &mut Writer) {
        writer.count(self.len());
        self.iter().for_each(|date| writer.date(*date));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(reader.list(Reader::date)?.into_iter().collect())
    }
}

impl Stored for Instrument {
    fn write(&self, writer: &mut Writer) {
        writer.i64(self.issued.0);
        writer.i64(self.held.0);
        writer.i64(self.last_close.0);
        writer.option(self.last_close_date, Writer::date);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self {
            issued: Quantity(reader.i64()?),
            held: Quantity(reader.i64()?),
            last_close: Price(reader.i64()?),
            last_close_date: reader.option(Reader::date)?,
        })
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

impl Stored for Counters {
    fn write(&self, writer: &mut Writer) {
        writer.u64(self.proposals);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self { proposals: reader.u64()? })
    }
}

impl Record for record::Proposal {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let proposal = Self::table(ledger).get(self)?;
        writer.u8(FORMAT);
        writer.text(&proposal.maker);
        writer.i64(proposal.proposed_at.0);
        writer.i64(proposal.expires_at.0);
        writer.count(proposal.content.len());
        writer.raw(&proposal.content);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let proposal = read(value, |reader| {
            let maker = reader.text()?;
            let (proposed_at, expires_at) = (LedgerTime(reader.i64()?), LedgerTime(reader.i64()?));
            let length = usize::try_from(reader.u32()?).map_err(|e| e.to_string())?;
            let content = reader.take(length)?.to_vec();
            let content_sha256 = Sha256::digest(&content).into();
            Ok(Proposal { id: self.0, maker, proposed_at, expires_at, content, content_sha256 })
        })?;
        Self::table_mut(ledger).open(&Marked::NOTHING).load(self, proposal)
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        Self::table(ledger).keys()
    }

    fn expected_bytes(self, ledger: &Ledger) -> usize {
        let content = Self::table(ledger).get(self).map_or(0, |proposal| proposal.content.len());
        content.saturating_add(TYPICAL_RECORD_BYTES)
    }
}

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
        let account = read(value, |reader| {
            Ok(Account {
                uscc: reader.array()?,
                name: reader.text()?.into_boxed_str(),
                kind: Stored::read(reader)?,
            })
        })?;
        let before = ledger.accounts.len();
        if before.checked_add(1) != usize::try_from(self.0.0).ok() {
            return Err(format!("follows account {before}"));
        }
        if let Some(other) = ledger.by_uscc.get(&account.uscc, &ledger.accounts) {
            return Err(format!("its credit code has account {} already", other.0));
        }
        let loading = (Marked::NOTHING, Marked::NOTHING);
        ledger.push_account(&loading, self.0, account, Balances::default());
        Ok(())
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        (1..=ledger.account_count()).map(|number| Self(AccountId(number)))
    }
}

/// Returns a holding's positions in their encoding order.
pub(crate) fn positions(holding: &Holding) -> [Quantity; 6] {
    let Holding { registered, trading, pending_in, pledged, frozen, pending_out } = *holding;
    [registered, trading, pending_in, pledged, frozen, pending_out]
}

pub(super) fn write_holding(writer: &mut Writer, holding: &Holding) {
    positions(holding).iter().for_each(|position| writer.i64(position.0));
}

pub(super) fn read_holding(reader: &mut Reader<'_>) -> Result<Holding, Problem> {
    holding_of(Reader::i64, reader)
}

pub(crate) fn holding_of<'a>(
    number: impl Fn(&mut Reader<'a>) -> Result<i64, Problem>,
    reader: &mut Reader<'a>,
) -> Result<Holding, Problem> {
    Ok(Holding {
        registered: Quantity(number(reader)?),
        trading: Quantity(number(reader)?),
        pending_in: Quantity(number(reader)?),
        pledged: Quantity(number(reader)?),
        frozen: Quantity(number(reader)?),
        pending_out: Quantity(number(reader)?),
    })
}

pub(super) fn write_cash(writer: &mut Writer, balance: &CashBalance) {
    writer.i64(balance.available.0);
    writer.i64(balance.pending_out.0);
}

pub(super) fn read_cash(reader: &mut Reader<'_>) -> Result<CashBalance, Problem> {
    Ok(CashBalance { available: Fen(reader.i64()?), pending_out: Fen(reader.i64()?) })
}
