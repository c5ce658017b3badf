//! Small values of the journal: codes, dates, instruments.

use std::fmt;

use super::bytes::{DecodeError, Reader, Wire};

/// Values that are one byte; any other byte is refused.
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
                        other => from.bad(format!(concat!("{} is no ", stringify!($name)), other)),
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
    /// Where a pledge stands in its certificate.
    PledgeState {
        /// Offered.
        Proposed = 1 "proposed";
        /// Agreed on, and not recognised yet.
        Accepted = 2 "accepted";
        /// Recognised.
        Active = 3 "active";
        /// Recognised, and below its warning line.
        MarginCall = 4 "margin call";
        /// The pledgee has declared the default.
        Defaulted = 5 "defaulted";
        /// Its tonnes may be sold.
        Enforcing = 6 "enforcing";
        /// They were.
        Disposed = 7 "disposed";
        /// Given back.
        Released = 8 "released";
        /// A party said no.
        Declined = 9 "declined";
        /// Nobody accepted it in time.
        Expired = 10 "expired";
    }
    /// Of whom signatures can be demanded.
    SigningRole {
        /// Officers.
        Registry = 1 "registry";
        /// The exchange.
        Exchange = 2 "exchange";
        /// Banks.
        Bank = 3 "bank";
        /// Firms.
        Firm = 4 "firm";
    }
    /// Part of an account's holding.
    PositionPart {
        /// 登记可用
        Registered = 1 "registered";
        /// 交易可用
        Trading = 2 "trading";
        /// Bought, and tradable when the next day opens.
        PendingIn = 3 "pending in";
        /// Pledged.
        Pledged = 4 "pledged";
        /// Frozen.
        Frozen = 5 "frozen";
        /// A surrender or carry-over that waits, or locked for a clearing house.
        PendingOut = 6 "pending out";
    }
    /// A control account of an instrument: where its tonnes come from and go to.
    GoodsPot {
        /// What was created, as less than nothing.
        Issued = 1 "issued";
        /// What met obligations.
        Surrendered = 10 "surrendered";
        /// What was given up.
        Cancelled = 11 "cancelled";
        /// What became a later vintage.
        CarriedOut = 12 "carried out";
        /// What was taken back.
        Recalled = 13 "recalled";
    }
    /// What an allocation is.
    AllocationKind {
        /// Before emissions are known.
        PreAllocation = 1 "pre-allocation";
        /// What was missing.
        TrueUp = 2 "true-up";
        /// What was too much.
        Recall = 3 "recall";
    }
    /// What happened to the cluster that keeps the ledger.
    ClusterChange {
        /// A node gets the log and does not vote.
        NodeAdmitted = 1 "node admitted";
        /// A node votes, maybe in the place of another.
        NodeSeated = 2 "node seated";
        /// A node was let go.
        NodeRetired = 3 "node retired";
        /// A node is found elsewhere.
        NodeMoved = 4 "node moved";
        /// From now on a commit is durable in one city only.
        CityLeft = 5 "city left";
        /// A city is on its way back.
        CityReturning = 6 "city returning";
        /// The voters are those commanded.
        VotersConfirmed = 7 "voters confirmed";
        /// The leader should stand there.
        CityPreferred = 8 "city preferred";
        /// The right to recover alone moved.
        RecoveryRightMoved = 9 "recovery right moved";
        /// A city may recover once without it.
        OverrideIssued = 10 "override issued";
        /// The survivors of a lost city went on.
        Recovered = 11 "recovered";
        /// Other rules are in force.
        RulesActivated = 12 "rules activated";
    }
    /// Why tonnes change hands without a trade.
    TransferCause {
        /// 合并
        Merger = 1 "merger";
        /// 分立
        Division = 2 "division";
        /// 继承
        Succession = 3 "succession";
        /// 司法扣划
        Court = 4 "court";
    }
    /// Part of an account's money at one bank.
    CashPart {
        /// Free to pay with.
        Available = 1 "available";
        /// A withdrawal that waits for the bank, frozen money, or locked proceeds.
        PendingOut = 2 "pending out";
    }
    /// A control account at a bank: where money is, comes from and goes to.
    CashPot {
        /// What was paid in, as less than nothing.
        Deposited = 1 "deposited";
        /// What came from other banks, as less than nothing.
        Interbank = 2 "interbank";
        /// Fees paid.
        Fees = 3 "fees";
        /// The settlement risk reserve.
        Reserve = 4 "reserve";
        /// Money whose owner is not known.
        Suspense = 5 "suspense";
        /// What has left the market.
        Withdrawn = 6 "withdrawn";
        /// What sales of pledged tonnes brought the bank as pledgee.
        Proceeds = 7 "proceeds";
    }
    /// Where a trade stands.
    TradeStatus {
        /// Taken.
        Accepted = 1 "accepted";
        /// Both legs moved.
        Delivered = 2 "delivered";
        /// The seller fell short.
        HeldForGoods = 3 "held for goods";
        /// The buyer fell short.
        HeldForCash = 4 "held for cash";
        /// Ended after the seller fell short.
        FailedForGoods = 5 "failed for goods";
        /// Ended after the buyer fell short.
        FailedForCash = 6 "failed for cash";
        /// Taken out by an amendment.
        Voided = 7 "voided";
        /// Both legs moved, with the reserve's money.
        Covered = 8 "covered by the reserve";
        /// A court froze an account of the trade, or the tonnes.
        HeldForFreeze = 9 "held for a freeze";
        /// The tonnes that the seller lacks are pledged.
        HeldForPledge = 10 "held for pledged tonnes";
        /// Ended after that.
        FailedForFreeze = 11 "failed for a freeze";
        /// Ended after that.
        FailedForPledge = 12 "failed for pledged tonnes";
    }
    /// Where free tonnes lie.
    FreePart {
        /// 登记可用
        Registered = 1 "registered";
        /// 交易可用
        Trading = 2 "trading";
    }
    /// Who holds an account.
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
    /// Whose decision a restriction is.
    Authority {
        /// The registry's.
        Registry = 1 "registry";
        /// The exchange's.
        Exchange = 2 "exchange";
    }
    /// What a restriction keeps an account from.
    RestrictionScope {
        /// Trades and repos.
        Trading = 1 "trading";
        /// Giving tonnes away.
        Units = 2 "units";
        /// Giving money away.
        Cash = 3 "cash";
        /// All of these.
        All = 4 "all";
    }
    /// Where a repo stands.
    RepoState {
        /// Waits for the buyer.
        Proposed = 1 "PROPOSED";
        /// The return is to come.
        Open = 2 "OPEN";
        /// The tonnes are the seller's again.
        Returned = 3 "RETURNED";
        /// The return could not be delivered in time.
        Failed = 4 "FAILED";
        /// A party said no.
        Declined = 5 "DECLINED";
        /// The buyer did not answer in time.
        Expired = 6 "EXPIRED";
    }
    /// What a leg is short of.
    Shortage {
        /// Tonnes.
        Goods = 1 "GOODS_SHORT";
        /// Money.
        Cash = 2 "CASH_SHORT";
        /// A court froze one of the accounts.
        Frozen = 3 "ACCOUNT_FROZEN";
    }
    /// Where a voucher stands.
    VoucherState {
        /// Its bank may take it.
        Issued = 1 "issued";
        /// Its bank took it.
        Redeemed = 2 "redeemed";
        /// Its time was over first.
        Expired = 3 "expired";
    }
    /// What a dated parameter sets.
    ParameterName {
        /// How far a listed trade may be from the previous close.
        ListedBand = 1 "listed-band";
        /// How far a block trade may be.
        BlockBand = 2 "block-band";
        /// The smallest block trade.
        BlockThreshold = 3 "block-threshold";
        /// When listed trades are made.
        ListedHours = 4 "listed-hours";
        /// When block trades are made.
        BlockHours = 5 "block-hours";
        /// Days without trading, beside weekends and holidays.
        ClosedDays = 6 "closed-days";
        /// How much of an obligation reductions may meet.
        CcerShare = 7 "ccer-share";
        /// After it, what is owed is arrears.
        SurrenderDeadline = 8 "surrender-deadline";
        /// Allowances that a year takes until its deadline.
        Vintages = 9 "vintages";
        /// Those that it takes afterwards.
        ArrearsVintages = 10 "arrears-vintages";
        /// How much of its last emissions a firm may get in advance.
        PreAllocationShare = 11 "pre-allocation-share";
        /// What may be carried over without having sold.
        CarryOverBase = 12 "carry-over-base";
        /// How much of what was sold net may be, too.
        CarryOverShare = 13 "carry-over-share";
        /// Whether new repos are made.
        Repos = 14 "repos";
        /// Whether an account without limits leaves nothing to one person.
        SecondPerson = 15 "second-person";
        /// Whether persons open accounts.
        Persons = 16 "persons";
        /// Whether offsets are taken, and no reductions issued.
        CcerBridge = 17 "ccer-bridge";
        /// Reductions that a year takes are registered since then.
        CcerRegisteredFrom = 18 "ccer-registered-from";
        /// Reductions from before it are old ones.
        OldCcerBefore = 19 "old-ccer-before";
        /// The last day on which old ones are used.
        OldCcerUntil = 20 "old-ccer-until";
        /// How long a buyer has to pay.
        BuyerDeadline = 21 "buyer-deadline";
        /// How long a seller has to deliver.
        SellerDeadline = 22 "seller-deadline";
        /// What pays for a buyer, in order.
        BuyerCover = 23 "buyer-cover";
        /// What delivers for a seller, in order.
        SellerCover = 24 "seller-cover";
        /// Who keeps the reserve's tonnes.
        ReserveAccount = 25 "reserve-account";
        /// Whether a trade that lacks money waits for the reserve.
        MustCover = 26 "must-cover";
        /// What both sides pay of a trade.
        TradingFee = 27 "trading-fee";
        /// The base of steel, cement and aluminium.
        CarryOverBaseIndustry = 28 "carry-over-base-industry";
        /// The first day whose trades count for a carry-over.
        CarryOverSalesFrom = 29 "carry-over-sales-from";
        /// The last one, and that of the holdings.
        CarryOverCutOff = 30 "carry-over-cut-off";
        /// The last day to apply.
        CarryOverDeadline = 31 "carry-over-deadline";
        /// Years whose deadlines a firm must have kept.
        CarryOverYears = 32 "carry-over-years";
        /// What the composite index is made of.
        IndexWeights = 33 "index-weights";
        /// The fewest firms whose sums are published.
        MinimumGroup = 34 "minimum-group";
        /// Whether the stricter procedures apply.
        Controls = 35 "controls";
        /// Under `strict`, the most that one account may owe the reserve.
        CoverLimit = 36 "cover-limit";
        /// The days after which the security for a debt can be taken.
        RepaymentDays = 37 "repayment-days";
        /// Under `strict`, the least delivered volume that can cause margin calls.
        MarginVolume = 38 "margin-volume";
        /// The days that a firm has after its emissions rose or an application was declined.
        GraceDays = 39 "grace-days";
        /// The pre-allocation share of steel, cement and aluminium.
        PreAllocationShareIndustry = 40 "pre-allocation-share-industry";
    }
    /// How a trade was made.
    TradeWay {
        /// 挂牌
        Listed = 1 "listed";
        /// 大宗
        Block = 2 "block";
        /// 单向竞价
        Auction = 3 "auction";
    }
    /// What the applicant of an auction does.
    AuctionSide {
        /// Others bid for its tonnes.
        Sells = 1 "sells";
        /// Others offer it tonnes.
        Buys = 2 "buys";
    }
    /// Why an item of the other registry can never be used.
    OffsetRefusal {
        /// No open emitter has its account number and credit code.
        NotBound = 1 "not bound";
        /// The project's owner is an emitter.
        EmittersProject = 2 "an emitter's project";
    }
    /// What the other registry is to do with tonnes.
    InstructionKind {
        /// They are used.
        Cancel = 1 "cancel";
        /// Their holder has them back.
        Release = 2 "release";
    }
    /// What an emitter makes.
    Sector {
        /// 发电
        Power = 1 "power";
        /// 钢铁
        Steel = 2 "steel";
        /// 水泥
        Cement = 3 "cement";
        /// 铝冶炼
        Aluminium = 4 "aluminium";
    }
}

