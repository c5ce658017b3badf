//! A settlement day: its trades in order of acceptance, and figures added up from them.

use std::collections::{BTreeMap, BTreeSet};

use registry_ledger::{
    AccountId, BankClearing, BankId, Clearing, DailyPrice, Date, DayState, DaySummary, Fen,
    InstrumentCode, LedgerTime, Price, Quantity, Reason, Receipt, Trade, TradeKind, TradeNumber,
    TradeStatus, Volume,
};
use sha2::{Digest as _, Sha256};

use super::calendar::{DAY_MS, beijing_day, day_number};
use super::instructions::Side;
use super::positions::fits;
use super::stream::Before;
use super::{Model, Outcome, Planted, refuse};

/// A trade and how it stands.
#[derive(Clone, Debug)]
pub(super) struct Deal {
    pub(super) trade: Trade,
    pub(super) status: TradeStatus,
    pub(super) immediate: bool,
}

impl Deal {
    pub(super) fn counts(&self) -> bool {
        self.status != TradeStatus::Voided
    }

    pub(super) fn waits(&self) -> bool {
        matches!(self.status, TradeStatus::Accepted | TradeStatus::Held(_))
    }

    pub(super) fn was_delivered(&self) -> bool {
        [TradeStatus::Delivered, TradeStatus::Covered].contains(&self.status)
    }
}

/// Everything a day consists of.
#[derive(Clone, Debug)]
pub(super) struct Day {
    pub(super) date: Date,
    pub(super) state: DayState,
    pub(super) topup_window_ms: i64,
    /// What can be traded: all that was registered while the day took trades.
    pub(super) instruments: BTreeSet<InstrumentCode>,
    /// Each chunk and the count that was answered to it.
    pub(super) chunks: Vec<(Vec<Trade>, u64)>,
    pub(super) deals: Vec<Deal>,
    /// The same for the check of the next one.
    pub(super) before: Before,
    /// How many deals delivery has gone through.
    pub(super) cursor: usize,
    /// The price lines as the last manifest settled them.
    pub(super) board: Option<BTreeMap<InstrumentCode, DailyPrice>>,
    pub(super) clearing: Option<Clearing>,
    pub(super) topup_deadline: Option<LedgerTime>,
    pub(super) statements_issued: bool,
    /// Those that have no answer.
    pub(super) objections: BTreeSet<AccountId>,
    /// Who raised each, answered or not.
    pub(super) objected: Vec<AccountId>,
    /// Whether the earliest trade opens it, not the first to arrive.
    opens_by_time: bool,
    /// Those that officers set after a gap.
    pub(super) previous_closes: BTreeMap<InstrumentCode, Price>,
    pub(super) suspended_from: Option<DayState>,
    pub(super) dispute_reason: String,
    /// The payments outside trades that are in the day's instructions.
    pub(super) other_sides: Vec<Side>,
    /// The number of the day of the delivery, if the delivery was late.
    pub(super) delivered_late_on: Option<i64>,
}

/// Price times quantity; exact in fen.
pub(super) fn amount(trade: &Trade) -> i128 {
    i128::from(trade.price.0) * i128::from(trade.quantity.0)
}

fn tonnes<'a>(trades: impl IntoIterator<Item = &'a Trade>) -> i128 {
    trades.into_iter().map(|trade| i128::from(trade.quantity.0)).sum()
}

fn fen<'a>(trades: impl IntoIterator<Item = &'a Trade>) -> i128 {
    trades.into_iter().map(amount).sum()
}

pub(super) fn volume(trades: &[&Trade]) -> Volume {
    let all = || trades.iter().copied();
    Volume { quantity: Quantity(fits(tonnes(all()))), amount: Fen(fits(fen(all()))) }
}

impl Day {
    pub(super) fn take(&mut self, deal: Deal) {
        self.before.add(&deal.trade);
        self.deals.push(deal);
    }

    /// Until the next manifest, neither the obligations nor the prices are settled.
    pub(super) fn dispute(&mut self, reason: &str) {
        (self.state, self.clearing) = (DayState::Disputed, None);
        self.board.iter_mut().flat_map(BTreeMap::values_mut).for_each(|l| l.settled = false);
        self.dispute_reason = reason.to_owned();
    }

    /// The trades that count: not voided.
    pub(super) fn counted(&self) -> Vec<&Trade> {
        self.deals.iter().filter(|deal| deal.counts()).map(|deal| &deal.trade).collect()
    }

    /// The trades a manifest speaks of.
    pub(super) fn stream(&self) -> Vec<&Trade> {
        let of_stream = self.deals.iter().filter(|deal| deal.counts() && !deal.immediate);
        of_stream.map(|deal| &deal.trade).collect()
    }

