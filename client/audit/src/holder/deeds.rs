//! Audits limit-controlled operations, such as withdrawals and pledge offers. One person may
//! perform them within the account's daily limits. Larger amounts need a checker.
//!
//! Only a following approval shows that an operation had a checker. An operation within the limits
//! is therefore added to the day's totals immediately, and is subtracted again if an approval
//! follows.

use registry_wording::text;

use super::Holders;
use crate::compliance::set_aside;
use crate::controls::actors::{is_of_firm, is_officer};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation};
use crate::journal::code::beijing_days;
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::terms::DailyLimits;
use crate::parameters::Parameters;
use crate::pledge::Waiver;
use crate::state::stored_books::kept;

/// An operation that counts towards an account's daily limits, with the allowances and the money
/// that it commits. Within those limits, one person may act without a checker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LimitedOperation {
    account: u64,
    tonnes: i64,
    fen: i64,
    open_to_officers: bool,
}

/// An account's daily limits, and how much of them was used on the most recent day with an
/// operation that had no checker.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limited {
    pub(super) limits: DailyLimits,
    day: i64,
    tonnes: i128,
    fen: i128,
}

kept!(Limited: limits, day, tonnes, fen);

impl LimitedOperation {
    /// Returns the event's operation if it counts towards the account's daily limits. The form of
    /// the event's postings has already been checked.
    fn of(event: &Event) -> Option<Self> {
        let open_to_officers = match &event.what {
            // A surrender can draw on two positions, so use the total set aside.
            EventKind::SurrenderApplied { .. } => {
                let (account, _, tonnes) = set_aside(event).ok()?;
                return Some(Self { account, tonnes, fen: 0, open_to_officers: true });
            }
            EventKind::UnitsCancelled { .. } | EventKind::WithdrawalRequested { .. } => true,
            EventKind::OffsetApplied { account, tonnes, .. } => {
                return Some(Self {
                    account: *account,
                    tonnes: *tonnes,
                    fen: 0,
                    open_to_officers: true,
                });
            }
            EventKind::HelpGiven { .. }
            | EventKind::LockOffered { .. }
            | EventKind::PledgeProposed { .. }
            | EventKind::PledgeAdded { .. }
            | EventKind::SubstitutionOffered { .. }
            | EventKind::ClaimPaid { .. }
            | EventKind::ClaimTakenOver { .. }
            | EventKind::RepoOpened { .. } => false,
            EventKind::AmendmentProposed { parties, tonnes, .. }
            | EventKind::PledgeAmended { parties, tonnes, .. } => {
                let (account, tonnes) = (parties.pledgor, *tonnes);
                let deed = Self { account, tonnes, fen: 0, open_to_officers: false };
                return is_of_firm(&event.actor, account).then_some(deed);
            }
            EventKind::UndertakingMade { account, terms } => {
                let (account, tonnes) = (*account, terms.tonnes);
                return Some(Self { account, tonnes, fen: 0, open_to_officers: false });
            }
            EventKind::RepoProposed { terms, .. } => {
                let (account, tonnes) = (terms.seller, terms.tonnes);
                let interest = terms.return_price_fen.saturating_sub(terms.opening_price_fen);
                let fen = interest.max(0).saturating_mul(tonnes);
                return Some(Self { account, tonnes, fen, open_to_officers: false });
            }
            _ => return None,
        };
        // A repo seller's allowances were already counted when it offered the repo.
        let tonnes_count = !matches!(event.what, EventKind::RepoOpened { .. });
        event.postings.iter().find_map(|posting| match *posting {
            Posting::Goods { account, tonnes, .. } if tonnes < 0 && tonnes_count => {
                Some(Self { account, tonnes: tonnes.saturating_neg(), fen: 0, open_to_officers })
            }
            Posting::Cash { account, fen, .. } if fen < 0 => {
                Some(Self { account, tonnes: 0, fen: fen.saturating_neg(), open_to_officers })
            }
            _ => None,
        })
    }

