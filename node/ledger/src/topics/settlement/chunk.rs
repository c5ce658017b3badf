//! Accepts the day's stream of trades in numbered chunks. Each chunk is accepted atomically.
//!
//! If a chunk number arrives again, the chunk is compared with the trades that were accepted under
//! that number. If they are identical, it is a retry. Otherwise it is a conflict. Comparing the
//! trades avoids having to hash every chunk.

use std::collections::BTreeMap;
use std::ops::Range;

use smallvec::SmallVec;

use super::{SettlementEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState, InstrumentCode, Trade, TradeNumber, TradeStatus};
use crate::entry::Chunk;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::holder::account::overflow;
use crate::topics::settlement::day::{Batch, ChunkMark, Day, Slot, Totals};
use crate::topics::settlement::limits::TRADES_PER_CHUNK_LIMIT;
use crate::topics::settlement::price::PriceLine;
use crate::topics::settlement::trade::{Place, TradeCheck, check_number};
use crate::topics::settlement::trades::Trades;

/// A day's totals, prices and volumes as they will be once some new trades are accepted. Nothing is
/// stored until all of those trades are validated.
pub(crate) struct Tally {
    stream: Totals,
    immediate: Totals,
    /// The new prices and volumes of each instrument that the trades affect.
    lines: SmallVec<(InstrumentCode, PriceLine), 1>,
}

impl Tally {
    pub(crate) fn of(day: &Day) -> Self {
        Self { stream: day.stream, immediate: day.immediate, lines: SmallVec::new() }
    }

    /// Adds one trade. Fails with `OUT_OF_RANGE` if one of the day's sums would overflow.
    pub(crate) fn add(
        &mut self,
        day: &Day,
        trade: &Trade,
        immediate: bool,
        place: Place,
    ) -> Result<(), Rejection> {
        let too_large = || overflow(&place.field("quantity_tco2e"));
        let part = if immediate { &mut self.immediate } else { &mut self.stream };
        *part = part.with(trade).ok_or_else(too_large)?;
        self.stream.plus(self.immediate).ok_or_else(too_large)?;
        if let Some(line) = self.line(day, trade.instrument) {
            *line = line.with(trade).ok_or_else(too_large)?;
        }
        Ok(())
    }

    fn line(&mut self, day: &Day, instrument: InstrumentCode) -> Option<&mut PriceLine> {
        let at = match self.lines.iter().position(|(code, _)| *code == instrument) {
            Some(at) => at,
            None => {
                self.lines.push((instrument, *day.prices.get(&instrument)?));
                self.lines.len().saturating_sub(1)
            }
        };
        self.lines.get_mut(at).map(|(_, line)| line)
    }
}

impl Ledger {
    pub(crate) fn submit_trades(&mut self, chunk: &Chunk) -> Result<Receipt, Rejection> {
        let day = self.day_for_chunks(chunk.date).map_err(|refused| refused.inside("chunk"))?;
        check_length(chunk)?;
        if let Some(receipt) = repeated(day, chunk)? {
            return Ok(receipt);
        }
        let tally = self.check_chunk(day, chunk)?;
        let trades_accepted = accepted_after(day, chunk)?;

        self.accept(chunk, ChunkMark { trades_accepted }, tally);
        self.expect_proceeds(chunk);
        Ok(Receipt::Chunk { number: chunk.number, trades_accepted })
    }

    /// Returns the day if it accepts chunks. A disputed day does, so that the exchange can add a
    /// trade that it omitted.
    fn day_for_chunks(&self, date: Date) -> Result<&Day, Rejection> {
        let day = self.known_day(date)?;
        if day.state == DayState::Disputed && !self.replays(OldRule::DisputedDaysRefuseTrades) {
            return Ok(day);
        }
        self.day_for_trades(date)
    }

