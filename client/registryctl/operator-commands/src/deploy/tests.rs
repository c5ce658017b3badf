//! `deploy/installation/rendered.py` passes the rendered files to the programs that consume them.

use std::fs;

use registry_support::errors::{Place, Usage};
use serde_json::Value;
use tempfile::TempDir;
use toml_edit::DocumentMut;

use super::*;

const EXAMPLE: &str = include_str!("../../../../../deploy/packages/topology.toml");
const LAST_HOST: &str = r#"dns = "wh-3.registry.example" },"#;

struct Office(TempDir);

impl Office {
    fn new() -> Self {
        Self(tempfile::tempdir().expect("a folder"))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join("rendered").join(name)
    }

    fn run(&self, file: impl AsRef<[u8]>, dry_run: bool) -> Result<Value> {
        let topology = self.0.path().join("topology.toml");
        fs::write(&topology, file).expect("written");
        Ok(Render { topology, out: self.path(""), dry_run }.run()?.json())
    }

    fn diff(&self, file: impl AsRef<[u8]>) -> String {
        let result = self.run(file, false).expect("rendered");
        result["diff"].as_str().expect("a diff").to_owned()
    }

    fn refusal(&self, file: &str) -> String {
        let error = self.run(file, false).expect_err("refused");
        error.downcast_ref::<Usage>().expect("a usage error").0.clone()
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    fn toml(&self, name: &str) -> DocumentMut {
        self.read(name).parse().expect("TOML")
    }

    fn members_of(&self, host: &str) -> Vec<i64> {
        let file = self.toml(&format!("hosts/{host}/{host}.toml"));
        let members = file["members"].as_array_of_tables().expect("members");
        members.iter().map(|member| member["id"].as_integer().expect("an id")).collect()
    }
}

fn edited(from: &str, to: &str) -> String {
    assert!(EXAMPLE.contains(from), "{from}");
    EXAMPLE.replacen(from, to, 1)
}

fn with_spare() -> String {
    let spare = r#"{ id = 24, name = "wh-4", ip = "10.2.0.4", spare = true },"#;
    edited(LAST_HOST, &format!("{LAST_HOST}\n{spare}"))
}

#[test]
fn a_mistake_is_refused_at_its_line_and_column_and_nothing_is_written() {
    // In each replacement, `^` marks the position that the error must name.
    let cases = [
        (r#""carbon-registry""#, r#"^"碳""#, "is not allowed here"),
        (r#""dual-city""#, r#"^"dual""#, "dual-city"),
        (r#""dual-city""#, r#"^"witnessed""#, "[shanghai=3, wuhan=3]"),
        ("layout =", "^layuot =", "unknown field `layuot`"),
        ("layout =", "runtime = ^\"compose\"\nlayout =", "needs a container image"),
        ("layout =", "image = ^\"registry\"\nlayout =", "uses no image"),
        (r#"["1", "2"]"#, r#"^["1"]"#, "at least two people"),
        (r#"["1", "2"]"#, r#"["1", ^"1"]"#, "appears twice"),
        (r#"["1", "2"]"#, r#"["1", ^"../2"]"#, "is not allowed here"),
        (r#"["10.3.0.0/24"]"#, "^[]", "refuse every operator"),
        (r#"["10.3.0.0/24"]"#, r#"^["10.3.0.7/24"]"#, r#""10.3.0.0/24" for the whole network"#),
        (r#"["10.3.0.0/24"]"#, r#"^["10.3.0.0/33"]"#, "is not an IP address or a network"),
        (r#""admin""#, r#"^"-admin""#, "begin with a letter or a digit"),
        ("[ssh]", "[ports]\npeer = ^7100\n[ssh]", "7100 appears twice"),
        ("[ssh]", "[ports]\nclient = ^443\n[ssh]", "from 1024 to 65535"),
        ("[ssh]", "[settings.node]\nid = ^5\n[ssh]", "node.id is derived"),
        ("[ssh]", "[settings.raft]\nx = ^0.5\n[ssh]", "a whole number"),
        ("[ssh]", "[drill.commands]\ncure = ^\"true\"\n[ssh]", "no command \"cure\""),
        (r#""wuhan""#, r#"^"shanghai""#, "appears twice"),
        (r#""wuhan""#, r#"^"武汉""#, "not a valid name"),
        ("id = 22", "id = ^11", "11 appears twice"),
        ("id = 22", "id = ^0", "greater than 0"),
        (r#""wh-2""#, r#"^"wh 2""#, "not a valid name"),
        (r#""wh-2""#, r#"^"localhost""#, "reserved"),
        (r#""10.2.0.2""#, r#"^"10.2.0.1""#, "appears twice"),
        (r#""10.2.0.2""#, r#"^"10.2.0""#, "IP address"),
        (r#""10.2.0.2""#, r#"^"127.0.0.1""#, "cannot connect"),
        (r#""10.2.0.2""#, r#"^"fd00::2""#, "IPv4 for all hosts"),
        (r#""wh-2.registry.example""#, r#"^"WH-1.registry.example""#, "appears twice"),
        (r#""wh-2.registry.example""#, r#"^"wh-2:7100""#, "is not allowed here"),
    ];
    for (from, to, expected) in cases {
        let (office, marked) = (Office::new(), edited(from, to));
        let (before, _) = marked.split_once('^').expect("a mark");
        let column = before.rsplit('\n').next().expect("a line").chars().count() + 1;
        let place = format!("line {}, column {column} of ", before.matches('\n').count() + 1);
        let error = office.run(marked.replace('^', ""), false).expect_err(to);
        let found = &error.downcast_ref::<Place>().expect("a place").0;
        assert!(found.starts_with(&place) && found.ends_with("topology.toml"), "{to}: {found}");
        assert!(format!("{error:#}").contains(expected), "{to}: {error:#}");
        assert!(!office.path("").exists(), "{to}");
    }
}

#[test]
fn a_file_saved_on_windows_renders_the_same_files() {
    let office = Office::new();
    office.diff(EXAMPLE);
    let text = format!("# 上海和武汉\n{EXAMPLE}").replace('\n', "\r\n");
    let marked = format!("\u{feff}{text}");
    let utf_16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for file in [utf_16, marked.into_bytes(), encoding_rs::GBK.encode(&text).0.into_owned()] {
        assert_eq!(office.diff(file), "");
    }
}

#[test]
fn rendering_again_shows_the_difference_and_a_dry_run_writes_nothing() {
    let office = Office::new();
    assert_eq!(office.diff(EXAMPLE), "");
    let changed = edited("[ssh]", "[settings.log]\nlevel = \"debug\"\n[ssh]");
    let preview = office.run(&changed, true).expect("a preview");
    assert_eq!(preview["files"].as_array().map(Vec::len), Some(6));
    assert!(!office.read("hosts/sh-1/sh-1.toml").contains("debug"));
    let diff = office.diff(&changed);
    assert_eq!(preview["diff"], diff);
    assert!(diff.starts_with("--- a/hosts/sh-1/sh-1.toml\n+++ b/hosts/sh-1/sh-1.toml\n"), "{diff}");
    assert!(diff.contains("\n+[log]\n+level = \"debug\"\n"), "{diff}");
    assert_eq!(office.diff(&changed), "");
}

#[test]
fn the_files_of_a_removed_host_are_deleted_and_other_files_stay() {
    let office = Office::new();
    office.diff(with_spare());
    fs::write(office.path("notes.txt"), "mine").expect("written");
    assert!(office.diff(EXAMPLE).contains("--- a/hosts/wh-4/wh-4.toml\n+++ /dev/null\n"));
    assert!(!office.path("hosts/wh-4").exists());
    assert_eq!(office.read("notes.txt"), "mine");
}

#[test]
fn a_folder_with_other_content_is_refused() {
    let office = Office::new();
    office.diff(EXAMPLE);
    let refusal = office.refusal(&edited("\"carbon-registry\"", "\"other\""));
    assert!(refusal.contains("belongs to the cluster carbon-registry"), "{refusal}");
    let manifest = office.read("manifest.json");
    for (from, to) in [("holders.txt", "../topology.toml"), ("\"version\": 1", "\"version\": 2")] {
        fs::write(office.path("manifest.json"), manifest.replace(from, to)).expect("written");
        assert!(office.refusal(EXAMPLE).contains("is damaged"), "{to}");
    }
    fs::remove_file(office.path("manifest.json")).expect("removed");
    assert!(office.refusal(EXAMPLE).contains("did not write"));
}

#[test]
fn a_spare_host_is_admitted_by_the_firewalls_but_is_not_a_member() {
    let office = Office::new();
    office.diff(with_spare());
    assert_eq!(office.members_of("sh-1"), [11, 12, 13, 21, 22, 23]);
    assert_eq!(office.members_of("wh-4"), [11, 12, 13, 21, 22, 23, 24]);
    for file in ["hosts/sh-1/firewall.nft", "drill/isolate-shanghai.nft", "drill-target.toml"] {
        assert!(office.read(file).contains("10.2.0.4"), "{file}");
    }
    for file in ["prometheus/targets.yml", "contexts/operator-1.toml", "drill/isolate-wuhan.nft"] {
        assert!(!office.read(file).contains("10.2.0.4"), "{file}");
    }
    assert!(office.read("holders.txt").contains("\nnode wh-4 24\n"));
}

#[test]
fn settings_and_drill_commands_keep_their_text() {
    let office = Office::new();
    let text = "a \"b\"\n[node] @NAME@";
    let added = format!("[settings.tls]\nlog_key = {text:?}\n[drill.commands]\nkill = {text:?}");
    office.diff(edited("[ssh]", &format!("{added}\n[ssh]")));
    let tls = &office.toml("hosts/wh-1/wh-1.toml")["tls"];
    assert_eq!(tls["log_key"].as_str(), Some(text));
    assert_eq!(tls["peer_key"].as_str(), Some("/etc/registry/tls/peer.key"));
    assert_eq!(office.toml("drill-target.toml")["commands"]["kill"].as_str(), Some(text));
}

#[test]
fn a_setting_of_zero_reaches_the_rendered_node() {
    let office = Office::new();
    office.diff(edited("[ssh]", "[settings.raft]\nclock_downtime_limit_ms = 0\n[ssh]"));
    let raft = &office.toml("hosts/wh-1/wh-1.toml")["raft"];
    assert_eq!(raft["clock_downtime_limit_ms"].as_integer(), Some(0));
}

/// Returns a cluster whose nodes 11 to `last_retired` are retired, with one city out of the quorum.
fn cluster_after_failover(last_retired: u64, city_out: &str) -> registry_client::proto::Topology {
    use registry_client::proto::{NodeRecord, OneCity, Topology};
    let node = |node_id| NodeRecord { node_id, standing: "retired".into(), ..Default::default() };
    let one_city = Some(OneCity { city_out: city_out.into(), ..Default::default() });
    let one_city = one_city.filter(|_| !city_out.is_empty());
    Topology { nodes: (11..=last_retired).map(node).collect(), one_city, ..Default::default() }
}

#[test]
fn renumbering_changes_only_the_ids_and_names_of_retired_members() {
    let renumber = |file: &str, last_retired| {
        let cluster = cluster_after_failover(last_retired, "shanghai");
        renumber::renumbered(file, "t.toml".as_ref(), "shanghai", &cluster).expect("renumbered")
    };
    let with = |nodes: [(u64, u64); 3]| {
        (1..).zip(nodes).fold(EXAMPLE.to_owned(), |text, (old, (id, number))| {
            let before = format!(r#"id = 1{old}, name = "sh-{old}""#);
            text.replace(&before, &format!(r#"id = {id}, name = "sh-{number}""#))
        })
    };
    let first = renumber(EXAMPLE, 13);
    assert_eq!(first, with([(14, 4), (15, 5), (16, 6)]));
    assert_eq!(renumber(&first, 13), first, "a repetition changes nothing");
    // The ids 21 to 23 belong to wuhan.
    assert_eq!(renumber(&first, 19), with([(20, 7), (24, 8), (25, 9)]));
}

#[test]
fn renumbering_refuses_a_city_that_is_not_out_of_the_quorum() {
    for (city_out, cause) in [("wuhan", "wuhan is out"), ("", "shanghai is in the quorum")] {
        let cluster = cluster_after_failover(13, city_out);
        let refused = renumber::renumbered(EXAMPLE, "t.toml".as_ref(), "shanghai", &cluster);
        assert!(refused.expect_err("refused").to_string().contains(cause), "{cause}");
    }
}
