//! A registry that answers by script.

use std::fmt;
use std::sync::Arc;

use registry_core::error::ClientError;
use registry_proto::registry::*;
use registry_proto::registry::{
    GetPreTradeReply, GetPreTradeRequest, ListOrdersReply, ListOrdersRequest, PreTradeAccount,
    Reservation,
};

use crate::{Answer, Registry};

/// Answers by a function.
type By<Q, R> = Box<dyn Fn(Q) -> R + Send + Sync>;

/// What the registry answers.
pub(super) struct Script {
    pub(super) get_journal: Box<dyn Fn() -> GetJournalReply + Send + Sync>,
    pub(super) list_accounts: By<ListAccountsRequest, ListAccountsReply>,
    pub(super) list_events: By<ListEventsRequest, ListEventsReply>,
    pub(super) list_trades: By<ListTradesRequest, ListTradesReply>,
    /// Of lists.
    pub(super) stamp: Option<Stamp>,
    pub(super) banks: Vec<Bank>,
    pub(super) instruments: Vec<Instrument>,
    /// Listed two a page.
    pub(super) pledges: Vec<PledgeWithValue>,
    /// Listed one a page.
    pub(super) freezes: Vec<Freeze>,
    /// Listed one a page.
    pub(super) withdrawals: Vec<Withdrawal>,
    pub(super) reconciliations: Vec<Reconciliation>,
    /// Listed one a page.
    pub(super) claims: Vec<ReserveClaim>,
    pub(super) listed: Listed,
    /// The calls of later rules are refused.
    pub(super) known_rules: u32,
}

/// Lists of compliance and of the whole market: two rows a page, or the consents of one account.
#[derive(Clone, Default)]
pub(super) struct Listed {
    /// Of all but the obligations, if it is not that of the other lists.
    pub(super) stamp: Option<Stamp>,
    /// All in one page.
    pub(super) obligations: Vec<Obligation>,
    pub(super) emissions: Vec<Emissions>,
    pub(super) surrenders: Vec<Surrender>,
    pub(super) allocations: Vec<Allocation>,
    pub(super) carry_overs: Vec<CarryOver>,
    pub(super) cancellations: Vec<Cancellation>,
    pub(super) applications: Vec<CarryOverApplication>,
    pub(super) offsets: Vec<Offset>,
    pub(super) instructions: Vec<OffsetInstruction>,
    pub(super) locks: Vec<Lock>,
    pub(super) consents: Vec<Consent>,
    /// All in one page.
    pub(super) parameters: Vec<Parameter>,
    pub(super) pre_trade: Vec<PreTradeAccount>,
    /// The orders, each with its account.
    pub(super) orders: Vec<(u64, Reservation)>,
}

impl Default for Script {
    fn default() -> Self {
        Self {
            get_journal: Box::new(GetJournalReply::default),
            list_accounts: Box::new(|_| ListAccountsReply::default()),
            list_events: Box::new(|_| ListEventsReply::default()),
            list_trades: Box::new(|_| ListTradesReply::default()),
            stamp: None,
            banks: Vec::new(),
            instruments: Vec::new(),
            pledges: Vec::new(),
            freezes: Vec::new(),
            withdrawals: Vec::new(),
            reconciliations: Vec::new(),
            claims: Vec::new(),
            listed: Listed::default(),
            known_rules: 9,
        }
    }
}

#[derive(Clone)]
pub(super) struct Scripted(pub(super) Arc<Script>);

impl fmt::Debug for Scripted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a script")
    }
}

fn answered<'a, T: Send + 'a>(reply: T) -> Answer<'a, T> {
    Box::pin(std::future::ready(Ok(reply)))
}

impl Script {
    /// Of a call that came with a version of the rules.
    fn since<'a, T: Send + 'a>(
        &self,
        rules: u32,
        reply: impl FnOnce(Option<Stamp>) -> T,
    ) -> Answer<'a, T> {
        if rules <= self.known_rules {
            return answered(reply(self.listed.stamp.or(self.stamp)));
        }
        let (reason, message) = ("NOT_AUTHORISED".to_owned(), "no such call".to_owned());
        Box::pin(std::future::ready(Err(ClientError::Denied { reason, message })))
    }
}

