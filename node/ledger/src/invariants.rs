//! The invariants that must hold after every entry, checked from scratch.

use std::collections::BTreeMap;

use crate::cash::ControlAccounts;
use crate::collections::dense_set::DenseSet;
use crate::freeze::FreezeTarget;
use crate::ledger::Ledger;
use crate::query::totals::PositionTotals;
use crate::rules::FINANCIAL_CONTROLS;
use crate::settlement::clearing::check_balance;
use crate::settlement::day::{Day, Totals, state_name};
use crate::settlement::price::PriceLine;
use crate::types::{DayState, TradeStatus};

/// The number of items of each kind that an invariant check covered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InvariantReport {
    /// Accounts whose positions and cash were added up.
    pub accounts: u64,
    /// Holdings, counted once per account and instrument.
    pub holdings: u64,
    /// Instruments whose issued quantity was checked against the held and retired quantities.
    pub instruments: u64,
    /// Banks whose balance was checked against the sum of their customers' balances and their
    /// control accounts.
    pub banks: u64,
    /// Settlement days whose counters were checked against their trades.
    pub days: u64,
    /// Trades of the checked days.
    pub trades: u64,
    /// Pledges in any state.
    pub pledges: u64,
    /// Stored responses that were decoded and looked up in their index.
    pub answers: u64,
}

/// A violated invariant. The ledger must not continue.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("broken invariant: {0}")]
pub struct BrokenInvariant(pub String);

impl Ledger {
    /// Checks every invariant over the whole state.
    ///
    /// # Errors
    /// Returns the first violated invariant.
    pub fn check_invariants(&self) -> Result<InvariantReport, BrokenInvariant> {
        let mut report = self.check_conservation()?;
        self.check_withdrawals()?;
        self.check_compliance()?;
        self.check_encumbered(&mut report)?;
        self.check_inclusive()?;
        self.check_repos()?;
        self.check_closed()?;
        self.check_reservations()?;
        for day in self.days.values() {
            check_day(&day.whole())?;
            count(&mut report.days);
            report.trades = report.trades.saturating_add(day.last_sequence());
        }
        self.check_days_in_order()?;
        self.check_answers(&mut report)?;
        Ok(report)
    }

    /// Checks that allowances and money are conserved and that no balance is negative.
    ///
    /// This part of [`Ledger::check_invariants`] is cheap enough to run after every entry. Its cost
    /// is linear in the number of accounts.
    ///
    /// # Errors
    /// Returns the first violated invariant.
    pub fn check_conservation(&self) -> Result<InvariantReport, BrokenInvariant> {
        if let Some(fault) = self.corruption().or(self.inconsistency()) {
            return Err(BrokenInvariant(fault.to_owned()));
        }
        let mut report = InvariantReport::default();
        self.check_holdings(&mut report)?;
        self.check_money(&mut report)?;
        Ok(report)
    }

