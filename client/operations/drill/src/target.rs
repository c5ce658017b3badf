//! The target of a drill: its nodes, and the commands that inject and repair faults.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use figment::Figment;
use figment::providers::{Format as _, Toml};
use registry_client::{Cluster, Identity, OperatorClient};
use registry_cluster::probe::ProbeAccount;
use registry_support::errors::Usage;
use registry_wording::text;
use serde::Deserialize;

use crate::course::TargetChanges;
use crate::drills::Drill;

/// The layouts that can be drilled. A report's file name includes its layout.
pub const LAYOUTS: [&str; 2] = ["dual-city", "witnessed"];

/// The accounts that a drill needs: one for each city's probe, and one for the split-brain test.
const ACCOUNTS: usize = 3;

/// The commands that every target file must define. `docs/operation/drills.md` specifies them.
const COMMANDS: [&str; 5] = ["kill", "stop", "start", "isolate", "heal"];
/// The optional commands, which only some drills need.
const OPTIONAL_COMMANDS: [&str; 10] = [
    "renew_city",
    "business",
    "restore",
    "set_clock",
    "renew_certificates",
    "start_on_small_disk",
    "fill_disk",
    "free_disk",
    "copy_disk",
    "put_back_disk",
];

/// Returns whether a target file may define a command with this name.
pub fn is_target_command(name: &str) -> bool {
    COMMANDS.contains(&name) || OPTIONAL_COMMANDS.contains(&name)
}

