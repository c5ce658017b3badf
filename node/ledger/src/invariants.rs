//! The invariants that must hold after every entry, checked from scratch. Each topic checks its
//! own tables.

use crate::ledger::Ledger;

/// The number of items of each kind that an invariant check covered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InvariantReport {
    /// Accounts whose positions and cash were added up.
    pub accounts: u64,
    /// Holdings, counted once per account and instrument.
    pub holdings: u64,
    /// Instruments whose issued quantity was checked against the held and retired quantities.
    pub instruments: u64,
    /// Banks whose balance was checked against the sum of their customers' balances and their
    /// control accounts.
    pub banks: u64,
    /// Settlement days whose counters were checked against their trades.
    pub days: u64,
    /// Trades of the checked days.
    pub trades: u64,
    /// Pledges in any state.
    pub pledges: u64,
    /// Stored responses that were decoded and looked up in their index.
    pub answers: u64,
}

/// A violated invariant. The ledger must not continue.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("broken invariant: {0}")]
pub struct BrokenInvariant(pub String);

impl Ledger {
    /// Checks every invariant over the whole state.
    ///
    /// # Errors
    /// Returns the first violated invariant.
    pub fn check_invariants(&self) -> Result<InvariantReport, BrokenInvariant> {
        let mut report = self.check_conservation()?;
        self.check_withdrawals()?;
        self.check_accrued_fees()?;
        self.check_compliance()?;
        self.check_encumbered(&mut report)?;
        self.check_inclusive()?;
        self.check_repos()?;
        self.check_closed()?;
        self.check_reservations()?;
        self.check_days(&mut report)?;
        self.check_answers(&mut report)?;
        Ok(report)
    }

    /// Checks that allowances and money are conserved and that no balance is negative.
    ///
    /// This part of [`Ledger::check_invariants`] is cheap enough to run after every entry. Its cost
    /// is linear in the number of accounts.
    ///
    /// # Errors
    /// Returns the first violated invariant.
    pub fn check_conservation(&self) -> Result<InvariantReport, BrokenInvariant> {
        if let Some(fault) = self.corruption().or(self.inconsistency()) {
            return Err(BrokenInvariant(fault.to_string()));
        }
        let mut report = InvariantReport::default();
        self.check_holdings(&mut report)?;
        self.check_money(&mut report)?;
        Ok(report)
    }

    fn check_answers(&self, report: &mut InvariantReport) -> Result<(), BrokenInvariant> {
        for (ordinal, record) in self.answers.iter() {
            let stored = crate::records::answer::StoredAnswer::decode(&record)
                .map_err(|problem| BrokenInvariant(format!("answer {ordinal}: {problem}")))?;
            for stored in stored {
                count(&mut report.answers);
                ensure(self.answers.candidates(stored.key()).any(|it| it == ordinal), || {
                    format!("answer {ordinal} is not found under its request id")
                })?;
            }
        }
        let indexed = self.answers.by_request.len();
        ensure(u64::try_from(indexed) == Ok(report.answers), || {
            format!("{indexed} answers indexed, {} remembered", report.answers)
        })
    }
}

/// Increments `counter` and returns `true`.
pub(crate) fn count(counter: &mut u64) -> bool {
    *counter = counter.saturating_add(1);
    true
}

pub(crate) fn ensure(holds: bool, problem: impl FnOnce() -> String) -> Result<(), BrokenInvariant> {
    if holds { Ok(()) } else { Err(BrokenInvariant(problem())) }
}
