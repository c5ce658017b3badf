//! Records of a day's trades, in the batches in which they arrived, and of their statuses.

use std::ops::Range;

use super::day::{Batch, ChunkMark, Day, Slot};
use super::record;
use super::trades::{Away, DayTrades, Trades};
use crate::base::collections::digest::{HashSum, record_hash};
use crate::base::encoding::codec::{CorruptRecord, Problem, Reader, Writer, known};
use crate::base::encoding::stored::stored_struct;
use crate::base::encoding::trades::{read_trade, status_from_number, status_number};
use crate::base::formats::{TRADE_BYTES, TradesHasher, trade_bytes};
use crate::base::types::{Date, Trade, TradeStatus};
use crate::ledger::Ledger;
use crate::records::{RecordKey, STATUSES_PER_RECORD};
use crate::store::{FORMAT, Marked, Record, RecordStore, TYPICAL_RECORD_BYTES, corrupt};

/// Format tag of a batch of trades. The older format 1 also stored a hash of the chunk.
const BATCH_FORMAT: u8 = 2;

impl Ledger {
    /// Marks records of a day's trades as dirty, and returns the trades for modification.
    ///
    /// It marks the batch that starts at trade index `batch`, and the pages of statuses for the
    /// trade indexes in `statuses`. No other function marks those records.
    ///
    /// `statuses` is a range so that each page is marked only once, even when a delivery step
    /// changes thousands of statuses. No `Marked` token is used, because a call may mark no batch
    /// or no page.
    pub(crate) fn trades_mut(
        &mut self,
        date: Date,
        batch: Option<u32>,
        statuses: Range<usize>,
    ) -> Option<&mut Trades> {
        if let Some(first) = batch {
            self.mark_dirty(record::Batch(date, first).into());
        }
        let places = u32::try_from(statuses.start).ok().zip(u32::try_from(statuses.end).ok());
        if let Some((first, end)) = places.filter(|(first, end)| first < end) {
            for page in first / STATUSES_PER_RECORD..end.div_ceil(STATUSES_PER_RECORD) {
                self.mark_dirty(record::Statuses(date, page).into());
            }
        }
        if self.settlement.days.get(&date).is_none() {
            self.report_missing_day(date);
        }
        self.settlement.days.open(&Marked::NOTHING).get_mut(&date).map(|day| &mut *day.trades)
    }
}

/// Returns the batch that starts at index `first`, and the index range of its trades.
fn batch_at(day: &Day, first: u32) -> Option<(Batch, Range<usize>)> {
    let at = day.trades.batches.binary_search_by_key(&first, |batch| batch.first).ok()?;
    let next = at.checked_add(1).and_then(|next| day.trades.batches.get(next));
    let end = match next {
        Some(next) => usize::try_from(next.first).ok()?,
        None => day.trades.slots.len(),
    };
    Some((*day.trades.batches.get(at)?, usize::try_from(first).ok()?..end))
}

/// The stored record of a batch, which is a group of trades that arrived together. For a chunk, it
/// also holds the chunk's number and how many trades the day had accepted up to that chunk.
impl Record for record::Batch {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        write_batch(writer, &ledger.settlement.days.get(&self.0)?.whole(), self.1)
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], hash: &[u8; 32]) -> Result<(), Problem> {
        let day = ledger.settlement.days.open(&Marked::NOTHING).loaded(self.0)?;
        read_trade_record(day, self.into(), value, hash)
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        ledger.settlement.days.iter().flat_map(|(date, day)| {
            let batches = day.whole().trades.batches.clone();
            batches.into_iter().map(move |batch| Self(*date, batch.first))
        })
    }

    fn expected_bytes(self, ledger: &Ledger) -> usize {
        let trades = ledger
            .settlement
            .days
            .get(&self.0)
            .and_then(|day| Some(batch_at(&day.whole(), self.1)?.1));
        let trades = trades.map_or(0, |places| places.len());
        trades.saturating_mul(TRADE_BYTES).saturating_add(TYPICAL_RECORD_BYTES)
    }
}

/// The record of one page of trade statuses, with one byte for each trade.
impl Record for record::Statuses {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        write_statuses(writer, &ledger.settlement.days.get(&self.0)?.whole(), self.1)
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], hash: &[u8; 32]) -> Result<(), Problem> {
        let day = ledger.settlement.days.open(&Marked::NOTHING).loaded(self.0)?;
        read_trade_record(day, self.into(), value, hash)
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        ledger.settlement.days.iter().flat_map(|(date, day)| {
            let pages = day.last_sequence().div_ceil(STATUSES_PER_RECORD.into());
            let pages = u32::try_from(pages).unwrap_or(u32::MAX);
            (0..pages).map(move |page| Self(*date, page))
        })
    }
}

