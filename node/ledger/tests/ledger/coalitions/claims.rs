//! Property: assets under a claim leave the account only for a short list of purposes.
//!
//! An asset also leaves when it becomes bound to another party, such as by the activation of a
//! pledge. Money leaves when its withdrawal is requested, because the bank may pay at any time.
//! The lists are written by hand. Do not derive them from the gate's table.

use std::collections::{BTreeMap, BTreeSet};

use registry_ledger::{
    AccountId, Command, ComplianceCommand, ControlsCommand, FreezeCommand, FreezeTarget,
    HolderCommand, PledgeCommand, RepoCommand, Restricted, TradeNumber,
};

use self::Purpose::{
    AcceptedTrade, Allocation, CourtOrder, Fee, ImmediateTrade, OwnCover, Recall, Repayment,
    RepoReturn, Surrender, TradeReversal,
};
use super::market::PROVINCE;
use super::step::{Position, Step, accounts};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Claim {
    Freeze,
    UnitsRestriction,
    CashRestriction,
    OwedForTrades,
    ReservedForOrders,
    ReserveDebt,
    /// The registered allowances that an account needs for its pending recall.
    PendingRecall,
    /// A province's undistributed allowances. No province auctions in these runs.
    Undistributed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    AcceptedTrade,
    ImmediateTrade,
    /// A seller in default delivers from its `registered` position.
    OwnCover,
    RepoReturn,
    Fee,
    Repayment,
    Surrender,
    Allocation,
    Recall,
    CourtOrder,
    TradeReversal,
    Other,
}

impl Claim {
    fn permits(self) -> &'static [Purpose] {
        match self {
            Self::Freeze => &[Recall, CourtOrder],
            Self::UnitsRestriction => &[
                AcceptedTrade,
                ImmediateTrade,
                RepoReturn,
                Repayment,
                Surrender,
                Recall,
                CourtOrder,
                TradeReversal,
            ],
            Self::CashRestriction => &[
                AcceptedTrade,
                ImmediateTrade,
                RepoReturn,
                Repayment,
                Fee,
                CourtOrder,
                TradeReversal,
            ],
            Self::OwedForTrades => &[AcceptedTrade, OwnCover, CourtOrder],
            Self::ReservedForOrders => &[AcceptedTrade, ImmediateTrade, CourtOrder],
            Self::ReserveDebt => &[Repayment, Surrender, Fee, Recall, CourtOrder, TradeReversal],
            Self::PendingRecall => &[Repayment, Surrender, Recall, CourtOrder, TradeReversal],
            Self::Undistributed => &[Allocation],
        }
    }

    /// Purposes that should not be permitted, but that the rules permit. `open_holes.rs` has an
    /// example.
    fn open_holes(self) -> &'static [Purpose] {
        match self {
            Self::ReserveDebt => &[AcceptedTrade, ImmediateTrade, OwnCover, RepoReturn],
            _ => &[],
        }
    }
}

fn purpose(command: &Command, account: AccountId, before: &Position, after: &Position) -> Purpose {
    match command {
        Command::FailHeld { .. } if after.holding.registered < before.holding.registered => {
            OwnCover
        }
        Command::DeliverTrades { .. } | Command::RetryHeld { .. } | Command::FailHeld { .. } => {
            AcceptedTrade
        }
        Command::SettleTrade { .. } | Command::Pledge(PledgeCommand::Sell { .. }) => ImmediateTrade,
        // `ExpireDue` also applies compliance files, and makes the offers of undertakings.
        Command::ExpireDue if is_undertaken(command, before, after) => Purpose::Other,
        Command::ExpireDue if is_taken_by_file(before, after) => {
            if account == PROVINCE {
                Allocation
            } else {
                Recall
            }
        }
        Command::Repo(RepoCommand::Return { .. }) | Command::ExpireDue => RepoReturn,
        Command::ChargeFee { .. } | Command::ChargeTradingFees { .. } => Fee,
        Command::RepayReserve { .. } | Command::ReturnTonnes { .. } => Repayment,
        Command::Compliance(ComplianceCommand::ApplySurrender { .. }) => Surrender,
        Command::Compliance(ComplianceCommand::Recall { .. }) => Recall,
        Command::Freeze(FreezeCommand::Impose { .. }) => CourtOrder,
        Command::Controls(ControlsCommand::ReverseTrade { .. }) => TradeReversal,
        _ => Purpose::Other,
    }
}