    /// Validates every trade. The first invalid trade rejects the whole chunk.
    fn check_chunk(&self, day: &Day, chunk: &Chunk) -> Result<Tally, Rejection> {
        let mut tally = Tally::of(day);
        let mut check = TradeCheck::new(self, day);
        let mut numbers = NewNumbers::default();
        for (index, trade) in chunk.trades.iter().enumerate() {
            let place = Place::Chunk(index);
            let of_day = match day.trades.numbers.is_above_all(trade.number) {
                true => None,
                false => day.place_of(trade.number).and_then(|at| day.slot(at)),
            };
            let of_chunk = numbers.add(trade.number, &chunk.trades, index);
            check_number(trade, of_day.map(|slot| &slot.trade).or(of_chunk), place)?;
            check
                .trade(trade, place)
                .and_then(|()| tally.add(day, trade, false, place))
                .map_err(|refused| refused.of_trade(trade.number))?;
        }
        Ok(tally)
    }

    fn accept(&mut self, chunk: &Chunk, mark: ChunkMark, tally: Tally) {
        let Some(day) = self.settlement.days.get(&chunk.date) else {
            return self.report_missing_day(chunk.date);
        };
        let places = day.next_places(chunk.trades.len());
        let first = stored_index(places.start);
        let mut hasher = day.current_hasher();
        hasher.add_all(&chunk.trades);
        let trades_sha256 = hasher.clone().finish();
        let Some(trades) = self.trades_mut(chunk.date, Some(first), places) else { return };
        trades.batches.push(Batch { first, chunk: Some(chunk.number) });
        trades.append(&chunk.trades, TradeStatus::Accepted, false);
        trades.chunks.push(mark);
        trades.hasher = Some(hasher);
        self.apply_tally(chunk.date, tally, 0);
        self.record(
            SettlementEvent::TradesAccepted {
                date: chunk.date,
                chunk: chunk.number,
                first_sequence: u64::from(first).saturating_add(1),
                count: stored_index(chunk.trades.len()),
                trades_sha256,
            },
            Vec::new(),
        );
    }

    /// Stores a day's new totals, prices and volumes from `tally`, and adds `delivered` to the
    /// day's count of delivered trades.
    pub(crate) fn apply_tally(&mut self, date: Date, tally: Tally, delivered: u64) {
        self.change(record::Day(date), |day| {
            (day.stream, day.immediate) = (tally.stream, tally.immediate);
            day.delivered = day.delivered.saturating_add(delivered);
        });
        for (code, line) in tally.lines {
            self.put(record::Price(date, code), line);
        }
    }
}

impl Day {
    /// Returns the indexes that the next `count` trades will get.
    pub(crate) fn next_places(&self, count: usize) -> Range<usize> {
        let first = self.trades.slots.len();
        first..first.saturating_add(count)
    }
}

impl Trades {
    /// Appends trades to the day. The caller must already have added their `Batch` to `batches`.
    pub(crate) fn append(&mut self, trades: &[Trade], status: TradeStatus, immediate: bool) {
        let first = self.slots.len();
        self.by_status.append(first..first.saturating_add(trades.len()), status);
        for trade in trades {
            self.numbers.insert(trade.number, &self.slots, immediate);
            self.slots.push(Slot { trade: *trade, status, immediate });
        }
    }
}

/// Detects duplicate trade numbers within the chunk that is being validated.
#[derive(Default)]
struct NewNumbers {
    greatest: TradeNumber,
    /// The trade numbers seen so far in the chunk, each with its trade's index. The map is built
    /// only once a number arrives out of order, because ascending numbers cannot contain a
    /// duplicate.
    seen: Option<BTreeMap<TradeNumber, usize>>,
}

impl NewNumbers {
    /// Adds the number of the trade at `index`. Returns an earlier trade of the chunk with the same
    /// number, if any.
    fn add<'a>(
        &mut self,
        number: TradeNumber,
        trades: &'a [Trade],
        index: usize,
    ) -> Option<&'a Trade> {
        if self.seen.is_none() && number > self.greatest {
            self.greatest = number;
            return None;
        }
        let seen = self.seen.get_or_insert_with(|| {
            trades.iter().take(index).enumerate().map(|(at, trade)| (trade.number, at)).collect()
        });
        let earlier = seen.get(&number).and_then(|at| trades.get(*at));
        seen.entry(number).or_insert(index);
        earlier
    }
}

/// Converts a trade's index to `u32`. It always fits, because a day accepts fewer than `u32::MAX`
/// trades.
pub(crate) fn stored_index(place: usize) -> u32 {
    u32::try_from(place).unwrap_or(u32::MAX)
}

