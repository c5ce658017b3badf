use futures::StreamExt as _;
use futures::stream::{iter, pending};
use http_body::Frame;
use http_body_util::{BodyExt as _, StreamBody};
use tonic::body::Body;
use tonic::{Code, Status};

use super::body::Framing;
use super::*;

const KIB: usize = 1 << 10;

fn quotas() -> Arc<Quotas> {
    Quotas::new(&LimitsConfig {
        max_connections: 64,
        connections_per_caller: 4,
        open_calls_per_caller: 3,
        streams_per_caller: 2,
        buffered_bytes_per_caller: 100 << 10,
        ..LimitsConfig::default()
    })
}

fn caller(role: Role, name: &str) -> Identity {
    Identity::of(&Principal { role, name: name.to_owned() })
}

fn connect_until_refused(quotas: &Arc<Quotas>, caller: &Identity) -> Vec<Permit> {
    std::iter::from_fn(|| quotas.acquire(caller, Resource::Connections, 1).ok()).collect()
}

/// A body that yields these parts and then stays open.
fn body(parts: Vec<Vec<u8>>) -> Body {
    let frames =
        parts.into_iter().map(|part| Ok::<_, Status>(Frame::data(bytes::Bytes::from(part))));
    Body::new(StreamBody::new(iter(frames).chain(pending())))
}

fn message(length: usize) -> Vec<u8> {
    let prefix = u32::try_from(length).expect("a short message").to_be_bytes();
    [&[0][..], &prefix, &vec![7; length]].concat()
}

#[tokio::test(start_paused = true)]
async fn a_firm_and_its_representatives_share_one_limit_and_the_alarm_names_it() {
    let quotas = quotas();
    assert_eq!(quotas.recent_refusal(), None);
    let held = connect_until_refused(&quotas, &caller(Role::Firm, "17-a"));
    assert_eq!(held.len(), 4);
    assert!(connect_until_refused(&quotas, &caller(Role::Firm, "17-b")).is_empty());
    let expected =
        LimitReached::Caller { caller: "firm/17".into(), resource: "connections", limit: 4 };
    assert_eq!(quotas.recent_refusal(), Some(expected));
    assert_eq!(connect_until_refused(&quotas, &caller(Role::Bank, "17")).len(), 4);
    drop(held);
    assert!(quotas.state.lock().by_caller.is_empty(), "idle callers are forgotten");
    tokio::time::advance(ALARM_DURATION).await;
    assert_eq!(quotas.recent_refusal(), None);
}

#[test]
fn participants_leave_room_for_institutions_and_institutions_for_operators() {
    let quotas = quotas();
    let fill = |role| -> Vec<Permit> {
        let callers = (1..=20).map(|number| caller(role, &number.to_string()));
        callers.flat_map(|caller| connect_until_refused(&quotas, &caller)).collect()
    };
    let held = [Role::Firm, Role::Auditor, Role::Operator].map(fill);
    assert_eq!(held.each_ref().map(Vec::len), [48, 12, 4]);
}

#[test]
fn streams_count_as_calls_and_health_checks_count_apart() {
    let (quotas, firm) = (quotas(), caller(Role::Firm, "17"));
    let admit = |is_stream| CallQuota::admit(&quotas, &firm, is_stream);
    let held = [admit(true), admit(true), admit(true), admit(false), admit(false)];
    assert_eq!(held.each_ref().map(Result::is_ok), [true, true, false, true, false]);
    assert!(CallQuota::admit(&quotas, &firm.for_health_checks(), false).is_ok());
}

#[tokio::test]
async fn unread_responses_end_a_stream_but_never_the_small_result_of_a_write() {
    let (quotas, firm) = (quotas(), caller(Role::Firm, "17"));
    let respond =
        |parts| CallQuota::admit(&quotas, &firm, true).expect("admitted").response(body(parts));
    let mut stream = respond(vec![vec![7; 60 * KIB]; 3]);
    let mut unread = Vec::new();
    for _ in 0..3 {
        unread.push(stream.frame().await.expect("a frame").expect("no error"));
    }
    let ended = unread[2].trailers_ref().and_then(Status::from_header_map).expect("a status");
    assert_eq!(ended.code(), Code::Unavailable);
    assert!(stream.frame().await.is_none());
    drop(stream);
    assert_eq!(Resource::ALL.map(|resource| quotas.total_used(resource)), [0, 1, 1, 120 << 10]);

    let result = respond(vec![vec![7; 200]]).frame().await.expect("a frame").expect("no error");
    assert!(result.is_data());
    drop((unread, result));
    assert_eq!(Resource::ALL.map(|resource| quotas.total_used(resource)), [0; 4]);
}

#[tokio::test]
async fn unfinished_requests_count_and_finished_messages_of_a_stream_do_not() {
    let (quotas, bank) = (quotas(), caller(Role::Bank, "102"));
    let call = CallQuota::admit(&quotas, &bank, true).expect("admitted");
    let mut stream = call.request("", body(vec![message(60 * KIB); 10]));
    for _ in 0..10 {
        stream.frame().await.expect("a frame").expect("within the limit");
    }
    assert_eq!(quotas.total_used(Resource::Bytes), (60 << 10) + 5);

    let parts = message(900 * KIB).chunks(30 * KIB).map(<[u8]>::to_vec).collect();
    let mut large = call.request("", body(parts));
    for _ in 0..2 {
        large.frame().await.expect("a frame").expect("within the limit");
    }
    let refused = large.frame().await.expect("a frame").expect_err("beyond the limit");
    assert!(refused.message().contains("bank/102"), "{refused}");
}

#[tokio::test]
async fn a_request_counts_with_its_decoded_lists_until_its_call_ends() {
    let (quotas, firm) = (quotas(), caller(Role::Firm, "1"));
    let send = async |months: usize| {
        let call = CallQuota::admit(&quotas, &firm, false).expect("admitted");
        let mut bytes = message(2 * months);
        bytes[5..].copy_from_slice(&[0x1a, 0].repeat(months));
        let parts = bytes.chunks(3).map(<[u8]>::to_vec).collect();
        let mut request =
            call.request("registry.v1.EmissionsService/PreviewDeclarations", body(parts));
        for _ in bytes.chunks(3) {
            request.frame().await.expect("a frame")?;
        }
        Ok::<_, Status>(call)
    };
    let refused = send(5_000).await.err().expect("10 kB that grow beyond the limit");
    assert!(refused.message().contains("buffered_bytes"), "{refused}");
    let call = send(100).await.expect("within the limit");
    assert!(quotas.total_used(Resource::Bytes) > 100 * 24);
    drop(call);
    assert_eq!(quotas.total_used(Resource::Bytes), 0);
}

#[test]
fn message_boundaries_are_found_however_the_bytes_are_split() {
    let bytes = [message(0), message(300), message(1)].concat();
    let mut framing = Framing::default();
    let starts: Vec<usize> =
        (0..bytes.len()).filter(|at| framing.advance(&bytes[*at..=*at])).collect();
    assert_eq!(starts, [0, 5, 310]);
    let mut framing = Framing::default();
    let starts = [0..7, 7..309, 309..316].map(|range| framing.advance(&bytes[range]));
    assert_eq!(starts, [true, false, true]);
}
