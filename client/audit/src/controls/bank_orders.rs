//! Audits a bank's requirement of a second person.

use super::actors::{bank_of, institution};
use super::awaited::Awaited;
use crate::auditor::Auditor;
use crate::cluster::{NAMED_STAFF, NO_MODES};
use crate::finding::{CheckResult, label, same};
use crate::journal::event::{Event, EventKind};

/// Checks that the maker and the checker are named staff members of the bank.
pub(super) fn check_staff(bank: u64, deciders: [&str; 2]) -> CheckResult {
    deciders.into_iter().try_for_each(|actor| {
        let is_staff = bank_of(actor) == Some(bank) && institution(actor) != actor;
        same(label!("whether {actor} is a named staff member of bank {bank}"), true, is_staff)
    })
}

impl Auditor {
    pub(crate) fn set_bank_second_person(&mut self, bank: u64, required: bool) {
        match required {
            true => self.controls.second_person_banks.insert(bank),
            false => self.controls.second_person_banks.remove(&bank),
        };
    }

    /// Returns the approval that may or must follow a pledgee's operation.
    pub(crate) fn bank_approval(
        &self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> Option<Awaited> {
        let can_be_ordered = match event.what {
            // A release that follows from an earlier event is not an operation of its own.
            EventKind::PledgeReleased { .. } => !matches!(awaited, Some(Awaited::Release { .. })),
            EventKind::PledgeDefaulted { .. }
            | EventKind::ClaimCorrected { .. }
            | EventKind::AmendmentProposed { .. }
            | EventKind::PledgeAmended { .. }
            | EventKind::InsurerRemoved { .. }
            | EventKind::UndertakingEnded { .. }
            | EventKind::Substituted { .. } => true,
            _ => false,
        };
        if !can_be_ordered || self.cluster.rules_version() < NAMED_STAFF {
            return None;
        }
        let bank = bank_of(&event.actor)?;
        let is_staff = institution(&event.actor) != event.actor;
        let is_required = self.controls.second_person_banks.contains(&bank)
            || (is_staff && self.cluster.rules_version() >= NO_MODES);
        Some(Awaited::BankApproval { bank, is_required })
    }
}
