//! The table that says which conditions of an account (claims) block which kinds of outflow
//! (purposes), and since which version of the rules.
//!
//! If several claims apply, their stages and their order in the row decide which rejection a
//! command gets. Replaying an old log entry must give its original rejection, so adding a cell
//! needs a new version of the rules.
//!
//! `docs/market/outflows.md` is generated from this table.

use self::Condition::{
    Freeze, PendingRecall, ProvincialAccount, Reservation, ReserveDebt, Restriction,
    UndeliveredTrades,
};
use crate::holder::Restricted::{self, Cash, Trading, Units};
use crate::rules::{
    ACCOUNT_LIFECYCLE, AUTHORITIES_GIVE_NO_COLLATERAL, AUTHORITIES_SELL_BY_AUCTION, EXTRA_CONTROLS,
    FINANCIAL_CONTROLS, FIRST_RULES, FREEZE_BINDS_PROVINCES, ORDERS_CAN_RESERVE,
    RECALLS_CAN_BE_PENDING, RESTRICTIONS_BIND_EVERY_STEP, RULES_V9, TRADES_BIND_EVERY_PAYMENT,
    TRADES_BIND_IMMEDIATE_TRADES, TRADES_CAN_BE_REVERSED, YEAR_FROM_FILES,
};

/// A condition of an account that can block an outflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Condition {
    /// A court has frozen the whole account.
    Freeze,
    /// The account has a restriction with one of these scopes, or with the scope `all`.
    Restriction(&'static [Restricted]),
    /// The outflow would leave the account with too little to deliver its accepted and held trades.
    UndeliveredTrades,
    /// The outflow would leave the account with less than the exchange has reserved for its orders.
    Reservation,
    /// The account owes the reserve money or allowances.
    ReserveDebt,
    /// Allowances are still to be recalled from the account. Since version 16 of the rules, this
    /// blocks only an outflow that would leave too few allowances for the recall.
    PendingRecall,
    /// The account belongs to a province, and holds the allowances that it has not yet allocated.
    ProvincialAccount,
}

/// The point in a command's execution at which a blocking condition is checked. Both
/// stages happen while the same log entry is applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// At the start of the command, before the daily limits are checked and the command's handler
    /// runs.
    Request,
    /// At the moment the asset moves. This also covers movements that no participant requested,
    /// such as an automatic repo return.
    Execution,
}

/// One entry of the outflow table. It names a condition of the account that blocks the row's
/// kind of outflow, and says when that applies.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cell {
    pub(super) condition: Condition,
    pub(super) stage: Stage,
    /// The first version of the rules under which the condition blocks the outflow.
    pub(super) since: u32,
    /// Whether the condition blocks the outflow only under `strict` controls.
    pub(super) only_strict: bool,
    /// Whether the parameter `extra-controls` must also be on.
    pub(super) only_extra: bool,
}

const fn on_request(condition: Condition, since: u32) -> Cell {
    Cell { condition, stage: Stage::Request, since, only_strict: false, only_extra: false }
}

const fn on_execution(condition: Condition, since: u32) -> Cell {
    Cell { condition, stage: Stage::Execution, since, only_strict: false, only_extra: false }
}

/// Builds the table entry for an account restriction. It is checked at the request stage, from the
/// rules version that introduced restrictions.
const fn restriction(scopes: &'static [Restricted]) -> Cell {
    on_request(Restriction(scopes), ACCOUNT_LIFECYCLE)
}