macro_rules! two_rows {
    ($($call:ident($request:ident) -> $reply:ident.$rows:ident since $rules:literal;)+) => {$(
        fn $call(&self, request: $request) -> Answer<'_, $reply> {
            let (all, after) = (&self.0.listed.$rows, request.after_id);
            let $rows = all.iter().skip(after as usize).take(2).cloned().collect();
            let next_after_id = if after + 2 < all.len() as u64 { after + 2 } else { 0 };
            self.0.since($rules, |stamp| $reply { stamp, $rows, next_after_id })
        }
    )+};
}

impl Registry for Scripted {
    two_rows! {
        list_emissions(ListComplianceRequest) -> ListEmissionsReply.emissions since 1;
        list_surrenders(ListComplianceRequest) -> ListSurrendersReply.surrenders since 1;
        list_allocations(ListComplianceRequest) -> ListAllocationsReply.allocations since 1;
        list_carry_overs(ListCarryOversRequest) -> ListCarryOversReply.carry_overs since 1;
        list_cancellations(ListCancellationsRequest) -> ListCancellationsReply.cancellations since 1;
        list_carry_over_applications(ListCarryOverApplicationsRequest)
            -> ListCarryOverApplicationsReply.applications since 9;
        list_offsets(ListOffsetsRequest) -> ListOffsetsReply.offsets since 9;
        list_offset_instructions(ListOffsetInstructionsRequest)
            -> ListOffsetInstructionsReply.instructions since 9;
        list_locks(ListLocksRequest) -> ListLocksReply.locks since 9;
    }

    fn list_consents(&self, request: ListConsentsRequest) -> Answer<'_, ListConsentsReply> {
        let mut accounts = self.0.listed.consents.chunk_by(|a, b| a.account_id == b.account_id);
        let own = accounts.find(|own| own[0].account_id > request.after_account_id);
        let more = own.filter(|_| accounts.next().is_some());
        let next_after_account_id = more.map_or(0, |own| own[0].account_id);
        let consents = own.unwrap_or_default().to_vec();
        self.0.since(9, |stamp| ListConsentsReply { stamp, consents, next_after_account_id })
    }

    fn list_parameters(&self, _: ListParametersRequest) -> Answer<'_, ListParametersReply> {
        let rows = self.0.listed.parameters.clone();
        self.0.since(7, |stamp| ListParametersReply { stamp, rows, ..Default::default() })
    }

    fn get_pre_trade(&self, request: GetPreTradeRequest) -> Option<Answer<'_, GetPreTradeReply>> {
        let account =
            self.0.listed.pre_trade.iter().find(|it| it.account_id == request.account_id)?.clone();
        Some(self.0.since(14, |stamp| GetPreTradeReply {
            stamp,
            market: None,
            account: Some(account),
        }))
    }

    fn list_orders(&self, request: ListOrdersRequest) -> Option<Answer<'_, ListOrdersReply>> {
        let own = self.0.listed.orders.iter().filter(|(account, _)| *account == request.account_id);
        let orders = own.map(|(_, order)| order.clone()).collect();
        Some(self.0.since(16, |stamp| ListOrdersReply { stamp, orders }))
    }

    fn get_journal(&self, _: GetJournalRequest) -> Answer<'_, GetJournalReply> {
        let script = &self.0;
        answered((script.get_journal)())
    }

    fn get_reconciliation(
        &self,
        request: GetReconciliationRequest,
    ) -> Answer<'_, GetReconciliationReply> {
        let script = &self.0;
        answered(one_claim(script, &request))
    }

    fn list_accounts(&self, request: ListAccountsRequest) -> Answer<'_, ListAccountsReply> {
        let script = &self.0;
        answered((script.list_accounts)(request))
    }

    fn list_banks(&self, _: ListBanksRequest) -> Answer<'_, ListBanksReply> {
        let script = &self.0;
        answered(ListBanksReply { stamp: script.stamp, banks: script.banks.clone() })
    }

    fn list_events(&self, request: ListEventsRequest) -> Answer<'_, ListEventsReply> {
        let script = &self.0;
        answered((script.list_events)(request))
    }

    fn list_freezes(&self, request: ListFreezesRequest) -> Answer<'_, ListFreezesReply> {
        let script = &self.0;
        answered(one_freeze(script, &request))
    }

    fn list_inclusive_accounts(
        &self,
        _: ListInclusiveAccountsRequest,
    ) -> Answer<'_, ListInclusiveAccountsReply> {
        let script = &self.0;
        answered(ListInclusiveAccountsReply { stamp: script.stamp, ..Default::default() })
    }

    fn list_instruments(&self, _: ListInstrumentsRequest) -> Answer<'_, ListInstrumentsReply> {
        let script = &self.0;
        answered(ListInstrumentsReply {
            stamp: script.stamp,
            instruments: script.instruments.clone(),
        })
    }

    fn list_obligations(&self, _: ListObligationsRequest) -> Answer<'_, ListObligationsReply> {
        let script = &self.0;
        let obligations = script.listed.obligations.clone();
        answered(ListObligationsReply { stamp: script.stamp, obligations, ..Default::default() })
    }

    fn list_platforms(&self, _: ListPlatformsRequest) -> Answer<'_, ListPlatformsReply> {
        let script = &self.0;
        answered(ListPlatformsReply { stamp: script.stamp, ..Default::default() })
    }

    fn list_pledges(&self, request: ListPledgesRequest) -> Answer<'_, ListPledgesReply> {
        let script = &self.0;
        answered(two_pledges(script, &request))
    }

    fn list_repos(&self, _: ListReposRequest) -> Answer<'_, ListReposReply> {
        let script = &self.0;
        answered(ListReposReply { stamp: script.stamp, ..Default::default() })
    }

    fn list_trades(&self, request: ListTradesRequest) -> Answer<'_, ListTradesReply> {
        let script = &self.0;
        answered((script.list_trades)(request))
    }

    fn list_vouchers(&self, _: ListVouchersRequest) -> Answer<'_, ListVouchersReply> {
        let script = &self.0;
        answered(ListVouchersReply { stamp: script.stamp, ..Default::default() })
    }

    fn list_withdrawals(
        &self,
        request: ListWithdrawalsRequest,
    ) -> Answer<'_, ListWithdrawalsReply> {
        let script = &self.0;
        answered(one_withdrawal(script, &request))
    }
}

