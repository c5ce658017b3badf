//! The journal's events. Every change of the registry produces an event.

use crate::cluster::ClusterChange;
use crate::compliance::{
    AllocationKind, CarryOverLimit, ComplianceYear, FileHeader, FirmRow, InstructionKind,
    OffsetItem, OffsetRefusal, ProvinceCode, Sector, TransferCause,
};
use crate::emissions::{
    ClassIntensity, Declaration, Factor, Figure, Installation, InstallationActivity,
    IntensityPeriod, Measure,
};
use crate::encoding::codec::{CorruptRecord, Problem, Reader, Writer};
use crate::encoding::stored::{Stored, stored_enum};
use crate::freeze::FreezeTarget;
use crate::holder::{Authority, DailyTotals, Restricted};
use crate::inclusive::{Grams, InclusiveAccountId, PlatformId, VoucherId};
use crate::journal::posting::Posting;
use crate::journal::salt::SALT_BYTES;
use crate::parameters::ParameterName;
use crate::pledge::{PledgeRef, PledgeState, PledgeTerms, Substitution, UndertakingTerms};
use crate::proof::{SigningRole, StatementFigures};
use crate::query::publication::EarlierTotals;
use crate::repo::{RepoId, RepoShortage, RepoTerms};
use crate::settlement::auction::AuctionNotice;
use crate::types::{
    AccountId, AccountKind, BankId, Date, Fen, FreePosition, FreezeId, InstrumentCode, LedgerTime,
    PledgeId, Price, ProposalId, Quantity, Trade, TradeNumber, TradeStatus,
};

/// The format tag (first byte) of an event without a salt.
const PLAIN: u8 = 1;
/// The format tag of an event that ends with a salt.
const SALTED: u8 = 2;

/// One event of the journal. Events are numbered from 1 without gaps, are identical on every node,
/// and never change. A rejected command produces no event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    pub ordinal: u64,
    /// Index of the Raft log entry that caused the event.
    pub log_index: u64,
    /// Ledger time of the event.
    pub ledger_time: LedgerTime,
    /// The actor whose command caused the event.
    pub actor: String,
    /// The kind of event and its details.
    pub what: EventKind,
    /// The changes to positions and balances. The postings of trades are omitted, because they can
    /// be derived from the trades.
    pub postings: Vec<Posting>,
    /// Unpredictable bytes that prevent guessing the event's content from its hash. `None` before
    /// version 5 of the rules.
    pub salt: Option<[u8; SALT_BYTES]>,
}

