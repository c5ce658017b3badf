//! Audits entrusted surrenders, which a province makes for a firm with allowances from the
//! province's own account.
//!
//! The allowances first cover the firm's unmet obligation, and the firm receives the remainder.

use super::surrender::{Application, Stage};
use super::{Compliance, InForce, given, goods_of, next};
use crate::books::Books;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::AllocationKind;
use crate::journal::event::{Event, EventKind};

impl Compliance {
    pub(super) fn entrust(
        &mut self,
        event: &Event,
        books: &Books,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let EventKind::SurrenderEntrusted {
            surrender,
            account,
            province,
            year,
            instrument,
            tonnes,
            allocation,
            ..
        } = event.what
        else {
            return Ok(());
        };
        let (giver, _, less) = goods_of(&given(event))?;
        self.check_province(giver, province, AllocationKind::TrueUp)?;
        self.allocates(giver, books)?;
        let (helper, stage) = (None, Stage::Decided);
        let new = Application { account, helper, province, year, instrument, tonnes, stage };
        self.add_surrender(surrender, new)?;
        self.entrusted_from.insert(surrender, giver);
        in_force.check_allowance_serves(instrument, year)?;

        let owed = self.owed_for(&new)?;
        let open = i128::from(owed.tonnes) - owed.asked().iter().sum::<i128>();
        let withheld = -i128::from(less);
        let what = label!("quantity that the province surrenders for account {account}");
        same(what, withheld.min(open.max(0)), tonnes.into())?;
        owed.surrendered[0] += i128::from(tonnes);
        match withheld > tonnes.into() {
            true => next("allocation", &mut self.allocations, allocation),
            false => same(
                "allocation number (0 if the surrender leaves no allowances to allocate to \
                     the firm)",
                0,
                allocation,
            ),
        }
    }
}
