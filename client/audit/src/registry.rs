//! What the audit asks of a registry, whoever carries the questions there.

use std::fmt::Debug;

use futures::future::BoxFuture;
use registry_core::error::ClientError;
use registry_proto::registry::{
    GetJournalReply, GetJournalRequest, GetReconciliationReply, GetReconciliationRequest,
    ListAccountsReply, ListAccountsRequest, ListBanksReply, ListBanksRequest,
    ListCarryOverApplicationsReply, ListCarryOverApplicationsRequest, ListComplianceRequest,
    ListConsentsReply, ListConsentsRequest, ListEmissionsReply, ListEventsReply, ListEventsRequest,
    ListFreezesReply, ListFreezesRequest, ListInclusiveAccountsReply, ListInclusiveAccountsRequest,
    ListInstrumentsReply, ListInstrumentsRequest, ListLocksReply, ListLocksRequest,
    ListObligationsReply, ListObligationsRequest, ListOffsetInstructionsReply,
    ListOffsetInstructionsRequest, ListOffsetsReply, ListOffsetsRequest, ListParametersReply,
    ListParametersRequest, ListPlatformsReply, ListPlatformsRequest, ListPledgesReply,
    ListPledgesRequest, ListReposReply, ListReposRequest, ListSurrendersReply, ListTradesReply,
    ListTradesRequest, ListVouchersReply, ListVouchersRequest, ListWithdrawalsReply,
    ListWithdrawalsRequest,
};

/// An answer, or why there is none.
pub type Answer<'a, T> = BoxFuture<'a, Result<T, ClientError>>;

/// A registry that answers the RPCs of the audit.
pub trait Registry: Debug + Send + Sync + 'static {
    /// `GetJournal`.
    fn get_journal(&self, request: GetJournalRequest) -> Answer<'_, GetJournalReply>;
    /// `GetReconciliation`.
    fn get_reconciliation(
        &self,
        request: GetReconciliationRequest,
    ) -> Answer<'_, GetReconciliationReply>;
    /// `ListAccounts`.
    fn list_accounts(&self, request: ListAccountsRequest) -> Answer<'_, ListAccountsReply>;
    /// `ListBanks`.
    fn list_banks(&self, request: ListBanksRequest) -> Answer<'_, ListBanksReply>;
    /// `ListCarryOverApplications`.
    fn list_carry_over_applications(
        &self,
        request: ListCarryOverApplicationsRequest,
    ) -> Answer<'_, ListCarryOverApplicationsReply>;
    /// `ListConsents`.
    fn list_consents(&self, request: ListConsentsRequest) -> Answer<'_, ListConsentsReply>;
    /// `ListEmissions`.
    fn list_emissions(&self, request: ListComplianceRequest) -> Answer<'_, ListEmissionsReply>;
    /// `ListEvents`.
    fn list_events(&self, request: ListEventsRequest) -> Answer<'_, ListEventsReply>;
    /// `ListFreezes`.
    fn list_freezes(&self, request: ListFreezesRequest) -> Answer<'_, ListFreezesReply>;
    /// `ListInclusiveAccounts`.
    fn list_inclusive_accounts(
        &self,
        request: ListInclusiveAccountsRequest,
    ) -> Answer<'_, ListInclusiveAccountsReply>;
    /// `ListInstruments`.
    fn list_instruments(&self, request: ListInstrumentsRequest)
    -> Answer<'_, ListInstrumentsReply>;
    /// `ListLocks`.
    fn list_locks(&self, request: ListLocksRequest) -> Answer<'_, ListLocksReply>;
    /// `ListObligations`.
    fn list_obligations(&self, request: ListObligationsRequest)
    -> Answer<'_, ListObligationsReply>;
    /// `ListOffsetInstructions`.
    fn list_offset_instructions(
        &self,
        request: ListOffsetInstructionsRequest,
    ) -> Answer<'_, ListOffsetInstructionsReply>;
    /// `ListOffsets`.
    fn list_offsets(&self, request: ListOffsetsRequest) -> Answer<'_, ListOffsetsReply>;
    /// `ListParameters`.
    fn list_parameters(&self, request: ListParametersRequest) -> Answer<'_, ListParametersReply>;
    /// `ListPlatforms`.
    fn list_platforms(&self, request: ListPlatformsRequest) -> Answer<'_, ListPlatformsReply>;
    /// `ListPledges`.
    fn list_pledges(&self, request: ListPledgesRequest) -> Answer<'_, ListPledgesReply>;
    /// `ListRepos`.
    fn list_repos(&self, request: ListReposRequest) -> Answer<'_, ListReposReply>;
    /// `ListSurrenders`.
    fn list_surrenders(&self, request: ListComplianceRequest) -> Answer<'_, ListSurrendersReply>;
    /// `ListTrades`.
    fn list_trades(&self, request: ListTradesRequest) -> Answer<'_, ListTradesReply>;
    /// `ListVouchers`.
    fn list_vouchers(&self, request: ListVouchersRequest) -> Answer<'_, ListVouchersReply>;
    /// `ListWithdrawals`.
    fn list_withdrawals(&self, request: ListWithdrawalsRequest)
    -> Answer<'_, ListWithdrawalsReply>;
}
