//! Types and entries of yearly compliance. Entries are retained permanently, in order.

use crate::base::encoding::stored::{stored_enum, stored_numbers};
use crate::base::message::{Argument, kinds};
use crate::base::types::{AccountId, Date, InstrumentCode, LedgerTime, Quantity};

/// Administrative division code of a province, two digits (GB/T 2260), e.g. 42 Hubei.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProvinceCode(u8);

/// A year whose emissions must be covered by surrendered allowances, 2019 to 2099.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ComplianceYear(u16);

impl ProvinceCode {
    /// Returns the province with this code, if it participates in the national market. Code 66 is
    /// the Xinjiang Production and Construction Corps (新疆生产建设兵团).
    #[must_use]
    pub fn from_code(code: u32) -> Option<Self> {
        let known = matches!(code, 11..=15 | 21..=23 | 31..=37 | 41..=46 | 50..=54 | 61..=66);
        u8::try_from(code).ok().filter(|_| known).map(Self)
    }

    /// Returns the two-digit code as a number.
    #[must_use]
    pub fn code(self) -> u8 {
        self.0
    }
}

impl std::fmt::Display for ProvinceCode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:02}", self.0)
    }
}

impl ComplianceYear {
    /// Returns the compliance year, or `None` outside 2019 to 2099.
    #[must_use]
    pub fn from_year(year: u32) -> Option<Self> {
        u16::try_from(year).ok().filter(|year| (2019..=2099).contains(year)).map(Self)
    }

    /// Returns the year as a number.
    #[must_use]
    pub fn year(self) -> u16 {
        self.0
    }

    pub(crate) fn previous(self) -> Option<Self> {
        Self::from_year(self.0.checked_sub(1)?.into())
    }

    /// Returns the instrument of the allowances that are allocated for this year.
    #[must_use]
    pub fn vintage(self) -> InstrumentCode {
        // Every compliance year is a valid vintage.
        InstrumentCode::parse(&format!("CEA-{self}")).unwrap_or(InstrumentCode::CCER)
    }
}

impl From<ComplianceYear> for u32 {
    fn from(year: ComplianceYear) -> Self {
        year.0.into()
    }
}

impl kinds::Integer for ComplianceYear {
    fn argument(&self) -> Argument {
        Argument::Integer(self.0.into())
    }
}

impl std::fmt::Display for ComplianceYear {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl InstrumentCode {
    /// Returns the vintage of an allowance, or `None` for CCER.
    #[must_use]
    pub fn vintage(&self) -> Option<u16> {
        self.as_str().strip_prefix("CEA-")?.parse().ok()
    }

    pub(crate) fn vintage_year(&self) -> Option<ComplianceYear> {
        self.vintage().map(ComplianceYear)
    }
}

/// The kind of an allocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AllocationKind {
    /// An allocation made before emissions are verified (预分配).
    PreAllocation,
    /// An additional allocation after emissions are verified (多退少补).
    TrueUp,
    /// A recall of excess allowances, which are retired.
    Recall,
}

stored_numbers!(AllocationKind, "kind of allocation": PreAllocation = 1, TrueUp = 2, Recall = 3);

/// The state of a surrender application.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SurrenderState {
    /// Awaiting the province's decision.
    Pending,
    /// Approved. The units are retired.
    Approved,
    /// Declined. Any units set aside were returned to their holder.
    Declined,
    /// The firm has asked another holder to provide the allowances, and that holder has not
    /// responded. Nothing is set aside yet.
    Asked,
    /// The province has approved the use of an offset, but the CCER registry has not yet confirmed
    /// that it cancelled the CCER.
    Confirming,
}

stored_numbers!(SurrenderState, "state of a surrender":
    Pending = 1, Approved = 2, Declined = 3, Asked = 4, Confirming = 5);

stored_enum! {
    /// The source of the allowances or CCER in a surrender, if they do not come from the firm's own
    /// holding.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum Giver ("giver") {
        /// Another holder that surrenders its allowances on the firm's behalf.
        Helper = 1 {
            account: AccountId,
        }
        /// The province, which withheld the allowances from the firm's allocation.
        Province = 2 {
            account: AccountId,
            /// Reference of the province's decision.
            document: String,
        }
        /// The firm's CCER, which are held in the CCER registry.
        OtherRegistry = 3 {
            offset: u64,
        }
    }
}

