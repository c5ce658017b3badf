//! Audits the lifecycle of a day's trades: acceptance, amendment, delivery exactly once, holds and
//! failures.

use std::collections::BTreeMap;

use super::day::{Day, Slot, State, unencodable};
use super::defaults::DefaultTerms;
use crate::books::Books;
use crate::finding::{CheckResult, Violation, label, same, same_hash};
use crate::journal::code::{Instrument, TradeStatus, TradeWay};
use crate::journal::trade::TradeLine;
use registry_core::formats::{ClearingHasher, TradeTotals, TradesHasher};
use registry_wording::text;

impl Day {
    /// Audits one chunk of the trade stream.
    pub(crate) fn accept(
        &mut self,
        chunk: u64,
        first: u64,
        sha256: &[u8; 32],
        trades: &[TradeLine],
    ) -> CheckResult {
        self.must_be(&[State::Open, State::Disputed])?;
        same("number of the chunk", self.chunks + 1, chunk)?;
        let hasher = hashed(self.stream.clone(), trades.iter())?;
        same_hash("trades_sha256 of the chunks accepted so far", &hasher.clone().finish(), sha256)?;
        (self.chunks, self.stream) = (chunk, hasher);
        self.append(first, trades, false)
    }

    /// Audits trades that are submitted individually and delivered immediately.
    pub(crate) fn settle(
        &mut self,
        first: u64,
        sha256: &[u8; 32],
        trades: &[TradeLine],
        books: &mut Books,
    ) -> CheckResult {
        self.must_be(&[State::Open])?;
        let hasher = hashed(self.new_hasher()?, trades.iter())?;
        same_hash("trades_sha256 of the immediately settled trades", &hasher.finish(), sha256)?;
        self.append(first, trades, true)?;
        trades.iter().try_for_each(|trade| books.deliver(trade))
    }

    fn append(&mut self, first: u64, trades: &[TradeLine], immediate: bool) -> CheckResult {
        same("sequence number of the first trade", self.slots.len() as u64 + 1, first)?;
        let mark = if immediate { TradeStatus::Delivered } else { TradeStatus::Accepted };
        for trade in trades {
            if self.places.insert(trade.number, self.slots.len()).is_some() {
                let what = label!("trades of {} with number {}", self.date, trade.number);
                return Err(Violation::new(what, "one", "two"));
            }
            self.slots.push(Slot { trade: *trade, mark, immediate });
        }
        Ok(())
    }

    fn new_hasher(&self) -> CheckResult<TradesHasher> {
        TradesHasher::new(&self.date.to_string()).map_err(unencodable)
    }

    /// Hashes the streamed trades that are not voided.
    pub(super) fn hash_of_stream(&self) -> CheckResult<TradesHasher> {
        let counted = |slot: &&Slot| !slot.immediate && slot.mark != TradeStatus::Voided;
        hashed(self.new_hasher()?, self.slots.iter().filter(counted).map(|slot| &slot.trade))
    }

    /// Checks the exchange's manifest against the hash and totals of the streamed trades that are
    /// not voided.
    pub(crate) fn close(&mut self, totals: TradeTotals, sha256: &[u8; 32]) -> CheckResult {
        self.step(&[State::Open, State::Disputed], State::Closed)?;
        let hasher = self.hash_of_stream()?;
        let summed = hasher.totals();
        same("number of trades in the manifest", summed.trade_count, totals.trade_count)?;
        same(
            "total quantity in the manifest, in tonnes",
            summed.quantity_tco2e,
            totals.quantity_tco2e,
        )?;
        same("total amount in the manifest, in fen", summed.amount_fen, totals.amount_fen)?;
        same_hash("trades_sha256 of the manifest", &hasher.finish(), sha256)
    }

    /// Checks each closing price: the volume-weighted average of the instrument's listed trades,
    /// rounded half up to the fen, or the previous close if it had no listed trade.
    pub(crate) fn check_closes(&self, closes: &[(Instrument, i64)]) -> CheckResult {
        let mut listed: BTreeMap<Instrument, (i128, i128)> = BTreeMap::new();
        let counted =
            |slot: &&Slot| slot.trade.way == TradeWay::Listed && slot.mark != TradeStatus::Voided;
        for Slot { trade, .. } in self.slots.iter().filter(counted) {
            let (fen, tonnes) = listed.entry(trade.instrument).or_default();
            *fen += i128::from(trade.price_fen) * i128::from(trade.tonnes);
            *tonnes += i128::from(trade.tonnes);
        }
        let codes = self.last_closes_fen.keys().map(Instrument::to_string).collect::<Vec<_>>();
        let closing = closes.iter().map(|(code, _)| code.to_string()).collect::<Vec<_>>();
        same("instruments that have a closing price", codes.join(", "), closing.join(", "))?;
        for (code, close_fen) in closes {
            let before = self.last_closes_fen.get(code).copied().unwrap_or_default();
            let average = listed.get(code).filter(|(_, tonnes)| *tonnes > 0);
            let average = average.map(|(fen, tonnes)| (2 * fen + tonnes) / (2 * tonnes));
            let expected = average.unwrap_or(before.into());
            same(label!("closing price of {code}, in fen"), expected, (*close_fen).into())?;
        }
        Ok(())
    }