    pub(super) fn deal(&self, number: TradeNumber) -> Option<&Deal> {
        self.deals.iter().find(|deal| deal.trade.number == number)
    }

    pub(super) fn held(&self) -> Vec<TradeNumber> {
        let held = |deal: &&Deal| matches!(deal.status, TradeStatus::Held(_));
        self.deals.iter().filter(held).map(|deal| deal.trade.number).collect()
    }

    fn count(&self, of: impl Fn(TradeStatus) -> bool) -> u64 {
        self.deals.iter().filter(|deal| of(deal.status)).count() as u64
    }

    pub(super) fn summary(&self) -> DaySummary {
        DaySummary {
            date: self.date,
            state: self.state,
            trade_count: self.count(|status| status != TradeStatus::Voided),
            delivered_count: self
                .count(|status| status == TradeStatus::Delivered || status == TradeStatus::Covered),
            held_count: self.count(|status| matches!(status, TradeStatus::Held(_))),
            failed_count: self.count(|status| matches!(status, TradeStatus::Failed(_))),
            chunk_count: self.chunks.len() as u32,
            quantity: Quantity(fits(tonnes(self.counted()))),
            amount: Fen(fits(fen(self.counted()))),
            clearing_sha256: self.clearing.as_ref().map(|clearing| clearing.sha256),
            topup_deadline: self.topup_deadline,
            open_objections: self.objections.len() as u32,
            statements_issued: self.statements_issued,
            suspended_from: self.suspended_from,
            dispute_reason: self.dispute_reason.clone(),
        }
    }

    /// The price line of an instrument from the trades that count now.
    pub(super) fn price_line(
        &self,
        instrument: InstrumentCode,
        previous_close: Price,
        round_down: bool,
    ) -> DailyPrice {
        let of = |kind: TradeKind| -> Vec<&Trade> {
            let mut trades = self.counted();
            trades.retain(|trade| trade.instrument == instrument && trade.kind == kind);
            trades
        };
        let (listed, block) = (of(TradeKind::Listed), of(TradeKind::Block));
        let (sum_tonnes, sum_fen) = (tonnes(listed.clone()), fen(listed.clone()));
        let close = if sum_tonnes == 0 {
            previous_close
        } else if round_down {
            Price(fits(sum_fen / sum_tonnes))
        } else {
            Price(fits((2 * sum_fen + sum_tonnes) / (2 * sum_tonnes)))
        };
        let opening = match self.opens_by_time {
            true => listed.iter().min_by_key(|trade| trade.traded_at),
            false => listed.first(),
        };
        DailyPrice {
            instrument,
            date: self.date,
            previous_close,
            open: opening.map(|trade| trade.price),
            high: listed.iter().map(|trade| trade.price).max(),
            low: listed.iter().map(|trade| trade.price).min(),
            close,
            listed_quantity: Quantity(fits(sum_tonnes)),
            listed_amount: Fen(fits(sum_fen)),
            block_quantity: Quantity(fits(tonnes(block.clone()))),
            block_amount: Fen(fits(fen(block))),
            auction: volume(&of(TradeKind::Auction)),
            settled: false,
        }
    }

    /// Who owes what, and its canonical hash.
    pub(super) fn clear(&self, with_voided: bool) -> Clearing {
        let mut banks: BTreeMap<BankId, (i128, i128)> = BTreeMap::new();
        let mut goods: BTreeMap<(u32, [u8; 8]), i128> = BTreeMap::new();
        let mut cash: BTreeMap<(u32, u16), i128> = BTreeMap::new();
        for trade in self.deals.iter().filter(|d| d.counts() || with_voided).map(|d| &d.trade) {
            let (quantity, fen) = (i128::from(trade.quantity.0), amount(trade));
            let code = trade.instrument.to_bytes();
            banks.entry(trade.seller_bank).or_default().0 += fen;
            banks.entry(trade.buyer_bank).or_default().1 += fen;
            *goods.entry((trade.buyer.0, code)).or_default() += quantity;
            *goods.entry((trade.seller.0, code)).or_default() -= quantity;
            *cash.entry((trade.buyer.0, trade.buyer_bank.0)).or_default() -= fen;
            *cash.entry((trade.seller.0, trade.seller_bank.0)).or_default() += fen;
        }
        let mut bytes = b"registry.v1.clearing\0".to_vec();
        bytes.extend(self.date.yyyymmdd().to_be_bytes());
        bytes.extend((banks.len() as u32).to_be_bytes());
        for (bank, (receives, pays)) in &banks {
            bytes.extend(u32::from(bank.0).to_be_bytes());
            bytes.extend(fits(*receives).to_be_bytes());
            bytes.extend(fits(*pays).to_be_bytes());
        }
        bytes.extend((goods.len() as u32).to_be_bytes());
        for ((account, code), net) in &goods {
            bytes.extend(u64::from(*account).to_be_bytes());
            bytes.extend(code);
            bytes.extend(fits(*net).to_be_bytes());
        }
        bytes.extend((cash.len() as u32).to_be_bytes());
        for ((account, bank), net) in &cash {
            bytes.extend(u64::from(*account).to_be_bytes());
            bytes.extend(u32::from(*bank).to_be_bytes());
            bytes.extend(fits(*net).to_be_bytes());
        }
        let line = |(bank, (receives, pays)): (BankId, (i128, i128))| BankClearing {
            bank,
            receives: Fen(fits(receives)),
            pays: Fen(fits(pays)),
        };
        Clearing {
            date: self.date,
            banks: banks.into_iter().map(line).collect(),
            sha256: Sha256::digest(bytes).into(),
        }
    }
}