fn one_withdrawal(script: &Script, request: &ListWithdrawalsRequest) -> ListWithdrawalsReply {
    let after = request.after_withdrawal_id;
    let mut behind = script.withdrawals.iter().filter(|listed| listed.withdrawal_id > after);
    let withdrawals: Vec<_> = behind.next().cloned().into_iter().collect();
    let last = withdrawals.last().map_or(0, |listed| listed.withdrawal_id);
    let next_after_withdrawal_id = if behind.next().is_some() { last } else { 0 };
    ListWithdrawalsReply {
        stamp: script.stamp,
        withdrawals,
        next_after_withdrawal_id,
        ..Default::default()
    }
}

fn one_claim(script: &Script, request: &GetReconciliationRequest) -> GetReconciliationReply {
    let after = (request.after_account_id, request.after_bank_id);
    let place = |claim: &ReserveClaim| (claim.account_id, claim.bank_id);
    let mut behind = script.claims.iter().filter(|claim| place(claim) > after);
    let claims: Vec<_> = behind.next().cloned().into_iter().collect();
    let next = claims.last().filter(|_| behind.next().is_some()).map(place).unwrap_or_default();
    GetReconciliationReply {
        stamp: script.stamp,
        banks: script.reconciliations.clone(),
        claims,
        next_after_account_id: next.0,
        next_after_bank_id: next.1,
    }
}

fn two_pledges(script: &Script, request: &ListPledgesRequest) -> ListPledgesReply {
    let number =
        |listed: &PledgeWithValue| listed.pledge.as_ref().map_or(0, |pledge| pledge.pledge_id);
    let behind = script.pledges.iter().filter(|listed| number(listed) > request.after_pledge_id);
    let pledges: Vec<_> = behind.take(2).cloned().collect();
    let last = pledges.last().map_or(0, number);
    let more = script.pledges.last().is_some_and(|listed| number(listed) > last);
    let next_after_pledge_id = if more { last } else { 0 };
    ListPledgesReply { stamp: script.stamp, pledges, next_after_pledge_id, ..Default::default() }
}

fn one_freeze(script: &Script, request: &ListFreezesRequest) -> ListFreezesReply {
    let mut behind = script.freezes.iter().filter(|f| f.freeze_id > request.after_freeze_id);
    let freezes: Vec<_> = behind.next().cloned().into_iter().collect();
    let last = freezes.last().map_or(0, |freeze| freeze.freeze_id);
    let next_after_freeze_id = if behind.next().is_some() { last } else { 0 };
    ListFreezesReply { stamp: script.stamp, freezes, next_after_freeze_id }
}
