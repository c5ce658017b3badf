//! Imports, files, single commands, corrections and changes of accounts come in a random order, and
//! every firm must end with exactly its entitlement.
//!
//! The test never reads the ledger's entitlements. It counts a firm's real holdings, and adds the
//! allowances that it saw leave the account. `REGISTRY_MODEL_SEED` chooses the first seed.

mod registry;
mod steps;

use std::collections::{BTreeMap, BTreeSet};

use registry_audit::{EventKind as What, GoodsPot, Posting};
use registry_chaos_tests::model::Rng;
use registry_ledger::journal::Event;
use registry_ledger::{AccountId, ComplianceStep, FileHeader};

use self::registry::Registry;
use self::steps::STEPS;
use crate::markets::number_from;

const YEARS: u64 = 60;
const STEPS_PER_YEAR: u64 = 200;
/// The events and situations that must occur, in addition to the success of every step.
const CASES: [&str; 8] = [
    "AllocationReversed",
    "SurrenderReversed",
    "DeductionWithheld",
    "PendingRecallSet",
    "EntitlementInherited",
    "refused row",
    "blocked excess",
    "listed excess",
];

/// The test's own knowledge of an open emitter, in tonnes.
#[derive(Default)]
struct Firm {
    /// The allocated allowances that are not in the account, minus holdings of another origin.
    elsewhere: i64,
    withheld: i64,
    due: Option<i64>,
    /// The previous system's pre-allocation, until officers have stated it.
    uncarried: Option<i64>,
    /// The number of the firm's emissions record.
    emissions: Option<u64>,
    /// The number of the firm's latest entrusted surrender.
    surrender: Option<u64>,
    /// The firm's allocations, recalls and entrusted surrenders.
    bookings: Vec<Event>,
}

/// An uploaded compliance file with one row.
struct File {
    id: u64,
    header: FileHeader,
    account: AccountId,
    tonnes: i64,
}

struct Year {
    rng: Rng,
    registry: Registry,
    firms: BTreeMap<AccountId, Firm>,
    unapproved: Vec<File>,
    cases: BTreeSet<&'static str>,
}

impl Year {
    fn firm(&mut self, account: AccountId) -> &mut Firm {
        self.firms.get_mut(&account).unwrap()
    }

    fn held(&self, account: AccountId) -> i64 {
        let holdings = self.registry.ledger.account(account).unwrap().holdings;
        holdings.iter().map(|(_, held)| held.registered.0 + held.trading.0).sum()
    }

    /// Returns the allocated tonnes that a firm need not give back.
    fn kept(&self, account: AccountId) -> i64 {
        let owed: i64 = self.registry.ledger.pending_recalls_of(account).map(|(_, it)| it.0).sum();
        self.held(account) + self.firms[&account].elsewhere - owed
    }

    fn allocated(&self, account: AccountId) -> i64 {
        self.kept(account) + self.firms[&account].withheld
    }

    /// Takes note of the latest events, which concern one firm. Returns whether a row was refused.
    fn observe(&mut self, account: AccountId) -> bool {
        let events = std::mem::take(&mut self.registry.events);
        let Some(firm) = self.firms.get_mut(&account) else { return false };
        let mut is_refused = false;
        for event in events {
            for posting in &event.postings {
                if let Posting::GoodsPot { pot: GoodsPot::Surrendered, tonnes, .. } = posting {
                    firm.elsewhere += tonnes;
                }
            }
            match event.what {
                What::DeductionWithheld { tonnes, .. } => firm.withheld += tonnes,
                What::EmissionsRecorded { emissions, .. }
                | What::EmissionsCorrected { emissions, .. } => firm.emissions = Some(emissions),
                What::SurrenderEntrusted { surrender, .. } => firm.surrender = Some(surrender),
                What::FilePartApplied { ref refused, .. } => is_refused |= !refused.is_empty(),
                _ => {}
            }
            if matches!(event.what, What::Allocated { .. } | What::SurrenderEntrusted { .. }) {
                firm.bookings.push(Event::from_bytes(&event.to_bytes()).unwrap());
            }
        }
        is_refused
    }

    /// Returns one of the newest firms, so that many steps meet in one firm.
    fn any_firm(&mut self) -> AccountId {
        let newest: Vec<_> = self.firms.keys().rev().take(4).copied().collect();
        *self.rng.pick(&newest).unwrap()
    }

    fn play(&mut self) {
        for _ in 0..STEPS_PER_YEAR {
            let ((name, step), account) = (*self.rng.pick(STEPS).unwrap(), self.any_firm());
            if step(self, account).is_some() {
                self.cases.insert(name);
            }
            self.observe(account);
        }
    }

    /// Checks the audit's list of excesses. The province then decides the missing final
    /// allocations, and repeats those that corrections have upset.
    fn finish(&mut self) {
        while !self.unapproved.is_empty() {
            self.approve_any_file();
        }
        let accounts: Vec<_> = self.firms.keys().copied().collect();
        for &account in &accounts {
            self.carry(account);
        }
        let listed = self.registry.auditor.over_allocations();
        for &account in &accounts {
            let (due, allocated) = (self.firm(account).due, self.allocated(account));
            let excess = due.map(|due| allocated - due).filter(|excess| *excess > 0);
            let line = listed.iter().find(|it| it.account == u64::from(account.0));
            assert_eq!(line.map(|it| it.excess_tonnes), excess, "{account:?}");
            self.cases.extend(excess.map(|_| "listed excess"));
            if due != Some(allocated) {
                self.record_emissions(account);
                let tonnes = due.unwrap_or_else(|| self.rng.between(0, 1_000));
                let file = self.upload(account, ComplianceStep::FinalAllocation, tonnes).unwrap();
                self.approve(file).unwrap();
            }
        }
        for account in accounts {
            assert_eq!(Some(self.allocated(account)), self.firms[&account].due, "{account:?}");
        }
        self.registry.ledger.check_invariants().unwrap();
    }
}

#[test]
fn every_firm_ends_with_exactly_its_entitlement() {
    let (first, mut cases) = (number_from("REGISTRY_MODEL_SEED", 1), BTreeSet::<&str>::new());
    for seed in first..first + YEARS {
        let played = std::panic::catch_unwind(|| {
            let mut year = Year::new(seed);
            year.play();
            year.finish();
            year.cases.extend(year.registry.auditor.counts().kinds.keys().copied());
            year.cases
        });
        cases.extend(played.unwrap_or_else(|_| {
            panic!(
                "REGISTRY_MODEL_SEED={seed} cargo test -p registry-chaos-tests --test model mixed"
            )
        }));
    }
    let wanted = STEPS.iter().map(|(name, _)| *name).chain(CASES);
    let missing: Vec<_> = wanted.filter(|case| !cases.contains(case)).collect();
    assert!(missing.is_empty(), "never occurred: {missing:?}");
}