const FREEZE: Cell = on_execution(Freeze, FIRST_RULES);
const TRADES: Cell = on_request(UndeliveredTrades, RULES_V9);
const TRADES_ON_EXECUTION: Cell = on_execution(UndeliveredTrades, TRADES_BIND_EVERY_PAYMENT);
const ORDERS: Cell = on_request(Reservation, ORDERS_CAN_RESERVE);
const ORDERS_ON_EXECUTION: Cell = Cell { stage: Stage::Execution, ..ORDERS };
const UNITS_ON_EXECUTION: Cell = on_execution(Restriction(&[Units]), RESTRICTIONS_BIND_EVERY_STEP);
const DEBT: Cell = Cell { only_strict: true, ..on_request(ReserveDebt, FINANCIAL_CONTROLS) };
const DEBT_ON_EXECUTION: Cell = Cell { stage: Stage::Execution, ..DEBT };
const RECALL: Cell = on_request(PendingRecall, RECALLS_CAN_BE_PENDING);
const RECALL_ON_EXECUTION: Cell = Cell { stage: Stage::Execution, ..RECALL };
const PROVINCE: Cell = on_request(ProvincialAccount, AUTHORITIES_SELL_BY_AUCTION);
const PROVINCES_COLLATERAL: Cell = on_execution(ProvincialAccount, AUTHORITIES_GIVE_NO_COLLATERAL);