fn write_batch(writer: &mut Writer, day: &Day, first: u32) -> Option<()> {
    let (batch, places) = batch_at(day, first)?;
    writer.u8(BATCH_FORMAT);
    writer.reserve(places.len().saturating_mul(TRADE_BYTES).saturating_add(64));
    writer.option(batch.chunk, Writer::u32);
    if let Some(number) = batch.chunk {
        let place = usize::try_from(number).ok()?.checked_sub(1)?;
        let mark = day.trades.chunks.get(place)?;
        writer.u64(mark.trades_accepted);
    }
    writer.count(places.len());
    day.trades.slots.range(places).for_each(|slot| writer.raw(&trade_bytes(&slot.trade)));
    Some(())
}

/// The decoded content of a batch record.
struct StoredBatch {
    chunk: Option<(u32, ChunkMark)>,
    trades: Vec<Trade>,
}

fn read_batch(value: &[u8]) -> Result<StoredBatch, Problem> {
    let mut reader = Reader::record(value, BATCH_FORMAT)?;
    let batch = StoredBatch { chunk: reader.option(read_chunk)?, trades: reader.list(read_trade)? };
    reader.finish()?;
    Ok(batch)
}

fn read_chunk(reader: &mut Reader<'_>) -> Result<(u32, ChunkMark), Problem> {
    Ok((reader.u32()?, ChunkMark { trades_accepted: reader.u64()? }))
}

/// Returns a batch record's chunk number and trade count, without decoding its trades.
fn read_batch_size(value: &[u8]) -> Result<(Option<u32>, u32), Problem> {
    let mut reader = Reader::record(value, BATCH_FORMAT)?;
    let chunk = reader.option(read_chunk)?.map(|(number, _)| number);
    let count = reader.u32()?;
    let trades = usize::try_from(count).map_err(|e| e.to_string())?;
    reader.take(trades.saturating_mul(TRADE_BYTES))?;
    reader.finish()?;
    Ok((chunk, count))
}

fn write_statuses(writer: &mut Writer, day: &Day, page: u32) -> Option<()> {
    let first = usize::try_from(page.checked_mul(STATUSES_PER_RECORD)?).ok()?;
    let end = first.saturating_add(usize::try_from(STATUSES_PER_RECORD).ok()?);
    day.trades.slots.get(first)?;
    writer.u8(FORMAT);
    writer.reserve(end.saturating_sub(first));
    day.trades.slots.range(first..end).for_each(|slot| writer.u8(status_number(slot.status)));
    Some(())
}

fn read_statuses(value: &[u8]) -> Result<Vec<TradeStatus>, Problem> {
    let mut reader = Reader::record(value, FORMAT)?;
    let count = value.len().saturating_sub(1);
    (0..count).map(|_| known(status_from_number(reader.u8()?), "trade status")).collect()
}

/// Returns the key prefixes of a day's batch records and status records, in key order.
pub(crate) fn trade_prefixes(date: Date) -> [Vec<u8>; 2] {
    [record::Batch(date, 0).into(), record::Statuses(date, 0).into()].map(|first: RecordKey| {
        let mut key = first.to_bytes();
        key.truncate(key.len().saturating_sub(size_of::<u32>()));
        key
    })
}

/// Returns the keys of the batch records and of the status records of all days up to `last`.
pub(crate) fn trade_keys_through(last: Date) -> [Range<Vec<u8>>; 2] {
    // A record's number has four bytes, so the end follows every key of the last day.
    trade_prefixes(last).map(|day| day[..1].to_vec()..[&day[..], &[u8::MAX; 5]].concat())
}

/// Everything that a ledger keeps in memory about the trades of an evicted day.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TradesSummary {
    count: u64,
    chunks: u32,
    /// The sum of the hashes of the day's batch records and status records.
    pub(crate) records: HashSum,
}

stored_struct!(TradesSummary: count, chunks, records);

impl Day {
    pub(crate) fn trades_summary(&self) -> TradesSummary {
        let (count, chunks) = (self.trades.count(), self.trades.chunk_count());
        TradesSummary { count, chunks, records: self.records }
    }
}

/// Loads the next batch or status record of a day.
pub(crate) fn read_trades(day: &mut Day, key: &[u8], value: &[u8]) -> Result<(), CorruptRecord> {
    let refuse = |problem| corrupt(key, problem);
    let record = RecordKey::from_bytes(key).map_err(refuse)?;
    read_trade_record(day, record, value, &record_hash(key, value)).map_err(refuse)
}

