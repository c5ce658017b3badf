//! Runs one subscription to the pre-trade feed, with its cursor and its heartbeats.

use futures::StreamExt as _;
use futures::stream::BoxStream;
use prost::Message as _;
use registry_ledger::{FeedUpdate, PreTradeFeed};
use registry_proto::registry::{Consistency, WatchPreTradeReply};
use tokio::sync::watch;
use tonic::Status;

use super::cursor::{Cursor, ShortHash, short_hash};
use super::encode;
use crate::raft::Unavailable;
use crate::services::query::LiveHistory;
use crate::services::rpc::feed::{HEARTBEAT_INTERVAL, HeartbeatTimer};
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::scheduler::QueryKind;
use crate::services::rpc::status;

/// Maximum number of accounts in one message. They are read under one lock of the ledger.
const ACCOUNTS_PER_MESSAGE: usize = 500;

/// The state of a stream, apart from the feed itself.
struct Subscription {
    gateway: Gateway,
    history: ShortHash,
    /// The cursor that the subscriber received last.
    cursor: Option<Cursor>,
    /// Whether the last message was consistent, so that nothing is outstanding until the next event.
    is_consistent: bool,
    last_event: watch::Receiver<u64>,
    heartbeat: HeartbeatTimer,
}

/// Starts the stream after `cursor`, or with a snapshot if `cursor` is empty.
pub(super) async fn start(
    gateway: Gateway,
    cursor: &str,
) -> Result<BoxStream<'static, Result<WatchPreTradeReply, Status>>, Status> {
    let cursor = Cursor::parse(cursor).map_err(|refused| status::rejected(&refused))?;
    // After a quorum round, this node has every event that another node may have sent to the
    // subscriber. A snapshot also includes every write that was acknowledged before the call.
    let (stamp, ()) = gateway.read(Consistency::Linearizable.into(), |_| Ok(())).await?;
    let epoch = (stamp.recovery_epoch ^ stamp.failover_id).to_be_bytes();
    let history = short_hash(&[&epoch[..], gateway.config.cluster_id.as_bytes()].concat());
    let cursor = cursor.filter(|cursor| cursor.history == history);
    let feed = PreTradeFeed::new(cursor.map(|cursor| cursor.position), ACCOUNTS_PER_MESSAGE);
    let subscription = Subscription {
        last_event: gateway.replica.journal().last(),
        gateway,
        history,
        cursor,
        is_consistent: false,
        heartbeat: HeartbeatTimer::default(),
    };
    let replies = futures::stream::try_unfold((subscription, feed), |(mut it, feed)| async move {
        let (reply, feed) = it.next(feed).await?;
        Ok(Some((reply, (it, feed))))
    });
    Ok(replies.boxed())
}

impl Subscription {
    async fn next(
        &mut self,
        mut feed: PreTradeFeed,
    ) -> Result<(WatchPreTradeReply, PreTradeFeed), Status> {
        if self.is_consistent {
            self.wait_for_event_or_heartbeat().await?;
        }
        let reply = loop {
            self.gateway.must_serve()?;
            if *self.gateway.stopping.borrow() {
                return Err(self.gateway.unavailable(&Unavailable::Stopped));
            }
            let history = LiveHistory::of(&self.gateway, Basis::Quorum);
            let step = history.read_as(QueryKind::Feed, move |history| {
                let update = feed.step(history)?;
                Ok((feed, update))
            });
            let update;
            (feed, update) = step.await?;
            match update {
                Some(update) => break self.encode(&update),
                // A long scan of the journal must not look like a dead connection.
                None if self.heartbeat.is_first()
                    || self.heartbeat.quiet_for() >= HEARTBEAT_INTERVAL =>
                {
                    self.is_consistent = false;
                    break WatchPreTradeReply::default();
                }
                None => {}
            }
        };
        self.heartbeat.told();
        let reply = WatchPreTradeReply {
            stamp: Some(self.gateway.applied_here().await.0),
            consistent: self.is_consistent,
            through_event: self.through_event(),
            cursor: self.cursor.map(Cursor::to_text).unwrap_or_default(),
            ..reply
        };
        Ok((reply, feed))
    }

    fn through_event(&self) -> u64 {
        self.cursor.map_or(0, |cursor| cursor.position.through_event)
    }

    /// Waits until a new event exists or a heartbeat is due. Fails if this node stops, has no
    /// quorum or is lagging.
    async fn wait_for_event_or_heartbeat(&mut self) -> Result<(), Status> {
        let (after, gateway) = (self.through_event(), self.gateway.clone());
        let stopped = || gateway.unavailable(&Unavailable::Stopped);
        let event = async { self.last_event.wait_for(|last| *last > after).await.is_ok() };
        let has_event = tokio::select! {
            has_event = self.heartbeat.news(event) => has_event,
            _ = self.gateway.stopping.wait_for(|stopping| *stopping) => return Err(stopped()),
        };
        match has_event {
            Some(true) => Ok(()),
            Some(false) => Err(stopped()),
            None => gateway.heartbeat_stamp(self.heartbeat).await.map(drop),
        }
    }

    /// Encodes the content of an update, and advances the cursor past it.
    fn encode(&mut self, update: &FeedUpdate) -> WatchPreTradeReply {
        let market = encode::market(&update.market);
        let hash = short_hash(&market.encode_to_vec());
        let is_known = !update.starts_snapshot && self.cursor.is_some_and(|it| it.market == hash);
        self.cursor =
            Some(Cursor { history: self.history, market: hash, position: update.position });
        self.is_consistent = update.is_consistent;
        WatchPreTradeReply {
            starts_snapshot: update.starts_snapshot,
            market: (!is_known).then_some(market),
            accounts: update.accounts.iter().map(encode::account).collect(),
            ..WatchPreTradeReply::default()
        }
    }
}
