//! Notices, surrender decisions and certificates. A row repeats the quantity that the province has
//! seen, and is refused if the books have changed since.

use super::{ComplianceStep, FileHeader, FirmRow, RowResult};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Quantity};
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::topics::compliance::{ComplianceEvent, QUANTITY, SurrenderState, messages, record};

impl Ledger {
    /// A notice or a certificate is issued once for each entry of verified emissions.
    pub(super) fn check_document(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<RowResult, Rejection> {
        let standing = self.year_standing(account, header.year, None)?;
        let obligation = standing.obligation;
        require_stated(row, obligation.verified)?;
        if header.step == ComplianceStep::Certificates {
            standing.require_met()?;
        }
        let key = record::IssuedDocument(account, header.year.into(), header.step as u32);
        let changes =
            self.compliance.issued_documents.find(key).as_deref() != Some(&obligation.emissions);
        Ok(RowResult { recomputed: Some(obligation.verified), ..RowResult::of(account, changes) })
    }

    pub(super) fn issue_document(
        &mut self,
        header: &FileHeader,
        account: AccountId,
    ) -> Result<(), Rejection> {
        let (year, document) = (header.year, header.document.clone());
        let standing = self.year_standing(account, year, None)?;
        let (obligation, in_time) = (standing.obligation.verified, standing.in_time);
        let what = if header.step == ComplianceStep::Certificates {
            EventKind::Compliance(ComplianceEvent::ComplianceCertificateIssued {
                account,
                year,
                obligation,
                in_time,
                document,
            })
        } else {
            let deadline = self.surrender_terms(year).deadline;
            EventKind::Compliance(ComplianceEvent::ComplianceNoticeIssued {
                account,
                year,
                obligation,
                deadline,
                document,
            })
        };

        let key = record::IssuedDocument(account, year.into(), header.step as u32);
        self.put(key, standing.obligation.emissions);
        self.record(what, Vec::new());
        Ok(())
    }

    pub(super) fn check_decision(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<RowResult, Rejection> {
        let found = self.compliance.books.surrenders.get(row.surrender);
        let is_meant = |it: &crate::topics::compliance::Surrender| {
            (it.province, it.account, it.year) == (header.province, account, header.year)
        };
        let Some(surrender) = found.filter(is_meant) else {
            let message = messages::row_surrender_unknown(
                &row.uscc,
                header.province,
                row.surrender,
                header.year,
            );
            return Err(Rejection::new(Reason::UnknownSurrender, "surrender_id", message));
        };
        require_stated(row, surrender.quantity)?;
        let is_done = match row.reason.is_empty() {
            true => {
                matches!(surrender.state, SurrenderState::Approved | SurrenderState::Confirming)
            }
            false => surrender.state == SurrenderState::Declined,
        };
        if !is_done {
            self.pending_surrender(header.province, row.surrender)?;
        }
        if !is_done && row.reason.is_empty() {
            self.check_still_owed(&surrender)?;
        }
        Ok(RowResult { recomputed: Some(surrender.quantity), ..RowResult::of(account, !is_done) })
    }

    pub(super) fn apply_decision(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
    ) -> Result<(), Rejection> {
        match row.reason.as_str() {
            "" => self.approve_surrender(header.province, row.surrender).map(drop),
            reason => self.decline_surrender(header.province, row.surrender, reason).map(drop),
        }
    }
}

fn require_stated(row: &FirmRow, recorded: Quantity) -> Result<(), Rejection> {
    if row.quantity == recorded {
        return Ok(());
    }
    let message = messages::row_quantity_differs(row.quantity.0, recorded.0);
    Err(Rejection::new(Reason::FiguresDiffer, QUANTITY, message))
}
