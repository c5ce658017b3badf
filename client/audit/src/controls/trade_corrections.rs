//! Audits the trades that two officers rebook or add after their day was finalized.

use std::collections::BTreeMap;

use super::awaited::Awaited;
use super::reversed_trade::ReversedTrade;
use super::trade_reversals::is_correctable;
use crate::auditor::Auditor;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{CashPart, CashPot, Date, PositionPart, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::pledge::must_post;

/// An account's side of a trade: its bank, and 1 if it gets allowances or -1 if it gives them.
type Side = (u64, u64, i64, ReversedTrade);

impl Auditor {
    /// Checks a correction, and returns the adjustments of fees that must follow it.
    pub(super) fn correct_trade(&mut self, event: &Event) -> CheckResult<Vec<Awaited>> {
        let EventKind::TradeCorrected { date, trade: number, before, after, .. } = event.what
        else {
            return Ok(Vec::new());
        };
        self.must_be_final(date)?;
        let is_recent = self.last_date.is_some_and(|latest| is_correctable(date, latest));
        same(label!("whether the trades of {date} can still be corrected"), true, is_recent)?;
        self.replace_trade((date, number), before, after)?;
        let mut sides: Vec<Side> = Vec::new();
        for (trade, sign) in before.iter().map(|it| (it, -1)).chain(after.iter().map(|it| (it, 1)))
        {
            let it = ReversedTrade::from(trade);
            sides.extend([
                (it.buyer, it.buyer_bank, sign, it),
                (it.seller, it.seller_bank, -sign, it),
            ]);
        }
        must_post(event, &self.net_postings(&sides))?;
        self.books.must_be_free(&event.postings)?;

        let mut removed_fen: BTreeMap<u64, i128> = BTreeMap::new();
        for (place, (account, _, bought, trade)) in sides.into_iter().enumerate() {
            self.books.add_past_sale(account, (date, trade.instrument), -bought * trade.tonnes);
            let is_removed = place < 2 && before.is_some();
            *removed_fen.entry(account).or_default() +=
                i128::from(if is_removed { trade.fen } else { -trade.fen });
        }
        let fee_bp = self.parameters.trading_fee_bp(date);
        let credits = removed_fen.into_iter().filter_map(|(account, fen)| {
            self.fees.reverse((account, date), fen, fee_bp, true);
            self.fees.credit((account, date), fen, fee_bp)
        });
        Ok(credits.collect())
    }

    /// Checks that `before` is the trade's booked form and that `after` is a trade of that day.
    fn replace_trade(
        &mut self,
        key @ (date, number): (Date, u64),
        before: Option<TradeLine>,
        after: Option<TradeLine>,
    ) -> CheckResult {
        let reversals = &mut self.controls.trade_reversals;
        let is_booked = match (reversals.corrected.remove(&key), &before) {
            (None, Some(original)) => {
                let is_first =
                    reversals.was_settled(date, original) && reversals.reversed.insert(key);
                let loans = self.end_loans(key, &original.into());
                is_first
                    && original.number == number
                    && (loans.owed_fen, loans.owed_tonnes) == (0, 0)
                    && self.pledges.take_sale(key)?.is_none()
            }
            (corrected, _) => corrected == before,
        };
        same(
            label!("whether trade {number} was settled with these parties and amounts"),
            true,
            is_booked,
        )?;
        if let Some(trade) = after {
            let is_valid = (trade.number, beijing_days(trade.traded_at_ms))
                == (number, date.days())
                && trade.buyer != trade.seller
                && trade.tonnes.min(trade.price_fen) > 0
                && trade.amount_fen().is_some();
            same(
                label!("whether the corrected trade {number} is a valid trade of {date}"),
                true,
                is_valid,
            )?;
            self.controls.trade_reversals.corrected.insert(key, trade);
        }
        Ok(())
    }

    fn net_postings(&self, sides: &[Side]) -> Vec<Posting> {
        let (mut goods, mut cash, mut banks) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        for &(account, bank, bought, trade) in sides {
            *goods.entry((account, trade.instrument)).or_insert(0) += bought * trade.tonnes;
            *cash.entry((account, bank)).or_insert(0) -= bought * trade.fen;
            *banks.entry(bank).or_insert(0) += bought * trade.fen;
        }
        let mut postings = Vec::new();
        for ((account, instrument), mut net) in goods {
            if net > 0 {
                let part = PositionPart::Trading;
                postings.push(Posting::Goods { account, instrument, part, tonnes: net });
            }
            for part in [PositionPart::PendingIn, PositionPart::Trading, PositionPart::Registered] {
                let is_last = part == PositionPart::Registered;
                let tonnes = if is_last {
                    net
                } else {
                    net.max(-self.books.tonnes(account, instrument, part))
                };
                if tonnes < 0 {
                    net -= tonnes;
                    postings.push(Posting::Goods { account, instrument, part, tonnes });
                }
            }
        }
        let part = CashPart::Available;
        cash.retain(|_, fen| *fen != 0);
        banks.retain(|_, fen| *fen != 0);
        postings.extend(cash.into_iter().map(|((account, bank), fen)| Posting::Cash {
            account,
            bank,
            part,
            fen,
        }));
        let pot = CashPot::Interbank;
        postings.extend(banks.into_iter().map(|(bank, fen)| Posting::CashPot { bank, pot, fen }));
        postings
    }
}
