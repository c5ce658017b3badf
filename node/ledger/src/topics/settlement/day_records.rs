//! Records of a settlement day: the day itself, price lines, clearing and objections.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

use super::day::{Day, DayHead, Totals};
use super::price::{PriceLine, PriceRange};
use super::record;
use super::statement::Objection;
use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::Stored;
use crate::base::formats::BankClearing;
use crate::base::types::{BankId, Date, DayState, Fen, LedgerTime, Price, Quantity};
use crate::receipt::Clearing;
use crate::store::{Removable, Table};
use crate::topics::query::publication::Volume;

/// All settlement days, by date.
#[derive(Clone, Debug, Default)]
pub(crate) struct Days(BTreeMap<Date, Day>);

impl Deref for Days {
    type Target = BTreeMap<Date, Day>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Days {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl Days {
    /// Returns the day with this date, so that one of its records can be loaded into it. Fails if
    /// the day's own record was not loaded first.
    pub(crate) fn loaded(&mut self, date: Date) -> Result<&mut Day, Problem> {
        self.get_mut(&date).ok_or_else(|| "its day is missing".to_owned())
    }
}

impl Table<record::Day> for Days {
    type Value = DayHead;

    fn get(&self, record::Day(date): record::Day) -> Option<&DayHead> {
        self.0.get(&date).map(|day| &day.head)
    }

    /// Opens a day, which has no trades yet.
    fn put(&mut self, record::Day(date): record::Day, head: DayHead) {
        self.insert(date, Day::new(date, head));
    }

    fn keys(&self) -> impl Iterator<Item = record::Day> {
        self.0.keys().copied().map(record::Day)
    }

    fn change(&mut self, record::Day(date): record::Day, change: impl FnOnce(&mut DayHead)) {
        if let Some(day) = self.get_mut(&date) {
            change(&mut day.head);
        }
    }
}

impl Table<record::Price> for Days {
    type Value = PriceLine;

    fn get(&self, record::Price(date, code): record::Price) -> Option<&PriceLine> {
        self.0.get(&date)?.prices.get(&code)
    }

    fn put(&mut self, record::Price(date, code): record::Price, line: PriceLine) {
        if let Some(day) = self.get_mut(&date) {
            day.prices.insert(code, line);
        }
    }

    fn keys(&self) -> impl Iterator<Item = record::Price> {
        let of = |(date, day): (&Date, &Day)| {
            let date = *date;
            let codes: Vec<_> = day.prices.keys().copied().collect();
            codes.into_iter().map(move |code| record::Price(date, code))
        };
        self.0.iter().flat_map(of)
    }

    fn load(&mut self, key: record::Price, line: PriceLine) -> Result<(), Problem> {
        self.loaded(key.0)?.prices.insert(key.1, line);
        Ok(())
    }
}

impl Table<record::Clearing> for Days {
    type Value = Clearing;

    fn get(&self, record::Clearing(date): record::Clearing) -> Option<&Clearing> {
        self.0.get(&date)?.clearing.as_ref()
    }

    fn put(&mut self, record::Clearing(date): record::Clearing, clearing: Clearing) {
        if let Some(day) = self.get_mut(&date) {
            day.clearing = Some(clearing);
        }
    }

    fn keys(&self) -> impl Iterator<Item = record::Clearing> {
        self.0.keys().copied().map(record::Clearing)
    }

    fn load(&mut self, key: record::Clearing, clearing: Clearing) -> Result<(), Problem> {
        self.loaded(key.0)?.clearing = Some(clearing);
        Ok(())
    }
}

impl Removable<record::Clearing> for Days {
    fn remove(&mut self, record::Clearing(date): record::Clearing) {
        if let Some(day) = self.get_mut(&date) {
            day.clearing = None;
        }
    }
}

impl Table<record::Objection> for Days {
    type Value = Objection;

    fn get(
        &self,
        record::Objection(date, account, number): record::Objection,
    ) -> Option<&Objection> {
        self.0.get(&date)?.objections.get(&(account, number))
    }

    fn put(&mut self, key: record::Objection, objection: Objection) {
        if let Some(day) = self.get_mut(&key.0) {
            day.objections.insert((key.1, key.2), objection);
        }
    }

    fn keys(&self) -> impl Iterator<Item = record::Objection> {
        let of = |(date, day): (&Date, &Day)| {
            let date = *date;
            let keys: Vec<_> = day.objections.keys().copied().collect();
            keys.into_iter().map(move |(account, number)| record::Objection(date, account, number))
        };
        self.0.iter().flat_map(of)
    }

    fn load(&mut self, key: record::Objection, objection: Objection) -> Result<(), Problem> {
        self.loaded(key.0)?.objections.insert((key.1, key.2), objection);
        Ok(())
    }
}

impl Stored for DayHead {
    fn write(&self, writer: &mut Writer) {
        writer.u8(state_number(self.state));
        writer.option(self.suspended_from, |writer, state| writer.u8(state_number(state)));
        writer.i64(self.topup_window_ms);
        writer.option(self.topup_deadline, |writer, time| writer.i64(time.0));
        writer.u64(self.cursor);
        write_totals(writer, &self.stream);
        write_totals(writer, &self.immediate);
        writer.u64(self.delivered);
        writer.u64(self.held);
        writer.u64(self.failed);
        writer.flag(self.statements_issued);
        writer.text(&self.dispute_reason);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self {
            state: read_state(reader)?,
            suspended_from: reader.option(read_state)?,
            topup_window_ms: reader.i64()?,
            topup_deadline: reader.option(|reader| reader.i64().map(LedgerTime))?,
            cursor: reader.u64()?,
            stream: read_totals(reader)?,
            immediate: read_totals(reader)?,
            delivered: reader.u64()?,
            held: reader.u64()?,
            failed: reader.u64()?,
            statements_issued: reader.flag()?,
            dispute_reason: reader.text()?,
        })
    }
}

fn write_totals(writer: &mut Writer, totals: &Totals) {
    writer.u64(totals.count);
    writer.i64(totals.quantity.0);
    writer.i64(totals.amount.0);
}

fn read_totals(reader: &mut Reader<'_>) -> Result<Totals, Problem> {
    Ok(Totals {
        count: reader.u64()?,
        quantity: Quantity(reader.i64()?),
        amount: Fen(reader.i64()?),
    })
}

/// A bit in a price line's flag byte. It means that the fields added in version 9 of the rules
/// follow.
const MORE_FOLLOWS: u8 = 2;

impl Stored for PriceLine {
    fn write(&self, writer: &mut Writer) {
        writer.i64(self.previous_close.0);
        writer.option(self.range, |writer, range| {
            writer.i64(range.open.0);
            writer.i64(range.high.0);
            writer.i64(range.low.0);
        });
        writer.i64(self.listed_quantity.0);
        writer.i64(self.listed_amount.0);
        writer.i64(self.block_quantity.0);
        writer.i64(self.block_amount.0);
        let has_more = self.opened_at.is_some() || self.auction != Volume::default();
        writer.u8(u8::from(self.settled) | if has_more { MORE_FOLLOWS } else { 0 });
        if has_more {
            (self.auction, self.opened_at).write(writer);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        let mut line = Self {
            previous_close: Price(reader.i64()?),
            range: reader.option(|reader| {
                Ok(PriceRange {
                    open: Price(reader.i64()?),
                    high: Price(reader.i64()?),
                    low: Price(reader.i64()?),
                })
            })?,
            listed_quantity: Quantity(reader.i64()?),
            listed_amount: Fen(reader.i64()?),
            block_quantity: Quantity(reader.i64()?),
            block_amount: Fen(reader.i64()?),
            ..Self::new(Price(0))
        };
        let flags = known(Some(reader.u8()?).filter(|flags| *flags <= MORE_FOLLOWS | 1), "flag")?;
        line.settled = flags & 1 != 0;
        if flags & MORE_FOLLOWS != 0 {
            (line.auction, line.opened_at) = Stored::read(reader)?;
        }
        Ok(line)
    }
}

impl Stored for Clearing {
    fn write(&self, writer: &mut Writer) {
        writer.date(self.date);
        writer.raw(&self.sha256);
        writer.count(self.banks.len());
        for line in &self.banks {
            writer.u16(line.bank.0);
            writer.i64(line.receives.0);
            writer.i64(line.pays.0);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self {
            date: reader.date()?,
            sha256: reader.array()?,
            banks: reader.list(|reader| {
                Ok(BankClearing {
                    bank: BankId(reader.u16()?),
                    receives: Fen(reader.i64()?),
                    pays: Fen(reader.i64()?),
                })
            })?,
        })
    }
}

impl Stored for Objection {
    fn write(&self, writer: &mut Writer) {
        writer.text(&self.text);
        writer.option(self.resolution.as_deref(), Writer::text);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self { text: reader.text()?, resolution: reader.option(Reader::text)? })
    }
}

pub(crate) fn state_number(state: DayState) -> u8 {
    match state {
        DayState::Open => 1,
        DayState::Closed => 2,
        DayState::Cleared => 3,
        DayState::Disputed => 4,
        DayState::Confirmed => 5,
        DayState::Delivered => 6,
        DayState::Final => 7,
        DayState::Suspended => 8,
    }
}

pub(crate) fn read_state(reader: &mut Reader<'_>) -> Result<DayState, Problem> {
    Ok(match reader.u8()? {
        1 => DayState::Open,
        2 => DayState::Closed,
        3 => DayState::Cleared,
        4 => DayState::Disputed,
        5 => DayState::Confirmed,
        6 => DayState::Delivered,
        7 => DayState::Final,
        8 => DayState::Suspended,
        _ => return known(None, "day state"),
    })
}