    /// Checks the clearing hash, which covers all trades that are not voided.
    pub(crate) fn clear(&mut self, sha256: &[u8; 32]) -> CheckResult {
        self.must_be(&[State::Closed])?;
        let mut hasher = ClearingHasher::new(&self.date.to_string()).map_err(unencodable)?;
        for slot in self.slots.iter().filter(|slot| slot.mark != TradeStatus::Voided) {
            hasher.add_read(&slot.trade.to_hash()).map_err(unencodable)?;
        }
        same_hash("clearing_sha256", &hasher.finish(), sha256)?;
        self.cleared(*sha256)
    }

    pub(crate) fn amend(&mut self, before: &TradeLine, after: Option<&TradeLine>) -> CheckResult {
        self.must_be(&[
            State::Open,
            State::Closed,
            State::Cleared,
            State::Disputed,
            State::Confirmed,
        ])?;
        same("number of trades that were delivered before the amendment", 0, self.cursor)?;
        if self.state != State::Open {
            self.state = State::Disputed;
        }
        let what = label!("amended trade {}", before.number);
        let slot = self.slot_mut(before.number)?;
        same(label!("state of {what}"), TradeStatus::Accepted, slot.mark)?;
        if slot.trade != *before {
            let (is, said) = (format!("{:?}", slot.trade), format!("{before:?}"));
            return Err(Violation::new(text!("original content of {what}"), is, said));
        }
        match after {
            None => slot.mark = TradeStatus::Voided,
            Some(after) => {
                same(label!("number of {what}"), before.number, after.number)?;
                slot.trade = *after;
            }
        }
        // The hash of a later chunk continues from the trades as they are now.
        self.stream = self.hash_of_stream()?;
        Ok(())
    }

    fn slot_mut(&mut self, number: u64) -> CheckResult<&mut Slot> {
        let found = self.places.get(&number).and_then(|place| self.slots.get_mut(*place));
        found.ok_or_else(|| {
            Violation::new("trade number", text!("a trade of {}", self.date), number)
        })
    }

    /// Audits the first delivery attempt of the next `count` trades. Returns the number delivered.
    pub(crate) fn deliver(
        &mut self,
        first: u64,
        count: u64,
        held: &[(u64, TradeStatus)],
        ledger_time_ms: i64,
        books: &mut Books,
    ) -> CheckResult<u64> {
        self.must_be(&[State::Confirmed])?;
        same("sequence number of the next trade to deliver", self.cursor + 1, first)?;
        let (last, all) = (self.cursor.saturating_add(count), self.slots.len() as u64);
        if count == 0 || last > all {
            return Err(Violation::new(
                "sequence number of the last delivered trade",
                text!("the sequence number of an undelivered trade, at most {all}"),
                last,
            ));
        }
        let tried = usize::try_from(self.cursor).unwrap_or(usize::MAX);
        let (mut held, mut delivered) = (held.iter().copied().peekable(), 0);
        for (place, slot) in (first..=last).zip(self.slots.iter_mut().skip(tried)) {
            let held_now = held.next_if(|(of, _)| *of == place).map(|(_, mark)| mark);
            match (slot.mark, held_now) {
                (TradeStatus::Accepted, None) => {
                    books.deliver(&slot.trade)?;
                    slot.mark = TradeStatus::Delivered;
                    delivered += 1;
                }
                (TradeStatus::Accepted, Some(mark)) => {
                    must_be_short(books, &slot.trade, mark)?;
                    slot.mark = mark;
                    self.held += 1;
                }
                // Skip trades that were voided or settled immediately.
                (_, None) => {}
                (before, Some(mark)) => {
                    let what = label!(
                        "state of trade {} before it is marked as {mark}",
                        slot.trade.number
                    );
                    return Err(Violation::new(what, TradeStatus::Accepted, before));
                }
            }
        }
        if let Some((place, _)) = held.next() {
            let expected = text!("ascending sequence numbers from {first} to {last}");
            return Err(Violation::new("sequence numbers of the held trades", expected, place));
        }
        self.cursor = last;
        if last == all {
            self.finish_first_attempts(ledger_time_ms);
        }
        Ok(delivered)
    }

