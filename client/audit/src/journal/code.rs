//! Small value types of the journal: one-byte codes, dates and instruments.

use std::fmt;

use registry_wording::text;

use super::bytes::{DecodeError, Reader, Wire};

/// Defines enums that are encoded as one byte. Decoding rejects any byte that is not listed.
macro_rules! codes {
    ($($(#[$doc:meta])+ $name:ident { $($(#[$of:meta])+ $variant:ident = $byte:literal $shown:literal;)+ })+) => {
        $(
            $(#[$doc])+
            #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
            pub enum $name { $($(#[$of])+ $variant,)+ }

            impl fmt::Display for $name {
                fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                    f.write_str(match self { $(Self::$variant => $shown,)+ })
                }
            }

            impl Wire for $name {
                fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                    match from.read::<u8>()? {
                        $($byte => Ok(Self::$variant),)+
                        other => from.bad(format!(concat!("{} is not a valid ", stringify!($name)), other)),
                    }
                }
                fn put(&self, to: &mut Vec<u8>) {
                    to.push(match self { $(Self::$variant => $byte,)+ });
                }
            }
        )+
    };
}

codes! {
    /// The state of a pledge, as shown in its proof certificate.
    PledgeState {
        /// Offered by the pledgor.
        Proposed = 1 "proposed";
        /// Accepted by the pledgee, but not yet active.
        Accepted = 2 "accepted";
        /// Active.
        Active = 3 "active";
        /// Active, with collateral worth less than the warning line.
        MarginCall = 4 "margin call";
        /// The pledgee has declared a default.
        Defaulted = 5 "defaulted";
        /// Enforcement has been ordered, so the collateral may be sold.
        Enforcing = 6 "enforcing";
        /// The enforcement is complete.
        Disposed = 7 "disposed";
        /// The collateral has been returned to the pledgor.
        Released = 8 "released";
        /// The offer was declined.
        Declined = 9 "declined";
        /// The offer was not accepted in time.
        Expired = 10 "expired";
    }
    /// A role whose requests can be required to carry signatures.
    SigningRole {
        /// Registry officers.
        Registry = 1 "registry";
        /// The exchange.
        Exchange = 2 "exchange";
        /// Banks.
        Bank = 3 "bank";
        /// Firms.
        Firm = 4 "firm";
    }
    /// A position: one of the six parts into which an account's holding of an instrument is
    /// divided.
    PositionPart {
        /// In the registry account and available (登记可用).
        Registered = 1 "registered";
        /// Available for trading (交易可用).
        Trading = 2 "trading";
        /// Bought, and tradable once the next day opens.
        PendingIn = 3 "pending in";
        /// Pledged as collateral.
        Pledged = 4 "pledged";
        /// Under a court freeze.
        Frozen = 5 "frozen";
        /// Set aside for a pending surrender or carry-over, or locked for a clearing house.
        PendingOut = 6 "pending out";
    }
    /// A control account of an instrument: the source of new allowances, or a destination of
    /// retired ones.
    GoodsPot {
        /// The total issued, as a negative balance.
        Issued = 1 "issued";
        /// Allowances surrendered against obligations.
        Surrendered = 10 "surrendered";
        /// Allowances cancelled voluntarily.
        Cancelled = 11 "cancelled";
        /// Allowances carried over into a later vintage.
        CarriedOut = 12 "carried out";
        /// Allowances recalled from firms.
        Recalled = 13 "recalled";
    }
    /// The kind of an allocation.
    AllocationKind {
        /// An allocation made before emissions are verified.
        PreAllocation = 1 "pre-allocation";
        /// An additional allocation that brings a firm's total up to its entitlement for the year.
        TrueUp = 2 "true-up";
        /// A recall of allowances allocated in excess.
        Recall = 3 "recall";
    }
    /// A change to the cluster that runs the ledger.
    ClusterChange {
        /// A node was added as a learner: it receives the log but does not vote.
        NodeAdmitted = 1 "node admitted";
        /// A node was promoted to voter, possibly replacing another voter.
        NodeSeated = 2 "node seated";
        /// A node was removed from the cluster.
        NodeRetired = 3 "node retired";
        /// A node's address changed.
        NodeMoved = 4 "node moved";
        /// A city left the quorum, so commits are durable in one city only.
        CityLeft = 5 "city left";
        /// A city started to rejoin the quorum.
        CityReturning = 6 "city returning";
        /// The actual voters match the desired membership.
        VotersConfirmed = 7 "voters confirmed";
        /// The preferred city for the leader was set.
        CityPreferred = 8 "city preferred";
        /// The right to fail over alone moved to another city.
        RecoveryRightMoved = 9 "recovery right moved";
        /// An override was issued. It authorizes one failover by a city that normally may not fail
        /// over alone.
        OverrideIssued = 10 "override issued";
        /// The surviving nodes failed over after the loss of a city.
        Recovered = 11 "recovered";
        /// The next rules version was activated.
        RulesActivated = 12 "rules activated";
    }
    /// The reason for a transfer of allowances without a trade.
    TransferCause {
        /// A merger (合并).
        Merger = 1 "merger";
        /// A division (分立).
        Division = 2 "division";
        /// A succession (继承).
        Succession = 3 "succession";
        /// A transfer by court order (司法扣划).
        Court = 4 "court";
    }
    /// A part of an account's money at one bank.
    CashPart {
        /// Available for payments.
        Available = 1 "available";
        /// Money that is set aside for one of three reasons: an open withdrawal, a court freeze, or
        /// security for a debt to the reserve.
        PendingOut = 2 "pending out";
    }
    /// A control account for money at one bank.
    CashPot {
        /// The total deposited, as a negative balance.
        Deposited = 1 "deposited";
        /// The net payments to other banks. The balance is negative if this bank has received more
        /// than it has paid.
        Interbank = 2 "interbank";
        /// Fees paid.
        Fees = 3 "fees";
        /// The settlement risk reserve.
        Reserve = 4 "reserve";
        /// Money whose owner is not known.
        Suspense = 5 "suspense";
        /// The total withdrawn from the market.
        Withdrawn = 6 "withdrawn";
        /// The proceeds that the bank received as pledgee from sales of collateral.
        Proceeds = 7 "proceeds";
    }
    /// The status of a trade.
    TradeStatus {
        /// Accepted, and not yet delivered.
        Accepted = 1 "accepted";
        /// Both legs were delivered.
        Delivered = 2 "delivered";
        /// Held because the seller is short of allowances.
        HeldForGoods = 3 "held for goods";
        /// Held because the buyer is short of money.
        HeldForCash = 4 "held for cash";
        /// Failed because the seller remained short of allowances.
        FailedForGoods = 5 "failed for goods";
        /// Failed because the buyer remained short of money.
        FailedForCash = 6 "failed for cash";
        /// Removed by an amendment.
        Voided = 7 "voided";
        /// Both legs were delivered, with money advanced by the reserve.
        Covered = 8 "covered by the reserve";
        /// Held because a court froze one of the trade's accounts, or the seller's allowances.
        HeldForFreeze = 9 "held for a freeze";
        /// Held because the allowances that the seller needs are pledged.
        HeldForPledge = 10 "held for pledged tonnes";
        /// Failed after being held for a freeze.
        FailedForFreeze = 11 "failed for a freeze";
        /// Failed after being held for pledged allowances.
        FailedForPledge = 12 "failed for pledged tonnes";
    }
    /// A party that must agree to an amendment of a pledge.
    LoanParty {
        /// The pledgor.
        Firm = 1 "firm";
        /// The pledgee.
        Lender = 2 "lender";
        /// The bank that takes the pledge over.
        Assignee = 3 "assignee";
        /// Two registry officers.
        Officers = 4 "officers";
    }
    /// A part of a holding that contains unencumbered allowances.
    FreePart {
        /// In the registry account and available (登记可用).
        Registered = 1 "registered";
        /// Available for trading (交易可用).
        Trading = 2 "trading";
    }
    /// The kind of an account's holder.
    HolderKind {
        /// Key emitting unit.
        Emitter = 1 "emitter";
        /// Institution.
        Institution = 2 "institution";
        /// Provincial authority.
        Province = 3 "province";
        /// Natural person.
        Person = 4 "person";
    }
    /// The body that imposed a restriction.
    Authority {
        /// The registry.
        Registry = 1 "registry";
        /// The exchange.
        Exchange = 2 "exchange";
    }
    /// The operations that a restriction blocks.
    RestrictionScope {
        /// Trades and repos.
        Trading = 1 "trading";
        /// Outflows of allowances.
        Units = 2 "units";
        /// Outflows of money.
        Cash = 3 "cash";
        /// Blocks trades, repos and all outflows.
        All = 4 "all";
    }
    /// The state of a repo.
    RepoState {
        /// Awaiting the buyer's acceptance.
        Proposed = 1 "PROPOSED";
        /// The opening leg has settled, and the return leg has not.
        Open = 2 "OPEN";
        /// The return leg has settled.
        Returned = 3 "RETURNED";
        /// The return leg could not be delivered in time.
        Failed = 4 "FAILED";
        /// A party declined the offer.
        Declined = 5 "DECLINED";
        /// The buyer did not respond in time.
        Expired = 6 "EXPIRED";
    }
    /// The reason why a leg cannot be delivered.
    Shortage {
        /// Not enough allowances.
        Goods = 1 "GOODS_SHORT";
        /// Not enough money.
        Cash = 2 "CASH_SHORT";
        /// A court froze one of the accounts.
        Frozen = 3 "ACCOUNT_FROZEN";
    }
    /// The state of a voucher.
    VoucherState {
        /// Issued, and redeemable by its bank.
        Issued = 1 "issued";
        /// Redeemed by its bank.
        Redeemed = 2 "redeemed";
        /// Expired before it was redeemed.
        Expired = 3 "expired";
    }
    /// The name of a dated parameter.
    ParameterName {
        /// Maximum deviation of a listed trade's price from the previous close.
        ListedBand = 1 "listed-band";
        /// Maximum deviation of a block trade's price from the previous close.
        BlockBand = 2 "block-band";
        /// Minimum quantity of a block trade.
        BlockThreshold = 3 "block-threshold";
        /// Trading hours for listed trades.
        ListedHours = 4 "listed-hours";
        /// Trading hours for block trades.
        BlockHours = 5 "block-hours";
        /// Days without trading, in addition to weekends and holidays.
        ClosedDays = 6 "closed-days";
        /// Maximum share of an obligation that may be offset with CCER.
        CcerShare = 7 "ccer-share";
        /// The surrender deadline, after which any shortfall is overdue.
        SurrenderDeadline = 8 "surrender-deadline";
        /// Vintages that can be surrendered for a year until its deadline.
        Vintages = 9 "vintages";
        /// Vintages that can be surrendered for a year after its deadline.
        ArrearsVintages = 10 "arrears-vintages";
        /// Maximum pre-allocation, as a share of a firm's latest verified emissions.
        PreAllocationShare = 11 "pre-allocation-share";
        /// Base quantity that a firm may carry over regardless of its sales.
        CarryOverBase = 12 "carry-over-base";
        /// Additional quantity that a firm may carry over, as a share of its net sales.
        CarryOverShare = 13 "carry-over-share";
        /// Whether new repos are allowed.
        Repos = 14 "repos";
        /// Whether an account without daily limits always needs a checker for withdrawals, pledge
        /// offers and the other operations that daily limits cover.
        SecondPerson = 15 "second-person";
        /// Whether natural persons may open accounts.
        Persons = 16 "persons";
        /// Whether offsets come through the CCER bridge, in which case this registry issues no
        /// CCER.
        CcerBridge = 17 "ccer-bridge";
        /// Earliest registration date of the CCER that can be used for a year.
        CcerRegisteredFrom = 18 "ccer-registered-from";
        /// CCER registered before this date can be used only until `old-ccer-until`.
        OldCcerBefore = 19 "old-ccer-before";
        /// Last day on which CCER registered before `old-ccer-before` can be used.
        OldCcerUntil = 20 "old-ccer-until";
        /// Time allowed for a buyer to pay.
        BuyerDeadline = 21 "buyer-deadline";
        /// Time allowed for a seller to deliver.
        SellerDeadline = 22 "seller-deadline";
        /// Sources that cover a defaulting buyer, in order of use.
        BuyerCover = 23 "buyer-cover";
        /// Sources that cover a defaulting seller, in order of use.
        SellerCover = 24 "seller-cover";
        /// The account that holds the reserve's allowances.
        ReserveAccount = 25 "reserve-account";
        /// Whether a trade that is short of money waits for cover by the reserve instead of
        /// failing.
        MustCover = 26 "must-cover";
        /// The fee rate that each side of a trade pays.
        TradingFee = 27 "trading-fee";
        /// The carry-over base quantity for steel, cement and aluminium.
        CarryOverBaseIndustry = 28 "carry-over-base-industry";
        /// The first day whose trades count for a carry-over.
        CarryOverSalesFrom = 29 "carry-over-sales-from";
        /// The last day whose trades count for a carry-over. Holdings are measured at the end of
        /// this day.
        CarryOverCutOff = 30 "carry-over-cut-off";
        /// The last day to apply for a carry-over.
        CarryOverDeadline = 31 "carry-over-deadline";
        /// Years whose surrender deadlines a firm must have met in order to carry over.
        CarryOverYears = 32 "carry-over-years";
        /// The weights of the instruments in the composite index.
        IndexWeights = 33 "index-weights";
        /// Minimum number of firms in a group whose totals are published.
        MinimumGroup = 34 "minimum-group";
        /// Whether basic or strict financial controls apply.
        Controls = 35 "controls";
        /// Under `strict`, the maximum debt of one account to the reserve.
        CoverLimit = 36 "cover-limit";
        /// Number of days after which the security for an unpaid debt can be taken.
        RepaymentDays = 37 "repayment-days";
        /// Under strict controls, a day's price can trigger margin calls only if its delivered
        /// listed trades total at least this many tonnes.
        MarginVolume = 38 "margin-volume";
        /// The extra days that a firm gets to surrender after its emissions were raised, its
        /// application was declined, or its purchase was delivered late.
        GraceDays = 39 "grace-days";
        /// The pre-allocation share of steel, cement and aluminium.
        PreAllocationShareIndustry = 40 "pre-allocation-share-industry";
        /// Whether withdrawals are refused at a bank that has reported too little money.
        ShortBankHold = 41 "short-bank-hold";
        /// Whether the proceeds of a fully reserved sale can back a purchase on the same day.
        SaleProceeds = 42 "sale-proceeds";
        /// Whether strict controls include the extra controls.
        ExtraControls = 43 "extra-controls";
        /// Whether a bank needs a consent or a verification code to read another bank's pledge.
        PrivatePledges = 44 "private-pledges";
    }
    /// How a trade was made.
    TradeWay {
        /// A listed trade (挂牌).
        Listed = 1 "listed";
        /// A block trade (大宗).
        Block = 2 "block";
        /// A trade in a one-way auction (单向竞价).
        Auction = 3 "auction";
    }
    /// The side of an auction's applicant.
    AuctionSide {
        /// The applicant sells, and others bid.
        Sells = 1 "sells";
        /// The applicant buys, and others offer.
        Buys = 2 "buys";
    }
    /// The reason why reductions that the CCER registry has frozen can never be used as an offset.
    OffsetRefusal {
        /// No open emitter account matches the account number and credit code that the CCER
        /// registry reported.
        NotBound = 1 "not bound";
        /// The project's owner is an emitter.
        EmittersProject = 2 "an emitter's project";
    }
    /// The action that the CCER registry is instructed to take on frozen reductions.
    InstructionKind {
        /// Cancel the frozen CCER, because it was used as an offset.
        Cancel = 1 "cancel";
        /// Return the frozen CCER to its holder.
        Release = 2 "release";
    }
    /// An emitter's industry sector.
    Sector {
        /// Power generation (发电).
        Power = 1 "power";
        /// Steel (钢铁).
        Steel = 2 "steel";
        /// Cement (水泥).
        Cement = 3 "cement";
        /// Aluminium smelting (铝冶炼).
        Aluminium = 4 "aluminium";
    }
    /// The kind of an installation. It determines the sector, the benchmark and the units.
    InstallationClass {
        /// A conventional coal unit above the 300 MW class.
        CoalLarge = 1 "coal-large";
        /// A conventional coal unit of the 300 MW class or below.
        CoalSmall = 2 "coal-small";
        /// An unconventional coal unit, such as a fluidised bed.
        CoalUnconventional = 3 "coal-unconventional";
        /// A gas unit.
        Gas = 4 "gas";
        /// A cement clinker line.
        Clinker = 5 "clinker";
        /// A steel firm as a whole.
        Steelworks = 6 "steelworks";
        /// The sintering process of a steelworks.
        Sintering = 7 "sintering";
        /// The ironmaking process of a steelworks.
        Ironmaking = 8 "ironmaking";
        /// An aluminium potline.
        Potline = 9 "potline";
    }
    /// A reason to review a declared figure.
    EmissionsFlag {
        /// The month was declared more than 40 days after its end.
        Late = 1 "LATE";
        /// The output is more than the installation can produce.
        AboveCapacity = 2 "ABOVE_CAPACITY";
        /// The emissions per unit of output are unusual.
        Intensity = 3 "INTENSITY";
        /// A figure differs from the previous month's figure by a factor of five or more.
        Jump = 4 "JUMP";
    }
    /// The step of the compliance year that a compliance file performs.
    ComplianceStep {
        /// The list of emitters, with their installations.
        Emitters = 1 "EMITTERS";
        /// Each firm's whole pre-allocation.
        PreAllocation = 2 "PRE_ALLOCATION";
        /// Each firm's verified emissions.
        VerifiedEmissions = 3 "VERIFIED_EMISSIONS";
        /// Each firm's whole allocation, from which the true-up or the recall follows.
        FinalAllocation = 4 "FINAL_ALLOCATION";
        /// Orders to withhold allowances from later allocations.
        Deductions = 5 "DEDUCTIONS";
        /// Notices of the firms' obligations.
        Notices = 6 "NOTICES";
        /// The province's decisions on surrenders.
        SurrenderDecisions = 7 "SURRENDER_DECISIONS";
        /// Confirmations that firms have met their obligations.
        Certificates = 8 "CERTIFICATES";
    }
}

impl TradeStatus {
    /// Returns whether the trade is held and awaits a top-up.
    pub(crate) fn is_held(self) -> bool {
        self.failed().is_some()
    }

    /// Returns whether the trade failed after being held.
    pub(crate) fn is_failed(self) -> bool {
        matches!(
            self,
            Self::FailedForGoods
                | Self::FailedForCash
                | Self::FailedForFreeze
                | Self::FailedForPledge
        )
    }

    /// Returns the status that a held trade gets when it fails, or `None` if the trade is not held.
    pub(crate) fn failed(self) -> Option<Self> {
        match self {
            Self::HeldForGoods => Some(Self::FailedForGoods),
            Self::HeldForCash => Some(Self::FailedForCash),
            Self::HeldForFreeze => Some(Self::FailedForFreeze),
            Self::HeldForPledge => Some(Self::FailedForPledge),
            Self::Accepted
            | Self::Delivered
            | Self::FailedForGoods
            | Self::FailedForCash
            | Self::Voided
            | Self::Covered
            | Self::FailedForFreeze
            | Self::FailedForPledge => None,
        }
    }
}

impl InstallationClass {
    pub(crate) fn sector(self) -> Sector {
        match self {
            Self::Clinker => Sector::Cement,
            Self::Potline => Sector::Aluminium,
            Self::Steelworks | Self::Sintering | Self::Ironmaking => Sector::Steel,
            Self::CoalLarge | Self::CoalSmall | Self::CoalUnconventional | Self::Gas => {
                Sector::Power
            }
        }
    }
}

impl From<FreePart> for PositionPart {
    fn from(part: FreePart) -> Self {
        match part {
            FreePart::Registered => Self::Registered,
            FreePart::Trading => Self::Trading,
        }
    }
}

pub(crate) const DAY_MS: i64 = 86_400_000;
/// Beijing is eight hours ahead of UTC.
pub(crate) const BEIJING_MS: i64 = 8 * 3_600_000;
/// Julian day of 1970-01-01.
const EPOCH_JULIAN_DAY: i64 = 2_440_588;

/// Converts a Unix time in milliseconds to its day in Beijing, as days since 1970-01-01.
pub(crate) fn beijing_days(ms: i64) -> i64 {
    ms.saturating_add(BEIJING_MS).div_euclid(DAY_MS)
}

/// A calendar date, YYYYMMDD.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Date(u32);

impl Date {
    /// Converts a number such as 20211216 to a date. Returns `None` if the date does not exist.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        calendar_date(number)?;
        Some(Self(number))
    }

    /// Parses a date in exactly the form `2021-12-16`.
    pub(crate) fn from_text(text: &str) -> Option<Self> {
        let date = Self::from_number(text.replace('-', "").parse().ok()?)?;
        (date.to_string() == text).then_some(date)
    }

    /// Returns the date `days` days after 1970-01-01.
    pub(crate) fn from_days(days: i64) -> Option<Self> {
        let julian = i32::try_from(days.checked_add(EPOCH_JULIAN_DAY)?).ok()?;
        let (year, month, day) = time::Date::from_julian_day(julian).ok()?.to_calendar_date();
        let (year, month) = (u32::try_from(year).ok()?, u32::from(u8::from(month)));
        Some(Self(year * 10_000 + month * 100 + u32::from(day)))
    }

    pub(crate) fn year(self) -> u64 {
        (self.0 / 10_000).into()
    }

    /// Returns the month and day as the number MMDD.
    pub(crate) fn month_and_day(self) -> i64 {
        (self.0 % 10_000).into()
    }

    /// Returns the number of days since 1970-01-01.
    pub(crate) fn days(self) -> i64 {
        let julian = calendar_date(self.0).map_or(0, time::Date::to_julian_day);
        i64::from(julian) - EPOCH_JULIAN_DAY
    }

    /// Returns the start of the day in Beijing, in Unix milliseconds.
    pub(crate) fn midnight_ms(self) -> i64 {
        self.days() * DAY_MS - BEIJING_MS
    }
}

fn calendar_date(number: u32) -> Option<time::Date> {
    let (year, month, day) = (number / 10_000, number / 100 % 100, number % 100);
    let month = time::Month::try_from(u8::try_from(month).ok()?).ok()?;
    let (year, day) = (i32::try_from(year).ok()?, u8::try_from(day).ok()?);
    time::Date::from_calendar_date(year, month, day).ok()
}

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}-{:02}", self.0 / 10_000, self.0 / 100 % 100, self.0 % 100)
    }
}

