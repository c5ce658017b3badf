//! Tracks how much of each vintage a firm was allocated, and the deductions that are withheld from
//! its allocations.

use std::collections::BTreeMap;

use super::goods::in_account;
use crate::auditor::Auditor;
use crate::controls::documents::compared_text;
use crate::finding::{CheckResult, between, same};
use crate::journal::code::{AllocationKind, Instrument};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct Entitlements {
    /// The tonnes that a province allocated to a firm or surrendered for it, minus recalls, by
    /// account and vintage.
    received: BTreeMap<(u64, Instrument), i64>,
    /// The number of allocations and entrusted surrenders from which `received` was built.
    counted: u64,
    withheld: BTreeMap<(u64, Instrument), i64>,
    finalized: BTreeMap<(u64, Instrument), i64>,
    /// The tonnes that are still to be withheld, by account.
    remaining: BTreeMap<u64, i64>,
    /// The quantity of each deduction, by account and normalized document.
    orders: BTreeMap<(u64, String), i64>,
}

kept!(Entitlements: received, counted, withheld, finalized, remaining, orders);

/// A firm's allocation of one vintage so far, in tonnes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entitlement {
    /// Allocations and entrusted surrenders, minus recalls. It is `None` if books saved by an older
    /// release are missing some of those events.
    pub(super) received: Option<i64>,
    pub(super) pending_recall: i64,
    pub(super) withheld: i64,
    /// The deductions that are still to be withheld from any vintage.
    pub(super) deduction_remaining: i64,
    pub(super) finalized: Option<i64>,
}

impl Entitlement {
    /// Returns the tonnes that the firm has received and need not give back.
    pub(super) fn kept(&self) -> i64 {
        self.received.unwrap_or(0).saturating_sub(self.pending_recall).max(0)
    }

    /// Returns the allocation before deductions.
    pub(super) fn given(&self) -> i64 {
        self.kept().saturating_add(self.withheld)
    }
}

fn add<K: Ord>(sums: &mut BTreeMap<K, i64>, key: K, tonnes: i64) -> i64 {
    let sum = sums.entry(key).or_default();
    *sum = sum.saturating_add(tonnes);
    *sum
}

impl Entitlements {
    pub(super) fn receive(&mut self, holding: (u64, Instrument), tonnes: i64) {
        add(&mut self.received, holding, tonnes);
    }

    pub(super) fn ordered_under(&self, account: u64, document: &str) -> Option<i64> {
        self.orders.get(&(account, compared_text(document))).copied()
    }

    pub(crate) fn check_not_finalized(&self, account: u64, vintage: Instrument) -> CheckResult {
        let is_final = self.finalized.contains_key(&(account, vintage));
        same(format!("whether account {account} has its final allocation"), false, is_final)
    }

    /// Returns the tonnes that are still to be withheld from a firm's allocations.
    pub(crate) fn remaining(&self, account: u64) -> i64 {
        self.remaining.get(&account).copied().unwrap_or(0)
    }
}

fn remaining_of(account: u64) -> String {
    format!("deductions that remain for account {account}, in tonnes")
}

impl Auditor {
    /// Books an event that changes a firm's allocation or its deductions. Other events are ignored.
    pub(crate) fn take_entitlement(&mut self, event: &Event) -> CheckResult {
        let is_of_file = self.compliance.files.applying_for().is_some();
        let books = &mut self.compliance.entitlements;
        match event.what {
            EventKind::Allocated { allocated, .. } => {
                books.counted += 1;
                let is_recall = allocated == AllocationKind::Recall;
                for posting in &event.postings {
                    if let Posting::Goods { account, instrument, tonnes, .. } = *posting
                        && (tonnes < 0) == is_recall
                    {
                        add(&mut books.received, (account, instrument), tonnes);
                        // A single allocation withholds nothing, so it would bypass the deductions.
                        if !is_recall && !is_of_file {
                            same(remaining_of(account), 0, books.remaining(account))?;
                        }
                    }
                }
            }
            EventKind::SurrenderEntrusted { account, instrument, allocation, .. } => {
                books.counted += 1;
                if allocation != 0 {
                    same(remaining_of(account), 0, books.remaining(account))?;
                }
                let given =
                    in_account(&event.postings).map_or(0, |(.., less)| less.saturating_neg());
                add(&mut books.received, (account, instrument), given);
            }
            EventKind::ExcessReturned { surrender, account, .. }
                if self.compliance.entrusted_from.contains_key(&surrender) =>
            {
                if let Some((_, instrument, tonnes)) = in_account(&event.postings) {
                    add(&mut books.received, (account, instrument), tonnes.saturating_neg());
                }
            }
            EventKind::DeductionOrdered { account, tonnes, ref document, .. } => {
                books.orders.insert((account, compared_text(document)), tonnes);
                add(&mut books.remaining, account, tonnes);
            }
            EventKind::DeductionWithheld { account, instrument, tonnes, remaining } => {
                add(&mut books.withheld, (account, instrument), tonnes);
                let left = add(&mut books.remaining, account, tonnes.saturating_neg());
                same(remaining_of(account), left, remaining)?;
                between(remaining_of(account), (0, i64::MAX), left)?;
            }
            EventKind::AllocationFinalized { account, instrument, tonnes, .. } => {
                books.finalized.insert((account, instrument), tonnes);
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn entitlement(&self, account: u64, vintage: Instrument) -> Entitlement {
        let (books, key) = (&self.compliance.entitlements, (account, vintage));
        let tonnes = |sums: &BTreeMap<_, i64>| sums.get(&key).copied().unwrap_or(0);
        let is_complete = books.counted == self.events_of(&["Allocated", "SurrenderEntrusted"]);
        Entitlement {
            received: is_complete.then(|| tonnes(&books.received)),
            pending_recall: tonnes(&self.compliance.pending_recalls),
            withheld: tonnes(&books.withheld),
            deduction_remaining: books.remaining(account),
            finalized: books.finalized.get(&key).copied(),
        }
    }
}
