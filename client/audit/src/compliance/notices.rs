//! Audits the notices and certificates that a province issues with a compliance file.

use crate::auditor::Auditor;
use crate::finding::{CheckResult, same};
use crate::journal::code::ComplianceStep;
use crate::journal::event::{Event, EventKind};

impl Auditor {
    /// Records a notice or a certificate, and checks that a certified firm has met its obligation.
    /// The other fields are compared with the file's row when its part ends.
    pub(crate) fn take_notice(&mut self, event: &Event) -> CheckResult {
        let (account, year, step) = match event.what {
            EventKind::ComplianceNoticeIssued { account, year, .. } => {
                (account, year, ComplianceStep::Notices)
            }
            EventKind::ComplianceCertificateIssued { account, year, in_time, .. } => {
                let owed = self.compliance.verified_and_surrendered(account, year);
                let is_met = owed.is_some_and(|(verified, total)| total >= verified.into());
                same("whether the obligation is met", true, is_met)?;
                if let Some(timely) = self.surrendered_in_time(event, account, year) {
                    same("quantity surrendered on time", timely, in_time.into())?;
                }
                (account, year, ComplianceStep::Certificates)
            }
            _ => return Ok(()),
        };
        let compliance = &mut self.compliance;
        let record = compliance.owed.get(&(year, account)).map_or(0, |owed| owed.emissions);
        compliance.issued_documents.insert((account, year, step), record);
        Ok(())
    }
}
