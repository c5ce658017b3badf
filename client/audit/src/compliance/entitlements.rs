//! Tracks how much of each vintage is due to a firm, and how much was given, withheld and recalled.
//!
//! The figures follow from the events alone, so the audit and the exceptions report share them.
//! The module `checks` has the rules that the audit enforces.

mod checks;

use std::collections::{BTreeMap, BTreeSet};

use super::goods::in_account;
use crate::cluster::activated_version;
use crate::controls::documents::compared_text;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{AllocationKind, Instrument, TransferCause};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

/// An account and a vintage.
type Key = (u64, Instrument);

#[derive(Clone, Debug, Default)]
pub(crate) struct Entitlements {
    /// The tonnes that a province allocated to a firm or surrendered for it, minus recalls.
    received: BTreeMap<Key, i64>,
    withheld: BTreeMap<Key, i64>,
    finalized: BTreeMap<Key, i64>,
    /// The tonnes that are still to be withheld, by account.
    remaining: BTreeMap<u64, i64>,
    /// The quantity of each deduction, by account and normalized document.
    orders: BTreeMap<(u64, String), i64>,
    pending_recalls: BTreeMap<Key, i64>,
    /// The given, the withheld and the due tonnes from before the firm's import.
    carried: BTreeMap<Key, (i64, i64, Option<i64>)>,
    /// The given and the withheld tonnes that passed from other firms, or to them if negative.
    inherited: BTreeMap<Key, (i64, i64)>,
    /// The opening balances of which officers have not stated whether they were an allocation.
    unexplained: BTreeMap<Key, i64>,
    /// The number and the time of the latest event that stated a final allocation.
    due_since: BTreeMap<Key, (u64, i64)>,
    /// The numbers of the entrusted surrenders.
    entrusted: BTreeSet<u64>,
    /// The completed recalls, minus their reversals.
    recalled: BTreeMap<Key, i64>,
    /// The completed and pending recalls that do not count against the allocation.
    uncounted: BTreeMap<Key, i64>,
    /// Whether the rules in force have uncounted recalls.
    has_uncounted: bool,
    /// The postings of the reversal whose follow-up events are being read.
    reversal: Vec<Posting>,
}

kept!(
    Entitlements: received, withheld, finalized, remaining, orders, pending_recalls, carried,
    inherited, unexplained, due_since, entrusted, recalled, uncounted, has_uncounted;
    without reversal
);

/// A firm that was given more of a vintage than its final allocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OverAllocation {
    /// The firm's account.
    pub account: u64,
    /// The vintage.
    pub instrument: Instrument,
    /// The final allocation.
    pub due_tonnes: i64,
    /// The tonnes above the final allocation that no pending recall covers.
    pub excess_tonnes: i64,
    /// The opening balance that counts as given until officers state where it came from.
    pub unexplained_tonnes: i64,
    /// The number of the latest event that stated a final allocation.
    pub event: u64,
    /// The ledger time of that event.
    pub ledger_time_ms: i64,
}

/// A firm's allocation of one vintage so far, in tonnes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entitlement {
    /// Allocations, entrusted surrenders, and carried and inherited tonnes, minus recalls.
    received: i64,
    unexplained: i64,
    uncounted: i64,
    pub(super) pending_recall: i64,
    pub(super) withheld: i64,
    /// The deductions that are still to be withheld from any vintage.
    pub(super) deduction_remaining: i64,
    pub(crate) finalized: Option<i64>,
}

impl Entitlement {
    /// Returns the tonnes that the firm has received and need not give back.
    pub(super) fn kept(&self) -> i64 {
        self.received.saturating_sub(self.pending_recall).saturating_add(self.uncounted).max(0)
    }

    /// Returns the allocation before deductions.
    pub(super) fn given(&self) -> i64 {
        self.kept().saturating_add(self.withheld)
    }
}

fn add<K: Ord>(sums: &mut BTreeMap<K, i64>, key: K, tonnes: i64) {
    let sum = sums.entry(key).or_default();
    *sum = sum.saturating_add(tonnes);
}

fn figure<V: Copy + Default>(figures: &BTreeMap<Key, V>, key: Key) -> V {
    figures.get(&key).copied().unwrap_or_default()
}

