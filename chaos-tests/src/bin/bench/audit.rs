//! The audit of a journal whose every event was asked for by itself: none of them leads to
//! a page of trades, so nothing but events is read.

use std::path::Path;

use anyhow::Context as _;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_audit::audit_node;
use registry_chaos_tests::market::{INSTRUMENT, Market};
use registry_client::proto::{Consistency, MoveHoldingRequest, Position};
use serde::Serialize;

use crate::bed::{Bed, ONE_CITY};
use crate::measure::{each_us, rounded};
use crate::report::{grouped, whole};
use crate::size::{CASH_FEN_EACH, TONNES_EACH};
use crate::target::{self, Target};

const EVENTS: u64 = 400_000;
const FIRMS: u64 = 4_000;
const CALLERS: usize = 256;

/// What it took.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Audited {
    pub(crate) events: u64,
    pub(crate) seconds: f64,
    pub(crate) events_per_s: f64,
    /// All nodes.
    pub(crate) cpu_us_per_event: f64,
    pub(crate) client_cpu_us_per_event: f64,
    /// Of the processors, taken by processes that are no part of this.
    pub(crate) others_percent: f64,
    #[serde(flatten)]
    pub(crate) target: Target,
}

pub(crate) async fn run(out: &Path, smoke: bool) -> anyhow::Result<Audited> {
    let events = if smoke { EVENTS / 100 } else { EVENTS };
    let bed = Bed::start(out, "audit", ONE_CITY).await?;
    Market::take_over(&bed.officers()?, FIRMS, TONNES_EACH, CASH_FEN_EACH).await?;
    let to_registered = |number: u64| MoveHoldingRequest {
        account_id: 1 + number % FIRMS,
        instrument: INSTRUMENT.to_owned(),
        from: Position::Trading.into(),
        quantity_tco2e: 1,
        ..Default::default()
    };
    stream::iter((0..events).map(|number| bed.registry.move_holding(to_registered(number))))
        .buffer_unordered(CALLERS)
        .map_ok(drop)
        .try_collect::<()>()
        .await
        .context("moving allowances")?;
    bed.rest().await;

    let began = bed.mark();
    let audited = audit_node(bed.registry.reads(), Consistency::Linearizable, None, |_, _| {});
    let report = Box::pin(audited).await.context("the audit")?;
    let taken = began.until(&bed.mark());
    bed.stop().await?;
    let events = report.counts.events;
    let events_per_s = taken.per_second(events);
    let target = target::audit(events_per_s);
    Ok(Audited {
        events,
        seconds: rounded(taken.elapsed.as_secs_f64()),
        events_per_s,
        cpu_us_per_event: each_us(taken.used.nodes_us, events),
        client_cpu_us_per_event: each_us(taken.used.client_us, events),
        others_percent: taken.others_percent(),
        target: if smoke { target.unjudged() } else { target },
    })
}

impl Audited {
    /// In a sentence.
    pub(crate) fn in_words(&self) -> String {
        format!(
            "An audit of {} single events took {:.1} s: {} a second ({}, met: {}); {:.1} us of \
             the nodes' processors each, {:.1} us of the auditor's.",
            grouped(self.events),
            self.seconds,
            whole(self.events_per_s),
            self.target.target,
            self.target.met_in_words(),
            self.cpu_us_per_event,
            self.client_cpu_us_per_event
        )
    }
}