/// A file that describes a cluster for drills; `docs/operation/drills.md` explains each key.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Target {
    /// The cluster's name, which the operator must type to confirm a drill.
    pub name: String,
    pub layout: String,
    /// The emulated round-trip time between the cities. `None` if the latency is real.
    #[serde(default)]
    pub rtt_ms: Option<u64>,
    /// The directory of the identities, relative to the target file.
    pki: PathBuf,
    /// The names of two operators. The second approves the proposals of the first.
    operators: [String; 2],
    /// The name of the registry officer whose identity the probes use for their writes.
    officer: String,
    /// The sealed override of the city that is not the recovery city, relative to the target file.
    #[serde(default)]
    pub(super) r#override: Option<PathBuf>,
    /// The target file of a stopped cluster into which a backup may be restored.
    #[serde(default)]
    restored: Option<PathBuf>,
    /// The shell commands, by name. They are run with `sh -c`.
    pub commands: BTreeMap<String, String>,
    /// The drills to skip on this target, each with the reason.
    #[serde(default)]
    left_out: BTreeMap<String, String>,
    accounts: Vec<Account>,
    pub nodes: Vec<Node>,
    /// The directory of the target file, which is the working directory of the commands.
    #[serde(skip)]
    pub folder: PathBuf,
    #[serde(skip)]
    pub(super) course: TargetChanges,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Account {
    account_id: u64,
    /// Ignored. Target files for older releases have this key, because their probes deposited money
    /// at this bank.
    #[serde(default, rename = "bank_id")]
    _bank_id: Option<u32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Node {
    pub id: u64,
    pub name: String,
    pub city: String,
    /// The address of the node's client port.
    pub endpoint: String,
    /// The address of the node's peer port.
    pub peer_address: String,
    /// The address of the node's metrics. Without it, the alerts are not evaluated.
    #[serde(default)]
    pub(super) metrics_address: Option<String>,
    /// Whether this is an empty standby node that can replace a lost node.
    #[serde(default)]
    pub spare: bool,
}

impl Target {
    pub fn read(path: &Path) -> Result<Self> {
        let what = || text!("drill target {}", path.display());
        ensure!(path.is_file(), Usage(text!("{}: there is no such file", what())));
        let read = Figment::from(Toml::file(path).search(false).required(true)).extract();
        let read: Self = read.map_err(|error| Usage(format!("{}: {error}", what())))?;
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        let folder = std::fs::canonicalize(folder.unwrap_or(Path::new("."))).with_context(what)?;
        let read = Self { folder, ..read };
        read.check().with_context(what)?;
        Ok(read)
    }

    fn check(&self) -> Result<()> {
        if self.accounts.len() < ACCOUNTS {
            let found = self.accounts.len();
            bail!(Usage(text!(
                "accounts: drills need {ACCOUNTS} accounts, but the file lists {found}"
            )));
        }
        if !LAYOUTS.contains(&self.layout.as_str()) {
            let (known, found) = (LAYOUTS.join(" or "), &self.layout);
            bail!(Usage(text!("layout: it must be {known}, not {found:?}")));
        }
        if self.cities().len() < 2 {
            bail!(Usage("nodes: all nodes are in one city; drills need two cities".to_owned()));
        }
        if let Some(key) = self.commands.keys().find(|key| !is_target_command(key)) {
            let known = [&COMMANDS[..], &OPTIONAL_COMMANDS].concat().join(", ");
            bail!(Usage(text!("commands: {key:?} is not one of {known}")));
        }
        if let Some(key) = COMMANDS.iter().find(|key| !self.commands.contains_key(**key)) {
            bail!(Usage(text!("commands: missing field `{key}`")));
        }
        let is_drill = |name: &&String| Drill::ALL.iter().any(|drill| drill.name() == *name);
        if let Some(name) = self.left_out.keys().find(|name| !is_drill(name)) {
            bail!(Usage(text!("left_out: there is no drill {name:?}")));
        }
        Ok(())
    }

    /// Returns the reason why a drill cannot run on this target, or `None` if it can.
    pub fn cannot(&self, drill: Drill) -> Option<String> {
        if let Some(why) = self.left_out.get(drill.name()) {
            return Some(why.clone());
        }
        let missing = drill.commands().iter().filter(|key| !self.commands.contains_key(**key));
        let missing: Vec<String> = missing.map(|key| format!("`{key}`")).collect();
        if !missing.is_empty() {
            return Some(text!(
                "the [commands] section of the target file must define {}",
                missing.join(" and ")
            ));
        }
        match drill {
            _ if !drill.applies_to(&self.layout) => Some("it needs the layout dual-city".into()),
            Drill::DiskPutBack if !self.present().iter().any(|node| node.spare) => {
                Some("the target file lists no spare node that could replace a failed node".into())
            }
            Drill::Restore if self.restored.is_none() => Some(
                "restored: the target file names no cluster into which a backup could be restored"
                    .into(),
            ),
            _ => None,
        }
    }

    /// Returns the cities in the order of their first appearance in the file.
    pub fn cities(&self) -> Vec<String> {
        let mut cities: Vec<String> = Vec::new();
        for node in self.nodes.iter().filter(|node| !node.spare) {
            if !cities.contains(&node.city) {
                cities.push(node.city.clone());
            }
        }
        cities
    }

    /// Returns the nodes, taking into account the replacements that drills have made.
    pub(super) fn present(&self) -> Vec<Node> {
        self.nodes.iter().filter_map(|node| self.course.now(node)).collect()
    }

    /// Returns the current nodes, excluding spare nodes.
    pub fn members(&self) -> impl Iterator<Item = Node> {
        self.present().into_iter().filter(|node| !node.spare)
    }

    pub(super) fn members_in(&self, city: &str) -> Vec<Node> {
        self.members().filter(|node| node.city == city).collect()
    }

    pub(super) fn spares_in(&self, city: &str) -> Vec<Node> {
        self.present().into_iter().filter(|node| node.spare && node.city == city).collect()
    }

    pub fn node(&self, id: u64) -> Result<Node> {
        let found = self.present().into_iter().find(|node| node.id == id);
        found.with_context(|| {
            text!("the leader, node {id}, is missing from the target file: add that node")
        })
    }

    /// Returns the members' endpoints, starting with those in `city`.
    pub(super) fn endpoints_from(&self, city: &str) -> Vec<String> {
        let near = self.members().filter(|node| node.city == city);
        let far = self.members().filter(|node| node.city != city);
        near.chain(far).map(|node| node.endpoint).collect()
    }

    pub fn account(&self, number: usize) -> ProbeAccount {
        ProbeAccount::without_money(self.accounts[number].account_id)
    }

    pub(super) fn operator_path(&self, number: usize) -> PathBuf {
        self.folder.join(&self.pki).join(&self.operators[number])
    }

    /// Returns whether this machine has the second operator's key. Otherwise that operator takes
    /// part from another computer.
    pub(super) fn has_second_operator(&self) -> bool {
        Identity::from_pki(&self.folder.join(&self.pki), &self.operators[1]).is_ok()
    }

    /// Returns the identities that take part in a drill, each with its part.
    pub fn participants(&self) -> Vec<String> {
        let [first, second] = &self.operators;
        let second = match self.has_second_operator() {
            true => {
                text!("{second}: gives any approval, with a key on the first operator's computer")
            }
            false => text!("{second}: gives any approval from another computer"),
        };
        vec![
            text!("{first}: runs the drill"),
            second,
            text!("{}: the probes' identity", self.officer),
        ]
    }

    pub(super) fn officer(&self) -> Result<Identity> {
        Ok(Identity::from_pki(&self.folder.join(&self.pki), &self.officer)?)
    }

    /// Reads the target into which a backup of this cluster may be restored.
    pub fn restored(&self) -> Result<Self> {
        let path = self
            .restored
            .as_ref()
            .context("the target file names no cluster to restore into (key `restored`)")?;
        Self::read(&self.folder.join(path))
    }

    /// Creates a directory for the backups of a drill.
    pub fn backups(&self, name: &str) -> Result<PathBuf> {
        let folder = self.folder.join("backups").join(name);
        std::fs::create_dir_all(&folder)
            .with_context(|| text!("creating the folder {}", folder.display()))?;
        Ok(folder)
    }

    /// Returns the path of the peer CA, which certifies the nodes that sign backups and reports.
    pub fn peer_authority(&self) -> PathBuf {
        self.folder.join(&self.pki).join("peer-ca.pem")
    }

    /// Returns a client with short timeouts for polling all nodes, including spare nodes.
    pub(super) fn watcher(&self) -> Result<OperatorClient> {
        let mut cluster = self.cluster()?;
        cluster.attempt_timeout = Duration::from_millis(500);
        cluster.connect_timeout = cluster.attempt_timeout;
        Ok(OperatorClient::new(cluster.connector()?))
    }

    /// Returns a client with the first operator's identity.
    pub fn operator(&self) -> Result<OperatorClient> {
        Ok(OperatorClient::new(self.cluster()?.connector()?))
    }

    fn cluster(&self) -> Result<Cluster> {
        let identity = Identity::from_pki(&self.folder.join(&self.pki), &self.operators[0])?;
        Ok(Cluster::new(self.nodes.iter().map(|node| node.endpoint.clone()), identity))
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(crate) const FILE: &str = r#"
        name = "both"
        layout = "dual-city"
        pki = "pki"
        operators = ["operator-1", "operator-2"]
        officer = "registry-officer-1"
        accounts = [
            { account_id = 1, bank_id = 102 },
            { account_id = 2, bank_id = 103 },
            { account_id = 3, bank_id = 104 },
        ]
        [commands]
        kill = "echo $NODE_NAME >> killed"
        stop = "true"
        start = "echo no such node >&2; exit 3"
        isolate = "echo $CITY > isolated"
        heal = "rm isolated"
        [[nodes]]
        id = 11
        name = "sh-1"
        city = "shanghai"
        endpoint = "127.0.0.1:1"
        peer_address = "127.0.0.1:2"
        [[nodes]]
        id = 21
        name = "wh-1"
        city = "wuhan"
        endpoint = "127.0.0.1:3"
        peer_address = "127.0.0.1:4"
    "#;

    pub(crate) fn written(text: &str) -> (tempfile::TempDir, Result<Target>) {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("target.toml");
        std::fs::write(&path, text).expect("written");
        let target = Target::read(&path);
        (folder, target)
    }

    #[tokio::test]
    async fn commands_know_their_node_and_say_why_they_failed() {
        let (folder, target) = written(FILE);
        let target = target.expect("a target");
        assert_eq!(target.cities(), ["shanghai", "wuhan"]);
        assert_eq!(target.endpoints_from("wuhan"), ["127.0.0.1:3", "127.0.0.1:1"]);
        let nodes = target.members_in("wuhan");
        target.kill(&nodes).await.expect("killed");
        let killed = std::fs::read_to_string(folder.path().join("killed")).expect("a file");
        assert_eq!(killed, "wh-1\n");
        target.isolate("shanghai").await.expect("isolated");
        target.heal().await.expect("healed");
        let error = format!("{:#}", target.start(&nodes).await.expect_err("it fails"));
        assert!(error.contains("node wh-1") && error.contains("no such node"), "{error}");
    }

    #[test]
    fn a_file_that_lacks_something_is_refused() {
        for (from, to, expected) in [
            ("name = \"both\"", "", "missing field `name`"),
            ("{ account_id = 3, bank_id = 104 },", "", "need 3 accounts, but the file lists 2"),
            ("city = \"wuhan\"", "city = \"shanghai\"", "all nodes are in one city"),
            ("heal = ", "cure = ", "cure"),
            ("dual-city", "../../etc", "it must be dual-city or witnessed, not \"../../etc\""),
        ] {
            let (_folder, target) = written(&FILE.replacen(from, to, 1));
            let error = format!("{:#}", target.expect_err(expected));
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn a_file_of_the_first_release_is_good_for_its_drills_and_lacks_commands_for_others() {
        let (_folder, target) = written(FILE);
        let target = target.expect("a target");
        let cannot = |drill| target.cannot(drill).unwrap_or_default();
        for drill in [
            Drill::Switchover,
            Drill::LeaderKill,
            Drill::NodeLoss,
            Drill::RollingRestart,
            Drill::CityIsolation,
            Drill::CityLoss,
        ] {
            assert_eq!(cannot(drill), "", "{drill:?}");
        }
        for (drill, lacks) in [
            (Drill::ClockBehind, "must define `set_clock`"),
            (Drill::CertificateRenewal, "must define `renew_certificates`"),
            (Drill::DiskFull, "must define `fill_disk` and `free_disk`"),
            (Drill::DiskPutBack, "must define `copy_disk` and `put_back_disk`"),
            (Drill::Restore, "no cluster into which a backup could be restored"),
        ] {
            assert!(cannot(drill).contains(lacks), "{drill:?}: {}", cannot(drill));
        }
    }

    #[test]
    fn a_file_says_which_drills_are_not_for_its_target() {
        let leaving_out = |line: &str| {
            let section = format!("[left_out]\n{line}\n[[nodes]]");
            written(&FILE.replacen("[[nodes]]", &section, 1)).1
        };
        let target = leaving_out("switchover = \"it is the exchange's busy day\"");
        let why = target.expect("a target").cannot(Drill::Switchover);
        assert_eq!(why.as_deref(), Some("it is the exchange's busy day"));
        let error = leaving_out("swichover = \"\"").expect_err("there is none");
        assert!(format!("{error:#}").contains("no drill \"swichover\""), "{error:#}");
    }

    #[test]
    fn a_spare_node_that_took_a_place_is_a_member_from_then_on() {
        let spare = FILE.replacen("id = 21", "spare = true\n        id = 24", 1);
        let member = &FILE[FILE.rfind("[[nodes]]").expect("nodes")..];
        let (_folder, target) = written(&(spare + member));
        let target = target.expect("a target");
        let (lost, spares) = (target.members_in("wuhan"), target.spares_in("wuhan"));
        assert_eq!((lost[0].id, spares[0].id), (21, 24));
        // Drills work on a clone of the target.
        target.clone().course.replaced(&lost, &spares);
        let members: Vec<u64> = target.members().map(|node| node.id).collect();
        assert_eq!((members, target.spares_in("wuhan").len()), (vec![11, 24], 0));
        assert_eq!(target.cities(), ["shanghai", "wuhan"]);
    }
}