    /// Checks that issued = held + retired for each instrument, and that no position is negative.
    fn check_holdings(&self, report: &mut InvariantReport) -> Result<(), BrokenInvariant> {
        let mut held: BTreeMap<_, i128> = BTreeMap::new();
        ensure(self.accounts.len() == self.balances.len(), || {
            format!("{} accounts, balances of {}", self.accounts.len(), self.balances.len())
        })?;
        let pending_in: DenseSet = self.pending_in.iter().map(|id| id.0).collect();
        for (number, stored) in (1_u32..).zip(self.balances.iter()) {
            count(&mut report.accounts);
            // The index `pending_in` must list every account whose balances must be rewritten when
            // the next day opens. It may also list accounts that need no rewrite, for two reasons.
            // Under version 10 of the rules, the account's balances may have changed again. From
            // version 12, its pending allowances may have been surrendered or locked as security.
            let is_indexed = match pending_in.contains(number) {
                true => stored.has_pending_in() || self.rules_version() >= FINANCIAL_CONTROLS,
                false => !stored.needs_release_on_opening(),
            };
            ensure(is_indexed, || format!("pending_in of account {number} is not indexed"))?;
            let balances = stored.on(self.days_opened());
            for (instrument, holding) in balances.holdings() {
                count(&mut report.holdings);
                let parts = [
                    holding.registered,
                    holding.trading,
                    holding.pending_in,
                    holding.pledged,
                    holding.frozen,
                    holding.pending_out,
                ];
                let total = holding.total();
                ensure(parts.iter().all(|part| part.0 >= 0) && total.is_some(), || {
                    format!("account {number} holds {instrument} {holding:?}")
                })?;
                let sum = held.entry(instrument).or_default();
                *sum = sum.saturating_add(i128::from(total.unwrap_or_default().0));
            }
        }
        self.check_totals()?;
        for (code, instrument) in &*self.instruments {
            count(&mut report.instruments);
            let sum = held.remove(code).unwrap_or_default();
            let retired = self.compliance.retired(*code);
            let kept = retired.total().and_then(|gone| instrument.held.checked_add(gone));
            ensure(Some(instrument.issued) == kept, || {
                let (issued, held) = (instrument.issued.0, instrument.held.0);
                format!("{code}: issued {issued} t, held {held} t, {retired:?}")
            })?;
            ensure(i128::from(instrument.held.0) == sum, || {
                format!("{code}: held {} t, accounts hold {sum} t", instrument.held.0)
            })?;
        }
        ensure(held.is_empty(), || format!("unregistered instruments are held: {held:?}"))
    }

    /// Checks that the cached totals per position equal the sums over all accounts.
    fn check_totals(&self) -> Result<(), BrokenInvariant> {
        let mut sums = PositionTotals::default();
        self.all_balances().for_each(|(_, balances)| sums.add(balances));
        let same = self.instruments.keys().all(|code| sums.of(*code) == self.totals.of(*code));
        // Compare the totals only if the digests are up to date. Changed balances are missing from
        // the totals until they have been hashed again.
        ensure(same || !self.is_sealed(), || {
            format!("positions add up to {sums:?}, kept are {:?}", self.totals)
        })
    }

    /// Checks that money is conserved.
    ///
    /// - At each bank, deposits plus interbank receipts minus withdrawals must equal the accounts'
    ///   balances plus the fees, reserve, suspense and proceeds.
    /// - The interbank positions of all banks must sum to zero.
    fn check_money(&self, report: &mut InvariantReport) -> Result<(), BrokenInvariant> {
        let mut sums: BTreeMap<_, i128> = BTreeMap::new();
        for (number, balances) in self.all_balances() {
            for (bank, balance) in balances.all_cash() {
                ensure(balance.available.0 >= 0 && balance.pending_out.0 >= 0, || {
                    format!("account {number} has {balance:?} at bank {}", bank.0)
                })?;
                let sum = sums.entry(bank).or_default();
                *sum = sum
                    .saturating_add(i128::from(balance.available.0))
                    .saturating_add(i128::from(balance.pending_out.0));
            }
        }
        let mut interbank: i128 = 0;
        for (id, bank) in self.banks.iter() {
            count(&mut report.banks);
            interbank = interbank.saturating_add(i128::from(bank.books.interbank.0));
            let ControlAccounts { fees, reserve, suspense, withdrawn } = bank.own.control_accounts;
            ensure(bank.own.control_accounts.is_sound() && bank.proceeds.0 >= 0, || {
                format!(
                    "bank {} has control accounts {{ fees: {fees:?}, reserve: {reserve:?}, \
                     suspense: {suspense:?}, withdrawn: {withdrawn:?} }}",
                    id.0
                )
            })?;
            let balance = [bank.books.deposited, bank.books.interbank]
                .iter()
                .fold(i128::from(withdrawn.0).saturating_neg(), |sum, part| {
                    sum.saturating_add(part.0.into())
                });
            let sum = sums.remove(&id).unwrap_or_default();
            let parts = [fees, reserve, suspense, bank.proceeds];
            let sum = parts.iter().fold(sum, |sum, part| sum.saturating_add(part.0.into()));
            ensure(balance == sum, || {
                format!("bank {}: balance {balance} fen, all its accounts {sum} fen", id.0)
            })?;
            ensure(balance == i128::from(bank.balance().0), || {
                format!("bank {}: balance {balance} fen does not fit", id.0)
            })?;
        }
        ensure(interbank == 0, || format!("interbank positions sum to {interbank} fen"))?;
        ensure(sums.is_empty(), || format!("money at unknown banks: {sums:?}"))
    }

