//! How unary calls find the leader, repeat and give up.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use registry_proto::registry::account_service_client::AccountServiceClient;
use registry_proto::registry::{OpenAccountReply, OpenAccountRequest};
use tonic::{Code, Status};

use crate::transport::connect::Route;
use crate::transport::fake_node::{FakeNode, Nobody, Script, not_leader, outcome_unknown, status};
use crate::transport::leader::{Attempts, Call, causes};
use crate::{ClientError, Connector, RegistryClient, WriteTracker};

const PATIENT: Duration = Duration::from_secs(20);
/// For calls that fail when it is over; long enough for several attempts.
const SHORT: Duration = Duration::from_secs(1);

fn answers(
    answer: impl Fn(usize) -> Result<OpenAccountReply, Status> + Send + Sync + 'static,
) -> Script {
    let calls = AtomicUsize::new(0);
    Script {
        open_account: Box::new(move |_| answer(calls.fetch_add(1, Ordering::Relaxed))),
        ..Default::default()
    }
}

fn account(account_id: u64) -> Result<OpenAccountReply, Status> {
    Ok(OpenAccountReply { stamp: None, account_id })
}

fn client(addresses: &[&str], call_timeout: Duration) -> RegistryClient {
    let addresses: Vec<String> = addresses.iter().map(|&address| address.to_owned()).collect();
    RegistryClient::new(Connector::plaintext(&addresses, call_timeout))
}

fn request(request_id: &str) -> OpenAccountRequest {
    OpenAccountRequest { request_id: request_id.to_owned(), ..Default::default() }
}

#[tokio::test]
async fn the_named_leader_is_followed_and_kept_even_if_not_configured() {
    let leader = FakeNode::start(answers(|_| account(7))).await;
    let leader_address = leader.address.clone();
    let follower = FakeNode::start(answers(move |_| Err(not_leader(&leader_address)))).await;
    let client = client(&[&follower.address], PATIENT);

    for id in ["one", "two"] {
        let reply = client.open_account(request(id)).await.expect("the leader answers");
        assert_eq!(reply.account_id, 7);
    }
    assert_eq!(follower.asked(), ["one"]);
    assert_eq!(leader.asked(), ["one", "two"]);
    assert_eq!(client.connector().leader_guess(), leader.address);
}

#[tokio::test]
async fn an_unknown_outcome_is_retried_under_the_same_fresh_id() {
    let node = FakeNode::start(answers(|call| match call {
        0 => Err(outcome_unknown()),
        1 => Err(Status::unavailable("connection reset")),
        _ => account(1),
    }))
    .await;
    client(&[&node.address], PATIENT).open_account(request("")).await.expect("resolved");
    let asked = node.asked();
    assert_eq!(asked.len(), 3);
    assert!(asked[0].len() == 32 && asked.iter().all(|id| *id == asked[0]), "{asked:?}");
}

#[tokio::test]
async fn a_rejection_is_final() {
    let node = FakeNode::start(answers(|_| {
        Err(status(Code::AlreadyExists, "ACCOUNT_EXISTS", &[("log_index", "9"), ("field", "uscc")]))
    }))
    .await;
    let error =
        client(&[&node.address], PATIENT).open_account(request("a")).await.expect_err("rejected");
    let ClientError::Rejected(rejected) = &error else { panic!("{error:?}") };
    assert_eq!(
        (
            rejected.reason.as_str(),
            rejected.field.as_str(),
            rejected.metadata["log_index"].as_str()
        ),
        ("ACCOUNT_EXISTS", "uscc", "9")
    );
    assert_eq!(node.asked(), ["a"]);
}

/// The error of a write whose first attempt has an unknown outcome and whose second is refused.
async fn refused_after_unknown(refusal: Status) -> ClientError {
    let node = FakeNode::start(answers(move |call| match call {
        0 => Err(outcome_unknown()),
        _ => Err(refusal.clone()),
    }))
    .await;
    client(&[&node.address], PATIENT).open_account(request("a")).await.expect_err("refused")
}

