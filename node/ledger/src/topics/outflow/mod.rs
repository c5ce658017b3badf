//! The single check that money and allowances must pass before they leave an account or are tied up
//! in it (an outflow).
//!
//! Conditions such as a freeze or a debt are claims on the account. [`table`] defines which claims
//! block which kinds of outflow. Each command declares its outflows in its `Facts`. A command's
//! handler calls [`Ledger::check_outflow`] before it moves the asset.

pub(crate) mod messages;
mod recall;
mod table;
#[cfg(test)]
mod table_tests;
mod undelivered;

use self::recall::RegisteredDebit;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen, FreePosition, InstrumentCode, Quantity};
use crate::claims::Claim;
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::topics::compliance::TransferCause;
use crate::topics::pre_trade::Asset;
pub(crate) use table::{Cell, Condition, Purpose, Stage};

/// Money or allowances that are about to leave an account, or to be encumbered.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outflow {
    account: AccountId,
    purpose: Purpose,
    /// The tradable allowances or available money that the outflow takes. It is `None` if the
    /// outflow takes neither, and so cannot affect undelivered trades or reservations.
    asset: Option<Asset>,
    /// The registered allowances that the outflow takes, which a pending recall may need.
    registered: Option<RegisteredDebit>,
}

/// The reason why an outflow is blocked.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Blocker {
    Freeze,
    /// The restriction with this number.
    Restriction(u64),
    /// Undelivered trades need this quantity of allowances.
    AllowancesOwed(InstrumentCode, Quantity),
    /// Undelivered trades need this amount of money.
    MoneyOwed(BankId, Fen),
    /// The account must keep these allowances or this money for its orders at the exchange.
    Reservation(Asset),
    ReserveDebt,
    PendingRecall,
    ProvincialAccount,
}

impl Outflow {
    pub(crate) fn new(account: AccountId, purpose: Purpose) -> Self {
        Self { account, purpose, asset: None, registered: None }
    }

    /// Marks the outflow as taking allowances from the `registered` position.
    pub(crate) fn of_registered(self, instrument: InstrumentCode, quantity: Quantity) -> Self {
        Self { registered: Some(RegisteredDebit::Part(instrument, quantity)), ..self }
    }

    /// Marks the outflow as taking allowances from the `trading` position.
    pub(crate) fn of_trading(self, instrument: InstrumentCode, quantity: Quantity) -> Self {
        Self { asset: Some(Asset::TradingAllowances(instrument, quantity)), ..self }
    }

    /// Marks the outflow as taking available money at a bank.
    pub(crate) fn of_money(self, bank: BankId, amount: Fen) -> Self {
        Self { asset: Some(Asset::Money(bank, amount)), ..self }
    }

    /// Creates the outflow of a move between an account's registered position and its trading
    /// position.
    pub(crate) fn of_move(
        account: AccountId,
        instrument: InstrumentCode,
        from: FreePosition,
        quantity: Quantity,
    ) -> Self {
        match from {
            FreePosition::Registered => {
                Self::new(account, Purpose::MoveToTrading).of_registered(instrument, quantity)
            }
            FreePosition::Trading => {
                Self::new(account, Purpose::MoveFromTrading).of_trading(instrument, quantity)
            }
        }
    }

    /// Creates the outflow of allowances that are offered or added as collateral for a pledge.
    pub(crate) fn of_collateral(
        account: AccountId,
        instrument: InstrumentCode,
        from: FreePosition,
        quantity: Quantity,
    ) -> Self {
        let outflow = Self::new(account, Purpose::PledgeOffer);
        match from {
            FreePosition::Registered => outflow.of_registered(instrument, quantity),
            FreePosition::Trading => outflow.of_trading(instrument, quantity),
        }
    }

    /// Creates the outflow of a transfer without a trade. Without a `part`, it takes all registered
    /// allowances.
    pub(crate) fn of_transfer(
        account: AccountId,
        cause: TransferCause,
        part: Option<(InstrumentCode, Quantity)>,
    ) -> Self {
        let is_court = cause == TransferCause::Court;
        let purpose = if is_court { Purpose::CourtOrder } else { Purpose::Reorganisation };
        let debit =
            part.map_or(RegisteredDebit::All, |(of, quantity)| RegisteredDebit::Part(of, quantity));
        Self { registered: Some(debit), ..Self::new(account, purpose) }
    }
}

impl Ledger {
    /// Rejects an outflow if a freeze, restriction or other claim on the account blocks it at the
    /// moment the asset moves. The rejection reports `field` as the invalid field.
    pub(crate) fn check_outflow(&self, outflow: Outflow, field: &str) -> Result<(), Rejection> {
        self.check_at(Stage::Execution, outflow, field)
    }

    /// Rejects a command if a freeze, restriction or other claim on the account blocks an outflow that
    /// it requests. This runs before the command's own handler.
    pub(crate) fn check_requested_outflows(&self, facts: &Facts) -> Result<(), Rejection> {
        let mut requested = facts.requested_outflows();
        requested.try_for_each(|(outflow, field)| self.check_at(Stage::Request, outflow, field))
    }

    /// Returns the reason why an outflow is blocked at the moment the asset moves, if it is.
    ///
    /// Use this instead of `check_outflow` where a blocked movement is held or skipped, and the
    /// command is not rejected.
    #[inline(always)]
    pub(crate) fn blocker(&self, outflow: Outflow) -> Option<Blocker> {
        self.blocker_at(Stage::Execution, outflow)
    }

