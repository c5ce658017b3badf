//! Applies the events of the topic `settlement` to the auditor's books.

use registry_core::formats::TradeTotals;
use registry_wording::text;

use super::{Auditor, Step, without_check};
use crate::cluster::{AUTOMATIC_DAYS, DATED_PARAMETERS};
use crate::cluster::{CLOSED_ACCOUNTS_CANNOT_OBJECT, DISPUTED_DAYS_ACCEPT_TRADES};
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{Date, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::trade::TradeLine;
use crate::settlement::day::Day;
use crate::settlement::day::State;
use crate::settlement::trade_limits;

/// First rules version in which the top-up window restarts when a suspended day is resumed.
const TOPUP_WINDOW_RESTARTS_ON_RESUME: u32 = 4;

impl Auditor {
    pub(super) fn check_trades_event(&mut self, event: &Event, step: &mut Step<'_>) -> CheckResult {
        let trades = step.trades;
        match &event.what {
            EventKind::TradesAccepted { date, chunk, first, trades_sha256, .. } => {
                if self.cluster.rules_version() < DISPUTED_DAYS_ACCEPT_TRADES {
                    self.day(*date)?.must_be(&[State::Open])?;
                }
                self.day(*date)?.accept(*chunk, *first, trades_sha256, trades)?;
                self.holders.check_trades(trades, false)?;
                self.check_sellers(*date, trades)?;
                self.check_limits(trades)?;
                step.follows.extend(self.expect_proceeds(trades));
            }
            EventKind::TradesSettled { date, first, trades_sha256, .. } => {
                self.holders.check_trades(trades, self.selling.is_some())?;
                if self.selling.is_none() {
                    self.check_sellers(*date, trades)?;
                }
                let is_enforced = self.selling.is_some();
                if let Some((parties, tonnes)) = self.selling.take()
                    && let [trade] = trades
                {
                    step.follows.push(self.pledges.sold((&parties, tonnes), trade)?);
                }
                let (day, books) = self.day_and_books(*date)?;
                day.settle(*first, trades_sha256, trades, books)?;
                self.check_immediate_trades(event, trades, is_enforced)?;
                self.controls.reservations.settle(trades, is_enforced);
                self.check_limits(trades)?;
                self.counts.delivered += trades.len() as u64;
            }
            EventKind::TradeAmended { date, before, after, .. } => {
                if self.cluster.rules_version() < AUTOMATIC_DAYS {
                    self.day(*date)?.must_be(&[State::Disputed])?;
                }
                self.day(*date)?.amend(before, after.as_ref())?;
                self.auctions.take_out(*date, before)?;
                self.holders.check_trades(after.as_slice(), false)?;
                self.check_sellers(*date, after.as_slice())?;
                self.check_limits(after.as_slice())?;
            }
            EventKind::TradesDelivered { date, first, count, held } => {
                let (day, books) = self.day_and_books(*date)?;
                self.counts.delivered +=
                    day.deliver(*first, *count, held, event.ledger_time_ms, books)?;
            }
            EventKind::HeldTradesTried { .. } => {
                let (delivered, lending) = self.try_held(event, step.awaited)?;
                self.counts.delivered += delivered;
                step.follows.extend(lending);
            }
            EventKind::ReserveToppedUp { .. } => {
                step.follows.extend(self.top_up_reserve(event, step.just_held)?)
            }
            EventKind::TonnesCovered { .. } => step.follows.extend(self.cover_tonnes(event)?),
            EventKind::TonnesReturned { .. } => step.follows.extend(self.return_tonnes(event)?),
            EventKind::AuctionAnnounced { .. } => {
                step.follows.extend(self.announce_auction(event)?)
            }
            _ => return Err(without_check(event)),
        }
        Ok(())
    }

    pub(super) fn check_day_event(&mut self, event: &Event, step: &mut Step<'_>) -> CheckResult {
        let rules_version = self.cluster.rules_version();
        match &event.what {
            EventKind::DayOpened { date, topup_window_ms } => {
                self.open_day(*date, *topup_window_ms)?;
                // These events precede the approval of the opening.
                step.follows.splice(..0, self.recalls_to_secure(event));
            }
            EventKind::DayClosed { date, trades, tonnes, fen, trades_sha256, closes } => {
                let totals =
                    TradeTotals { trade_count: *trades, quantity_tco2e: *tonnes, amount_fen: *fen };
                let day = self.day(*date)?;
                day.close(totals, trades_sha256)?;
                day.check_closes(closes)?;
                for (instrument, close_fen) in closes {
                    self.books.close(*date, *instrument, *close_fen)?;
                }
                if !self.is_strict(event) {
                    step.follows.extend(self.pledges.watched(closes, &self.books));
                }
            }
            EventKind::DayCleared { date, clearing_sha256 } => {
                self.day(*date)?.clear(clearing_sha256)?
            }
            EventKind::ClearingConfirmed { date } => self.day(*date)?.confirmed()?,
            EventKind::ClearingDisputed { date, clearing_sha256 } => {
                self.day(*date)?.disputed(clearing_sha256)?;
            }
            EventKind::StatementsIssued { date } => self.day(*date)?.issue_statements()?,
            EventKind::ObjectionRaised { date, account, .. } => {
                if self.cluster.rules_version() >= CLOSED_ACCOUNTS_CANNOT_OBJECT {
                    self.holders.check_open(*account)?;
                }
                self.objection(*date, *account, true)?
            }
            EventKind::ObjectionResolved { date, account, .. } => {
                self.objection(*date, *account, false)?
            }
            EventKind::DayFinal { date } => {
                self.day(*date)?.finish(rules_version >= AUTOMATIC_DAYS)?;
                if let Some(day) = self.day.take() {
                    step.follows.extend(self.margin_prices_of(event, &day));
                    self.past_days.finish(&day);
                    self.finish_delivered_prices(&day, beijing_days(event.ledger_time_ms));
                    self.controls.trade_reversals.finish(&day);
                    self.fees.finish(&day, self.parameters.trading_fee_bp(*date));
                }
                self.counts.final_days += 1;
            }
            EventKind::DaySuspended { date } => {
                let topups_wait = rules_version >= TOPUP_WINDOW_RESTARTS_ON_RESUME;
                self.day(*date)?.suspend(event.ledger_time_ms, topups_wait)?;
            }
            EventKind::DayResumed { date } => self.day(*date)?.resume(event.ledger_time_ms)?,
            EventKind::PreviousCloseSet { .. } => self.set_previous_close(event)?,
            EventKind::EarlierTotalsSet { totals } => self.past_days.check_totals(totals)?,
            _ => return Err(without_check(event)),
        }
        Ok(())
    }

    /// Checks newly accepted trades against the day's price, size and trading-hour limits, or
    /// against their auction notices.
    fn check_limits(&mut self, trades: &[TradeLine]) -> CheckResult {
        if let Some(day) = &self.day {
            self.auctions.add(day.date, trades)?;
        }
        match &self.day {
            Some(day) if self.cluster.rules_version() >= DATED_PARAMETERS => {
                trade_limits::check(day, &self.parameters, trades)
            }
            _ => Ok(()),
        }
    }

    fn open_day(&mut self, date: Date, topup_window_ms: i64) -> CheckResult {
        if let Some(day) = &self.day {
            return Err(Violation::new(
                text!("state of settlement day {} when {date} is opened", day.date),
                "FINAL",
                day.state,
            ));
        }
        if let Some(last) = self.last_date.filter(|last| *last >= date) {
            return Err(Violation::new("settlement day", text!("a day after {last}"), date));
        }
        same(label!("whether {date} is a holiday"), false, self.holidays.contains(&date))?;
        same(
            label!("whether the market is closed on {date}"),
            false,
            self.parameters.is_closed(date),
        )?;
        let mut day = Day::new(date, topup_window_ms)?;
        day.last_closes_fen = self.books.last_closes_fen();
        self.past_days.open(date, self.cluster.rules_version() >= AUTOMATIC_DAYS)?;
        self.auctions.forget_before(date);
        self.controls.reservations.open_day();
        let is_reversible = |day| self.controls.trade_reversals.is_reversible(day, date);
        self.fees.retain_charged_days(is_reversible);
        self.fees.fix_days(|day| !is_reversible(day));
        self.day = Some(day);
        self.last_date = Some(date);
        self.counts.days += 1;
        self.books.trading_day = Some(date);
        self.books.release_pending_in()
    }
}
