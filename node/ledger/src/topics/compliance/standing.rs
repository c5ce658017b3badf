//! The status of a firm's obligation for a year, as shown in the firm's compliance notice and
//! compliance certificate.

use std::collections::BTreeMap;

use super::{ComplianceYear, Obligation, ProvinceCode, Surrender, SurrenderState, messages};
use crate::base::calendar::beijing_day_end;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, InstrumentCode, LedgerTime, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// An obligation with the surrenders that count towards it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct YearStanding {
    pub obligation: Obligation,
    /// The approved surrendered quantity of each instrument, sorted by instrument.
    pub surrendered: Vec<(InstrumentCode, Quantity)>,
    /// The part of the approved quantity for which the firm applied on time. It counts as on time
    /// even if the province approved it after the deadline.
    pub in_time: Quantity,
    /// The time of the last approval.
    pub last_approved_at: Option<LedgerTime>,
}

/// The public status of an obligation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObligationStatus {
    /// The obligation is not met yet, but the firm is not late. Either the deadline has not passed,
    /// or applications that were made in time await a decision.
    Open,
    Met,
    MetLate,
    InArrears,
}

impl Ledger {
    #[must_use]
    pub fn obligation_status(&self, line: &Obligation, today: Date) -> ObligationStatus {
        match (line.shortfall().0 == 0, self.has_missed(line, today)) {
            (true, false) => ObligationStatus::Met,
            (true, true) => ObligationStatus::MetLate,
            (false, false) => ObligationStatus::Open,
            (false, true) => ObligationStatus::InArrears,
        }
    }

    /// Returns whether the firm has missed the surrender deadline, which means that its
    /// applications up to the deadline add up to less than its obligation. Declined applications do
    /// not count, and grace periods can extend the deadline.
    pub(super) fn has_missed(&self, line: &Obligation, today: Date) -> bool {
        let terms = self.surrender_terms_on(line.year, today);
        if !terms.is_late {
            return false;
        }
        let has_grace = !self.replays(OldRule::NoGracePeriods);
        #[cfg(feature = "planted")]
        let has_grace =
            has_grace && !crate::planted::is_disabled(crate::planted::Fix::GraceAfterCorrection);
        if !has_grace {
            return self.has_missed_without_grace(line, terms.deadline);
        }
        self.missed_tonnes((line.account, line.year), today) > 0
    }

    /// Returns whether certificates ignore a surrender, because corrections have left nothing of it.
    pub(crate) fn is_emptied(&self, surrender: &Surrender) -> bool {
        surrender.quantity.0 == 0 && !self.replays(OldRule::IncompleteReversals)
    }

    /// # Errors
    /// Fails in the same cases as [`Ledger::obligation`].
    pub fn year_standing(
        &self,
        account: AccountId,
        year: ComplianceYear,
        asked_by: Option<ProvinceCode>,
    ) -> Result<YearStanding, Rejection> {
        let obligation = self.obligation(account, year, asked_by)?;
        let deadline = beijing_day_end(self.surrender_terms(year).deadline);
        let mut surrendered: BTreeMap<_, i64> = BTreeMap::new();
        let is_punctual =
            !self.replays(OldRule::NoGracePeriods) && !self.has_missed(&obligation, self.today());
        let (mut in_time, mut last_approved_at) = (0_i64, None);
        for entry in self.compliance.books.surrenders.of_year(account, Some(year)) {
            if (entry.account, entry.year, entry.state) != (account, year, SurrenderState::Approved)
                || self.is_emptied(&entry)
            {
                continue;
            }
            let sum = surrendered.entry(entry.instrument).or_default();
            *sum = sum.saturating_add(entry.quantity.0);
            if is_punctual || entry.applied_at < deadline {
                in_time = in_time.saturating_add(entry.quantity.0);
            }
            last_approved_at = last_approved_at.max(entry.decided_at);
        }
        let surrendered =
            surrendered.into_iter().map(|(code, sum)| (code, Quantity(sum))).collect();
        Ok(YearStanding { obligation, surrendered, in_time: Quantity(in_time), last_approved_at })
    }
}

impl YearStanding {
    /// # Errors
    /// Rejects with `OBLIGATION_OPEN` while there is a shortfall.
    pub fn require_met(&self) -> Result<(), Rejection> {
        let Obligation { account, year, pending, .. } = self.obligation;
        let missing = self.obligation.shortfall().0;
        if missing == 0 {
            return Ok(());
        }
        let message = messages::obligation_open(account.0, missing, year, pending.total());
        Err(Rejection::new(Reason::ObligationOpen, "year", message))
    }
}