#[tokio::test]
async fn a_refusal_before_the_log_leaves_an_unknown_outcome_unknown() {
    for (code, reason) in [
        (Code::PermissionDenied, "NOT_AUTHORISED"),
        (Code::Unauthenticated, "NO_IDENTITY"),
        (Code::FailedPrecondition, "READ_ONLY_COPY"),
        (Code::FailedPrecondition, "RULES_VERSION"),
    ] {
        let error = refused_after_unknown(status(code, reason, &[])).await;
        let ClientError::Unknown { request_id, cause, .. } = &error else { panic!("{error:?}") };
        assert!(request_id == "a" && cause.contains(reason), "{error}");
    }
}

#[tokio::test]
async fn a_refusal_that_holds_for_every_attempt_resolves_an_unknown_outcome() {
    let decided = status(Code::AlreadyExists, "ACCOUNT_EXISTS", &[("log_index", "9")]);
    assert!(refused_after_unknown(decided).await.is_rejected_with("ACCOUNT_EXISTS"));
    let malformed = status(Code::InvalidArgument, "FIELD_MISSING", &[]);
    assert!(refused_after_unknown(malformed).await.is_rejected_with("FIELD_MISSING"));
}

#[tokio::test]
async fn a_tracker_knows_the_outcome_of_each_write_and_lets_none_begin_once_stopped() {
    let node = FakeNode::start(answers(|call| match call {
        0 => account(1),
        1 => Err(status(Code::AlreadyExists, "ACCOUNT_EXISTS", &[("log_index", "9")])),
        2 => Err(outcome_unknown()),
        _ => Err(status(Code::PermissionDenied, "NOT_AUTHORISED", &[])),
    }))
    .await;
    let (client, tracker) = (client(&[&node.address], PATIENT), WriteTracker::default());
    for id in ["applied", "rejected", "unknown", "denied"] {
        drop(tracker.track(client.open_account(request(id))).await);
        if id != "unknown" {
            assert_eq!(tracker.summary().has_final_rejection, id == "rejected", "{id}");
        }
    }
    let summary = tracker.stop();
    assert_eq!(summary.unresolved.iter().collect::<Vec<_>>(), ["unknown"]);
    assert_eq!(summary.last_applied.as_deref(), Some("applied"));

    let late = tracker.track(client.open_account(request("late")));
    assert!(futures::FutureExt::now_or_never(late).is_none());
    assert_eq!(tracker.summary(), summary);
}

#[tokio::test]
async fn a_dead_node_is_passed_over() {
    let node = FakeNode::start(answers(|_| account(3))).await;
    let nobody = Nobody::there();
    let client = client(&[&nobody.address, &node.address], PATIENT);
    assert_eq!(client.open_account(request("a")).await.expect("the second answers").account_id, 3);
}

#[tokio::test]
async fn an_overloaded_leader_is_retried_not_left() {
    let leader = FakeNode::start(answers(|call| match call {
        0 => Err(status(Code::ResourceExhausted, "OVERLOADED", &[("outcome", "not_applied")])),
        _ => account(1),
    }))
    .await;
    let other = FakeNode::start(answers(|_| account(2))).await;
    let client = client(&[&leader.address, &other.address], PATIENT);
    assert_eq!(client.open_account(request("a")).await.expect("room again").account_id, 1);
    assert!(other.asked().is_empty());
}

#[tokio::test]
async fn a_write_that_no_node_accepted_is_unavailable_and_does_not_deny_an_earlier_attempt() {
    let metadata = [("outcome", "not_applied")];
    let no_leader =
        FakeNode::start(answers(move |_| Err(status(Code::Unavailable, "NO_LEADER", &metadata))))
            .await;
    let nobody = Nobody::there();
    let client = client(&[&nobody.address, &no_leader.address], SHORT);
    let error = client.open_account(request("a")).await.expect_err("no leader");
    assert!(matches!(error, ClientError::Unavailable { write: true, .. }), "{error:?}");
    assert!(no_leader.asked().len() > 1);
    // Every endpoint with what it met last.
    let told = error.to_string();
    let answered = format!("{}: NO_LEADER", no_leader.address);
    for part in [&format!("{}: ", nobody.address), &answered, "same request id may still be"] {
        assert!(told.contains(part), "{part} is not in {told}");
    }
}

