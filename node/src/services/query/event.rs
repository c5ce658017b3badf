//! The event service: pages of the journal, and an endless stream of new events.

use std::ops::Range;
use std::pin::Pin;

use futures::{Stream, StreamExt as _};
use registry_ledger::history::{self, Edge, End, Moment, Source as _};
use registry_ledger::journal::{Event, Subject};
use registry_ledger::{
    BankId, CorruptRecord, Ledger, PlatformId, PledgeId, Reason, Rejection, RepoId, TradeNumber,
};
use registry_proto::registry as proto;
use registry_proto::registry::event_filter::About;
use registry_proto::registry::event_service_server::EventService;
use registry_proto::registry::{
    Consistency, EventFilter, GetJournalReply, GetJournalRequest, ListEventsReply,
    ListEventsRequest, WatchEventsReply, WatchEventsRequest,
};
use tokio::sync::watch;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::raft::Unavailable;
use crate::security::{Caller, Role, Scope};
use crate::services::encode::{self, events};
use crate::services::messages;
use crate::services::query::{HistoryError, LiveHistory, feed_history};
use crate::services::rpc::feed::HeartbeatTimer;
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::reading::Basis;
use crate::services::rpc::scheduler::QueryKind;
use crate::services::rpc::status;
use crate::services::view::{self, Audience};
use crate::storage::StoredEvent;

/// Limit on the stored bytes in one page of `ListEvents`.
const LIST_PAGE_BYTES: usize = 512 << 10;
/// The maximum size of one message of an event stream.
///
/// The next message is read only when the transport requests it, and stays buffered until the
/// subscriber reads it. This limit therefore bounds the memory that a stalled stream uses.
const FEED_MESSAGE: PageLimit = PageLimit { events: 128, bytes: 8 << 10, kind: QueryKind::Feed };

/// The limits on one page of events. An event is never split, so a page can exceed `bytes` by one
/// event.
#[derive(Clone, Copy)]
struct PageLimit {
    events: usize,
    /// Limit on the total stored size of the events.
    bytes: usize,
    /// The lane in which the page is read.
    kind: QueryKind,
}

pub(in crate::services) struct Events(pub(in crate::services) Gateway);

/// Selects the events to return and the parts of them that the caller may see.
#[derive(Clone, Copy)]
pub(in crate::services) struct EventSelection {
    about: Option<Subject>,
    audience: Audience,
    /// Whether only the outcomes of trades are returned, as the exchange sees them.
    only_outcomes: bool,
}

impl EventSelection {
    const EVERYTHING: Self =
        Self { about: None, audience: Audience::Registry, only_outcomes: false };

    /// Selects all events about the pledges to a bank.
    pub(in crate::services) fn of_pledgee(bank: BankId) -> Self {
        Self {
            about: Some(Subject::Pledgee(bank)),
            audience: Audience::Bank(bank),
            ..Self::EVERYTHING
        }
    }

    /// Returns the selection for a firm or bank that queries one pledge, or `None` for any other
    /// caller or filter.
    fn by_party<T>(request: &Request<T>, about: Option<Subject>) -> Result<Option<Self>, Status> {
        let Some(Subject::Pledge(_)) = about else { return Ok(None) };
        let caller = Caller::of_party(request.extensions())?;
        let own = caller.principal.id().unwrap_or_default();
        let audience = match caller.principal.role {
            Role::Firm => fields::account(own, "account_id").map(Audience::Firm),
            Role::Bank => {
                fields::bank(u32::try_from(own).unwrap_or(u32::MAX), "bank_id").map(Audience::Bank)
            }
            _ => return Ok(None),
        };
        let audience = audience.map_err(|refused| status::rejected(&refused))?;
        Ok(Some(Self { about, audience, ..Self::EVERYTHING }))
    }

    /// Checks that the caller is a party to the pledge. The rejection is the same as for a pledge
    /// that does not exist, so it reveals nothing.
    fn check_party(&self, ledger: &Ledger) -> Result<(), Rejection> {
        let Some(Subject::Pledge(id)) = self.about else { return Ok(()) };
        let parties = ledger.pledge_parties(id);
        let is_party = match self.audience {
            Audience::Registry => true,
            Audience::Firm(account) => parties.is_some_and(|it| it.pledgor == account),
            Audience::Bank(bank) => parties.is_some_and(|it| it.pledgee == bank),
        };
        if is_party {
            return Ok(());
        }
        let text = messages::pledge_not_visible(id.0);
        Err(Rejection::new(Reason::UnknownPledge, "filter.pledge_id", text))
    }
}

