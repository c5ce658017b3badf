//! The ledger's state of pledges.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Included};

use super::{Loan, record};
use crate::base::collections::digest::hash_of;
use crate::base::collections::number_index::NumberIndex;
use crate::base::collections::segmented::Segmented;
use crate::base::encoding::codec::Problem;
use crate::base::encoding::stored::stored_numbers;
use crate::base::types::{
    AccountId, BankId, Date, Fen, FreePosition, InstrumentCode, LedgerTime, PledgeId, Price,
    Quantity,
};
use crate::ledger::Ledger;
use crate::records::RecordKey;
use crate::store::{Entries, Evictable, Table, evicts_ended_entries};
use crate::topics::holder::search::SearchText;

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
    /// quantity times its warning price, or less than the principal.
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

/// The states of a pledge that is in force, and not in default.
pub(super) const RUNNING: [PledgeState; 2] = [PledgeState::Active, PledgeState::MarginCall];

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
    /// The outstanding debt. It is the amount lent until a repayment or an amendment changes it.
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
    /// The price below which the contract allows the pledgee to sell the collateral, or 0 for none.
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
    pub loan: Loan,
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
    pub(crate) entries: Entries<Pledge>,
    /// The pledgor and the pledgee of pledge `n`, at index `n - 1`. Access checks use them, so that
    /// they never read the disk.
    parties: Segmented<(AccountId, BankId)>,
    /// Index of open offers by expiry time, including offers of substitute collateral.
    offered: BTreeSet<(LedgerTime, PledgeId)>,
    /// Index by pledgor, whether the pledge is open, and pledgee.
    by_pledgor: NumberIndex<(AccountId, bool, BankId)>,
    /// Index by whether the pledge is open, and by pledgee.
    by_pledgee: NumberIndex<(bool, BankId)>,
    /// Index by the bank that is asked to take a pledge over.
    by_assignee: BTreeSet<(BankId, PledgeId)>,
    /// Index of pledges by the hash of their filing reference. A pledge's filing reference never
    /// changes once it is set.
    by_filing: BTreeSet<([u8; 16], PledgeId)>,
}

/// Returns the first half of the SHA-256 of a filing reference, which takes less memory than the
/// text.
fn filing_hash(reference: &SearchText) -> [u8; 16] {
    hash_of(reference.as_bytes()).first_chunk().copied().unwrap_or_default()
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

    /// Returns the next expiry of the pledge's own offer, of substitute collateral, of a pending
    /// amendment or of an agreed sale.
    fn offer_ends(&self) -> Option<LedgerTime> {
        if self.state == PledgeState::Proposed {
            return Some(self.expires_at);
        }
        self.substitution.map(|it| it.expires_at).into_iter().chain(self.loan.next_expiry()).min()
    }
}

impl Evictable for Pledge {
    fn key(number: u64) -> Vec<u8> {
        RecordKey::from(record::Pledge(PledgeId(number))).to_bytes()
    }

    fn number(&self) -> u64 {
        self.id.0
    }

    fn has_ended(&self) -> bool {
        !self.state.is_open()
    }
}

impl Pledges {
    /// Returns the time at which the next offer expires.
    pub(crate) fn next_end(&self) -> Option<LedgerTime> {
        self.offered.first().map(|(ends, _)| *ends)
    }

    pub(super) fn first_ended_by(&self, now: LedgerTime) -> Option<PledgeId> {
        self.offered.first().filter(|(ends, _)| *ends <= now).map(|(_, id)| *id)
    }

    /// Iterates over the open pledges in order, optionally of one pledgor only.
    pub(crate) fn open_pledges(&self, pledgor: Option<AccountId>) -> impl Iterator<Item = &Pledge> {
        let filter = PledgeFilter { pledgor, pledgee: None, open_only: true };
        self.matching(filter, PledgeId(0)).filter_map(|id| self.entries.get_open(id))
    }

    /// Iterates over the numbers of the matching pledges after `after`, in order.
    pub(super) fn matching(
        &self,
        PledgeFilter { pledgor, pledgee, open_only }: PledgeFilter,
        after: PledgeId,
    ) -> Box<dyn Iterator<Item = u64> + '_> {
        let (first, last) = pledgee.map_or((BankId(0), BankId(u16::MAX)), |bank| (bank, bank));
        let states = [true].into_iter().chain((!open_only).then_some(false));
        let Some(pledgor) = pledgor else {
            let index = &self.by_pledgee;
            let keys = states.flat_map(move |open| index.keys((open, first)..=(open, last)));
            return Box::new(index.after(keys, after.0));
        };
        let index = &self.by_pledgor;
        let keys =
            states.flat_map(move |open| index.keys((pledgor, open, first)..=(pledgor, open, last)));
        Box::new(index.after(keys, after.0))
    }

    pub(super) fn offered_to(&self, bank: BankId) -> impl Iterator<Item = PledgeId> {
        self.by_assignee.range((bank, PledgeId(0))..=(bank, PledgeId(u64::MAX))).map(|(_, id)| *id)
    }

    pub(super) fn parties(&self, id: PledgeId) -> Option<PledgeRef> {
        let (pledgor, pledgee) = *self.parties.get(self.entries.numbers().index_of(id.0)?)?;
        Some(PledgeRef { id, pledgor, pledgee })
    }

    /// Iterates over the pledges after `after` that have this filing reference, in order.
    pub(super) fn filed_as(
        &self,
        reference: &SearchText,
        after: PledgeId,
    ) -> impl Iterator<Item = PledgeId> {
        let hash = filing_hash(reference);
        let later = (Excluded((hash, after)), Included((hash, PledgeId(u64::MAX))));
        self.by_filing.range(later).map(|(_, id)| *id)
    }
}

