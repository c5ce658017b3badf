//! The stored record of an account's balances.
//!
//! This record changes more often than any other, so its encoding is compact. An account with one
//! instrument and one bank fits in one SHA-256 block.

use super::Balances;
use crate::encoding::codec::{Problem, Reader, Writer};
use crate::holder::account::place;
use crate::ledger::Ledger;
use crate::receipt::CashBalance;
use crate::records::{Marked, Record, TYPICAL_RECORD_BYTES, holding_of, positions, record};
use crate::types::{AccountId, BankId, Fen};

const FORMAT: u8 = 2;
/// The format tag of a balances record that has one extra field at its start: the day on which the
/// account bought its pending allowances. The remaining fields are the same as in `FORMAT`.
const FORMAT_WITH_DAY: u8 = 3;

impl Record for record::Balances {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let balances = ledger.balances.get(place(self.0)?)?;
        if balances.changed_on > 0 && balances.has_pending_in() {
            writer.u8(FORMAT_WITH_DAY);
            writer.short_count(usize::try_from(balances.changed_on).unwrap_or(usize::MAX));
        } else {
            writer.u8(FORMAT);
        }
        writer.short_count(balances.holdings.len());
        for (instrument, holding) in &balances.holdings {
            writer.raw(&instrument.to_bytes());
            writer.shorts(positions(holding).map(|position| position.0));
        }
        writer.short_count(balances.cash.len());
        balances.cash.iter().for_each(|(bank, balance)| {
            writer.u16(bank.0);
            writer.shorts([balance.available.0, balance.pending_out.0]);
        });
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], hash: &[u8; 32]) -> Result<(), Problem> {
        let all = ledger.balances.open(&Marked::NOTHING);
        let balances = place(self.0).and_then(|at| all.get_mut(at));
        let balances = balances.ok_or("its account is missing")?;
        *balances = Balances { summed: *hash, ..read(value)? };
        Ok(())
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        (1..=ledger.account_count()).map(|number| Self(AccountId(number)))
    }

    fn expected_bytes(self, _: &Ledger) -> usize {
        TYPICAL_RECORD_BYTES / 2
    }
}

fn read(value: &[u8]) -> Result<Balances, Problem> {
    const OUT_OF_ORDER: &str = "balances are out of order";
    let has_day = value.first() == Some(&FORMAT_WITH_DAY);
    let mut reader = Reader::record(value, if has_day { FORMAT_WITH_DAY } else { FORMAT })?;
    let mut balances = Balances::default();
    if has_day {
        balances.changed_on = u32::try_from(reader.short()?).map_err(|e| e.to_string())?;
    }
    for _ in 0..reader.short()?.cast_unsigned() {
        balances.holdings.push((reader.instrument()?, holding_of(Reader::short, &mut reader)?));
    }
    if !balances.holdings.is_sorted_by(|one, next| one.0 < next.0) {
        return Err(OUT_OF_ORDER.to_owned());
    }
    let mut before = None;
    for _ in 0..reader.short()?.cast_unsigned() {
        let bank = BankId(reader.u16()?);
        if before.replace(bank) >= Some(bank) {
            return Err(OUT_OF_ORDER.to_owned());
        }
        let (available, pending_out) = (Fen(reader.short()?), Fen(reader.short()?));
        balances.cash.set(bank, CashBalance { available, pending_out });
    }
    reader.finish()?;
    if has_day && (balances.changed_on == 0 || !balances.has_pending_in()) {
        return Err("it names the day of a purchase, and has none".to_owned());
    }
    Ok(balances)
}