impl TradeStatus {
    /// Whether the trade waits for a top-up.
    pub(crate) fn is_held(self) -> bool {
        self.failed().is_some()
    }

    /// Whether it was held to the end.
    pub(crate) fn is_failed(self) -> bool {
        matches!(
            self,
            Self::FailedForGoods
                | Self::FailedForCash
                | Self::FailedForFreeze
                | Self::FailedForPledge
        )
    }

    /// What a held trade becomes when it ends.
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

/// Days since 1970-01-01 of the day that it is in Beijing.
pub(crate) fn beijing_days(ms: i64) -> i64 {
    ms.saturating_add(BEIJING_MS).div_euclid(DAY_MS)
}

/// A calendar date, YYYYMMDD.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Date(u32);

impl Date {
    /// 20211216 for 2021-12-16, if there is such a day.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        calendar_date(number)?;
        Some(Self(number))
    }

    /// `2021-12-16`, written in no other way.
    pub(crate) fn from_text(text: &str) -> Option<Self> {
        let date = Self::from_number(text.replace('-', "").parse().ok()?)?;
        (date.to_string() == text).then_some(date)
    }

    /// So many days after 1970-01-01.
    pub(crate) fn from_days(days: i64) -> Option<Self> {
        let julian = i32::try_from(days.checked_add(EPOCH_JULIAN_DAY)?).ok()?;
        let (year, month, day) = time::Date::from_julian_day(julian).ok()?.to_calendar_date();
        let (year, month) = (u32::try_from(year).ok()?, u32::from(u8::from(month)));
        Some(Self(year * 10_000 + month * 100 + u32::from(day)))
    }

