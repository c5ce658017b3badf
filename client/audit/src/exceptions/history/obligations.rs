//! Each firm's verified emissions, and the tonnes that it has submitted against them.

use std::collections::BTreeMap;

use crate::journal::code::InstructionKind;
use crate::journal::event::{Event, EventKind as E};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

/// An account and a year of emissions.
type FirmYear = (u64, u64);

#[derive(Clone, Debug, Default)]
pub(crate) struct Obligations {
    obligations: BTreeMap<FirmYear, Obligation>,
    /// The undecided surrenders by number, with their submitted tonnes.
    pending: BTreeMap<u64, (FirmYear, i64)>,
    /// The surrender that each open instruction to the CCER registry will decide.
    instructions: BTreeMap<u64, u64>,
}

kept!(Obligations: obligations, pending, instructions);

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Obligation {
    /// The number of the current emissions record, after any corrections.
    entry: u64,
    pub(crate) verified_tonnes: i64,
    /// Tonnes that are surrendered or await a decision.
    pub(crate) submitted_tonnes: i64,
}

kept!(Obligation: entry, verified_tonnes, submitted_tonnes);

impl Obligations {
    pub(super) fn record(&mut self, event: &Event) {
        match event.what {
            E::EmissionsRecorded { emissions, account, year, tonnes, .. } => {
                self.verify((account, year), emissions, tonnes);
            }
            E::EmissionsCorrected { emissions, corrects, account, tonnes, .. } => {
                if let Some((year, _)) = self.by_entry(account, corrects) {
                    self.verify((account, year), emissions, tonnes);
                }
            }
            E::SurrenderApplied { surrender, year, .. } => {
                if let Some((account, tonnes)) = set_aside(event) {
                    self.submit(surrender, (account, year), tonnes);
                }
            }
            E::OffsetApplied { surrender, account, year, tonnes, .. } => {
                self.submit(surrender, (account, year), tonnes);
            }
            E::ExcessReturned { account, .. } => {
                self.return_excess(account, set_aside(event).map_or(0, |(_, tonnes)| tonnes));
            }
            E::SurrenderReversed { surrender, account, year, tonnes, is_pending } => {
                self.add((account, year), tonnes.saturating_neg());
                if is_pending {
                    self.submit(surrender, (account, year), tonnes);
                }
            }
            // A surrender by another holder counts only once that holder provides the allowances.
            E::HelpAsked { surrender, account, year, .. } => {
                self.submit(surrender, (account, year), 0);
            }
            E::HelpGiven { surrender, .. } => {
                if let (Some(&(firm_year, _)), Some((_, tonnes))) =
                    (self.pending.get(&surrender), set_aside(event))
                {
                    self.submit(surrender, firm_year, tonnes);
                }
            }
            E::SurrenderEntrusted { account, year, tonnes, .. } => {
                self.add((account, year), tonnes)
            }
            E::SurrenderApproved { surrender } | E::HelpApproved { surrender, .. } => {
                self.decide(surrender, true);
            }
            E::SurrenderDeclined { surrender, .. } | E::HelpDeclined { surrender, .. } => {
                self.decide(surrender, false);
            }
            E::OffsetInstructed { instruction, kind, surrender: Some(surrender), .. } => match kind
            {
                InstructionKind::Cancel => {
                    self.instructions.insert(instruction, surrender);
                }
                InstructionKind::Release => self.decide(surrender, false),
            },
            E::OffsetAnswered { instruction, refused, .. } => {
                if let Some(surrender) = self.instructions.remove(&instruction) {
                    self.decide(surrender, !refused);
                }
            }
            _ => {}
        }
    }

    /// Subtracts a returned excess. Its event does not name the year, so this uses the first year
    /// whose excess is at least the returned quantity.
    fn return_excess(&mut self, account: u64, tonnes: i64) {
        let has_excess = |(_, it): &(u64, Obligation)| {
            it.submitted_tonnes.saturating_sub(it.verified_tonnes) >= tonnes
        };
        let year = self.of_account(account).find(has_excess);
        if let Some((year, _)) = year {
            self.add((account, year), tonnes.saturating_neg());
        }
    }

    fn verify(&mut self, firm_year: FirmYear, entry: u64, tonnes: i64) {
        let obligation = self.obligations.entry(firm_year).or_default();
        (obligation.entry, obligation.verified_tonnes) = (entry, tonnes);
    }

    fn submit(&mut self, surrender: u64, firm_year: FirmYear, tonnes: i64) {
        self.pending.insert(surrender, (firm_year, tonnes));
        self.add(firm_year, tonnes);
    }

    fn decide(&mut self, surrender: u64, is_approved: bool) {
        if let Some((firm_year, tonnes)) = self.pending.remove(&surrender)
            && !is_approved
        {
            self.add(firm_year, tonnes.saturating_neg());
        }
    }

    fn add(&mut self, firm_year: FirmYear, tonnes: i64) {
        self.obligations.entry(firm_year).and_modify(|obligation| {
            obligation.submitted_tonnes = obligation.submitted_tonnes.saturating_add(tonnes);
        });
    }

    /// Returns an account's obligations with their years, earliest first.
    pub(crate) fn of_account(&self, account: u64) -> impl Iterator<Item = (u64, Obligation)> {
        let years = self.obligations.range((account, 0)..=(account, u64::MAX));
        years.map(|((_, year), obligation)| (*year, *obligation))
    }

    /// Returns the year and the obligation whose current emissions record has the number `entry`.
    pub(crate) fn by_entry(&self, account: u64, entry: u64) -> Option<(u64, Obligation)> {
        self.of_account(account).find(|(_, obligation)| obligation.entry == entry)
    }
}

/// Returns the account and the tonnes that an application sets aside.
fn set_aside(event: &Event) -> Option<(u64, i64)> {
    event.postings.iter().find_map(|posting| match *posting {
        Posting::Goods { account, tonnes: tonnes @ 1.., .. } => Some((account, tonnes)),
        _ => None,
    })
}
