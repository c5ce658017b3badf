//! The table that says which conditions of an account (claims) block which kinds of outflow
//! (purposes).
//!
//! If several claims apply, their stages and their order in the row decide which rejection a
//! command gets. Replaying an old log entry must give its original rejection, so a new cell needs a
//! new version of the rules, and an entry in `replay/outflows.rs`.
//!
//! `docs/market/outflows.md` is generated from this table.

use self::Condition::{
    Freeze, PendingRecall, ProvincialAccount, Reservation, ReserveDebt, Restriction,
    UndeliveredTrades,
};
use crate::topics::holder::Restricted::{self, Cash, Trading, Units};

/// A condition of an account that can block an outflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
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
    /// Allowances are still to be recalled from the account. This blocks only an outflow that would
    /// leave too few allowances for the recall.
    PendingRecall,
    /// The account belongs to a province, and holds the allowances that it has not yet allocated.
    ProvincialAccount,
}

/// The point in a command's execution at which a blocking condition is checked. Both
/// stages happen while the same log entry is applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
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
pub(crate) struct Cell {
    pub(crate) condition: Condition,
    pub(crate) stage: Stage,
}

const fn on_request(condition: Condition) -> Cell {
    Cell { condition, stage: Stage::Request }
}

const fn on_execution(condition: Condition) -> Cell {
    Cell { condition, stage: Stage::Execution }
}

const fn restriction(scopes: &'static [Restricted]) -> Cell {
    on_request(Restriction(scopes))
}

const FREEZE: Cell = on_execution(Freeze);
const TRADES: Cell = on_request(UndeliveredTrades);
const TRADES_ON_EXECUTION: Cell = on_execution(UndeliveredTrades);
const ORDERS: Cell = on_request(Reservation);
const ORDERS_ON_EXECUTION: Cell = on_execution(Reservation);
const UNITS_ON_EXECUTION: Cell = on_execution(Restriction(&[Units]));
const UNITS_OR_TRADING_ON_EXECUTION: Cell = on_execution(Restriction(&[Trading, Units]));
const DEBT: Cell = on_request(ReserveDebt);
const DEBT_ON_EXECUTION: Cell = on_execution(ReserveDebt);
const RECALL: Cell = on_request(PendingRecall);
const RECALL_ON_EXECUTION: Cell = on_execution(PendingRecall);
const PROVINCE: Cell = on_request(ProvincialAccount);
const PROVINCE_ON_EXECUTION: Cell = on_execution(ProvincialAccount);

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
    Withdrawal: [DEBT, TRADES, ORDERS, restriction(&[Cash]), FREEZE];
    /// A bank's confirmation of a withdrawal. Nothing blocks it, because the bank has already paid
    /// and the ledger must match the bank's books.
    WithdrawalConfirmation: [];
    Fee: [FREEZE, TRADES_ON_EXECUTION, ORDERS_ON_EXECUTION];
    MoveToTrading: [restriction(&[Trading, Units]), FREEZE, RECALL];
    MoveFromTrading: [TRADES, ORDERS, FREEZE];
    /// The exchange's reservation of allowances or money for an order.
    Reservation: [FREEZE, on_execution(Restriction(&[Trading]))];
    /// The acceptance of a trade, checked for both the buyer and the seller. A restriction blocks
    /// it only if the restriction was already in force when the trade was made (`Holders::bars`).
    TradeAcceptance: [on_execution(Restriction(&[Trading]))];
    /// A sale by trade, except a sale in the seller's own auction or a sale of pledged collateral.
    OrdinarySale: [PROVINCE_ON_EXECUTION];
    AuthorityAuction: [FREEZE, UNITS_OR_TRADING_ON_EXECUTION];
    /// The delivery of a trade. Checked for both parties.
    Delivery: [FREEZE];
    /// A single trade that settles immediately, ahead of the day's undelivered trades.
    ///
    /// The check applies to the buyer's money. It also applies to the seller's allowances, unless
    /// they are pledged collateral.
    ImmediateTrade: [TRADES_ON_EXECUTION];
    /// A seller is short of allowances for a trade, and its own registered allowances are moved to
    /// `trading` to cover the shortfall.
    CoverFromRegistered: [FREEZE, UNITS_OR_TRADING_ON_EXECUTION, RECALL_ON_EXECUTION];
    /// The reserve's account lends allowances to a seller in default.
    CoverFromReserve: [FREEZE, UNITS_ON_EXECUTION];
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
        restriction(&[Cash]),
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
        PROVINCE_ON_EXECUTION,
    ];
    /// A step that makes a pledge offer binding: the bank's acceptance, or the registry's
    /// activation.
    PledgeAcceptance: [FREEZE, UNITS_ON_EXECUTION, DEBT_ON_EXECUTION, RECALL_ON_EXECUTION];
    /// An undertaking to pledge a future allocation. It takes nothing, and the offer that it becomes
    /// is checked again as a `PledgeOffer`.
    Undertaking: [restriction(&[Units]), on_request(Freeze), DEBT, RECALL];
    /// An insurer gives up a claim that it has taken over, and with it the collateral.
    ClaimWaiver: [restriction(&[Cash]), on_request(Freeze), DEBT];
    /// The payment of a pledgee's claim by the pledgor or by the insurer.
    PledgeClaimPayment: [TRADES, ORDERS, restriction(&[Cash]), FREEZE, DEBT];
    LockOffer: [restriction(&[Units]), FREEZE, DEBT, RECALL, PROVINCE_ON_EXECUTION];
    LockAcceptance: [FREEZE, UNITS_ON_EXECUTION, DEBT_ON_EXECUTION, RECALL_ON_EXECUTION];
    /// The clearing house takes locked allowances. They are its security, so a restriction that was
    /// imposed after the lock does not block this.
    LockTaking: [FREEZE];
    Surrender: [FREEZE];
    SurrenderApproval: [];
    Help: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    Cancellation: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    CarryOver: [FREEZE, RECALL_ON_EXECUTION];
    /// A province allocates allowances to a firm, or instructs the registry to surrender them on
    /// the firm's behalf.
    Allocation: [FREEZE];
    /// A merger, a division or a succession.
    Reorganisation: [restriction(&[Units]), FREEZE, DEBT, RECALL];
    SecurityTaking: [FREEZE];
    /// The reversal of a booking. Undelivered trades do not block it, because money
    /// that was never paid in must not pay for trades. A reservation blocks it only until an officer
    /// releases the reservation, which the exchange then sees in its feed.
    Reversal: [FREEZE, ORDERS_ON_EXECUTION];
    /// The reversal of a trade. Checked for the buyer's allowances and the seller's money.
    TradeReversal: [FREEZE, TRADES_ON_EXECUTION, ORDERS_ON_EXECUTION];
    Recall: [];
    CourtOrder: [];
}