    /// Checks that the maker and checker are two representatives of the firm or two officers, never
    /// one of each.
    pub(crate) fn check_pair(&self, maker: &str, checker: &str) -> CheckResult {
        let by_officers = self.open_to_officers && is_officer(maker);
        for (what, person) in
            [("maker of the operation", maker), ("checker of the operation", checker)]
        {
            if by_officers && !is_officer(person) {
                return Err(Violation::new(what, "an officer of the registry", person));
            }
            if !by_officers && !is_of_firm(person, self.account) {
                return Err(Violation::new(what, format!("firm/{}", self.account), person));
            }
        }
        Ok(())
    }
}

impl Limited {
    /// Adds the operation to the day's totals and returns true, if it fits within the limits.
    ///
    /// The limit on allowances is checked only if the operation commits allowances, and the limit
    /// on money only if it commits money.
    fn count(&mut self, deed: &LimitedOperation, today: i64) -> bool {
        if self.day != today {
            (self.day, self.tonnes, self.fen) = (today, 0, 0);
        }
        let (tonnes, fen) =
            (self.tonnes + i128::from(deed.tonnes), self.fen + i128::from(deed.fen));
        let has_room = (deed.tonnes == 0 || tonnes <= self.limits.tonnes.into())
            && (deed.fen == 0 || fen <= self.limits.fen.into());
        if has_room {
            (self.tonnes, self.fen) = (tonnes, fen);
        }
        has_room
    }
}

impl Holders {
    /// Sets or removes an account's limits. Changing the limits keeps the day's totals, and
    /// removing them resets the totals.
    pub(crate) fn set_limits(&mut self, account: u64, limits: Option<DailyLimits>) -> CheckResult {
        let Some(limits) = limits else {
            self.limited.remove(&account);
            return Ok(());
        };
        let least = limits.tonnes.min(limits.fen);
        if least < 0 {
            return Err(Violation::new(of_account(account), "0 or more", least));
        }
        let new = Limited { limits, day: 0, tonnes: 0, fen: 0 };
        self.limited.entry(account).or_insert(new).limits = limits;
        Ok(())
    }

    /// Counts the usage of a later day as the usage of `today`, after ledger time was set back.
    pub(crate) fn date_usage_by(&mut self, today: i64) {
        for limited in self.limited.values_mut() {
            limited.day = limited.day.min(today);
        }
    }

    /// Counts an event towards the account's daily limits, and returns the approval that must or
    /// may follow it. Returns `None` if the limits do not apply to this kind of event.
    ///
    /// `waiver` is set if the event is an insurer's release of collateral.
    pub(crate) fn commit(
        &mut self,
        event: &Event,
        waiver: Option<Waiver>,
        parameters: &Parameters,
    ) -> Option<Awaited> {
        let deed = match waiver {
            Some(Waiver { insurer: account, fen }) => {
                LimitedOperation { account, tonnes: 0, fen, open_to_officers: false }
            }
            None => LimitedOperation::of(event)?,
        };
        let cancels = matches!(event.what, EventKind::UnitsCancelled { .. });
        if cancels && !is_of_firm(&event.actor, deed.account) {
            return Some(Awaited::SecondPerson(deed));
        }
        let today = beijing_days(event.ledger_time_ms);
        let is_bounded = self.limited.contains_key(&deed.account)
            || matches!(
                event.what,
                EventKind::SurrenderApplied { .. } | EventKind::OffsetApplied { .. }
            );
        if parameters.is_strict(today) && !(is_bounded && is_of_firm(&event.actor, deed.account)) {
            return Some(Awaited::SecondPerson(deed));
        }
        let one_may = match self.limited.get_mut(&deed.account) {
            Some(limited) => limited.count(&deed, today),
            None => !parameters.needs_second_person(today),
        };
        Some(if one_may { Awaited::MaybeOrder(deed) } else { Awaited::SecondPerson(deed) })
    }

    /// Removes an operation from the day's totals, because it turned out to have a checker.
    pub(crate) fn uncount(&mut self, deed: &LimitedOperation) {
        if let Some(limited) = self.limited.get_mut(&deed.account) {
            limited.tonnes -= i128::from(deed.tonnes);
            limited.fen -= i128::from(deed.fen);
        }
    }
}

pub(super) fn of_account(account: u64) -> String {
    text!("daily limits of account {account}")
}
