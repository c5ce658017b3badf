//! A program that reads small responses slowly keeps its connection.

use std::future::poll_fn;
use std::pin::Pin;
use std::time::Duration;

use http_body::Body as _;
use tokio::net::TcpListener;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Bytes, Service as _};

use super::connect::Connector;

const MESSAGES: usize = 30_000;

/// Responds to every call with empty messages, each in its own frame.
async fn serve(listener: TcpListener) {
    let (socket, _) = listener.accept().await.expect("a client");
    let mut connection = h2::server::handshake(socket).await.expect("HTTP/2");
    while let Some(Ok((_, mut responder))) = connection.accept().await {
        let mut stream = responder.send_response(Response::new(()), false).expect("an open call");
        for number in 1..=MESSAGES {
            stream.send_data(Bytes::from_static(&[0; 5]), number == MESSAGES).expect("queued");
        }
    }
}

#[tokio::test]
async fn unread_small_responses_do_not_close_the_connection() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let nodes = [listener.local_addr().expect("an address").to_string()];
    tokio::spawn(serve(listener));
    let connector = Connector::plaintext(&nodes, Duration::from_secs(30));
    let mut channel = connector.channel_to(&nodes[0]).expect("a channel");
    let mut bodies = Vec::new();
    for _ in 0..2 {
        poll_fn(|cx| channel.poll_ready(cx)).await.expect("a connection");
        bodies.push(channel.call(Request::new(Body::empty())).await.expect("headers").into_body());
    }
    // The first response stays unread until the second response has arrived completely.
    for mut body in bodies.into_iter().rev() {
        let mut bytes = 0;
        while let Some(frame) = poll_fn(|cx| Pin::new(&mut body).poll_frame(cx)).await {
            bytes += frame.expect("an open connection").data_ref().map_or(0, Bytes::len);
        }
        assert_eq!(bytes, 5 * MESSAGES);
    }
}