#[tonic::async_trait]
impl EventService for Events {
    type WatchEventsStream = Pin<Box<dyn Stream<Item = Result<WatchEventsReply, Status>> + Send>>;

    async fn list_events(
        &self,
        request: Request<ListEventsRequest>,
    ) -> Result<Response<ListEventsReply>, Status> {
        let filter = request.get_ref().filter.as_ref();
        let wanted = match EventSelection::by_party(&request, about(filter)?)? {
            Some(wanted) => wanted,
            None => wanted(&request, filter)?,
        };
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        if message.after_event != 0 && message.after_log_index != 0 {
            let text = messages::two_start_positions();
            let both = Rejection::new(Reason::Malformed, "after_log_index", text);
            return Err(status::rejected(&both));
        }
        let answer = |basis| self.events(basis, wanted, &message, limit);
        self.0.answer(message.consistency, answer).await.map(Response::new)
    }

    async fn watch_events(
        &self,
        request: Request<WatchEventsRequest>,
    ) -> Result<Response<Self::WatchEventsStream>, Status> {
        let wanted = wanted(&request, request.get_ref().filter.as_ref())?;
        let WatchEventsRequest { after_event, history, .. } = request.into_inner();
        Ok(Response::new(watch(self.0.clone(), wanted, after_event, history)))
    }

    async fn get_journal(
        &self,
        request: Request<GetJournalRequest>,
    ) -> Result<Response<GetJournalReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let consistency = request.get_ref().consistency;
        let (stamp, (event_count, root)) = self
            .0
            .read(consistency, |ledger| Ok((ledger.journal().leaves(), ledger.journal().root())))
            .await?;
        let root_sha256 = encode::digest(root);
        Ok(Response::new(GetJournalReply { stamp: Some(stamp), event_count, root_sha256 }))
    }
}

impl Events {
    async fn events(
        &self,
        basis: Basis,
        wanted: EventSelection,
        message: &ListEventsRequest,
        limit: usize,
    ) -> Result<ListEventsReply, Status> {
        let journal = |ledger: &Ledger| {
            wanted.check_party(ledger)?;
            check_position(ledger, message.after_event)?;
            Ok((ledger.journal().leaves(), ledger.ledger_time()))
        };
        let (stamp, (last, now)) = self.0.look(basis, journal).await?;
        let end = End { event: last, log_index: stamp.log_index, now };
        let history = LiveHistory::of(&self.0, basis);
        let after = match message.after_log_index {
            0 => message.after_event,
            index => event_of(history.clone(), end, index).await?,
        };
        let limit = PageLimit { events: limit, bytes: LIST_PAGE_BYTES, kind: QueryKind::Scan };
        let page = page(history, wanted, after..last, limit, message.history.clone()).await?;
        let next_after_event = if page.through < last { page.through } else { 0 };
        #[cfg(feature = "planted")]
        let next_after_event = match next_after_event {
            after @ 1.. if crate::planted::is(crate::planted::Bug::EventPageSkipsOne) => after + 1,
            after => after,
        };
        let Page { events, history, .. } = page;
        Ok(ListEventsReply { stamp: Some(stamp), events, next_after_event, history })
    }
}

/// Rejects a position beyond the journal's end.
///
/// Such a caller has seen events that this registry does not have, for example before a restore
/// from backup. It would miss the new events that reuse those numbers.
fn check_position(ledger: &Ledger, after_event: u64) -> Result<(), Rejection> {
    let last = ledger.journal().leaves();
    if after_event <= last {
        return Ok(());
    }
    let message = messages::event_ahead(after_event, last);
    Err(Rejection::new(Reason::PositionAhead, "after_event", message))
}

/// Streams the events after `after` as they occur, indefinitely. `history` is the caller's.
pub(in crate::services) fn watch(
    gateway: Gateway,
    wanted: EventSelection,
    after: u64,
    history: String,
) -> Pin<Box<dyn Stream<Item = Result<WatchEventsReply, Status>> + Send>> {
    let last = gateway.replica.journal().last();
    let (is_position_valid, pulse) = (after <= *last.borrow(), HeartbeatTimer::default());
    let watch = Watch {
        gateway,
        wanted,
        after,
        is_position_valid,
        history: History::Claimed(history),
        last,
        pulse,
    };
    let replies = futures::stream::unfold(Some(watch), |watch| async move {
        let mut watch = watch?;
        match watch.next().await {
            Ok(reply) => Some((Ok(reply), Some(watch))),
            Err(status) => Some((Err(status), None)),
        }
    });
    replies.boxed()
}