fn read_trade_record(
    day: &mut Day,
    record: RecordKey,
    value: &[u8],
    hash: &[u8; 32],
) -> Result<(), Problem> {
    if let RecordKey::Batch(record::Batch(_, first)) = record {
        load_batch(day, first, value)?;
    } else if let RecordKey::Statuses(record::Statuses(_, page)) = record {
        load_statuses(day, page, value)?;
    }
    day.records.add(hash);
    Ok(())
}

/// Appends a batch. The statuses of its trades follow in later records.
fn load_batch(day: &mut Day, first: u32, value: &[u8]) -> Result<(), Problem> {
    if u64::from(first) != day.last_sequence() {
        return Err(format!("follows {} trades", day.last_sequence()));
    }
    let kept = match &mut day.trades {
        DayTrades::Here(kept) => kept,
        DayTrades::Away(away) => return count_batch(away, value),
    };
    let batch = read_batch(value)?;
    kept.batches.push(Batch { first, chunk: batch.chunk.map(|(number, _)| number) });
    let immediate = batch.chunk.is_none();
    if let Some((number, mark)) = batch.chunk {
        kept.chunks.push(mark);
        if Ok(kept.chunks.len()) != usize::try_from(number) {
            return Err(format!("chunk {number} is out of order"));
        }
    }
    let first = kept.slots.len();
    kept.by_status.append(first..first.saturating_add(batch.trades.len()), TradeStatus::Accepted);
    for trade in batch.trades {
        if kept.numbers.place(trade.number, &kept.slots).is_some() {
            return Err(format!("trade {} comes twice", trade.number.0));
        }
        kept.numbers.insert(trade.number, &kept.slots, immediate);
        kept.slots.push(Slot { trade, status: TradeStatus::Accepted, immediate });
    }
    Ok(())
}

/// Adds a batch to an evicted day's counts of chunks and trades, without loading the trades
/// themselves.
fn count_batch(away: &mut Away, value: &[u8]) -> Result<(), Problem> {
    let (chunk, trades) = read_batch_size(value)?;
    if let Some(number) = chunk {
        away.chunks = away.chunks.saturating_add(1);
        if away.chunks != number {
            return Err(format!("chunk {number} is out of order"));
        }
    }
    away.count = away.count.saturating_add(trades.into());
    Ok(())
}

fn load_statuses(day: &mut Day, page: u32, value: &[u8]) -> Result<(), Problem> {
    let statuses = read_statuses(value)?;
    let per_record = u64::from(STATUSES_PER_RECORD);
    let first = u64::from(page).saturating_mul(per_record);
    let end = first.saturating_add(per_record).min(day.last_sequence());
    let count = end.checked_sub(first).ok_or("its trades are missing")?;
    if Ok(count) != u64::try_from(statuses.len()) {
        return Err(format!("{} statuses for {count} trades", statuses.len()));
    }
    if let DayTrades::Here(kept) = &mut day.trades {
        let first = usize::try_from(first).map_err(|e| e.to_string())?;
        kept.load_statuses(first, &statuses);
    }
    Ok(())
}

impl Ledger {
    /// Returns a day's own sum of the hashes of its trade records and status records.
    pub(crate) fn hash_sum_of_day(&mut self, date: Date) -> Option<&mut HashSum> {
        self.settlement.days.open(&Marked::NOTHING).get_mut(&date).map(|day| &mut day.records)
    }

    /// Marks the latest loaded day as evicted, so that its trades are not loaded into memory.
    pub(crate) fn evict_last_loaded_day(&mut self, store: &RecordStore) {
        if let Some(mut day) = self.settlement.days.open(&Marked::NOTHING).last_entry() {
            day.get_mut().evict_trades(store);
        }
    }

    /// Loads the summary of an evicted day in place of its trades.
    pub(crate) fn load_trades_summary(
        &mut self,
        date: Date,
        summary: &TradesSummary,
    ) -> Result<(), Problem> {
        let day = self.settlement.days.open(&Marked::NOTHING).loaded(date)?;
        let DayTrades::Away(away) = &mut day.trades else {
            return Err(crate::diagnostic!("has a summary of its trades, but is not finished"));
        };
        (away.count, away.chunks, day.records) = (summary.count, summary.chunks, summary.records);
        Ok(())
    }

    /// Rebuilds the hashers and indexes of the days in memory, after loading.
    pub(crate) fn rebuild_day_indexes(&mut self) {
        let accounts = self.last_account() as usize;
        let days = self.settlement.days.open(&Marked::NOTHING).values_mut();
        for day in days.filter(|day| !day.is_evicted()) {
            let mut hasher = TradesHasher::new(day.date);
            day.stream_trades().for_each(|trade| hasher.add(trade));
            day.trades.hasher = Some(hasher);
            if day.clearing.is_some() {
                day.trades.by_account = day.index_by_account(accounts);
            }
        }
    }
}
