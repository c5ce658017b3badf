//! The ledger's state of pledges.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};

use crate::encoding::codec::Problem;
use crate::encoding::stored::stored_numbers;
use crate::holder::search::SearchText;
use crate::ledger::Ledger;
use crate::records::{Table, record};
use crate::types::{
    AccountId, BankId, Date, Fen, FreePosition, InstrumentCode, LedgerTime, PledgeId, Price,
    Quantity,
};

/// The state of a pledge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PledgeState {
    /// Offered by the pledgor. The allowances are already set aside in the `pledged` position.
    Proposed,
    /// Accepted by the pledgee, and awaiting activation by the registry.
    Accepted,
    /// Active, and valid in both cities.
    Active,
    /// Active, with an open margin call, because the collateral is worth less than the contract's
    /// quantity times its warning price.
    MarginCall,
    /// The pledgee has declared a default.
    Defaulted,
    /// Two officers have allowed the collateral to be sold.
    Enforcing,
    /// The collateral was sold until the claim was paid or nothing was left.
    Disposed,
    /// All collateral was returned to the pledgor.
    Released,
    /// Declined before it became active.
    Declined,
    /// The offer was not accepted in time.
    Expired,
}

stored_numbers!(PledgeState, "pledge state":
    Proposed = 1, Accepted = 2, Active = 3, MarginCall = 4, Defaulted = 5, Enforcing = 6,
    Disposed = 7, Released = 8, Declined = 9, Expired = 10);

impl PledgeState {
    /// Returns the state's name on the wire.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Proposed => "PROPOSED",
            Self::Accepted => "ACCEPTED",
            Self::Active => "ACTIVE",
            Self::MarginCall => "MARGIN_CALL",
            Self::Defaulted => "DEFAULTED",
            Self::Enforcing => "ENFORCING",
            Self::Disposed => "DISPOSED",
            Self::Released => "RELEASED",
            Self::Declined => "DECLINED",
            Self::Expired => "EXPIRED",
        }
    }

    /// Returns whether the pledge still holds allowances.
    #[must_use]
    pub fn is_open(self) -> bool {
        !matches!(self, Self::Disposed | Self::Released | Self::Declined | Self::Expired)
    }

    /// Returns whether the pledge is proposed or accepted, but not yet active.
    pub(crate) fn is_offer(self) -> bool {
        matches!(self, Self::Proposed | Self::Accepted)
    }
}

/// The terms of the loan contract that a pledge secures. The parties agree on them for each pledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PledgeTerms {
    /// Reference of the loan contract, 1 to 200 bytes.
    pub contract: String,
    /// The amount lent, which must be positive.
    pub principal: Fen,
    /// The date on which the loan is due.
    pub maturity: Date,
    /// The closing price at which the collateral was valued when the contract was made.
    pub reference_price: Price,
    /// The date of the closing price in `reference_price`.
    pub reference_date: Date,
    /// Maximum ratio of principal to collateral value, in basis points, 1 to 10,000.
    pub loan_to_value_bp: u32,
    /// The closing price below which a margin call is made. If the pledgor has added collateral
    /// beyond the contract's quantity, the price must fall further.
    pub warning_price: Price,
    /// The closing price below which the contract allows the pledgee to sell the collateral.
    pub disposal_price: Price,
    /// The time that the pledgor has to meet a margin call, or to repay the loan after its
    /// maturity, in milliseconds.
    pub cure_period_ms: i64,
}

/// Substitute collateral that the pledgor has offered. It is held until the offer is accepted or
/// ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Substitution {
    pub instrument: InstrumentCode,
    pub quantity: Quantity,
    /// The position from which the allowances were taken.
    pub from: FreePosition,
    /// The closing price that becomes the contract's reference price if the offer is accepted.
    pub reference_price: Price,
    /// The date of the closing price in `reference_price`.
    pub reference_date: Date,
    /// The new warning price. See [`PledgeTerms`].
    pub warning_price: Price,
    /// The new disposal price. See [`PledgeTerms`].
    pub disposal_price: Price,
    /// The time at which the offer expires.
    pub expires_at: LedgerTime,
}