/// Determines which events the caller may see for a filter. A firm must filter by its own
/// account, and a bank by its own id.
fn wanted<T>(request: &Request<T>, filter: Option<&EventFilter>) -> Result<EventSelection, Status> {
    let about = about(filter)?;
    let caller = match about {
        Some(Subject::Account(id)) => Caller::of_account(request.extensions(), id.0.into())?,
        Some(Subject::Bank(id)) => Caller::of_bank(request.extensions(), id.0.into())?,
        _ => Caller::of(request.extensions())?,
    };
    let audience = match about {
        Some(Subject::Account(id)) => Audience::of_account(&caller, id),
        Some(Subject::Bank(id)) if caller.scope == Scope::Own => Audience::Bank(id),
        _ => Audience::Registry,
    };
    let asks_for_outcomes =
        matches!(filter, Some(EventFilter { about: Some(About::TradeOutcomes(_)) }));
    let is_exchange = caller.principal.role == Role::Exchange;
    let names_trades = matches!(about, Some(Subject::Day(_) | Subject::Trade(..)));
    if is_exchange && !asks_for_outcomes && !names_trades {
        return Err(caller.denied("read other events than the outcomes of trades").into());
    }
    Ok(EventSelection { about, audience, only_outcomes: asks_for_outcomes || is_exchange })
}

fn about(filter: Option<&EventFilter>) -> Result<Option<Subject>, Status> {
    let about = filter.and_then(|filter| filter.about.as_ref());
    about.map_or(Ok(None), subject).map_err(|refused| status::rejected(&refused))
}

fn subject(about: &About) -> Result<Option<Subject>, Rejection> {
    Ok(Some(match about {
        About::TradeOutcomes(_) => return Ok(None),
        About::AccountId(id) => Subject::Account(fields::account(*id, "filter.account_id")?),
        About::Instrument(code) => {
            Subject::Instrument(fields::instrument(code, "filter.instrument")?)
        }
        About::BankId(id) => {
            let id = u16::try_from(*id).map_err(|_| {
                let message = messages::unknown_bank(id);
                Rejection::new(Reason::UnknownBank, "filter.bank_id", message)
            })?;
            Subject::Bank(BankId(id))
        }
        About::PledgeId(id) => Subject::Pledge(PledgeId(*id)),
        About::Date(date) => Subject::Day(fields::date(date, "filter.date")?),
        About::Trade(trade) => Subject::Trade(
            fields::date(&trade.date, "filter.trade.date")?,
            TradeNumber(trade.trade_number),
        ),
        About::PlatformId(id) => {
            let id = u16::try_from(*id).map_err(|_| {
                let message = messages::unknown_platform(id);
                Rejection::new(Reason::UnknownPlatform, "filter.platform_id", message)
            })?;
            Subject::Platform(PlatformId(id))
        }
        About::RepoId(id) => Subject::Repo(RepoId(*id)),
    }))
}

/// The matching events, and the number of the last event that was scanned.
struct Page {
    events: Vec<proto::Event>,
    through: u64,
    /// Identifies the journal up to `through`.
    history: String,
}

/// Reads one page of the events after `after`, up to `last`. `claimed` is the history that the
/// caller has read so far.
async fn page(
    history: LiveHistory,
    wanted: EventSelection,
    Range { start: after, end: last }: Range<u64>,
    limit: PageLimit,
    claimed: String,
) -> Result<Page, Status> {
    history
        .read_as(limit.kind, move |history| {
            feed_history::check(history.journal(), &claimed)?;
            let (stored, through) = found(history, wanted, after, last, limit)?;
            let shown = stored.into_iter().filter_map(|stored| {
                shown(stored, wanted)
                    .map_err(|error| history.damaged(error.to_string()))
                    .transpose()
            });
            let events = shown.collect::<Result<_, _>>()?;
            Ok(Page {
                events,
                through,
                history: feed_history::through(history.journal(), through)?,
            })
        })
        .await
}

/// Reads one page of complete events from this node's own journal, whether or not the node serves.
pub(in crate::services) async fn local_events(
    gateway: &Gateway,
    after: u64,
    last: u64,
    events: usize,
) -> Result<Vec<proto::Event>, Status> {
    let all = EventSelection::EVERYTHING;
    let limit = PageLimit { events, bytes: LIST_PAGE_BYTES, kind: QueryKind::Scan };
    Ok(page(LiveHistory::of(gateway, Basis::OwnState), all, after..last, limit, String::new())
        .await?
        .events)
}

