//! Events and trades that are read ahead.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use registry_proto::registry as wire;

use super::super::*;
use super::node::LINEARIZABLE;
use super::scripted::{Script, Scripted};
use crate::Registry;
use crate::live::feed::Feed;
use crate::tests::fixture::*;

const EVENTS: u64 = 2_500;

fn block(number: u64) -> TradeLine {
    TradeLine {
        way: TradeWay::Block,
        seller_bank: 102,
        tonnes: 1,
        price_fen: 4_300,
        traded_at_ms: 0,
        ..trade(number, BUYER)
    }
}

/// An event with one trade, as a node lists it.
fn settled(number: u64) -> wire::Event {
    let (date, trades_sha256) = (date(DAY), [0; 32]);
    let event = Event {
        number,
        log_index: number,
        ledger_time_ms: 0,
        actor: String::new(),
        what: EventKind::TradesSettled { date, first: number, count: 1, trades_sha256 },
        postings: Vec::new(),
        salt: None,
    };
    let canonical = event.to_bytes().into();
    wire::Event { event: number, log_index: number, canonical, ..Default::default() }
}

#[tokio::test]
async fn a_thousand_events_with_a_trade_each_cost_two_round_trips() {
    let stamp = Some(wire::Stamp { log_index: EVENTS, ..Default::default() });
    let calls = Arc::new(AtomicUsize::new(0));
    let (of_events, of_trades) = (Arc::clone(&calls), Arc::clone(&calls));
    let reads: Arc<dyn Registry> = Arc::new(Scripted(Arc::new(Script {
        get_journal: Box::new(move || wire::GetJournalReply {
            stamp,
            event_count: EVENTS,
            ..Default::default()
        }),
        list_events: Box::new(move |request| {
            of_events.fetch_add(1, Ordering::Relaxed);
            let last = EVENTS.min(request.after_event + u64::from(request.page_size));
            let events = (request.after_event + 1..=last).map(settled).collect();
            wire::ListEventsReply {
                stamp,
                events,
                next_after_event: last % EVENTS,
                history: String::new(),
            }
        }),
        list_trades: Box::new(move |request| {
            of_trades.fetch_add(1, Ordering::Relaxed);
            let last = request.after_sequence + u64::from(request.page_size);
            let records = (request.after_sequence + 1..=last).map(|sequence| wire::TradeRecord {
                sequence,
                trade: Some(block(sequence).to_wire()),
                ..Default::default()
            });
            let trades = records.collect();
            wire::ListTradesReply { stamp, trades, ..Default::default() }
        }),
        ..Default::default()
    })));
    let mut feed = Feed::behind(&reads, LINEARIZABLE.into(), 0);
    for number in 1..=EVENTS {
        let told = feed.next_through(EVENTS).await.expect("an answer").expect("an event");
        assert_eq!(told.wire.event, number);
        assert_eq!(told.trades.expect("an answer"), [block(number)]);
    }
    assert!(feed.next_through(EVENTS).await.expect("an answer").is_none());
    assert_eq!(calls.load(Ordering::Relaxed), 6);
}
