//! Checks that no booked row undoes a newer file or ignores a correction of emissions.

use super::Files;
use super::effects::Effect;
use crate::auditor::Auditor;
use crate::cluster::FIGURES_FOLLOW_THEIR_SOURCE;
use crate::controls::documents::compared_text;
use crate::finding::{CheckResult, Violation, label};
use crate::journal::code::ComplianceStep as Step;
use crate::journal::compliance_file::{FileHeader, FirmRow};
use crate::journal::event::{Event, EventKind};

/// Returns whether two files decide the same figures. Installations belong to no year.
fn is_same_subject(one: &FileHeader, other: &FileHeader) -> bool {
    (one.province, one.step) == (other.province, other.step)
        && (one.year == other.year || one.step == Step::Emitters)
}

fn installations_differ(one: &FirmRow, other: &FirmRow) -> bool {
    one.installations.iter().any(|own| {
        other.installations.iter().any(|it| {
            (own.class, own.capacity, own.retired) != (it.class, it.capacity, it.retired)
                && compared_text(&own.name) == compared_text(&it.name)
        })
    })
}

impl Files {
    fn unfinished(&self) -> impl Iterator<Item = (u64, &FileHeader)> {
        let approved = self.approved.iter().map(|(number, file)| (*number, &file.header));
        self.unapproved.iter().map(|(number, file)| (*number, &file.header)).chain(approved)
    }

    /// Forgets the rows that are newer than no unfinished file.
    pub(super) fn prune_overtaking_rows(&mut self) {
        let oldest = self.unfinished().map(|(number, _)| number).min().unwrap_or(u64::MAX);
        self.overtaking_rows.retain(|(_, file), _| *file > oldest);
    }

    fn is_overtaken(&self, file: u64, header: &FileHeader, row: &FirmRow) -> bool {
        let newer =
            self.overtaking_rows.range((row.uscc.clone(), file)..=(row.uscc.clone(), u64::MAX));
        let mut newer = newer.filter_map(|(_, (of, it))| is_same_subject(of, header).then_some(it));
        match header.step {
            Step::Emitters => newer.any(|it| installations_differ(it, row)),
            Step::PreAllocation | Step::VerifiedEmissions | Step::FinalAllocation => {
                newer.next_back().is_some_and(|it| {
                    (it.tonnes, it.report_sha256, &it.verified)
                        != (row.tonnes, row.report_sha256, &row.verified)
                })
            }
            _ => false,
        }
    }
}

impl Auditor {
    /// Remembers a correction of emissions outside a file. Called before the event changes the books.
    pub(super) fn note_single_correction(&mut self, event: &Event) {
        if let EventKind::EmissionsCorrected { corrects, .. } = event.what
            && self.cluster.rules_version() >= FIGURES_FOLLOW_THEIR_SOURCE
            && let Some((&(year, account), _)) =
                self.compliance.owed.iter().find(|(_, owed)| owed.emissions == corrects)
        {
            let now = self.cluster.ids.id_of(event);
            self.compliance.files.corrections.insert((account, year), (now, now));
        }
    }

    /// Checks that no newer decision supersedes a booked row, and remembers the row for older files.
    /// `account` is `None` if the row's imported account is unknown.
    pub(super) fn take_booked_row(
        &mut self,
        event: &Event,
        (file, header): (u64, &FileHeader),
        row: &FirmRow,
        account: Option<u64>,
        effects: &[Effect],
    ) -> CheckResult {
        if self.cluster.rules_version() < FIGURES_FOLLOW_THEIR_SOURCE {
            return Ok(());
        }
        let (files, key) = (&mut self.compliance.files, account.map(|it| (it, header.year)));
        let (decided, booked) =
            key.and_then(|it| files.corrections.get(&it).copied()).unwrap_or_default();
        let is_first_record = |effect: &Effect| match effect {
            Effect::Event(what) => matches!(**what, EventKind::EmissionsRecorded { .. }),
            _ => false,
        };
        let corrects = header.step == Step::VerifiedEmissions
            && !effects.is_empty()
            && !effects.iter().any(is_first_record);
        if files.is_overtaken(file, header, row)
            || (corrects && decided > file)
            || (header.step == Step::FinalAllocation && booked > file)
        {
            let what = label!("effect of line {} of the file", row.line);
            return Err(Violation::new(what, "a row that no newer decision supersedes", &row.uscc));
        }
        if corrects && let Some(key) = key {
            files.corrections.insert(key, (file, self.cluster.ids.id_of(event)));
        }
        if files.unfinished().any(|(older, of)| older < file && is_same_subject(of, header)) {
            files.overtaking_rows.insert((row.uscc.clone(), file), (header.clone(), row.clone()));
        }
        Ok(())
    }
}
