//! The table of which claim on an account blocks which outflow, and from which version of the
//! rules.
//!
//! The order within a row and the stage of a cell decide which rejection a command gets when
//! several apply. Old log entries must get their old rejection, so a new cell needs a new version.
//! `docs/market/outflows.md` is generated from this table.

use self::Claim::{
    Freeze, PendingRecall, ProvincialAccount, ReserveDebt, Restriction, UndeliveredTrades,
};
use crate::holder::Restricted::{self, Cash, Trading, Units};
use crate::rules::{
    ACCOUNT_LIFECYCLE, AUTHORITIES_SELL_BY_AUCTION, FINANCIAL_CONTROLS, FIRST_RULES,
    FREEZE_BINDS_PROVINCES, RECALLS_CAN_BE_PENDING, RESTRICTIONS_BIND_EVERY_STEP, RULES_V9,
    TRADES_BIND_EVERY_PAYMENT, TRADES_BIND_IMMEDIATE_TRADES, TRADES_CAN_BE_REVERSED,
};

/// A condition of an account that can block an outflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Claim {
    /// A court has frozen the whole account.
    Freeze,
    /// The account has a restriction with one of these scopes, or with the scope `all`.
    Restriction(&'static [Restricted]),
    /// The outflow would leave less than the account's accepted and held trades need.
    UndeliveredTrades,
    /// The account owes the reserve money or allowances.
    ReserveDebt,
    /// Allowances are still to be recalled from the account.
    PendingRecall,
    /// The account holds a province's undistributed allowances.
    ProvincialAccount,
}

/// The point at which a claim is checked. Both stages belong to the same log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Before the daily limits and the command's own rule are checked.
    Request,
    /// In the rule that moves the asset, even if no participant requested the movement.
    Execution,
}

/// One claim that blocks one purpose.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cell {
    pub(super) claim: Claim,
    pub(super) stage: Stage,
    /// The first version of the rules under which the claim blocks the purpose.
    pub(super) since: u32,
    /// Whether the claim blocks the purpose only under `strict`.
    pub(super) only_strict: bool,
}

const fn on_request(claim: Claim, since: u32) -> Cell {
    Cell { claim, stage: Stage::Request, since, only_strict: false }
}

const fn on_execution(claim: Claim, since: u32) -> Cell {
    Cell { claim, stage: Stage::Execution, since, only_strict: false }
}

/// Builds the cell for a restriction. Restrictions have blocked requests since they were
/// introduced.
const fn restriction(scopes: &'static [Restricted]) -> Cell {
    on_request(Restriction(scopes), ACCOUNT_LIFECYCLE)
}

const FREEZE: Cell = on_execution(Freeze, FIRST_RULES);
const TRADES: Cell = on_request(UndeliveredTrades, RULES_V9);
const TRADES_ON_EXECUTION: Cell = on_execution(UndeliveredTrades, TRADES_BIND_EVERY_PAYMENT);
const UNITS_ON_EXECUTION: Cell = on_execution(Restriction(&[Units]), RESTRICTIONS_BIND_EVERY_STEP);
const DEBT: Cell = Cell { only_strict: true, ..on_request(ReserveDebt, FINANCIAL_CONTROLS) };
const DEBT_ON_EXECUTION: Cell = Cell { stage: Stage::Execution, ..DEBT };
const RECALL: Cell = on_request(PendingRecall, RECALLS_CAN_BE_PENDING);
const RECALL_ON_EXECUTION: Cell = Cell { stage: Stage::Execution, ..RECALL };
const PROVINCE: Cell = on_request(ProvincialAccount, AUTHORITIES_SELL_BY_AUCTION);