/// Returns the number of the last event at or before a log index.
async fn event_of(history: LiveHistory, end: End, log_index: u64) -> Result<u64, Status> {
    let at = Moment::LogIndex(log_index);
    history
        .read(move |history| history::through(history, end, at, Edge::Closing, "after_log_index"))
        .await
}

fn found(
    history: &LiveHistory,
    wanted: EventSelection,
    after: u64,
    last: u64,
    limit: PageLimit,
) -> Result<(Vec<StoredEvent>, u64), HistoryError> {
    let journal = history.journal();
    if after >= last {
        return Ok((Vec::new(), after));
    }
    let Some(subject) = wanted.about else {
        let events = journal.read(after.saturating_add(1)..=last, limit.events, limit.bytes)?;
        let through = events.last().map_or(after, |event| event.ordinal);
        return Ok((events, through));
    };
    let numbers = match subject {
        Subject::Trade(date, number) => {
            let numbers = history::trade_events(history, date, number)?;
            numbers.into_iter().filter(|event| *event > after).take(limit.events).collect()
        }
        // The store indexes a bank's money and its pledges separately.
        Subject::Bank(bank) => {
            let mut numbers = journal.history(subject, after, limit.events)?;
            numbers.extend(journal.history(Subject::Pledgee(bank), after, limit.events)?);
            numbers.sort_unstable();
            numbers.dedup();
            numbers.truncate(limit.events);
            numbers
        }
        subject => journal.history(subject, after, limit.events)?,
    };
    // The list is complete up to the event `last` if it is shorter than the limit, or if it extends
    // past `last`.
    let all = numbers.len() < limit.events || numbers.last().is_some_and(|number| *number > last);
    let (mut events, mut bytes, mut through) = (Vec::new(), 0, after);
    for number in numbers.into_iter().filter(|number| *number <= last) {
        if bytes > limit.bytes {
            return Ok((events, through));
        }
        let event = journal.event(number)?;
        bytes += event.bytes.len();
        events.push(event);
        through = number;
    }
    Ok((events, if all { last } else { through }))
}

fn shown(
    stored: StoredEvent,
    wanted: EventSelection,
) -> Result<Option<proto::Event>, CorruptRecord> {
    let event = Event::from_bytes(&stored.bytes)?;
    if wanted.only_outcomes {
        return Ok(view::event::for_exchange(&event));
    }
    Ok(Some(match (wanted.audience, wanted.about) {
        (Audience::Registry, _) => events::event(&event, stored.bytes),
        (Audience::Bank(bank), Some(Subject::Pledge(_))) => view::event::in_history(bank, &event),
        (Audience::Bank(bank), Some(Subject::Pledgee(_))) => view::event::for_lender(bank, &event),
        (audience, _) => view::event::event(audience, &event),
    }))
}

/// The text that identifies the journal up to a stream's position.
enum History {
    /// The caller's text, which this node has not checked yet.
    Claimed(String),
    Own(String),
}

/// The state of one event stream, including its position in the journal.
struct Watch {
    gateway: Gateway,
    wanted: EventSelection,
    after: u64,
    /// Whether the event with the number `after` is known to exist.
    is_position_valid: bool,
    history: History,
    last: watch::Receiver<u64>,
    pulse: HeartbeatTimer,
}

impl Watch {
    async fn next(&mut self) -> Result<WatchEventsReply, Status> {
        let reply = loop {
            if !self.is_position_valid {
                // Boxed, because few streams need this check, and its future would otherwise
                // enlarge every stream.
                self.is_position_valid = Box::pin(self.validate_position()).await?;
            }
            let after = self.after;
            let gateway = self.gateway.clone();
            let stopped = || gateway.unavailable(&Unavailable::Stopped);
            let news = async {
                let reached = self.last.wait_for(|last| *last > after).await;
                reached.map(|last| *last).map_err(|_| stopped())
            };
            let news = tokio::select! {
                news = self.pulse.news(news) => news.transpose()?,
                _ = self.gateway.stopping.wait_for(|stopping| *stopping) => return Err(stopped()),
            };
            if let Some(last) = news {
                break self.events(last).await?;
            }
            let (stamp, last) = self.gateway.heartbeat_stamp(self.pulse).await?;
            // Send a heartbeat, unless a new event has just arrived. In that case the next
            // iteration sends the event.
            if last <= after {
                if self.is_position_valid && matches!(self.history, History::Claimed(_)) {
                    Box::pin(self.read_through(after)).await?;
                }
                break self.reply(Vec::new(), stamp);
            }
        };
        self.pulse.told();
        Ok(reply)
    }

