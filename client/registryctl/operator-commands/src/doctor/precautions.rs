//! Checks the age of the last backup, the last verified backup and the last drill.

use std::collections::BTreeMap;
use std::path::Path;

use registry_drill::history::{self, PastDrill};
use registry_presentation::output::Record;
use registry_presentation::sentence;

use super::finding::{Code, Findings};
use super::survey::{Node, Survey};

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;
/// A daily backup may be two hours late.
const MAX_BACKUP_AGE_MS: i64 = 26 * HOUR_MS;
/// A drill is expected in every quarter of a year.
const MAX_DRILL_AGE_MS: i64 = 92 * DAY_MS;

/// What the nodes know about the last occurrence of an event.
#[derive(Clone, Copy)]
enum LastTime {
    /// No node has the metric.
    Unknown,
    Never,
    AgeMs(i64),
}

impl LastTime {
    /// Reads a metric that has an age in seconds, or -1 for never.
    fn read(members: &[Node<'_>], metric: &str) -> Self {
        let ages: Vec<f64> = members.iter().filter_map(|node| node.metric(metric)).collect();
        match ages.iter().copied().filter(|age| *age >= 0.0).min_by(f64::total_cmp) {
            Some(seconds) => Self::AgeMs((seconds * 1e3) as i64),
            None if ages.is_empty() => Self::Unknown,
            None => Self::Never,
        }
    }

    fn at_ms(self, now_ms: i64) -> Option<i64> {
        match self {
            Self::AgeMs(age_ms) => Some(now_ms.saturating_sub(age_ms)),
            Self::Unknown | Self::Never => None,
        }
    }
}

/// Adds the findings about backups and drills, and returns their times.
pub(super) fn check(survey: &Survey, reports: Option<&Path>, findings: &mut Findings) -> Record {
    let members = survey.members();
    let now_ms = survey.newest().map_or(0, |status| status.clock_ms);
    let backup = LastTime::read(&members, "registry_backup_age_seconds");
    let archive = LastTime::read(&members, "registry_archive_age_seconds");
    let verified = LastTime::read(&members, "registry_verified_backup_age_seconds");
    let mut drills = Vec::new();
    if survey.is_bootstrapped() {
        check_backups(backup, archive, verified, findings);
        if let Some(found) = read_drills(&members, reports, findings) {
            check_drills(&found, now_ms, findings);
            drills = found;
        }
    }
    Record::default()
        .with("last_backup_at_ms", backup.at_ms(now_ms))
        .with("last_archive_at_ms", archive.at_ms(now_ms))
        .with("last_verified_backup_at_ms", verified.at_ms(now_ms))
        .with("last_drill", drills.last().map(|drill| drill.name.as_str()))
        .with("last_drill_at_ms", drills.last().map(|drill| drill.began_at_ms))
}

/// An archive or a restore test that has stopped raises an alarm, so only their absence is checked.
fn check_backups(backup: LastTime, archive: LastTime, verified: LastTime, findings: &mut Findings) {
    match backup {
        LastTime::Unknown => {
            let cause = "no node reports the time of the last backup";
            return findings.add(Code::BackupNotChecked.because(cause));
        }
        LastTime::Never => findings.add(Code::BackupOld.because("no backup has been taken")),
        LastTime::AgeMs(age_ms) if age_ms > MAX_BACKUP_AGE_MS => {
            let hours = age_ms / HOUR_MS;
            findings
                .add(Code::BackupOld.because(sentence!("the last backup is {hours} hours old")));
        }
        LastTime::AgeMs(_) => {}
    }
    if matches!(archive, LastTime::Never) {
        let cause = "the log is not archived, so a restore would lose all writes after the backup";
        findings.add(Code::NoArchive.because(cause));
    }
    match verified {
        LastTime::Unknown => {
            let cause = "no node reports the time of the last restore test";
            findings.add(Code::BackupNotChecked.because(cause));
        }
        LastTime::Never => {
            findings.add(Code::NoVerifiedBackup.because("no backup has passed a restore test"));
        }
        LastTime::AgeMs(_) => {}
    }
}

/// Returns the cluster's drills, or adds a finding that says why they are unknown.
fn read_drills(
    members: &[Node<'_>],
    reports: Option<&Path>,
    findings: &mut Findings,
) -> Option<Vec<PastDrill>> {
    let trusted = members.iter().find_map(|node| Some((node.status, node.peer_authority()?)));
    let Some((folder, (status, authority))) = reports.zip(trusted) else {
        findings.add(Code::DrillNotChecked.because("the drill reports were not verified"));
        return None;
    };
    let drills = history::of_cluster(folder, &status.cluster_id, &authority);
    drills
        .map_err(|error| findings.add(Code::DrillReportsBroken.because(format!("{error:#}"))))
        .ok()
}

/// `drills` is ordered from the oldest to the newest.
pub(super) fn check_drills(drills: &[PastDrill], now_ms: i64, findings: &mut Findings) {
    match drills.last().map(|drill| now_ms.saturating_sub(drill.began_at_ms)) {
        None => {
            let cause = "the folder has no drill report that a node of this cluster signed";
            findings.add(Code::DrillOld.because(cause));
        }
        Some(age_ms) if age_ms > MAX_DRILL_AGE_MS => {
            let days = age_ms / DAY_MS;
            findings.add(Code::DrillOld.because(sentence!("the last drill was {days} days ago")));
        }
        Some(_) => {}
    }
    let latest: BTreeMap<&str, bool> = drills.iter().map(|it| (&*it.name, it.passed)).collect();
    for (name, _) in latest.into_iter().filter(|(_, passed)| !passed) {
        findings
            .add(Code::DrillFailed.because(sentence!("the last run of the drill {name} failed")));
    }
}
