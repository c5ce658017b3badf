//! Client library for the two-city carbon registry.
//!
//! A [`Cluster`] holds the nodes' addresses and the caller's identity. Build a [`Connector`] from
//! it. The connector finds the leader, follows leader changes, and retries writes with the same
//! request id until the call's deadline. Each role has a client on top of the connector:
//! [`RegistryClient`], [`ExchangeClient`], [`BankClient`], [`FirmClient`], [`ProvinceClient`] and
//! [`OperatorClient`]. Multi-step jobs are in [`workflow`].
//!
//! Writes are idempotent: a retry with the same request id gets the same response. A write with an
//! empty `request_id` gets a random id. If a request must survive a crash of your program, choose
//! the id yourself and store it with your books.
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
mod bank;
pub mod bridge;
mod calls;
mod compared;
mod compliance;
mod connect;
mod deliver;
mod error;
mod events;
mod exchange;
#[cfg(test)]
mod fake_node;
mod firm;
#[cfg(test)]
mod hang_tests;
mod hedge;
mod holder;
mod identity;
mod instructions;
pub mod journal;
mod leader;
#[cfg(test)]
mod leader_tests;
mod market;
#[cfg(test)]
mod meant_tests;
mod officer_order;
mod operator;
pub mod pki;
mod platform;
pub mod preflight;
pub mod probe;
pub mod proof;
mod province;
mod reads;
pub mod recovery;
pub mod recovery_report;
mod registry;
mod repo;
mod retry;
pub mod sample;
pub mod sealed_override;
mod settle;
#[cfg(test)]
mod settle_tests;
mod shared_stream;
mod signer;
#[cfg(test)]
mod silent;
mod statement;
#[cfg(test)]
mod stream_tests;
mod submit;
mod ticket;
mod tls_fault;
#[cfg(test)]
mod tls_tests;
mod two_officers;
pub mod upgrade;
mod verify;
mod watch;
#[cfg(test)]
mod watch_tests;
pub mod workflow;
mod write_tracker;

pub use registry_core::{amount, formats, signed};
pub use registry_proto::registry as proto;

pub use bank::BankClient;
pub use compared::{common_log_index, comparable, is_fenced, is_superseded};
pub use connect::{Cluster, Connector, SERVER_NAME};
pub use deliver::DeliveryReport;
pub use error::{ClientError, RejectedError};
pub use events::EventPages;
pub use exchange::ExchangeClient;
pub use firm::FirmClient;
pub use holder::Holder;
pub use identity::Identity;
pub use instructions::PaymentInstructions;
pub use market::{BridgeClient, ClearingClient};
pub use officer_order::{needs_second_officer, without_request_id};
pub use operator::{NodeStatus, OperatorClient};
pub use platform::{INCLUSIVE_LINES_PER_REQUEST, OwnerId, PlatformClient, credit_request};
pub use province::ProvinceClient;
pub use reads::ReadClient;
pub use registry::RegistryClient;
pub use registry_core::compliance::verify_compliance;
pub use registry_core::dial::{BoxedDuplex, Dialler, Duplex};
#[doc(hidden)]
pub use registry_core::dial::{HTTP_2, NodeConnector};
#[doc(hidden)]
pub use registry_core::holder::from_der as holder_in_der;
pub use registry_core::ids::{
    MAX_REQUEST_ID_BYTES, hex, is_valid_request_id, new_request_id, random_bytes,
    seed_random_bytes, unhex,
};
pub use repo::RepoClient;
pub use statement::PeriodStatement;
pub use submit::{SubmitOptions, SubmitReport};
#[doc(hidden)]
pub use tls_fault::ENDED as CERTIFICATE_ENDED;
pub use two_officers::{MAX_SHARED_ID_BYTES, TwoOfficers};
pub use watch::WatchReport;
pub use write_tracker::{WriteSummary, WriteTracker};

/// Checks that the example program in the getting-started guide compiles.
#[cfg(doctest)]
#[doc = include_str!("../../docs/getting-started/first-hour.md")]
struct FirstHour;
