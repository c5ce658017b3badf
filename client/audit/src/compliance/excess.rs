//! Audits the return of allowances that were surrendered in excess of corrected emissions.

use registry_proto::registry::Obligation;
use registry_wording::text;

use super::surrender::{Application, Stage};
use super::{Compliance, Owed, goods_of};
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{GoodsPot, PositionPart};
use crate::journal::event::Event;
use crate::journal::posting::Posting;
use crate::pledge::must_post;

impl Owed {
    fn excess(&self) -> i128 {
        (self.surrendered.iter().sum::<i128>() - i128::from(self.tonnes)).max(0)
    }
}

impl Compliance {
    /// Returns an approved surrender that uses no offset, with its index in `surrenders`.
    pub(super) fn approved_surrender(&self, number: u64) -> CheckResult<(usize, Application)> {
        let is_returnable = !self.declined.contains(&number) && !self.offsets.has_surrender(number);
        let place = self.surrenders.index_of(number).unwrap_or(usize::MAX);
        let found =
            self.surrenders.get(place).filter(|it| is_returnable && it.stage == Stage::Decided);
        let none = || {
            Violation::new(
                "surrender",
                "an approved surrender of units held in this registry",
                number,
            )
        };
        Ok((place, *found.ok_or_else(none)?))
    }

    pub(crate) fn return_excess(&mut self, event: &Event, number: u64, firm: u64) -> CheckResult {
        let (place, approved) = self.approved_surrender(number)?;
        same(label!("firm whose obligation surrender {number} covers"), approved.account, firm)?;

        let (.., tonnes) = goods_of(&event.postings)?;
        let account = match self.entrusted_from.get(&number) {
            Some(province) => *province,
            None => approved.helper.unwrap_or(firm),
        };
        let (instrument, part) = (approved.instrument, PositionPart::Registered);
        let owed = self.owed_for(&approved)?;
        let most = owed.excess().min(approved.tonnes.into());
        between(label!("quantity returned from surrender {number}"), (1, most), tonnes.into())?;
        must_post(
            event,
            &[
                Posting::Goods { account, instrument, part, tonnes },
                Posting::GoodsPot { instrument, pot: GoodsPot::Surrendered, tonnes: -tonnes },
            ],
        )?;
        owed.surrendered[approved.kind()] -= i128::from(tonnes);
        self.surrenders[place].tonnes -= tonnes;
        Ok(())
    }

    pub(crate) fn compare_excess(&self, year: u64, found: &[Obligation]) -> CheckResult {
        found.iter().try_for_each(|line| {
            let excess = self.owed.get(&(year, line.account_id)).map_or(0, Owed::excess);
            let what =
                text!("excess surrender of account {} for {year}, in tonnes", line.account_id);
            same(what, excess, line.excess_tco2e.into())
        })
    }
}
