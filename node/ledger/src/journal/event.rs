//! What happened: one event for everything that changed the registry.

use crate::cluster::ClusterChange;
use crate::codec::{CorruptRecord, Problem, Reader, Writer};
use crate::compliance::{
    AllocationKind, CarryOverLimit, ComplianceYear, InstructionKind, OffsetItem, OffsetRefusal,
    ProvinceCode, Sector, TransferCause,
};
use crate::freeze::FreezeTarget;
use crate::holder::{Allowance, Authority, Restricted};
use crate::inclusive::{Grams, InclusiveAccountId, PlatformId, VoucherId};
use crate::journal::posting::Posting;
use crate::journal::salt::SALT_BYTES;
use crate::parameters::ParameterName;
use crate::pledge::{PledgeRef, PledgeState, PledgeTerms, Substitution};
use crate::proof::{SigningRole, StatementFigures};
use crate::publication::EarlierTotals;
use crate::repo::{RepoId, RepoShortage, RepoTerms};
use crate::settlement::auction::AuctionNotice;
use crate::stored::{Stored, stored_enum};
use crate::types::{
    AccountId, AccountKind, BankId, Date, Fen, FreePosition, FreezeId, InstrumentCode, LedgerTime,
    PledgeId, Price, ProposalId, Quantity, Trade, TradeNumber, TradeStatus,
};

/// First byte of an event.
const PLAIN: u8 = 1;
/// The same of one that ends with its salt.
const SALTED: u8 = 2;

/// One event. Events are numbered from 1 without gaps, the same on every node,
/// and never change; a rejection makes none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    pub ordinal: u64,
    /// Position in the replicated log.
    pub log_index: u64,
    /// Ledger time when it happened.
    pub ledger_time: LedgerTime,
    /// Who asked for it.
    pub actor: String,
    /// What happened.
    pub what: EventKind,
    /// What it changed in positions and balances. The postings of trades are
    /// not repeated here: they follow from the trades.
    pub postings: Vec<Posting>,
    /// Bytes that nobody can guess who may not see the event; none before version 5 of
    /// the rules.
    pub salt: Option<[u8; SALT_BYTES]>,
}

