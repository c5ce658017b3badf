//! Rejections and their reasons. The reason codes are stable, and `docs/reference/errors.md` lists
//! them all.

use crate::base::message::Message;
use crate::base::types::{HeldReason, TradeNumber};

impl HeldReason {
    /// Returns the reason code that clients see.
    #[must_use]
    pub fn reason(self) -> Reason {
        match self {
            Self::GoodsShort => Reason::GoodsShort,
            Self::CashShort => Reason::CashShort,
            Self::AccountFrozen => Reason::AccountFrozen,
            Self::Pledged => Reason::Pledged,
        }
    }
}

/// The response to a command that the rules refuse. It is replicated like any response and changes
/// no balance. A retry with the same request id gets the same rejection.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Rejection {
    /// The stable reason code.
    pub reason: Reason,
    /// The request field at fault, e.g. `chunk.trades[17].price_yuan`. Empty if no single field is
    /// at fault.
    pub field: String,
    /// The explanation for people. It states the request, the reason for refusing it, and the remedy.
    pub message: Message,
}

impl Rejection {
    /// Creates a rejection of `field`.
    pub fn new(reason: Reason, field: impl Into<String>, message: Message) -> Self {
        Self { reason, field: field.into(), message }
    }

    /// Prefixes the message with a trade's number, to identify the trade in a batch.
    pub(crate) fn of_trade(self, number: TradeNumber) -> Self {
        Self { message: messages::in_trade(number.0, self.message), ..self }
    }

    /// Prefixes the field's name with the name of the enclosing field.
    pub(crate) fn inside(self, outer: &str) -> Self {
        Self { field: format!("{outer}.{}", self.field), ..self }
    }
}