stored_enum! {
    /// The kind of an event, with its details.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum EventKind ("event") {
        /// An account was opened.
        AccountOpened = 1 {
            account: AccountId,
            /// Unified social credit code.
            uscc: String,
            /// Legal name.
            name: String,
            kind: AccountKind,
        }
        /// An account was restricted. The restriction's id is this event's number.
        AccountRestricted = 28 {
            account: AccountId,
            by: Authority,
            scope: Restricted,
            reason: String,
            document: String,
        }
        /// A restriction was lifted.
        RestrictionLifted = 29 {
            account: AccountId,
            restriction: u64,
            document: String,
        }
        /// The daily limits for an account's representatives were set.
        LimitsSet = 35 {
            account: AccountId,
            /// The new limits, or `None` if the account's own limits were removed.
            limits: Option<DailyTotals>,
            document: String,
        }
        /// An account was closed.
        AccountClosed = 36 {
            account: AccountId,
            successor: Option<AccountId>,
            document: String,
        }
        /// The transfer in the previous event was entered in the public register of mergers,
        /// divisions and successions.
        Reorganised = 37 {
            reorganisation: u64,
            from: AccountId,
            to: AccountId,
            /// The province that made the decision.
            province: Option<ProvinceCode>,
            /// The account that is liable for the obligations of `from`.
            liable: Option<AccountId>,
        }
        /// The pledgor paid all or part of the debt that the pledge secures. If the debt is paid in
        /// full, a `PledgeReleased` event follows.
        ClaimPaid = 72 {
            pledge: PledgeRef,
            amount: Fen,
            /// The remaining claim.
            left: Fen,
        }
        /// Accounts were imported with their opening balances.
        AccountsLoaded = 2 {
            /// Number of the first account. The other accounts are numbered consecutively.
            first: AccountId,
            count: u32,
            /// SHA-256 over the accounts' records, see `docs/formats.md`.
            accounts_sha256: [u8; 32],
            /// Reference of the decision.
            document: String,
        }
        /// Allowances moved between an account's registered position and its trading position.
        HoldingMoved = 3 {}
        /// A settlement bank was admitted.
        BankOpened = 4 {
            bank: BankId,
            name: String,
        }
        /// Money was deposited into an account.
        Deposited = 5 {}
        /// An instrument was registered.
        InstrumentRegistered = 6 {
            instrument: InstrumentCode,
            /// The price from which the first day's price limits are computed.
            reference_price: Price,
        }
        /// Allowances were issued.
        Issued = 7 {
            /// Reference of the decision.
            document: String,
        }
        /// The list of holidays was replaced.
        HolidaysSet = 8 {
            /// All holidays, in ascending order.
            dates: Vec<Date>,
        }
        /// A settlement day opened. All pending purchases became tradable.
        DayOpened = 9 {
            date: Date,
            /// The time allowed for top-ups, in milliseconds.
            topup_window_ms: i64,
        }
        /// A chunk of the day's trades was accepted.
        TradesAccepted = 10 {
            date: Date,
            /// The chunk's number.
            chunk: u32,
            /// Sequence number of the chunk's first trade within the day, counted from 1.
            first_sequence: u64,
            /// Number of trades in the chunk.
            count: u32,
            /// The hash of all trades accepted on this day so far. If no more trades follow, the
            /// manifest must state this hash.
            trades_sha256: [u8; 32],
        }
        /// The exchange's manifest matched the day's trades, and the day accepts no more trades.
        DayClosed = 11 {
            date: Date,
            /// Number of trades that the exchange sent in chunks.
            trade_count: u64,
            /// Total quantity of the trades.
            quantity: Quantity,
            /// Total amount of the trades.
            amount: Fen,
            /// The manifest's hash.
            trades_sha256: [u8; 32],
            /// The day's closing price of each instrument, as fixed by this event.
            closes: Vec<(InstrumentCode, Price)>,
        }
        /// The day's net obligations were computed.
        DayCleared = 12 {
            date: Date,
            /// Hash of the clearing.
            clearing_sha256: [u8; 32],
        }
        /// The exchange confirmed the clearing.
        ClearingConfirmed = 13 {
            date: Date,
        }
        /// The exchange disputed the clearing.
        ClearingDisputed = 14 {
            date: Date,
            /// The hash of the clearing as the exchange computed it.
            clearing_sha256: [u8; 32],
        }
        /// A trade of a disputed day was replaced or voided.
        TradeAmended = 15 {
            date: Date,
            /// The trade before the amendment.
            before: Trade,
            /// The trade after the amendment, or `None` if it was voided.
            after: Option<Trade>,
            reason: String,
        }
        /// Delivery was attempted for a consecutive range of the day's trades. All were delivered,
        /// except those listed in `held`.
        TradesDelivered = 16 {
            date: Date,
            /// Sequence number of the first trade, counted from 1.
            first_sequence: u64,
            /// Number of trades in the range, including voided trades, which were skipped.
            count: u32,
            /// The sequence numbers and statuses of the trades that could not be delivered.
            held: Vec<(u64, TradeStatus)>,
        }
        /// Held trades were retried or marked as failed.
        HeldTradesTried = 17 {
            date: Date,
            /// The new status of each trade.
            results: Vec<(TradeNumber, TradeStatus)>,
        }
        /// Single trades were settled immediately at the exchange's request.
        TradesSettled = 18 {
            date: Date,
            /// Sequence number of the first trade within the day, counted from 1.
            first_sequence: u64,
            count: u32,
            /// SHA-256 of the trades, computed as for a manifest.
            trades_sha256: [u8; 32],
        }
        /// The day's statements were sent to its participants.
        StatementsIssued = 19 {
            date: Date,
        }
        /// An account holder objected to its statement.
        ObjectionRaised = 20 {
            date: Date,
            account: AccountId,
            /// The text of the objection.
            text: String,
        }
        /// The registry resolved an objection.
        ObjectionResolved = 21 {
            date: Date,
            account: AccountId,
            /// The text of the resolution.
            resolution: String,
        }
        /// The settlement day was finalized. Its trades and their statuses cannot change again.
        DayFinal = 22 {
            date: Date,
        }
        /// A day was suspended.
        DaySuspended = 23 {
            date: Date,
        }
        /// A suspended day was resumed.
        DayResumed = 24 {
            date: Date,
        }
        /// The cluster was bootstrapped.
        Founded = 25 {
            cluster_id: String,
            /// The name of the cluster's layout.
            layout: String,
        }
        /// The name or credit code of an account's holder changed.
        AccountChanged = 26 {
            account: AccountId,
            /// The new credit code.
            uscc: String,
            /// The new name.
            name: String,
            /// The previous credit code. It is recorded here because, for an imported account, no
            /// earlier event states it.
            former_uscc: String,
            /// The previous name.
            former_name: String,
            /// Reference of the holder's new business licence.
            document: String,
        }
        /// A command was proposed and is waiting for a checker.
        Proposed = 30 {
            proposal: ProposalId,
            /// SHA-256 of the proposal's content.
            content_sha256: [u8; 32],
            /// The deadline for approval.
            expires_at: LedgerTime,
        }
        /// A proposal was approved. The preceding events record the effects of its command.
        Approved = 31 {
            proposal: ProposalId,
            /// The actor that submitted the proposal.
            maker: String,
        }
        /// A checker declined a proposal.
        Declined = 32 {
            proposal: ProposalId,
            reason: String,
        }
        /// The maker withdrew a proposal.
        ProposalWithdrawn = 33 {
            proposal: ProposalId,
        }
        /// A proposal expired without approval.
        ProposalExpired = 34 {
            proposal: ProposalId,
        }
        /// A pledgor offered collateral, which is now reserved.
        PledgeProposed = 40 {
            pledge: PledgeId,
            /// The account that owns the collateral.
            pledgor: AccountId,
            /// The bank to which the collateral is offered.
            pledgee: BankId,
            instrument: InstrumentCode,
            quantity: Quantity,
            /// The position from which the collateral was taken.
            from: FreePosition,
            /// The terms of the pledge contract.
            terms: Box<PledgeTerms>,
            /// The deadline for accepting the offer.
            expires_at: LedgerTime,
        }
        /// The pledgee accepted the offer.
        PledgeAccepted = 41 {
            pledge: PledgeRef,
        }
        /// The offer of a pledge was declined, or a court freeze took priority over it.
        PledgeDeclined = 42 {
            pledge: PledgeRef,
        }
        /// The offer of a pledge expired without being accepted.
        PledgeExpired = 43 {
            pledge: PledgeRef,
        }
        /// The pledge became active.
        PledgeActivated = 44 {
            pledge: PledgeRef,
            /// The filing reference in the movable-property register.
            filing_reference: String,
        }
        /// The pledgor added collateral.
        PledgeAdded = 45 {
            pledge: PledgeRef,
            /// The quantity added.
            quantity: Quantity,
        }
        /// Collateral was released to the pledgor.
        PledgeReleased = 46 {
            pledge: PledgeRef,
            quantity: Quantity,
            /// The remaining collateral. The pledge has ended if this is 0.
            left: Quantity,
            /// Reference of a court's order. Empty if the pledgee released the collateral.
            document: String,
        }
        /// A margin call was issued, because the collateral's value fell below the contract's
        /// quantity times its warning price.
        MarginCalled = 47 {
            pledge: PledgeRef,
            /// The closing price.
            price: Price,
            date: Date,
            /// The time by which the pledgor must add collateral.
            cure_deadline: LedgerTime,
        }
        /// A margin call ended, because the pledgor added collateral or the price rose.
        MarginCured = 48 {
            pledge: PledgeRef,
            /// The closing price at which the collateral was valued.
            price: Price,
            date: Date,
        }
        /// The pledgee declared that the pledgor has defaulted.
        PledgeDefaulted = 49 {
            pledge: PledgeRef,
            /// The amount owed.
            claim: Fen,
            /// Hash of the evidence.
            evidence_sha256: [u8; 32],
        }
        /// Enforcement began, so the collateral may be sold.
        PledgeEnforcing = 50 {
            pledge: PledgeRef,
            /// Reference of the agreement or court judgment that permits the sale.
            document: String,
        }
        /// Collateral was sold. The next event settles the trade.
        PledgedSold = 51 {
            pledge: PledgeRef,
            /// The trade's day.
            date: Date,
            trade: TradeNumber,
            quantity: Quantity,
            /// The remaining collateral.
            left: Quantity,
        }
        /// The pledgee received its share of the sale's proceeds.
        ProceedsPaid = 52 {
            pledge: PledgeRef,
            amount: Fen,
            /// Whether the pledge has ended. If so, the remaining collateral was returned to the
            /// pledgor.
            disposed: bool,
        }
        /// The pledgor offered substitute collateral, which is now reserved.
        SubstitutionOffered = 53 {
            pledge: PledgeRef,
            /// The offered collateral.
            substitution: Box<Substitution>,
        }
        /// The pledgee accepted the substitute collateral, and the original collateral was
        /// released.
        Substituted = 54 {
            pledge: PledgeRef,
            /// The instrument of the released collateral.
            instrument: InstrumentCode,
            quantity: Quantity,
        }
        /// An offer of substitute collateral ended, and that collateral was returned.
        SubstitutionEnded = 55 {
            pledge: PledgeRef,
        }
        /// A pledgee bank withdrew money that it had received from sales of collateral or from
        /// pledgors' payments.
        ProceedsTaken = 56 {}
        /// A court freeze took effect.
        Frozen = 57 {
            freeze: FreezeId,
            /// The target of the freeze.
            target: FreezeTarget,
            account: AccountId,
            /// The court that ordered the freeze.
            court: String,
            /// Reference of the court's order.
            document: String,
            /// The pledges that the freeze blocks from being released or enforced.
            stayed: Vec<PledgeRef>,
        }
        /// A freeze was lifted.
        FreezeLifted = 58 {
            freeze: FreezeId,
            /// The account to which the freeze applied.
            account: AccountId,
            /// Reference of the order.
            document: String,
            /// The pledges that the freeze had blocked from being released or enforced.
            stayed: Vec<PledgeRef>,
        }
        /// The last day on which an instrument can be used for compliance obligations was set.
        UsableUntilSet = 59 {
            instrument: InstrumentCode,
            /// The last usable day, or `None` for no limit.
            usable_until: Option<Date>,
        }
        /// A withdrawal was requested, and its money is reserved.
        WithdrawalRequested = 60 {
            withdrawal: u64,
        }
        /// The bank paid out a withdrawal.
        WithdrawalConfirmed = 61 {
            withdrawal: u64,
        }
        /// The bank refused a withdrawal. The money is available again.
        WithdrawalRejected = 62 {
            withdrawal: u64,
            reason: String,
        }
        /// An account paid a fee.
        FeeCharged = 63 {
            /// Reference of the tariff or the bill.
            document: String,
        }
        /// Money whose owner is unknown was booked into suspense.
        SuspenseDeposited = 64 {
            /// The bank's description of the payment.
            reference: String,
        }
        /// Money in suspense was allocated to its owner.
        SuspenseAllocated = 65 {
            /// Reference of the document that identifies the money's owner.
            document: String,
        }
        /// Money in suspense was returned to its sender.
        SuspenseReturned = 66 {
            /// Reference of the decision.
            document: String,
        }
        /// Money was added to the settlement risk reserve.
        ReserveFunded = 67 {
            /// Reference of the decision.
            document: String,
        }
        /// The reserve paid a buyer's shortfall, and the trade was delivered.
        ReserveUsed = 68 {
            date: Date,
            /// The trade that was delivered. The event omits the trade's own postings, because they
            /// can be derived from the trade.
            trade: TradeNumber,
            /// The buyer's total debt to the reserve at this bank, including this payment.
            claim: Fen,
            /// Reference of the decision.
            document: String,
        }
        /// An account repaid all or part of its debt to the reserve.
        ReserveRepaid = 69 {
            /// The remaining debt at this bank.
            claim: Fen,
        }
        /// A bank reported its balance.
        BalanceReported = 70 {
            bank: BankId,
            /// The date of the balance. The bank held this amount at the end of that day.
            as_of: Date,
            balance: Fen,
        }
        /// Records the bank's reference for the payment in the previous event.
        PaymentReferenced = 71 {
            bank: BankId,
            /// The normalized reference.
            reference: String,
        }
        /// An account was assigned to a province.
        ProvinceAssigned = 90 {
            account: AccountId,
            province: ProvinceCode,
            /// Reference of the decision.
            document: String,
        }
        /// A province allocated allowances to a firm, or recalled some.
        Allocated = 91 {
            /// The allocation's number.
            allocation: u64,
            /// The province that made the decision.
            province: ProvinceCode,
            /// The kind of allocation.
            kind: AllocationKind,
            /// Reference of the decision.
            document: String,
        }
        /// A firm's verified emissions were recorded.
        EmissionsRecorded = 92 {
            /// The number of the emissions entry.
            emissions: u64,
            account: AccountId,
            year: ComplianceYear,
            verified: Quantity,
            /// SHA-256 of the verification report.
            report_sha256: [u8; 32],
        }
        /// A firm's verified emissions were corrected by a new entry.
        EmissionsCorrected = 93 {
            /// The number of the emissions entry.
            emissions: u64,
            /// The number of the entry that is replaced.
            corrects: u64,
            account: AccountId,
            verified: Quantity,
            /// SHA-256 of the verification report.
            report_sha256: [u8; 32],
            /// Reference of the decision.
            document: String,
        }
        /// A parameter was set, effective from a given day.
        ParameterSet = 27 {
            /// The number of the new row in the ledger's list of parameter settings.
            parameter: u64,
            name: ParameterName,
            /// The instrument to which the parameter's value applies. If `instrument` and `year`
            /// are both `None`, the value applies to all instruments and years.
            instrument: Option<InstrumentCode>,
            year: Option<ComplianceYear>,
            value: String,
            valid_from: Date,
            /// Reference of the authority's notice.
            document: String,
        }
        /// A firm asked another holder (the helper) to surrender allowances on its behalf.
        HelpAsked = 101 {
            /// The application's number.
            surrender: u64,
            /// The firm that has the obligation.
            account: AccountId,
            helper: AccountId,
            /// The province that decides on the application.
            province: ProvinceCode,
            year: ComplianceYear,
            instrument: InstrumentCode,
            quantity: Quantity,
        }
        /// Another holder (the helper) agreed to surrender on a firm's behalf, and its allowances
        /// were set aside.
        HelpGiven = 102 {
            surrender: u64,
            /// The firm that has the obligation.
            account: AccountId,
        }
        /// A surrender that another holder made on a firm's behalf was approved, and that holder's
        /// allowances were retired.
        HelpApproved = 103 {
            surrender: u64,
            /// The firm that had the obligation.
            account: AccountId,
        }
        /// A surrender on a firm's behalf was withdrawn by the firm, or declined by the helper or
        /// the province. Any allowances that were set aside were returned to the helper.
        HelpDeclined = 104 {
            surrender: u64,
            /// The firm that has the obligation.
            account: AccountId,
            helper: AccountId,
            reason: String,
        }
        /// Allowances that a province had withheld from a firm's allocation were surrendered on the
        /// firm's behalf, from the province's account.
        SurrenderEntrusted = 105 {
            surrender: u64,
            /// The firm that had the obligation.
            account: AccountId,
            province: ProvinceCode,
            year: ComplianceYear,
            instrument: InstrumentCode,
            /// The quantity surrendered.
            quantity: Quantity,
            /// If the province withheld more than the obligation, the number of the allocation that
            /// gave the surplus to the firm. Otherwise 0.
            allocation: u64,
            /// Reference of the province's decision.
            document: String,
        }
        /// A firm applied to surrender allowances, which are now reserved.
        SurrenderApplied = 94 {
            /// The application's number.
            surrender: u64,
            /// The province that decides on the application.
            province: ProvinceCode,
            year: ComplianceYear,
        }
        /// A surrender was approved, and its allowances were retired.
        SurrenderApproved = 95 {
            /// The application's number.
            surrender: u64,
        }
        /// A surrender was declined, and its allowances were returned to the firm.
        SurrenderDeclined = 96 {
            /// The application's number.
            surrender: u64,
            reason: String,
        }
        /// Allowances of an older vintage were converted to a later vintage.
        CarriedOver = 97 {
            /// The carry-over's number.
            carry_over: u64,
            /// First day whose trades count towards `net_sold`.
            sold_from: Date,
            /// Last day whose trades count towards `net_sold`.
            sold_to: Date,
            /// The account's sales minus its purchases of older vintages, from `sold_from` to
            /// `sold_to`.
            net_sold: Quantity,
            /// Reference of the decision.
            document: String,
        }
        /// A holder voluntarily cancelled allowances.
        UnitsCancelled = 98 {
            /// The cancellation's number.
            cancellation: u64,
            /// The party on whose behalf the allowances were cancelled.
            beneficiary: String,
            /// The purpose of the cancellation.
            reason: String,
        }
        /// Allowances were transferred without a trade.
        Transferred = 99 {
            cause: TransferCause,
            /// Reference of the decision.
            document: String,
            /// SHA-256 of the document.
            document_sha256: [u8; 32],
        }
        /// Frozen allowances were transferred by order of a court.
        FreezeExecuted = 100 {
            /// The freeze that held the allowances.
            freeze: FreezeId,
            /// The account that owned the allowances.
            account: AccountId,
            /// Reference of the order.
            document: String,
            /// SHA-256 of the document.
            document_sha256: [u8; 32],
        }

        /// A platform's quota for crediting its users was increased.
        InclusiveQuotaGranted = 120 {
            /// The platform. If this is its first quota, the event also admits it to the registry.
            platform: PlatformId,
            /// The platform's name in TLS certificates.
            name: String,
            /// The increase of the quota.
            grams: Grams,
            /// Reference of the decision.
            document: String,
        }
        /// Accounts were opened for a platform's users.
        InclusiveAccountsOpened = 121 {
            /// The platform to which the users belong.
            platform: PlatformId,
            /// Number of the first account. The other accounts are numbered consecutively.
            first: InclusiveAccountId,
            count: u32,
            /// SHA-256 over the users' pseudonyms, 16 bytes each.
            owners_sha256: [u8; 32],
        }
        /// A batch of credits was booked to users' accounts.
        InclusiveCredited = 122 {
            /// The platform to which the users belong.
            platform: PlatformId,
            /// Number of the batch.
            batch: u64,
            /// Number of lines in the batch.
            count: u32,
            /// Total grams credited by the batch.
            grams: Grams,
            /// SHA-256 of the lines, as specified in `docs/formats.md`.
            lines_sha256: [u8; 32],
        }
        /// A user's credits were permanently converted into a voucher.
        VoucherIssued = 123 {
            voucher: VoucherId,
            /// The account from which the credits were taken.
            account: InclusiveAccountId,
            /// The platform to which the user belongs.
            platform: PlatformId,
            /// The bank at which the voucher can be redeemed.
            bank: BankId,
            /// The credits that were converted.
            grams: Grams,
            /// The value of the voucher.
            amount: Fen,
            /// The time from which the voucher cannot be redeemed.
            expires_at: LedgerTime,
        }
        /// A voucher was redeemed at its bank.
        VoucherRedeemed = 124 {
            voucher: VoucherId,
            bank: BankId,
        }
        /// Vouchers expired.
        VouchersExpired = 125 {
            /// The vouchers, in order of expiry.
            vouchers: Vec<VoucherId>,
        }
        /// A seller offered a repo.
        RepoProposed = 130 {
            repo: RepoId,
            /// The terms of the repo contract.
            terms: RepoTerms,
            /// The time from which the buyer cannot accept.
            expires_at: LedgerTime,
        }
        /// The buyer accepted a repo offer, and the opening leg was delivered.
        RepoOpened = 131 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
        }
        /// A party declined the repo before it opened.
        RepoDeclined = 132 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
            reason: String,
        }
        /// A repo's return leg was delivered.
        RepoReturned = 133 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
        }
        /// A repo's return leg fell due and could not be delivered. It can still settle during the
        /// grace period.
        RepoReturnMissed = 134 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
            /// The shortage that prevented delivery.
            reason: RepoShortage,
        }
        /// A repo failed, because its return leg could not be delivered by the end of the grace
        /// period.
        RepoFailed = 135 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
            /// The shortage that prevented delivery.
            reason: RepoShortage,
        }
        /// A repo offer expired, because the buyer did not respond in time.
        RepoExpired = 136 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
        }
        /// The registry moved its own money into the reserve, so that the reserve can pay for the
        /// trade in the following events.
        ReserveToppedUp = 73 {
            date: Date,
            trade: TradeNumber,
        }
        /// The reserve lent a seller the allowances that it needed to deliver a trade. They were
        /// added to the seller's trading position.
        TonnesCovered = 74 {
            date: Date,
            trade: TradeNumber,
            account: AccountId,
            instrument: InstrumentCode,
            owed: Quantity,
        }
        /// A seller returned allowances to the reserve.
        TonnesReturned = 75 {
            account: AccountId,
            instrument: InstrumentCode,
            owed: Quantity,
        }
        /// Fees or the reserve's money were paid out of the market.
        PaidOut = 76 {
            document: String,
        }
        /// An account paid the trading fees for all days up to and including `through`.
        TradingFeesCharged = 77 {
            account: AccountId,
            through: Date,
            fee: Fen,
        }
        /// An auction notice was recorded, or replaced the notice with the same number.
        AuctionAnnounced = 78 {
            auction: u32,
            notice: Box<AuctionNotice>,
        }
        /// The previous close, from which an instrument's price limits are computed, was set by
        /// officers after a break in trading.
        PreviousCloseSet = 79 {
            date: Date,
            instrument: InstrumentCode,
            price: Price,
            document: String,
        }
        /// The trading totals from before the first settlement day were recorded.
        EarlierTotalsSet = 80 {
            totals: Box<EarlierTotals>,
        }
        /// A holder offered to lock allowances for a clearing house, and they are now reserved.
        LockOffered = 81 {
            lock: u64,
            account: AccountId,
            house: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
            reference: String,
        }
        /// The clearing house accepted a lock. Only the house can now release or take the
        /// allowances.
        LockAccepted = 82 {
            lock: u64,
            account: AccountId,
            house: AccountId,
        }
        /// Locked or offered allowances were returned to the holder.
        LockReleased = 83 {
            lock: u64,
            account: AccountId,
            house: AccountId,
            left: Quantity,
        }
        /// The clearing house took locked allowances. The postings show the recipient.
        LockTaken = 84 {
            lock: u64,
            account: AccountId,
            house: AccountId,
            left: Quantity,
            document: String,
        }
        /// A firm allowed a bank to see its emissions until a date, or withdrew that consent.
        ConsentSet = 85 {
            account: AccountId,
            bank: BankId,
            until: Option<Date>,
        }
        /// The CCER registry reported CCER that it has frozen for a firm to use as an offset. If
        /// `refusal` is set, those CCER are not eligible, and the next event releases them.
        OffsetReceived = 106 {
            offset: u64,
            item: Box<OffsetItem>,
            refusal: Option<OffsetRefusal>,
        }
        /// A firm applied to surrender all or part of an offset.
        OffsetApplied = 107 {
            surrender: u64,
            offset: u64,
            account: AccountId,
            province: ProvinceCode,
            year: ComplianceYear,
            quantity: Quantity,
        }
        /// An instruction to cancel or release offsets was created for the CCER registry. If
        /// `surrender` is set, the instruction follows from the province's decision on that
        /// surrender.
        OffsetInstructed = 108 {
            instruction: u64,
            offset: u64,
            account: Option<AccountId>,
            part: u32,
            kind: InstructionKind,
            quantity: Quantity,
            surrender: Option<u64>,
            reason: String,
        }
        /// The CCER registry responded to an instruction. A surrender that was waiting for the
        /// response is now decided.
        OffsetAnswered = 109 {
            instruction: u64,
            account: Option<AccountId>,
            is_refused: bool,
            answer: String,
        }
        /// A firm's carry-over limit was set.
        CarryOverLimitFixed = 110 {
            limit: Box<CarryOverLimit>,
        }
        /// A firm applied for a carry-over, and the allowances are now reserved.
        CarryOverApplied = 111 {
            application: u64,
            account: AccountId,
            from: InstrumentCode,
            to: InstrumentCode,
            quantity: Quantity,
        }
        /// A carry-over application was processed, and its allowances were converted to the later
        /// vintage.
        CarryOverProcessed = 112 {
            application: u64,
            carry_over: u64,
            document: String,
        }
        /// A carry-over application was declined, and its allowances were returned.
        CarryOverDeclined = 113 {
            application: u64,
            reason: String,
        }
        /// The cluster topology changed.
        ClusterChanged = 140 {
            change: ClusterChange,
            /// The affected node, or 0 if the change is not about a node.
            node_id: u64,
            /// The affected city, or empty if the change is not about a city.
            city: String,
            /// The recovery epoch after the change.
            recovery_epoch: u64,
            /// Further details, as free text.
            note: String,
        }
        /// The registry was restored from another cluster's backup. Earlier events belong to that
        /// cluster, and the next event bootstraps the new cluster.
        Restored = 141 {
            /// The id of the source cluster.
            source_cluster_id: String,
            /// The source cluster's recovery epoch.
            source_recovery_epoch: u64,
            /// Index of the last log entry that was restored.
            log_index: u64,
            term: u64,
            /// The source cluster's state digest after the last restored log entry.
            state_digest: [u8; 32],
            /// Root of the Merkle tree over all earlier events.
            root_sha256: [u8; 32],
            /// The id of the cluster that may be bootstrapped on the restored ledger.
            cluster_id: String,
        }
        /// A new signing policy was set. It applies to log checkpoints from this event on.
        PolicySet = 150 {
            policy: String,
        }
        /// Certifies the current state of a pledge.
        PledgeCertified = 151 {
            pledge: PledgeRef,
            version: u32,
            state: PledgeState,
            instrument: InstrumentCode,
            quantity: Quantity,
            /// Number of court freezes that block the pledge from being released or enforced.
            stays: u32,
            filing_reference: String,
            /// The log index at which the pledge became active, or 0 if it never became active.
            activated_log_index: u64,
            pledgor_uscc: String,
            pledgor_name: String,
            pledgee_name: String,
        }
        /// The previous signing policy endorsed a new one: its keys signed a log checkpoint that
        /// includes the new policy's event.
        PolicyHandedOver = 152 {
            policy_event: u64,
            checkpoint: String,
        }
        /// Certifies that a firm has fulfilled a year's obligation.
        ComplianceCertified = 153 {
            account: AccountId,
            uscc: String,
            name: String,
            year: ComplianceYear,
            verified: Quantity,
            surrendered: Vec<(InstrumentCode, Quantity)>,
            /// The part of the surrendered quantity that was applied for by the deadline.
            in_time: Quantity,
        }
        /// Certifies that allowances were cancelled on behalf of a beneficiary.
        CancellationCertified = 154 {
            account: AccountId,
            uscc: String,
            name: String,
            cancellation: u64,
            instrument: InstrumentCode,
            quantity: Quantity,
            beneficiary: String,
            reason: String,
            cancelled_at: LedgerTime,
        }
        /// Certifies that allowances were surrendered for a firm's compliance year.
        SurrenderCertified = 155 {
            account: AccountId,
            uscc: String,
            name: String,
            surrender: u64,
            year: ComplianceYear,
            instrument: InstrumentCode,
            quantity: Quantity,
            approved_at: LedgerTime,
        }
        /// Certifies an account's statement totals for a period.
        StatementCertified = 156 {
            account: AccountId,
            uscc: String,
            name: String,
            figures: Box<StatementFigures>,
        }
        /// A participant's signing key was registered.
        SigningKeyRegistered = 157 {
            holder: String,
            key: [u8; 32],
            document: String,
        }
        /// A participant's signing key was revoked.
        SigningKeyRevoked = 158 {
            holder: String,
            key: [u8; 32],
            document: String,
        }
        /// A role was required to sign its requests from a given day, or that requirement was
        /// removed.
        SignaturesDemanded = 159 {
            role: SigningRole,
            from: Option<Date>,
            document: String,
        }
        /// The actor signed the request that caused the following events.
        RequestSigned = 160 {
            operation: u32,
            /// The bytes of the signed request. This is empty for a chunk of trades, which is
            /// stored only in the Raft log.
            request: Vec<u8>,
            request_sha256: [u8; 32],
            key: [u8; 32],
            signature: Box<[u8; 64]>,
        }
        /// An earlier deposit, fee or issuance was reversed. The postings are the opposite of the
        /// original postings.
        Reversed = 170 {
            event: u64,
            document: String,
        }
        /// Allowances that were surrendered in excess of the corrected emissions were returned.
        ExcessReturned = 171 {
            surrender: u64,
            /// The firm that has the obligation.
            account: AccountId,
            document: String,
        }
        /// The reserve paid for a buyer's trade, and the purchased allowances were locked as
        /// security for that debt.
        CoverSecured = 172 {
            date: Date,
            trade: TradeNumber,
            account: AccountId,
            bank: BankId,
            repay_by: Date,
        }
        /// A debt to the reserve was repaid, and the allowances that secured it were unlocked.
        SecurityReleased = 173 {
            account: AccountId,
            bank: BankId,
        }
        /// The allowances that secured an overdue debt were seized and moved to the reserve's
        /// account.
        SecurityTaken = 174 {
            account: AccountId,
            bank: BankId,
            /// The remaining debt.
            claim: Fen,
            document: String,
        }
        /// A day's top-up window was shortened.
        TopupsShortened = 175 {
            date: Date,
            deadline: LedgerTime,
            /// The buyers and sellers of the day's held trades, in order of account.
            parties: Vec<AccountId>,
            document: String,
        }
        /// The maximum secured amount of a pledge was set.
        PledgeCeilingSet = 176 {
            pledge: PledgeRef,
            ceiling: Fen,
            /// Reference of the court's ruling. It is empty if the pledge offer itself stated the
            /// amount.
            document: String,
        }
        /// The prices for margin calls were set when a day was finalized. Each is the average price
        /// of an instrument's delivered listed trades on that day.
        MarginPricesSet = 177 {
            date: Date,
            prices: Vec<(InstrumentCode, Price)>,
        }
        /// A firm's sectors were recorded.
        SectorsSet = 178 {
            account: AccountId,
            sectors: Vec<Sector>,
            document: String,
        }
        /// A person was registered with the complete list of their identities.
        PersonRegistered = 179 {
            person: String,
            identities: Vec<String>,
            document: String,
        }
        /// A freeze's expiry was set. The freeze ends at the end of that day in Beijing.
        FreezeExpirySet = 180 {
            freeze: FreezeId,
            account: AccountId,
            expires_on: Date,
            /// Reference of the court's order to renew the freeze. It is empty if the original
            /// order stated the expiry date.
            document: String,
        }
        /// A freeze was queued after other freezes on the same allowances or money.
        FreezeQueued = 181 {
            freeze: FreezeId,
            account: AccountId,
            quantity: Quantity,
            amount: Fen,
        }
        /// Allowances or money that one freeze had just released passed to the next freeze in the
        /// queue.
        FreezeAdvanced = 182 {
            freeze: FreezeId,
            account: AccountId,
        }
        /// A freeze ended because its last day is over.
        FreezeExpired = 183 {
            freeze: FreezeId,
            account: AccountId,
            /// The pledges that the freeze had blocked from being released or enforced.
            stayed: Vec<PledgeRef>,
        }
        /// Frozen money left the market, as a court ordered.
        FrozenMoneyPaid = 184 {
            freeze: FreezeId,
            account: AccountId,
            payee: String,
            document: String,
            document_sha256: [u8; 32],
        }
        /// The bank must not pay an open withdrawal, because a court has frozen the account.
        WithdrawalHeld = 185 {
            withdrawal: u64,
            account: AccountId,
            bank: BankId,
        }
        /// The bank may now pay out a withdrawal that a freeze of the account had blocked.
        WithdrawalResumed = 186 {
            withdrawal: u64,
            account: AccountId,
            bank: BankId,
        }
        /// A settled trade was reversed, and its allowances and money were returned.
        TradeReversed = 187 {
            date: Date,
            trade: TradeNumber,
            document: String,
        }
        /// The reserve lent allowances to a seller, and the seller's proceeds from them were locked
        /// as security.
        ProceedsLocked = 188 {
            date: Date,
            trade: TradeNumber,
            account: AccountId,
            bank: BankId,
            instrument: InstrumentCode,
            repay_by: Date,
        }
        /// A debt of allowances was settled, and the proceeds that secured it were unlocked.
        ProceedsUnlocked = 189 {
            account: AccountId,
            bank: BankId,
            instrument: InstrumentCode,
        }
        /// The reserve seized a seller's locked proceeds, because the seller had not returned
        /// borrowed allowances in time.
        LockedProceedsTaken = 190 {
            account: AccountId,
            bank: BankId,
            instrument: InstrumentCode,
            /// The remaining debt.
            owed: Quantity,
            document: String,
        }
        /// The quantity that is still to be recalled from an account was set. A quantity of zero
        /// cancels the pending recall.
        PendingRecallSet = 191 {
            account: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
            document: String,
        }
        /// The exchange reserved more of an account's tradable allowances for orders.
        AllowancesReserved = 192 {
            date: Date,
            account: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
        }
        /// The exchange reserved more of an account's available money for orders.
        MoneyReserved = 193 {
            date: Date,
            account: AccountId,
            bank: BankId,
            /// The value of the orders, without the trading fee.
            amount: Fen,
        }
        /// A reservation of allowances was reduced by `quantity`.
        ReservedAllowancesReleased = 194 {
            date: Date,
            account: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
        }
        /// A reservation of money was reduced by `amount`.
        ReservedMoneyReleased = 195 {
            date: Date,
            account: AccountId,
            bank: BankId,
            amount: Fen,
        }
        /// All reservations of these accounts ended.
        ReservationsEnded = 196 {
            date: Date,
            /// True if the day's delivery ended, and false if the reservations were released.
            expired: bool,
            /// At most 1,000 accounts, in order. Further accounts follow in further events.
            accounts: Vec<AccountId>,
        }
        /// A firm's installations changed. The list is complete.
        InstallationsSet = 200 {
            account: AccountId,
            installations: Vec<Installation>,
        }
        /// The verified figures of a firm's installations were recorded for a year.
        InstallationsVerified = 201 {
            account: AccountId,
            year: ComplianceYear,
            verified: Vec<InstallationActivity>,
        }
        /// A firm declared months of its installations.
        EmissionsDeclared = 202 {
            account: AccountId,
            year: ComplianceYear,
            declarations: Vec<Declaration>,
        }
        /// Two officers set a factor.
        FactorSet = 203 {
            factor: Factor,
        }
        /// The upload of a compliance file began. The file's id is the number of this event.
        FileBegun = 204 {
            header: FileHeader,
        }
        /// Rows of a compliance file were uploaded. They have no effect yet.
        FilePartUploaded = 205 {
            file: u64,
            part: u32,
            rows: Vec<FirmRow>,
        }
        /// A compliance file was removed before its approval.
        FileDiscarded = 206 {
            file: u64,
        }
        /// A compliance file was approved. Later log entries apply its parts.
        FileApproved = 207 {
            file: u64,
        }
        /// The events from here to `FilePartApplied` are the effects of the part's rows.
        FilePartStarted = 208 {
            file: u64,
            part: u32,
        }
        /// A part was applied, except for the `refused` rows, which are counted from 0.
        FilePartApplied = 209 {
            file: u64,
            part: u32,
            refused: Vec<u32>,
        }
        /// A deduction was ordered. A negative quantity cancels a part of earlier deductions.
        DeductionOrdered = 210 {
            account: AccountId,
            quantity: Quantity,
            reason: String,
            document: String,
        }
        /// Allowances were withheld from an allocation. A negative quantity goes back on record.
        DeductionWithheld = 211 {
            account: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
            remaining: Quantity,
        }
        /// A firm's whole allocation of a vintage was set.
        AllocationFinalized = 212 {
            account: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
            document: String,
        }
        /// A firm's province notified it of its obligation.
        ComplianceNoticeIssued = 213 {
            account: AccountId,
            year: ComplianceYear,
            obligation: Quantity,
            deadline: Date,
            document: String,
        }
        /// A firm's province confirmed that the firm has met its obligation.
        ComplianceCertificateIssued = 214 {
            account: AccountId,
            year: ComplianceYear,
            obligation: Quantity,
            in_time: Quantity,
            document: String,
        }
        /// A firm gave a bank its intensity consent, or withdrew that consent.
        IntensityConsentSet = 215 {
            account: AccountId,
            bank: BankId,
            until: Option<Date>,
        }
        /// Certifies a firm's emission intensity in a period.
        IntensityCertified = 216 {
            account: AccountId,
            uscc: String,
            name: String,
            period: IntensityPeriod,
            classes: Vec<ClassIntensity>,
        }
        /// A firm recorded a reduction measure. Its id is the number of this event.
        MeasureRecorded = 217 {
            account: AccountId,
            measure: Box<Measure>,
        }
        /// Certifies an installation's verified intensity in a measure's base year and in `year`.
        MeasureCertified = 218 {
            account: AccountId,
            uscc: String,
            name: String,
            id: u64,
            measure: Box<Measure>,
            year: ComplianceYear,
            base_intensity: Figure,
            intensity: Figure,
        }
        /// A firm undertook to pledge. The undertaking's id is the number of this event.
        UndertakingMade = 219 {
            account: AccountId,
            terms: Box<UndertakingTerms>,
        }
        /// An undertaking ended without an offer.
        UndertakingEnded = 220 {
            undertaking: u64,
            account: AccountId,
            bank: BankId,
        }
        /// An undertaking became the offer of this pledge, whose event follows.
        UndertakingFulfilled = 221 {
            undertaking: u64,
            account: AccountId,
            bank: BankId,
            pledge: PledgeId,
        }
        /// An undertaking's offer was rejected with this reason code. The undertaking stays open.
        UndertakingPostponed = 222 {
            undertaking: u64,
            account: AccountId,
            reason: String,
        }
        /// The pledgor named the insurer of a pledge.
        InsurerNamed = 223 {
            pledge: PledgeRef,
            insurer: AccountId,
            policy: String,
        }
        /// The pledgee removed the insurer of a pledge.
        InsurerRemoved = 224 {
            pledge: PledgeRef,
            insurer: AccountId,
        }
        /// The insurer paid the pledgee the outstanding claim, and took the claim over.
        ClaimTakenOver = 225 {
            pledge: PledgeRef,
            insurer: AccountId,
            amount: Fen,
        }
        /// The proceeds of the previous event went to the insurer that holds the claim.
        ProceedsForwarded = 226 {
            pledge: PledgeRef,
            insurer: AccountId,
            amount: Fen,
        }
        /// Ledger time was set back to the time of this event.
        TimeSetBack = 227 {
            /// Ledger time before this event.
            from: LedgerTime,
            document: String,
        }
    }
}