/// Defines each `Purpose` together with the account conditions that block it, so that a purpose
/// cannot be added without its row in the table.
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

            /// Returns this purpose's row of the outflow table: the account conditions that block
            /// such an outflow, in the order in which they are checked.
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
    Withdrawal: [on_request(ReserveDebt, RULES_V9), TRADES, ORDERS, restriction(&[Cash]), FREEZE];
    /// A bank's confirmation of a withdrawal. Nothing blocks it, because the bank has already paid
    /// and the ledger must match the bank's books.
    WithdrawalConfirmation: [];
    Fee: [FREEZE, TRADES_ON_EXECUTION, ORDERS_ON_EXECUTION];
    MoveToTrading: [restriction(&[Trading, Units]), FREEZE, RECALL];
    MoveFromTrading: [TRADES, ORDERS, FREEZE];
    /// The exchange's reservation of allowances or money for an order.
    Reservation: [
        on_execution(Freeze, ORDERS_CAN_RESERVE),
        on_execution(Restriction(&[Trading]), ORDERS_CAN_RESERVE),
    ];
    /// The acceptance of a trade, checked for both the buyer and the seller. A restriction blocks
    /// it only if the restriction was already in force when the trade was made (`Holders::bars`).
    TradeAcceptance: [on_execution(Restriction(&[Trading]), ACCOUNT_LIFECYCLE)];
    /// A sale by trade, except a sale in the seller's own auction or a sale of pledged collateral.
    OrdinarySale: [on_execution(ProvincialAccount, AUTHORITIES_SELL_BY_AUCTION)];
    AuthorityAuction: [
        on_execution(Freeze, RULES_V9),
        on_execution(Restriction(&[Trading, Units]), RULES_V9),
    ];
    /// The delivery of a trade. Checked for both parties.
    Delivery: [FREEZE];
    /// A single trade that settles immediately, ahead of the day's undelivered trades.
    ///
    /// The check applies to the buyer's money. It also applies to the seller's allowances, unless
    /// they are pledged collateral.
    ImmediateTrade: [
        Cell { only_strict: true, ..on_execution(UndeliveredTrades, TRADES_BIND_IMMEDIATE_TRADES) },
    ];
    /// A seller is short of allowances for a trade, and its own registered allowances are moved to
    /// `trading` to cover the shortfall.
    CoverFromRegistered: [
        on_execution(Freeze, RULES_V9),
        on_execution(Restriction(&[Trading, Units]), RESTRICTIONS_BIND_EVERY_STEP),
        RECALL_ON_EXECUTION,
    ];
    /// The reserve's account lends allowances to a seller in default.
    CoverFromReserve: [on_execution(Freeze, RULES_V9), UNITS_ON_EXECUTION];
    ReserveRepayment: [FREEZE, TRADES_ON_EXECUTION, ORDERS_ON_EXECUTION];
    RepoOffer: [PROVINCE, restriction(&[Trading, Units]), DEBT, RECALL];
    /// A repo offer whose return price is above the opening price, so that the seller also promises
    /// money.
    RepoOfferWithInterest: [PROVINCE, restriction(&[Trading, Units, Cash]), DEBT, RECALL];
    RepoSale: [restriction(&[Trading, Units]), TRADES, ORDERS, PROVINCE, FREEZE, DEBT, RECALL];
    RepoSaleWithInterest: [
        restriction(&[Trading, Units]),
        TRADES,
        ORDERS,
        PROVINCE,
        on_request(Restriction(&[Cash]), RESTRICTIONS_BIND_EVERY_STEP),
        FREEZE,
        DEBT,
        RECALL,
    ];
    RepoPurchase: [TRADES, ORDERS, restriction(&[Trading, Cash]), FREEZE, DEBT];
    /// The return leg of a repo. Checked for both parties.
    RepoReturn: [FREEZE, TRADES_ON_EXECUTION, ORDERS_ON_EXECUTION];
    /// An offer of a pledge or of substitute collateral, or an addition to a pledge.
    PledgeOffer: [
        TRADES,
        ORDERS,
        restriction(&[Units]),
        FREEZE,
        DEBT,
        RECALL,
        PROVINCES_COLLATERAL,
    ];
    /// A step that makes a pledge offer binding: the bank's acceptance, or the registry's
    /// activation.
    PledgeAcceptance: [FREEZE, UNITS_ON_EXECUTION, DEBT_ON_EXECUTION, RECALL_ON_EXECUTION];
    /// An undertaking to pledge a future allocation. It takes nothing, and the offer that it becomes
    /// is checked again as a `PledgeOffer`.
    Undertaking: [
        on_request(Restriction(&[Units]), YEAR_FROM_FILES),
        on_request(Freeze, YEAR_FROM_FILES),
        Cell { since: YEAR_FROM_FILES, ..DEBT },
        on_request(PendingRecall, YEAR_FROM_FILES),
    ];
    /// An insurer gives up a claim that it has taken over, and with it the collateral.
    ClaimWaiver: [
        on_request(Restriction(&[Cash]), YEAR_FROM_FILES),
        on_request(Freeze, YEAR_FROM_FILES),
        Cell { since: YEAR_FROM_FILES, ..DEBT },
    ];
    /// The payment of a pledgee's claim by the pledgor or by the insurer.
    PledgeClaimPayment: [TRADES, ORDERS, restriction(&[Cash]), FREEZE, DEBT];
    LockOffer: [restriction(&[Units]), FREEZE, DEBT, RECALL, PROVINCES_COLLATERAL];
    LockAcceptance: [FREEZE, UNITS_ON_EXECUTION, DEBT_ON_EXECUTION, RECALL_ON_EXECUTION];
    /// The clearing house takes locked allowances. They are its security, so a restriction that was
    /// imposed after the lock does not block this.
    LockTaking: [FREEZE];
    Surrender: [FREEZE];
    SurrenderApproval: [];
    Help: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    Cancellation: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    CarryOver: [
        FREEZE,
        Cell { only_strict: true, only_extra: true, ..on_execution(PendingRecall, EXTRA_CONTROLS) },
    ];
    /// A province allocates allowances to a firm, or instructs the registry to surrender them on
    /// the firm's behalf.
    Allocation: [on_execution(Freeze, FREEZE_BINDS_PROVINCES)];
    /// A merger, a division or a succession.
    Reorganisation: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    SecurityTaking: [on_execution(Freeze, FINANCIAL_CONTROLS)];
    /// The reversal of a booking. Undelivered trades do not block it, because money
    /// that was never paid in must not pay for trades. A reservation blocks it only until an officer
    /// releases the reservation, which the exchange then sees in its feed.
    Reversal: [on_execution(Freeze, FINANCIAL_CONTROLS), ORDERS_ON_EXECUTION];
    /// The reversal of a trade. Checked for the buyer's allowances and the seller's money.
    TradeReversal: [
        on_execution(Freeze, TRADES_CAN_BE_REVERSED),
        on_execution(UndeliveredTrades, TRADES_CAN_BE_REVERSED),
        ORDERS_ON_EXECUTION,
    ];
    Recall: [];
    CourtOrder: [];
}
