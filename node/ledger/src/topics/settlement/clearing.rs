//! Clearing: computes the net amounts that each bank and each account receives and pays.

use std::collections::BTreeMap;

use prefetch_index::prefetch_index;

use super::{SettlementEvent, messages, record};
use crate::base::formats::{BankClearing, CashLine, ClearingHasher, GoodsLine};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, DayState, Fen, InstrumentCode, Quantity, Trade};
use crate::ledger::{Ledger, READ_AHEAD};
use crate::receipt::{Clearing, Receipt};
use crate::topics::settlement::day::Day;
use crate::topics::settlement::places::TradesByAccount;
use crate::topics::settlement::places_so_far::LazyTradesByAccount;

/// The dispute reason that is stored when the exchange's clearing hash differs.
const HASH_MISMATCH: &str = "HASH_MISMATCH";

impl Ledger {
    pub(crate) fn clear_day(&mut self, date: Date) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Closed)?;
        let clearing = self.compute_clearing(day)?;

        self.store_clearing(date, clearing.clone());
        Ok(Receipt::Clearing(clearing))
    }

    pub(super) fn compute_clearing(&self, day: &Day) -> Result<Clearing, Rejection> {
        let clearing = clear(day, self.last_account() as usize);
        check_balance(&clearing.banks)?;
        Ok(clearing)
    }

    pub(super) fn store_clearing(&mut self, date: Date, clearing: Clearing) {
        let Some(day) = self.all_days().get(&date) else { return self.report_missing_day(date) };
        let by_account = day.index_by_account(self.last_account() as usize);
        let clearing_sha256 = clearing.sha256;
        self.change(record::Day(date), |day| day.state = DayState::Cleared);
        self.put(record::Clearing(date), clearing);
        self.index_trades(date, by_account);
        self.record(SettlementEvent::DayCleared { date, clearing_sha256 }, Vec::new());
    }

    pub(crate) fn confirm_clearing(
        &mut self,
        date: Date,
        sha256: &[u8; 32],
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Cleared)?;
        let agreed = day.clearing.as_ref().is_some_and(|clearing| clearing.sha256 == *sha256);

        if agreed {
            self.change(record::Day(date), |day| day.state = DayState::Confirmed);
            self.record(SettlementEvent::ClearingConfirmed { date }, Vec::new());
            return self.day_receipt(date);
        }
        self.dispute(date, HASH_MISMATCH);
        self.record(
            SettlementEvent::ClearingDisputed { date, clearing_sha256: *sha256 },
            Vec::new(),
        );
        self.day_receipt(date)
    }

    /// Discards a day's clearing and unsettles its prices, until the exchange sends a new manifest.
    pub(super) fn dispute(&mut self, date: Date, reason: &str) {
        let Some(day) = self.all_days().get(&date) else { return self.report_missing_day(date) };
        let (codes, is_cleared) =
            (Vec::from_iter(day.prices.keys().copied()), day.clearing.is_some());
        self.change(record::Day(date), |day| {
            day.state = DayState::Disputed;
            reason.clone_into(&mut day.dispute_reason);
        });
        if is_cleared {
            self.remove(record::Clearing(date));
            self.index_trades(date, TradesByAccount::default());
        }
        for code in codes {
            self.change(record::Price(date, code), |line| line.settled = false);
        }
    }

    /// Computes the clearing of a disputed day's trades as they are now. Until a trade is amended or
    /// added, this is the clearing that the exchange disputed.
    #[must_use]
    pub fn disputed_clearing(&self, date: Date) -> Option<Clearing> {
        let day = self.all_days().get(&date)?;
        let is_disputed = day.underlying_state() == DayState::Disputed;
        is_disputed.then(|| clear(day, self.last_account() as usize))
    }

    /// Replaces the day's index of trades by account.
    fn index_trades(&mut self, date: Date, by_account: TradesByAccount) {
        if let Some(trades) = self.trades_mut(date, None, 0..0) {
            trades.by_account = by_account;
            trades.by_account_so_far = LazyTradesByAccount::default();
        }
    }
}

