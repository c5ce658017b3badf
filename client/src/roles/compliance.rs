//! Yearly compliance: the writes of the registry and of firms, and the related queries.

use registry_proto::registry::{
    ApplySurrenderRequest, AskHelpRequest, AssignProvinceReply, AssignProvinceRequest,
    CancelUnitsReply, CancelUnitsRequest, Cancellation, Consistency, DeclineHelpRequest,
    EmissionsReply, GetComplianceDocumentReply, GetComplianceDocumentRequest, GetEntitlementReply,
    GetObligationReply, GetObligationRequest, GetProvinceReply, GetProvinceRequest,
    GiveHelpRequest, ListAllocationsReply, ListCancellationsReply, ListCancellationsRequest,
    ListCarryOversReply, ListCarryOversRequest, ListComplianceRequest, ListEmissionsReply,
    ListObligationsReply, ListObligationsRequest, ListReorganisationsReply,
    ListReorganisationsRequest, ListSurrendersReply, Obligation, RecordEmissionsRequest,
    SurrenderReply,
};

use crate::error::ClientError;
use crate::roles::firm::FirmClient;
use crate::roles::reads::ReadClient;
use crate::roles::registry::RegistryClient;
use crate::transport::calls::{read_calls, write_calls};

const PAGE_SIZE: u32 = 1_000;

impl RegistryClient {
    write_calls! { compliance_service:
        /// Assigns an account to a province.
        assign_province(AssignProvinceRequest) -> AssignProvinceReply;
        /// Records a firm's verified emissions for a year.
        record_emissions(RecordEmissionsRequest) -> EmissionsReply;
        /// Applies to the firm's province for approval of a surrender (清缴).
        apply_surrender(ApplySurrenderRequest) -> SurrenderReply;
        /// Cancels allowances or offsets voluntarily and permanently (自愿注销).
        cancel_units(CancelUnitsRequest) -> CancelUnitsReply;
    }
}

impl FirmClient {
    write_calls! { compliance_service:
        /// Asks another holder to surrender allowances on the calling firm's behalf.
        ask_help(AskHelpRequest) -> SurrenderReply;
        /// Agrees to surrender allowances on behalf of the firm that requested them. The allowances
        /// are set aside until that firm's province decides.
        give_help(GiveHelpRequest) -> SurrenderReply;
        /// Declines another firm's request to surrender allowances on its behalf, or withdraws the
        /// caller's own request.
        decline_help(DeclineHelpRequest) -> SurrenderReply;
    }
}

impl ReadClient {
    read_calls! { compliance_service:
        /// Returns a province's own account and the quantities that it can allocate.
        get_province(GetProvinceRequest) -> GetProvinceReply;
        /// Returns a firm's compliance obligation for a year.
        get_obligation(GetObligationRequest) -> GetObligationReply;
        /// Returns how much of a year's vintage is due to a firm, and how much it was given.
        get_entitlement(GetObligationRequest) -> GetEntitlementReply;
        /// Returns a firm's obligation as a signed notice or certificate. Verify it with
        /// [`crate::verify_compliance`].
        get_compliance_document(GetComplianceDocumentRequest) -> GetComplianceDocumentReply;
        /// Returns one page of a year's shortfall report.
        list_obligations(ListObligationsRequest) -> ListObligationsReply;
        /// Returns one page of verified emissions.
        list_emissions(ListComplianceRequest) -> ListEmissionsReply;
        /// Returns one page of surrender applications.
        list_surrenders(ListComplianceRequest) -> ListSurrendersReply;
        /// Returns one page of allocations and recalls.
        list_allocations(ListComplianceRequest) -> ListAllocationsReply;
        /// Returns one page of carry-overs.
        list_carry_overs(ListCarryOversRequest) -> ListCarryOversReply;
        /// Returns one page of the public register of cancellations.
        list_cancellations(ListCancellationsRequest) -> ListCancellationsReply;
        /// Returns one page of the public register of mergers, divisions and successions.
        list_reorganisations(ListReorganisationsRequest) -> ListReorganisationsReply;
    }

    /// Fetches all pages of a year's shortfall report. `province` 0 means all provinces. With
    /// `only_short`, only firms with a shortfall are returned.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_obligations`].
    pub async fn all_obligations(
        &self,
        year: u32,
        province: u32,
        only_short: bool,
        consistency: Consistency,
    ) -> Result<Vec<Obligation>, ClientError> {
        let mut obligations = Vec::new();
        let mut after_account_id = 0;
        loop {
            let page = self
                .list_obligations(ListObligationsRequest {
                    year,
                    province,
                    only_short,
                    after_account_id,
                    page_size: PAGE_SIZE,
                    consistency: consistency.into(),
                })
                .await?;
            obligations.extend(page.obligations);
            if page.next_after_account_id <= after_account_id {
                return Ok(obligations);
            }
            after_account_id = page.next_after_account_id;
        }
    }

    /// Fetches all pages of the public register of cancellations.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_cancellations`].
    pub async fn all_cancellations(
        &self,
        consistency: Consistency,
    ) -> Result<Vec<Cancellation>, ClientError> {
        let mut cancellations = Vec::new();
        let mut after_id = 0;
        loop {
            let page = self
                .list_cancellations(ListCancellationsRequest {
                    account_id: 0,
                    after_id,
                    page_size: PAGE_SIZE,
                    consistency: consistency.into(),
                })
                .await?;
            cancellations.extend(page.cancellations);
            if page.next_after_id <= after_id {
                return Ok(cancellations);
            }
            after_id = page.next_after_id;
        }
    }
}
