//! Log entries: a command with its actor, request id and the leader's timestamp. Also defines the
//! payloads of large commands.

use crate::base::types::{
    AccountKind, BankId, Date, Fen, InstrumentCode, LedgerTime, Quantity, Trade,
};
use crate::command::Command;

/// One command with its position in the Raft log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Raft term of the log entry.
    pub term: u64,
    /// Index of the log entry; several commands may share it.
    pub log_index: u64,
    /// The leader's clock when it proposed the entry. Ledger time is the greatest such value so
    /// far.
    pub proposed_at: LedgerTime,
    /// Random bytes chosen by the leader, from which the salts of the entry's events are derived.
    /// All zeros in logs written by older releases.
    pub salt: [u8; 32],
    /// The caller's identity from its TLS certificate, e.g. `exchange/sh`.
    pub actor: String,
    /// The client's request id and fingerprint. `None` for commands that the leader proposes
    /// automatically, which are idempotent by design.
    pub request: Option<Request>,
    /// The command to execute.
    pub command: Command,
}

/// Identifies a client's request. A retry with the same actor and id gets the same response for 30
/// days of ledger time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The request id: 1 to 64 characters of `[A-Za-z0-9._:-]`.
    pub id: String,
    /// SHA-256 of the request as it was sent. Different content under the same id is rejected.
    pub fingerprint: [u8; 32],
    /// SHA-256 of the request's canonical encoding, or `None` if the request was sent in that
    /// encoding. Two requests with equal field values have the same canonical encoding.
    ///
    /// The hash is boxed to keep entries small, because it is rarely set.
    pub canonical: Option<Box<[u8; 32]>>,
    /// The participant's signature, if the request was signed.
    pub signed: Option<Box<crate::topics::proof::Signed>>,
    /// For a proposal, the maker's TLS certificate in DER. The ledger only stores it, so that a node
    /// can refuse the approval if the certificate has been revoked.
    pub certificate: Option<Box<[u8]>>,
}

impl Request {
    /// Creates an unsigned request that was sent in its canonical form.
    #[must_use]
    pub fn new(id: impl Into<String>, fingerprint: [u8; 32]) -> Self {
        Self { id: id.into(), fingerprint, canonical: None, signed: None, certificate: None }
    }
}

/// A cluster's identity and initial members, as set when it is bootstrapped. They never change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Genesis {
    /// The cluster id, which every peer call carries.
    pub cluster_id: String,
    /// The layout's name: `dual-city`, `witnessed` or `single-city`.
    pub layout: String,
    /// Name and members of each city.
    pub cities: Vec<(String, Vec<Member>)>,
}

/// An initial member of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    /// Raft id, never reused.
    pub node_id: u64,
    /// Random id of the node's data folder. A node that returns with a different storage id has
    /// lost the entries that it acknowledged, so its peers refuse it.
    pub storage_id: [u8; 16],
}

/// An account and its opening balances, imported from another system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpeningBooks {
    /// The unified social credit code, exactly as the client sent it.
    pub uscc: String,
    /// Legal name, 1 to 200 bytes.
    pub name: String,
    pub kind: AccountKind,
    /// The opening holdings, at most one per instrument.
    pub holdings: Vec<OpeningHolding>,
    /// The opening cash balances, at most one per bank. Each must be greater than 0.
    pub cash: Vec<(BankId, Fen)>,
}

/// An imported account's opening holding of one instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpeningHolding {
    pub instrument: InstrumentCode,
    /// The quantity in the registered position, 0 or more.
    pub registered: Quantity,
    /// The quantity in the trading position, 0 or more. The sum of both positions must be greater
    /// than 0.
    pub trading: Quantity,
}

/// A numbered part of a day's trades.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chunk {
    pub date: Date,
    /// The chunk's number. Chunks are numbered from 1 without gaps.
    pub number: u32,
    /// 1 to 8,192 trades.
    pub trades: Vec<Trade>,
}

/// The exchange's summary of the trades that it sent for a day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// Number of trades that the exchange sent.
    pub trade_count: u64,
    /// Total quantity of the trades.
    pub quantity: Quantity,
    /// Sum of price times quantity over all trades.
    pub amount: Fen,
    /// SHA-256 of all trades in order, as specified in `docs/formats.md`.
    pub trades_sha256: [u8; 32],
}
