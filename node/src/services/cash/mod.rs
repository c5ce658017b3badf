//! The cash service: settlement banks and the money held at them.

mod events;
pub(super) mod flows;
mod repetition;

use registry_ledger::{BankId, BankView, Ledger, SAFE_BY_DEFAULT};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::cash_service_server::CashService;
use registry_proto::registry::{Consistency, ListBanksReply, ListBanksRequest};
use registry_proto::storage::log_command::Command;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status};

use self::repetition::IncomingPayment;
use crate::security::{Caller, Role, Scope};
use crate::services::parameters::today;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::writes::writes;
use crate::services::{encode, view};

pub(super) struct Cash(pub(super) Gateway);

/// Describes the incoming payment of a request, whose three types have the same fields.
macro_rules! incoming {
    ($request:expr, $account_id:expr) => {
        IncomingPayment {
            bank_id: $request.bank_id,
            bank_reference: $request.bank_reference.clone(),
            amount_yuan: $request.amount_yuan.clone(),
            account_id: $account_id,
            bank_entry: $request.bank_entry.clone(),
        }
    };
}

impl Cash {
    /// Refuses a bank's request to book incoming money, unless `strict` controls are in force.
    ///
    /// Under `basic` controls only officers book incoming money, so that no bank can create money.
    async fn require_may_book(&self, caller: Caller) -> Result<(), Status> {
        let topology = self.0.replica.directory().topology();
        if caller.principal.role != Role::Bank
            || topology.is_some_and(|it| it.rules_version >= SAFE_BY_DEFAULT)
        {
            return Ok(());
        }
        let is_strict = |ledger: &Ledger| Ok(ledger.is_strict_on(today(ledger)));
        match self.0.read(Consistency::Linearizable.into(), is_strict).await? {
            (_, true) => Ok(()),
            (_, false) => Err(caller
                .denied("book money while the market parameter `controls` is `basic`")
                .into()),
        }
    }
}

#[tonic::async_trait]
impl CashService for Cash {
    type GetPaymentInstructionsStream = BoxStream<proto::GetPaymentInstructionsReply>;

    plain_writes!(cash_service, writes);

    async fn deposit(
        &self,
        request: Request<proto::DepositRequest>,
    ) -> Result<Response<proto::DepositReply>, Status> {
        self.require_may_book(Caller::of_party(request.extensions())?).await?;
        let payment = incoming!(request.get_ref(), Some(request.get_ref().account_id));
        payment.explain(&self.0, self.0.carry_out(request, Command::Deposit).await).await
    }

    async fn deposit_to_suspense(
        &self,
        request: Request<proto::DepositToSuspenseRequest>,
    ) -> Result<Response<proto::PotsReply>, Status> {
        self.require_may_book(Caller::of_party(request.extensions())?).await?;
        let payment = incoming!(request.get_ref(), None);
        payment.explain(&self.0, self.0.carry_out(request, Command::DepositToSuspense).await).await
    }

    async fn fund_reserve(
        &self,
        request: Request<proto::FundReserveRequest>,
    ) -> Result<Response<proto::PotsReply>, Status> {
        self.require_may_book(Caller::of_party(request.extensions())?).await?;
        let payment = incoming!(request.get_ref(), None);
        payment.explain(&self.0, self.0.carry_out(request, Command::FundReserve).await).await
    }

    async fn list_banks(
        &self,
        request: Request<ListBanksRequest>,
    ) -> Result<Response<ListBanksReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let sees_amounts =
            |bank: BankId| caller.scope == Scope::All || caller.is(Role::Bank, bank.0.into());
        let list = |ledger: &Ledger| {
            let shown = |bank: &BankView| match sees_amounts(bank.id) {
                true => encode::bank(bank, ledger.bank_requires_second_person(bank.id)),
                false => view::account::bank_name(bank),
            };
            Ok(ledger.banks().iter().map(shown).collect())
        };
        let (stamp, banks) = self.0.read(request.get_ref().consistency, list).await?;
        Ok(Response::new(ListBanksReply { stamp: Some(stamp), banks }))
    }

    async fn list_withdrawals(
        &self,
        request: Request<proto::ListWithdrawalsRequest>,
    ) -> Result<Response<proto::ListWithdrawalsReply>, Status> {
        let asked = request.get_ref();
        let (account, bank) = (asked.account_id, asked.bank_id);
        let _caller = Caller::of_account_at_bank(request.extensions(), account, bank)?;
        flows::list_withdrawals(&self.0, &request.into_inner()).await
    }

    async fn get_reconciliation(
        &self,
        request: Request<proto::GetReconciliationRequest>,
    ) -> Result<Response<proto::GetReconciliationReply>, Status> {
        let _caller = Caller::of_bank(request.extensions(), request.get_ref().bank_id)?;
        flows::reconciliation(&self.0, &request.into_inner()).await
    }

    async fn find_payments(
        &self,
        request: Request<proto::FindPaymentsRequest>,
    ) -> Result<Response<proto::FindPaymentsReply>, Status> {
        let _caller = Caller::of_bank(request.extensions(), request.get_ref().bank_id)?;
        flows::find_payments(&self.0, request.get_ref()).await
    }

    async fn get_payment_instructions(
        &self,
        request: Request<proto::GetPaymentInstructionsRequest>,
    ) -> Result<Response<Self::GetPaymentInstructionsStream>, Status> {
        let _caller = Caller::of_bank(request.extensions(), request.get_ref().bank_id)?;
        flows::payment_instructions(&self.0, &request.into_inner()).await
    }
}
