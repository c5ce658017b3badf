//! Types of repos.

use crate::base::calendar::beijing_midnight;
use crate::base::encoding::stored::stored_numbers;
use crate::base::rejection::Reason;
pub use crate::base::types::RepoId;
use crate::base::types::{
    AccountId, BankId, Date, Fen, InstrumentCode, LedgerTime, Price, Quantity,
};

/// The terms of a repo: its parties, both legs and the return date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RepoTerms {
    /// The account that sells in the opening leg and buys back in the return leg.
    pub seller: AccountId,
    /// The account that buys in the opening leg and sells back in the return leg.
    pub buyer: AccountId,
    /// The seller's settlement bank for both legs.
    pub seller_bank: BankId,
    /// The buyer's settlement bank for both legs.
    pub buyer_bank: BankId,
    pub instrument: InstrumentCode,
    /// The quantity of each leg.
    pub quantity: Quantity,
    /// The price of the opening leg.
    pub opening_price: Price,
    /// The price of the return leg.
    pub return_price: Price,
    /// The return date. The return leg is due from the start of this day in Beijing.
    pub return_date: Date,
    /// Grace period after the start of the return date during which the return leg can still
    /// settle, in milliseconds.
    pub grace_ms: i64,
}

/// The state of a repo.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RepoState {
    /// Awaiting the buyer's acceptance.
    Proposed,
    /// The buyer owns the allowances, and the return leg has not yet settled.
    Open,
    /// The return leg has settled.
    Returned,
    /// The return leg could not be delivered in time. The buyer remains the owner of the
    /// allowances.
    Failed,
    /// A party declined or withdrew the offer before it opened.
    Declined,
    /// The buyer did not respond in time.
    Expired,
}

/// The reason why a leg could not be delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepoShortage {
    /// The delivering party has too few tradable allowances.
    Goods,
    /// The paying party has too little available money.
    Cash,
    /// A court froze one of the two accounts.
    Frozen,
}

impl RepoShortage {
    /// Returns the reason code of the corresponding rejection.
    #[must_use]
    pub fn reason(self) -> Reason {
        match self {
            Self::Goods => Reason::GoodsShort,
            Self::Cash => Reason::CashShort,
            Self::Frozen => Reason::AccountFrozen,
        }
    }
}

stored_numbers!(RepoState, "repo state":
    Proposed = 1, Open = 2, Returned = 3, Failed = 4, Declined = 5, Expired = 6);
stored_numbers!(RepoShortage, "shortage": Goods = 1, Cash = 2, Frozen = 3);

/// One repo.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Repo {
    pub id: RepoId,
    /// The terms of the contract.
    pub terms: RepoTerms,
    pub state: RepoState,
    /// Ledger time of the proposal.
    pub proposed_at: LedgerTime,
    /// Ledger time from which the buyer cannot accept.
    pub expires_at: LedgerTime,
    /// Ledger time at which the opening leg was delivered.
    pub opened_at: Option<LedgerTime>,
    /// The reason why the latest automatic attempt of the return leg failed, if any.
    pub shortage: Option<RepoShortage>,
    /// Ledger time at which the repo ended.
    pub closed_at: Option<LedgerTime>,
}

impl RepoTerms {
    /// Returns the amount of the opening leg, or `None` on overflow.
    #[must_use]
    pub fn opening_amount(&self) -> Option<Fen> {
        self.opening_price.0.checked_mul(self.quantity.0).map(Fen)
    }

    /// Returns the amount of the return leg, or `None` on overflow.
    #[must_use]
    pub fn return_amount(&self) -> Option<Fen> {
        self.return_price.0.checked_mul(self.quantity.0).map(Fen)
    }

    /// Returns the time from which the return leg is due.
    #[must_use]
    pub fn due_at(&self) -> LedgerTime {
        beijing_midnight(self.return_date)
    }

    /// Returns the time at which the repo fails if its return leg has not been delivered.
    #[must_use]
    pub fn deadline(&self) -> LedgerTime {
        LedgerTime(self.due_at().0.saturating_add(self.grace_ms))
    }

    pub(crate) fn is_party(&self, account: AccountId) -> bool {
        account == self.seller || account == self.buyer
    }
}

impl Repo {
    /// Returns the repo's next deadline, at which the ledger must expire its offer or attempt its
    /// return leg. Returns `None` if the repo has ended.
    pub(crate) fn due(&self) -> Option<LedgerTime> {
        match self.state {
            RepoState::Proposed => Some(self.expires_at),
            RepoState::Open if self.shortage.is_none() => Some(self.terms.due_at()),
            RepoState::Open => Some(self.terms.deadline()),
            RepoState::Returned | RepoState::Failed | RepoState::Declined | RepoState::Expired => {
                None
            }
        }
    }
}

impl RepoState {
    pub(super) const ALL: [Self; 6] =
        [Self::Proposed, Self::Open, Self::Returned, Self::Failed, Self::Declined, Self::Expired];

    /// Returns the state's name on the wire.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Proposed => "PROPOSED",
            Self::Open => "OPEN",
            Self::Returned => "RETURNED",
            Self::Failed => "FAILED",
            Self::Declined => "DECLINED",
            Self::Expired => "EXPIRED",
        }
    }
}
