//! The stored record of an account's balances.
//!
//! This record changes more often than any other, so its encoding is compact. An account with one
//! instrument and one bank fits in one SHA-256 block.

use super::{Balances, record};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::types::{AccountId, BankId, Fen, Quantity};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::store::{Marked, Record, TYPICAL_RECORD_BYTES};

const FORMAT: u8 = 2;
/// The format tag of a balances record that has one extra field at its start: the day on which the
/// account bought its pending allowances. The remaining fields are the same as in `FORMAT`.
const FORMAT_WITH_DAY: u8 = 3;

impl Record for record::Balances {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let balances = ledger.balances.accounts.get(self.0.0)?;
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
        let all = ledger.balances.accounts.open(&Marked::NOTHING);
        let balances = all.get_mut(self.0.0);
        let balances = balances.ok_or("its account is missing")?;
        *balances = Balances { summed: *hash, ..read(value)? };
        Ok(())
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        ledger.account_ids_after(0).map(Self)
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

/// Returns a holding's positions in their encoding order.
pub(crate) fn positions(holding: &Holding) -> [Quantity; 6] {
    let Holding { registered, trading, pending_in, pledged, frozen, pending_out } = *holding;
    [registered, trading, pending_in, pledged, frozen, pending_out]
}

pub(crate) fn write_holding(writer: &mut Writer, holding: &Holding) {
    positions(holding).iter().for_each(|position| writer.i64(position.0));
}

pub(crate) fn read_holding(reader: &mut Reader<'_>) -> Result<Holding, Problem> {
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

pub(crate) fn write_cash(writer: &mut Writer, balance: &CashBalance) {
    writer.i64(balance.available.0);
    writer.i64(balance.pending_out.0);
}

pub(crate) fn read_cash(reader: &mut Reader<'_>) -> Result<CashBalance, Problem> {
    Ok(CashBalance { available: Fen(reader.i64()?), pending_out: Fen(reader.i64()?) })
}

impl Ledger {
    /// Takes the cached hash of balances that are about to change, and removes them from the
    /// totals. The hash is all zeros if the balances have already changed since the last seal.
    pub(crate) fn take_balances_hash(&mut self, id: AccountId) -> Option<[u8; 32]> {
        let days = self.days_opened();
        let balances = self.balances.accounts.open(&Marked::NOTHING).get_mut(id.0)?;
        let old = std::mem::take(&mut balances.summed);
        if old != [0; 32] {
            self.balances.totals.subtract(balances.on(days));
        }
        Some(old)
    }

    /// Caches the hash of changed balances, and adds them to the totals. Returns whether this is
    /// their first change in the given round of changes.
    pub(crate) fn set_balances_hash(
        &mut self,
        id: AccountId,
        hash: [u8; 32],
        round: Option<u32>,
    ) -> bool {
        let days = self.days_opened();
        let all = self.balances.accounts.open(&Marked::NOTHING);
        let Some(balances) = all.get_mut(id.0) else { return false };
        balances.summed = hash;
        self.balances.totals.add(balances.on(days));
        let before = std::mem::replace(&mut balances.changes_round, round.unwrap_or_default());
        Some(before) != round
    }

    /// Rebuilds the totals and the list of accounts with pending purchases, after loading.
    pub(crate) fn rebuild_balance_indexes(&mut self) {
        let days = self.days_opened();
        for (number, balances) in self.balances.accounts.iter() {
            #[cfg(feature = "planted")]
            if crate::planted::is(crate::planted::Bug::TotalsForgotten) {
                self.balances.totals.subtract(balances.on(days));
            }
            self.balances.totals.add(balances.on(days));
            if balances.needs_release_on_opening() {
                self.balances.pending_in.push(AccountId(number));
            }
        }
    }
}
