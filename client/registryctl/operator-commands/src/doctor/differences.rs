//! Finds the values that should be the same on all nodes, but differ.

use std::collections::{BTreeMap, BTreeSet};

use registry_client::hex;
use registry_presentation::sentence;

use super::finding::{Code, Findings};
use super::survey::{Node, Survey};

/// The sections of the configuration whose values should be the same on all nodes.
const SHARED_SECTIONS: [&str; 2] = ["raft.", "limits."];
/// The number of hexadecimal digits shown of a hash or a public key.
const SHOWN_DIGITS: usize = 16;
/// Shown for a node that has no such value.
const ABSENT: &str = "-";

pub(super) fn check(survey: &Survey, findings: &mut Findings) {
    let all = survey.responding();
    let mut of_all = Comparison { nodes: &all, findings };
    of_all.compare(Code::ClusterDiffers, "cluster_id", |it| Some(it.status.cluster_id.clone()));
    of_all.compare(Code::ClusterDiffers, "layout", |it| Some(it.status.layout.clone()));

    let members = survey.members();
    let mut of_members = Comparison { nodes: &members, findings };
    of_members.compare(Code::VersionDiffers, "version", |it| Some(it.status.version.clone()));
    of_members
        .compare(Code::VersionDiffers, "rules_known", |it| Some(it.status.rules_known.to_string()));
    let settings = members.iter().filter_map(|node| node.diagnosis).flat_map(|it| &it.settings);
    let keys: BTreeSet<&str> = settings.map(|setting| setting.key.as_str()).collect();
    for key in keys.iter().filter(|key| SHARED_SECTIONS.iter().any(|it| key.starts_with(it))) {
        of_members.compare(Code::SettingDiffers, key, |it| it.setting(key).map(str::to_owned));
    }
    for (port, key) in [("client", "tls.client_ca"), ("peer", "tls.peer_ca")] {
        of_members.compare(Code::AuthoritiesDiffer, key, |it| authorities(it, port));
    }
    of_members.compare(Code::LogKeyDiffers, "log.key", |it| Some(shortened(&it.status.log_key)));
    let listed = members.iter().flat_map(|node| &node.status.members);
    for id in listed.map(|member| member.node_id).collect::<BTreeSet<u64>>() {
        let key = format!("members[id={id}]");
        of_members.compare(Code::MembersDiffer, &key, |it| member_entry(it, id));
    }
}

struct Comparison<'a> {
    nodes: &'a [Node<'a>],
    findings: &'a mut Findings,
}

impl Comparison<'_> {
    /// Adds a finding if the nodes' values differ. A node whose value is `None` is not compared.
    /// The finding names the nodes outside the majority, or all nodes if there is no majority.
    fn compare(&mut self, code: Code, key: &str, value: impl Fn(Node<'_>) -> Option<String>) {
        let mut groups: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for node in self.nodes {
            if let Some(value) = value(*node) {
                groups.entry(value).or_default().push(node.name());
            }
        }
        if groups.len() < 2 {
            return;
        }
        let total: usize = groups.values().map(Vec::len).sum();
        let minorities = groups.values().filter(|names| names.len() * 2 <= total);
        let deviating: Vec<&str> = minorities.flatten().copied().collect();
        let values = groups.iter().map(|(value, names)| format!("{value} ({})", names.join(" ")));
        let values = values.collect::<Vec<String>>().join(", ");
        let cause = sentence!("{key} differs between the nodes: {values}");
        self.findings.add_for(&deviating, code.because(cause));
    }
}

fn authorities(node: Node<'_>, port: &str) -> Option<String> {
    let served = node.status.certificates.iter().find(|served| served.port == port)?;
    let hashes = served.authorities.iter().map(|it| shortened(&hex(&it.certificate_sha256)));
    Some(Vec::from_iter(hashes.collect::<BTreeSet<String>>()).join("+"))
}

/// Returns a node's view of one member. Peer addresses are left out, because each node may dial
/// through its own tunnel.
fn member_entry(node: Node<'_>, id: u64) -> Option<String> {
    match node.status.members.iter().find(|member| member.node_id == id) {
        // A node that joined later does not know the names of the first members.
        Some(member) if member.node_name.is_empty() => None,
        Some(it) => Some(format!("{}/{}/{}", it.node_name, it.city, it.client_address)),
        // After the bootstrap the members come from the ledger, so they differ only by lag.
        None if node.status.bootstrapped => None,
        None => Some(ABSENT.to_owned()),
    }
}

fn shortened(digits: &str) -> String {
    if digits.is_empty() { ABSENT.to_owned() } else { digits.chars().take(SHOWN_DIGITS).collect() }
}
