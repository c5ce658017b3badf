//! The topology file: its keys, and errors that give a line and a column.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;
use std::path::Path;

use anyhow::{Error, Result};
use registry_presentation::say;
use registry_support::errors::{Advice, Place, Usage};
use registry_support::text::read_text;
use serde::Deserialize;
use toml_edit::{Document, de};

use super::network::Network;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Topology {
    pub(super) cluster_id: String,
    pub(super) layout: Layout,
    #[serde(default)]
    pub(super) runtime: Runtime,
    /// The container image, for the runtimes other than systemd.
    pub(super) image: Option<String>,
    pub(super) operators: Vec<String>,
    pub(super) officers: Vec<String>,
    pub(super) allow: Allow,
    #[serde(default)]
    pub(super) ports: Ports,
    #[serde(default)]
    pub(super) ssh: Ssh,
    #[serde(default)]
    pub(super) drill: Drill,
    /// Additional keys for every node's configuration, by section.
    #[serde(default)]
    pub(super) settings: BTreeMap<String, BTreeMap<String, Setting>>,
    pub(super) cities: Vec<City>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Layout {
    DualCity,
    Witnessed,
}

impl Layout {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::DualCity => "dual-city",
            Self::Witnessed => "witnessed",
        }
    }
}

/// The program that runs the nodes on their hosts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Runtime {
    #[default]
    Systemd,
    Compose,
    Kubernetes,
}

/// The networks that the firewalls admit, in addition to the hosts themselves.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Allow {
    pub(super) clients: Vec<Network>,
    pub(super) operators: Vec<Network>,
    pub(super) monitoring: Vec<Network>,
}

#[derive(Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Ports {
    pub(super) client: u16,
    pub(super) peer: u16,
    pub(super) metrics: u16,
}

impl Default for Ports {
    fn default() -> Self {
        Self { client: 7100, peer: 7200, metrics: 7300 }
    }
}

#[derive(Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Ssh {
    pub(super) user: String,
    pub(super) port: u16,
}

impl Default for Ssh {
    fn default() -> Self {
        Self { user: "root".to_owned(), port: 22 }
    }
}

#[derive(Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Drill {
    /// The accounts that the drills' probes read.
    pub(super) accounts: [u32; 3],
    /// The target file of the cluster into which the drill `restore` restores.
    pub(super) restored: Option<String>,
    /// Commands that are added to the drill target, or that replace its rendered commands.
    pub(super) commands: BTreeMap<String, String>,
}

impl Default for Drill {
    fn default() -> Self {
        Self { accounts: [1, 2, 3], restored: None, commands: BTreeMap::new() }
    }
}

/// A value in a node's configuration.
#[derive(Debug, Deserialize)]
#[serde(untagged, expecting = "a setting must be a text, a whole number, true or false")]
pub(super) enum Setting {
    Text(String),
    Number(i64),
    Switch(bool),
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct City {
    pub(super) name: String,
    pub(super) hosts: Vec<Host>,
}

impl City {
    /// Returns the hosts that are not spare.
    pub(super) fn members(&self) -> impl Iterator<Item = &Host> {
        self.hosts.iter().filter(|host| !host.spare)
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Host {
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) ip: IpAddr,
    pub(super) dns: Option<String>,
    /// The address for SSH, if it differs from the address that clients use.
    pub(super) ssh: Option<String>,
    #[serde(default)]
    pub(super) spare: bool,
}

impl Host {
    /// Returns the `host:port` at which other machines reach a port of this host.
    pub(super) fn address(&self, port: u16) -> String {
        match &self.dns {
            Some(name) => format!("{name}:{port}"),
            None => SocketAddr::new(self.ip, port).to_string(),
        }
    }

    pub(super) fn ssh_address(&self) -> String {
        self.ssh.clone().or_else(|| self.dns.clone()).unwrap_or_else(|| self.ip.to_string())
    }
}

/// An invalid value in the topology file.
#[derive(Debug)]
pub(super) struct Mistake {
    /// The keys and list indexes that lead to the value, such as `cities.0.name`.
    pub(super) key: String,
    pub(super) text: String,
}

impl Topology {
    pub(super) fn read(path: &Path) -> Result<Self> {
        Self::parse(&read_text(path)?, path)
    }

    pub(super) fn parse(source: &str, path: &Path) -> Result<Self> {
        let refusal = |offset: usize, text: String| {
            let before = source.get(..offset).unwrap_or_default();
            let line = before.matches('\n').count() + 1;
            let column = before.chars().rev().take_while(|letter| *letter != '\n').count() + 1;
            let file = path.display();
            let advice = "correct the topology file; `registryctl runbook topology` describes \
                 every key";
            Error::new(Usage(text))
                .context(Advice(advice.to_owned()))
                .context(Place(say!("line {line}, column {column} of {file}")))
        };
        let topology: Self = de::from_str(source).map_err(|error| {
            // The parser's message can span several lines.
            let text = error.message().trim().replace('\n', ", ");
            refusal(error.span().map_or(0, |span| span.start), text)
        })?;
        topology
            .check()
            .map_err(|mistake| refusal(span(source, &mistake.key).start, mistake.text))?;
        Ok(topology)
    }

    /// Returns every host with its city, including the spare hosts.
    pub(super) fn hosts(&self) -> impl Iterator<Item = (&City, &Host)> {
        self.cities.iter().flat_map(|city| city.hosts.iter().map(move |host| (city, host)))
    }

    pub(super) fn members(&self) -> impl Iterator<Item = (&City, &Host)> {
        self.hosts().filter(|(_, host)| !host.spare)
    }
}

/// Returns the byte range of a key's value, or of the nearest enclosing value if it is missing.
pub(super) fn span(source: &str, key: &str) -> Range<usize> {
    let Ok(document) = Document::parse(source) else { return 0..0 };
    let (mut item, mut span) = (document.as_item(), 0..0);
    for step in key.split('.') {
        let element = step.parse::<usize>().ok().and_then(|index| item.get(index));
        let Some(inner) = element.or_else(|| item.get(step)) else { break };
        item = inner;
        span = item.span().unwrap_or(span);
    }
    span
}
