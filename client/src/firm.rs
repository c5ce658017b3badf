//! The client of an account holder: its allowances, its money and its pledges.

use registry_proto::registry::account_service_client::AccountServiceClient;
use registry_proto::registry::cash_service_client::CashServiceClient;
use registry_proto::registry::control_service_client::ControlServiceClient;
use registry_proto::registry::pledge_service_client::PledgeServiceClient;
use registry_proto::registry::{
    AddToPledgeRequest, ApproveReply, ApproveRequest, ControlReply, DeclineRequest,
    MoveHoldingReply, MoveHoldingRequest, OfferSubstitutionRequest, PayClaimRequest, PledgeReply,
    PledgeRequest, ProposePledgeRequest, ProposeReply, ProposeRequest, RepayReserveReply,
    RepayReserveRequest, RequestWithdrawalRequest, WithdrawRequest, WithdrawalReply,
};

use crate::calls::{role_client, write_calls};
use crate::connect::Connector;
use crate::reads::ReadClient;

/// Client for calls made with an account holder's identity.
#[derive(Clone, Debug)]
pub struct FirmClient {
    pub(crate) connector: Connector,
    reads: ReadClient,
}

role_client!(FirmClient);

impl FirmClient {
    write_calls! { AccountServiceClient:
        /// Moves allowances between the registered and the trading position (划转).
        move_holding(MoveHoldingRequest) -> MoveHoldingReply;
    }

    write_calls! { CashServiceClient:
        /// Requests a withdrawal of money.
        request_withdrawal(RequestWithdrawalRequest) -> WithdrawalReply;
        /// Repays money that the reserve paid for the account.
        repay_reserve(RepayReserveRequest) -> RepayReserveReply;
    }

    write_calls! { ControlServiceClient:
        /// Proposes an order, for another representative of the firm to approve.
        propose(ProposeRequest) -> ProposeReply;
        /// Approves another representative's proposal, which executes it.
        approve(ApproveRequest) -> ApproveReply, signed as Approve;
        /// Declines another representative's proposal.
        decline(DeclineRequest) -> ControlReply;
        /// Withdraws the caller's own proposal.
        withdraw(WithdrawRequest) -> ControlReply;
    }

    write_calls! { PledgeServiceClient:
        /// Offers a pledge to a bank. The offered allowances are locked immediately.
        propose_pledge(ProposePledgeRequest) -> PledgeReply;
        /// Withdraws a pledge offer before the pledge is active.
        decline_pledge(PledgeRequest) -> PledgeReply;
        /// Adds allowances to a pledge.
        add_to_pledge(AddToPledgeRequest) -> PledgeReply;
        /// Offers substitute collateral in place of the pledged allowances.
        offer_substitution(OfferSubstitutionRequest) -> PledgeReply;
        /// Withdraws an offer of substitute collateral.
        decline_substitution(PledgeRequest) -> PledgeReply;
        /// Pays towards the bank's claim after a default. Paying it in full releases the
        /// allowances.
        pay_claim(PayClaimRequest) -> PledgeReply;
    }
}