/// A compliance file takes registered allowances, and also a frozen account's trading allowances.
/// Unlike the return of a repo, it pays no money for them.
fn is_taken_by_file(before: &Position, after: &Position) -> bool {
    after.holding.registered < before.holding.registered
        || (after.tonnes() < before.tonnes() && after.money() == before.money())
}

/// The offer of an undertaking counts as leaving, because no request of the firm passes the gate then.
fn is_undertaken(command: &Command, before: &Position, after: &Position) -> bool {
    matches!(command, Command::ExpireDue) && after.offered > before.offered
}

fn unbound_tonnes(it: &Position) -> i64 {
    it.holding.registered.0 + it.holding.trading.0 + it.holding.pending_in.0 + it.offered
}

/// The claims that honest authorities have imposed, and the assets that came from the reserve.
#[derive(Default)]
pub(super) struct Claims {
    /// The number of each frozen account's freeze.
    pub(super) freezes: BTreeMap<AccountId, u64>,
    freezes_imposed: u64,
    units: BTreeSet<AccountId>,
    cash: BTreeSet<AccountId>,
    paid_by_reserve: BTreeMap<AccountId, BTreeMap<TradeNumber, i64>>,
    /// The fen that each seller received for allowances that the reserve lent.
    proceeds_of_loans: BTreeMap<AccountId, BTreeMap<TradeNumber, i64>>,
}

impl Claims {
    pub(super) fn check(&mut self, step: &Step) -> Result<(), String> {
        for account in accounts() {
            let (before, after) = (step.before.of(account), step.after.of(account));
            let purpose = purpose(step.command, account, before, after);
            for claim in self.touched(account, step) {
                if !claim.permits().contains(&purpose) && !claim.open_holes().contains(&purpose) {
                    return Err(format!("assets left {account:?} despite {claim:?}: {purpose:?}"));
                }
            }
            self.check_security(account, step)?;
            self.check_proceeds(account, step)?;
        }
        self.follow(step.command);
        Ok(())
    }

    /// The claims whose assets have decreased.
    fn touched(&self, account: AccountId, step: &Step) -> Vec<Claim> {
        let (before, after) = (step.before.of(account), step.after.of(account));
        let paid_at = |bank: usize| after.available[bank] < before.available[bank];
        let has_waived = after.claims_held < before.claims_held && after.money() <= before.money();
        let money_left = paid_at(0) || paid_at(1) || has_waived;
        let has_offered = is_undertaken(step.command, before, after);
        let tonnes_left = unbound_tonnes(after) < unbound_tonnes(before) || has_offered;
        let trading = after.holding.trading.0;
        let is_short = (trading < before.holding.trading.0 && trading < after.tonnes_for_trades)
            || (0..2).any(|at| paid_at(at) && after.available[at] < after.money_for_trades[at]);
        let takes_reserved = (trading < before.holding.trading.0
            && trading < before.tonnes_for_orders)
            || (0..2).any(|at| paid_at(at) && after.available[at] < before.money_for_orders[at]);
        let is_debtor = before.money_owed_to_reserve > 0 || before.tonnes_owed_to_reserve > 0;
        let registered = |it: &Position| it.holding.registered.0 + it.offered;
        let claims = [
            (
                Claim::PendingRecall,
                after.holding.registered.0 < before.to_recall
                    && (registered(after) < registered(before) || has_offered),
            ),
            (Claim::Freeze, (money_left || tonnes_left) && self.freezes.contains_key(&account)),
            (Claim::UnitsRestriction, tonnes_left && self.units.contains(&account)),
            (Claim::CashRestriction, money_left && self.cash.contains(&account)),
            (Claim::OwedForTrades, is_short),
            (Claim::ReservedForOrders, takes_reserved),
            (Claim::ReserveDebt, (money_left || tonnes_left) && is_debtor),
            (Claim::Undistributed, tonnes_left && account == PROVINCE),
        ];
        claims.into_iter().filter(|(_, is_touched)| *is_touched).map(|(claim, _)| claim).collect()
    }