/// One account's net quantity of one instrument, and its net cash at one bank.
///
/// Most accounts trade only one instrument through one bank. Any further instruments or banks go
/// into `ExtraNets`.
#[derive(Clone, Copy, Default)]
struct Nets {
    goods: i64,
    cash: i64,
    /// The instrument to which `goods` refers. `None` before the first trade.
    instrument: Option<InstrumentCode>,
    /// The bank at which the net amount `cash` is paid or received.
    bank: Option<BankId>,
}

/// The net quantities and net cash amounts of all accounts.
struct NetsByAccount {
    /// Each account's net quantity and net cash for the first instrument and bank that it used. The
    /// index is the account's number minus one.
    first: Vec<Nets>,
    more_goods: ExtraNets<InstrumentCode>,
    more_cash: ExtraNets<BankId>,
}

/// The net amounts that do not fit in `Nets`, which holds only one instrument and one bank per
/// account. Keyed by account and by instrument or bank.
type ExtraNets<K> = BTreeMap<(AccountId, K), i64>;

impl NetsByAccount {
    fn of(day: &Day, accounts: usize) -> Self {
        let mut nets = Self {
            first: vec![Nets::default(); accounts],
            more_goods: BTreeMap::new(),
            more_cash: BTreeMap::new(),
        };
        let mut ahead = day.counted_trades().skip(READ_AHEAD);
        for (at, (_, trade)) in day.counted_trades().enumerate() {
            if at.is_multiple_of(READ_AHEAD) {
                for (_, next) in ahead.by_ref().take(READ_AHEAD) {
                    nets.read_ahead(next.buyer);
                    nets.read_ahead(next.seller);
                }
            }
            nets.add_trade(trade);
        }
        nets
    }

    /// Prefetches an account's net amounts into the CPU cache, like [`Ledger::read_ahead`].
    fn read_ahead(&self, account: AccountId) {
        prefetch_index(&self.first, place(account).unwrap_or_default());
    }

    fn add_trade(&mut self, trade: &Trade) {
        let (quantity, amount) = (trade.quantity.0, trade.amount().unwrap_or_default().0);
        let Trade { instrument, buyer, seller, buyer_bank, seller_bank, .. } = *trade;
        self.add(buyer, (instrument, quantity), (buyer_bank, amount.saturating_neg()));
        self.add(seller, (instrument, quantity.saturating_neg()), (seller_bank, amount));
    }

    fn add(&mut self, account: AccountId, goods: (InstrumentCode, i64), cash: (BankId, i64)) {
        let Some(first) = place(account).and_then(|at| self.first.get_mut(at)) else { return };
        add_to(&mut first.instrument, &mut first.goods, &mut self.more_goods, account, goods);
        add_to(&mut first.bank, &mut first.cash, &mut self.more_cash, account, cash);
    }

    /// Counts the net amounts of all accounts, either for instruments or for banks. `first` reads
    /// the amount that is stored in an account's `Nets`, and `more` holds the remaining amounts.
    fn count<K>(&self, first: impl Fn(&Nets) -> Option<(K, i64)>, more: &ExtraNets<K>) -> usize {
        self.first.iter().filter(|nets| first(nets).is_some()).count().saturating_add(more.len())
    }

    /// Calls `take` with every net amount, in order of account and then of instrument or bank.
    fn lines<K: Ord + Copy>(
        &self,
        first: impl Fn(&Nets) -> Option<(K, i64)>,
        more: &ExtraNets<K>,
        mut take: impl FnMut(AccountId, K, i64),
    ) {
        let mut more_lines = more.iter().map(|((id, key), net)| (*id, (*key, *net))).peekable();
        let mut lines = Vec::new();
        for (account, nets) in (1..).map(AccountId).zip(&self.first) {
            lines.extend(first(nets));
            while let Some((_, line)) = more_lines.next_if(|(id, _)| *id == account) {
                lines.push(line);
            }
            lines.sort_unstable_by_key(|(key, _)| *key);
            lines.drain(..).for_each(|(key, net)| take(account, key, net));
        }
    }
}