macro_rules! reasons {
    ($($(#[$doc:meta])+ $name:ident = $number:literal, $code:literal;)+) => {
        /// The reason for a rejection. Its number is stored on disk and its code is sent to
        /// clients, so neither may be changed or reused.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Reason { $($(#[$doc])+ $name = $number,)+ }

        impl Reason {
            /// Every reason, for documentation and tests.
            pub const ALL: &[Self] = &[$(Self::$name,)+];

            /// Returns the code that clients see.
            #[must_use]
            pub fn code(self) -> &'static str {
                match self { $(Self::$name => $code,)+ }
            }

            /// Returns the number under which the reason is stored.
            #[must_use]
            pub fn number(self) -> u16 {
                match self { $(Self::$name => $number,)+ }
            }

            /// Returns the reason that is stored as `number`, if any.
            #[must_use]
            pub fn from_number(number: u16) -> Option<Self> {
                match number { $($number => Some(Self::$name),)+ _ => None }
            }
        }
    };
}

reasons! {
    /// A mandatory field is absent or empty.
    FieldMissing = 1, "FIELD_MISSING";
    /// The value is not a plain decimal number, made of ASCII digits and at most one point.
    NotADecimal = 2, "NOT_A_DECIMAL";
    /// The number has more decimals than its unit allows.
    TooManyDecimals = 3, "TOO_MANY_DECIMALS";
    /// The value is zero or negative, but must be positive.
    NotPositive = 4, "NOT_POSITIVE";
    /// The value is outside the field's range, or would make a sum or product overflow.
    OutOfRange = 5, "OUT_OF_RANGE";
    /// A text or a list is too long.
    TooLong = 6, "TOO_LONG";
    /// The text contains a character that the field does not allow.
    BadCharacter = 7, "BAD_CHARACTER";
    /// The date is not in the form `YYYY-MM-DD`, or does not exist.
    BadDate = 8, "BAD_DATE";
    /// The credit code's check character is wrong.
    CheckCharacter = 9, "CHECK_CHARACTER";
    /// The request's bytes cannot be decoded, or contain an unknown enum value.
    Malformed = 10, "MALFORMED";

    /// The cluster has not been bootstrapped.
    NotBootstrapped = 20, "NOT_BOOTSTRAPPED";
    /// The cluster has already been bootstrapped.
    AlreadyBootstrapped = 21, "ALREADY_BOOTSTRAPPED";
    /// The request id was already used for a different request.
    RequestIdReused = 22, "REQUEST_ID_REUSED";

    /// No such account.
    UnknownAccount = 30, "UNKNOWN_ACCOUNT";
    /// The legal entity with this credit code already has an account.
    AccountExists = 31, "ACCOUNT_EXISTS";
    /// No such settlement bank.
    UnknownBank = 32, "UNKNOWN_BANK";
    /// The bank has already been admitted.
    BankExists = 33, "BANK_EXISTS";
    /// The instrument is not registered, or has the wrong vintage.
    WrongInstrument = 34, "WRONG_INSTRUMENT";
    /// The instrument is already registered.
    InstrumentExists = 35, "INSTRUMENT_EXISTS";
    /// The position holds less than the requested quantity.
    InsufficientHolding = 36, "INSUFFICIENT_HOLDING";

    /// The date is a Saturday, a Sunday or a holiday.
    NotTradingDay = 50, "NOT_TRADING_DAY";
    /// The previous settlement day has not been finalized.
    PreviousDayUnresolved = 51, "PREVIOUS_DAY_UNRESOLVED";
    /// The date is after the current date in Beijing, by ledger time.
    FutureDay = 52, "FUTURE_DAY";
    /// The date is not after the last settlement day.
    DayOrder = 53, "DAY_ORDER";
    /// No such settlement day.
    UnknownDay = 54, "UNKNOWN_DAY";
    /// The settlement day's state does not allow this command.
    DayState = 55, "DAY_STATE";
    /// The day is not open for trades.
    DayClosed = 56, "DAY_CLOSED";
    /// The chunk's number is not the next number that the day expects.
    ChunkGap = 57, "CHUNK_GAP";
    /// A chunk with this number and different trades was already accepted.
    ChunkConflict = 58, "CHUNK_CONFLICT";
    /// A different trade with this number was already accepted.
    TradeConflict = 59, "TRADE_CONFLICT";
    /// The same trade has already been received.
    TradeDuplicate = 60, "TRADE_DUPLICATE";
    /// The price is not a multiple of 0.01 yuan.
    Tick = 61, "TICK";
    /// The price is outside the day's limits.
    PriceLimit = 62, "PRICE_LIMIT";
    /// The quantity does not fit the trade's kind. A listed trade must be below `block-threshold`
    /// (by default 100,000 t), and a block trade must reach it.
    TradeSize = 63, "TRADE_SIZE";
    /// Buyer and seller are the same account.
    SelfTrade = 64, "SELF_TRADE";
    /// The manifest does not match the trades that were received.
    ManifestMismatch = 65, "MANIFEST_MISMATCH";
    /// The banks' total receipts and payments differ.
    ClearingImbalance = 66, "CLEARING_IMBALANCE";
    /// No such trade on this day.
    UnknownTrade = 67, "UNKNOWN_TRADE";
    /// The trade is not held.
    TradeNotHeld = 68, "TRADE_NOT_HELD";
    /// The seller's trading position is too small.
    GoodsShort = 69, "GOODS_SHORT";
    /// The buyer's available cash is too small.
    CashShort = 70, "CASH_SHORT";
    /// The time for top-ups is over.
    TopupDeadline = 71, "TOPUP_DEADLINE";
    /// The time for top-ups is not over yet.
    TopupOpen = 72, "TOPUP_OPEN";
    /// The day still has held trades, which are waiting for a top-up.
    TradesHeld = 73, "TRADES_HELD";
    /// Statements have not been issued.
    StatementsMissing = 74, "STATEMENTS_MISSING";
    /// The objection is too late, because the day has been finalized.
    ObjectionLate = 75, "OBJECTION_LATE";
    /// An objection is unresolved.
    ObjectionOpen = 76, "OBJECTION_OPEN";
    /// No such objection.
    UnknownObjection = 77, "UNKNOWN_OBJECTION";
    /// A delivery step would skip trades that have not been processed yet.
    DeliveryGap = 78, "DELIVERY_GAP";
    /// The checker must differ from the maker.
    SelfApproval = 79, "SELF_APPROVAL";
    /// The trade's time is not within its trading day or its trading hours.
    TradeTime = 80, "TRADE_TIME";

    /// No such open proposal.
    UnknownProposal = 90, "UNKNOWN_PROPOSAL";
    /// The proposal has expired.
    ProposalExpired = 91, "PROPOSAL_EXPIRED";
    /// The approved content differs from the proposed content.
    ContentMismatch = 92, "CONTENT_MISMATCH";
    /// Only the maker may withdraw a proposal.
    NotMaker = 93, "NOT_MAKER";
    /// The limit on the number or size of open proposals is reached.
    TooManyProposals = 94, "TOO_MANY_PROPOSALS";
    /// No such pledge.
    UnknownPledge = 100, "UNKNOWN_PLEDGE";
    /// The instrument's last usable day is before the day on which it is needed.
    VintageExpiring = 101, "VINTAGE_EXPIRING";
    /// A court froze the account.
    AccountFrozen = 102, "ACCOUNT_FROZEN";
    /// The price is not the last settled close, or that close is too old.
    PriceStale = 103, "PRICE_STALE";
    /// The loan exceeds the contract's loan-to-value ratio.
    LtvExceeded = 104, "LTV_EXCEEDED";
    /// The caller is not the party that is entitled to send this command.
    NotCounterparty = 105, "NOT_COUNTERPARTY";
    /// A pledge needs its filing reference from the movable-property register to become active.
    FilingReferenceMissing = 106, "FILING_REFERENCE_MISSING";
    /// The pledge has changed since the caller read it.
    StaleVersion = 107, "STALE_VERSION";
    /// The quantity to release exceeds the pledged quantity.
    ReleaseExceedsPledged = 108, "RELEASE_EXCEEDS_PLEDGED";
    /// The remaining collateral would not cover the loan as the contract requires.
    CoverBelowContract = 109, "COVER_BELOW_CONTRACT";
    /// The pledgor or debtor still has time to add collateral or to repay.
    CurePeriodOpen = 110, "CURE_PERIOD_OPEN";
    /// A court's stay prevents the release or disposal of the pledge.
    CourtStay = 111, "COURT_STAY";
    /// The sale exceeds the pledged quantity, or the quantity that is needed to pay the pledgee's
    /// claim.
    OverDisposal = 112, "OVER_DISPOSAL";
    /// The pledge's state does not allow this.
    PledgeNotActive = 113, "PLEDGE_NOT_ACTIVE";
    /// The allowances that the seller needs are pledged.
    Pledged = 114, "PLEDGED";
    /// The pledge already has an open offer of substitute collateral.
    SubstitutionOpen = 115, "SUBSTITUTION_OPEN";
    /// The pledge has no open offer of substitute collateral.
    NoSubstitution = 116, "NO_SUBSTITUTION";
    /// No such freeze is in force.
    UnknownFreeze = 117, "UNKNOWN_FREEZE";
    /// The account's available money at the bank is too small.
    InsufficientCash = 130, "INSUFFICIENT_CASH";
    /// No such withdrawal at this bank.
    UnknownWithdrawal = 131, "UNKNOWN_WITHDRAWAL";
    /// The withdrawal has already been paid out or refused.
    WithdrawalClosed = 132, "WITHDRAWAL_CLOSED";
    /// The account has the maximum number of open withdrawals.
    WithdrawalsOpen = 133, "WITHDRAWALS_OPEN";
    /// The bank has less money in suspense than the requested amount.
    SuspenseShort = 134, "SUSPENSE_SHORT";
    /// The reserve at the bank is smaller than the buyer's shortfall.
    ReserveExhausted = 135, "RESERVE_EXHAUSTED";
    /// The trade can be delivered without the reserve.
    ReserveNotNeeded = 136, "RESERVE_NOT_NEEDED";
    /// The account owes the reserve nothing at this bank.
    UnknownClaim = 137, "UNKNOWN_CLAIM";
    /// The repayment exceeds the account's debt to the reserve.
    ClaimExceeded = 138, "CLAIM_EXCEEDED";
    /// The bank has already reported its balance for a later date.
    ReportOlder = 139, "REPORT_OLDER";
    /// A payment with this bank reference has already been booked.
    PaymentBooked = 140, "PAYMENT_BOOKED";
    /// No payment with this reference is in suspense at the bank.
    UnknownPayment = 141, "UNKNOWN_PAYMENT";

    /// No such province.
    UnknownProvince = 150, "UNKNOWN_PROVINCE";
    /// The province already has its own account.
    ProvinceTaken = 151, "PROVINCE_TAKEN";
    /// The account is of the wrong kind for this command.
    AccountKind = 152, "ACCOUNT_KIND";
    /// The account belongs to no province, or the province has no account.
    ProvinceMissing = 153, "PROVINCE_MISSING";
    /// The firm belongs to another province.
    OtherProvince = 154, "OTHER_PROVINCE";
    /// The firm's emissions for the year are already recorded.
    EmissionsRecorded = 155, "EMISSIONS_RECORDED";
    /// No such entry of verified emissions.
    UnknownEmissions = 156, "UNKNOWN_EMISSIONS";
    /// The entry of verified emissions has already been replaced by a correction.
    EmissionsSuperseded = 157, "EMISSIONS_SUPERSEDED";
    /// The firm has no verified emissions for the year.
    NoObligation = 158, "NO_OBLIGATION";
    /// The instrument cannot be surrendered for this year, or carried over into this vintage.
    VintageNotAllowed = 159, "VINTAGE_NOT_ALLOWED";
    /// Offsets would exceed their maximum share of the obligation.
    CcerShare = 160, "CCER_SHARE";
    /// The surrender would exceed the obligation.
    OverSurrender = 161, "OVER_SURRENDER";
    /// No firm of this province has a surrender with this number.
    UnknownSurrender = 162, "UNKNOWN_SURRENDER";
    /// The surrender has already been approved or declined.
    SurrenderClosed = 163, "SURRENDER_CLOSED";
    /// The carry-over would exceed the account's limit.
    CarryOverLimit = 164, "CARRY_OVER_LIMIT";
    /// The source and the destination are the same account.
    SelfTransfer = 165, "SELF_TRANSFER";
    /// The pre-allocation would exceed the allowed share of the last verified emissions.
    PreAllocationLimit = 166, "PRE_ALLOCATION_LIMIT";
    /// The firm has the maximum number of unanswered requests for other holders to surrender on its
    /// behalf.
    TooManyRequests = 167, "TOO_MANY_REQUESTS";
    /// The holder that was asked to surrender on the firm's behalf has not agreed yet.
    HelpNotGiven = 168, "HELP_NOT_GIVEN";
    /// No proof certificate is issued while the obligation is unfulfilled.
    ObligationOpen = 169, "OBLIGATION_OPEN";
    /// The parameter's new value would start on a day for which the old value has already been
    /// used.
    ParameterInUse = 170, "PARAMETER_IN_USE";
    /// A parameter has disabled this feature.
    SwitchedOff = 171, "SWITCHED_OFF";
    /// The period ends before it begins.
    PeriodReversed = 210, "PERIOD_REVERSED";
    /// The requested point in history is after the latest event or log entry.
    PositionAhead = 211, "POSITION_AHEAD";
    /// The requested point in history is before the registry's first event.
    PositionBeforeRecords = 212, "POSITION_BEFORE_RECORDS";
    /// The paging cursor is invalid, or belongs to a different query.
    CursorMismatch = 213, "CURSOR_MISMATCH";
    /// No such platform.
    UnknownPlatform = 180, "UNKNOWN_PLATFORM";
    /// The platform has no account for this person.
    UnknownInclusiveAccount = 181, "UNKNOWN_INCLUSIVE_ACCOUNT";
    /// The person already has an account on this platform.
    InclusiveAccountExists = 182, "INCLUSIVE_ACCOUNT_EXISTS";
    /// The credit would exceed the platform's quota.
    QuotaExceeded = 183, "QUOTA_EXCEEDED";
    /// The batch's number is not the next number that is expected from the platform.
    BatchOutOfOrder = 184, "BATCH_OUT_OF_ORDER";
    /// The batch's lines do not match its declared totals.
    BatchMismatch = 185, "BATCH_MISMATCH";
    /// The person's balance of carbon credits is smaller than the requested amount.
    InsufficientGrams = 186, "INSUFFICIENT_GRAMS";
    /// The credits to exchange are not worth a whole number of fen.
    NotWholeFen = 187, "NOT_WHOLE_FEN";
    /// No such voucher at this bank.
    UnknownVoucher = 188, "UNKNOWN_VOUCHER";
    /// The voucher has already been redeemed.
    VoucherRedeemed = 189, "VOUCHER_REDEEMED";
    /// The voucher has expired.
    VoucherExpired = 190, "VOUCHER_EXPIRED";

    /// No such repo.
    UnknownRepo = 195, "UNKNOWN_REPO";
    /// The account is not the party to the repo that is entitled to send this command.
    NotRepoParty = 196, "NOT_REPO_PARTY";
    /// The repo's state does not allow this.
    RepoState = 197, "REPO_STATE";
    /// The buyer's deadline for accepting has passed.
    RepoExpired = 198, "REPO_EXPIRED";
    /// The return leg is not due yet.
    ReturnNotDue = 199, "RETURN_NOT_DUE";
    /// The return date is in the past.
    ReturnDatePassed = 200, "RETURN_DATE_PASSED";
    /// The seller has the maximum number of open offers.
    TooManyRepos = 201, "TOO_MANY_REPOS";

    /// A restriction on the account forbids this.
    AccountRestricted = 240, "ACCOUNT_RESTRICTED";
    /// The account has no such restriction, or another body (the registry or the exchange) imposed
    /// it.
    UnknownRestriction = 241, "UNKNOWN_RESTRICTION";
    /// The account is closed.
    AccountClosed = 242, "ACCOUNT_CLOSED";
    /// The account still has assets or debts.
    AccountInUse = 243, "ACCOUNT_IN_USE";
    /// This operation needs a second representative's approval.
    SecondPersonNeeded = 244, "SECOND_PERSON_NEEDED";
    /// This maker and this checker are not entitled to propose and approve the command.
    WrongDeciders = 245, "WRONG_DECIDERS";

    /// No such offset of this account, or no such instruction.
    UnknownOffset = 250, "UNKNOWN_OFFSET";
    /// The message contradicts an earlier message from the CCER registry.
    OffsetConflict = 251, "OFFSET_CONFLICT";
    /// These offsets are not eligible for the obligation.
    OffsetNotEligible = 252, "OFFSET_NOT_ELIGIBLE";
    /// These allowances or CCER cannot be issued here, because another registry holds them or they
    /// belong under another instrument.
    NotIssuedHere = 253, "NOT_ISSUED_HERE";
    /// No auction notice matches the trade.
    UnknownAuction = 254, "UNKNOWN_AUCTION";
    /// The auction notice conflicts with other notices or with its own trades.
    AuctionConflict = 255, "AUCTION_CONFLICT";
    /// The previous close cannot be set by hand, because the instrument is not resuming after a
    /// break in trading.
    NoGap = 256, "NO_GAP";
    /// Undelivered trades need these allowances or this money.
    OwedForTrades = 257, "OWED_FOR_TRADES";
    /// The account has a debt to the reserve.
    ReserveOwed = 258, "RESERVE_OWED";
    /// The trading fees for these days have already been charged.
    FeesCharged = 259, "FEES_CHARGED";
    /// A deadline was missed.
    DeadlineMissed = 260, "DEADLINE_MISSED";
    /// The figures for a carry-over limit differ from those that the registry computes.
    FiguresDiffer = 261, "FIGURES_DIFFER";
    /// No such carry-over application.
    UnknownApplication = 262, "UNKNOWN_APPLICATION";
    /// The application has already been decided.
    ApplicationClosed = 263, "APPLICATION_CLOSED";
    /// No such lock of this holder or clearing house.
    UnknownLock = 264, "UNKNOWN_LOCK";
    /// The lock's state does not allow this.
    LockState = 265, "LOCK_STATE";
    /// The firm has not consented to the bank seeing this data.
    NoConsent = 266, "NO_CONSENT";

    /// No such city in this cluster.
    UnknownCity = 220, "UNKNOWN_CITY";
    /// No such node, or the node is not eligible for this operation.
    UnknownNode = 221, "UNKNOWN_NODE";
    /// The node's id, name or storage id was used before, or another node has its address.
    NodeIdUsed = 222, "NODE_ID_USED";
    /// An earlier change of voters is not confirmed yet.
    VotersChanging = 223, "VOTERS_CHANGING";
    /// The city is out of the quorum.
    CityOut = 224, "CITY_OUT";
    /// The city is not out of the quorum.
    CityNotOut = 225, "CITY_NOT_OUT";
    /// The cluster's layout does not allow this.
    LayoutForbids = 226, "LAYOUT_FORBIDS";
    /// The recovery epoch is not the next epoch.
    RecoveryEpoch = 227, "RECOVERY_EPOCH";
    /// The command needs a later version of the rules, or the version to activate is not the next
    /// version.
    RulesVersion = 228, "RULES_VERSION";

    /// No signing policy for log checkpoints is in force.
    NoPolicy = 280, "NO_POLICY";
    /// A restore or a failover ended the public log of this name, so a new signing policy must use
    /// a new log name.
    OriginEnded = 281, "ORIGIN_ENDED";
    /// The account has no such cancellation.
    UnknownCancellation = 282, "UNKNOWN_CANCELLATION";
    /// The surrender is not approved.
    NotSurrendered = 283, "NOT_SURRENDERED";
    /// The signing key has been registered before, or the identity is registered for another
    /// person.
    KeyUsed = 284, "KEY_USED";
    /// The key is unknown, revoked, or registered for another actor.
    UnknownKey = 285, "UNKNOWN_KEY";
    /// The caller's role must sign this request.
    SignatureNeeded = 286, "SIGNATURE_NEEDED";
    /// The signature does not match this request and this cluster.
    SignatureWrong = 287, "SIGNATURE_WRONG";

    /// This command needs a second officer's approval.
    SecondOfficerNeeded = 290, "SECOND_OFFICER_NEEDED";
    /// Only the bank itself may book the money that it receives and report its balance.
    BankMustConfirm = 291, "BANK_MUST_CONFIRM";
    /// The reserve cannot cover the trade, because its price is outside the allowed band or the
    /// debt would exceed the limit.
    CoverLimit = 292, "COVER_LIMIT";
    /// The document was already used to issue or allocate this instrument to this account.
    DocumentUsed = 293, "DOCUMENT_USED";
    /// The event or trade cannot be reversed. An event must be a reversible booking with the
    /// stated figures, and a trade must have been delivered.
    NotReversible = 294, "NOT_REVERSIBLE";
    /// The event has already been reversed.
    AlreadyReversed = 295, "ALREADY_REVERSED";
    /// The parameter's value contradicts another parameter or the calendar.
    Implausible = 296, "IMPLAUSIBLE";
    /// Records of the ledger contradict each other. The request is not at fault.
    InconsistentState = 297, "INCONSISTENT_STATE";
    /// Allowances are still to be recalled from the account.
    RecallPending = 298, "RECALL_PENDING";

    /// The exchange has reserved the allowances or the money for the account's orders.
    ReservedForOrders = 300, "RESERVED_FOR_ORDERS";
    /// The release names more than is reserved.
    NotReserved = 301, "NOT_RESERVED";

    /// The province has no such compliance file, or the file has no such part.
    UnknownFile = 310, "UNKNOWN_FILE";
    /// The compliance file's state does not allow this.
    FileState = 311, "FILE_STATE";
    /// The province has too many compliance files that are not approved.
    TooManyFiles = 312, "TOO_MANY_FILES";
    /// A row of the compliance file would be refused.
    RowsRefused = 313, "ROWS_REFUSED";
    /// The firm was already given more, or has its final allocation.
    AlreadyAllocated = 314, "ALREADY_ALLOCATED";
    /// A deduction is still to be withheld from the firm's allocations.
    DeductionRemains = 315, "DEDUCTION_REMAINS";
    /// The firm has no installation of this name.
    UnknownInstallation = 316, "UNKNOWN_INSTALLATION";
    /// The declaration does not name the declaration that is in force for its month.
    MonthDeclared = 317, "MONTH_DECLARED";
    /// There are no figures from which the intensity can be computed.
    NoFigures = 318, "NO_FIGURES";
    /// The firm has no such reduction measure.
    UnknownMeasure = 319, "UNKNOWN_MEASURE";
    /// The caller is not a party to such an open undertaking.
    UnknownUndertaking = 320, "UNKNOWN_UNDERTAKING";
    /// The pledge has an insurer already.
    InsurerNamed = 321, "INSURER_NAMED";
    /// The pledge has no insurer, or has another insurer.
    NotInsured = 322, "NOT_INSURED";
    /// The insurer has taken over the pledge's claim.
    ClaimTakenOver = 323, "CLAIM_TAKEN_OVER";
    /// The bank has reported less money than the registry's books require.
    BankShort = 324, "BANK_SHORT";
    /// The account already has a reservation for an order with this id.
    OrderExists = 325, "ORDER_EXISTS";
    /// The person is suspended.
    PersonSuspended = 326, "PERSON_SUSPENDED";
    /// The person is not suspended, and so cannot be reinstated.
    NotSuspended = 327, "NOT_SUSPENDED";
    /// The TLS certificate with which the proposal was made has been revoked.
    MakerRevoked = 328, "MAKER_REVOKED";
    /// The application was accepted before, or its signing key cannot be registered.
    ApplicationUsed = 329, "APPLICATION_USED";
    /// Only a colleague or an officer may suspend this person.
    NotColleague = 330, "NOT_COLLEAGUE";
    /// The withdrawal would leave too little for the account's unpaid trading fees.
    FeesOwed = 331, "FEES_OWED";
    /// The pledge has no pending amendment.
    NoAmendment = 332, "NO_AMENDMENT";
    /// The bank has no open draft with this number for the firm.
    UnknownDraft = 333, "UNKNOWN_DRAFT";
}

pub(crate) mod messages {
    crate::messages! {
        "rejection";
        in_trade(trade: Integer, cause: Phrase) = "trade {trade}: {cause}";
    }
}
