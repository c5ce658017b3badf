//! Each account's net sales and turnover on one day.
//!
//! For a day whose trades were evicted to disk, the sums are computed once for all accounts and
//! cached. Carry-overs and fee charges then do not have to read the trades again.

use std::collections::BTreeMap;

use crate::base::types::AccountId;
use crate::topics::settlement::day::{Day, Slot};
use crate::topics::settlement::trades::{Away, DayTrades};

/// One day's net sales and turnover for each account and vintage, sorted by account and then by
/// vintage.
#[derive(Debug)]
pub(crate) struct NetSales(Box<[Line]>);

#[derive(Clone, Copy, Debug)]
struct Line {
    /// Tonnes sold minus tonnes bought.
    net: i64,
    /// Total value of sales and purchases, in fen.
    turnover: i64,
    account: AccountId,
    /// The vintage, or `None` for CCER.
    vintage: Option<u16>,
}

impl NetSales {
    fn of<'a>(slots: impl Iterator<Item = &'a Slot>) -> Self {
        let mut lines = BTreeMap::new();
        for trade in slots.filter(|slot| slot.status.is_settled()).map(|slot| &slot.trade) {
            let (vintage, tonnes) = (trade.instrument.vintage(), trade.quantity.0);
            for (account, sold) in [(trade.seller, tonnes), (trade.buyer, tonnes.saturating_neg())]
            {
                let empty = Line { net: 0, turnover: 0, account, vintage };
                let line = lines.entry((account, vintage)).or_insert(empty);
                // Cannot overflow: no sum exceeds the day's totals, which were checked when the
                // trades were accepted.
                line.net = line.net.saturating_add(sold);
                line.turnover = line.turnover.saturating_add(trade.amount().unwrap_or_default().0);
            }
        }
        Self(lines.into_values().collect())
    }

    fn sum(&self, account: AccountId, part: impl Fn(&Line) -> i64) -> i128 {
        let at = self.0.partition_point(|line| line.account < account);
        let own = self.0.iter().skip(at).take_while(|line| line.account == account);
        own.fold(0_i128, |sum, line| sum.saturating_add(part(line).into()))
    }
}

impl Day {
    /// Returns an account's net sales, counting only vintages earlier than `before`.
    pub(super) fn net_sold(&self, account: AccountId, before: u16) -> i128 {
        let counts = |line: &Line| line.vintage.is_some_and(|vintage| vintage < before);
        self.sum_of(account, |line| if counts(line) { line.net } else { 0 })
    }

    /// Returns the total value of an account's purchases and sales, in fen.
    pub(crate) fn turnover(&self, account: AccountId) -> i128 {
        self.sum_of(account, |line| line.turnover)
    }

    /// Returns the turnover of every account that has a settled trade, in order of account.
    pub(crate) fn turnovers(&self) -> Vec<(AccountId, i128)> {
        let NetSales(lines) = NetSales::of(self.whole().trades.slots.iter());
        let turnover = |own: &[Line]| {
            let sum = own.iter().map(|line| line.turnover.into()).fold(0, i128::saturating_add);
            Some((own.first()?.account, sum))
        };
        lines.chunk_by(|one, other| one.account == other.account).filter_map(turnover).collect()
    }

    /// Returns whether the next call of `net_sold` or `turnover` has to read the day's trades from
    /// disk.
    pub(crate) fn sums_need_disk_read(&self) -> bool {
        matches!(&self.trades, DayTrades::Away(away) if away.sales.get().is_none())
    }

    fn sum_of(&self, account: AccountId, part: impl Fn(&Line) -> i64) -> i128 {
        match &self.trades {
            DayTrades::Here(trades) => {
                let own = trades.by_account.of(account).iter().filter_map(|at| self.slot(*at));
                NetSales::of(own).sum(account, part)
            }
            DayTrades::Away(away) => self.evicted_sales(away).sum(account, part),
        }
    }

    /// Returns every account's sales on this evicted day. The first call reads the day's trades.
    pub(crate) fn evicted_sales<'a>(&self, away: &'a Away) -> &'a NetSales {
        away.sales.get_or_init(|| NetSales::of(self.whole().trades.slots.iter()))
    }
}