/// One pledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pledge {
    pub id: PledgeId,
    /// The account that owns the collateral.
    pub pledgor: AccountId,
    /// The lending bank.
    pub pledgee: BankId,
    pub instrument: InstrumentCode,
    /// The quantity currently pledged.
    pub quantity: Quantity,
    /// The quantity of collateral that the contract requires. A margin call is made if the
    /// collateral's value falls below this quantity times the warning price. Adding collateral does
    /// not change it.
    pub contract_quantity: Quantity,
    /// The position from which the allowances were taken, and to which they return if the offer is
    /// declined or expires.
    pub from: FreePosition,
    /// The terms of the loan contract.
    pub terms: PledgeTerms,
    pub state: PledgeState,
    /// The pledge's version, which starts at 1 and increases with every change. Most commands state
    /// the version that the caller saw, and are rejected if it is out of date.
    pub version: u32,
    /// The time at which the offer expires.
    pub expires_at: LedgerTime,
    /// The filing reference in the register of movable-property financing (动产融资统一登记). Empty before
    /// activation.
    pub filing_reference: String,
    /// Log index of the activation, or 0 before activation.
    pub activated_log_index: u64,
    /// The deadline of the current margin call, if any.
    pub cure_deadline: Option<LedgerTime>,
    /// Number of court freezes that prevent the pledge's release and enforcement.
    pub stays: u32,
    /// The amount that the pledgee claims, once a default is declared.
    pub claim: Fen,
    /// The amount that the pledgee has received from sales and payments.
    pub proceeds: Fen,
    /// Substitute collateral that awaits the pledgee's acceptance.
    pub substitution: Option<Substitution>,
}

/// A pledge and its two parties, as events name it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PledgeRef {
    pub id: PledgeId,
    /// The account that owns the collateral.
    pub pledgor: AccountId,
    /// The lending bank.
    pub pledgee: BankId,
}

/// A filter for listing pledges.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PledgeFilter {
    /// If set, only this account's pledges match.
    pub pledgor: Option<AccountId>,
    /// If set, only pledges to this bank match.
    pub pledgee: Option<BankId>,
    /// Whether only pledges that still hold allowances match.
    pub open_only: bool,
}

/// The last pledge number and the last freeze number assigned.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PledgeNumbers {
    pub(crate) pledges: u64,
    pub(crate) freezes: u64,
}

/// All pledges.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pledges {
    by_id: BTreeMap<PledgeId, Pledge>,
    /// Index of open offers by expiry time, including offers of substitute collateral.
    offered: BTreeSet<(LedgerTime, PledgeId)>,
    /// Index of all pledges by pledgor.
    by_pledgor: BTreeSet<(AccountId, PledgeId)>,
    /// Index of the pledges that still hold allowances, by pledgor.
    open_by_pledgor: BTreeSet<(AccountId, PledgeId)>,
    /// Index of all pledges by pledgee.
    by_pledgee: BTreeSet<(BankId, PledgeId)>,
    /// Index of pledges by filing reference. A pledge's filing reference never changes once it is
    /// set.
    by_filing: BTreeMap<SearchText, BTreeSet<PledgeId>>,
}

impl Pledge {
    /// Returns the pledge's number and parties.
    #[must_use]
    pub fn to_ref(&self) -> PledgeRef {
        PledgeRef { id: self.id, pledgor: self.pledgor, pledgee: self.pledgee }
    }

    /// Returns the allowances that the pledge holds, including substitute collateral on offer.
    pub(crate) fn held(&self) -> impl Iterator<Item = (InstrumentCode, Quantity)> {
        let offered = self.substitution.map(|offer| (offer.instrument, offer.quantity));
        [(self.instrument, self.quantity)].into_iter().chain(offered)
    }

    /// Returns the time at which the open offer expires, if there is one. This is either the offer
    /// of the pledge itself, or an offer of substitute collateral.
    fn offer_ends(&self) -> Option<LedgerTime> {
        match self.state {
            PledgeState::Proposed => Some(self.expires_at),
            PledgeState::Accepted
            | PledgeState::Active
            | PledgeState::MarginCall
            | PledgeState::Defaulted
            | PledgeState::Enforcing
            | PledgeState::Disposed
            | PledgeState::Released
            | PledgeState::Declined
            | PledgeState::Expired => self.substitution.map(|offer| offer.expires_at),
        }
    }
}

impl PledgeFilter {
    fn accepts(&self, pledge: &Pledge) -> bool {
        self.pledgor.is_none_or(|pledgor| pledge.pledgor == pledgor)
            && self.pledgee.is_none_or(|pledgee| pledge.pledgee == pledgee)
            && (!self.open_only || pledge.state.is_open())
    }
}

impl Pledges {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Pledge> {
        self.by_id.values()
    }

    /// Returns the time at which the next offer expires.
    pub(crate) fn next_end(&self) -> Option<LedgerTime> {
        self.offered.first().map(|(ends, _)| *ends)
    }

    pub(crate) fn ended_by(&self, now: LedgerTime, most: usize) -> Vec<PledgeId> {
        let ended = self.offered.iter().take_while(|(ends, _)| *ends <= now);
        ended.map(|(_, id)| *id).take(most).collect()
    }

