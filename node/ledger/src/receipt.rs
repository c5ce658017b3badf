//! The ledger's responses to commands.

use crate::base::formats::BankClearing;
use crate::base::rejection::Rejection;
use crate::base::types::{
    AccountId, BankId, Date, DayState, Fen, FreezeId, InstrumentCode, LedgerTime, PledgeId,
    ProposalId, Quantity, TradeNumber, TradeStatus,
};
use crate::market_receipt::MarketReceipt;
use crate::topics::cash::{ControlAccounts, OpenWithdrawal, ReportedBalance};
use crate::topics::compliance::ComplianceReceipt;
use crate::topics::inclusive::InclusiveReceipt;
use crate::topics::parameters::ParameterRow;
use crate::topics::pledge::PledgeState;
use crate::topics::repo::Repo;

/// The response to one command. It is stored under the request id, so that a retry gets the same
/// response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// Raft term of the entry that produced the response.
    pub term: u64,
    /// Log index of the entry that produced the response.
    pub log_index: u64,
    /// Ledger time at which the command was applied.
    pub ledger_time: LedgerTime,
    /// The command's receipt, or its rejection. A rejection changes no balance.
    pub outcome: Result<Receipt, Rejection>,
}

/// The result of a successful command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Receipt {
    /// The command succeeded and returns no data.
    Done,
    /// The account that was opened or changed.
    Account(AccountId),
    /// Accounts were opened with consecutive numbers.
    AccountsOpened {
        /// The number of the first account.
        first: AccountId,
        count: u32,
    },
    /// The holding after the change.
    Holding(InstrumentCode, Holding),
    /// The balance after the change.
    Cash(BankId, CashBalance),
    /// The settlement day's summary after the command.
    Day(DaySummary),
    /// A chunk of trades was accepted.
    Chunk {
        number: u32,
        /// Number of trades that the day has accepted in chunks so far.
        trades_accepted: u64,
    },
    /// The day's net obligations.
    Clearing(Clearing),
    /// The results of held trades that were retried or marked as failed.
    Trades(Vec<TradeResult>),
    /// Result of an immediate trade.
    Trade(TradeResult),
    /// Results of a delivery step.
    Delivered {
        /// Sequence number of the trade to which the first item of `results` belongs.
        from_sequence: u64,
        /// Number of the day's trades, which is also the last sequence number.
        trade_count: u64,
        /// The results, in order of acceptance.
        results: Vec<TradeResult>,
    },
    /// A command was proposed and is waiting for a checker.
    Proposed {
        proposal: ProposalId,
        /// SHA-256 of the proposal's content.
        content_sha256: [u8; 32],
        /// The deadline for approval.
        expires_at: LedgerTime,
    },
    /// A withdrawal was requested, paid out or refused.
    Withdrawal(OpenWithdrawal, CashBalance),
    /// A bank's control accounts after the change.
    ControlAccounts(BankId, ControlAccounts),
    /// A debt to the reserve was repaid, fully or in part.
    Repaid {
        bank: BankId,
        /// The account's balance at the bank after the repayment.
        balance: CashBalance,
        /// The account's remaining debt at the bank.
        claim: Fen,
    },
    /// The reserve paid the shortfall of a trade's buyer.
    Covered {
        number: TradeNumber,
        /// The amount that the reserve paid.
        shortfall: Fen,
        /// The buyer's total debt to the reserve at its bank, including this payment.
        claim: Fen,
    },
    /// A pledge after the change.
    Pledge {
        pledge: PledgeId,
        state: PledgeState,
        /// The pledge's version.
        version: u32,
        /// The quantity of collateral.
        quantity: Quantity,
    },
    /// A pledgee bank withdrew money that it had received from sales of collateral or from
    /// pledgors' payments.
    Proceeds {
        bank: BankId,
        /// The remaining proceeds.
        left: Fen,
    },
    /// A freeze began or ended.
    Freeze {
        freeze: FreezeId,
        account: AccountId,
        /// The quantity that this freeze holds in the `frozen` position. Zero once the freeze is
        /// lifted.
        frozen: Quantity,
        /// The pledges that the freeze blocks from being released or enforced. Empty once the
        /// freeze is lifted.
        stayed: Vec<PledgeId>,
    },
    /// A bank's balance report, with the expected balance.
    Reported {
        bank: BankId,
        /// The balance that the bank must hold.
        expected: Fen,
        /// The balance that the bank reported.
        reported: ReportedBalance,
    },
    /// The result of a compliance command.
    Compliance(Box<ComplianceReceipt>),
    /// The result of a carbon inclusion command.
    Inclusive(InclusiveReceipt),
    /// The parameter value that was set, as a new row of the parameter table.
    Parameter(Box<ParameterRow>),
    /// The repo after the change.
    Repo(Box<Repo>),
    /// The result of a command from version 9 of the rules or later, such as those for offsets,
    /// auctions and locks.
    Market(Box<MarketReceipt>),
}

/// An account's holding of one instrument, divided into positions. The total is the sum of all
/// positions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holding {
    /// Available in the registry account (登记可用).
    pub registered: Quantity,
    /// Available for trading (交易可用). Sales settle from this position.
    pub trading: Quantity,
    /// Bought today. It moves to `trading` when the next day opens.
    pub pending_in: Quantity,
    /// Pledged to a bank.
    pub pledged: Quantity,
    /// Frozen by a court.
    pub frozen: Quantity,
    /// Reserved for a surrender or a carry-over, or locked for a clearing house.
    pub pending_out: Quantity,
}

/// An account's money at one bank.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CashBalance {
    /// Available for purchases and withdrawals.
    pub available: Fen,
    /// Reserved for a withdrawal, frozen by a court, or locked as security.
    pub pending_out: Fen,
}

/// A trade's number and status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TradeResult {
    pub number: TradeNumber,
    pub status: TradeStatus,
}

/// The amounts that each bank must pay and receive for one settlement day, in order of bank id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clearing {
    pub date: Date,
    /// One line for every bank with a trade.
    pub banks: Vec<BankClearing>,
    /// SHA-256 of the bank, allowance and cash lines, as specified in `docs/formats.md`.
    pub sha256: [u8; 32],
}

/// A settlement day's state and totals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DaySummary {
    pub date: Date,
    pub state: DayState,
    /// Number of the day's trades, whether they arrived in chunks or were settled singly. Voided
    /// trades are not counted.
    pub trade_count: u64,
    /// Number of delivered trades.
    pub delivered_count: u64,
    /// Number of trades that are currently held.
    pub held_count: u64,
    /// Number of failed trades.
    pub failed_count: u64,
    /// Number of accepted chunks.
    pub chunk_count: u32,
    /// Total quantity of the trades in `trade_count`.
    pub quantity: Quantity,
    /// Total amount of the trades in `trade_count`.
    pub amount: Fen,
    /// The hash of the clearing, once the day is cleared.
    pub clearing_sha256: Option<[u8; 32]>,
    /// The deadline for top-ups, once the day is delivered.
    pub topup_deadline: Option<LedgerTime>,
    /// Number of unresolved objections.
    pub open_objections: u32,
    /// Whether statements were issued.
    pub statements_issued: bool,
    /// While the day is suspended, the state in which it will resume.
    pub suspended_from: Option<DayState>,
    /// The reason why the clearing is disputed. Empty if there is no dispute.
    pub dispute_reason: String,
}