    /// Checks that no closed account has assets, debts or undelivered trades.
    fn check_closed(&self) -> Result<(), BrokenInvariant> {
        if let Some((date, id)) = self.waiting_parties().find(|(_, id)| self.is_closed(*id)) {
            let what = format!("a trade of account {} on {date} is not delivered yet", id.0);
            return Err(BrokenInvariant(format!("{what}, though closed")));
        }
        let closed = self.holders.iter().filter(|(_, holder)| holder.closure.is_some());
        let mut kept = closed.filter_map(|(account, _)| self.closure_obstacle(account));
        kept.next().map_or(Ok(()), |what| Err(BrokenInvariant(format!("{what}, though closed"))))
    }

    /// Checks that each account's money in `pending_out` equals its open withdrawals, frozen
    /// amounts and locked proceeds together.
    ///
    /// Also checks that every debt to the reserve belongs to a known account and bank.
    fn check_withdrawals(&self) -> Result<(), BrokenInvariant> {
        let mut asked: BTreeMap<_, i128> = BTreeMap::new();
        let last = self.withdrawals_requested();
        for withdrawal in self.withdrawals.iter() {
            let number = withdrawal.number;
            ensure((1..=last).contains(&number) && withdrawal.amount.0 > 0, || {
                format!("withdrawal {number} of {last} is {withdrawal:?}")
            })?;
            let sum = asked.entry((withdrawal.account.0, withdrawal.bank)).or_default();
            *sum = sum.saturating_add(withdrawal.amount.0.into());
        }
        for (id, frozen) in self.frozen_money.iter() {
            let target = self.freeze(*id).map(|freeze| freeze.target);
            let Some(FreezeTarget::Money { account, bank, .. }) = target else {
                return Err(BrokenInvariant(format!("freeze {} cannot hold money", id.0)));
            };
            let sum = asked.entry((account.0, bank)).or_default();
            *sum = sum.saturating_add(frozen.0.into());
        }
        for ((account, instrument, bank), locked) in self.locked_proceeds.iter() {
            ensure(self.owed_tonnes(*account, *instrument).0 > 0, || {
                format!("account {} has locked proceeds of {instrument} without a debt", account.0)
            })?;
            let sum = asked.entry((account.0, *bank)).or_default();
            *sum = sum.saturating_add(locked.amount.0.into());
        }
        for (number, balances) in self.all_balances() {
            for (bank, balance) in balances.all_cash() {
                let sum = asked.remove(&(number, bank)).unwrap_or_default();
                ensure(i128::from(balance.pending_out.0) == sum, || {
                    format!("account {number} has {balance:?}, its withdrawals ask {sum} fen")
                })?;
            }
        }
        ensure(asked.is_empty(), || format!("withdrawals without money: {asked:?}"))?;
        for (account, bank, claim) in self.claims() {
            let known = self.account_at(account).is_some() && self.banks.get(bank).is_some();
            ensure(known && claim.0 > 0, || {
                format!("account {} owes {claim:?} at bank {}", account.0, bank.0)
            })?;
        }
        Ok(())
    }

