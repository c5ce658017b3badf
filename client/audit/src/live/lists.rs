//! Compares the lists of emissions, surrenders, allocations, carry-overs, cancellations, parameters,
//! carry-over applications, offsets, locks and consents, page by page.

use registry_proto::registry::{
    Allocation, Cancellation, CarryOver, CarryOverApplication, Emissions, ListCancellationsRequest,
    ListCarryOverApplicationsRequest, ListCarryOversRequest, ListComplianceRequest,
    ListConsentsRequest, ListLocksRequest, ListOffsetInstructionsRequest, ListOffsetsRequest,
    ListParametersRequest, Lock, Offset, OffsetInstruction, Stamp, Surrender,
};

use super::{Audit, PAGE_SIZE};
use crate::cluster::{DATED_PARAMETERS, RULES_V9};
use crate::finding::AuditError;
use crate::lists::Row;
use crate::live::registry::{Answer, Registry};

struct Page<T> {
    stamp: Option<Stamp>,
    rows: Vec<T>,
    is_last: bool,
}

trait Paged: Row {
    fn ask(reads: &dyn Registry, after_id: u64, consistency: i32) -> Answer<'_, Page<Self>>;
}

macro_rules! paged {
    ($($row:ident: $call:ident($request:ident).$rows:ident;)+) => {$(
        impl Paged for $row {
            fn ask(
                reads: &dyn Registry,
                after_id: u64,
                consistency: i32,
            ) -> Answer<'_, Page<Self>> {
                let request =
                    $request { after_id, page_size: PAGE_SIZE, consistency, ..Default::default() };
                Box::pin(async move {
                    let reply = reads.$call(request).await?;
                    let is_last = reply.next_after_id == 0 || reply.$rows.is_empty();
                    Ok(Page { stamp: reply.stamp, rows: reply.$rows, is_last })
                })
            }
        }
    )+};
}

paged! {
    Emissions: list_emissions(ListComplianceRequest).emissions;
    Surrender: list_surrenders(ListComplianceRequest).surrenders;
    Allocation: list_allocations(ListComplianceRequest).allocations;
    CarryOver: list_carry_overs(ListCarryOversRequest).carry_overs;
    Cancellation: list_cancellations(ListCancellationsRequest).cancellations;
    CarryOverApplication:
        list_carry_over_applications(ListCarryOverApplicationsRequest).applications;
    Offset: list_offsets(ListOffsetsRequest).offsets;
    OffsetInstruction: list_offset_instructions(ListOffsetInstructionsRequest).instructions;
    Lock: list_locks(ListLocksRequest).locks;
}

impl<P: FnMut(u64, u64)> Audit<'_, P> {
    /// Compares all lists. A list is requested only if the rules version that introduced it is in
    /// force, because a node under older rules may not support the call. A refused call ends the
    /// audit.
    pub(super) async fn lists(&mut self) -> Result<(), AuditError> {
        self.rows::<Emissions>().await?;
        self.rows::<Surrender>().await?;
        self.rows::<Allocation>().await?;
        self.rows::<CarryOver>().await?;
        self.rows::<Cancellation>().await?;
        if self.auditor.cluster.rules_version() >= DATED_PARAMETERS {
            self.parameters().await?;
        }
        if self.auditor.cluster.rules_version() >= RULES_V9 {
            self.rows::<CarryOverApplication>().await?;
            self.rows::<Offset>().await?;
            self.rows::<OffsetInstruction>().await?;
            self.rows::<Lock>().await?;
            self.consents().await?;
        }
        Ok(())
    }

    async fn rows<T: Paged>(&mut self) -> Result<(), AuditError> {
        let mut compared = 0;
        loop {
            let page = T::ask(self.reads.as_ref(), compared, self.consistency).await?;
            self.advance(page.stamp).await?;
            compared = self.check(self.auditor.compare_rows(compared, &page.rows, page.is_last))?;
            if page.is_last {
                return Ok(());
            }
        }
    }

    async fn parameters(&mut self) -> Result<(), AuditError> {
        let request = ListParametersRequest { consistency: self.consistency, ..Default::default() };
        let all = self.reads.list_parameters(request).await?;
        self.advance(all.stamp).await?;
        self.check(self.auditor.compare_rows(0, &all.rows, true))?;
        Ok(())
    }

    async fn consents(&mut self) -> Result<(), AuditError> {
        let mut after_account_id = 0;
        loop {
            let request = ListConsentsRequest {
                after_account_id,
                page_size: PAGE_SIZE,
                consistency: self.consistency,
                ..Default::default()
            };
            let page = self.reads.list_consents(request).await?;
            self.advance(page.stamp).await?;
            let next = page.next_after_account_id;
            let is_last = next <= after_account_id || page.consents.is_empty();
            let through = if is_last { u64::MAX } else { next };
            self.check(self.auditor.compare_consents(after_account_id, through, &page.consents))?;
            if is_last {
                return Ok(());
            }
            after_account_id = next;
        }
    }
}
