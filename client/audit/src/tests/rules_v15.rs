//! Version 15 of the rules. The stories begin like those of version 9: Hubei's own account `POOR`
//! has 1,000 t, and its firm `SELLER` has 20,500 t and owes 1,000 t for 2020.

mod allocations;
mod certificates;
mod declarations;
mod files;
mod insurers;
mod steps;
pub(super) mod undertakings;

use prost::Message as _;
use registry_proto::registry as wire;
use sha2::{Digest as _, Sha256};

use super::account_lifecycle::stories::frozen;
use crate::PositionPart::Registered;
use crate::tests::fixture::*;
use crate::{
    Activity, AllocationKind, Auditor, ComplianceStep as Step, EventKind as E, Figure, FileHeader,
    FirmRow, Installation, InstallationActivity, InstallationClass as Class, Sector, Wire as _,
};

const LEADER: &str = "node/11";
pub(super) const DOCUMENT: &str = "鄂环发 15";
/// The finding about an event that differs from what its row demands.
const WRONG_EFFECT: &str = "effect of line 2 of the file";

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    sound_under(15, entries)
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(15, entries, what);
}

fn next_event(before: &[Entry]) -> u64 {
    story(15, before).len() as u64 + 1
}

fn plain(what: E) -> Change {
    (what, vec![])
}

/// Returns a figure with at most six decimals.
fn figure(text: &str) -> Figure {
    Figure::from_text(text).expect("a decimal")
}

/// Returns `SELLER`'s row.
pub(super) fn row(tonnes: i64) -> FirmRow {
    FirmRow { line: 2, uscc: SELLER_CODE.into(), tonnes, ..FirmRow::default() }
}

/// A compliance file of Hubei with one part.
#[derive(Clone)]
pub(super) struct File {
    step: Step,
    year: u64,
    document: &'static str,
    rows: Vec<FirmRow>,
    effects: Vec<Change>,
    refused: Vec<u32>,
}

pub(super) fn file(step: Step, row: FirmRow, effects: Vec<Change>) -> File {
    File { step, year: 2020, document: DOCUMENT, rows: vec![row], effects, refused: vec![] }
}

impl File {
    fn header(&self, row_count: usize) -> FileHeader {
        FileHeader {
            province: HUBEI,
            step: self.step,
            year: self.year,
            document: self.document.into(),
            file_sha256: [9; 32],
            row_count: row_count as u32,
        }
    }

    /// Returns the approval of the file with these parts, as the province proposes it.
    fn approval(&self, file: u64, parts: &[Vec<FirmRow>]) -> Entry {
        let mut rows_sha256 = vec![0; 32];
        for rows in parts {
            rows.put(&mut rows_sha256);
            rows_sha256 = Sha256::digest(&rows_sha256).to_vec();
        }
        let header = wire::FileHeader {
            province: HUBEI.into(),
            step: self.step as i32 + 1,
            year: self.year as u32,
            document: self.document.into(),
            file_sha256: vec![9; 32].into(),
            row_count: parts.concat().len() as u32,
        };
        let rows_sha256 = rows_sha256.into();
        let approval = wire::FileApproval { file_id: file, header: Some(header), rows_sha256 };
        let command = Some(wire::controlled_command::Command::FileApproval(approval));
        let content = wire::ControlledCommand { command }.encode_to_vec();
        let approved = alone(OFFICER, plain(E::FileApproved { file })).by_two(PROVINCE, OFFICER);
        approved.with_content(Sha256::digest(content).into())
    }

    fn application(&self, file: u64, part: u32) -> Entry {
        let started = alone(LEADER, plain(E::FilePartStarted { file, part }));
        let applied = E::FilePartApplied { file, part, refused: self.refused.clone() };
        self.effects.iter().cloned().fold(started, Entry::and).and(plain(applied))
    }

    /// Appends four entries: the file's beginning, its upload, its approval and its application.
    pub(super) fn after(&self, before: &[Entry]) -> Vec<Entry> {
        let (file, rows) = (next_event(before), self.rows.clone());
        all![
            before.to_vec(),
            alone(PROVINCE, plain(E::FileBegun { header: self.header(rows.len()) })),
            alone(PROVINCE, plain(E::FilePartUploaded { file, part: 1, rows: rows.clone() })),
            self.approval(file, &[rows]),
            self.application(file, 1),
        ]
    }
}

pub(super) fn allocated(
    allocation: u64,
    allocated: AllocationKind,
    account: u64,
    tonnes: i64,
) -> Change {
    let what = E::Allocated { allocation, province: HUBEI, allocated, document: DOCUMENT.into() };
    (what, handed_over(POOR, account, tonnes))
}

pub(super) fn pre_allocated(allocation: u64, tonnes: i64) -> Change {
    allocated(allocation, AllocationKind::PreAllocation, SELLER, tonnes)
}

pub(super) fn finalized(tonnes: i64) -> Change {
    let (account, instrument, document) = (SELLER, cea(), DOCUMENT.into());
    plain(E::AllocationFinalized { account, instrument, tonnes, document })
}

fn unit() -> Installation {
    let (name, capacity) = ("Unit 1".into(), figure("600"));
    Installation { name, class: Class::CoalLarge, capacity, retired: false }
}

fn activity(emissions: &str, output: &str, heat: &str) -> Activity {
    let [emissions, output, heat] = [emissions, output, heat].map(figure);
    Activity { emissions, output, heat, hours: figure("600"), exemption: String::new() }
}

fn of_unit(activity: Activity) -> InstallationActivity {
    let Installation { name: installation, class, capacity, .. } = unit();
    InstallationActivity { installation, class, capacity, activity }
}

/// Registers `SELLER`'s only installation.
fn with_unit() -> Vec<Entry> {
    let listed = FirmRow { name: "Firm 1".into(), installations: vec![unit()], ..row(0) };
    let (account, document) = (SELLER, DOCUMENT.into());
    let effects = vec![
        plain(E::InstallationsSet { account, installations: vec![unit()] }),
        plain(E::SectorsSet { account, sectors: vec![Sector::Power], document }),
    ];
    file(Step::Emitters, listed, effects).after(&[])
}
