//! Checks the object storage of the backups.

use std::path::Path;

use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_offsite::probe::{Access, Probe};
use registry_presentation::sentence;

use super::finding::{Code, Findings};
use super::survey::Survey;

/// S3 refuses a request whose time is off by 15 minutes, so a minute is an early warning.
const MAX_CLOCK_OFFSET_MS: i64 = 60_000;

/// Probes the bucket that a store file describes, and adds the findings.
pub(super) async fn check(file: &Path, global: &Global, survey: &Survey, findings: &mut Findings) {
    let Probe { cluster_id, clock_offset_ms, access } = match Probe::run(file, global.timeout).await
    {
        Ok(probe) => probe,
        Err(error) => return findings.add(Code::StoreFileInvalid.because(exit::message(&error))),
    };
    if survey.responding().iter().all(|node| node.status.cluster_id != cluster_id) {
        let cause = "`cluster_id` must be the id that `cluster status` prints";
        findings.add(Code::StoreFileInvalid.because(cause));
    }
    if let Some(offset_ms) = clock_offset_ms.map(i64::abs).filter(|ms| *ms > MAX_CLOCK_OFFSET_MS) {
        let seconds = offset_ms / 1_000;
        let cause =
            sentence!("the clocks of the object store and of this machine differ by {seconds} s");
        findings.add(Code::StoreClockOffset.because(cause));
    }
    match access {
        Ok(access) => check_access(&access, findings),
        Err(error) => findings.add(Code::StoreUnusable.because(exit::message(&error))),
    }
}

fn check_access(access: &Access, findings: &mut Findings) {
    for error in &access.invalid_backups {
        findings.add(Code::StoreBackupInvalid.because(exit::message(error)));
    }
    if access.backups == 0 {
        findings.add(Code::StoreEmpty.because("the bucket has no complete backup of this cluster"));
    }
    if let Some(error) = &access.deletion_failure {
        findings.add(Code::StoreCannotDelete.because(exit::message(error)));
    }
    match &access.is_protected {
        Ok(true) => {}
        Ok(false) => {
            let cause = "the bucket has neither versioning nor a lock, so a deletion is permanent";
            findings.add(Code::StoreUnprotected.because(cause));
        }
        Err(error) => findings.add(Code::StoreNotChecked.because(exit::message(error))),
    }
}
