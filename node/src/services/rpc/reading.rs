//! Read consistency. A read is either confirmed by a quorum, or served from this node's local state
//! alone.
//!
//! Local state may be stale, so a node never reports "not found" from local state alone.

use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use registry_ledger::{Date, FetchedDay, Ledger, Reason, Rejection};
use registry_proto::registry::{Consistency, Stamp};
use tonic::Status;

use crate::decode;
use crate::env::blocking;
use crate::raft::{LedgerView, Replica, Unavailable};
use crate::services::messages;
use crate::services::rpc::gateway::{Gateway, milliseconds};
use crate::services::rpc::scheduler::{QueryKind, Turn};
use crate::services::rpc::status::{self, LocalResponder};

/// Maximum time that a `STALE_OK` read waits for a quorum, when it needs to confirm that an item
/// does not exist.
const STALE_READ_QUORUM_TIMEOUT: Duration = Duration::from_secs(1);

/// The state on which a read is based.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::services) enum Basis {
    /// The read sees everything that was committed when the request arrived.
    Quorum,
    /// The read sees the entries that this node has applied. Other nodes may have newer entries.
    OwnState,
}

impl Gateway {
    /// Reads the ledger with the requested consistency.
    pub(in crate::services) async fn read<T: Send>(
        &self,
        consistency: i32,
        look: impl Fn(&Ledger) -> Result<T, Rejection> + Sync,
    ) -> Result<(Stamp, T), Status> {
        let result = Mutex::new(None);
        let store = |ledger: &Ledger| {
            *result.lock() = Some(look(ledger)?);
            Ok(())
        };
        let (stamp, ()) = self.visit(consistency, &store).await?;
        match result.into_inner() {
            Some(result) => Ok((stamp, result)),
            None => Err(status::fault("a read of the ledger has no result")),
        }
    }

