//! Reads the nodes' metrics over HTTP, as Prometheus does.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use futures::future::join_all;
use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::Request;
use hyper::body::Bytes;
use hyper::header::HOST;
use hyper_util::rt::TokioIo;
use registry_support::clock::now_ms;
use registry_wording::text;
use tokio::net::TcpStream;

use crate::target::{Node, Target};

const SCRAPE_TIMEOUT: Duration = Duration::from_secs(4);
const RESPONSE_BYTES_LIMIT: usize = 4 << 20;
const SERVING: &str = "registry_serving";
const ALARM: &str = "registry_alarm";

/// The values of one node, by series, such as `registry_alarm{code="ONE_CITY"}`.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeMetrics(pub(super) BTreeMap<String, f64>);

/// The metrics of all nodes that responded at one moment.
#[derive(Clone, Debug)]
pub(super) struct Scrape {
    pub at_ms: i64,
    /// The metrics of each node, by node name.
    pub nodes: BTreeMap<String, NodeMetrics>,
}

/// Scrapes the nodes of a target.
#[derive(Clone, Debug)]
pub(super) struct Scraper {
    /// The name and the metrics address of each node.
    nodes: Vec<(String, String)>,
    /// The text of the rule file. Metrics that it does not mention are discarded.
    rules: Arc<str>,
}

impl Scraper {
    /// Fails unless every member of the target serves its own metrics at its address.
    pub(super) async fn connect(target: &Target, rules: Arc<str>) -> Result<Self> {
        for node in target.members() {
            let name = &node.name;
            let address = node
                .metrics_address
                .as_ref()
                .with_context(|| text!("the target file has no metrics_address for {name}"))?;
            let text = fetch(address)
                .await
                .with_context(|| text!("cannot read the metrics of {name} at {address}"))?;
            let label = format!(r#"node="{name}""#);
            ensure!(
                text.contains(&label),
                text!("the metrics at {address} are not those of {name}")
            );
        }
        let nodes = target.present().into_iter();
        let nodes = nodes.filter_map(|node| Some((node.name, node.metrics_address?)));
        Ok(Self { nodes: nodes.collect(), rules })
    }

    /// Returns the name under which a node's machine is scraped. A new node keeps the old one's.
    pub(super) fn name_of(&self, node: &Node) -> String {
        let scraped = self.nodes.iter().find(|(_, at)| Some(at) == node.metrics_address.as_ref());
        scraped.map_or(&node.name, |(name, _)| name).clone()
    }

    pub(super) async fn scrape(&self) -> Scrape {
        let at_ms = now_ms();
        let responses = join_all(self.nodes.iter().map(|(_, address)| fetch(address))).await;
        let nodes = self.nodes.iter().zip(responses).filter_map(|((name, _), text)| {
            Some((name.clone(), NodeMetrics::parse(&text.ok()?, &self.rules)))
        });
        Scrape { at_ms, nodes: nodes.collect() }
    }
}

async fn fetch(address: &str) -> Result<String> {
    let exchange = async {
        let stream = TokioIo::new(TcpStream::connect(address).await?);
        let (mut sender, connection) = hyper::client::conn::http1::handshake(stream).await?;
        tokio::spawn(connection);
        let request = Request::get("/metrics").header(HOST, address).body(Empty::<Bytes>::new())?;
        let response = sender.send_request(request).await?;
        ensure!(response.status().is_success(), "{}", response.status());
        let body = Limited::new(response.into_body(), RESPONSE_BYTES_LIMIT).collect().await;
        Ok(String::from_utf8(body.map_err(|error| anyhow!(error))?.to_bytes().to_vec())?)
    };
    tokio::time::timeout(SCRAPE_TIMEOUT, exchange).await?
}

/// Returns the name of a series without its labels.
pub(super) fn metric_name(series: &str) -> &str {
    series.split_once('{').map_or(series, |(name, _)| name)
}

impl NodeMetrics {
    pub(super) fn parse(text: &str, rules: &str) -> Self {
        let samples = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| {
            let (series, value) = line.rsplit_once(' ')?;
            let name = metric_name(series);
            let is_needed = [SERVING, ALARM].contains(&name) || rules.contains(name);
            is_needed.then_some((series.to_owned(), value.parse().ok()?))
        });
        Self(samples.collect())
    }

    pub(super) fn is_serving(&self) -> bool {
        self.is_set(SERVING)
    }

    pub(super) fn has_alarm(&self, code: &str) -> bool {
        self.is_set(&format!(r#"{ALARM}{{code="{code}"}}"#))
    }

    fn is_set(&self, series: &str) -> bool {
        self.0.get(series).is_some_and(|value| *value > 0.0)
    }
}