    /// Checks the `pledged` and `frozen` positions against the pledges and freezes:
    ///
    /// - The pledged quantity equals the total of the open pledges and the security for debts to
    ///   the reserve.
    /// - The frozen quantity equals the total of the freezes.
    /// - Each pledge's `stays` count equals the number of freezes that block it.
    fn check_encumbered(&self, report: &mut InvariantReport) -> Result<(), BrokenInvariant> {
        let mut pledged: BTreeMap<_, i128> = BTreeMap::new();
        let mut frozen: BTreeMap<_, i128> = BTreeMap::new();
        let mut stays: BTreeMap<_, u32> = BTreeMap::new();
        for freeze in self.freezes.by_id.values() {
            if let FreezeTarget::Tonnes { account, instrument, .. } = freeze.target {
                let sum = frozen.entry((account.0, instrument)).or_default();
                *sum = sum
                    .saturating_add(freeze.registered.0.into())
                    .saturating_add(freeze.trading.0.into());
            }
            for pledge in &freeze.stayed {
                let count = stays.entry(*pledge).or_default();
                *count = count.saturating_add(1);
            }
        }
        for pledge in self.pledges.entries.iter() {
            count(&mut report.pledges);
            let id = pledge.id.0;
            ensure(pledge.state.is_open() == (pledge.quantity.0 > 0), || {
                format!("pledge {id} is {} with {} t", pledge.state.name(), pledge.quantity.0)
            })?;
            ensure(id <= self.pledge_numbers.pledges, || {
                format!("pledge {id} of {}", self.pledge_numbers.pledges)
            })?;
            ensure(stays.remove(&pledge.id).unwrap_or_default() == pledge.stays, || {
                format!("pledge {id} has {} stays, which no freezes are", pledge.stays)
            })?;
            for (instrument, quantity) in pledge.held() {
                let sum = pledged.entry((pledge.pledgor.0, instrument)).or_default();
                *sum = sum.saturating_add(quantity.0.into());
            }
        }
        for ((account, bank), security) in self.securities.iter() {
            ensure(self.claims.contains_key(&(*account, *bank)), || {
                format!("account {} has security at bank {} without a debt", account.0, bank.0)
            })?;
            for (instrument, quantity) in &security.allowances {
                let sum = pledged.entry((account.0, *instrument)).or_default();
                *sum = sum.saturating_add(quantity.0.into());
            }
        }
        ensure(stays.is_empty(), || format!("freezes stay unknown pledges: {stays:?}"))?;
        for (number, balances) in self.all_balances() {
            for (instrument, holding) in balances.holdings() {
                let key = (number, instrument);
                let in_pledges = pledged.remove(&key).unwrap_or_default();
                let in_freezes = frozen.remove(&key).unwrap_or_default();
                ensure(i128::from(holding.pledged.0) == in_pledges, || {
                    format!("account {number} has {holding:?}, its pledges hold {in_pledges} t")
                })?;
                ensure(i128::from(holding.frozen.0) == in_freezes, || {
                    format!("account {number} has {holding:?}, its freezes hold {in_freezes} t")
                })?;
            }
        }
        let nothing_else = pledged.values().chain(frozen.values()).all(|sum| *sum == 0);
        ensure(nothing_else, || format!("pledged {pledged:?} and frozen {frozen:?} of nobody"))
    }

    /// Checks that every settlement day except the latest is finalized.
    fn check_days_in_order(&self) -> Result<(), BrokenInvariant> {
        let Some((last, _)) = self.days.last_key_value() else { return Ok(()) };
        for (date, day) in self.days.range(..last) {
            ensure(day.state == DayState::Final, || {
                format!("{date} is {} while {last} exists", state_name(day.state))
            })?;
        }
        Ok(())
    }

    fn check_answers(&self, report: &mut InvariantReport) -> Result<(), BrokenInvariant> {
        for (ordinal, record) in self.answers.iter() {
            let stored = crate::records::answer::StoredAnswer::decode(&record)
                .map_err(|problem| BrokenInvariant(format!("answer {ordinal}: {problem}")))?;
            for stored in stored {
                count(&mut report.answers);
                ensure(self.answers.by_request.get(stored.key()) == Some(ordinal), || {
                    format!("answer {ordinal} is not found under its request id")
                })?;
            }
        }
        let indexed = self.answers.by_request.len();
        ensure(u64::try_from(indexed) == Ok(report.answers), || {
            format!("{indexed} answers indexed, {} remembered", report.answers)
        })
    }
}

