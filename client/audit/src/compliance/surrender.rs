//! Surrenders: each is decided once, with what was set aside, and never more than is owed.

use super::{Compliance, InForce, Owed};
use crate::auditor::Auditor;
use crate::cluster::FINANCIAL_CONTROLS;
use crate::code::{Instrument, PositionPart};
use crate::day::State;
use crate::event::{Event, EventKind};
use crate::finding::{Checked, Wrong, same};
use crate::kept::{kept, kept_variants};
use crate::parameters::share_rounded_down;
use crate::posting::Posting;

/// Where a surrender stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Waits for its helper; nothing is counted.
    Asked,
    /// Waits for its province.
    Pending,
    /// Of an offset: waits for the other registry.
    Confirming,
    Decided,
}

kept_variants!(Stage: Asked, Pending, Confirming, Decided);

#[derive(Clone, Copy, Debug)]
pub(super) struct Application {
    /// Who owes.
    pub(super) account: u64,
    pub(super) helper: Option<u64>,
    /// The one that was asked, wherever the firm has moved since.
    pub(super) province: u8,
    pub(super) year: u64,
    pub(super) instrument: Instrument,
    pub(super) tonnes: i64,
    pub(super) stage: Stage,
}

kept!(Application: account, helper, province, year, instrument, tonnes, stage);

impl Application {
    /// That the event sets exactly its tonnes aside (`sign` 1), or ends that (-1).
    pub(super) fn check_set_aside(&self, event: &Event, number: u64, sign: i64) -> Checked {
        let (of, code, tonnes) = set_aside(event)?;
        let what = format!("account, instrument and tonnes of surrender {number}");
        let giver = self.helper.unwrap_or(self.account);
        let expected = format!("{giver} {} {}", self.instrument, self.tonnes);
        same(what, expected, format!("{of} {code} {}", tonnes.saturating_mul(sign)))
    }

    /// That the obligation has room for it beside what is `counted`.
    pub(super) fn check_room(
        &self,
        owed: i64,
        mut counted: [i128; 2],
        in_force: InForce<'_>,
    ) -> Checked {
        let (account, owed) = (self.account, i128::from(owed));
        counted[self.kind()] += i128::from(self.tonnes);
        let [allowances, reductions] = counted;
        let share_bp = in_force.parameters.ccer_share_bp(self.year, in_force.today);
        let limit = share_rounded_down(owed, share_bp);
        if self.instrument.vintage().is_none() && reductions > limit {
            let what = format!("reductions that account {account} gives, tonnes");
            return Err(Wrong::new(what, format!("at most {limit} of {owed}"), reductions));
        }
        let all = allowances + reductions;
        if all <= owed {
            return Ok(());
        }
        let what = format!("tonnes that account {account} surrenders");
        Err(Wrong::new(what, format!("at most {owed}"), all))
    }

    /// 0 for an allowance, 1 for a reduction.
    pub(super) fn kind(&self) -> usize {
        usize::from(self.instrument.vintage().is_none())
    }
}

impl Owed {
    /// Surrendered, or about to be by the other registry.
    pub(super) fn approved(&self) -> [i128; 2] {
        [self.surrendered[0], self.surrendered[1] + self.confirming]
    }

    /// Surrendered or applied for.
    pub(super) fn asked(&self) -> [i128; 2] {
        [0, 1].map(|kind| self.surrendered[kind] + self.pending[kind])
    }
}

impl Compliance {
    /// A firm sets its own tonnes aside.
    pub(super) fn apply(
        &mut self,
        event: &Event,
        (number, province, year): (u64, u8, u64),
        in_force: InForce<'_>,
    ) -> Checked {
        let (account, instrument, tonnes) = set_aside(event)?;
        let (helper, stage) = (None, Stage::Pending);
        let new = Application { account, helper, province, year, instrument, tonnes, stage };
        self.add_surrender(number, new)?;
        in_force.check_serves(instrument, year)?;
        self.count_pending(&new, in_force)
    }

    /// The province decides about a firm's own tonnes.
    pub(super) fn decide_own(
        &mut self,
        event: &Event,
        number: u64,
        approved: bool,
        in_force: InForce<'_>,
    ) -> Checked {
        let asked = self.advance(number, Stage::Pending, Stage::Decided)?;
        same(format!("whether surrender {number} has a helper"), false, asked.helper.is_some())?;
        same(
            format!("whether surrender {number} is of an offset"),
            false,
            self.offsets.has_surrender(number),
        )?;
        asked.check_set_aside(event, number, -1)?;
        self.count_decided(&asked, approved, in_force)
    }

