//! Audits allocations: they go from a province's own account to its firms, and pre-allocations are
//! capped.

use registry_wording::text;

use super::{Compliance, InForce, next};
use crate::books::Books;
use crate::cluster::DATED_PARAMETERS;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{AllocationKind, HolderKind, Instrument, Sector};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::parameters::share_rounded_down;

impl Compliance {
    pub(super) fn allocate(
        &mut self,
        event: &Event,
        books: &Books,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let EventKind::Allocated { allocation, province, allocated, .. } = event.what else {
            return Ok(());
        };
        next("allocation", &mut self.allocations, allocation)?;
        for posting in &event.postings {
            let Posting::Goods { account, instrument, tonnes, .. } = *posting else { continue };
            self.check_province(account, province, allocated)?;
            match allocated {
                AllocationKind::Recall => {
                    // Stop at zero. Otherwise a recall that exceeds the pre-allocated total would
                    // make room for larger pre-allocations later.
                    let pre_allocated = self.pre_allocated.entry((account, instrument));
                    pre_allocated.and_modify(|sum| *sum = (*sum + i128::from(tonnes)).max(0));
                    self.collect_pending_recall((account, instrument), tonnes.saturating_neg());
                }
                _ if tonnes < 0 => self.allocates(account, books)?,
                AllocationKind::PreAllocation => {
                    self.pre_allocate(account, instrument, tonnes, in_force)?;
                }
                AllocationKind::TrueUp => {}
            }
        }
        Ok(())
    }

    pub(super) fn check_province(
        &self,
        account: u64,
        province: u8,
        kind: AllocationKind,
    ) -> CheckResult {
        let of = self.province_of(account)?;
        same(label!("province of account {account} in the {kind}"), province, of)
    }

    /// Checks that the allocating account belongs to a province. The kind of an imported account is
    /// compared later with the kind that the node reports.
    pub(super) fn allocates(&mut self, account: u64, books: &Books) -> CheckResult {
        self.allocators.insert(account);
        let kind = books.account(account)?.holder.as_ref().and_then(|holder| holder.kind);
        same(
            "kind of the allocating account",
            HolderKind::Province,
            kind.unwrap_or(HolderKind::Province),
        )
    }

    /// Records a pre-allocation and checks its limit. Pre-allocations under older rules had no
    /// limit, but count towards the limit of later ones.
    fn pre_allocate(
        &mut self,
        account: u64,
        instrument: Instrument,
        tonnes: i64,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let sum = self.pre_allocated.entry((account, instrument)).or_default();
        *sum += i128::from(tonnes);
        let sum = *sum;
        match self.pre_allocation_limit(account, instrument, in_force) {
            Some(limit) if sum > limit => {
                let what = label!("quantity of {instrument} pre-allocated to account {account}");
                Err(Violation::new(what, text!("at most {limit}"), sum))
            }
            _ => Ok(()),
        }
    }

    /// Returns the most that a firm may be pre-allocated, or `None` if it has no limit.
    pub(super) fn pre_allocation_limit(
        &self,
        account: u64,
        instrument: Instrument,
        in_force: InForce<'_>,
    ) -> Option<i128> {
        let vintage =
            instrument.vintage().filter(|_| in_force.rules_version >= DATED_PARAMETERS)?;
        let emitted = self.last_emissions_before(vintage, account)?;
        // A firm in several sectors gets the highest share among its sectors.
        let share =
            |sector| in_force.parameters.pre_allocation_share_bp(vintage, sector, in_force.today);
        let share_bp =
            self.sectors_or(account, Sector::Power).into_iter().map(share).fold(0, i64::max);
        Some(share_rounded_down(emitted.into(), share_bp))
    }

    fn last_emissions_before(&self, year: u64, account: u64) -> Option<i64> {
        let ((first_year, _), _) = self.owed.first_key_value()?;
        let owed = (*first_year..year).rev().find_map(|year| self.owed.get(&(year, account)));
        owed.map(|owed| owed.tonnes)
    }
}
