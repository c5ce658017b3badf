//! Reads a node's monitoring port, as Prometheus does.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::running::Cluster;

impl Cluster {
    /// Sends an HTTP request to a node's monitoring port, and returns the whole response.
    ///
    /// # Errors
    /// When the plan has no monitoring ports, or the node does not respond.
    pub async fn monitoring_request(&self, node: u64, request: &str) -> anyhow::Result<String> {
        let address = self.config(node)?.node.metrics_listen.context("no monitoring port")?;
        let mut stream = TcpStream::connect(address).await?;
        stream.write_all(request.as_bytes()).await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        Ok(response)
    }

    /// A node's metrics, by their names and labels without the prefix `registry_`.
    ///
    /// # Errors
    /// As [`Cluster::monitoring_request`], or when the response is malformed.
    pub async fn metrics(&self, node: u64) -> anyhow::Result<BTreeMap<String, f64>> {
        let request = "GET /metrics HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n";
        let response = self.monitoring_request(node, request).await?;
        ensure!(response.starts_with("HTTP/1.1 200"), "{response}");
        let (_, body) = response.split_once("\r\n\r\n").context("no body")?;
        let values = body.lines().filter(|line| !line.starts_with('#')).map(|line| {
            let (name, value) = line.rsplit_once(' ').context("a name and a value")?;
            let name = name.strip_prefix("registry_").context("the prefix")?;
            Ok((name.to_owned(), value.parse()?))
        });
        values.collect()
    }
}
