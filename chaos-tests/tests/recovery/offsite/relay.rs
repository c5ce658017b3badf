//! A TCP relay to the object store, which loses every request that contains a given text.

use std::sync::Arc;

use anyhow::Result;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

pub(super) struct Relay {
    pub(super) endpoint: String,
    /// The text at which a connection is closed. `None` lets everything pass.
    pub(super) cut_at: watch::Sender<Option<&'static str>>,
    /// The number of connections that were closed.
    pub(super) cuts: watch::Receiver<u32>,
}

impl Relay {
    pub(super) async fn start(server: &str) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let endpoint = format!("http://{}", listener.local_addr()?);
        let server: Arc<str> = server.trim_start_matches("http://").into();
        let ((cut_at, text), (count, cuts)) = (watch::channel(None), watch::channel(0));
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, Arc::clone(&server), text.clone(), count.clone()));
            }
        });
        Ok(Self { endpoint, cut_at, cuts })
    }
}

async fn forward(
    mut client: TcpStream,
    server: Arc<str>,
    cut_at: watch::Receiver<Option<&'static str>>,
    count: watch::Sender<u32>,
) -> std::io::Result<()> {
    let mut server = TcpStream::connect(&*server).await?;
    let (mut from_client, mut to_client) = client.split();
    let (mut from_server, mut to_server) = server.split();
    let requests = async {
        let mut buffer = vec![0; 64 << 10];
        loop {
            let length = from_client.read(&mut buffer).await?;
            // The object's name is in the request line, at the start of a write.
            let start = String::from_utf8_lossy(&buffer[..length.min(400)]).into_owned();
            let is_cut = cut_at.borrow().is_some_and(|text| start.contains(text));
            count.send_modify(|count| *count += u32::from(is_cut));
            if is_cut || length == 0 {
                return Ok(());
            }
            to_server.write_all(&buffer[..length]).await?;
        }
    };
    tokio::select! {
        ended = requests => ended,
        ended = tokio::io::copy(&mut from_server, &mut to_client) => ended.map(drop),
    }
}
