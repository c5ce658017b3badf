//! The client of a settlement bank: its queries, and the operations that only a bank may perform.

use registry_proto::registry::{
    AmendPledgeRequest, ApproveReply, ApproveRequest, Bank, ConfirmInstructionReply,
    ConfirmInstructionRequest, ConfirmWithdrawalRequest, Consistency, ControlReply, DailyPrice,
    DeclareDefaultRequest, DeclineRequest, DepositReply, DepositRequest, DepositToSuspenseRequest,
    DraftPledgeReply, FundReserveRequest, GetDailyPriceRequest, ListBanksRequest,
    MatchPaymentReply, MatchPaymentRequest, PledgeReply, PledgeRequest, PotsReply,
    ProposePledgeRequest, ProposeReply, ProposeRequest, RedeemVoucherRequest,
    RejectWithdrawalRequest, ReleasePledgeRequest, ReportBalanceReply, ReportBalanceRequest,
    TakeProceedsReply, TakeProceedsRequest, VoucherReply, WithdrawRequest, WithdrawalReply,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with a settlement bank's identity.
#[derive(Clone, Debug)]
pub struct BankClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(BankClient);

impl BankClient {
    write_calls! { control_service:
        /// Proposes a `BankOrder` or a `BankSecondPerson`, for another staff member to approve.
        propose(ProposeRequest) -> ProposeReply;
        /// Approves another staff member's proposal, which executes it.
        approve(ApproveRequest) -> ApproveReply, signed as Approve;
        /// Declines another staff member's proposal.
        decline(DeclineRequest) -> ControlReply;
        /// Withdraws the caller's own proposal.
        withdraw(WithdrawRequest) -> ControlReply;
    }

    write_calls! { cash_service:
        /// Credits money that the bank has received for an account.
        deposit(DepositRequest) -> DepositReply;
        /// Books money whose owner is unknown to the suspense account.
        deposit_to_suspense(DepositToSuspenseRequest) -> PotsReply;
        /// Books money that the bank has received for the reserve.
        fund_reserve(FundReserveRequest) -> PotsReply;
        /// Confirms that the bank has paid out a withdrawal.
        confirm_withdrawal(ConfirmWithdrawalRequest) -> WithdrawalReply;
        /// Reports that the bank will not pay out a withdrawal, with the reason.
        reject_withdrawal(RejectWithdrawalRequest) -> WithdrawalReply;
        /// Reports the balance that the bank holds at the end of a day.
        report_balance(ReportBalanceRequest) -> ReportBalanceReply;
        /// Confirms a payment between banks by its instruction's number.
        confirm_instruction(ConfirmInstructionRequest) -> ConfirmInstructionReply;
        /// Records that an entry of a statement is a payment that was booked by hand.
        match_payment(MatchPaymentRequest) -> MatchPaymentReply;
    }

    write_calls! { pledge_service:
        /// Accepts an offered pledge.
        accept_pledge(PledgeRequest) -> PledgeReply, signed as AcceptPledge;
        /// Declines an offered pledge.
        decline_pledge(PledgeRequest) -> PledgeReply;
        /// Releases a positive quantity of collateral, like [`Self::release_part_of_pledge`].
        release_pledge(ReleasePledgeRequest) -> PledgeReply, signed as ReleasePledge;
        /// Accepts substitute collateral in place of the pledged allowances.
        accept_substitution(PledgeRequest) -> PledgeReply, signed as AcceptSubstitution;
        /// Declines the offered substitute collateral.
        decline_substitution(PledgeRequest) -> PledgeReply;
        /// Declares that the pledgor is in default.
        declare_default(DeclareDefaultRequest) -> PledgeReply, signed as DeclareDefault;
        /// Releases all the collateral of a pledge.
        release_whole_pledge(PledgeRequest) -> PledgeReply, signed as ReleaseWholePledge;
        /// Releases a stated, positive quantity of collateral.
        release_part_of_pledge(ReleasePledgeRequest) -> PledgeReply, signed as ReleasePartOfPledge;
        /// Corrects the claim of a pledge in default.
        correct_claim(DeclareDefaultRequest) -> PledgeReply, signed as CorrectClaim;
        /// Proposes or accepts an amendment of a pledge.
        amend_pledge(AmendPledgeRequest) -> PledgeReply, signed as AmendPledge;
        /// Ends the pending amendment of a pledge, or else its agreed sale.
        decline_amendment(PledgeRequest) -> PledgeReply;
        /// Drafts a contract, which the firm can accept.
        draft_pledge(ProposePledgeRequest) -> DraftPledgeReply, signed as DraftPledge;
        /// Collects the proceeds from sales of pledged allowances.
        take_proceeds(TakeProceedsRequest) -> TakeProceedsReply;
    }

    write_calls! { inclusive_service:
        /// Records that the bank has redeemed a voucher.
        redeem_voucher(RedeemVoucherRequest) -> VoucherReply;
    }

    /// Lists all settlement banks. Balances are included only for the caller's own bank.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn banks(&self) -> Result<Vec<Bank>, ClientError> {
        let consistency = Consistency::Linearizable.into();
        Ok(self.reads.list_banks(ListBanksRequest { consistency }).await?.banks)
    }

    /// Returns the price board's entry for an instrument and a date.
    ///
    /// # Errors
    /// Any [`ClientError`] except `Unknown`.
    pub async fn daily_price(
        &self,
        instrument: &str,
        date: &str,
    ) -> Result<DailyPrice, ClientError> {
        let request = GetDailyPriceRequest {
            instrument: instrument.to_owned(),
            date: date.to_owned(),
            consistency: Consistency::Linearizable.into(),
        };
        let reply = self.reads.get_daily_price(request).await?;
        let nothing = || ClientError::Protocol("the response contains no price".to_owned());
        reply.price.ok_or_else(nothing)
    }
}