impl Event {
    /// Returns the event's canonical bytes. Its leaf in the Merkle tree is the hash of these bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        writer.u8(if self.salt.is_some() { SALTED } else { PLAIN });
        self.ordinal.write(&mut writer);
        self.log_index.write(&mut writer);
        self.ledger_time.write(&mut writer);
        self.actor.write(&mut writer);
        self.what.write(&mut writer);
        self.postings.write(&mut writer);
        if let Some(salt) = &self.salt {
            salt.write(&mut writer);
        }
        writer.finish()
    }

    /// Decodes an event from its canonical bytes.
    ///
    /// # Errors
    /// Fails if the bytes are not a valid event.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CorruptRecord> {
        Self::read(bytes).map_err(|problem| CorruptRecord { key: "event".to_owned(), problem })
    }

    fn read(bytes: &[u8]) -> Result<Self, Problem> {
        let mut reader = Reader::new(bytes);
        let format = reader.u8()?;
        if ![PLAIN, SALTED].contains(&format) {
            return Err(format!("format {format}, this version reads {PLAIN} and {SALTED}"));
        }
        let event = Self {
            ordinal: Stored::read(&mut reader)?,
            log_index: Stored::read(&mut reader)?,
            ledger_time: Stored::read(&mut reader)?,
            actor: Stored::read(&mut reader)?,
            what: Stored::read(&mut reader)?,
            postings: Stored::read(&mut reader)?,
            salt: (format == SALTED).then(|| Stored::read(&mut reader)).transpose()?,
        };
        reader.finish()?;
        Ok(event)
    }
}
