//! An implementation of `Registry` that was written for release c16668c9 still compiles, and cannot
//! make an audit pass with lists that it does not read.

use registry_core::error::ClientError;
use registry_proto::registry as wire;

use crate::{Answer, Registry};

#[derive(Debug)]
struct ReleasedRegistry;

macro_rules! released_methods {
    ($($method:ident($request:ident) -> $reply:ident;)+) => {$(
        fn $method(&self, _: wire::$request) -> Answer<'_, wire::$reply> {
            Box::pin(std::future::ready(Ok(wire::$reply::default())))
        }
    )+};
}

impl Registry for ReleasedRegistry {
    released_methods! {
        get_journal(GetJournalRequest) -> GetJournalReply;
        get_reconciliation(GetReconciliationRequest) -> GetReconciliationReply;
        list_accounts(ListAccountsRequest) -> ListAccountsReply;
        list_banks(ListBanksRequest) -> ListBanksReply;
        list_carry_over_applications(ListCarryOverApplicationsRequest)
            -> ListCarryOverApplicationsReply;
        list_consents(ListConsentsRequest) -> ListConsentsReply;
        list_emissions(ListComplianceRequest) -> ListEmissionsReply;
        list_events(ListEventsRequest) -> ListEventsReply;
        list_freezes(ListFreezesRequest) -> ListFreezesReply;
        list_inclusive_accounts(ListInclusiveAccountsRequest) -> ListInclusiveAccountsReply;
        list_instruments(ListInstrumentsRequest) -> ListInstrumentsReply;
        list_locks(ListLocksRequest) -> ListLocksReply;
        list_obligations(ListObligationsRequest) -> ListObligationsReply;
        list_offset_instructions(ListOffsetInstructionsRequest) -> ListOffsetInstructionsReply;
        list_offsets(ListOffsetsRequest) -> ListOffsetsReply;
        list_parameters(ListParametersRequest) -> ListParametersReply;
        list_platforms(ListPlatformsRequest) -> ListPlatformsReply;
        list_pledges(ListPledgesRequest) -> ListPledgesReply;
        list_repos(ListReposRequest) -> ListReposReply;
        list_surrenders(ListComplianceRequest) -> ListSurrendersReply;
        list_trades(ListTradesRequest) -> ListTradesReply;
        list_vouchers(ListVouchersRequest) -> ListVouchersReply;
        list_withdrawals(ListWithdrawalsRequest) -> ListWithdrawalsReply;
    }
}

#[tokio::test]
async fn a_list_that_the_implementation_lacks_is_an_error_and_not_an_empty_list() {
    let errors = [
        ("list_allocations", ReleasedRegistry.list_allocations(Default::default()).await.err()),
        ("list_carry_overs", ReleasedRegistry.list_carry_overs(Default::default()).await.err()),
        ("list_cancellations", ReleasedRegistry.list_cancellations(Default::default()).await.err()),
    ];
    for (method, error) in errors {
        assert!(matches!(error, Some(ClientError::Setup(it)) if it.contains(method)), "{method}");
    }
}
