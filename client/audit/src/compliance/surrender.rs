//! Audits surrenders: each is decided once, uses exactly the allowances set aside for it, and never
//! exceeds the obligation.

use registry_wording::text;

use super::{Compliance, InForce, Owed};
use crate::auditor::Auditor;
use crate::cluster::FINANCIAL_CONTROLS;
use crate::controls::actors::institution;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{Instrument, PositionPart};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::numbering::follows;
use crate::parameters::share_rounded_down;
use crate::settlement::day::State;
use crate::state::stored_books::{kept, kept_variants};

/// The stage of a surrender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The firm has asked another holder to provide the allowances, and awaits its response.
    /// Nothing counts towards the obligation yet.
    Asked,
    /// Awaiting the province's decision.
    Pending,
    /// Awaiting confirmation by the CCER registry. Only offsets reach this stage.
    Confirming,
    Decided,
}

kept_variants!(Stage: Asked, Pending, Confirming, Decided);

#[derive(Clone, Copy, Debug)]
pub(super) struct Application {
    /// The firm that has the obligation.
    pub(super) account: u64,
    pub(super) helper: Option<u64>,
    /// The province that received the application, even if the firm has moved since.
    pub(super) province: u8,
    pub(super) year: u64,
    pub(super) instrument: Instrument,
    pub(super) tonnes: i64,
    pub(super) stage: Stage,
}

kept!(Application: account, helper, province, year, instrument, tonnes, stage);

impl Application {
    /// Checks that the event sets aside exactly this application's tonnes (`sign` 1), or releases
    /// them (`sign` -1).
    pub(super) fn check_set_aside(&self, event: &Event, number: u64, sign: i64) -> CheckResult {
        let (of, code, tonnes) = set_aside(event)?;
        let what = label!("account, instrument and quantity of surrender {number}");
        let giver = self.helper.unwrap_or(self.account);
        let expected = format!("{giver} {} {}", self.instrument, self.tonnes);
        same(what, expected, format!("{of} {code} {}", tonnes.saturating_mul(sign)))
    }

    /// Checks that this application plus the `counted` tonnes exceeds neither the obligation nor
    /// the CCER limit.
    pub(super) fn check_fits_obligation(
        &self,
        owed: i64,
        mut counted: [i128; 2],
        in_force: InForce<'_>,
    ) -> CheckResult {
        let (account, owed) = (self.account, i128::from(owed));
        counted[self.kind()] += i128::from(self.tonnes);
        let [allowances, reductions] = counted;
        let share_bp = in_force.parameters.ccer_share_bp(self.year, in_force.today);
        let limit = share_rounded_down(owed, share_bp);
        if self.instrument.vintage().is_none() && reductions > limit {
            let what = label!("CCER that account {account} uses as an offset, in tonnes");
            return Err(Violation::new(
                what,
                text!("at most {limit} t, because the obligation is {owed} t"),
                reductions,
            ));
        }
        let all = allowances + reductions;
        if all <= owed {
            return Ok(());
        }
        let what = label!("total quantity that account {account} surrenders");
        Err(Violation::new(what, text!("at most {owed}"), all))
    }

    /// Returns 0 for an allowance and 1 for CCER.
    pub(super) fn kind(&self) -> usize {
        usize::from(self.instrument.vintage().is_none())
    }
}

impl Owed {
    /// Returns the tonnes surrendered, including approved offsets that await the CCER registry.
    pub(super) fn approved(&self) -> [i128; 2] {
        [self.surrendered[0], self.surrendered[1] + self.confirming]
    }

    /// Returns the tonnes surrendered or applied for.
    pub(super) fn asked(&self) -> [i128; 2] {
        [0, 1].map(|kind| self.surrendered[kind] + self.pending[kind])
    }
}

impl Compliance {
    /// Audits an application in which a firm sets aside its own holdings.
    pub(super) fn apply(
        &mut self,
        event: &Event,
        (number, province, year): (u64, u8, u64),
        in_force: InForce<'_>,
    ) -> CheckResult {
        let (account, instrument, tonnes) = set_aside(event)?;
        let (helper, stage) = (None, Stage::Pending);
        let new = Application { account, helper, province, year, instrument, tonnes, stage };
        self.add_surrender(number, new)?;
        in_force.check_serves(instrument, year)?;
        self.count_pending(&new, in_force)
    }

