//! Tests of the scheduler on a paused clock.

use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::FutureExt as _;
use http_body_util::{BodyExt as _, StreamBody};

use super::*;
use crate::security::{Principal, Role};

const MS: Duration = Duration::from_millis(1);

fn firm(number: u32) -> Identity {
    Identity::of(&Principal { role: Role::Firm, name: number.to_string() })
}

async fn turn_of(scheduler: &Arc<QueryScheduler>, number: u32, kind: QueryKind) -> Turn {
    PARTICIPANT.scope(firm(number), scheduler.turn(kind)).await
}

/// Returns the milliseconds of work that each of `firms` gets in ten seconds of constant queries.
async fn work_of(scheduler: &Arc<QueryScheduler>, firms: u32) -> Vec<u32> {
    let end = Instant::now() + Duration::from_secs(10);
    let flood = |number| async move {
        let mut work = 0;
        while Instant::now() < end {
            turn_of(scheduler, number, QueryKind::Scan).await.charge(5 * MS);
            work += 5;
        }
        work
    };
    futures::future::join_all((1..=firms).map(flood)).await
}

#[tokio::test(start_paused = true)]
async fn one_caller_gets_half_of_the_budget_and_many_callers_share_it_equally() {
    let alone = work_of(&QueryScheduler::new(100, || true), 1).await;
    assert!((500..600).contains(&alone[0]), "{alone:?}");

    let together = work_of(&QueryScheduler::new(100, || true), 10).await;
    assert!((1_000..1_250).contains(&together.iter().sum::<u32>()), "{together:?}");
    assert!(together.iter().all(|work| *work >= 80), "{together:?}");
}

#[tokio::test(start_paused = true)]
async fn an_expensive_query_delays_only_its_callers_scans_and_only_while_trading() {
    let is_trading = Arc::new(AtomicBool::new(true));
    let observed = is_trading.clone();
    let scheduler = QueryScheduler::new(100, move || observed.load(Ordering::Relaxed));
    let starts = |number, kind| turn_of(&scheduler, number, kind).now_or_never().is_some();
    turn_of(&scheduler, 1, QueryKind::Scan).await.charge(900 * MS);
    assert!(!starts(1, QueryKind::Scan));
    assert!(starts(1, QueryKind::Lookup) && starts(2, QueryKind::Scan));
    assert!(scheduler.turn(QueryKind::Scan).now_or_never().is_some(), "an institution");

    is_trading.store(false, Ordering::Relaxed);
    assert!(starts(1, QueryKind::Scan));
}

#[tokio::test(start_paused = true)]
async fn without_a_budget_only_the_number_of_concurrent_queries_is_limited() {
    let scheduler = QueryScheduler::new(0, || true);
    let start = |number| turn_of(&scheduler, number, QueryKind::Scan).now_or_never();
    let mut running: Vec<Turn> = (1..=7).filter_map(start).collect();
    running[0].charge(900 * MS);
    assert!(start(1).is_none(), "a caller runs one scan at a time");
    running.extend(start(8));
    assert!(running.len() == 8 && start(9).is_none());
    assert!(scheduler.turn(QueryKind::Scan).now_or_never().is_some(), "an institution");
    running.remove(0);
    assert!(start(1).is_some());
}

#[tokio::test]
async fn the_queries_of_a_response_stream_belong_to_the_caller() {
    let name = || PARTICIPANT.try_with(|caller| caller.name().to_owned()).unwrap_or_default();
    let handler = async {
        let frame = async move { Ok::<_, Status>(Frame::data(Bytes::from(name()))) };
        let body = Body::new(StreamBody::new(futures::stream::once(frame)));
        Ok::<_, Infallible>(tonic::codegen::http::Response::new(body))
    };
    let Ok(response) = on_behalf_of(firm(17), handler).await;
    assert_eq!(response.into_body().collect().await.expect("a frame").to_bytes(), "firm/17");
}

#[test]
fn only_a_participants_read_during_trading_has_low_priority() {
    let of_firm =
        |scheduler: &QueryScheduler| PARTICIPANT.sync_scope(firm(1), || scheduler.read_priority());
    let trading = QueryScheduler::new(100, || true);
    assert_eq!(of_firm(&trading), ReadPriority::Low);
    assert_eq!(trading.read_priority(), ReadPriority::Normal);
    assert_eq!(of_firm(&QueryScheduler::new(100, || false)), ReadPriority::Normal);
    assert_eq!(of_firm(&QueryScheduler::new(0, || true)), ReadPriority::Normal);
}