    /// The part of every read that is not generic, and is therefore compiled only once.
    fn visit<'a>(
        &'a self,
        consistency: i32,
        look: &'a (dyn Fn(&Ledger) -> Result<(), Rejection> + Sync),
    ) -> BoxFuture<'a, Result<(Stamp, ()), Status>> {
        Box::pin(self.answer(consistency, move |basis| self.look(basis, look)))
    }

    /// Runs a read with the requested consistency.
    ///
    /// If local state does not have the requested item, the read is repeated after a quorum round.
    /// Without a quorum the result is `NOT_KNOWN_HERE`, never "not found".
    pub(in crate::services) async fn answer<T, F: Future<Output = Result<T, Status>>>(
        &self,
        consistency: i32,
        answer: impl Fn(Basis) -> F,
    ) -> Result<T, Status> {
        let basis = self.basis(consistency).await?;
        let lacking = match answer(basis).await {
            Err(status) if status::is_not_known_here(&status) => status,
            answered => return answered,
        };
        match self.try_quorum_round().await {
            true => answer(Basis::Quorum).await,
            false => Err(lacking),
        }
    }

    async fn basis(&self, consistency: i32) -> Result<Basis, Status> {
        match Consistency::try_from(consistency) {
            #[cfg(feature = "planted")]
            Ok(Consistency::Unspecified)
                if crate::planted::is(crate::planted::Bug::DefaultReadStale) => {}
            Ok(Consistency::Unspecified | Consistency::Linearizable) => self.barrier().await?,
            Ok(Consistency::StaleOk) => return Ok(Basis::OwnState),
            Err(_) => {
                let refused = decode::fields::unknown_value::<()>("consistency", consistency);
                return Err(refused.map_or_else(
                    |rejection| status::rejected(&rejection),
                    |()| {
                        status::fault(
                            "the validation accepted an unknown value of the field consistency",
                        )
                    },
                ));
            }
        }
        Ok(Basis::Quorum)
    }

    /// Waits until this node has applied everything that was committed before the call.
    pub(in crate::services) async fn barrier(&self) -> Result<(), Status> {
        tokio::time::timeout(
            self.config.limits.request_timeout(),
            self.replica.read_barrier(self.scheduler.read_priority()),
        )
        .await
        .unwrap_or(Err(Unavailable::NoQuorum))
        .map_err(|reason| self.unavailable(&reason))
    }

    /// Tries a quorum round, and returns whether this node has applied everything committed before
    /// the call.
    async fn try_quorum_round(&self) -> bool {
        !self.replica.is_cut_off()
            && tokio::time::timeout(
                STALE_READ_QUORUM_TIMEOUT,
                self.replica.read_barrier(self.scheduler.read_priority()),
            )
            .await
            .is_ok_and(|asked| asked.is_ok())
    }

    /// Reads the ledger once. For `Basis::Quorum`, the caller must have completed the quorum round.
    pub(in crate::services) async fn look<T>(
        &self,
        basis: Basis,
        look: impl FnOnce(&Ledger) -> Result<T, Rejection>,
    ) -> Result<(Stamp, T), Status> {
        let turn = self.scheduler.turn(QueryKind::Lookup).await;
        self.look_in_turn(&turn, basis, look).await
    }

    /// Runs one step of a scan that locks the ledger several times. Each step must be short, because
    /// commands wait for it.
    pub(in crate::services) async fn scan_step<T>(
        &self,
        turn: &Turn,
        basis: Basis,
        look: impl FnOnce(&Ledger) -> Result<T, Rejection>,
    ) -> Result<(Stamp, T), Status> {
        tokio::task::yield_now().await;
        turn.rest().await;
        self.look_in_turn(turn, basis, look).await
    }

    async fn look_in_turn<T>(
        &self,
        turn: &Turn,
        basis: Basis,
        look: impl FnOnce(&Ledger) -> Result<T, Rejection>,
    ) -> Result<(Stamp, T), Status> {
        self.must_serve()?;
        let view = self.replica.ledger().read().await;
        let found = match view.ledger.genesis() {
            Some(_) => turn.measure(|| look(&view.ledger)),
            None => {
                // A node without a ledger must not report that the data does not exist.
                let message = messages::no_ledger();
                Err(Rejection::new(Reason::NotBootstrapped, "", message))
            }
        };
        let stamp = self.stamp(&view, basis);
        match found {
            Ok(found) => Ok((stamp, found)),
            Err(rejection) => Err(self.refusal(&stamp, &rejection)),
        }
    }

    /// Waits for a turn to scan a day, and loads the day's trades if they are on disk. While the
    /// result exists, reading the day under the ledger's lock needs no disk access. An invalid date is
    /// ignored here, because the read rejects it.
    pub(in crate::services) async fn fetch_day(
        &self,
        date: &str,
    ) -> Result<(Turn, Option<FetchedDay>), Status> {
        self.must_serve()?;
        self.fetch_own_day(date).await
    }

    /// Like [`Self::fetch_day`], but also on a node that has stopped serving.
    pub(in crate::services) async fn fetch_own_day(
        &self,
        date: &str,
    ) -> Result<(Turn, Option<FetchedDay>), Status> {
        let turn = self.scheduler.turn(QueryKind::Scan).await;
        let Some(date) = Date::parse(date) else { return Ok((turn, None)) };
        let evicted = self.replica.ledger().read().await.ledger.evicted_day(date);
        let Some(day) = evicted else { return Ok((turn, None)) };
        // The thread owns the turn, so that a cancelled call cannot start a second load.
        let loaded = blocking(move || turn.measure(|| day.fetch()).map(|day| (turn, Some(day))));
        let loaded = loaded.await.map_err(|e| status::fault(&e.to_string()))?;
        loaded.map_err(|corrupt| status::fault(&corrupt.to_string()))
    }

    /// Builds the status for a rejection that arose outside the ledger's lock, for example in the
    /// journal.
    pub(in crate::services) async fn refused(&self, basis: Basis, rejection: &Rejection) -> Status {
        let stamp = self.stamp(&*self.replica.ledger().read().await, basis);
        self.refusal(&stamp, rejection)
    }

    fn refusal(&self, stamp: &Stamp, rejection: &Rejection) -> Status {
        if !stamp.stale {
            return status::rejected(rejection);
        }
        let leader_address = || {
            let leader_id = self.replica.status().leader_id;
            let leader_id = leader_id.filter(|id| *id != self.config.node.id)?;
            Some(self.replica.directory().member(leader_id)?.client_address)
        };
        let teller = match self.replica {
            Replica::Member(_) => LocalResponder::Node { leader_address: leader_address() },
            Replica::Copy(_) => LocalResponder::Copy,
        };
        status::lacking(rejection, stamp, &teller)
    }

    /// Returns response metadata with this node's log position and staleness, and the number of the
    /// last event that the node has.
    pub(in crate::services) async fn applied_here(&self) -> (Stamp, u64) {
        let view = self.replica.ledger().read().await;
        (self.stamp(&view, Basis::OwnState), view.ledger.journal().leaves())
    }

    /// Fails if this node's state may not be used to serve reads.
    pub(in crate::services) fn must_serve(&self) -> Result<(), Status> {
        self.replica.serves().map_err(|reason| self.unavailable(&reason))
    }

    pub(in crate::services) fn stamp(&self, view: &LedgerView, basis: Basis) -> Stamp {
        let stale = basis == Basis::OwnState;
        Stamp {
            term: view.term,
            log_index: view.log_index,
            ledger_time_ms: view.ledger.ledger_time().0,
            served_by_node: self.config.node.id,
            stale,
            stale_ms: if stale { milliseconds(self.replica.stale(view.log_index)) } else { 0 },
            ..self.cluster_stamp()
        }
    }
}
