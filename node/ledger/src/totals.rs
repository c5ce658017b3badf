//! What all accounts hold together, kept up to date so that nobody has to add
//! up millions of accounts to be told.

use crate::balances::Held;
use crate::compliance::Retired;
use crate::journal::GoodsControl;
use crate::ledger::Ledger;
use crate::receipt::Holding;
use crate::types::{AccountId, Date, InstrumentCode, Price, Quantity};

/// Sums over all accounts whose balances are sealed; an index, no record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PositionTotals {
    /// Few instruments: a plain walk finds one sooner than a search.
    by_instrument: Vec<(InstrumentCode, Holding)>,
}

impl PositionTotals {
    pub(crate) fn add(&mut self, held: Held<'_>) {
        self.change(held, i64::saturating_add);
    }

    pub(crate) fn subtract(&mut self, held: Held<'_>) {
        self.change(held, i64::saturating_sub);
    }

    pub(crate) fn of(&self, instrument: InstrumentCode) -> Holding {
        let known = self.by_instrument.iter().find(|(code, _)| *code == instrument);
        known.map(|(_, total)| *total).unwrap_or_default()
    }

    /// What was bought may be sold from now on.
    pub(crate) fn release(&mut self) {
        self.by_instrument.iter_mut().for_each(|(_, total)| *total = total.released());
    }

    /// No sum is larger than what was issued.
    fn change(&mut self, held: Held<'_>, with: impl Fn(i64, i64) -> i64) {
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

/// One instrument's public figures, all at one position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstrumentTotals {
    pub code: InstrumentCode,
    /// Ever created.
    pub issued: Quantity,
    /// In all positions of all accounts.
    pub held: Quantity,
    /// The same by position.
    pub positions: Holding,
    /// What is in the control accounts; what was issued as less than nothing.
    pub control_accounts: Vec<(GoodsControl, Quantity)>,
    /// Last close, or the reference price before the first.
    pub last_close: Price,
    /// Day of the last close; `None` before the first.
    pub last_close_date: Option<Date>,
}

/// Some holders of an instrument, and all of it at the same position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HoldersPage {
    /// In order of account; nobody who holds nothing.
    pub holders: Vec<(AccountId, Holding)>,
    /// The account to go on behind; `None` when there are no more.
    pub next_after: Option<u32>,
    /// In all positions of all accounts.
    pub held: Quantity,
}

impl Ledger {
    /// Public figures of every instrument, in order of code.
    #[must_use]
    pub fn instrument_totals(&self) -> Vec<InstrumentTotals> {
        let totals = self.instruments.iter().map(|(code, instrument)| InstrumentTotals {
            code: *code,
            issued: instrument.issued,
            held: instrument.held,
            positions: self.totals.of(*code),
            control_accounts: self.control_accounts_of(*code, instrument.issued),
            last_close: instrument.last_close,
            last_close_date: instrument.last_close_date,
        });
        totals.collect()
    }

    /// What was issued, and where tonnes went for good; none for nothing.
    fn control_accounts_of(
        &self,
        code: InstrumentCode,
        issued: Quantity,
    ) -> Vec<(GoodsControl, Quantity)> {
        let Retired { surrendered, cancelled, carried_out, recalled } =
            self.compliance.retired(code);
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

    /// Holders of an instrument behind account `after`: `limit` at most, and
    /// among `look_at` accounts only, so that rare holders end a page early.
    /// `None` without such an instrument.
    #[must_use]
    pub fn holders_after(
        &self,
        instrument: InstrumentCode,
        after: u32,
        limit: usize,
        look_at: u32,
    ) -> Option<HoldersPage> {
        let held = self.instruments.get(&instrument)?.held;
        let last = self.account_count();
        let end = after.saturating_add(look_at).min(last);
        let mut page = HoldersPage { holders: Vec::new(), next_after: None, held };
        for number in after.saturating_add(1)..=end {
            let account = AccountId(number);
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