/// Adds to an account's net amount for one instrument or bank (the key). The amount for the
/// account's first key is in `first_net`, and the amounts for all other keys are in `more`.
///
/// No sum can overflow, because none exceeds the day's total.
fn add_to<K: Ord + Copy>(
    first_key: &mut Option<K>,
    first_net: &mut i64,
    more: &mut ExtraNets<K>,
    account: AccountId,
    (key, amount): (K, i64),
) {
    let net = match *first_key.get_or_insert(key) {
        known if known == key => first_net,
        _ => more.entry((account, key)).or_default(),
    };
    *net = net.saturating_add(amount);
}

/// Returns an account's index in a list that has an item for every number up to the last account's.
fn place(id: AccountId) -> Option<usize> {
    usize::try_from(id.0.checked_sub(1)?).ok()
}

/// Computes the clearing of a day's trades.
fn clear(day: &Day, accounts: usize) -> Clearing {
    let date = day.date;
    let banks = clear_banks(day);
    let nets = NetsByAccount::of(day, accounts);
    let mut hasher = ClearingHasher::new(date, &banks);
    let goods = |nets: &Nets| nets.instrument.map(|instrument| (instrument, nets.goods));
    hasher.count(nets.count(goods, &nets.more_goods));
    nets.lines(goods, &nets.more_goods, |account, instrument, net| {
        hasher.goods(GoodsLine { account, instrument, net: Quantity(net) });
    });
    let cash = |nets: &Nets| nets.bank.map(|bank| (bank, nets.cash));
    hasher.count(nets.count(cash, &nets.more_cash));
    nets.lines(cash, &nets.more_cash, |account, bank, net| {
        hasher.cash(CashLine { account, bank, net: Fen(net) });
    });
    Clearing { date, banks, sha256: hasher.finish() }
}

/// Computes each bank's total receipts and payments. No sum can overflow, because none exceeds the
/// day's total.
fn clear_banks(day: &Day) -> Vec<BankClearing> {
    let mut lines: Vec<Option<BankClearing>> = Vec::new();
    day.counted_trades().for_each(|(_, trade)| {
        let amount = trade.amount().unwrap_or_default().0;
        for (bank, received, paid) in
            [(trade.seller_bank, amount, 0), (trade.buyer_bank, 0, amount)]
        {
            let place = usize::from(bank.0);
            if lines.len() <= place {
                lines.resize(place.saturating_add(1), None);
            }
            let Some(line) = lines.get_mut(place) else { continue };
            let empty = BankClearing { bank, receives: Fen(0), pays: Fen(0) };
            let line = line.get_or_insert(empty);
            line.receives = Fen(line.receives.0.saturating_add(received));
            line.pays = Fen(line.pays.0.saturating_add(paid));
        }
    });
    lines.into_iter().flatten().collect()
}

/// Checks that the banks' total receipts equal their total payments.
pub(crate) fn check_balance(banks: &[BankClearing]) -> Result<(), Rejection> {
    let sum = |part: fn(&BankClearing) -> Fen| {
        banks.iter().try_fold(Fen(0), |sum, line| sum.checked_add(part(line)))
    };
    let (receives, pays) = (sum(|line| line.receives), sum(|line| line.pays));
    if receives.is_some() && receives == pays {
        return Ok(());
    }
    let shown = |sum: Option<Fen>| sum.map_or_else(messages::sum_too_large, messages::sum);
    Err(Rejection::new(
        Reason::ClearingImbalance,
        "",
        messages::clearing_imbalance(shown(receives), shown(pays)),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unbalanced_clearing_is_refused() {
        let line = |bank, receives, pays| BankClearing {
            bank: BankId(bank),
            receives: Fen(receives),
            pays: Fen(pays),
        };
        assert_eq!(check_balance(&[line(102, 5, 2), line(103, 1, 4)]), Ok(()));
        let refused = check_balance(&[line(102, 5, 2), line(103, 1, 3)]).unwrap_err();
        assert_eq!(refused.reason, Reason::ClearingImbalance);
        assert_eq!(refused.to_string(), "banks receive 0.06 and pay 0.05");
        let overflowing = check_balance(&[line(102, i64::MAX, 0), line(103, 1, 0)]).unwrap_err();
        assert_eq!(overflowing.reason, Reason::ClearingImbalance);
    }
}