/// The reason for a transfer without a trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TransferCause {
    /// A merger (合并).
    Merger,
    /// A division (分立).
    Division,
    /// A succession (继承).
    Succession,
    /// A transfer by court order (司法扣划).
    Court,
}

stored_numbers!(TransferCause, "cause of a transfer":
    Merger = 1, Division = 2, Succession = 3, Court = 4);

/// An allocation from a province to a firm, or a recall.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Allocation {
    /// The entry's number, starting at 1.
    pub number: u64,
    /// The province that made the decision.
    pub province: ProvinceCode,
    /// The credited account, or the debited account for a recall.
    pub account: AccountId,
    pub instrument: InstrumentCode,
    /// Whether this is a pre-allocation, an additional allocation after verification, or a recall.
    pub kind: AllocationKind,
    /// The quantity. It is negative only if the entry reverses an earlier entry.
    pub quantity: Quantity,
    /// Reference of the decision.
    pub document: String,
    /// Ledger time of the decision.
    pub decided_at: LedgerTime,
}

/// A firm's verified emissions for a year. Only the newest entry is in force.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Emissions {
    /// The entry's number, starting at 1.
    pub number: u64,
    pub account: AccountId,
    /// The firm's province.
    pub province: ProvinceCode,
    pub year: ComplianceYear,
    /// The verified emissions, which are also the quantity that the firm must surrender. Never
    /// negative.
    pub verified: Quantity,
    /// Hash of the verification report.
    pub report_sha256: [u8; 32],
    /// The number of the earlier entry that this entry corrects, if any.
    pub corrects: Option<u64>,
    /// Reference of the decision to correct. Empty for a first entry.
    pub document: String,
    /// Ledger time of the entry.
    pub recorded_at: LedgerTime,
}

/// An application to surrender (清缴), with its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Surrender {
    /// The entry's number, starting at 1.
    pub number: u64,
    pub account: AccountId,
    /// The province that decides, which is the firm's province at the time of the application.
    pub province: ProvinceCode,
    pub year: ComplianceYear,
    pub instrument: InstrumentCode,
    /// The quantity. A correction can reduce it to zero.
    pub quantity: Quantity,
    pub state: SurrenderState,
    /// Ledger time of the application. If another holder provides the allowances, this changes to
    /// the time at which that holder agrees.
    pub applied_at: LedgerTime,
    /// Ledger time of the decision.
    pub decided_at: Option<LedgerTime>,
    /// The reason for declining. Empty unless the application was declined.
    pub reason: String,
    /// The source of the surrendered allowances or CCER, or `None` for the firm's own holding.
    pub giver: Option<Giver>,
}

impl Surrender {
    /// Returns the account whose units are surrendered.
    #[must_use]
    pub fn holder(&self) -> AccountId {
        match self.giver {
            None | Some(Giver::OtherRegistry { .. }) => self.account,
            Some(Giver::Helper { account } | Giver::Province { account, .. }) => account,
        }
    }

    /// Returns whether a province made the surrender with allowances that it withheld from the firm.
    pub(crate) fn is_entrusted(&self) -> bool {
        matches!(self.giver, Some(Giver::Province { .. }))
    }

    #[must_use]
    pub fn offset(&self) -> Option<u64> {
        if let Some(Giver::OtherRegistry { offset }) = self.giver { Some(offset) } else { None }
    }

    #[must_use]
    pub fn helper(&self) -> Option<AccountId> {
        if let Some(Giver::Helper { account }) = self.giver { Some(account) } else { None }
    }
}

/// A voluntary cancellation (自愿注销), which is permanent and public.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cancellation {
    /// The entry's number, starting at 1.
    pub number: u64,
    pub account: AccountId,
    pub instrument: InstrumentCode,
    /// The quantity, which is positive.
    pub quantity: Quantity,
    /// The party on whose behalf the units were cancelled.
    pub beneficiary: String,
    /// The purpose of the cancellation.
    pub reason: String,
    /// Ledger time of the cancellation.
    pub cancelled_at: LedgerTime,
}

