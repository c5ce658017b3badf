//! Calls added in version 9 of the rules: offsets, carry-over, auctions, locks, consents and
//! published reports.

use registry_proto::registry as proto;
use registry_proto::registry::auction_service_client::AuctionServiceClient;
use registry_proto::registry::carry_over_service_client::CarryOverServiceClient;
use registry_proto::registry::cash_service_client::CashServiceClient;
use registry_proto::registry::consent_service_client::ConsentServiceClient;
use registry_proto::registry::lock_service_client::LockServiceClient;
use registry_proto::registry::offset_service_client::OffsetServiceClient;
use registry_proto::registry::publication_service_client::PublicationServiceClient;

use crate::calls::{read_calls, role_client, write_calls};
use crate::connect::Connector;
use crate::exchange::ExchangeClient;
use crate::firm::FirmClient;
use crate::reads::ReadClient;
use crate::registry::RegistryClient;

/// Client for calls made with the identity of the bridge to the CCER registry.
#[derive(Clone, Debug)]
pub struct BridgeClient {
    connector: Connector,
    reads: ReadClient,
}

/// Client for calls made with a clearing house's identity.
#[derive(Clone, Debug)]
pub struct ClearingClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(BridgeClient);
role_client!(ClearingClient);

impl BridgeClient {
    write_calls! { OffsetServiceClient:
        /// Records an item that the CCER registry has frozen. Repeating the same item returns the
        /// same offset.
        receive_offset(proto::ReceiveOffsetRequest) -> proto::OffsetReply;
        /// Records the CCER registry's response to an instruction. Repeating the same response
        /// changes nothing.
        answer_instruction(proto::AnswerInstructionRequest) -> proto::OffsetInstructionReply;
    }
}

impl ClearingClient {
    write_calls! { LockServiceClient:
        /// Accepts an offered lock. From then on, only the clearing house controls the locked
        /// allowances.
        accept_lock(proto::AcceptLockRequest) -> proto::LockReply;
        /// Releases locked allowances to their holder.
        release_lock(proto::ReleaseLockRequest) -> proto::LockReply;
        /// Transfers locked allowances to the clearing house or to another account.
        take_lock(proto::TakeLockRequest) -> proto::LockReply;
    }
}

impl ExchangeClient {
    write_calls! { AuctionServiceClient:
        /// Records an auction's notice, which must precede its trades.
        announce_auction(proto::AnnounceAuctionRequest) -> proto::AnnounceAuctionReply;
    }
}

impl RegistryClient {
    write_calls! { CashServiceClient:
        /// Charges the fees for an account's trades up to and including a final day. Each day is
        /// charged only once.
        charge_trading_fees(proto::ChargeTradingFeesRequest) -> proto::ChargeTradingFeesReply;
    }
}

/// A registry officer can also make these calls, except those for locks and consents, by using this
/// client with the officer's own identity.
impl FirmClient {
    write_calls! { CashServiceClient:
        /// Returns to the reserve the allowances that it delivered for the account.
        return_tonnes(proto::ReturnTonnesRequest) -> proto::ReturnTonnesReply;
    }
    write_calls! { OffsetServiceClient:
        /// Instructs the CCER registry to release all or part of an offset's remaining quantity.
        release_offset(proto::ReleaseOffsetRequest) -> proto::OffsetInstructionReply;
    }
    write_calls! { CarryOverServiceClient:
        /// Applies to carry over registered allowances (结转). The allowances are set aside until the
        /// decision.
        apply_carry_over(proto::ApplyCarryOverRequest) -> proto::CarryOverApplicationReply;
        /// Withdraws or declines a pending carry-over application.
        decline_carry_over(proto::DeclineCarryOverRequest) -> proto::CarryOverApplicationReply;
    }
    write_calls! { LockServiceClient:
        /// Offers a lock to a clearing house, and sets the registered allowances aside for it.
        offer_lock(proto::OfferLockRequest) -> proto::LockReply;
        /// Withdraws a lock offer that the clearing house has not accepted.
        withdraw_lock(proto::WithdrawLockRequest) -> proto::LockReply;
    }
    write_calls! { ConsentServiceClient:
        /// Allows a bank to see the firm's emissions until a given day, or revokes that consent.
        set_consent(proto::SetConsentRequest) -> proto::SetConsentReply;
    }
}

impl ReadClient {
    read_calls! { OffsetServiceClient:
        /// Returns one page of offsets.
        list_offsets(proto::ListOffsetsRequest) -> proto::ListOffsetsReply;
        /// Returns one page of open or completed instructions to the CCER registry.
        list_offset_instructions(proto::ListOffsetInstructionsRequest) -> proto::ListOffsetInstructionsReply;
    }
    read_calls! { CarryOverServiceClient:
        /// Returns a firm's carry-over limit and the registry's figures for it.
        get_carry_over_limit(proto::GetCarryOverLimitRequest) -> proto::GetCarryOverLimitReply;
        /// Returns one page of carry-over applications.
        list_carry_over_applications(proto::ListCarryOverApplicationsRequest) -> proto::ListCarryOverApplicationsReply;
    }
    read_calls! { AuctionServiceClient:
        /// Returns the auction notices of a day.
        list_auctions(proto::ListAuctionsRequest) -> proto::ListAuctionsReply;
    }
    read_calls! { LockServiceClient:
        /// Returns one page of locks.
        list_locks(proto::ListLocksRequest) -> proto::ListLocksReply;
    }
    read_calls! { ConsentServiceClient:
        /// Returns one page of consents.
        list_consents(proto::ListConsentsRequest) -> proto::ListConsentsReply;
        /// Returns the obligations that a firm has allowed the bank to see.
        get_consented_obligations(proto::GetConsentedObligationsRequest) -> proto::GetConsentedObligationsReply;
    }
    read_calls! { PublicationServiceClient:
        /// Returns the daily clearing and settlement report (清结算信息日报).
        get_daily_report(proto::GetDailyReportRequest) -> proto::GetDailyReportReply;
        /// Returns one page of the composite index.
        list_composite_index(proto::ListCompositeIndexRequest) -> proto::ListCompositeIndexReply;
        /// Returns one page of firms' surrender status for a year.
        list_surrender_status(proto::ListSurrenderStatusRequest) -> proto::ListSurrenderStatusReply;
        /// Returns a year's compliance quantities by province.
        get_compliance_summary(proto::GetComplianceSummaryRequest) -> proto::GetComplianceSummaryReply;
    }
}