    /// Audits the province's decision on a surrender of the firm's own holdings.
    pub(super) fn decide_own(
        &mut self,
        event: &Event,
        number: u64,
        approved: bool,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let asked = self.advance(number, Stage::Pending, Stage::Decided)?;
        same(
            label!("whether another holder provides the allowances for surrender {number}"),
            false,
            asked.helper.is_some(),
        )?;
        same(
            label!("whether surrender {number} uses an offset"),
            false,
            self.offsets.has_surrender(number),
        )?;
        asked.check_set_aside(event, number, -1)?;
        self.count_decided(&asked, approved, in_force)
    }

    /// Records a new surrender. All kinds of surrender share one sequence of numbers.
    pub(super) fn add_surrender(&mut self, number: u64, new: Application) -> CheckResult {
        follows("number of a new surrender", self.surrenders.last_number(), number)?;
        let what = label!("province of account {}", new.account);
        same(what, self.province_of(new.account)?, new.province)?;
        self.surrenders.push(number, new);
        Ok(())
    }

    pub(super) fn application(&self, number: u64) -> Option<&Application> {
        self.surrenders.find(number)
    }

    /// Checks that the province which received an application decides it, either directly or with a
    /// compliance file.
    pub(super) fn by_its_province(&self, event: &Event, asked: &Application) -> CheckResult {
        match self.files.applying_for() == Some(asked.province) {
            true => Ok(()),
            false => same(
                "actor",
                format!("province/{}", asked.province).as_str(),
                institution(&event.actor),
            ),
        }
    }

    /// Moves a surrender from the stage `from` to the stage `to`.
    pub(super) fn advance(
        &mut self,
        number: u64,
        from: Stage,
        to: Stage,
    ) -> CheckResult<Application> {
        let found = self.surrenders.find_mut(number);
        let Some(asked) = found.filter(|asked| asked.stage == from) else {
            let expected = match from {
                Stage::Asked => "a surrender that awaits the other holder's response",
                Stage::Pending | Stage::Confirming | Stage::Decided => {
                    "a surrender that awaits this decision"
                }
            };
            return Err(Violation::new("surrender", expected, number));
        };
        asked.stage = to;
        Ok(*asked)
    }

    /// Returns the firm's obligation for the year of a surrender.
    pub(super) fn owed_for(&mut self, asked: &Application) -> CheckResult<&mut Owed> {
        let Application { account, year, .. } = *asked;
        let missing = || {
            Violation::new(text!("emissions of account {account} in {year}"), "verified", "none")
        };
        self.owed.get_mut(&(year, account)).ok_or_else(missing)
    }

    /// Checks that an application fits within the firm's remaining obligation, after subtracting
    /// the tonnes already surrendered or applied for.
    pub(super) fn check_open(&mut self, asked: &Application, in_force: InForce<'_>) -> CheckResult {
        let owed = self.owed_for(asked)?;
        asked.check_fits_obligation(owed.tonnes, owed.asked(), in_force)
    }

    pub(super) fn count_pending(
        &mut self,
        asked: &Application,
        in_force: InForce<'_>,
    ) -> CheckResult {
        self.check_open(asked, in_force)?;
        self.owed_for(asked)?.pending[asked.kind()] += i128::from(asked.tonnes);
        Ok(())
    }

    /// Books the decision on an application. An approval is checked against the obligation again.
    pub(super) fn count_decided(
        &mut self,
        asked: &Application,
        approved: bool,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let owed = self.owed_for(asked)?;
        owed.pending[asked.kind()] -= i128::from(asked.tonnes);
        if approved {
            asked.check_fits_obligation(owed.tonnes, owed.approved(), in_force)?;
            owed.surrendered[asked.kind()] += i128::from(asked.tonnes);
        }
        Ok(())
    }
}

impl Auditor {
    /// Checks a surrender of allowances that were bought today. This is allowed only while no
    /// settlement day accepts trades, and only if the firm also surrenders its whole `registered`
    /// position.
    pub(crate) fn check_surrendered_purchase(&self, event: &Event) -> CheckResult {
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

/// Returns the account, instrument and tonnes of the event's posting to `pending_out`. The tonnes
/// are positive when a firm applies to surrender, and negative when the application is decided.
pub(crate) fn set_aside(event: &Event) -> CheckResult<(u64, Instrument, i64)> {
    let waits = event.postings.iter().find_map(|posting| match *posting {
        Posting::Goods { account, instrument, part: PositionPart::PendingOut, tonnes } => {
            Some((account, instrument, tonnes))
        }
        _ => None,
    });
    waits.ok_or_else(|| Violation::new("postings", "a posting to the pending-out position", "none"))
}