    /// Returns whether the event after which this stream starts is known to exist.
    ///
    /// A lagging follower may not have that event yet, so the position is rejected only after a
    /// linearizable read. Without a quorum the result is false, and the check is repeated before
    /// the next message.
    async fn validate_position(&self) -> Result<bool, Status> {
        let check = |ledger: &Ledger| check_position(ledger, self.after);
        match self.gateway.read(Consistency::StaleOk.into(), check).await {
            Ok(_) => Ok(true),
            Err(status) if status::is_not_known_here(&status) => Ok(false),
            Err(status) => Err(status),
        }
    }

    async fn events(&mut self, last: u64) -> Result<WatchEventsReply, Status> {
        self.gateway.must_serve()?;
        // The response promises to include every matching event up to `through_event`. Scan up to
        // the last event that this node has applied, or until the message is full.
        let (stamp, applied) = self.gateway.applied_here().await;
        let events = self.read_through(last.max(applied)).await?;
        Ok(self.reply(events, stamp))
    }

    /// Reads the events of one message, and moves the stream's position past them.
    async fn read_through(&mut self, last: u64) -> Result<Vec<proto::Event>, Status> {
        let (gateway, wanted, after) = (&self.gateway, self.wanted, self.after);
        let claimed = match &self.history {
            History::Claimed(claimed) => claimed.as_str(),
            History::Own(_) => "",
        };
        let look = |basis| {
            page(LiveHistory::of(gateway, basis), wanted, after..last, FEED_MESSAGE, claimed.into())
        };
        let page = gateway.answer(Consistency::StaleOk.into(), look).await?;
        (self.after, self.history) = (page.through, History::Own(page.history));
        Ok(page.events)
    }

    fn reply(&self, events: Vec<proto::Event>, stamp: proto::Stamp) -> WatchEventsReply {
        let history = match &self.history {
            History::Claimed(_) => String::new(),
            History::Own(own) => own.clone(),
        };
        WatchEventsReply { events, through_event: self.after, stamp: Some(stamp), history }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;
    use crate::services::rpc::feed::HEARTBEAT_INTERVAL;
    use crate::services::rpc::reading_tests::{Served, reason};

    /// The test uses a read-only copy, because a copy never has a quorum.
    #[tokio::test]
    async fn a_feed_that_is_cut_off_says_how_old_it_is_and_ends() {
        let copy = Served::new().await;
        let last = *copy.gateway.replica.journal().last().borrow();
        let everything = EventSelection::EVERYTHING;
        tokio::time::pause();
        for after in [0, last] {
            let mut feed = watch(copy.gateway.clone(), everything, after, String::new());
            let begun = Instant::now();
            let first = feed.next().await.expect("a message").expect("no error");
            assert_eq!((first.events.len() as u64, first.through_event), (last - after, last));
            let stamp = first.stamp.expect("a stamp");
            assert!(stamp.stale && stamp.stale_ms == -1 && stamp.log_index > 0, "{stamp:?}");
            assert!(begun.elapsed() < HEARTBEAT_INTERVAL);

            let ended = feed.next().await.expect("a message").expect_err("it knows nothing newer");
            assert_eq!(reason(&ended), "READ_ONLY_COPY");
            assert!(begun.elapsed() >= HEARTBEAT_INTERVAL);
            assert!(feed.next().await.is_none());
        }
    }

    /// A node without a quorum cannot know whether other nodes have more events. The test uses a
    /// read-only copy as such a node.
    #[tokio::test]
    async fn a_node_without_a_quorum_never_says_that_a_position_is_beyond_the_end() {
        let copy = Served::new().await;
        let ahead = *copy.gateway.replica.journal().last().borrow() + 1;
        let everything = EventSelection::EVERYTHING;
        let request = ListEventsRequest { after_event: ahead, ..Default::default() };
        let events = Events(copy.gateway.clone());
        let listed = events.events(Basis::OwnState, everything, &request, 10).await;
        assert_eq!(reason(&listed.expect_err("the page is not empty")), "NOT_KNOWN_HERE");

        tokio::time::pause();
        let mut feed = watch(copy.gateway.clone(), everything, ahead, String::new());
        let first = feed.next().await.expect("a message").expect("a heartbeat");
        assert_eq!(first.stamp.expect("a stamp").stale_ms, -1);
        let ended = feed.next().await.expect("a message").expect_err("the node is cut off");
        assert_eq!(reason(&ended), "READ_ONLY_COPY");
    }
}
