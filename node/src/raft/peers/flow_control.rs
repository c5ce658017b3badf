//! The HTTP/2 flow control of connections between nodes.

use tonic::transport::Server;

/// Several MiB of entries may be in flight to the other city.
pub(super) const STREAM_WINDOW_BYTES: u32 = 16 << 20;
/// The largest window that HTTP/2 allows, so that only the streams' windows bound unread messages.
///
/// `h2` charges up to 256 bytes for each unread small frame, and closes the connection when the sum
/// exceeds half of this window. A stream's window is full before that, even with empty messages.
pub(super) const CONNECTION_WINDOW_BYTES: u32 = u32::MAX >> 1;

/// Returns a server that makes the leader wait while this node's disk stalls.
pub(in crate::raft) fn server() -> Server {
    Server::builder()
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::time::Duration;

    use bytes::Bytes;
    use futures::{StreamExt as _, stream};
    use http_body_util::BodyExt as _;
    use tonic::body::Body;
    use tonic::codegen::http::{Request, Response};

    #[tokio::test(start_paused = true)]
    async fn a_stalled_follower_keeps_its_connection_and_all_small_messages() -> anyhow::Result<()>
    {
        let stalled = tower::service_fn(|request: Request<Body>| async {
            tokio::time::sleep(Duration::from_secs(100)).await;
            let received = request.into_body().collect().await.map_or(0, |it| it.to_bytes().len());
            let mut response = Response::new(Body::empty());
            response.headers_mut().insert("received", received.into());
            Ok::<_, Infallible>(response)
        });
        let (near, far) = tokio::io::duplex(1 << 20);
        let incoming = stream::iter([std::io::Result::Ok(far)]).chain(stream::pending());
        tokio::spawn(super::server().serve_with_incoming(stalled, incoming));
        let (client, connection) = h2::client::handshake(near).await?;
        tokio::spawn(connection);

        let request = Request::post("http://node/").body(())?;
        let (response, mut messages) = client.ready().await?.send_request(request, false)?;
        // A connection window of 16 MiB would allow only about 33,000 of these messages.
        for remaining in (0..50_000).rev() {
            messages.send_data(Bytes::from_static(&[0; 5]), remaining == 0)?;
        }
        assert_eq!(response.await?.headers()["received"], "250000");
        Ok(())
    }
}