/// Rejects the addition of `more` trades if the day would then have `u32::MAX` trades or more.
pub(crate) fn check_trade_capacity(day: &Day, more: usize, field: &str) -> Result<(), Rejection> {
    match day.trades.slots.len().checked_add(more).and_then(|sum| u32::try_from(sum).ok()) {
        Some(sum) if sum < u32::MAX => Ok(()),
        _ => Err(overflow(field)),
    }
}

fn check_length(chunk: &Chunk) -> Result<(), Rejection> {
    const FIELD: &str = "chunk.trades";
    if chunk.trades.is_empty() {
        return Err(Rejection::new(Reason::FieldMissing, FIELD, messages::chunk_empty()));
    }
    if chunk.trades.len() > TRADES_PER_CHUNK_LIMIT {
        return Err(Rejection::new(
            Reason::TooLong,
            FIELD,
            messages::chunk_too_large(chunk.trades.len(), TRADES_PER_CHUNK_LIMIT),
        ));
    }
    Ok(())
}

/// Returns the original receipt if the chunk was already accepted, or `None` if it is the next
/// chunk. Rejects a gap, or a used number with different content.
fn repeated(day: &Day, chunk: &Chunk) -> Result<Option<Receipt>, Rejection> {
    const FIELD: &str = "chunk.chunk_number";
    let number = chunk.number;
    let taken = day.trades.chunks.len();
    let mark = usize::try_from(number)
        .ok()
        .and_then(|n| n.checked_sub(1))
        .map(|at| day.trades.chunks.get(at));
    match mark {
        None => Err(Rejection::new(Reason::NotPositive, FIELD, messages::chunk_number_zero())),
        Some(Some(mark)) if day.matches_accepted_chunk(mark, chunk) => {
            Ok(Some(Receipt::Chunk { number, trades_accepted: mark.trades_accepted }))
        }
        Some(Some(_)) => Err(Rejection::new(
            Reason::ChunkConflict,
            FIELD,
            messages::chunk_conflict(number, day.date),
        )),
        Some(None) if usize::try_from(number).ok() == taken.checked_add(1) => Ok(None),
        #[cfg(feature = "planted")]
        Some(None) if crate::planted::is(crate::planted::Bug::GapAccepted) => Ok(None),
        Some(None) => Err(Rejection::new(
            Reason::ChunkGap,
            FIELD,
            messages::chunk_gap(number, day.date, taken.saturating_add(1)),
        )),
    }
}

fn accepted_after(day: &Day, chunk: &Chunk) -> Result<u64, Rejection> {
    check_trade_capacity(day, chunk.trades.len(), "chunk.trades")?;
    let before = day.trades.chunks.last().map_or(0, |mark| mark.trades_accepted);
    u64::try_from(chunk.trades.len())
        .ok()
        .and_then(|count| before.checked_add(count))
        .ok_or_else(|| overflow("chunk.trades"))
}

impl Day {
    /// Returns whether a chunk has the same trades as the chunk that was accepted under its number.
    ///
    /// A trade that was replaced during a dispute is compared in its corrected form.
    fn matches_accepted_chunk(&self, mark: &ChunkMark, chunk: &Chunk) -> bool {
        let at = self.trades.batches.iter().position(|batch| batch.chunk == Some(chunk.number));
        let first = at.and_then(|at| self.trades.batches.get(at)).map(|batch| batch.first);
        let Some(first) = first.and_then(|first| usize::try_from(first).ok()) else { return false };
        let number_before = chunk.number.checked_sub(2).and_then(|at| usize::try_from(at).ok());
        let before = number_before
            .and_then(|at| self.trades.chunks.get(at))
            .map_or(0, |mark| mark.trades_accepted);
        let count = mark.trades_accepted.saturating_sub(before);
        let places = first..first.saturating_add(chunk.trades.len());
        let taken = self.trades.slots.range(places).map(|slot| &slot.trade);
        u64::try_from(chunk.trades.len()) == Ok(count)
            && taken.zip(&chunk.trades).all(|(taken, sent)| taken == sent)
    }
}
