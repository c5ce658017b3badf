//! Lets the audit send its queries through a `ReadClient`.

use registry_client::ReadClient;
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

use super::registry::{Answer, Registry};

impl Registry for ReadClient {
    fn get_journal(&self, request: GetJournalRequest) -> Answer<'_, GetJournalReply> {
        Self::get_journal(self, request)
    }
    fn get_reconciliation(
        &self,
        request: GetReconciliationRequest,
    ) -> Answer<'_, GetReconciliationReply> {
        Self::get_reconciliation(self, request)
    }
    fn list_accounts(&self, request: ListAccountsRequest) -> Answer<'_, ListAccountsReply> {
        Self::list_accounts(self, request)
    }
    fn list_allocations(&self, request: ListComplianceRequest) -> Answer<'_, ListAllocationsReply> {
        Self::list_allocations(self, request)
    }
    fn list_banks(&self, request: ListBanksRequest) -> Answer<'_, ListBanksReply> {
        Self::list_banks(self, request)
    }
    fn list_cancellations(
        &self,
        request: ListCancellationsRequest,
    ) -> Answer<'_, ListCancellationsReply> {
        Self::list_cancellations(self, request)
    }
    fn list_carry_over_applications(
        &self,
        request: ListCarryOverApplicationsRequest,
    ) -> Answer<'_, ListCarryOverApplicationsReply> {
        Self::list_carry_over_applications(self, request)
    }
    fn list_carry_overs(&self, request: ListCarryOversRequest) -> Answer<'_, ListCarryOversReply> {
        Self::list_carry_overs(self, request)
    }
    fn list_consents(&self, request: ListConsentsRequest) -> Answer<'_, ListConsentsReply> {
        Self::list_consents(self, request)
    }
    fn list_emissions(&self, request: ListComplianceRequest) -> Answer<'_, ListEmissionsReply> {
        Self::list_emissions(self, request)
    }
    fn list_events(&self, request: ListEventsRequest) -> Answer<'_, ListEventsReply> {
        Self::list_events(self, request)
    }
    fn list_freezes(&self, request: ListFreezesRequest) -> Answer<'_, ListFreezesReply> {
        Self::list_freezes(self, request)
    }
    fn list_inclusive_accounts(
        &self,
        request: ListInclusiveAccountsRequest,
    ) -> Answer<'_, ListInclusiveAccountsReply> {
        Self::list_inclusive_accounts(self, request)
    }
    fn list_instruments(
        &self,
        request: ListInstrumentsRequest,
    ) -> Answer<'_, ListInstrumentsReply> {
        Self::list_instruments(self, request)
    }
    fn list_locks(&self, request: ListLocksRequest) -> Answer<'_, ListLocksReply> {
        Self::list_locks(self, request)
    }
    fn list_obligations(
        &self,
        request: ListObligationsRequest,
    ) -> Answer<'_, ListObligationsReply> {
        Self::list_obligations(self, request)
    }
    fn list_offset_instructions(
        &self,
        request: ListOffsetInstructionsRequest,
    ) -> Answer<'_, ListOffsetInstructionsReply> {
        Self::list_offset_instructions(self, request)
    }
    fn list_offsets(&self, request: ListOffsetsRequest) -> Answer<'_, ListOffsetsReply> {
        Self::list_offsets(self, request)
    }
    fn list_parameters(&self, request: ListParametersRequest) -> Answer<'_, ListParametersReply> {
        Self::list_parameters(self, request)
    }
    fn list_platforms(&self, request: ListPlatformsRequest) -> Answer<'_, ListPlatformsReply> {
        Self::list_platforms(self, request)
    }
    fn list_pledges(&self, request: ListPledgesRequest) -> Answer<'_, ListPledgesReply> {
        Self::list_pledges(self, request)
    }
    fn list_repos(&self, request: ListReposRequest) -> Answer<'_, ListReposReply> {
        Self::list_repos(self, request)
    }
    fn list_surrenders(&self, request: ListComplianceRequest) -> Answer<'_, ListSurrendersReply> {
        Self::list_surrenders(self, request)
    }
    fn list_trades(&self, request: ListTradesRequest) -> Answer<'_, ListTradesReply> {
        Self::list_trades(self, request)
    }
    fn list_vouchers(&self, request: ListVouchersRequest) -> Answer<'_, ListVouchersReply> {
        Self::list_vouchers(self, request)
    }
    fn list_withdrawals(
        &self,
        request: ListWithdrawalsRequest,
    ) -> Answer<'_, ListWithdrawalsReply> {
        Self::list_withdrawals(self, request)
    }

    fn get_pre_trade(&self, request: GetPreTradeRequest) -> Option<Answer<'_, GetPreTradeReply>> {
        Some(Self::get_pre_trade(self, request))
    }

    fn list_orders(&self, request: ListOrdersRequest) -> Option<Answer<'_, ListOrdersReply>> {
        Some(Self::list_orders(self, request))
    }
}