impl Table<record::Pledge> for Pledges {
    type Value = Pledge;

    evicts_ended_entries!(entries, record::Pledge, |key| key.0.0);

    fn get(&self, record::Pledge(id): record::Pledge) -> Option<&Pledge> {
        self.entries.get_open(id.0)
    }

    fn fetch(&self, record::Pledge(id): record::Pledge) -> Option<Cow<'_, Pledge>> {
        self.entries.get(id.0)
    }

    /// Adds the pledge with the next number, or updates an existing pledge.
    fn put(&mut self, record::Pledge(id): record::Pledge, pledge: Pledge) {
        let Pledge { pledgor, pledgee, .. } = pledge;
        let (is_open, offer_ends) = (pledge.state.is_open(), pledge.offer_ends());
        let assignee = pledge.invited_assignee();
        if let Some(reference) = SearchText::of(&pledge.filing_reference) {
            self.by_filing.insert((filing_hash(&reference), id));
        }
        match self.entries.put(pledge) {
            None => self.parties.push((pledgor, pledgee)),
            Some(before) => {
                if let Some(ends) = before.offer_ends() {
                    self.offered.remove(&(ends, id));
                }
                self.by_pledgor.remove((pledgor, before.state.is_open(), before.pledgee), id.0);
                self.by_pledgee.remove((before.state.is_open(), before.pledgee), id.0);
                if let Some(bank) = before.invited_assignee() {
                    self.by_assignee.remove(&(bank, id));
                }
                if before.pledgee != pledgee
                    && let Some(parties) = self
                        .entries
                        .numbers()
                        .index_of(id.0)
                        .and_then(|at| self.parties.get_mut(at))
                {
                    parties.1 = pledgee;
                }
            }
        }
        self.by_assignee.extend(assignee.map(|bank| (bank, id)));
        self.offered.extend(offer_ends.map(|ends| (ends, id)));
        self.by_pledgor.insert((pledgor, is_open, pledgee), id.0);
        self.by_pledgee.insert((is_open, pledgee), id.0);
    }

    fn keys(&self) -> impl Iterator<Item = record::Pledge> {
        self.entries.numbers_after(0).map(|number| record::Pledge(PledgeId(number)))
    }

    fn load(&mut self, key: record::Pledge, pledge: Pledge) -> Result<(), Problem> {
        if pledge.id != key.0 {
            return Err(crate::diagnostic!("is pledge {}", pledge.id.0));
        }
        self.entries.numbers().check_next(pledge.id.0, "entry")?;
        self.put(key, pledge);
        Ok(())
    }
}

impl Ledger {
    /// Returns a pledge in any state. An ended pledge may have to be read from the disk.
    ///
    /// # Panics
    /// Panics if an evicted pledge cannot be read back intact.
    #[must_use]
    pub fn pledge(&self, id: PledgeId) -> Option<Cow<'_, Pledge>> {
        self.pledge.pledges.entries.get(id.0)
    }

    /// Changes an existing pledge and increments its version. A pending amendment ends if the parties
    /// agreed to it for another debt or for more collateral.
    pub(super) fn change_pledge(&mut self, id: PledgeId, change: impl FnOnce(&mut Pledge)) {
        self.change(record::Pledge(id), |pledge| {
            let (instrument, quantity, principal) =
                (pledge.instrument, pledge.quantity, pledge.terms.principal);
            change(pledge);
            if !RUNNING.contains(&pledge.state) || pledge.instrument != instrument {
                (pledge.loan.pending, pledge.loan.sale) = (None, None);
            } else if pledge.quantity < quantity || pledge.terms.principal != principal {
                pledge.loan.pending = None;
            }
            pledge.version = pledge.version.saturating_add(1);
        });
    }

    /// Sets the number of court freezes that block a pledge from being released or enforced.
    pub(crate) fn set_stays(&mut self, id: PledgeId, stays: u32) {
        self.change_pledge(id, |pledge| pledge.stays = stays);
    }
}