    /// Returns a pledgor's pledges after `after`, in order. With `open_only`, a separate index
    /// avoids scanning ended pledges.
    pub(crate) fn of_pledgor(
        &self,
        pledgor: AccountId,
        open_only: bool,
        after: PledgeId,
    ) -> impl Iterator<Item = &Pledge> {
        let range = (Excluded((pledgor, after)), Unbounded);
        let index = if open_only { &self.open_by_pledgor } else { &self.by_pledgor };
        let own = index.range(range).take_while(move |(of, _)| *of == pledgor);
        own.filter_map(|(_, id)| self.by_id.get(id))
    }
}

impl Table<record::Pledge> for Pledges {
    type Value = Pledge;

    fn get(&self, record::Pledge(id): record::Pledge) -> Option<&Pledge> {
        self.by_id.get(&id)
    }

    fn put(&mut self, record::Pledge(id): record::Pledge, pledge: Pledge) {
        if let Some(before) = self.by_id.get(&id).and_then(Pledge::offer_ends) {
            self.offered.remove(&(before, id));
        }
        if let Some(ends) = pledge.offer_ends() {
            self.offered.insert((ends, id));
        }
        self.by_pledgor.insert((pledge.pledgor, id));
        if pledge.state.is_open() {
            self.open_by_pledgor.insert((pledge.pledgor, id));
        } else {
            self.open_by_pledgor.remove(&(pledge.pledgor, id));
        }
        self.by_pledgee.insert((pledge.pledgee, id));
        if let Some(reference) = SearchText::of(&pledge.filing_reference) {
            self.by_filing.entry(reference).or_default().insert(id);
        }
        self.by_id.insert(id, pledge);
    }

    fn keys(&self) -> impl Iterator<Item = record::Pledge> {
        self.by_id.keys().copied().map(record::Pledge)
    }

    fn load(&mut self, key: record::Pledge, pledge: Pledge) -> Result<(), Problem> {
        if pledge.id != key.0 {
            return Err(format!("is pledge {}", pledge.id.0));
        }
        self.put(key, pledge);
        Ok(())
    }
}

impl Ledger {
    /// Returns a pledge in any state.
    #[must_use]
    pub fn pledge(&self, id: PledgeId) -> Option<&Pledge> {
        self.pledges.get(record::Pledge(id))
    }

    /// Returns a page of matching pledges with numbers greater than `after`. A filter by party uses
    /// an index.
    #[must_use]
    pub fn pledges_after(
        &self,
        filter: PledgeFilter,
        after: PledgeId,
        limit: usize,
    ) -> Vec<&Pledge> {
        let Pledges { by_id, by_pledgee, .. } = &*self.pledges;
        let wanted = |pledge: &&Pledge| filter.accepts(pledge);
        match (filter.pledgor, filter.pledgee) {
            (Some(pledgor), _) => {
                let own = self.pledges.of_pledgor(pledgor, filter.open_only, after);
                own.filter(wanted).take(limit).collect()
            }
            (None, Some(pledgee)) => {
                let range = by_pledgee.range((Excluded((pledgee, after)), Unbounded));
                let own = range.take_while(|(of, _)| *of == pledgee);
                own.filter_map(|(_, id)| by_id.get(id)).filter(wanted).take(limit).collect()
            }
            (None, None) => {
                let all = by_id.range((Excluded(after), Unbounded));
                all.map(|(_, pledge)| pledge).filter(wanted).take(limit).collect()
            }
        }
    }

    /// Returns the pledges with this filing reference, in order of number. Full-width and
    /// half-width characters match each other.
    pub fn pledges_filed_as(
        &self,
        reference: &SearchText,
        after: PledgeId,
    ) -> impl Iterator<Item = &Pledge> {
        let filed = self.pledges.by_filing.get(reference).into_iter();
        let behind = filed.flat_map(move |ids| ids.range((Excluded(after), Unbounded)));
        behind.filter_map(|id| self.pledge(*id))
    }

    /// Changes an existing pledge and increments its version.
    pub(super) fn change_pledge(&mut self, id: PledgeId, change: impl FnOnce(&mut Pledge)) {
        self.change(record::Pledge(id), |pledge| {
            change(pledge);
            pledge.version = pledge.version.saturating_add(1);
        });
    }

    /// Sets the number of court freezes that block a pledge from being released or enforced.
    pub(crate) fn set_stays(&mut self, id: PledgeId, stays: u32) {
        self.change_pledge(id, |pledge| pledge.stays = stays);
    }
}
