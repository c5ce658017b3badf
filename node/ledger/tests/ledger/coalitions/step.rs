//! One accepted command, with the balances before and after it. The properties judge steps.

use registry_ledger::{
    AccountId, Asset, BankId, Command, ControlsCommand, HolderCommand, Holding, Ledger, LockState,
    Pledge, PledgeFilter, PledgeId, PledgeState, TradeNumber, TradeStatus,
};

use super::market::{ACCOUNTS, BANKS, INSURER, YEAR};
use crate::fixture::*;

/// What one account has and owes. Money is in fen, and arrays are in the order of [`BANKS`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) holding: Holding,
    /// Tonnes in offers of pledges and locks, which bind nobody yet.
    pub(super) offered: i64,
    /// Tonnes in binding pledges.
    pub(super) collateral: i64,
    pub(super) available: [i64; 2],
    /// Open withdrawals, frozen money and locked proceeds.
    pub(super) reserved: i64,
    pub(super) tonnes_for_trades: i64,
    pub(super) money_for_trades: [i64; 2],
    pub(super) tonnes_for_orders: i64,
    pub(super) money_for_orders: [i64; 2],
    pub(super) money_owed_to_reserve: i64,
    pub(super) tonnes_owed_to_reserve: i64,
    pub(super) to_recall: i64,
    /// What is outstanding of the claims that the account has taken over as an insurer.
    pub(super) claims_held: i64,
    /// The recorded emissions less the approved surrenders.
    pub(super) to_surrender: Option<i64>,
    pub(super) is_closed: bool,
}

impl Position {
    pub(super) fn tonnes(&self) -> i64 {
        self.holding.total().unwrap().0
    }