impl Wire for Date {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let number = u32::from_be_bytes(from.read()?);
        match Self::from_number(number) {
            Some(date) => Ok(date),
            None => from.bad(text!("{number} is not a valid date")),
        }
    }
    fn put(&self, to: &mut Vec<u8>) {
        to.extend(self.0.to_be_bytes());
    }
}

/// An instrument code: ASCII text padded with zero bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instrument([u8; 8]);

impl Instrument {
    /// Certified emission reductions (CCER).
    pub(crate) const REDUCTIONS: Self = Self(*b"CCER\0\0\0\0");

    /// Returns the code, padded with zero bytes.
    pub(crate) fn bytes(self) -> [u8; 8] {
        self.0
    }

    /// Parses an instrument code. Returns `None` unless it is 1 to 8 visible ASCII characters.
    #[must_use]
    pub fn from_text(text: &str) -> Option<Self> {
        let mut bytes = [0; 8];
        bytes.get_mut(..text.len())?.copy_from_slice(text.as_bytes());
        (!text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic()))
            .then_some(Self(bytes))
    }
}

impl Instrument {
    /// Returns the allowance of a vintage. A year with more than four digits has no allowance, and
    /// gets a code that no instrument has.
    pub(crate) fn of_vintage(year: u64) -> Self {
        Self::from_text(&format!("CEA-{year}")).unwrap_or(Self(*b"CEA-????"))
    }

    /// Returns the vintage of an allowance, or `None` for CCER.
    pub(crate) fn vintage(self) -> Option<u64> {
        self.to_string().strip_prefix("CEA-")?.parse().ok()
    }
}

impl fmt::Display for Instrument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.0.iter().take_while(|byte| **byte != 0);
        text.into_iter().try_for_each(|byte| write!(f, "{}", char::from(*byte)))
    }
}

impl Wire for Instrument {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let bytes: [u8; 8] = from.read()?;
        let length = bytes.iter().position(|byte| *byte == 0).unwrap_or(8);
        let (text, rest) = bytes.split_at(length);
        let text = std::str::from_utf8(text).ok().and_then(Self::from_text);
        match text.filter(|_| rest.iter().all(|byte| *byte == 0)) {
            Some(instrument) => Ok(instrument),
            None => from.bad("the instrument code is invalid"),
        }
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.0.put(to);
    }
}
