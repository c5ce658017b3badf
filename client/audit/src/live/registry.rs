//! The RPCs that the audit needs from a registry, independent of the transport.

use std::fmt::Debug;

use futures::future::BoxFuture;
use registry_core::error::ClientError;
use registry_proto::registry::{
    GetJournalReply, GetJournalRequest, GetPreTradeReply, GetPreTradeRequest,
    GetReconciliationReply, GetReconciliationRequest, ListAccountsReply, ListAccountsRequest,
    ListAllocationsReply, ListBanksReply, ListBanksRequest, ListCancellationsReply,
    ListCancellationsRequest, ListCarryOverApplicationsReply, ListCarryOverApplicationsRequest,
    ListCarryOversReply, ListCarryOversRequest, ListComplianceRequest, ListConsentsReply,
    ListConsentsRequest, ListEmissionsReply, ListEventsReply, ListEventsRequest, ListFreezesReply,
    ListFreezesRequest, ListInclusiveAccountsReply, ListInclusiveAccountsRequest,
    ListInstrumentsReply, ListInstrumentsRequest, ListLocksReply, ListLocksRequest,
    ListObligationsReply, ListObligationsRequest, ListOffsetInstructionsReply,
    ListOffsetInstructionsRequest, ListOffsetsReply, ListOffsetsRequest, ListOrdersReply,
    ListOrdersRequest, ListParametersReply, ListParametersRequest, ListPlatformsReply,
    ListPlatformsRequest, ListPledgesReply, ListPledgesRequest, ListReposReply, ListReposRequest,
    ListSurrendersReply, ListTradesReply, ListTradesRequest, ListVouchersReply,
    ListVouchersRequest, ListWithdrawalsReply, ListWithdrawalsRequest,
};

/// The future response to an RPC, or its error.
pub type Answer<'a, T> = BoxFuture<'a, Result<T, ClientError>>;

/// A client for the RPCs that the audit uses.
pub trait Registry: Debug + Send + Sync + 'static {
    /// Calls `GetJournal`.
    fn get_journal(&self, request: GetJournalRequest) -> Answer<'_, GetJournalReply>;
    /// Calls `GetReconciliation`.
    fn get_reconciliation(
        &self,
        request: GetReconciliationRequest,
    ) -> Answer<'_, GetReconciliationReply>;
    /// Calls `ListAccounts`.
    fn list_accounts(&self, request: ListAccountsRequest) -> Answer<'_, ListAccountsReply>;
    /// Calls `ListAllocations`.
    fn list_allocations(&self, request: ListComplianceRequest) -> Answer<'_, ListAllocationsReply>;
    /// Calls `ListBanks`.
    fn list_banks(&self, request: ListBanksRequest) -> Answer<'_, ListBanksReply>;
    /// Calls `ListCancellations`.
    fn list_cancellations(
        &self,
        request: ListCancellationsRequest,
    ) -> Answer<'_, ListCancellationsReply>;
    /// Calls `ListCarryOverApplications`.
    fn list_carry_over_applications(
        &self,
        request: ListCarryOverApplicationsRequest,
    ) -> Answer<'_, ListCarryOverApplicationsReply>;
    /// Calls `ListCarryOvers`.
    fn list_carry_overs(&self, request: ListCarryOversRequest) -> Answer<'_, ListCarryOversReply>;
    /// Calls `ListConsents`.
    fn list_consents(&self, request: ListConsentsRequest) -> Answer<'_, ListConsentsReply>;
    /// Calls `ListEmissions`.
    fn list_emissions(&self, request: ListComplianceRequest) -> Answer<'_, ListEmissionsReply>;
    /// Calls `ListEvents`.
    fn list_events(&self, request: ListEventsRequest) -> Answer<'_, ListEventsReply>;
    /// Calls `ListFreezes`.
    fn list_freezes(&self, request: ListFreezesRequest) -> Answer<'_, ListFreezesReply>;
    /// Calls `ListInclusiveAccounts`.
    fn list_inclusive_accounts(
        &self,
        request: ListInclusiveAccountsRequest,
    ) -> Answer<'_, ListInclusiveAccountsReply>;
    /// Calls `ListInstruments`.
    fn list_instruments(&self, request: ListInstrumentsRequest)
    -> Answer<'_, ListInstrumentsReply>;
    /// Calls `ListLocks`.
    fn list_locks(&self, request: ListLocksRequest) -> Answer<'_, ListLocksReply>;
    /// Calls `ListObligations`.
    fn list_obligations(&self, request: ListObligationsRequest)
    -> Answer<'_, ListObligationsReply>;
    /// Calls `ListOffsetInstructions`.
    fn list_offset_instructions(
        &self,
        request: ListOffsetInstructionsRequest,
    ) -> Answer<'_, ListOffsetInstructionsReply>;
    /// Calls `ListOffsets`.
    fn list_offsets(&self, request: ListOffsetsRequest) -> Answer<'_, ListOffsetsReply>;
    /// Calls `ListParameters`.
    fn list_parameters(&self, request: ListParametersRequest) -> Answer<'_, ListParametersReply>;
    /// Calls `ListPlatforms`.
    fn list_platforms(&self, request: ListPlatformsRequest) -> Answer<'_, ListPlatformsReply>;
    /// Calls `ListPledges`.
    fn list_pledges(&self, request: ListPledgesRequest) -> Answer<'_, ListPledgesReply>;
    /// Calls `ListRepos`.
    fn list_repos(&self, request: ListReposRequest) -> Answer<'_, ListReposReply>;
    /// Calls `ListSurrenders`.
    fn list_surrenders(&self, request: ListComplianceRequest) -> Answer<'_, ListSurrendersReply>;
    /// Calls `ListTrades`.
    fn list_trades(&self, request: ListTradesRequest) -> Answer<'_, ListTradesReply>;
    /// Calls `ListVouchers`.
    fn list_vouchers(&self, request: ListVouchersRequest) -> Answer<'_, ListVouchersReply>;
    /// Calls `ListWithdrawals`.
    fn list_withdrawals(&self, request: ListWithdrawalsRequest)
    -> Answer<'_, ListWithdrawalsReply>;
    /// Calls `GetPreTrade`. The default returns `None`, and the audit then compares no
    /// reservations.
    fn get_pre_trade(&self, _request: GetPreTradeRequest) -> Option<Answer<'_, GetPreTradeReply>> {
        None
    }
    /// Calls `ListOrders`. The default returns `None`, and the audit then compares no orders.
    fn list_orders(&self, _request: ListOrdersRequest) -> Option<Answer<'_, ListOrdersReply>> {
        None
    }
}
