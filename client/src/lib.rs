//! Client library for the two-city carbon registry.
//!
//! A [`Cluster`] holds the nodes' addresses and the caller's identity. Build a [`Connector`] from
//! it. The connector finds the leader, follows leader changes, and retries writes with the same
//! request id until the call's deadline. Each role has a client on top of the connector:
//! [`RegistryClient`], [`ExchangeClient`], [`BankClient`], [`FirmClient`], [`ProvinceClient`] and
//! [`OperatorClient`]. Multi-step jobs are in [`workflow`].
//!
//! Writes are idempotent: a retry with the same request id gets the same response. Choose the id
//! yourself, and store it with your books before you send the write. A write with an empty
//! `request_id` fails with [`ClientError::Setup`], unless it has a natural key such as a trade number.
//!
//! Request ids are scoped to the caller. A deposit therefore also carries the bank's payment
//! reference ([`proto::DepositRequest`]), so that a payment is booked only once even if different
//! callers submit it.
//!
//! ```no_run
//! use std::path::Path;
//!
//! use registry_client::proto::{SettleTradeRequest, Trade, TradeKind};
//! use registry_client::{Cluster, ExchangeClient, Identity};
//!
//! # async fn settle() -> Result<(), registry_client::ClientError> {
//! let identity = Identity::from_pki(Path::new("target/demo/pki"), "exchange-sh")?;
//! let nodes = ["127.0.0.1:7111", "127.0.0.1:7121"];
//! let exchange = ExchangeClient::new(Cluster::new(nodes, identity).connector()?);
//! let trade = Trade {
//!     trade_number: 4_711,
//!     kind: TradeKind::Listed.into(),
//!     instrument: "CEA-2020".to_owned(),
//!     buyer_account: 17,
//!     seller_account: 18,
//!     buyer_bank: 102,
//!     seller_bank: 105,
//!     quantity_tco2e: 100,
//!     price_yuan: "43.65".to_owned(),
//!     traded_at_ms: 1_639_622_400_000,
//! };
//! let request = SettleTradeRequest {
//!     request_id: "2021-12-16-4711".to_owned(),
//!     date: "2021-12-16".to_owned(),
//!     trade: Some(trade),
//! };
//! // Returns once delivery is final, or fails with `ClientError::Rejected` and the reason.
//! let reply = exchange.settle_trade(request).await?;
//! println!("settled at log index {}", reply.stamp.unwrap_or_default().log_index);
//! # Ok(())
//! # }
//! ```

#![warn(missing_docs)]

pub mod attestation;
pub mod backup;
pub mod bridge;
mod diagnosis;
mod error;
mod identity;
#[cfg(test)]
mod meant_tests;
pub mod proof;
mod query;
pub mod recovery_report;
mod roles;
pub mod sealed_override;
mod settlement;
mod transport;
pub mod workflow;

pub use registry_core::{actor, amount, folder, formats, key_file, pem, signed};
pub use registry_keys as keys;
pub use registry_proto::registry as proto;

pub use error::{ClientError, RejectedError};
pub use identity::Identity;
pub use identity::holder::Holder;
pub use identity::signer::SIGNING_FAILED;
pub use query::events::EventPages;
pub use query::pre_trade::PreTradeBook;
pub use query::statement::PeriodStatement;
pub use query::watch::{FeedPosition, WatchReport};
pub use registry_core::chain::SERVER_NAME;
pub use registry_core::compliance::verify_compliance;
#[doc(hidden)]
pub use registry_core::crypto::crypto_provider;
pub use registry_core::dial::{BoxedDuplex, Dialler, Duplex};
#[doc(hidden)]
pub use registry_core::dial::{HTTP_2, NodeConnector};
#[doc(hidden)]
pub use registry_core::holder::from_der as holder_in_der;
pub use registry_core::ids::{
    MAX_REQUEST_ID_BYTES, hex, is_valid_request_id, new_request_id, random_bytes,
    seed_random_bytes, unhex,
};
pub use roles::bank::BankClient;
pub use roles::ccer_bridge::BridgeClient;
pub use roles::clearing_house::ClearingClient;
pub use roles::exchange::ExchangeClient;
pub use roles::firm::FirmClient;
pub use roles::green_finance::GreenFinanceClient;
pub use roles::officer_order::{needs_second_officer, without_request_id};
pub use roles::operator::{NodeStatus, OperatorClient};
pub use roles::operator_recovery::{INSPECT_TIMEOUT, SealedOverride};
pub use roles::platform::{INCLUSIVE_LINES_PER_REQUEST, OwnerId, PlatformClient, credit_request};
pub use roles::pledge_search::PledgeSearchClient;
pub use roles::province::ProvinceClient;
pub use roles::reads::ReadClient;
pub use roles::registry::RegistryClient;
pub use roles::repo::RepoClient;
pub use roles::roster::RosterClient;
pub use roles::two_officers::{MAX_SHARED_ID_BYTES, TwoOfficers};
pub use settlement::deliver::DeliveryReport;
pub use settlement::instructions::PaymentInstructions;
pub use settlement::submit::{SubmitOptions, SubmitReport};
pub use transport::call_log::record_calls;
pub use transport::connect::{Cluster, Connector};
pub use transport::preview::{Preview, preview};
pub use transport::request_ids::RequestIdSource;
#[doc(hidden)]
pub use transport::tls_fault::ENDED as CERTIFICATE_ENDED;
pub use transport::write_tracker::{WriteSummary, WriteTracker};

/// The time zone of the market's dates.
pub const BEIJING: time::UtcOffset = time::macros::offset!(+8);

/// Checks that the example program in the getting-started guide compiles.
#[cfg(doctest)]
#[doc = include_str!("../../docs/getting-started/first-hour.md")]
struct FirstHour;
