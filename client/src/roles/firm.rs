//! The client of an account holder: its allowances, its money and its pledges.

use registry_proto::registry::{
    AcceptDraftRequest, AddToPledgeRequest, AmendPledgeRequest, ApplyCarryOverRequest,
    ApproveReply, ApproveRequest, CarryOverApplicationReply, ControlReply, DeclineCarryOverRequest,
    DeclineRequest, LockReply, MoveHoldingReply, MoveHoldingRequest, OfferLockRequest,
    OfferSubstitutionRequest, OffsetInstructionReply, PayClaimRequest, PledgeReply, PledgeRequest,
    ProposePledgeRequest, ProposeReply, ProposeRequest, ReleaseOffsetRequest, RepayReserveReply,
    RepayReserveRequest, RequestWithdrawalRequest, ReturnTonnesReply, ReturnTonnesRequest,
    SetConsentReply, SetConsentRequest, WithdrawLockRequest, WithdrawRequest, WithdrawalReply,
};

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with an account holder's identity.
#[derive(Clone, Debug)]
pub struct FirmClient {
    pub(crate) connector: Connector,
    reads: ReadClient,
}

role_client!(FirmClient);

impl FirmClient {
    write_calls! { account_service:
        /// Moves allowances between the registered and the trading position (划转).
        move_holding(MoveHoldingRequest) -> MoveHoldingReply;
    }

    write_calls! { cash_service:
        /// Requests a withdrawal of money.
        request_withdrawal(RequestWithdrawalRequest) -> WithdrawalReply;
        /// Repays money that the reserve paid for the account.
        repay_reserve(RepayReserveRequest) -> RepayReserveReply;
    }

    write_calls! { control_service:
        /// Proposes an operation of the firm, for another of its representatives to approve.
        propose(ProposeRequest) -> ProposeReply;
        /// Approves another representative's proposal, which executes it.
        approve(ApproveRequest) -> ApproveReply, signed as Approve;
        /// Declines another representative's proposal.
        decline(DeclineRequest) -> ControlReply;
        /// Withdraws the caller's own proposal.
        withdraw(WithdrawRequest) -> ControlReply;
    }

    write_calls! { pledge_service:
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
        /// Proposes or accepts an amendment of a pledge.
        amend_pledge(AmendPledgeRequest) -> PledgeReply, signed as AmendPledge;
        /// Ends the pending amendment of a pledge, or else its agreed sale.
        decline_amendment(PledgeRequest) -> PledgeReply;
        /// Accepts a bank's draft. The allowances are locked immediately.
        accept_draft(AcceptDraftRequest) -> PledgeReply;
    }
}

/// A registry officer can also make the calls below on a firm's behalf, using this client with the
/// officer's own identity. The calls for locks and consents are for firms only.
impl FirmClient {
    write_calls! { cash_service:
        /// Gives back to the reserve the allowances that the reserve delivered on the account's
        /// behalf.
        return_tonnes(ReturnTonnesRequest) -> ReturnTonnesReply;
    }
    write_calls! { offset_service:
        /// Instructs the CCER registry to release all or part of an offset's remaining quantity.
        release_offset(ReleaseOffsetRequest) -> OffsetInstructionReply;
    }
    write_calls! { carry_over_service:
        /// Applies to carry over registered allowances (结转). The allowances are set aside until the
        /// decision.
        apply_carry_over(ApplyCarryOverRequest) -> CarryOverApplicationReply;
        /// Withdraws or declines a pending carry-over application.
        decline_carry_over(DeclineCarryOverRequest) -> CarryOverApplicationReply;
    }
    write_calls! { lock_service:
        /// Offers to lock registered allowances as collateral for a clearing house. The allowances
        /// are set aside immediately.
        offer_lock(OfferLockRequest) -> LockReply;
        /// Withdraws a lock offer that the clearing house has not accepted.
        withdraw_lock(WithdrawLockRequest) -> LockReply;
    }
    write_calls! { consent_service:
        /// Allows a bank to see the firm's emissions until a given day, or revokes that consent.
        set_consent(SetConsentRequest) -> SetConsentReply;
    }
}