    pub(crate) fn year(self) -> u64 {
        (self.0 / 10_000).into()
    }

    /// MMDD.
    pub(crate) fn month_and_day(self) -> i64 {
        (self.0 % 10_000).into()
    }

    /// Days since 1970-01-01.
    pub(crate) fn days(self) -> i64 {
        let julian = calendar_date(self.0).map_or(0, time::Date::to_julian_day);
        i64::from(julian) - EPOCH_JULIAN_DAY
    }

    /// When the day begins in Beijing.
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
            None => from.bad(format!("{number} is no date")),
        }
    }
    fn put(&self, to: &mut Vec<u8>) {
        to.extend(self.0.to_be_bytes());
    }
}

/// An instrument: its ASCII text filled up with zero bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instrument([u8; 8]);

impl Instrument {
    /// Certified reductions.
    pub(crate) const REDUCTIONS: Self = Self(*b"CCER\0\0\0\0");

    /// Its name, then zeros.
    pub(crate) fn bytes(self) -> [u8; 8] {
        self.0
    }

    /// The instrument of this name, if it can be one.
    #[must_use]
    pub fn from_text(text: &str) -> Option<Self> {
        let mut bytes = [0; 8];
        bytes.get_mut(..text.len())?.copy_from_slice(text.as_bytes());
        (!text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic()))
            .then_some(Self(bytes))
    }
}

impl Instrument {
    /// The vintage of an allowance; none for a certified reduction.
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
            None => from.bad("no instrument"),
        }
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.0.put(to);
    }
}
