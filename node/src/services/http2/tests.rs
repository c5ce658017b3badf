//! The server against a plain HTTP/2 client that sends each message in its own frame.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use futures::stream;
use h2::SendStream;
use h2::client::{ResponseFuture, SendRequest};
use http_body_util::BodyExt as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tonic::Status;

use super::*;

const WINDOW: usize = 64 << 10;
const PAUSE: Duration = Duration::from_secs(100);
const EMPTY_MESSAGE: Bytes = Bytes::from_static(&[0; 5]);

/// Starts a server whose handler pauses and then echoes the request.
fn start() -> (DuplexStream, watch::Sender<bool>) {
    let (near, far) = duplex(1 << 20);
    let (stop, stopped) = watch::channel(false);
    let echo = tower::service_fn(|request: Request<Body>| async move {
        sleep(PAUSE).await;
        let received = request.into_body().collect().await;
        Ok(received.map_or_else(Status::into_http, |all| Response::new(Body::new(all))))
    });
    let incoming = stream::iter([Ok(far)]).chain(stream::pending());
    tokio::spawn(serve(incoming, settings((64 << 10, 256 << 10), 8), echo, stopped));
    (near, stop)
}

async fn connect(socket: DuplexStream) -> SendRequest<Bytes> {
    let (client, connection) = h2::client::handshake(socket).await.unwrap();
    tokio::spawn(connection);
    client
}

async fn open(client: &SendRequest<Bytes>, limit: &str) -> (ResponseFuture, SendStream<Bytes>) {
    let request = Request::post("http://node/").header("grpc-timeout", limit).body(()).unwrap();
    client.clone().ready().await.unwrap().send_request(request, false).unwrap()
}

/// Sends small frames until flow control stops the stream, and returns the bytes sent.
async fn fill(stream: &mut SendStream<Bytes>) -> usize {
    let mut sent = 0;
    while sent <= WINDOW {
        stream.reserve_capacity(5);
        if stream.capacity() < 5 {
            sleep(Duration::from_secs(1)).await;
            if stream.capacity() < 5 {
                break;
            }
        }
        stream.send_data(EMPTY_MESSAGE, false).unwrap();
        sent += 5;
    }
    sent
}

async fn read(response: ResponseFuture) -> Vec<u8> {
    let (mut body, mut all) = (response.await.unwrap().into_body(), Vec::new());
    while let Some(data) = body.data().await.transpose().unwrap() {
        body.flow_control().release_capacity(data.len()).unwrap();
        all.extend(data);
    }
    all
}

#[tokio::test(start_paused = true)]
async fn paused_handlers_stop_small_messages_at_the_window_and_lose_nothing() {
    let (socket, _stop) = start();
    let client = connect(socket).await;
    let rest: Vec<u8> = (0..=250).cycle().take(5 * WINDOW).collect();
    let mut responses = Vec::new();
    for _ in 0..3 {
        let (response, mut stream) = open(&client, "1H").await;
        assert_eq!(fill(&mut stream).await, WINDOW - 1);
        stream.send_data(rest.clone().into(), true).unwrap();
        responses.push(read(response));
    }
    let expected = [vec![0; WINDOW - 1], rest].concat();
    assert!(futures::future::join_all(responses).await.iter().all(|echo| *echo == expected));
}

#[tokio::test(start_paused = true)]
async fn cancelled_and_expired_calls_return_their_window() {
    let (socket, _stop) = start();
    let client = connect(socket).await;
    for is_cancelled in [true, false].repeat(6) {
        let (response, mut stream) = open(&client, if is_cancelled { "1H" } else { "5S" }).await;
        assert_eq!(fill(&mut stream).await, WINDOW - 1);
        if is_cancelled {
            stream.send_reset(h2::Reason::CANCEL);
        } else {
            assert_eq!(response.await.unwrap().headers()["grpc-status"], "1");
        }
    }
}

/// Starts a server whose handler passes each request body to the test and never responds.
fn start_forwarding() -> (DuplexStream, watch::Sender<bool>, mpsc::UnboundedReceiver<Body>) {
    let (near, far) = duplex(1 << 20);
    let (stop, stopped) = watch::channel(false);
    let (sender, bodies) = mpsc::unbounded_channel();
    let forward = tower::service_fn(move |request: Request<Body>| {
        sender.send(request.into_body()).unwrap();
        std::future::pending::<Result<Response<Body>, Infallible>>()
    });
    let incoming = stream::iter([Ok(far)]).chain(stream::pending());
    tokio::spawn(serve(incoming, settings((64 << 10, 256 << 10), 8), forward, stopped));
    (near, stop, bodies)
}

#[tokio::test(start_paused = true)]
async fn interrupted_request_never_looks_complete() {
    for reset in [Some(h2::Reason::CANCEL), Some(h2::Reason::NO_ERROR), None] {
        let (socket, _stop, mut bodies) = start_forwarding();
        let (client, connection) = h2::client::handshake(socket).await.unwrap();
        let connection = tokio::spawn(connection);
        let (_response, mut stream) = open(&client, "1H").await;
        stream.send_data(EMPTY_MESSAGE, false).unwrap();
        let mut body = bodies.recv().await.unwrap();
        assert_eq!(body.frame().await.unwrap().unwrap().into_data().unwrap(), EMPTY_MESSAGE);
        match reset {
            Some(reason) => stream.send_reset(reason),
            None => connection.abort(),
        }
        let end = timeout(PAUSE, body.frame()).await.unwrap();
        assert_eq!(end.unwrap().unwrap_err().code(), tonic::Code::Aborted, "{reset:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn stopping_server_finishes_open_calls_and_accepts_no_more() {
    let (socket, stop) = start();
    let client = connect(socket).await;
    let (response, mut stream) = open(&client, "1H").await;
    stream.send_data(EMPTY_MESSAGE, true).unwrap();
    sleep(PAUSE / 2).await;
    stop.send_replace(true);
    assert_eq!(read(response).await, EMPTY_MESSAGE);
    assert!(client.ready().await.is_err());
}

#[tokio::test(start_paused = true)]
async fn silent_client_is_disconnected() {
    let ((mut socket, _stop), began) = (start(), Instant::now());
    socket.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
    timeout(PAUSE, socket.read_to_end(&mut Vec::new())).await.unwrap().unwrap();
    assert_eq!(began.elapsed().as_secs(), 25);
}

#[test]
fn socket_pauses_after_a_full_batch() {
    let (meter, mut buffer) = (ReadMeter::default(), [0; 1 << 10]);
    let mut socket = MeteredSocket::new(tokio::io::repeat(0), &meter);
    for _ in 0..2 {
        assert_eq!((0..20).map_while(|_| socket.read(&mut buffer).now_or_never()).count(), 8);
        assert!(meter.start_batch());
    }
}