/// A carry-over (结转) of allowances from an old vintage into a later vintage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CarryOver {
    /// The entry's number, starting at 1.
    pub number: u64,
    pub account: AccountId,
    /// The old vintage, which was retired.
    pub from: InstrumentCode,
    /// The later vintage, which was issued.
    pub to: InstrumentCode,
    /// The quantity both retired and issued, which is positive.
    pub quantity: Quantity,
    /// First day whose trades count towards `net_sold`.
    pub sold_from: Date,
    /// Last day whose trades count towards `net_sold`.
    pub sold_to: Date,
    /// The account's net sales of older vintages from `sold_from` to `sold_to`. It is negative if
    /// the account bought more than it sold.
    pub net_sold: Quantity,
    /// Reference of the decision.
    pub document: String,
    /// Ledger time of the decision.
    pub decided_at: LedgerTime,
}

/// An instrument's permanently retired quantities, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retired {
    /// Surrendered against obligations.
    pub surrendered: Quantity,
    /// Cancelled voluntarily.
    pub cancelled: Quantity,
    /// Carried over into a later vintage.
    pub carried_out: Quantity,
    /// Recalled as excess allocations.
    pub recalled: Quantity,
}

impl Retired {
    /// Returns the total retired, or `None` on overflow.
    #[must_use]
    pub fn total(&self) -> Option<Quantity> {
        [self.cancelled, self.carried_out, self.recalled]
            .into_iter()
            .try_fold(self.surrendered, Quantity::checked_add)
    }
}

/// Quantities of allowances and of CCER. They are separate because CCER may cover only a share of
/// an obligation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SurrenderQuantities {
    /// Allowances (CEA) of all vintages.
    pub allowances: Quantity,
    /// Certified emission reductions (CCER).
    pub reductions: Quantity,
}

impl SurrenderQuantities {
    /// Returns the total of allowances and CCER.
    #[must_use]
    pub fn total(&self) -> i128 {
        i128::from(self.allowances.0).saturating_add(self.reductions.0.into())
    }

    pub(crate) fn part_mut(&mut self, instrument: InstrumentCode) -> &mut Quantity {
        match instrument.vintage() {
            Some(_) => &mut self.allowances,
            None => &mut self.reductions,
        }
    }

    pub(crate) fn part(mut self, instrument: InstrumentCode) -> Quantity {
        *self.part_mut(instrument)
    }
}

/// A firm's obligation for a year, with the quantities surrendered and pending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Obligation {
    pub account: AccountId,
    /// The firm's current province.
    pub province: ProvinceCode,
    pub year: ComplianceYear,
    /// The number of the entry of verified emissions that is in force.
    pub emissions: u64,
    /// The quantity that the firm must surrender.
    pub verified: Quantity,
    /// The quantities of approved surrenders.
    pub surrendered: SurrenderQuantities,
    /// The quantities of surrenders that still await a decision.
    pub pending: SurrenderQuantities,
}

impl Obligation {
    /// Returns the tonnes still owed, which is zero once the obligation is met.
    #[must_use]
    pub fn shortfall(&self) -> Quantity {
        left_of(self.verified, self.surrendered.total())
    }

    /// Returns the tonnes surrendered in excess of the emissions, which can happen after a downward
    /// correction.
    #[must_use]
    pub fn excess(&self) -> Quantity {
        let excess = self.surrendered.total().saturating_sub(self.verified.0.into());
        Quantity(i64::try_from(excess.max(0)).unwrap_or(i64::MAX))
    }
}

/// Returns `owed` minus `given`, or zero if that would be negative.
pub(super) fn left_of(owed: Quantity, given: i128) -> Quantity {
    let missing = i128::from(owed.0).saturating_sub(given);
    Quantity(i64::try_from(missing.max(0)).unwrap_or(i64::MAX))
}

/// A filter for listing entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EntryFilter {
    /// If set, only this account's entries match.
    pub account: Option<AccountId>,
    /// If set, only this province's entries match.
    pub province: Option<ProvinceCode>,
}

/// A province, with the account from which it allocates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProvinceView {
    pub province: ProvinceCode,
    /// The account that receives the allowances issued to the province, or `None` until one is
    /// assigned.
    pub account: Option<AccountId>,
    /// Number of firms that belong to the province.
    pub firms: u64,
}