    pub(super) fn money(&self) -> i64 {
        self.available.iter().sum::<i64>() + self.reserved
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Snapshot {
    accounts: [Position; ACCOUNTS as usize],
    /// The reserve and the fees at all banks. Both cover defaults.
    pub(super) reserve: i64,
    pub(super) suspense: i64,
    /// What pledgees received from enforcements and have not taken out yet.
    pub(super) proceeds: i64,
    /// What sales of collateral and pledgors have paid on claims so far.
    pub(super) recovered: i64,
    /// The money of accounts that were imported during the run.
    pub(super) imported: i64,
    pub(super) close: i64,
    /// All pledges, in order of number.
    pub(super) pledges: Vec<Pledge>,
}

fn index_of(bank: BankId) -> usize {
    BANKS.iter().position(|it| *it == bank).unwrap()
}

impl Snapshot {
    pub(super) fn take(ledger: &Ledger) -> Self {
        let mut all = Self { close: ledger.instruments()[0].last_close.0, ..Self::default() };
        for bank in ledger.banks() {
            all.reserve += bank.control_accounts.reserve.0 + bank.control_accounts.fees.0;
            all.suspense += bank.control_accounts.suspense.0;
            all.proceeds += bank.proceeds.0;
        }
        for view in ledger.accounts_after(0, ACCOUNTS as usize) {
            let it = all.of_mut(view.id);
            it.holding = view.holdings.first().map(|(_, holding)| *holding).unwrap_or_default();
            for (bank, cash) in view.cash {
                it.available[index_of(bank)] = cash.available.0;
                it.reserved += cash.pending_out.0;
            }
            it.tonnes_owed_to_reserve = ledger.tonnes_owed_by(view.id).map(|(_, t)| t.0).sum();
            for reservation in ledger.reservations_of(view.id) {
                match reservation {
                    Asset::TradingAllowances(_, tonnes) => it.tonnes_for_orders = tonnes.0,
                    Asset::Money(bank, fen) => it.money_for_orders[index_of(bank)] = fen.0,
                }
            }
            it.to_recall = ledger.pending_recalls_of(view.id).map(|(_, t)| t.0).sum();
            let obligation = ledger.obligation(view.id, year(YEAR), None).ok();
            it.to_surrender = obligation.map(|it| it.verified.0 - it.surrendered.allowances.0);
            it.is_closed = ledger.holder(view.id).is_some_and(|holder| holder.closure.is_some());
        }
        for view in ledger.accounts_after(ACCOUNTS, usize::MAX) {
            all.imported += view.cash.iter().map(|(_, cash)| cash.available.0).sum::<i64>();
        }
        for (account, _, claim) in ledger.claims() {
            all.of_mut(account).money_owed_to_reserve += claim.0;
        }
        for pledge in ledger.pledges_after(PledgeFilter::default(), PledgeId(0), usize::MAX) {
            all.recovered += pledge.proceeds.0;
            let mut insured = ledger.insured_after(INSURER, PledgeId(0));
            if pledge.state.is_open() && insured.any(|it| it.0 == pledge.id && it.1.paid.is_some())
            {
                all.of_mut(INSURER).claims_held += pledge.claim.0 - pledge.proceeds.0;
            }
            let it = all.of_mut(pledge.pledgor);
            match pledge.state {
                PledgeState::Proposed | PledgeState::Accepted => it.offered += pledge.quantity.0,
                state if state.is_open() => it.collateral += pledge.quantity.0,
                _ => {}
            }
            all.pledges.push(pledge);
        }
        for lock in ledger.locks_after(None, 0, usize::MAX) {
            if lock.state == LockState::Offered {
                all.of_mut(lock.account).offered += lock.quantity.0;
            }
        }
        let day = ledger.last_day().unwrap().date;
        for record in ledger.trades_after(day, None, 0, usize::MAX).unwrap() {
            if matches!(record.status, TradeStatus::Accepted | TradeStatus::Held(_)) {
                let trade = record.trade;
                all.of_mut(trade.seller).tonnes_for_trades += trade.quantity.0;
                all.of_mut(trade.buyer).money_for_trades[index_of(trade.buyer_bank)] +=
                    trade.amount().unwrap().0;
            }
        }
        all
    }

    pub(super) fn of(&self, account: AccountId) -> &Position {
        &self.accounts[account.0 as usize - 1]
    }

    fn of_mut(&mut self, account: AccountId) -> &mut Position {
        &mut self.accounts[account.0 as usize - 1]
    }

    pub(super) fn available(&self, account: AccountId, bank: BankId) -> i64 {
        self.of(account).available[index_of(bank)]
    }
}

pub(super) fn accounts() -> impl Iterator<Item = AccountId> {
    (1..=ACCOUNTS).map(AccountId)
}

pub(super) struct Step<'a> {
    pub(super) actor: &'a str,
    /// The command without the approval or the order around it.
    pub(super) command: &'a Command,
    pub(super) before: &'a Snapshot,
    pub(super) after: &'a Snapshot,
}

impl Step<'_> {
    /// Returns the trade for which the reserve lent in this step. A run never reuses a trade
    /// number.
    pub(super) fn covered_trade(&self) -> TradeNumber {
        match self.command {
            Command::FailHeld { numbers, .. } if numbers.len() == 1 => numbers[0],
            Command::UseReserve { number, .. } => *number,
            other => panic!("{other:?} increased a debt to the reserve"),
        }
    }

    pub(super) fn reversed_trade(&self) -> Option<TradeNumber> {
        match *self.command {
            Command::Controls(ControlsCommand::ReverseTrade { number, .. }) => Some(number),
            _ => None,
        }
    }

    pub(super) fn tonnes_gained(&self, account: AccountId) -> i64 {
        self.after.of(account).tonnes() - self.before.of(account).tonnes()
    }
}

/// Removes approvals and orders from around a command.
pub(super) fn innermost(command: &Command) -> &Command {
    match command {
        Command::Approve(approval) => innermost(&approval.content.as_ref().unwrap().1),
        Command::Holder(HolderCommand::Order { command, .. })
        | Command::Controls(ControlsCommand::Order(command)) => innermost(command),
        other => other,
    }
}