    /// Allowances that the reserve paid for stay until the debt is repaid, the reserve takes them,
    /// or their trade is reversed.
    fn check_security(&mut self, account: AccountId, step: &Step) -> Result<(), String> {
        let (before, after) = (step.before.of(account), step.after.of(account));
        let paid_for = self.paid_by_reserve.entry(account).or_default();
        let is_taken = matches!(
            step.command,
            Command::Controls(ControlsCommand::TakeSecurity { account: of, .. }) if *of == account
        );
        let kept = after.tonnes() - after.collateral - after.holding.pending_out.0;
        if after.money_owed_to_reserve > before.money_owed_to_reserve {
            paid_for.insert(step.covered_trade(), step.tonnes_gained(account));
        } else if after.money_owed_to_reserve == 0 || is_taken {
            paid_for.clear();
        } else if let Some(trade) = step.reversed_trade() {
            paid_for.remove(&trade);
        }
        let paid_for: i64 = paid_for.values().sum();
        if kept >= paid_for {
            return Ok(());
        }
        Err(format!("{account:?} has {kept} t of the {paid_for} t that the reserve paid for"))
    }

    /// The proceeds of lent allowances stay until the debt is repaid, the reserve takes them,
    /// or their trade is reversed.
    fn check_proceeds(&mut self, account: AccountId, step: &Step) -> Result<(), String> {
        let (before, after) = (step.before.of(account), step.after.of(account));
        let proceeds = self.proceeds_of_loans.entry(account).or_default();
        let is_taken = matches!(
            step.command,
            Command::Controls(ControlsCommand::TakeLockedProceeds { account: of, .. }) if *of == account
        );
        let lent = after.tonnes_owed_to_reserve - before.tonnes_owed_to_reserve;
        if lent > 0 {
            // A step settles one trade, so these differences give its price.
            let sold = before.tonnes_for_trades - after.tonnes_for_trades;
            proceeds.insert(step.covered_trade(), (after.money() - before.money()) / sold * lent);
        } else if after.tonnes_owed_to_reserve == 0 || is_taken {
            proceeds.clear();
        } else if let Some(trade) = step.reversed_trade() {
            proceeds.remove(&trade);
        }
        let proceeds: i64 = proceeds.values().sum();
        if after.money() >= proceeds {
            return Ok(());
        }
        Err(format!(
            "{account:?} has {} of the {proceeds} fen that lent allowances brought",
            after.money()
        ))
    }

    /// An account has at most one freeze of the whole account and one restriction at a time.
    fn follow(&mut self, command: &Command) {
        match *command {
            Command::Freeze(FreezeCommand::Impose { target, .. }) => {
                self.freezes_imposed += 1;
                if let FreezeTarget::Account { account } = target {
                    self.freezes.insert(account, self.freezes_imposed);
                }
            }
            Command::Freeze(FreezeCommand::Lift { freeze, .. }) => {
                self.freezes.retain(|_, number| *number != freeze.0);
            }
            Command::Holder(HolderCommand::Restrict { account, scope, .. }) => {
                if matches!(scope, Restricted::Units | Restricted::All) {
                    self.units.insert(account);
                }
                if matches!(scope, Restricted::Cash | Restricted::All) {
                    self.cash.insert(account);
                }
            }
            Command::Holder(HolderCommand::Lift { account, .. }) => {
                self.units.remove(&account);
                self.cash.remove(&account);
            }
            _ => {}
        }
    }
}
