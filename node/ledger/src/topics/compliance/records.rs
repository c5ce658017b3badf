//! The stored form of the records of yearly compliance.

use std::borrow::Cow;

use super::book::Entry as _;
use super::types::{
    Allocation, AllocationKind, Cancellation, CarryOver, ComplianceYear, Emissions, ProvinceCode,
    Surrender, SurrenderState,
};
use super::{
    CarryOverApplication, CarryOverState, Compliance, InstructionState, Offset, OffsetInstruction,
    record,
};
use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::journal::GoodsControl;
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::records::RecordKey;
use crate::store::{Evictable, FORMAT, Marked, Record, Table, evicts_ended_entries};
use crate::topics::compliance::InstructionKind;

impl Stored for ProvinceCode {
    fn write(&self, writer: &mut Writer) {
        writer.u8(self.code());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        known(Self::from_code(reader.u8()?.into()), "province")
    }
}

impl Stored for ComplianceYear {
    fn write(&self, writer: &mut Writer) {
        Stored::write(&self.year(), writer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        let year = u16::read(reader)?;
        known(Self::from_year(year.into()), "year")
    }
}

stored_struct!(CashBalance: available, pending_out);
stored_struct!(Holding: registered, trading, pending_in, pledged, frozen, pending_out);
stored_struct!(Allocation:
    number, province, account, instrument, kind, quantity, document, decided_at);
stored_struct!(Emissions:
    number, account, province, year, verified, report_sha256, corrects, document, recorded_at);
stored_struct!(Cancellation:
    number, account, instrument, quantity, beneficiary, reason, cancelled_at);
stored_struct!(CarryOver:
    number, account, from, to, quantity, sold_from, sold_to, net_sold, document, decided_at);

/// A marker byte (0) that says that a stored surrender has a `Giver`. It is written where the state
/// byte normally is, and is followed by the giver and then the real state.
///
/// No state is encoded as 0, so a surrender without a giver has the same bytes in every version of
/// the rules.
const GIVER_FOLLOWS: u8 = 0;

impl Stored for Surrender {
    fn write(&self, writer: &mut Writer) {
        self.number.write(writer);
        self.account.write(writer);
        self.province.write(writer);
        self.year.write(writer);
        self.instrument.write(writer);
        self.quantity.write(writer);
        if let Some(giver) = &self.giver {
            writer.u8(GIVER_FOLLOWS);
            giver.write(writer);
        }
        self.state.write(writer);
        self.applied_at.write(writer);
        self.decided_at.write(writer);
        self.reason.write(writer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        let (number, account) = Stored::read(reader)?;
        let (province, year) = Stored::read(reader)?;
        let (instrument, quantity) = Stored::read(reader)?;
        let (giver, state) = match reader.u8()? {
            GIVER_FOLLOWS => (Some(Stored::read(reader)?), Stored::read(reader)?),
            state => (None, SurrenderState::read(&mut Reader::new(&[state]))?),
        };
        let (applied_at, decided_at) = Stored::read(reader)?;
        let reason = Stored::read(reader)?;
        Ok(Self {
            number,
            account,
            province,
            year,
            instrument,
            quantity,
            state,
            applied_at,
            decided_at,
            reason,
            giver,
        })
    }
}

/// Implements `Table` for each `Book` of compliance entries. New entries and entries loaded from
/// disk update the indexes through the same code.
macro_rules! books {
    ($($record:ident: $book:ident, $count:expr;)+) => {$(
        impl Evictable for $record {
            fn key(number: u64) -> Vec<u8> {
                RecordKey::from(record::$record(number)).to_bytes()
            }

            fn number(&self) -> u64 {
                self.number
            }

            fn has_ended(&self) -> bool {
                !self.is_open()
            }
        }

        impl Table<record::$record> for Compliance {
            type Value = $record;

            evicts_ended_entries!($book.entries, record::$record, |key| key.0);

            fn get(&self, record::$record(number): record::$record) -> Option<&$record> {
                self.$book.entries.get_open(number)
            }

            fn fetch(&self, record::$record(number): record::$record) -> Option<Cow<'_, $record>> {
                self.$book.entries.get(number)
            }

            fn put(&mut self, record::$record(number): record::$record, entry: $record) {
                let count: fn(&mut Self, Option<&$record>, &$record) = $count;
                let before = self.$book.get(number);
                count(self, before.as_ref(), &entry);
                self.$book.put(entry);
            }

            fn keys(&self) -> impl Iterator<Item = record::$record> {
                self.$book.entries.numbers_after(0).map(record::$record)
            }

            fn load(&mut self, key: record::$record, entry: $record) -> Result<(), Problem> {
                if entry.number != key.0 {
                    return Err(format!("is entry {}", entry.number));
                }
                self.$book.entries.numbers().check_next(key.0, "entry")?;
                #[cfg(feature = "planted")]
                self.count_twice(&entry);
                self.put(key, entry);
                Ok(())
            }
        }
    )+};
}

books! {
    Allocation: allocations, |all, before, entry| {
        // An entry is replaced only to change its time.
        if before.is_none() && entry.kind == AllocationKind::Recall {
            all.note_retired(entry.instrument, GoodsControl::Recalled, entry.quantity);
        }
    };
    Emissions: emissions, |all, before, entry| {
        // An entry is replaced only to change its time.
        if before.is_some() {
            all.public.redate_emissions(entry.year, entry.recorded_at);
            return;
        }
        all.change_obligations(entry.account, &[entry.year], |all| {
            let line = all.years.entry((entry.year, entry.account)).or_default();
            (line.emissions, line.verified) = (entry.number, entry.verified);
        });
        all.public.add_emissions(entry);
    };
    Surrender: surrenders, |all, before, entry| {
        all.change_obligations(entry.account, &[entry.year], |all| {
            before.into_iter().for_each(|before| all.uncount_surrender(before));
            all.count_surrender(entry);
        });
        all.public.put_surrender(before, entry);
    };
    Cancellation: cancellations, |all, _, entry| {
        all.note_retired(entry.instrument, GoodsControl::Cancelled, entry.quantity);
    };
    CarryOver: carry_overs, |all, _, entry| {
        let sum = all.carried_into.entry((entry.account, entry.to)).or_default();
        // This cannot overflow, because the sum is at most the quantity issued.
        *sum = sum.checked_add(entry.quantity).unwrap_or_default();
        all.note_retired(entry.from, GoodsControl::CarriedOut, entry.quantity);
    };
    Offset: offsets, |all, _, entry| {
        all.offsets_by_reference.insert(entry.item.reference.clone(), entry.number);
        let comparable = crate::base::validation::text::comparable(&entry.item.reference);
        all.offsets_by_comparable_reference.entry(comparable).or_insert(entry.number);
    };
    OffsetInstruction: instructions, |all, _, entry| {
        if (entry.kind, entry.state) == (InstructionKind::Cancel, InstructionState::Refused) {
            all.last_refusal = all.last_refusal.max(entry.answered_at.zip(Some(entry.number)));
        }
    };
    CarryOverApplication: applications, |all, before, entry| {
        let waiting = |it: &CarryOverApplication| match it.state == CarryOverState::Pending {
            true => it.quantity.0,
            false => 0,
        };
        let sum = all.applied_into.entry((entry.account, entry.to)).or_default();
        sum.0 = sum.0.saturating_sub(before.map_or(0, waiting)).saturating_add(waiting(entry));
    };
}

#[cfg(feature = "planted")]
impl Compliance {
    fn count_twice(&mut self, entry: &dyn std::any::Any) {
        let surrender = entry.downcast_ref::<Surrender>();
        let planted = crate::planted::is(crate::planted::Bug::SurrenderedTwice);
        if let Some(surrender) =
            surrender.filter(|of| planted && of.state == SurrenderState::Approved)
        {
            self.count_surrendered(surrender);
        }
    }
}

/// The record of an account's province. It must be loaded after the accounts, because indexing it
/// needs the account's kind.
impl Record for record::Province {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let province = ledger.compliance.books.provinces.get(&self.0)?;
        writer.u8(FORMAT);
        province.write(writer);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let mut reader = Reader::record(value, FORMAT)?;
        let province = Stored::read(&mut reader)?;
        reader.finish()?;
        let kind = ledger.account_at(self.0).ok_or("its account is missing")?.kind;
        ledger.compliance.books.open(&Marked::NOTHING).put_province(self.0, province, kind);
        Ok(())
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        ledger.compliance.books.provinces.keys().copied().map(Self)
    }
}