/// Returns the changes that postings make to the accounts' allowances.
fn movements(postings: &[Posting]) -> impl Iterator<Item = (Key, i64)> {
    postings.iter().filter_map(|posting| match *posting {
        Posting::Goods { account, instrument, tonnes, .. } => Some(((account, instrument), tonnes)),
        _ => None,
    })
}

impl Entitlements {
    pub(crate) fn record(&mut self, event: &Event) {
        if let Some((key, tonnes)) = self.receipt(event) {
            self.receive(&event.what, key, tonnes);
        }
        let origin = (event.number, event.ledger_time_ms);
        match event.what {
            E::AccountsLoaded { .. } => {
                for (key, tonnes) in movements(&event.postings) {
                    add(&mut self.unexplained, key, tonnes);
                }
            }
            E::Transferred { cause, .. } if cause != TransferCause::Court => {
                let moved: Vec<_> = movements(&event.postings).collect();
                for [(from, _), (to, tonnes)] in moved.as_chunks::<2>().0 {
                    self.share_unexplained(*from, *to, *tonnes);
                }
            }
            E::Reversed { .. } => self.reversal.clone_from(&event.postings),
            E::Approved { .. } => self.reversal.clear(),
            E::ClusterChanged { .. } => {
                self.has_uncounted |= activated_version(&event.what) == Some(checks::ENTITLEMENTS);
            }
            E::PendingRecallSet { account, instrument, tonnes, .. } => {
                self.pending_recalls.insert((account, instrument), tonnes);
                self.cap_uncounted((account, instrument));
            }
            E::DeductionOrdered { account, tonnes, ref document, .. } => {
                self.orders.insert((account, compared_text(document)), tonnes);
                add(&mut self.remaining, account, tonnes);
            }
            E::DeductionWithheld { account, instrument, tonnes, .. } => {
                add(&mut self.withheld, (account, instrument), tonnes);
                add(&mut self.remaining, account, tonnes.saturating_neg());
            }
            E::AllocationFinalized { account, instrument, tonnes, .. } => {
                self.finalized.insert((account, instrument), tonnes);
                self.due_since.insert((account, instrument), origin);
            }
            E::EntitlementCarried { account, instrument, given, withheld, due, .. } => {
                let earlier = figure(&self.carried, (account, instrument)).0;
                if let Some(tonnes) = self.uncounted.get_mut(&(account, instrument)) {
                    *tonnes -= given.saturating_sub(earlier).max(0).min(*tonnes);
                }
                self.carried.insert((account, instrument), (given, withheld, due));
                self.unexplained.remove(&(account, instrument));
                self.due_since.extend(due.map(|_| ((account, instrument), origin)));
            }
            E::EntitlementInherited { from, to, instrument, given, withheld } => {
                for (account, sign) in [(from, -1), (to, 1)] {
                    let sums = self.inherited.entry((account, instrument)).or_default();
                    sums.0 = sums.0.saturating_add(given.saturating_mul(sign));
                    sums.1 = sums.1.saturating_add(withheld.saturating_mul(sign));
                }
            }
            _ => {}
        }
    }

    /// Returns the tonnes that an event gives to a firm. They are negative if it takes them back.
    fn receipt(&self, event: &Event) -> Option<(Key, i64)> {
        // The first account in the postings of an entrusted surrender is the province's account.
        let from_province = |account: u64| {
            let (_, instrument, tonnes) = in_account(&event.postings)?;
            Some(((account, instrument), tonnes.saturating_neg()))
        };
        match event.what {
            E::Allocated { allocated, .. } => movements(&event.postings)
                .find(|(_, tonnes)| (*tonnes < 0) == (allocated == AllocationKind::Recall)),
            E::SurrenderEntrusted { account, .. } => from_province(account),
            E::ExcessReturned { surrender, account, .. } if self.entrusted.contains(&surrender) => {
                from_province(account)
            }
            E::AllocationReversed { account, .. } => {
                movements(&self.reversal).find(|(key, _)| key.0 == account)
            }
            E::SurrenderReversed { account, tonnes, is_pending: false, .. } => {
                Some(((account, in_account(&self.reversal)?.1), tonnes.saturating_neg()))
            }
            _ => None,
        }
    }