/// Defines each purpose together with its row, so that no purpose exists without a row.
macro_rules! purposes {
    ($($(#[$doc:meta])* $purpose:ident: [$($cell:expr),* $(,)?];)+) => {
        /// The reason why money or allowances leave an account or are encumbered.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Purpose {
            $($(#[$doc])* $purpose,)+
        }

        impl Purpose {
            #[cfg(test)]
            pub(super) const ALL: &[Self] = &[$(Self::$purpose),+];

            /// Returns the claims that block this purpose, in the order in which they are checked.
            #[inline]
            pub(super) fn row(self) -> &'static [Cell] {
                match self {
                    $(Self::$purpose => const { &[$($cell),*] },)+
                }
            }
        }
    };
}

purposes! {
    Withdrawal: [on_request(ReserveDebt, RULES_V9), TRADES, restriction(&[Cash]), FREEZE];
    /// Nothing blocks this: the bank has already paid, and the ledger must match the bank's books.
    WithdrawalConfirmation: [];
    Fee: [FREEZE, TRADES_ON_EXECUTION];
    MoveToTrading: [restriction(&[Trading, Units]), FREEZE, RECALL];
    MoveFromTrading: [TRADES, FREEZE];
    /// The acceptance of a trade. Checked for both parties, but only if `Holders::bars` finds a
    /// restriction that is at least as old as the trade.
    TradeAcceptance: [on_execution(Restriction(&[Trading]), ACCOUNT_LIFECYCLE)];
    /// The seller's side of a trade, except in its own auction or in an enforcement.
    OrdinarySale: [on_execution(ProvincialAccount, AUTHORITIES_SELL_BY_AUCTION)];
    AuthorityAuction: [
        on_execution(Freeze, RULES_V9),
        on_execution(Restriction(&[Trading, Units]), RULES_V9),
    ];
    /// The delivery of a trade. Checked for both parties.
    Delivery: [FREEZE];
    /// A trade that settles on request, ahead of the accepted trades. Checked for the buyer's money,
    /// and for the seller's allowances unless they come from a pledge.
    ImmediateTrade: [
        Cell { only_strict: true, ..on_execution(UndeliveredTrades, TRADES_BIND_IMMEDIATE_TRADES) },
    ];
    /// A default moves the seller's own allowances to `trading`.
    CoverFromRegistered: [
        on_execution(Freeze, RULES_V9),
        on_execution(Restriction(&[Trading, Units]), RESTRICTIONS_BIND_EVERY_STEP),
        RECALL_ON_EXECUTION,
    ];
    /// The reserve's account lends allowances to a seller in default.
    CoverFromReserve: [on_execution(Freeze, RULES_V9), UNITS_ON_EXECUTION];
    ReserveRepayment: [FREEZE, TRADES_ON_EXECUTION];
    RepoOffer: [PROVINCE, restriction(&[Trading, Units]), DEBT, RECALL];
    /// A repo offer whose return price is above the opening price, so that the seller also promises
    /// money.
    RepoOfferWithInterest: [PROVINCE, restriction(&[Trading, Units, Cash]), DEBT, RECALL];
    RepoSale: [restriction(&[Trading, Units]), TRADES, PROVINCE, FREEZE, DEBT, RECALL];
    RepoSaleWithInterest: [
        restriction(&[Trading, Units]),
        TRADES,
        PROVINCE,
        on_request(Restriction(&[Cash]), RESTRICTIONS_BIND_EVERY_STEP),
        FREEZE,
        DEBT,
        RECALL,
    ];
    RepoPurchase: [TRADES, restriction(&[Trading, Cash]), FREEZE, DEBT];
    /// The return leg of a repo. Checked for both parties.
    RepoReturn: [FREEZE, TRADES_ON_EXECUTION];
    /// An offer of a pledge or of substitute collateral, or an addition to a pledge.
    PledgeOffer: [TRADES, restriction(&[Units]), FREEZE, DEBT, RECALL];
    /// A step that makes an offer binding: the bank's acceptance, or the activation.
    PledgeAcceptance: [FREEZE, UNITS_ON_EXECUTION, DEBT_ON_EXECUTION, RECALL_ON_EXECUTION];
    PledgeClaimPayment: [TRADES, restriction(&[Cash]), FREEZE, DEBT];
    LockOffer: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    LockAcceptance: [FREEZE, UNITS_ON_EXECUTION, DEBT_ON_EXECUTION, RECALL_ON_EXECUTION];
    /// The clearing house takes locked allowances. The lock is its security, so a later restriction
    /// does not block this.
    LockTaking: [FREEZE];
    Surrender: [FREEZE];
    SurrenderApproval: [];
    Help: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    Cancellation: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    CarryOver: [FREEZE];
    /// A province allocates allowances, or entrusts their surrender to the registry.
    Allocation: [on_execution(Freeze, FREEZE_BINDS_PROVINCES)];
    /// A merger, a division or a succession.
    Reorganisation: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    SecurityTaking: [on_execution(Freeze, FINANCIAL_CONTROLS)];
    /// The reversal of a deposit or an issuance. Undelivered trades do not block it, because money
    /// that was never paid in must not pay for trades.
    Reversal: [on_execution(Freeze, FINANCIAL_CONTROLS)];
    /// The reversal of a trade. Checked for the buyer's allowances and the seller's money.
    TradeReversal: [
        on_execution(Freeze, TRADES_CAN_BE_REVERSED),
        on_execution(UndeliveredTrades, TRADES_CAN_BE_REVERSED),
    ];
    Recall: [];
    CourtOrder: [];
}
