//! The stored form of proposals.

use super::maker_checker::{Counters, Proposal};
use super::record;
use crate::base::collections::sha256::Sha256;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::base::types::LedgerTime;
use crate::ledger::Ledger;
use crate::store::{FORMAT, Marked, Record, TYPICAL_RECORD_BYTES, Table as _, TableRecord as _};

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
        let proposal = Reader::whole_record(value, FORMAT, |reader| {
            let maker = reader.text()?;
            let (proposed_at, expires_at) = (LedgerTime(reader.i64()?), LedgerTime(reader.i64()?));
            let length = usize::try_from(reader.u32()?).map_err(|e| e.to_string())?;
            let content = reader.take(length)?.to_vec();
            let content_sha256 = Sha256::digest(&content);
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
