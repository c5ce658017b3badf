//! The client of a registry officer: accounts, banks, instruments and the commands of a settlement
//! day.

use registry_proto::registry::{
    AllocateSuspenseReply, AllocateSuspenseRequest, ApproveReply, ApproveRequest, ChargeFeeReply,
    ChargeFeeRequest, ChargeTradingFeesReply, ChargeTradingFeesRequest, ClearingReply,
    ControlReply, DayReply, DayRequest, DeclineRequest, DeliverDayReply, DepositReply,
    DepositRequest, DepositToSuspenseRequest, FundReserveRequest, HeldTradesRequest,
    MoveHoldingReply, MoveHoldingRequest, OpenAccountReply, OpenAccountRequest, OpenBankReply,
    OpenBankRequest, OpenDayRequest, PotsReply, ProposeReply, ProposeRequest,
    RaiseObjectionRequest, RegisterInstrumentReply, RegisterInstrumentRequest,
    ReleaseReservationsRequest, RepayReserveReply, RepayReserveRequest, ReportBalanceReply,
    ReportBalanceRequest, RequestWithdrawalRequest, ReservationReply, ResolveObjectionRequest,
    ReturnSuspenseRequest, SetHolidaysRequest, SetUsableUntilReply, SetUsableUntilRequest,
    TradeResultsReply, WithdrawRequest, WithdrawalReply,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;
use crate::settlement::deliver::{self, DeliveryReport};
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with a registry officer's identity.
#[derive(Clone, Debug)]
pub struct RegistryClient {
    pub(crate) connector: Connector,
    reads: ReadClient,
}

role_client!(RegistryClient);

impl RegistryClient {
    write_calls! { account_service:
        /// Opens the account of a legal entity.
        open_account(OpenAccountRequest) -> OpenAccountReply;
        /// Moves allowances between the registered and the trading position (划转).
        move_holding(MoveHoldingRequest) -> MoveHoldingReply;
    }

    write_calls! { cash_service:
        /// Admits a settlement bank.
        open_bank(OpenBankRequest) -> OpenBankReply;
        /// Credits money that a bank reports as received for an account.
        deposit(DepositRequest) -> DepositReply;
        /// Requests a withdrawal. The money is set aside until the bank has paid it out.
        request_withdrawal(RequestWithdrawalRequest) -> WithdrawalReply;
        /// Charges a fee to an account.
        charge_fee(ChargeFeeRequest) -> ChargeFeeReply;
        /// Books money whose owner is unknown to the suspense account.
        deposit_to_suspense(DepositToSuspenseRequest) -> PotsReply;
        /// Credits money from the suspense account to its owner.
        allocate_suspense(AllocateSuspenseRequest) -> AllocateSuspenseReply;
        /// Returns money from the suspense account to its sender.
        return_suspense(ReturnSuspenseRequest) -> PotsReply;
        /// Adds money to a bank's settlement risk reserve.
        fund_reserve(FundReserveRequest) -> PotsReply;
        /// Repays money that the reserve paid for an account.
        repay_reserve(RepayReserveRequest) -> RepayReserveReply;
        /// Records the balance that a bank reports.
        report_balance(ReportBalanceRequest) -> ReportBalanceReply;
    }

    write_calls! { instrument_service:
        /// Registers an instrument.
        register_instrument(RegisterInstrumentRequest) -> RegisterInstrumentReply;
        /// Sets the last day on which an instrument can be used to satisfy obligations.
        set_usable_until(SetUsableUntilRequest) -> SetUsableUntilReply;
    }

    write_calls! { control_service:
        /// Proposes a command that needs a checker's approval.
        propose(ProposeRequest) -> ProposeReply;
        /// Approves another officer's proposal, which executes it.
        approve(ApproveRequest) -> ApproveReply, signed as Approve;
        /// Declines another officer's proposal.
        decline(DeclineRequest) -> ControlReply;
        /// Withdraws the caller's own proposal.
        withdraw(WithdrawRequest) -> ControlReply;
    }

    write_calls! { settlement_service:
        /// Replaces the list of holidays.
        set_holidays(SetHolidaysRequest) -> DayReply;
        /// Opens a settlement day.
        open_day(OpenDayRequest) -> DayReply;
        /// Clears a day: computes the obligations of every entity and bank.
        clear_day(DayRequest) -> ClearingReply;
        /// Retries the delivery of held trades.
        retry_held(HeldTradesRequest) -> TradeResultsReply;
        /// Marks the trades that are still held after the top-up deadline as failed.
        fail_held(HeldTradesRequest) -> TradeResultsReply;
        /// Issues the day's statements.
        issue_statements(DayRequest) -> DayReply;
        /// Records an entity's objection to its statement.
        raise_objection(RaiseObjectionRequest) -> DayReply;
        /// Resolves an objection.
        resolve_objection(ResolveObjectionRequest) -> DayReply;
        /// Finalizes the day.
        finalize_day(DayRequest) -> DayReply;
    }

    /// Delivers a confirmed day's trades. Each result is passed to `on_results` exactly once, in
    /// order of acceptance, even across broken streams and leader changes.
    ///
    /// # Errors
    /// Any [`ClientError`]. Calling again resumes from the day's current progress.
    pub async fn deliver_day(
        &self,
        date: &str,
        after_sequence: u64,
        on_results: impl FnMut(&DeliverDayReply),
    ) -> Result<DeliveryReport, ClientError> {
        Box::pin(deliver::deliver_day(&self.connector, date, after_sequence, on_results)).await
    }
}

impl RegistryClient {
    write_calls! { cash_service:
        /// Charges the fees for an account's trades up to and including a given finalized
        /// settlement day. Each day is charged only once.
        charge_trading_fees(ChargeTradingFeesRequest) -> ChargeTradingFeesReply;
    }

    write_calls! { pre_trade_service:
        /// Releases reservations that the exchange made.
        release_reservations(ReleaseReservationsRequest) -> ReservationReply;
    }
}