stored_enum! {
    /// What happened.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum EventKind ("event") {
        /// A legal entity got its account.
        AccountOpened = 1 {
            account: AccountId,
            /// Unified social credit code.
            uscc: String,
            /// Legal name.
            name: String,
            kind: AccountKind,
        }
        /// An account is kept from something; the restriction has this event's number.
        AccountRestricted = 28 {
            account: AccountId,
            by: Authority,
            scope: Restricted,
            reason: String,
            document: String,
        }
        /// A restriction ended.
        RestrictionLifted = 29 {
            account: AccountId,
            restriction: u64,
            document: String,
        }
        /// What one person may commit of an account in a day.
        LimitsSet = 35 {
            account: AccountId,
            /// None when it has none of its own any more.
            limits: Option<Allowance>,
            document: String,
        }
        /// An account ended.
        AccountClosed = 36 {
            account: AccountId,
            successor: Option<AccountId>,
            document: String,
        }
        /// The transfer of the event before entered the public register.
        Reorganised = 37 {
            reorganisation: u64,
            from: AccountId,
            to: AccountId,
            /// The one that decided.
            province: Option<ProvinceCode>,
            /// Who answers for the giver's obligations.
            liable: Option<AccountId>,
        }
        /// The pledgor paid on what the pledgee claims; with nothing left a release follows.
        ClaimPaid = 72 {
            pledge: PledgeRef,
            amount: Fen,
            /// What is still claimed.
            left: Fen,
        }
        /// Books kept elsewhere were taken over.
        AccountsLoaded = 2 {
            /// Number of the first account; the others follow.
            first: AccountId,
            count: u32,
            /// SHA-256 over the accounts' records, see `docs/formats.md`.
            accounts_sha256: [u8; 32],
            /// Reference of the decision.
            document: String,
        }
        /// Tonnes went from one free position to the other.
        HoldingMoved = 3 {}
        /// A settlement bank was admitted.
        BankOpened = 4 {
            bank: BankId,
            name: String,
        }
        /// Money arrived.
        Deposited = 5 {}
        /// An instrument became known.
        InstrumentRegistered = 6 {
            instrument: InstrumentCode,
            /// Base of the first price limits.
            reference_price: Price,
        }
        /// Units were created.
        Issued = 7 {
            /// Reference of the decision.
            document: String,
        }
        /// The list of holidays was replaced.
        HolidaysSet = 8 {
            /// All of them, ascending.
            dates: Vec<Date>,
        }
        /// A settlement day began; everything pending in became trading.
        DayOpened = 9 {
            date: Date,
            /// Time for top-ups, ms.
            topup_window_ms: i64,
        }
        /// A chunk of the day's stream was taken.
        TradesAccepted = 10 {
            date: Date,
            /// The chunk's number.
            chunk: u32,
            /// Place of its first trade in the day's order, from 1.
            first_sequence: u64,
            /// How many trades.
            count: u32,
            /// The manifest's hash if the stream ended here.
            trades_sha256: [u8; 32],
        }
        /// The manifest agreed with the stream.
        DayClosed = 11 {
            date: Date,
            /// Trades of the stream.
            trade_count: u64,
            /// Their tonnes.
            quantity: Quantity,
            /// Their fen.
            amount: Fen,
            /// The manifest's hash.
            trades_sha256: [u8; 32],
            /// The closing prices that are settled by this.
            closes: Vec<(InstrumentCode, Price)>,
        }
        /// What everybody owes was computed.
        DayCleared = 12 {
            date: Date,
            /// Hash of the clearing.
            clearing_sha256: [u8; 32],
        }
        /// The exchange agreed with the clearing.
        ClearingConfirmed = 13 {
            date: Date,
        }
        /// The exchange did not agree with the clearing.
        ClearingDisputed = 14 {
            date: Date,
            /// The exchange's own hash.
            clearing_sha256: [u8; 32],
        }
        /// A trade of a disputed day was replaced or taken out.
        TradeAmended = 15 {
            date: Date,
            /// As it was.
            before: Trade,
            /// As it is; none when it was taken out.
            after: Option<Trade>,
            reason: String,
        }
        /// Trades of the stream were tried in turn; all delivered but those held.
        TradesDelivered = 16 {
            date: Date,
            /// Place of the first, from 1.
            first_sequence: u64,
            /// How many places; voided trades among them were passed over.
            count: u32,
            /// Places of those that could not deliver, and why.
            held: Vec<(u64, TradeStatus)>,
        }
        /// Held trades were tried again, or ended.
        HeldTradesTried = 17 {
            date: Date,
            /// How each stands now.
            results: Vec<(TradeNumber, TradeStatus)>,
        }
        /// Single trades were delivered at once on the exchange's request.
        TradesSettled = 18 {
            date: Date,
            /// Place of the first in the day's order, from 1.
            first_sequence: u64,
            count: u32,
            /// Over the trades, as a manifest's.
            trades_sha256: [u8; 32],
        }
        /// Statements were sent to the day's entities.
        StatementsIssued = 19 {
            date: Date,
        }
        /// An entity objected to its statement.
        ObjectionRaised = 20 {
            date: Date,
            account: AccountId,
            /// What it wrote.
            text: String,
        }
        /// The registry answered an objection.
        ObjectionResolved = 21 {
            date: Date,
            account: AccountId,
            /// What it wrote.
            resolution: String,
        }
        /// Nothing of the day can change any more.
        DayFinal = 22 {
            date: Date,
        }
        /// A day was stopped.
        DaySuspended = 23 {
            date: Date,
        }
        /// A stopped day goes on.
        DayResumed = 24 {
            date: Date,
        }
        /// The cluster was formed.
        Founded = 25 {
            cluster_id: String,
            /// Its layout.
            layout: String,
        }
        /// An account's holder has another name or credit code.
        AccountChanged = 26 {
            account: AccountId,
            /// As it is now.
            uscc: String,
            /// As it is now.
            name: String,
            /// As it was: books that were loaded have only a hash of it.
            former_uscc: String,
            /// As it was.
            former_name: String,
            /// Reference of the new licence.
            document: String,
        }
        /// A command waits for a checker.
        Proposed = 30 {
            proposal: ProposalId,
            /// Of its content.
            content_sha256: [u8; 32],
            /// Until when it can be approved.
            expires_at: LedgerTime,
        }
        /// A proposed command was carried out, by the events before this one.
        Approved = 31 {
            proposal: ProposalId,
            /// Who proposed it.
            maker: String,
        }
        /// A checker said no.
        Declined = 32 {
            proposal: ProposalId,
            reason: String,
        }
        /// The maker took it back.
        ProposalWithdrawn = 33 {
            proposal: ProposalId,
        }
        /// Nobody approved it in time.
        ProposalExpired = 34 {
            proposal: ProposalId,
        }
        /// A pledgor offered tonnes; they are held.
        PledgeProposed = 40 {
            pledge: PledgeId,
            /// Whose tonnes.
            pledgor: AccountId,
            /// To whom.
            pledgee: BankId,
            instrument: InstrumentCode,
            quantity: Quantity,
            /// Where they came from.
            from: FreePosition,
            /// The contract.
            terms: Box<PledgeTerms>,
            /// Until when it can be accepted.
            expires_at: LedgerTime,
        }
        /// The pledgee agreed.
        PledgeAccepted = 41 {
            pledge: PledgeRef,
        }
        /// One of the two said no, or a court's freeze came first.
        PledgeDeclined = 42 {
            pledge: PledgeRef,
        }
        /// Nobody accepted it in time.
        PledgeExpired = 43 {
            pledge: PledgeRef,
        }
        /// Recognised from now on.
        PledgeActivated = 44 {
            pledge: PledgeRef,
            /// Reference in the movable-property registration.
            filing_reference: String,
        }
        /// The pledgor pledged more.
        PledgeAdded = 45 {
            pledge: PledgeRef,
            /// How many tonnes more.
            quantity: Quantity,
        }
        /// Tonnes went back to the pledgor.
        PledgeReleased = 46 {
            pledge: PledgeRef,
            quantity: Quantity,
            /// What it still holds; with nothing left it has ended.
            left: Quantity,
            /// Reference of a court's order; empty when the pledgee released it.
            document: String,
        }
        /// The settled close is below the warning line.
        MarginCalled = 47 {
            pledge: PledgeRef,
            /// The close.
            price: Price,
            date: Date,
            /// Until when it can be cured.
            cure_deadline: LedgerTime,
        }
        /// Cured by more tonnes or by the price.
        MarginCured = 48 {
            pledge: PledgeRef,
            /// The close that it was held against.
            price: Price,
            date: Date,
        }
        /// The pledgee declared the default.
        PledgeDefaulted = 49 {
            pledge: PledgeRef,
            /// What is owed.
            claim: Fen,
            /// Hash of the evidence.
            evidence_sha256: [u8; 32],
        }
        /// The tonnes may be sold.
        PledgeEnforcing = 50 {
            pledge: PledgeRef,
            /// Reference of the agreement or the judgment.
            document: String,
        }
        /// Pledged tonnes were sold: the next event settles the trade.
        PledgedSold = 51 {
            pledge: PledgeRef,
            /// The trade's day.
            date: Date,
            trade: TradeNumber,
            quantity: Quantity,
            /// What the pledge still holds.
            left: Quantity,
        }
        /// The pledgee got its part of what the sale has brought.
        ProceedsPaid = 52 {
            pledge: PledgeRef,
            amount: Fen,
            /// Whether the pledge has ended; what was left of it went back.
            disposed: bool,
        }
        /// The pledgor offered other tonnes; they are held.
        SubstitutionOffered = 53 {
            pledge: PledgeRef,
            /// What was offered.
            substitution: Box<Substitution>,
        }
        /// The pledgee took the other tonnes; the first ones went back.
        Substituted = 54 {
            pledge: PledgeRef,
            /// What went back.
            instrument: InstrumentCode,
            quantity: Quantity,
        }
        /// The other tonnes went back.
        SubstitutionEnded = 55 {
            pledge: PledgeRef,
        }
        /// A pledgee took proceeds out of the market.
        ProceedsTaken = 56 {}
        /// A court's freeze began.
        Frozen = 57 {
            freeze: FreezeId,
            /// What is frozen.
            target: FreezeTarget,
            account: AccountId,
            /// Which court.
            court: String,
            /// Reference of its order.
            document: String,
            /// Pledges under its stay.
            stayed: Vec<PledgeRef>,
        }
        /// A freeze was lifted.
        FreezeLifted = 58 {
            freeze: FreezeId,
            /// Whose it was.
            account: AccountId,
            /// Reference of the order.
            document: String,
            /// Pledges that were under its stay.
            stayed: Vec<PledgeRef>,
        }
        /// Until when an instrument can meet obligations.
        UsableUntilSet = 59 {
            instrument: InstrumentCode,
            /// The last day; none when that is open.
            usable_until: Option<Date>,
        }
        /// An account's money waits to leave the market.
        WithdrawalRequested = 60 {
            withdrawal: u64,
        }
        /// The bank has paid a withdrawal out.
        WithdrawalConfirmed = 61 {
            withdrawal: u64,
        }
        /// The bank does not pay a withdrawal out; the money is available again.
        WithdrawalRejected = 62 {
            withdrawal: u64,
            reason: String,
        }
        /// An account paid a fee.
        FeeCharged = 63 {
            /// Reference of the tariff or the bill.
            document: String,
        }
        /// Money arrived and nobody knows whose it is.
        SuspenseDeposited = 64 {
            /// What the bank says of the payment.
            reference: String,
        }
        /// The owner of money in suspense was found.
        SuspenseAllocated = 65 {
            /// Reference of the finding.
            document: String,
        }
        /// Money in suspense went back where it came from.
        SuspenseReturned = 66 {
            /// Reference of the decision.
            document: String,
        }
        /// The settlement risk reserve was filled up.
        ReserveFunded = 67 {
            /// Reference of the decision.
            document: String,
        }
        /// The reserve paid what a trade's buyer lacked, and the trade delivered.
        ReserveUsed = 68 {
            date: Date,
            /// Which trade; its own postings follow from it.
            trade: TradeNumber,
            /// All that the buyer owes the reserve at this bank now.
            claim: Fen,
            /// Reference of the decision.
            document: String,
        }
        /// An account paid back what it owed the reserve, or a part of it.
        ReserveRepaid = 69 {
            /// What it still owes at this bank.
            claim: Fen,
        }
        /// A bank said what it holds.
        BalanceReported = 70 {
            bank: BankId,
            /// At the end of which day.
            as_of: Date,
            balance: Fen,
        }
        /// The event before this one is about a payment, which its bank calls this.
        PaymentReferenced = 71 {
            bank: BankId,
            /// As references are compared.
            reference: String,
        }
        /// An account came to a province.
        ProvinceAssigned = 90 {
            account: AccountId,
            province: ProvinceCode,
            /// Reference of the decision.
            document: String,
        }
        /// A province's tonnes went to a firm, or some were recalled.
        Allocated = 91 {
            /// The entry's number.
            allocation: u64,
            /// Whose decision it is.
            province: ProvinceCode,
            /// What it is.
            kind: AllocationKind,
            /// Reference of the decision.
            document: String,
        }
        /// A firm's emissions were verified.
        EmissionsRecorded = 92 {
            /// The entry's number.
            emissions: u64,
            account: AccountId,
            year: ComplianceYear,
            verified: Quantity,
            /// Of the verification report.
            report_sha256: [u8; 32],
        }
        /// Another entry of verified emissions counts now.
        EmissionsCorrected = 93 {
            /// The entry's number.
            emissions: u64,
            /// The entry that it replaces.
            corrects: u64,
            account: AccountId,
            verified: Quantity,
            /// Of the verification report.
            report_sha256: [u8; 32],
            /// Reference of the decision.
            document: String,
        }
        /// A parameter got a value from a day on.
        ParameterSet = 27 {
            /// The row's number.
            parameter: u64,
            name: ParameterName,
            /// Its scope; without either, all.
            instrument: Option<InstrumentCode>,
            year: Option<ComplianceYear>,
            value: String,
            valid_from: Date,
            /// Reference of the authority's notice.
            document: String,
        }
        /// A firm asked another holder for allowances to surrender.
        HelpAsked = 101 {
            /// The application's number.
            surrender: u64,
            /// Who owes.
            account: AccountId,
            helper: AccountId,
            /// Who decides.
            province: ProvinceCode,
            year: ComplianceYear,
            instrument: InstrumentCode,
            quantity: Quantity,
        }
        /// The helper's tonnes wait to be surrendered.
        HelpGiven = 102 {
            surrender: u64,
            /// Who owes.
            account: AccountId,
        }
        /// They are surrendered for good.
        HelpApproved = 103 {
            surrender: u64,
            /// Who owed.
            account: AccountId,
        }
        /// The firm, its helper or its province said no; what was given the helper has back.
        HelpDeclined = 104 {
            surrender: u64,
            /// Who owes.
            account: AccountId,
            helper: AccountId,
            reason: String,
        }
        /// A firm's withheld allocation was surrendered from its province's account.
        SurrenderEntrusted = 105 {
            surrender: u64,
            /// Who owed.
            account: AccountId,
            province: ProvinceCode,
            year: ComplianceYear,
            instrument: InstrumentCode,
            /// What was surrendered.
            quantity: Quantity,
            /// The true-up by which the firm got the rest; 0 without a rest.
            allocation: u64,
            /// Reference of the province's decision.
            document: String,
        }
        /// Tonnes wait to be surrendered.
        SurrenderApplied = 94 {
            /// The application's number.
            surrender: u64,
            /// Who decides.
            province: ProvinceCode,
            year: ComplianceYear,
        }
        /// They are surrendered for good.
        SurrenderApproved = 95 {
            /// The application's number.
            surrender: u64,
        }
        /// They are not; the firm has them back.
        SurrenderDeclined = 96 {
            /// The application's number.
            surrender: u64,
            reason: String,
        }
        /// Tonnes of an old vintage became those of a later one.
        CarriedOver = 97 {
            /// The entry's number.
            carry_over: u64,
            /// First day whose trades count.
            sold_from: Date,
            /// Last of them.
            sold_to: Date,
            /// Older vintages sold less bought on those days.
            net_sold: Quantity,
            /// Reference of the decision.
            document: String,
        }
        /// A holder gave tonnes up for good.
        UnitsCancelled = 98 {
            /// The entry's number.
            cancellation: u64,
            /// On whose behalf.
            beneficiary: String,
            /// What for.
            reason: String,
        }
        /// Tonnes changed hands without a trade.
        Transferred = 99 {
            cause: TransferCause,
            /// Reference of the decision.
            document: String,
            /// Of the document.
            document_sha256: [u8; 32],
        }
        /// A court took tonnes that it had frozen.
        FreezeExecuted = 100 {
            /// Out of which freeze.
            freeze: FreezeId,
            /// Whose they were.
            account: AccountId,
            /// Reference of the order.
            document: String,
            /// Of the document.
            document_sha256: [u8; 32],
        }

        /// A platform may credit more to its persons.
        InclusiveQuotaGranted = 120 {
            /// Which; its first quota admits it.
            platform: PlatformId,
            /// Its name in certificates.
            name: String,
            /// How much more.
            grams: Grams,
            /// Reference of the decision.
            document: String,
        }
        /// Persons got accounts.
        InclusiveAccountsOpened = 121 {
            /// Whose persons.
            platform: PlatformId,
            /// Number of the first account; the others follow.
            first: InclusiveAccountId,
            count: u32,
            /// SHA-256 over the persons' ids, 16 bytes each.
            owners_sha256: [u8; 32],
        }
        /// Persons were credited.
        InclusiveCredited = 122 {
            /// Whose persons.
            platform: PlatformId,
            /// Number of the batch.
            batch: u64,
            /// How many lines.
            count: u32,
            /// Their sum.
            grams: Grams,
            /// Over the lines, see `docs/formats.md`.
            lines_sha256: [u8; 32],
        }
        /// A person's grams were burned for good into a voucher.
        VoucherIssued = 123 {
            voucher: VoucherId,
            /// Whose grams.
            account: InclusiveAccountId,
            /// Whose person.
            platform: PlatformId,
            /// Where it counts.
            bank: BankId,
            /// What was burned.
            grams: Grams,
            /// What it is worth.
            amount: Fen,
            /// From then on it cannot be redeemed.
            expires_at: LedgerTime,
        }
        /// Its bank took a voucher.
        VoucherRedeemed = 124 {
            voucher: VoucherId,
            bank: BankId,
        }
        /// Vouchers had their time.
        VouchersExpired = 125 {
            /// In the order of their ends.
            vouchers: Vec<VoucherId>,
        }
        /// A seller offered a repo.
        RepoProposed = 130 {
            repo: RepoId,
            /// The contract.
            terms: RepoTerms,
            /// From then on the buyer cannot accept.
            expires_at: LedgerTime,
        }
        /// The buyer accepted, and the opening leg was delivered.
        RepoOpened = 131 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
        }
        /// A party said no before the opening.
        RepoDeclined = 132 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
            reason: String,
        }
        /// The return leg was delivered.
        RepoReturned = 133 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
        }
        /// The return fell due and could not be delivered; its grace runs.
        RepoReturnMissed = 134 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
            /// What was short.
            reason: RepoShortage,
        }
        /// The grace is over and the return could not be delivered.
        RepoFailed = 135 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
            /// What was short.
            reason: RepoShortage,
        }
        /// The buyer did not answer in time.
        RepoExpired = 136 {
            repo: RepoId,
            seller: AccountId,
            buyer: AccountId,
        }
        /// The registry's own money went into the reserve, for the cover that follows.
        ReserveToppedUp = 73 {
            date: Date,
            trade: TradeNumber,
        }
        /// What a seller lacked came into its trading position.
        TonnesCovered = 74 {
            date: Date,
            trade: TradeNumber,
            account: AccountId,
            instrument: InstrumentCode,
            owed: Quantity,
        }
        /// A seller gave tonnes back to the reserve.
        TonnesReturned = 75 {
            account: AccountId,
            instrument: InstrumentCode,
            owed: Quantity,
        }
        /// Fees, or money of the reserve, left the market.
        PaidOut = 76 {
            document: String,
        }
        /// An account paid for its trades up to a day.
        TradingFeesCharged = 77 {
            account: AccountId,
            through: Date,
            fee: Fen,
        }
        /// A notice was entered, or replaced the one with its number.
        AuctionAnnounced = 78 {
            auction: u32,
            notice: Box<AuctionNotice>,
        }
        /// An instrument got the base of its limits after a gap.
        PreviousCloseSet = 79 {
            date: Date,
            instrument: InstrumentCode,
            price: Price,
            document: String,
        }
        /// What was traded before the first day was entered.
        EarlierTotalsSet = 80 {
            totals: Box<EarlierTotals>,
        }
        /// A holder set tonnes aside for a clearing house.
        LockOffered = 81 {
            lock: u64,
            account: AccountId,
            house: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
            reference: String,
        }
        /// From now on the house alone decides.
        LockAccepted = 82 {
            lock: u64,
            account: AccountId,
            house: AccountId,
        }
        /// Locked or offered tonnes went back.
        LockReleased = 83 {
            lock: u64,
            account: AccountId,
            house: AccountId,
            left: Quantity,
        }
        /// The house took locked tonnes; who got them is in the postings.
        LockTaken = 84 {
            lock: u64,
            account: AccountId,
            house: AccountId,
            left: Quantity,
            document: String,
        }
        /// A firm let a bank see its emissions until a day, or no longer.
        ConsentSet = 85 {
            account: AccountId,
            bank: BankId,
            until: Option<Date>,
        }
        /// The other registry froze an item; a refused one is released next.
        OffsetReceived = 106 {
            offset: u64,
            item: Box<OffsetItem>,
            refusal: Option<OffsetRefusal>,
        }
        /// A firm asked to surrender a part of an offset.
        OffsetApplied = 107 {
            surrender: u64,
            offset: u64,
            account: AccountId,
            province: ProvinceCode,
            year: ComplianceYear,
            quantity: Quantity,
        }
        /// The other registry is to cancel or release; with a surrender, its province decided.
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
        /// The other registry answered; a surrender that waited for it is decided.
        OffsetAnswered = 109 {
            instruction: u64,
            account: Option<AccountId>,
            is_refused: bool,
            answer: String,
        }
        /// A firm got its limit.
        CarryOverLimitFixed = 110 {
            limit: Box<CarryOverLimit>,
        }
        /// Tonnes were set aside for a carry-over.
        CarryOverApplied = 111 {
            application: u64,
            account: AccountId,
            from: InstrumentCode,
            to: InstrumentCode,
            quantity: Quantity,
        }
        /// They became those of the later vintage.
        CarryOverProcessed = 112 {
            application: u64,
            carry_over: u64,
            document: String,
        }
        /// They went back.
        CarryOverDeclined = 113 {
            application: u64,
            reason: String,
        }
        /// The cluster that keeps this ledger changed.
        ClusterChanged = 140 {
            change: ClusterChange,
            /// Which node; 0 for none.
            node_id: u64,
            /// Which city; empty for none.
            city: String,
            /// The recovery epoch since.
            recovery_epoch: u64,
            /// What else there is to say.
            note: String,
        }
        /// The registry was made of another cluster's backup: the events before
        /// are of that cluster, and the next one founds its own.
        Restored = 141 {
            /// The cluster that was copied.
            source_cluster_id: String,
            /// Its recovery epoch.
            source_recovery_epoch: u64,
            /// The last log entry that was taken over.
            log_index: u64,
            term: u64,
            /// Of the source there.
            state_digest: [u8; 32],
            /// Root of the tree over the events before.
            root_sha256: [u8; 32],
            /// The cluster that may be founded on it.
            cluster_id: String,
        }
        /// Checkpoints are signed as this text says, from here on.
        PolicySet = 150 {
            policy: String,
        }
        /// A pledge stands so.
        PledgeCertified = 151 {
            pledge: PledgeRef,
            version: u32,
            state: PledgeState,
            instrument: InstrumentCode,
            quantity: Quantity,
            /// Freezes by courts.
            stays: u32,
            filing_reference: String,
            /// 0 before the activation.
            activated_log_index: u64,
            pledgor_uscc: String,
            pledgor_name: String,
            pledgee_name: String,
        }
        /// A policy's event was signed under the policy before.
        PolicyHandedOver = 152 {
            policy_event: u64,
            checkpoint: String,
        }
        /// A firm has met a year's obligation.
        ComplianceCertified = 153 {
            account: AccountId,
            uscc: String,
            name: String,
            year: ComplianceYear,
            verified: Quantity,
            surrendered: Vec<(InstrumentCode, Quantity)>,
            /// What of it was applied for by the deadline.
            in_time: Quantity,
        }
        /// Tonnes were cancelled for somebody.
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
        /// Tonnes were surrendered for a firm's year.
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
        /// An account's period sums up so.
        StatementCertified = 156 {
            account: AccountId,
            uscc: String,
            name: String,
            figures: Box<StatementFigures>,
        }
        /// A participant may sign with a key.
        SigningKeyRegistered = 157 {
            holder: String,
            key: [u8; 32],
            document: String,
        }
        /// Not any more.
        SigningKeyRevoked = 158 {
            holder: String,
            key: [u8; 32],
            document: String,
        }
        /// A role must sign from a day on, or no longer.
        SignaturesDemanded = 159 {
            role: SigningRole,
            from: Option<Date>,
            document: String,
        }
        /// The actor signed the request that the next events came of.
        RequestSigned = 160 {
            operation: u32,
            /// Empty for a chunk of trades.
            request: Vec<u8>,
            request_sha256: [u8; 32],
            key: [u8; 32],
            signature: Box<[u8; 64]>,
        }
        /// The postings are the opposite of those of an earlier deposit, fee or issuance.
        Reversed = 170 {
            event: u64,
            document: String,
        }
        /// Allowances that were surrendered beyond the corrected emissions went back.
        ExcessReturned = 171 {
            surrender: u64,
            /// The firm whose obligation it is.
            account: AccountId,
            document: String,
        }
        /// The allowances of a trade that the reserve paid for are locked as security.
        CoverSecured = 172 {
            date: Date,
            trade: TradeNumber,
            account: AccountId,
            bank: BankId,
            repay_by: Date,
        }
        /// A debt to the reserve is repaid, and its security is unlocked.
        SecurityReleased = 173 {
            account: AccountId,
            bank: BankId,
        }
        /// The reserve's account took the security for an overdue debt.
        SecurityTaken = 174 {
            account: AccountId,
            bank: BankId,
            /// The remaining debt.
            claim: Fen,
            document: String,
        }
        /// A day's top-up window ends earlier.
        TopupsShortened = 175 {
            date: Date,
            deadline: LedgerTime,
            /// The parties of the held trades, in order.
            parties: Vec<AccountId>,
            document: String,
        }
        /// A pledge has a maximum secured amount.
        PledgeCeilingSet = 176 {
            pledge: PledgeRef,
            ceiling: Fen,
            /// The court's ruling. It is empty if the offer stated the amount.
            document: String,
        }
        /// The average prices of a final day's delivered listed trades, for margin calls.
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
        /// These identities, and no others, belong to one person.
        PersonRegistered = 179 {
            person: String,
            identities: Vec<String>,
            document: String,
        }
        /// A freeze ends when this day ends in Beijing.
        FreezeExpirySet = 180 {
            freeze: FreezeId,
            account: AccountId,
            expires_on: Date,
            /// The court's renewal. It is empty if the order of the freeze stated the day.
            document: String,
        }
        /// A freeze queues behind other freezes for allowances or for money.
        FreezeQueued = 181 {
            freeze: FreezeId,
            account: AccountId,
            quantity: Quantity,
            amount: Fen,
        }
        /// A queued freeze took allowances or money that another freeze has released.
        FreezeAdvanced = 182 {
            freeze: FreezeId,
            account: AccountId,
        }
        /// A freeze ended because its last day is over.
        FreezeExpired = 183 {
            freeze: FreezeId,
            account: AccountId,
            /// Pledges that were under its stay.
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
        /// The bank can pay a withdrawal again, because the account is no longer frozen.
        WithdrawalResumed = 186 {
            withdrawal: u64,
            account: AccountId,
            bank: BankId,
        }
        /// The allowances and the money of a settled trade went back.
        TradeReversed = 187 {
            date: Date,
            trade: TradeNumber,
            document: String,
        }
        /// The proceeds of allowances that the reserve lent are locked as security.
        ProceedsLocked = 188 {
            date: Date,
            trade: TradeNumber,
            account: AccountId,
            bank: BankId,
            instrument: InstrumentCode,
            repay_by: Date,
        }
        /// A debt of allowances has ended, and its security is unlocked.
        ProceedsUnlocked = 189 {
            account: AccountId,
            bank: BankId,
            instrument: InstrumentCode,
        }
        /// The reserve took locked proceeds for an overdue debt of allowances.
        LockedProceedsTaken = 190 {
            account: AccountId,
            bank: BankId,
            instrument: InstrumentCode,
            /// The remaining debt.
            owed: Quantity,
            document: String,
        }
        /// This quantity is still to be recalled from an account. Zero ends the claim.
        PendingRecallSet = 191 {
            account: AccountId,
            instrument: InstrumentCode,
            quantity: Quantity,
            document: String,
        }
    }
}

impl Event {
    /// The event's canonical bytes: what its leaf in the tree is the hash of.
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

    /// Reads an event back.
    ///
    /// # Errors
    /// When the bytes are not those of an event.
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