    /// Audits an event that retries held trades or marks them as failed. Returns the number of
    /// trades delivered.
    ///
    /// `default` contains the rules for parties that have missed the top-up deadline. If it is
    /// `Some`, those rules decide which trades may fail, and a trade can still be retried after the
    /// deadline.
    pub(crate) fn try_held(
        &mut self,
        results: &[(u64, TradeStatus)],
        ledger_time_ms: i64,
        books: &mut Books,
        default: Option<&DefaultTerms>,
    ) -> CheckResult<u64> {
        self.must_be(&[State::Delivered])?;
        let late = self.overdue_since_ms(ledger_time_ms).is_some();
        let (mut ended, mut delivered) = (0, 0);
        for (number, mark) in results {
            let slot = self.slot_mut(*number)?;
            if !slot.mark.is_held() {
                let what = label!("state of trade {number} before it is tried again");
                return Err(Violation::new(what, "held", slot.mark));
            }
            let ends = mark.is_failed();
            if ends != late && (ends || default.is_none()) {
                let expected = if late {
                    "failure, because the top-up deadline has passed"
                } else {
                    "no failure before the top-up deadline"
                };
                return Err(Violation::new(text!("held trade {number}"), expected, mark));
            }
            match (mark, slot.mark, default) {
                (TradeStatus::Delivered, ..) => {
                    books.deliver(&slot.trade)?;
                    delivered += 1;
                }
                (mark, before, Some(terms)) => {
                    terms.check_undelivered(&slot.trade, (before, *mark), books)?
                }
                (mark, ..) if mark.is_held() => must_be_short(books, &slot.trade, *mark)?,
                (mark, before, _) if before.failed() == Some(*mark) => {}
                (_, before, _) => {
                    let what = label!("new state of trade {number}, which was {before}");
                    return Err(Violation::new(
                        what,
                        "delivered, held, or failed for the reason that it was held",
                        mark,
                    ));
                }
            }
            slot.mark = *mark;
            ended += u64::from(!mark.is_held());
        }
        self.held -= ended;
        Ok(delivered)
    }
}

impl Day {
    /// Delivers a held trade after the reserve has paid the buyer's shortfall.
    pub(crate) fn cover(&mut self, number: u64, books: &mut Books) -> CheckResult {
        self.must_be(&[State::Delivered])?;
        let slot = self.slot_mut(number)?;
        let what = label!("state of trade {number} before the reserve pays");
        same(what, TradeStatus::HeldForCash, slot.mark)?;
        books.deliver(&slot.trade)?;
        slot.mark = TradeStatus::Covered;
        self.held -= 1;
        Ok(())
    }

    /// Returns whether the account has a trade that is accepted or held.
    pub(crate) fn has_trade_waiting(&self, account: u64) -> bool {
        self.waiting().any(|trade| [trade.buyer, trade.seller].contains(&account))
    }

    /// Returns the trades that are accepted or held.
    pub(crate) fn waiting(&self) -> impl Iterator<Item = &TradeLine> {
        self.trades(|mark| mark == TradeStatus::Accepted || mark.is_held())
    }

    /// Returns the trades whose status satisfies `counts`.
    pub(crate) fn trades(
        &self,
        counts: fn(TradeStatus) -> bool,
    ) -> impl Iterator<Item = &TradeLine> {
        self.slots.iter().filter(move |slot| counts(slot.mark)).map(|slot| &slot.trade)
    }

    /// Returns the day's trade with this number.
    pub(crate) fn trade(&mut self, number: u64) -> CheckResult<TradeLine> {
        Ok(self.slot_mut(number)?.trade)
    }
}

/// Checks that a held trade really cannot deliver, and for the stated reason.
fn must_be_short(books: &Books, trade: &TradeLine, mark: TradeStatus) -> CheckResult {
    match books.short_leg(trade) {
        Some(short) if short == mark => Ok(()),
        short => {
            let is = short.map_or("delivery, because neither party is short".to_owned(), |short| {
                short.to_string()
            });
            Err(Violation::new(text!("trade {}", trade.number), is, mark))
        }
    }
}

pub(crate) fn hashed<'t>(
    mut hasher: TradesHasher,
    trades: impl Iterator<Item = &'t TradeLine>,
) -> CheckResult<TradesHasher> {
    for trade in trades {
        hasher.add_read(&trade.to_hash()).map_err(unencodable)?;
    }
    Ok(hasher)
}
