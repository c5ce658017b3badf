//! Trading fees: a share of each day's delivered trades, and each day once.

use std::collections::BTreeMap;

use crate::code::{CashPot, Date, TradeStatus};
use crate::day::Day;
use crate::event::{Event, EventKind};
use crate::finding::{Checked, Wrong, same};
use crate::kept::kept;
use crate::parameters::WHOLE_BP;
use crate::posting::Posting;

#[derive(Clone, Debug, Default)]
pub(crate) struct Fees {
    /// Not charged yet, by account and final day.
    due_fen: BTreeMap<(u64, Date), i128>,
    /// The last day that each account has paid for.
    charged: BTreeMap<u64, Date>,
}

kept!(Fees: due_fen, charged);

impl Fees {
    /// A day is final. Its rate stands, for no row begins on a day that was opened.
    pub(crate) fn finish(&mut self, day: &Day, fee_bp: i64) {
        if fee_bp == 0 {
            return;
        }
        let mut turnover_fen = BTreeMap::new();
        for trade in
            day.trades(|mark| matches!(mark, TradeStatus::Delivered | TradeStatus::Covered))
        {
            for account in [trade.buyer, trade.seller] {
                *turnover_fen.entry(account).or_insert(0) +=
                    i128::from(trade.price_fen) * i128::from(trade.tonnes);
            }
        }
        let whole = i128::from(WHOLE_BP);
        for (account, fen) in turnover_fen {
            let rounded_half_up = (fen * i128::from(fee_bp) + whole / 2) / whole;
            self.due_fen.insert((account, day.date), rounded_half_up);
        }
    }

    /// What an account has not paid yet, with its fee for a day that is not final.
    pub(crate) fn unpaid_fen(&self, account: u64, open: Option<&Day>, fee_bp: i64) -> i128 {
        let mut of_open_day = Self::default();
        open.into_iter().for_each(|day| of_open_day.finish(day, fee_bp));
        let all = self.due_fen.iter().chain(&of_open_day.due_fen);
        all.filter(|((of, _), _)| *of == account).map(|(_, fen)| fen).sum()
    }

    /// The event's day is final, and its postings have the right places already.
    pub(crate) fn charge(&mut self, event: &Event) -> Checked {
        let EventKind::TradingFeesCharged { account, through, fen } = event.what else {
            return Ok(());
        };
        let what = format!("trading fees of account {account}");
        if let Some(paid) = self.charged.insert(account, through).filter(|paid| *paid >= through) {
            return Err(Wrong::new(what, format!("of days after {paid}"), through));
        }
        let days = self.due_fen.range(..=(account, through)).rev();
        let days: Vec<_> = days.map(|(key, _)| *key).take_while(|(of, _)| *of == account).collect();
        let due: i128 = days.iter().filter_map(|key| self.due_fen.remove(key)).sum();
        same(format!("{what}, fen"), due, fen.into())?;
        event.postings.iter().try_for_each(|posting| match *posting {
            Posting::Cash { account: payer, .. } => same("who pays trading fees", account, payer),
            Posting::CashPot { pot: CashPot::Fees, fen: posted, .. } => {
                same("fees posted, fen", fen, posted)
            }
            _ => Ok(()),
        })
    }
}