    /// Returns the quantity that an account could now offer as collateral, from `registered` and
    /// `trading` together.
    pub(crate) fn free_to_pledge(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Quantity {
        let registered = self.holding_of(account, instrument).registered.0;
        let surplus = registered.saturating_sub(self.pending_recall(account, instrument).0);
        let tradable =
            self.uncommitted_allowances(account, instrument).0.saturating_add(surplus.min(0));
        let permitted = |from, tonnes: i64| {
            let outflow = Outflow::of_collateral(account, instrument, from, Quantity(tonnes));
            let blocker =
                self.blocker_at(Stage::Request, outflow).or_else(|| self.blocker(outflow));
            if blocker.is_some() { 0 } else { tonnes.max(0) }
        };
        let from_registered = permitted(FreePosition::Registered, surplus);
        Quantity(from_registered.saturating_add(permitted(FreePosition::Trading, tradable)))
    }

    fn check_at(&self, stage: Stage, outflow: Outflow, field: &str) -> Result<(), Rejection> {
        self.blocker_at(stage, outflow).map_or(Ok(()), |it| Err(it.rejection(outflow, field)))
    }

    /// Returns the first account condition, such as a freeze or a debt, that blocks this outflow at
    /// this stage according to the outflow table. Every outflow check calls this function.
    ///
    /// It is inlined, so that the checks of every trade are compiled for their own rows of the table.
    #[inline(always)]
    fn blocker_at(&self, stage: Stage, outflow: Outflow) -> Option<Blocker> {
        let Outflow { account, purpose, asset, .. } = outflow;
        let mut row = purpose.row().iter().filter(|cell| cell.stage == stage);
        let blocker = |condition| match condition {
            Condition::Freeze => self.is_frozen(account).then_some(Blocker::Freeze),
            Condition::Restriction(scopes) => {
                self.first_restriction(account, scopes).map(Blocker::Restriction)
            }
            Condition::UndeliveredTrades => self.needed_for_trades(account, asset?),
            Condition::Reservation => {
                self.needed_for_orders(account, asset?).map(Blocker::Reservation)
            }
            Condition::ReserveDebt => {
                self.has_claim(account, Claim::ReserveDebt).then_some(Blocker::ReserveDebt)
            }
            Condition::PendingRecall => {
                self.impairs_recall(outflow).then_some(Blocker::PendingRecall)
            }
            Condition::ProvincialAccount => {
                self.is_provincial(account).then_some(Blocker::ProvincialAccount)
            }
        };
        row.find_map(|cell| {
            blocker(cell.condition).filter(|_| !self.replays_without(purpose, *cell))
        })
    }
}

impl Purpose {
    pub(crate) fn is_checked_only_at_execution(self) -> bool {
        self.row().iter().all(|cell| cell.stage == Stage::Execution)
    }
}

impl Blocker {
    /// Builds the rejection for a blocked outflow. The messages are stored with the response, so
    /// they must not be reworded.
    fn rejection(self, outflow: Outflow, field: &str) -> Rejection {
        let account = outflow.account;
        let is_repo_sale =
            matches!(outflow.purpose, Purpose::RepoSale | Purpose::RepoSaleWithInterest);
        match self {
            Self::Freeze => {
                let message = messages::account_frozen(account.0);
                Rejection::new(Reason::AccountFrozen, field, message)
            }
            // The restriction's reason is left out, because another firm may be the caller.
            Self::Restriction(number) => {
                let message = messages::account_restricted(number, account.0);
                Rejection::new(Reason::AccountRestricted, field, message)
            }
            // The caller is the repo's buyer, which must not learn about the seller's other sales.
            Self::AllowancesOwed(..) if is_repo_sale => {
                let message = messages::repo_takes_owed_allowances(account.0);
                Rejection::new(Reason::OwedForTrades, "quantity_tco2e", message)
            }
            Self::AllowancesOwed(instrument, Quantity(owed)) => {
                let message = messages::allowances_owed(account.0, owed, instrument);
                Rejection::new(Reason::OwedForTrades, "quantity_tco2e", message)
            }
            Self::MoneyOwed(bank, owed) => {
                let message = messages::money_owed(account.0, owed, bank.0);
                Rejection::new(Reason::OwedForTrades, "amount_yuan", message)
            }
            // The caller is the repo's buyer, which must not learn the size of the seller's orders.
            Self::Reservation(_) if is_repo_sale => {
                let message = messages::repo_takes_reserved_allowances(account.0);
                Rejection::new(Reason::ReservedForOrders, "quantity_tco2e", message)
            }
            Self::Reservation(Asset::TradingAllowances(instrument, Quantity(reserved))) => {
                let message = messages::allowances_reserved(reserved, instrument, account.0);
                Rejection::new(Reason::ReservedForOrders, "quantity_tco2e", message)
            }
            Self::Reservation(Asset::Money(bank, reserved)) => {
                let message = messages::money_reserved(reserved, bank.0, account.0);
                Rejection::new(Reason::ReservedForOrders, "amount_yuan", message)
            }
            Self::ReserveDebt if outflow.purpose != Purpose::Withdrawal => {
                let message = messages::reserve_owed(account.0);
                Rejection::new(Reason::ReserveOwed, field, message)
            }
            Self::ReserveDebt => {
                let message = messages::withdrawal_while_reserve_owed(account.0);
                Rejection::new(Reason::ReserveOwed, field, message)
            }
            Self::PendingRecall => {
                let message = messages::recall_pending(account.0);
                Rejection::new(Reason::RecallPending, field, message)
            }
            Self::ProvincialAccount => {
                let message = messages::province_sells_at_auction(account.0);
                Rejection::new(Reason::AccountKind, field, message)
            }
        }
    }
}
