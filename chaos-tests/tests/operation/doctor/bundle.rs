//! `registryctl support-bundle` on a cluster that has keys and a ledger.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::read_to_string;
use std::path::Path;

use anyhow::Result;
use registry_chaos_tests::cluster::{Cluster, Layout, RaftSection};
use registry_chaos_tests::market::{INSTRUMENT, Market, credit_code};
use registry_chaos_tests::scratch;
use serde_json::Value;

use crate::{DEADLINE, RTT};

const TONNES: i64 = 7_654_321;
const CASH_FEN: i64 = 918_273_645;
const DOCUMENT: &str = "confidential-decision-4711";

/// Returns the encoded lines of every private key below a folder.
fn key_lines(folder: &Path) -> Result<Vec<String>> {
    let mut lines = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            lines.extend(key_lines(&path)?);
        } else if path.extension().is_some_and(|extension| extension == "key") {
            let text = fs::read_to_string(&path)?;
            lines.extend(text.lines().filter(|line| line.len() > 20).map(str::to_owned));
        }
    }
    Ok(lines)
}

fn unpack(bundle: &Path) -> Result<BTreeMap<String, String>> {
    let mut archive = zip::ZipArchive::new(File::open(bundle)?)?;
    let mut files = BTreeMap::new();
    for index in 0..archive.len() {
        let file = archive.by_index(index)?;
        files.insert(String::from_utf8(file.name_raw().to_vec())?, read_to_string(file)?);
    }
    Ok(files)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bundle_has_logs_status_and_metrics_but_no_keys_and_no_ledger_data() -> Result<()> {
    let plan = scratch::plan("support-bundle", Layout::DualCity, RaftSection::keep_leader)?;
    let mut cluster = Cluster::start_bootstrapped(plan, RTT).await?;
    let folder = cluster.plan().work_dir().to_owned();
    // This node logs everything, including the log entries that its libraries handle.
    cluster.stop(13).await?;
    let mut verbose = cluster.config(13)?.clone();
    verbose.log.level = Some("info,registry_node=trace,openraft=debug".to_owned());
    fs::write(folder.join("sh-3.toml"), verbose.to_toml())?;
    cluster.restart(13).await?;

    Market::set_up(&cluster.officers()?, 2, TONNES, CASH_FEN).await?;
    let account = ["account", "get", "--account", "1", "--output", "json"];
    let account = cluster.registryctl("registry-officer-1", account).await?;
    let ledger_data = [&credit_code(1), INSTRUMENT, "7654321", "9182736.45"].map(str::to_owned);
    assert!(ledger_data.iter().all(|text| account.contains(text)), "{account}");
    let sealed = folder.join("override.json").display().to_string();
    cluster.issue_override("wuhan", DOCUMENT, &sealed).await?;
    let leave = ["failover", "leave", "--city", "wuhan", "--document", DOCUMENT];
    cluster.by_two_operators(&leave).await?;
    cluster.agreed_state(DEADLINE).await?;
    assert!(cluster.registryctl("operator-1", ["cluster", "record"]).await?.contains(DOCUMENT));
    cluster.kill(23)?;

    let out = folder.join("bundle.zip");
    let command = ["support-bundle", "--output", "json", "--out", &out.display().to_string()];
    let result: Value = serde_json::from_str(&cluster.registryctl("operator-1", command).await?)?;
    assert_eq!(result["not_collected"], cluster.endpoint(23)?);
    assert!(cluster.registryctl("operator-1", command).await.is_err(), "it was overwritten");

    let files = unpack(&out)?;
    assert_eq!(files.len(), 4 + 5 * 3, "{:?}", files.keys());
    for (file, text) in [
        ("status.json", "applied_log_index"),
        ("doctor.json", "NODE_UNREACHABLE"),
        ("topology.json", "recovery_city"),
        ("nodes/3-sh-3/log.txt", "node started"),
        ("nodes/3-sh-3/metrics.txt", "registry_log_fsyncs_total"),
        ("nodes/3-sh-3/settings.json", "raft.heartbeat_interval_ms"),
    ] {
        assert!(files[file].contains(text), "{file}: {}", files[file]);
    }
    let mut secrets = key_lines(&cluster.plan().pki_dir())?;
    assert!(secrets.len() > 50, "{} lines of keys", secrets.len());
    let sealed: Value = serde_json::from_slice(&fs::read(&sealed)?)?;
    secrets.push(sealed["secret"].as_str().expect("a secret").to_owned());
    secrets.extend([DOCUMENT.to_owned(), CASH_FEN.to_string()]);
    for (file, text) in &files {
        for secret in secrets.iter().chain(&ledger_data) {
            assert!(!has_word(text, secret), "{file} contains {secret}");
        }
    }
    Ok(())
}

/// Returns whether `word` occurs in `text`, other than by chance within a longer number.
fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| !text[..at].ends_with(|it: char| it.is_ascii_digit()))
}
