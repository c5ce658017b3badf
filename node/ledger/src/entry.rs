//! What the log replicates: who asked for what, and when the leader stamped it; and what
//! large commands are made of.

use crate::command::Command;
use crate::types::{AccountKind, BankId, Date, Fen, InstrumentCode, LedgerTime, Quantity, Trade};

/// One command with its place in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Raft term of the log entry.
    pub term: u64,
    /// Index of the log entry; several commands may share it.
    pub log_index: u64,
    /// The leader's clock when it proposed; ledger time is the greatest seen.
    pub proposed_at: LedgerTime,
    /// Random bytes of the leader's; zeros in the log of earlier programs.
    pub salt: [u8; 32],
    /// Who asked, from the certificate, e.g. `exchange/sh`.
    pub actor: String,
    /// The client's request id and content; `None` for commands a leader
    /// proposes itself, which are idempotent by their own content.
    pub request: Option<Request>,
    /// What to do.
    pub command: Command,
}

/// Identifies a client's request: same actor and id, same answer for ever.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// 1 to 64 characters of `[A-Za-z0-9._:-]`.
    pub id: String,
    /// SHA-256 of the request as it was written; other content under the same id is refused.
    pub fingerprint: [u8; 32],
    /// The same of its canonical form, when it was written otherwise: requests that say the
    /// same have this in common.
    /// Few have one, and every command is moved about: so it lies elsewhere.
    pub canonical: Option<Box<[u8; 32]>>,
    /// The participant's signature, if one came with it.
    pub signed: Option<Box<crate::proof::Signed>>,
}

impl Request {
    /// A request that is written in its canonical form.
    #[must_use]
    pub fn new(id: impl Into<String>, fingerprint: [u8; 32]) -> Self {
        Self { id: id.into(), fingerprint, canonical: None, signed: None }
    }
}

/// What a cluster is, fixed for its life.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Genesis {
    /// Name that every peer call carries.
    pub cluster_id: String,
    /// `dual-city` or `single-city`.
    pub layout: String,
    /// Name and members of each city.
    pub cities: Vec<(String, Vec<Member>)>,
}

/// A node as the cluster was formed with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    /// Raft id, never reused.
    pub node_id: u64,
    /// Random id of the node's data folder: an id that comes back with another
    /// one has forgotten what it acknowledged, and is refused by its peers.
    pub storage_id: [u8; 16],
}

/// An account as it is taken over from books kept elsewhere.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpeningBooks {
    /// Unified social credit code, as sent.
    pub uscc: String,
    /// Legal name, 1 to 200 bytes.
    pub name: String,
    pub kind: AccountKind,
    /// At most one per instrument.
    pub holdings: Vec<OpeningHolding>,
    /// Bank and money there, > 0; at most one per bank.
    pub cash: Vec<(BankId, Fen)>,
}

/// What a taken-over account holds of one instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpeningHolding {
    pub instrument: InstrumentCode,
    /// In the registered position, >= 0.
    pub registered: Quantity,
    /// In the trading position, >= 0; both together > 0.
    pub trading: Quantity,
}

/// A numbered part of a day's trades.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chunk {
    pub date: Date,
    /// From 1, without gaps.
    pub number: u32,
    /// 1 to 8,192 trades.
    pub trades: Vec<Trade>,
}

/// What the exchange says it sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// Trades in the stream.
    pub trade_count: u64,
    /// Sum of their tonnes.
    pub quantity: Quantity,
    /// Sum of price x quantity.
    pub amount: Fen,
    /// Over all trades in order: `docs/formats.md`.
    pub trades_sha256: [u8; 32],
}