    fn receive(&mut self, what: &E, key: Key, tonnes: i64) {
        let firm = self.of(key);
        let excess = firm.pending_recall.saturating_sub(firm.received);
        let is_grant = tonnes > 0 && !matches!(what, E::AllocationReversed { .. });
        if self.has_uncounted && is_grant && excess > firm.uncounted {
            self.uncounted.insert(key, excess);
        }
        add(&mut self.received, key, tonnes);
        match *what {
            E::Allocated { allocated: AllocationKind::Recall, .. } => {
                add(&mut self.recalled, key, tonnes.saturating_neg());
                let pending = self.pending_recalls.entry(key);
                pending.and_modify(|owed| *owed = owed.saturating_add(tonnes).max(0));
            }
            E::AllocationReversed { pending_recall, .. } => {
                add(&mut self.recalled, key, -tonnes.max(0));
                self.pending_recalls.insert(key, pending_recall);
            }
            E::SurrenderEntrusted { surrender, .. } => {
                self.entrusted.insert(surrender);
            }
            _ => {}
        }
        self.cap_uncounted(key);
    }

    fn cap_uncounted(&mut self, key: Key) {
        let recalls =
            figure(&self.recalled, key).saturating_add(figure(&self.pending_recalls, key));
        self.uncounted.entry(key).and_modify(|tonnes| *tonnes = recalls.min(*tonnes));
    }

    /// Either party of a reorganisation may get the plant's final allocation, so the transferred
    /// part of an unexplained opening balance counts for both parties.
    fn share_unexplained(&mut self, from: Key, to: Key, transferred: i64) {
        let sender = self.of(from);
        if sender.finalized.is_none() && sender.unexplained > 0 {
            add(&mut self.unexplained, to, sender.unexplained.min(transferred));
        }
    }

    pub(crate) fn of(&self, key: Key) -> Entitlement {
        let (carried, inherited) = (figure(&self.carried, key), figure(&self.inherited, key));
        let sum = |parts: [i64; 3]| parts.into_iter().fold(0, i64::saturating_add);
        Entitlement {
            received: sum([figure(&self.received, key), carried.0, inherited.0]),
            unexplained: figure(&self.unexplained, key),
            uncounted: figure(&self.uncounted, key),
            pending_recall: figure(&self.pending_recalls, key),
            withheld: sum([figure(&self.withheld, key), carried.1, inherited.1]),
            deduction_remaining: self.remaining(key.0),
            finalized: self.finalized.get(&key).copied().or(carried.2),
        }
    }

    /// Returns the firms that were given more than is due, in order of account and vintage.
    pub(crate) fn over_allocations(&self) -> impl Iterator<Item = OverAllocation> {
        self.due_since.iter().filter_map(|(&(account, instrument), &(event, ledger_time_ms))| {
            let mut firm = self.of((account, instrument));
            let (due_tonnes, unexplained_tonnes) = (firm.finalized?, firm.unexplained);
            firm.received = firm.received.saturating_add(unexplained_tonnes);
            let excess_tonnes = firm.given().saturating_sub(due_tonnes);
            (excess_tonnes > 0).then_some(OverAllocation {
                account,
                instrument,
                due_tonnes,
                excess_tonnes,
                unexplained_tonnes,
                event,
                ledger_time_ms,
            })
        })
    }

    /// Returns the carried tonnes that count as a firm's first pre-allocation.
    pub(super) fn carried_pre_allocation(&self, key: Key) -> i64 {
        figure(&self.carried, key).0.max(0)
    }

    pub(super) fn ordered_under(&self, account: u64, document: &str) -> Option<i64> {
        self.orders.get(&(account, compared_text(document))).copied()
    }

    pub(crate) fn check_not_finalized(&self, account: u64, vintage: Instrument) -> CheckResult {
        let is_final = self.of((account, vintage)).finalized.is_some();
        same(label!("whether account {account} has its final allocation"), false, is_final)
    }

    /// Returns the tonnes that are still to be withheld from a firm's allocations.
    pub(crate) fn remaining(&self, account: u64) -> i64 {
        self.remaining.get(&account).copied().unwrap_or(0)
    }
}
