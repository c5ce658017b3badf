//! Calls that came with version 9 of the rules: offsets, carry-over, auctions, locks, consents,
//! and what is published.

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

/// The identity of the bridge to the registry of CCER.
#[derive(Clone, Debug)]
pub struct BridgeClient {
    connector: Connector,
    reads: ReadClient,
}

/// The identity of a clearing house.
#[derive(Clone, Debug)]
pub struct ClearingClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(BridgeClient);
role_client!(ClearingClient);

impl BridgeClient {
    write_calls! { OffsetServiceClient:
        /// Records an item that the other registry has frozen; the same item gets the same offset.
        receive_offset(proto::ReceiveOffsetRequest) -> proto::OffsetReply;
        /// Records the other registry's answer; the same answer changes nothing.
        answer_instruction(proto::AnswerInstructionRequest) -> proto::OffsetInstructionReply;
    }
}

impl ClearingClient {
    write_calls! { LockServiceClient:
        /// Says yes to an offer: from now on the house alone decides.
        accept_lock(proto::AcceptLockRequest) -> proto::LockReply;
        /// Gives tonnes back to their holder.
        release_lock(proto::ReleaseLockRequest) -> proto::LockReply;
        /// Takes tonnes, for the house or for another account.
        take_lock(proto::TakeLockRequest) -> proto::LockReply;
    }
}

impl ExchangeClient {
    write_calls! { AuctionServiceClient:
        /// Enters an auction's notice, before its trades.
        announce_auction(proto::AnnounceAuctionRequest) -> proto::AnnounceAuctionReply;
    }
}

impl RegistryClient {
    write_calls! { CashServiceClient:
        /// Takes the fees for an account's trades through a final day, each day once.
        charge_trading_fees(proto::ChargeTradingFeesRequest) -> proto::ChargeTradingFeesReply;
    }
}

/// An officer may ask for what a firm may here, with this client and its own identity, except
/// for locks and consents.
impl FirmClient {
    write_calls! { CashServiceClient:
        /// Gives back tonnes that the reserve delivered for the account.
        return_tonnes(proto::ReturnTonnesRequest) -> proto::ReturnTonnesReply;
    }
    write_calls! { OffsetServiceClient:
        /// Has the other registry release what is left of an offset, or a part of it.
        release_offset(proto::ReleaseOffsetRequest) -> proto::OffsetInstructionReply;
    }
    write_calls! { CarryOverServiceClient:
        /// Asks to carry registered tonnes over (结转); they are set aside.
        apply_carry_over(proto::ApplyCarryOverRequest) -> proto::CarryOverApplicationReply;
        /// Ends an application that waits.
        decline_carry_over(proto::DeclineCarryOverRequest) -> proto::CarryOverApplicationReply;
    }
    write_calls! { LockServiceClient:
        /// Sets registered tonnes aside for a clearing house.
        offer_lock(proto::OfferLockRequest) -> proto::LockReply;
        /// Takes back an offer that the house has not accepted.
        withdraw_lock(proto::WithdrawLockRequest) -> proto::LockReply;
    }
    write_calls! { ConsentServiceClient:
        /// Lets a bank see the firm's emissions until a day, or no longer.
        set_consent(proto::SetConsentRequest) -> proto::SetConsentReply;
    }
}

impl ReadClient {
    read_calls! { OffsetServiceClient:
        /// One page of offsets.
        list_offsets(proto::ListOffsetsRequest) -> proto::ListOffsetsReply;
        /// One page of what the other registry is to do, or was.
        list_offset_instructions(proto::ListOffsetInstructionsRequest) -> proto::ListOffsetInstructionsReply;
    }
    read_calls! { CarryOverServiceClient:
        /// A firm's limit, and the registry's figures for it.
        get_carry_over_limit(proto::GetCarryOverLimitRequest) -> proto::GetCarryOverLimitReply;
        /// One page of applications to carry over.
        list_carry_over_applications(proto::ListCarryOverApplicationsRequest) -> proto::ListCarryOverApplicationsReply;
    }
    read_calls! { AuctionServiceClient:
        /// The notices of a day.
        list_auctions(proto::ListAuctionsRequest) -> proto::ListAuctionsReply;
    }
    read_calls! { LockServiceClient:
        /// One page of locks.
        list_locks(proto::ListLocksRequest) -> proto::ListLocksReply;
    }
    read_calls! { ConsentServiceClient:
        /// One page of consents.
        list_consents(proto::ListConsentsRequest) -> proto::ListConsentsReply;
        /// What a firm lets the bank see.
        get_consented_obligations(proto::GetConsentedObligationsRequest) -> proto::GetConsentedObligationsReply;
    }
    read_calls! { PublicationServiceClient:
        /// The daily report (清结算信息日报).
        get_daily_report(proto::GetDailyReportRequest) -> proto::GetDailyReportReply;
        /// One page of the composite index.
        list_composite_index(proto::ListCompositeIndexRequest) -> proto::ListCompositeIndexReply;
        /// One page of how firms stand with a year.
        list_surrender_status(proto::ListSurrenderStatusRequest) -> proto::ListSurrenderStatusReply;
        /// A year's tonnes by province.
        get_compliance_summary(proto::GetComplianceSummaryRequest) -> proto::GetComplianceSummaryReply;
    }
}