/// Checks that the day's counters, totals and price lines agree with its trades, and that delivery
/// was attempted in order.
fn check_day(day: &Day) -> Result<(), BrokenInvariant> {
    let date = day.date;
    let (mut stream, mut immediate) = (Totals::default(), Totals::default());
    let (mut delivered, mut held, mut failed) = (0_u64, 0_u64, 0_u64);
    let mut lines: BTreeMap<_, _> = day
        .prices
        .iter()
        .map(|(code, line)| (*code, PriceLine { settled: line.settled, ..line.emptied() }))
        .collect();
    for (place, slot) in (0_u32..).zip(day.trades.slots.iter()) {
        let number = slot.trade.number;
        ensure(day.place_of(number) == Some(place), || {
            format!("trade {} of {date} is not found by its number", number.0)
        })?;
        let tried = match slot.status {
            TradeStatus::Accepted => false,
            TradeStatus::Delivered | TradeStatus::Covered => count(&mut delivered),
            TradeStatus::Held(_) => count(&mut held),
            TradeStatus::Failed(_) => count(&mut failed),
            TradeStatus::Voided => continue,
        };
        let due = slot.immediate || u64::from(place) < day.cursor;
        ensure(tried == due, || {
            format!("trade {} of {date} is {:?} at cursor {}", number.0, slot.status, day.cursor)
        })?;
        let totals = if slot.immediate { &mut immediate } else { &mut stream };
        *totals = totals.with(&slot.trade).ok_or_else(|| too_large(day))?;
        let line = lines
            .get_mut(&slot.trade.instrument)
            .ok_or_else(|| BrokenInvariant(format!("trade {} has no price line", number.0)))?;
        *line = line.with(&slot.trade).ok_or_else(|| too_large(day))?;
    }
    ensure((stream, immediate) == (day.stream, day.immediate), || {
        format!(
            "totals of {date} are {:?} and {:?}, trades give {stream:?} and {immediate:?}",
            day.stream, day.immediate
        )
    })?;
    ensure((delivered, held, failed) == (day.delivered, day.held, day.failed), || {
        format!("counters of {date} differ from its trades: {delivered}, {held}, {failed}")
    })?;
    ensure(lines == day.prices, || format!("price lines of {date} differ from its trades"))?;
    ensure(day.trades.numbers.len() == day.trades.slots.len(), || {
        format!("trade numbers of {date} repeat")
    })?;
    if let Some(clearing) = &day.clearing {
        check_balance(&clearing.banks).map_err(|r| BrokenInvariant(r.message))?;
        let pays: i128 = clearing.banks.iter().map(|line| i128::from(line.pays.0)).sum();
        let amount = i128::from(stream.amount.0).checked_add(i128::from(immediate.amount.0));
        ensure(Some(pays) == amount, || format!("clearing of {date} differs from its trades"))?;
    }
    let done = matches!(day.state, DayState::Delivered | DayState::Final);
    ensure(!done || day.cursor == day.last_sequence(), || {
        format!("{date} is {} at cursor {}", state_name(day.state), day.cursor)
    })?;
    ensure(day.state != DayState::Final || day.held == 0, || {
        format!("{date} is FINAL with held trades")
    })?;
    ensure((day.state == DayState::Suspended) == day.suspended_from.is_some(), || {
        format!("{date} is {} from {:?}", state_name(day.state), day.suspended_from)
    })
}

fn too_large(day: &Day) -> BrokenInvariant {
    BrokenInvariant(format!("totals of {} overflow", day.date))
}

/// Increments `counter` and returns `true`.
fn count(counter: &mut u64) -> bool {
    *counter = counter.saturating_add(1);
    true
}

pub(crate) fn ensure(holds: bool, problem: impl FnOnce() -> String) -> Result<(), BrokenInvariant> {
    if holds { Ok(()) } else { Err(BrokenInvariant(problem())) }
}