    /// All ways to surrender share one row of numbers.
    pub(super) fn add_surrender(&mut self, number: u64, new: Application) -> Checked {
        same("number of a new surrender", self.surrenders.len() as u64 + 1, number)?;
        let what = format!("province of account {}", new.account);
        same(what, self.province_of(new.account)?, new.province)?;
        self.givers_known_from.get_or_insert(number);
        self.surrenders.push(new);
        Ok(())
    }

    /// Takes a surrender from one stage to another.
    pub(super) fn advance(&mut self, number: u64, from: Stage, to: Stage) -> Checked<Application> {
        let place = number.checked_sub(1).and_then(|place| usize::try_from(place).ok());
        let found = place.and_then(|place| self.surrenders.get_mut(place));
        let Some(asked) = found.filter(|asked| asked.stage == from) else {
            let expected = match from {
                Stage::Asked => "one that waits for its helper",
                Stage::Pending | Stage::Confirming | Stage::Decided => "one that is open",
            };
            return Err(Wrong::new("surrender", expected, number));
        };
        asked.stage = to;
        Ok(*asked)
    }

    /// What the firm owes for the year of a surrender.
    pub(super) fn owed_for(&mut self, asked: &Application) -> Checked<&mut Owed> {
        let Application { account, year, .. } = *asked;
        let missing =
            || Wrong::new(format!("emissions of account {account} in {year}"), "verified", "none");
        self.owed.get_mut(&(year, account)).ok_or_else(missing)
    }

    /// That it is no more than the firm has neither surrendered nor applied for.
    pub(super) fn check_open(&mut self, asked: &Application, in_force: InForce<'_>) -> Checked {
        let owed = self.owed_for(asked)?;
        asked.check_room(owed.tonnes, owed.asked(), in_force)
    }

    pub(super) fn count_pending(&mut self, asked: &Application, in_force: InForce<'_>) -> Checked {
        self.check_open(asked, in_force)?;
        self.owed_for(asked)?.pending[asked.kind()] += i128::from(asked.tonnes);
        Ok(())
    }

    /// An approval looks at the obligation again.
    pub(super) fn count_decided(
        &mut self,
        asked: &Application,
        approved: bool,
        in_force: InForce<'_>,
    ) -> Checked {
        let owed = self.owed_for(asked)?;
        owed.pending[asked.kind()] -= i128::from(asked.tonnes);
        if approved {
            asked.check_room(owed.tonnes, owed.approved(), in_force)?;
            owed.surrendered[asked.kind()] += i128::from(asked.tonnes);
        }
        Ok(())
    }
}

impl Auditor {
    /// A surrender takes today's purchases only when no day accepts trades, and only after all of
    /// the registered position.
    pub(crate) fn check_surrendered_purchase(&self, event: &Event) -> Checked {
        let purchase = event.postings.iter().find_map(|posting| match *posting {
            Posting::Goods { part: PositionPart::PendingIn, tonnes, .. } => Some(tonnes),
            _ => None,
        });
        let (EventKind::SurrenderApplied { .. }, Some(less)) = (&event.what, purchase) else {
            return Ok(());
        };
        let (account, instrument, tonnes) = set_aside(event)?;
        let is_allowed = self.cluster.rules_version() >= FINANCIAL_CONTROLS
            && self.day.as_ref().is_none_or(|day| day.state != State::Open)
            && self.books.tonnes(account, instrument, PositionPart::Registered) == tonnes + less;
        same("whether today's purchases can be surrendered", true, is_allowed)
    }
}

/// The line of what waits: more when it is asked, less when it is decided.
pub(crate) fn set_aside(event: &Event) -> Checked<(u64, Instrument, i64)> {
    let waits = event.postings.iter().find_map(|posting| match *posting {
        Posting::Goods { account, instrument, part: PositionPart::PendingOut, tonnes } => {
            Some((account, instrument, tonnes))
        }
        _ => None,
    });
    waits.ok_or_else(|| Wrong::new("postings", "tonnes pending out", "none"))
}
