//! Compares the events of an applied part with the part's rows.
//!
//! The refused rows are known only when the part ends. Until then, the events are grouped by firm,
//! and each group keeps the firm's books from before its first event.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::effects::{Effect, Firm};
use crate::auditor::Auditor;
use crate::cluster::COMPLIANCE_FILES;
use crate::compliance::in_force;
use crate::controls::actors::by_role;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{AllocationKind, ComplianceStep};
use crate::journal::compliance_file::{FileHeader, FirmRow};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;

/// A part whose `FilePartStarted` event has been read, and whose `FilePartApplied` event has not.
#[derive(Clone, Debug)]
pub(super) struct OpenPart {
    /// The number of the file and of the part.
    numbers: (u64, u32),
    log_index: u64,
    actor: String,
    pub(super) header: FileHeader,
    rows: Vec<FirmRow>,
    groups: VecDeque<Group>,
}

/// The consecutive events that one row caused.
#[derive(Clone, Debug)]
struct Group {
    /// The firm before these events.
    firm: Firm,
    /// The surrender that the events decide, or 0.
    surrender: u64,
    effects: Vec<Effect>,
}

impl OpenPart {
    pub(super) fn new(
        start: &Event,
        numbers: (u64, u32),
        header: FileHeader,
        rows: Vec<FirmRow>,
    ) -> Self {
        let (log_index, actor) = (start.log_index, start.actor.clone());
        Self { numbers, log_index, actor, header, rows, groups: VecDeque::new() }
    }
}

/// Returns whether nothing but a row of a compliance file can cause this kind of event.
fn needs_row(what: &EventKind) -> bool {
    matches!(
        what,
        EventKind::InstallationsSet { .. }
            | EventKind::InstallationsVerified { .. }
            | EventKind::DeductionOrdered { .. }
            | EventKind::DeductionWithheld { .. }
            | EventKind::AllocationFinalized { .. }
            | EventKind::ComplianceNoticeIssued { .. }
            | EventKind::ComplianceCertificateIssued { .. }
    )
}

impl Auditor {
    /// Records an event as an effect of the part that is being applied. Outside a part, checks that
    /// the event does not need a row. Called before the event changes the books.
    pub(crate) fn note_effect(&mut self, event: &Event) -> CheckResult {
        if self.cluster.rules_version() < COMPLIANCE_FILES {
            return Ok(());
        }
        let subject = self.subject_of(event);
        let Some(mut part) = self.compliance.files.part.take() else {
            self.note_single_correction(event);
            let is_effect =
                needs_row(&event.what) || (subject.is_some() && by_role(event, "node").is_ok());
            return match is_effect {
                true => {
                    Err(Violation::new("cause of the event", "a row of a compliance file", "none"))
                }
                false => Ok(()),
            };
        };
        same("log index of the required follow-up event", part.log_index, event.log_index)?;
        same("actor of the required follow-up event", &part.actor, &event.actor)?;
        // A move for a recall is checked together with the recall that must follow it.
        if !matches!(
            event.what,
            EventKind::FilePartApplied { .. } | EventKind::RecallSecured { .. }
        ) {
            let Some((account, surrender)) = subject else {
                let what = "event inside a part of a compliance file";
                return Err(Violation::new(what, "the effect of a row", event.what.name()));
            };
            let effect = Effect::of(event, account);
            match part.groups.back_mut() {
                Some(last) if (last.firm.account, last.surrender) == (account, surrender) => {
                    last.effects.push(effect);
                }
                _ => {
                    let in_force = in_force!(self, event);
                    let firm = self.firm(account, surrender, (&part.header, &part.rows), in_force);
                    part.groups.push_back(Group { firm, surrender, effects: vec![effect] });
                }
            }
        }
        self.compliance.files.part = Some(part);
        Ok(())
    }

    /// Returns the firm and the surrender (or 0) that an event is about, if a row can cause this
    /// kind of event.
    fn subject_of(&self, event: &Event) -> Option<(u64, u64)> {
        let account = match event.what {
            EventKind::AccountOpened { account, .. }
            | EventKind::ProvinceAssigned { account, .. }
            | EventKind::InstallationsSet { account, .. }
            | EventKind::SectorsSet { account, .. }
            | EventKind::EmissionsRecorded { account, .. }
            | EventKind::EmissionsCorrected { account, .. }
            | EventKind::InstallationsVerified { account, .. }
            | EventKind::PendingRecallSet { account, .. }
            | EventKind::DeductionOrdered { account, .. }
            | EventKind::DeductionWithheld { account, .. }
            | EventKind::AllocationFinalized { account, .. }
            | EventKind::ComplianceNoticeIssued { account, .. }
            | EventKind::ComplianceCertificateIssued { account, .. } => account,
            EventKind::SigningKeyRegistered { ref holder, .. } => {
                holder.strip_prefix("firm/")?.split('-').next()?.parse().ok()?
            }
            EventKind::Allocated { allocated, .. } => {
                let is_recall = allocated == AllocationKind::Recall;
                let is_firm = |posting: &&Posting| posting.giver().is_some() == is_recall;
                event.postings.iter().filter(is_firm).find_map(Posting::account)?
            }
            EventKind::SurrenderApproved { surrender }
            | EventKind::SurrenderDeclined { surrender, .. }
            | EventKind::HelpApproved { surrender, .. }
            | EventKind::HelpDeclined { surrender, .. }
            | EventKind::OffsetInstructed { surrender: Some(surrender), .. } => {
                return Some((self.compliance.application(surrender)?.account, surrender));
            }
            _ => return None,
        };
        Some((account, 0))
    }