impl Model {
    pub(super) fn check_opening(
        &self,
        date: Date,
        topup_window_ms: i64,
    ) -> Result<(), super::Refused> {
        if topup_window_ms <= 0 {
            return refuse(Reason::NotPositive, "topup_window_ms");
        }
        if topup_window_ms > 7 * DAY_MS {
            return refuse(Reason::OutOfRange, "topup_window_ms");
        }
        if !self.is_trading_day(date) {
            return refuse(Reason::NotTradingDay, "date");
        }
        if day_number(date) > beijing_day(self.now) {
            return refuse(Reason::FutureDay, "date");
        }
        if let Some((last, day)) = self.days.last_key_value() {
            if date <= *last {
                return refuse(Reason::DayOrder, "date");
            }
            if day.state != DayState::Final && !self.can_finish(*last) {
                return refuse(Reason::PreviousDayUnresolved, "date");
            }
        }
        Ok(())
    }

    pub(super) fn open_day(&mut self, date: Date, topup_window_ms: i64) -> Outcome {
        let is_same =
            |day: &Day| day.state == DayState::Open && day.topup_window_ms == topup_window_ms;
        let previous = self.days.range(..date).next_back().map(|(date, day)| (*date, day.state));
        let follows_automatic_day =
            previous.zip(self.automatic_day).is_some_and(|(a, b)| a.0 == b.0);
        if follows_automatic_day && self.days.get(&date).is_some_and(is_same) {
            return self.day_receipt(date);
        }
        self.check_opening(date, topup_window_ms)?;
        if let Some((last, DayState::Delivered)) = previous {
            self.note("automatic day: finished by the next opening");
            self.finish_day(last)?;
        }
        self.positions.release_pending_in();
        let day = Day {
            date,
            state: DayState::Open,
            topup_window_ms,
            instruments: self.instruments.keys().copied().collect(),
            chunks: Vec::new(),
            deals: Vec::new(),
            before: Before::default(),
            cursor: 0,
            board: None,
            clearing: None,
            topup_deadline: None,
            statements_issued: false,
            objections: BTreeSet::new(),
            objected: Vec::new(),
            opens_by_time: !self.plants(Planted::FirstToArriveOpens),
            previous_closes: BTreeMap::new(),
            suspended_from: None,
            dispute_reason: String::new(),
            other_sides: Vec::new(),
            delivered_late_on: None,
        };
        self.days.insert(date, day);
        self.secure_pending_recalls();
        self.day_receipt(date)
    }

    /// What an instrument closed at before a day: as it was set, else the last settled close,
    /// else its reference.
    pub(super) fn close_before(&self, instrument: InstrumentCode, date: Date) -> Price {
        if let Some(set) = self.days.get(&date).and_then(|it| it.previous_closes.get(&instrument)) {
            return *set;
        }
        let boards = self.days.range(..date).filter_map(|(_, day)| day.board.as_ref());
        let last = boards.filter_map(|board| board.get(&instrument)).next_back();
        last.map_or(self.instruments[&instrument], |line| line.close)
    }

    pub(super) fn clear_day(&mut self, date: Date) -> Outcome {
        let with_voided = self.plants(Planted::VoidedTradeCleared);
        let clearing = self.day_in(date, &[DayState::Closed])?.clear(with_voided);
        let day = self.day_mut(date);
        day.state = DayState::Cleared;
        day.clearing = Some(clearing.clone());
        Ok(Receipt::Clearing(clearing))
    }

    pub(super) fn confirm_clearing(&mut self, date: Date, sha256: [u8; 32]) -> Outcome {
        let ours = self.day_in(date, &[DayState::Cleared])?.clearing.as_ref().map(|c| c.sha256);
        let day = self.day_mut(date);
        if ours == Some(sha256) {
            day.state = DayState::Confirmed;
        } else {
            day.dispute("HASH_MISMATCH");
        }
        self.day_receipt(date)
    }
}
