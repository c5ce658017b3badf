//! Audits the events that change a firm's entitlement, against the figures from before the event.

use registry_wording::text;

use super::{Key, OverAllocation, figure, movements};
use crate::auditor::Auditor;
use crate::controls::awaited::{Awaited, without_cause};
use crate::controls::documents::compared_text;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{AllocationKind, HolderKind, Instrument, PositionPart, TransferCause};
use crate::journal::event::{Event, EventKind as E};

/// First rules version in which every allocation is bound by the firm's entitlement.
pub(super) const ENTITLEMENTS: u32 = 16;
const CARRIED_TONNES_LIMIT: i64 = 1_000_000_000_000;

fn remaining_of(account: u64) -> String {
    text!("deductions that remain for account {account}, in tonnes")
}

impl Auditor {
    /// Returns the firms that were given more than is due, in order of account and vintage.
    ///
    /// Such an excess is no finding, because older rules and some corrections allow it.
    #[must_use]
    pub fn over_allocations(&self) -> Vec<OverAllocation> {
        self.compliance.entitlements.over_allocations().collect()
    }

    /// Checks an event's effect on the entitlements, and returns the events that must follow it.
    pub(crate) fn check_entitlement(
        &self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Vec<Awaited>> {
        let books = &self.compliance.entitlements;
        let is_bound = self.cluster.rules_version() >= ENTITLEMENTS;
        if let Some((key, tonnes)) = books.receipt(event) {
            self.check_no_deduction(&event.what, key.0)?;
            if is_bound {
                self.check_receipt(event, key, tonnes)?;
            }
        }
        match event.what {
            E::DeductionWithheld { account, tonnes, remaining, .. } => {
                let left = books.remaining(account).saturating_sub(tonnes);
                same(remaining_of(account), left, remaining)?;
                between(remaining_of(account), (0, i64::MAX), left)?;
            }
            E::EntitlementCarried { account, instrument, given, withheld, due, .. } => {
                self.check_carried((account, instrument), given, withheld, due)?;
                return Ok(vec![Awaited::RestOfOrder { kind: event.what.name() }]);
            }
            E::EntitlementInherited { .. } if awaited.is_none() => return Err(without_cause()),
            E::AccountClosed { account, successor: Some(heir), .. } if is_bound => {
                return Ok(self.inheritance([account, heir], |_| None));
            }
            E::Transferred { cause, .. } if is_bound && cause != TransferCause::Court => {
                return Ok(self.inheritance_by_transfer(event, cause));
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// A single allocation withholds nothing, so it would bypass the firm's deductions.
    fn check_no_deduction(&self, what: &E, account: u64) -> CheckResult {
        let is_single = match *what {
            E::Allocated { allocated, .. } => {
                allocated != AllocationKind::Recall
                    && self.compliance.files.applying_for().is_none()
            }
            E::SurrenderEntrusted { allocation, .. } => allocation != 0,
            _ => false,
        };
        let remaining = if is_single { self.compliance.entitlements.remaining(account) } else { 0 };
        same(remaining_of(account), 0, remaining)
    }

    /// Checks that a firm gets no more than is due, and returns nothing that an heir has inherited.
    fn check_receipt(&self, event: &Event, key: Key, tonnes: i64) -> CheckResult {
        let (books, (account, instrument)) = (&self.compliance.entitlements, key);
        let firm = books.of(key);
        let what = label!("quantity of {instrument} given to account {account}");
        let open = firm.finalized.map_or(i64::MAX, |due| due.saturating_sub(firm.given()).max(0));
        match &event.what {
            // The row of a file sets a new target, and its effects are compared with that target.
            _ if self.compliance.files.applying_for().is_some() => Ok(()),
            E::Allocated { allocated: AllocationKind::PreAllocation, .. } => {
                books.check_not_finalized(account, instrument)
            }
            E::Allocated { allocated: AllocationKind::TrueUp, .. } => {
                between(what, (0, open), tonnes)
            }
            E::SurrenderEntrusted { document, .. } => {
                if self.is_strict(event) {
                    self.check_new_instruction(key, document)?;
                }
                between(what, (0, open), tonnes)
            }
            E::AllocationReversed { .. } | E::SurrenderReversed { .. }
                if tonnes < 0 && figure(&books.inherited, key).0 < 0 =>
            {
                between(what, (0, i64::MAX), firm.received.saturating_add(tonnes))
            }
            _ => Ok(()),
        }
    }

    fn check_new_instruction(&self, (account, instrument): Key, document: &str) -> CheckResult {
        let (instrument, document) = (instrument.to_string(), compared_text(document));
        let earlier = self.lists.surrenders().find(|row| {
            row.entrusted
                && row.quantity_tco2e > 0
                && (row.account_id, &row.instrument) == (account, &instrument)
                && compared_text(&row.document) == document
        });
        earlier.map_or(Ok(()), |row| {
            Err(Violation::new("earlier surrender with this document", "none", row.surrender_id))
        })
    }

    fn check_carried(&self, key: Key, given: i64, withheld: i64, due: Option<i64>) -> CheckResult {
        let (books, (account, instrument)) = (&self.compliance.entitlements, key);
        self.books.must_be_of_kind(account, HolderKind::Emitter)?;
        self.holders.check_open(account)?;
        if instrument.vintage().is_none() || !self.books.instruments.contains_key(&instrument) {
            return Err(Violation::new("instrument", "a registered vintage", instrument));
        }
        // A figure is negative only to cancel inherited tonnes.
        let inherited = figure(&books.inherited, key);
        let other_withheld = figure(&books.withheld, key).saturating_add(inherited.1);
        let figures = [
            (given, inherited.0.max(0)),
            (withheld, other_withheld.min(inherited.1.max(0))),
            (due.unwrap_or(0), 0),
        ];
        figures.into_iter().try_for_each(|(tonnes, cancellable)| {
            let what = label!("quantity of {instrument} carried for account {account}");
            between(what, (cancellable.saturating_neg(), CARRIED_TONNES_LIMIT), tonnes)
        })
    }

    fn inheritance_by_transfer(&self, event: &Event, cause: TransferCause) -> Vec<Awaited> {
        let moved: Vec<_> = movements(&event.postings).collect();
        let [((from, _), _), ((to, _), _), ..] = moved[..] else { return Vec::new() };
        let transferred = |instrument: Instrument| {
            moved.iter().find(|(key, _)| *key == (to, instrument)).map_or(0, |(_, tonnes)| *tonnes)
        };
        let is_whole = cause != TransferCause::Division
            && self.books.instruments.keys().all(|&instrument| {
                self.books.tonnes(from, instrument, PositionPart::Registered)
                    == transferred(instrument)
            });
        self.inheritance([from, to], |instrument| (!is_whole).then(|| transferred(instrument)))
    }

    /// Returns the events that pass a firm's open entitlements to its heir. `limit` gives the most
    /// tonnes that pass, or `None` if the whole entitlement passes.
    fn inheritance(
        &self,
        [from, to]: [u64; 2],
        limit: impl Fn(Instrument) -> Option<i64>,
    ) -> Vec<Awaited> {
        let kinds = [from, to].map(|account| self.books.kind(account));
        if kinds.iter().flatten().any(|kind| *kind != HolderKind::Emitter) {
            return Vec::new();
        }
        // No event states whether an imported account is an emitter's.
        let is_required = !kinds.contains(&None);
        let events = self.books.instruments.keys().filter_map(|&instrument| {
            let firm = self.compliance.entitlements.of((from, instrument));
            let owed = self.compliance.owed.get(&(instrument.vintage()?, from));
            let is_open = firm.finalized.is_none() && owed.is_none_or(|owed| owed.tonnes == 0);
            let (given, withheld) = match limit(instrument) {
                None => (firm.kept(), firm.withheld),
                Some(most) => (firm.kept().min(most), 0),
            };
            let what = Box::new(E::EntitlementInherited { from, to, instrument, given, withheld });
            (is_open && (given, withheld) != (0, 0))
                .then_some(Awaited::Inheritance { what, is_required })
        });
        events.collect()
    }
}