#[tokio::test]
async fn a_read_past_the_deadline_says_nothing_about_applying() {
    let nobody = Nobody::there();
    let client = client(&[&nobody.address], SHORT);
    let error = client.reads().list_banks(Default::default()).await.expect_err("nobody there");
    assert!(matches!(error, ClientError::Unavailable { write: false, .. }), "{error:?}");
    assert!(!error.to_string().contains("applied"), "{error}");
}

#[tokio::test]
async fn past_the_deadline_one_unknown_attempt_makes_the_call_unknown() {
    let node = FakeNode::start(answers(|call| match call {
        0 => Err(outcome_unknown()),
        _ => Err(not_leader("")),
    }))
    .await;
    let error = client(&[&node.address], SHORT).open_account(request("a")).await.expect_err("late");
    let ClientError::Unknown { request_id, .. } = &error else { panic!("{error:?}") };
    assert_eq!(request_id, "a");
}

#[tokio::test]
async fn two_nodes_that_name_each_other_are_asked_with_pauses() {
    let nobody = Nobody::there();
    let address = nobody.address.clone();
    let node = FakeNode::start(answers(move |_| Err(not_leader(&address)))).await;
    let error = client(&[&node.address], SHORT).open_account(request("a")).await.expect_err("late");
    assert!(matches!(error, ClientError::Unavailable { .. }), "{error:?}");
    assert!(node.asked().len() < 20, "{} attempts in {SHORT:?}", node.asked().len());
}

/// A leader that is cut off with its follower; the client sees the others as well.
#[tokio::test]
async fn nodes_that_are_cut_off_together_do_not_keep_a_caller() {
    let new = FakeNode::start(answers(|_| account(7))).await;
    let no_quorum = |_| Err(status(Code::Unavailable, "NO_QUORUM", &[("outcome", "unknown")]));
    let cut_off = FakeNode::start(answers(no_quorum)).await;
    let named = cut_off.address.clone();
    let follower = FakeNode::start(answers(move |_| Err(not_leader(&named)))).await;
    let client = client(&[&cut_off.address, &follower.address, &new.address], PATIENT);
    let opened = client.open_account(request("a")).await.expect("the third one leads");
    assert_eq!(opened.account_id, 7);
    assert_eq!((cut_off.asked().len(), follower.asked().len()), (1, 1));
}

