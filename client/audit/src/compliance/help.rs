//! Audits surrenders made with another holder's allowances: the order of the steps, and the actor
//! of each step.

use registry_wording::text;

use super::surrender::{Application, Stage};
use super::{Compliance, InForce};
use crate::books::Books;
use crate::cluster::DELAYS_ARE_EXCUSED;
use crate::controls::actors::{by_officer_or, principal};
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::HolderKind;
use crate::journal::event::{Event, EventKind};

/// Maximum number of a firm's open requests that other holders surrender allowances on its behalf.
const MAX_WAITING: u64 = 16;

impl Compliance {
    pub(super) fn help(
        &mut self,
        event: &Event,
        books: &Books,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let principal = principal(event, in_force.rules_version);
        match event.what {
            EventKind::HelpAsked {
                surrender,
                account,
                helper,
                province,
                year,
                instrument,
                tonnes,
            } => {
                by_officer_or(principal, &[account])?;
                self.check_helper(helper, account, books)?;
                same("whether the requested quantity is positive", true, tonnes > 0)?;
                let (helper, stage) = (Some(helper), Stage::Asked);
                let new =
                    Application { account, helper, province, year, instrument, tonnes, stage };
                self.add_surrender(surrender, new)?;
                in_force.check_allowance_serves(instrument, year)?;
                self.check_open(&new, in_force)?;
                self.begin_waiting(account)
            }
            EventKind::HelpGiven { surrender, account } => {
                let asked = self.advance(surrender, Stage::Asked, Stage::Pending)?;
                let helper = helper_of(&asked, surrender, account)?;
                same("actor", format!("firm/{helper}").as_str(), principal)?;
                asked.check_set_aside(event, surrender, 1)?;
                in_force.check_serves(asked.instrument, asked.year)?;
                self.end_waiting(account);
                self.count_pending(&asked, in_force)
            }
            EventKind::HelpApproved { surrender, account } => {
                let asked = self.advance(surrender, Stage::Pending, Stage::Decided)?;
                helper_of(&asked, surrender, account)?;
                self.by_its_province(event, &asked)?;
                asked.check_set_aside(event, surrender, -1)?;
                self.count_decided(&asked, true, in_force)
            }
            EventKind::HelpDeclined { surrender, account, helper, .. } => {
                let was_given = !event.postings.is_empty();
                let stage = if was_given { Stage::Pending } else { Stage::Asked };
                let asked = self.advance(surrender, stage, Stage::Decided)?;
                let what = text!("account that provides the allowances for surrender {surrender}");
                same(what, helper_of(&asked, surrender, account)?, helper)?;
                if !was_given {
                    self.end_waiting(account);
                    return by_officer_or(principal, &[account, helper]);
                }
                self.by_its_province(event, &asked)?;
                asked.check_set_aside(event, surrender, -1)?;
                if in_force.rules_version >= DELAYS_ARE_EXCUSED {
                    self.refused_help.insert(surrender);
                }
                self.count_decided(&asked, false, in_force)
            }
            _ => Ok(()),
        }
    }

    /// Checks that the helper is neither the firm itself nor a province. An imported account is
    /// known to be a province's only after it has allocated.
    fn check_helper(&self, helper: u64, firm: u64, books: &Books) -> CheckResult {
        let kind = books.account(helper)?.holder.as_ref().and_then(|holder| holder.kind);
        let is_province = kind == Some(HolderKind::Province) || self.allocators.contains(&helper);
        match helper == firm || is_province {
            true => Err(Violation::new("helper", "another holder that is not a province", helper)),
            false => Ok(()),
        }
    }

    fn begin_waiting(&mut self, firm: u64) -> CheckResult {
        let waiting = self.waiting_for_help.entry(firm).or_default();
        *waiting += 1;
        if *waiting <= MAX_WAITING {
            return Ok(());
        }
        let what =
            text!("number of unanswered requests by account {firm} for help with a surrender");
        Err(Violation::new(what, text!("at most {MAX_WAITING}"), waiting))
    }

    fn end_waiting(&mut self, firm: u64) {
        self.waiting_for_help.entry(firm).and_modify(|waiting| *waiting -= 1);
    }
}

/// Returns the helper of a surrender, after checking that the surrender is for `firm`.
fn helper_of(asked: &Application, number: u64, firm: u64) -> CheckResult<u64> {
    same(label!("firm whose obligation surrender {number} covers"), asked.account, firm)?;
    asked.helper.ok_or_else(|| {
        Violation::new(
            "surrender",
            "a surrender for which another holder provides the allowances",
            number,
        )
    })
}
