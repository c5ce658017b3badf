//! The events of maker-checker, corrections and the security for debts to the reserve.

use crate::journal::event::topic_events;

topic_events! {
    /// A command was proposed and awaits a checker.
    30 Proposed (Proposals, since 1, None, Alone) {
        proposal: u64, content_sha256: [u8; 32], expires_at_ms: i64,
    }
    /// A proposal was approved. The events directly before this one record its execution.
    31 Approved (Proposals, since 1, None, Alone) { proposal: u64, maker: String, }
    /// A checker declined a proposal.
    32 Declined (Proposals, since 1, None, Alone) { proposal: u64, reason: String, }
    /// The maker withdrew a proposal.
    33 ProposalWithdrawn (Proposals, since 1, None, Alone) { proposal: u64, }
    /// A proposal expired without approval.
    34 ProposalExpired (Proposals, since 1, None, Alone) { proposal: u64, }
    /// An earlier booking of money or allowances was reversed with the opposite postings.
    170 Reversed (Corrections, since 12, Derived, Checker) { reversed: u64, document: String, }
    /// Allowances surrendered in excess of the corrected emissions were returned.
    171 ExcessReturned (Corrections, since 12, Derived, Checker) {
        surrender: u64, account: u64, document: String,
    }
    /// The allowances of a trade that the reserve paid for were locked as security.
    172 CoverSecured (Corrections, since 12, Derived, Alone) {
        date: Date, trade: u64, account: u64, bank: u64, repay_by: Date,
    }
    /// A debt to the reserve was repaid, and its security was unlocked.
    173 SecurityReleased (Corrections, since 12, Derived, Alone) { account: u64, bank: u64, }
    /// The reserve's account took the security for an overdue debt.
    174 SecurityTaken (Corrections, since 12, Derived, Checker) {
        account: u64, bank: u64, claim_fen: i64, document: String,
    }
    /// A day's top-up window was shortened.
    175 TopupsShortened (Corrections, since 12, None, Checker) {
        date: Date, deadline_ms: i64, parties: Vec<u64>, document: String,
    }
    /// A pledge's maximum secured amount was set.
    176 PledgeCeilingSet (Corrections, since 12, None, Depends) {
        parties: PledgeParties, ceiling_fen: i64, document: String,
    }
    /// The prices for margin calls were set from the trades of a finalized day.
    177 MarginPricesSet (Corrections, since 12, None, Alone) {
        date: Date, prices: Vec<(Instrument, i64)>,
    }
    /// A firm's sectors were recorded.
    178 SectorsSet (Corrections, since 12, None, Checker) {
        account: u64, sectors: Vec<Sector>, document: String,
    }
    /// The complete list of one person's identities was recorded.
    179 PersonRegistered (Corrections, since 12, None, Checker) {
        person: String, identities: Vec<String>, document: String,
    }
    /// A settled trade was reversed, and its allowances and money were returned.
    187 TradeReversed (Corrections, since 13, Derived, Checker) {
        date: Date, trade: u64, document: String,
    }
    /// A trade of a finalized day was rebooked, added, or reversed after an earlier correction.
    251 TradeCorrected (Corrections, since 17, Derived, Checker) {
        date: Date, trade: u64, before: Option<TradeLine>, after: Option<TradeLine>,
        document: String,
    }
    /// The reserve lent allowances to a seller, and the money from their sale was locked as
    /// security.
    188 ProceedsLocked (Corrections, since 13, Derived, Alone) {
        date: Date, trade: u64, account: u64, bank: u64, instrument: Instrument, repay_by: Date,
    }
    /// A debt of allowances was settled, and its security was unlocked.
    189 ProceedsUnlocked (Corrections, since 13, Derived, Alone) {
        account: u64, bank: u64, instrument: Instrument,
    }
    /// The reserve took locked proceeds for an overdue debt of allowances.
    190 LockedProceedsTaken (Corrections, since 13, Derived, Checker) {
        account: u64, bank: u64, instrument: Instrument, owed: i64, document: String,
    }
    /// Ledger time was set back from `from_ms` to the time of this event.
    227 TimeSetBack (Corrections, since 16, None, Checker) { from_ms: i64, document: String, }
    /// The negative entry `allocation` was added for a reversed allocation or recall.
    234 AllocationReversed (Corrections, since 16, None, Alone) {
        allocation: u64, reversed: u64, account: u64, pending_recall: i64,
    }
    /// A reversed surrender no longer counts as surrendered.
    235 SurrenderReversed (Corrections, since 16, None, Alone) {
        surrender: u64, account: u64, year: u64, tonnes: i64, is_pending: bool,
    }
    /// The allowances of a reversed taking are locked again.
    236 LockRestored (Corrections, since 16, None, Alone) { parties: LockParties, left: i64, }
    /// A bank switched its requirement of a second person on or off.
    243 BankSecondPersonSet (Corrections, since 16, None, Checker) {
        bank: u64, required: bool, document: String,
    }
}
