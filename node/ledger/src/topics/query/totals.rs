//! The total holdings of all accounts. They are maintained incrementally, so that a query need not
//! sum millions of accounts.

use crate::base::types::{AccountId, Date, InstrumentCode, Price, Quantity};
use crate::journal::GoodsControl;
use crate::ledger::Ledger;
use crate::receipt::Holding;
use crate::topics::balances::BalancesView;
use crate::topics::compliance::Retired;

/// The total of each position over all accounts. An account whose balances have changed is left out
/// until they are hashed again. These totals are not stored, but rebuilt on loading.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PositionTotals {
    /// The totals per instrument. With so few instruments, a linear scan is faster than a binary
    /// search.
    by_instrument: Vec<(InstrumentCode, Holding)>,
}

impl PositionTotals {
    pub(crate) fn add(&mut self, held: BalancesView<'_>) {
        self.change(held, i64::saturating_add);
    }

    pub(crate) fn subtract(&mut self, held: BalancesView<'_>) {
        self.change(held, i64::saturating_sub);
    }

    pub(crate) fn of(&self, instrument: InstrumentCode) -> Holding {
        let known = self.by_instrument.iter().find(|(code, _)| *code == instrument);
        known.map(|(_, total)| *total).unwrap_or_default()
    }

    /// Moves all pending purchases to the trading position.
    pub(crate) fn release(&mut self) {
        self.by_instrument.iter_mut().for_each(|(_, total)| *total = total.released());
    }

    /// Adds an account's holdings to the totals or subtracts them, depending on `with`. No total
    /// can overflow, because none exceeds the issued quantity.
    fn change(&mut self, held: BalancesView<'_>, with: impl Fn(i64, i64) -> i64) {
        for (code, holding) in held.holdings() {
            let known = self.by_instrument.iter().position(|(of, _)| *of == code);
            let at = known.unwrap_or_else(|| {
                self.by_instrument.push((code, Holding::default()));
                self.by_instrument.len().saturating_sub(1)
            });
            let Some((_, total)) = self.by_instrument.get_mut(at) else { continue };
            for (sum, part) in [
                (&mut total.registered, holding.registered),
                (&mut total.trading, holding.trading),
                (&mut total.pending_in, holding.pending_in),
                (&mut total.pledged, holding.pledged),
                (&mut total.frozen, holding.frozen),
                (&mut total.pending_out, holding.pending_out),
            ] {
                sum.0 = with(sum.0, part.0);
            }
        }
    }
}

/// One instrument's public figures, all as of the same log position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstrumentTotals {
    pub code: InstrumentCode,
    /// Total quantity ever issued.
    pub issued: Quantity,
    /// Total quantity in all positions of all accounts.
    pub held: Quantity,
    /// The held quantity, by position.
    pub positions: Holding,
    /// The balances of the instrument's control accounts. The `Issued` account shows the issued
    /// quantity as a negative number.
    pub control_accounts: Vec<(GoodsControl, Quantity)>,
    /// The last close, or the reference price if there is no close yet.
    pub last_close: Price,
    /// The date of the last close, or `None` if there is no close yet.
    pub last_close_date: Option<Date>,
}

/// One page of an instrument's holders, and its total held quantity as of the same log position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HoldersPage {
    /// The holders, in order of account. Accounts with an empty holding are omitted.
    pub holders: Vec<(AccountId, Holding)>,
    /// The account after which the next page starts, or `None` if there are no more accounts.
    pub next_after: Option<u32>,
    /// Total quantity in all positions of all accounts.
    pub held: Quantity,
}

impl Ledger {
    /// Returns the public figures of every instrument, in order of code.
    #[must_use]
    pub fn instrument_totals(&self) -> Vec<InstrumentTotals> {
        let totals = self.all_instruments().iter().map(|(code, instrument)| InstrumentTotals {
            code: *code,
            issued: instrument.issued,
            held: instrument.held,
            positions: self.position_totals(*code),
            control_accounts: self.control_accounts_of(*code, instrument.issued),
            last_close: instrument.last_close,
            last_close_date: instrument.last_close_date,
        });
        totals.collect()
    }

    /// Returns the balances of an instrument's control accounts: the issued quantity, and each
    /// retired quantity that is not zero.
    fn control_accounts_of(
        &self,
        code: InstrumentCode,
        issued: Quantity,
    ) -> Vec<(GoodsControl, Quantity)> {
        let Retired { surrendered, cancelled, carried_out, recalled } = self.retired(code);
        let gone = [
            (GoodsControl::Surrendered, surrendered),
            (GoodsControl::Cancelled, cancelled),
            (GoodsControl::CarriedOut, carried_out),
            (GoodsControl::Recalled, recalled),
        ];
        let mut control_accounts =
            vec![(GoodsControl::Issued, Quantity(issued.0.saturating_neg()))];
        control_accounts.extend(gone.into_iter().filter(|(_, quantity)| *quantity != Quantity(0)));
        control_accounts
    }

    /// Returns up to `limit` holders of an instrument after the account `after`, or `None` if the
    /// instrument does not exist.
    ///
    /// It scans at most `look_at` accounts, so a page can end early when holders are rare.
    #[must_use]
    pub fn holders_after(
        &self,
        instrument: InstrumentCode,
        after: u32,
        limit: usize,
        look_at: u32,
    ) -> Option<HoldersPage> {
        let held = self.all_instruments().get(&instrument)?.held;
        let (last, mut end) = (self.last_account(), after);
        let mut page = HoldersPage { holders: Vec::new(), next_after: None, held };
        for account in self.account_ids_after(after).take(look_at as usize) {
            end = account.0;
            let Some(balances) = self.balances_at(account) else { break };
            let holding = balances.holding(instrument);
            if holding == Holding::default() {
                continue;
            }
            if page.holders.len() >= limit {
                page.next_after = page.holders.last().map(|(account, _)| account.0);
                return Some(page);
            }
            page.holders.push((account, holding));
        }
        page.next_after = (end < last && end > after).then_some(end);
        Some(page)
    }
}