    /// Returns an account's credit code, unless the account was imported and no row has revealed it.
    fn code_of(&self, account: u64) -> Option<&str> {
        let stated = self.books.account(account).ok()?.holder.as_ref();
        let inferred = || self.compliance.files.imported_codes.get(&account);
        stated.map(|holder| &holder.called.0).or_else(inferred).map(String::as_str)
    }

    /// Checks that the part's events are exactly the effects of its rows that were not refused.
    pub(super) fn finish_part(
        &mut self,
        event: &Event,
        numbers: (u64, u32),
        refused: &BTreeSet<u32>,
    ) -> CheckResult {
        let part = self.compliance.files.part.take().filter(|part| part.numbers == numbers);
        let Some(OpenPart { header, rows, mut groups, .. }) = part else {
            let expected = "an earlier event in the same log entry";
            return Err(Violation::new("cause of the event", expected, "none"));
        };
        let last_refused = refused.last().map_or(0, |row| *row as usize);
        between("position of a refused row", (0, rows.len().saturating_sub(1)), last_refused)?;
        let (accounts, has_unknown_codes) = self.accounts_of(&header, &rows);
        let (mut inferred, mut is_ambiguous) = (Vec::new(), false);
        for (_, row) in (0..).zip(&rows).filter(|(index, _)| !refused.contains(index)) {
            let account = accounts.get(&(row.uscc.as_str(), row.surrender)).copied();
            let is_own = |group: &mut Group| match account {
                Some(account) => (group.firm.account, group.surrender) == (account, row.surrender),
                None => {
                    self.code_of(group.firm.account).is_none()
                        && group.firm.check_effects(&header, row, &group.effects).is_ok()
                }
            };
            let own = groups.pop_front_if(is_own);
            let (holder, effects) = own
                .as_ref()
                .map_or((account, &[][..]), |it| (Some(it.firm.account), &it.effects[..]));
            self.take_booked_row(event, (numbers.0, &header), row, holder, effects)?;
            match (own, account) {
                (Some(group), _) => {
                    group.firm.check_effects(&header, row, &group.effects)?;
                    if self.code_of(group.firm.account).is_none() && group.surrender == 0 {
                        inferred.push((group.firm.account, row.uscc.clone()));
                    }
                }
                (None, Some(account)) => {
                    let firm =
                        self.firm(account, row.surrender, (&header, &rows), in_force!(self, event));
                    firm.check_effects(&header, row, &[])?;
                }
                // The row may be about an imported account whose books already match it.
                (None, None) if has_unknown_codes && row.surrender == 0 => is_ambiguous = true,
                (None, None) => {
                    let what = label!("account for line {} of the file", row.line);
                    return Err(Violation::new(what, &row.uscc, "none"));
                }
            }
        }
        if let Some(Group { firm, effects, .. }) = groups.front() {
            let what = label!("row that causes the events of account {}", firm.account);
            return Err(Violation::new(what, format!("{effects:?}"), "none"));
        }
        self.compliance.files.prune_overtaking_rows();
        if !is_ambiguous {
            self.compliance.files.imported_codes.extend(inferred);
        }
        Ok(())
    }

    /// Finds the account of each row by its credit code and surrender. Also returns whether any
    /// account's code is unknown.
    fn accounts_of<'a>(
        &self,
        header: &FileHeader,
        rows: &'a [FirmRow],
    ) -> (BTreeMap<(&'a str, u64), u64>, bool) {
        if header.step == ComplianceStep::SurrenderDecisions {
            let of_row = |row: &'a FirmRow| {
                let account = self.compliance.application(row.surrender)?.account;
                let is_meant = self.code_of(account).is_none_or(|code| code == row.uscc);
                is_meant.then_some(((row.uscc.as_str(), row.surrender), account))
            };
            return (rows.iter().filter_map(of_row).collect(), false);
        }
        let (mut accounts, mut has_unknown_codes) = (BTreeMap::new(), false);
        for (account, _) in self.books.accounts() {
            let Some(code) = self.code_of(account) else {
                has_unknown_codes = true;
                continue;
            };
            if let Ok(index) = rows.binary_search_by(|row| row.uscc.as_str().cmp(code)) {
                accounts.insert((rows[index].uscc.as_str(), 0), account);
            }
        }
        (accounts, has_unknown_codes)
    }
}