/// Whom a write goes to, of four nodes, after the first was silent and while each of the
/// others names a leader. Nobody is called.
async fn asked_after_silence(names: [usize; 4], attempts: usize) -> Vec<usize> {
    let addresses = [1, 2, 3, 4].map(|port| format!("127.0.0.1:{port}"));
    let connector = Connector::plaintext(&addresses, Duration::from_secs(3_600));
    let mut call = Attempts::new(&connector, Call::write("open_account", "a"), Route::Leader);
    let first = call.next().await.expect("there is time");
    call.silent(&first);
    let mut asked = Vec::new();
    for _ in 0..attempts {
        let attempt = call.next().await.expect("there is time");
        asked.push(attempt.node);
        call.failed(&attempt, &not_leader(&addresses[names[attempt.node]])).expect("it goes on");
    }
    asked
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_was_slow_once_is_asked_again_as_soon_as_all_others_name_it() {
    let began = tokio::time::Instant::now();
    assert_eq!(asked_after_silence([0; 4], 4).await, [1, 2, 3, 0]);
    assert!(began.elapsed() < Duration::from_millis(50), "paused for {:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_silent_leader_is_not_asked_again_before_one_that_another_node_names() {
    assert_eq!(asked_after_silence([0, 0, 3, 3], 3).await, [1, 2, 3]);
    assert_eq!(asked_after_silence([0, 3, 0, 3], 2).await, [1, 3]);
}

/// A node without a quorum that was asked for an old answer.
async fn unknowing() -> FakeNode {
    let metadata = [("outcome", "not_applied"), ("own_reason", "UNKNOWN_ACCOUNT")];
    FakeNode::start(Script {
        list_accounts: Box::new(move |_| {
            Err(status(Code::Unavailable, "NOT_KNOWN_HERE", &metadata))
        }),
        ..Default::default()
    })
    .await
}

#[tokio::test]
async fn what_one_node_has_not_heard_of_is_asked_of_another() {
    let cut_off = unknowing().await;
    let current = FakeNode::start(Script {
        list_accounts: Box::new(|_| Ok(Default::default())),
        ..Default::default()
    })
    .await;
    let client = client(&[&cut_off.address, &current.address], PATIENT);
    client.reads().list_accounts(Default::default()).await.expect("the second one knows");
}

#[tokio::test]
async fn what_nobody_has_heard_of_is_told_at_once_and_is_not_denied() {
    let (one, other, gone) = (unknowing().await, unknowing().await, Nobody::there());
    let client = client(&[&one.address, &gone.address, &other.address], PATIENT);
    let began = Instant::now();
    let error = client.reads().list_accounts(Default::default()).await.expect_err("nobody knows");
    assert!(began.elapsed() < PATIENT / 2, "it waited for a quorum: {error}");
    assert!(matches!(error, ClientError::Unavailable { write: false, .. }), "{error:?}");
    assert!(error.is_not_known_here() && error.reason().is_none(), "{error:?}");
    let told = error.to_string();
    assert!(
        told.contains("no reachable node can currently tell") && !told.contains("deadline"),
        "{told}"
    );
}

#[tokio::test]
async fn a_refused_certificate_is_not_tried_elsewhere() {
    let node = FakeNode::start(answers(|_| {
        Err(status(Code::PermissionDenied, "NOT_AUTHORISED", &[("role", "bank")]))
    }))
    .await;
    let error =
        client(&[&node.address], PATIENT).open_account(request("a")).await.expect_err("denied");
    assert!(matches!(error, ClientError::Denied { .. }), "{error:?}");
    assert_eq!(node.asked().len(), 1);
}

#[tokio::test]
async fn a_call_without_an_id_is_not_repeated_once_it_may_be_applied() {
    let node = FakeNode::start(answers(|call| match call {
        0 => Err(not_leader("")),
        _ => Err(outcome_unknown()),
    }))
    .await;
    let client = client(&[&node.address], PATIENT);
    let outcome: Result<OpenAccountReply, ClientError> = client
        .connector()
        .call(Call::once("bootstrap"), Route::Leader, |attempt| {
            let message = attempt.message(request("a"));
            async move { AccountServiceClient::new(attempt.channel).open_account(message).await }
        })
        .await;
    assert!(matches!(outcome, Err(ClientError::Unknown { .. })), "{outcome:?}");
    assert_eq!(node.asked().len(), 2);
}

#[tokio::test]
async fn a_call_that_is_not_repeated_is_given_up_at_its_end_only() {
    let connector = Connector::plaintext_with(&["127.0.0.1:1".to_owned()], PATIENT, SHORT);
    let timeout = async |call| {
        let attempt = Attempts::new(&connector, call, Route::Leader).next().await;
        attempt.expect("there is time").timeout
    };
    assert_eq!(timeout(Call::write("open_account", "a")).await, SHORT);
    assert!(timeout(Call::once("bootstrap")).await > PATIENT / 2);
}

#[test]
fn endpoints_that_met_the_same_stand_together() {
    let met = [("a:1", "refused"), ("b:1", "no answer"), ("c:1", "refused")];
    let told = causes(met.map(|(endpoint, cause)| (endpoint.to_owned(), cause.to_owned())));
    assert_eq!(told, "a:1, c:1: refused; b:1: no answer");
}
