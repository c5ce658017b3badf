//! Turns recorded metrics and expected alerts into a test file for `promtool test rules`.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use serde::Serialize;
use serde_json::{Value, json};
use tokio::process::Command;

use super::scrape::{Scrape, metric_name};

/// The name under which the rules are stored in the directory of the test files.
pub(super) const RULES_FILE: &str = "registry.rules.yml";
/// The interval between two scrapes of a recording.
pub(super) const RECORDING_INTERVAL: Duration = Duration::from_secs(5);
/// The number of minutes to which a fault's recorded metrics are extended. It exceeds the four
/// hours that the alert `RegistryMemberStopped` waits before it fires.
const EXTENDED_MINUTES: u32 = 260;
const PROMTOOL_TIMEOUT: Duration = Duration::from_secs(600);

/// The alerts that a drill expects in one situation.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Expectation {
    pub(crate) situation: &'static str,
    pub(crate) must_page: BTreeSet<&'static str>,
    pub(crate) must_fire: BTreeSet<&'static str>,
    pub(crate) must_not_fire: BTreeSet<&'static str>,
    /// The alerts that are allowed to page an operator, in addition to those in `must_page`. Any
    /// other page fails the check.
    pub(crate) may_page: BTreeSet<&'static str>,
}

/// Builds a test from the scrapes as they were recorded. An alert counts if it fires at any time.
pub(super) fn recording_test(scrapes: &[Scrape], expected: &Expectation) -> Value {
    let start_ms = scrapes.first().map_or(0, |scrape| scrape.at_ms);
    let all: BTreeSet<(&String, &String)> = scrapes
        .iter()
        .flat_map(|scrape| &scrape.nodes)
        .flat_map(|(node, metrics)| metrics.0.keys().map(move |series| (node, series)))
        .collect();
    let inputs = all.into_iter().map(|(node, series)| {
        let values = scrapes.iter().map(|scrape| match value(scrape, node, series, start_ms) {
            Some(value) => value.to_string(),
            // Mark a missing value as stale, as Prometheus does when a target does not respond.
            None => "stale".to_owned(),
        });
        input(node, series, &values.collect::<Vec<_>>().join(" "))
    });
    let interval = format!("{}s", RECORDING_INTERVAL.as_secs());
    let end = format!("{}s", RECORDING_INTERVAL.as_secs() * scrapes.len().max(1) as u64);
    let checks = checks(expected, &end, |alerts| format!(r"max_over_time({alerts}[{end}])"));
    test_file(expected, [&interval, &interval], &inputs.collect(), &checks)
}

/// Builds a test of the alerts that fire when a situation lasts for hours. Gauges keep their values
/// in `last`, and counters continue to grow as they did between `first` and `last`.
pub(super) fn extended_test(first: &Scrape, last: &Scrape, expected: &Expectation) -> Value {
    let minutes = (last.at_ms - first.at_ms).max(1) as f64 / 60_000.0;
    let all = last.nodes.iter().flat_map(|(node, of)| of.0.keys().map(move |name| (node, name)));
    let inputs = all.filter_map(|(node, series)| {
        let now = value(last, node, series, last.at_ms)?;
        let before = value(first, node, series, last.at_ms).filter(|_| is_counter(series));
        let step = before.map_or(0.0, |before| (now - before).max(0.0) / minutes);
        Some(input(node, series, &format!(r"{now}+{step}x{EXTENDED_MINUTES}")))
    });
    let checks = checks(expected, &format!("{EXTENDED_MINUTES}m"), str::to_owned);
    test_file(expected, ["1m", "4m"], &inputs.collect(), &checks)
}

fn is_counter(series: &str) -> bool {
    ["_total", "_count", "_sum", "_bucket"].iter().any(|end| metric_name(series).ends_with(end))
}

/// Returns the value of a node's series. The clock of `promtool` starts at 0, so timestamps are
/// made relative to `start_ms`.
fn value(scrape: &Scrape, node: &str, series: &str, start_ms: i64) -> Option<f64> {
    let value = *scrape.nodes.get(node)?.0.get(series)?;
    let is_timestamp = metric_name(series).ends_with("_timestamp_seconds");
    Some(if is_timestamp { value - (start_ms / 1_000) as f64 } else { value })
}

/// Adds the labels that Prometheus gives to the series of a scrape target.
fn input(node: &str, series: &str, values: &str) -> Value {
    let name = metric_name(series);
    let labels = series.split_once('{').map_or("}", |(_, labels)| labels);
    let series = format!(r#"{name}{{job="registry",instance={node:?},{labels}"#);
    json!({ "series": series, "values": values })
}

/// Builds the `PromQL` checks for the expected alerts. `range` turns a selector of alerts into an
/// expression that covers the period under test.
fn checks(expected: &Expectation, end: &str, range: impl Fn(&str) -> String) -> Vec<Value> {
    let any_of = |names: &BTreeSet<&str>| Vec::from_iter(names.iter().copied()).join("|");
    let check = |matchers: String, firing: &BTreeSet<&str>| {
        let alerts = range(&format!(r#"ALERTS{{alertstate="firing",{matchers}}}"#));
        let sample = |name| json!({ "labels": format!(r#"{{alertname="{name}"}}"#), "value": 1 });
        json!({
            "expr": format!(r"group by (alertname) ({alerts})"),
            "eval_time": end,
            "exp_samples": firing.iter().map(sample).collect::<Value>(),
        })
    };
    let Expectation { must_page, must_fire, must_not_fire, may_page, .. } = expected;
    let (named, allowed) = (any_of(&(must_fire | must_not_fire)), any_of(may_page));
    vec![
        check(format!(r#"alertname=~"{named}""#), must_fire),
        check(format!(r#"severity="page",alertname!~"{allowed}""#), must_page),
    ]
}

fn test_file(
    expected: &Expectation,
    [sample_interval, evaluation_interval]: [&str; 2],
    inputs: &Value,
    checks: &[Value],
) -> Value {
    json!({
        "rule_files": [RULES_FILE],
        "evaluation_interval": evaluation_interval,
        "tests": [{
            "name": expected.situation,
            "interval": sample_interval,
            "input_series": inputs,
            "promql_expr_test": checks,
        }],
    })
}

/// Runs a test file. Returns `None` if it passes, and otherwise the output of `promtool`.
pub(super) async fn run(promtool: &Path, file: &Path) -> io::Result<Option<String>> {
    let mut command = Command::new(promtool);
    command.args(["test", "rules"]).arg(file).stdin(Stdio::null()).kill_on_drop(true);
    let ended = tokio::time::timeout(PROMTOOL_TIMEOUT, command.output()).await??;
    let output = [ended.stdout, ended.stderr].concat();
    let output = String::from_utf8_lossy(&output);
    Ok((!ended.status.success()).then(|| output.split_whitespace().collect::<Vec<_>>().join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alerts::SHIPPED_RULES;
    use crate::alerts::scrape::NodeMetrics;

    const STALLED: &str = "registry_serving 0\nregistry_alarm{code=\"COMMITS_STALL\"} 1\n";
    const SERVING: &str = "registry_serving 1\n";

    fn scrape(at_ms: i64, nodes: &[(&str, &str)]) -> Scrape {
        let parsed = |text| NodeMetrics::parse(text, SHIPPED_RULES);
        let nodes = nodes.iter().map(|(name, text)| ((*name).to_owned(), parsed(text)));
        Scrape { at_ms, nodes: nodes.collect() }
    }

    /// Runs the real `promtool` on a test of the shipped rules. Returns its output if the test
    /// fails.
    async fn complaint(test: &Value) -> Option<String> {
        let setup = "../../../.ci/setup-promtool";
        let found = Command::new(setup).output().await.expect("the script runs");
        assert!(found.status.success(), "{}", String::from_utf8_lossy(&found.stderr));
        let promtool = String::from_utf8(found.stdout).expect("a path");
        let folder = tempfile::tempdir().expect("a folder");
        std::fs::write(folder.path().join(RULES_FILE), SHIPPED_RULES).expect("written");
        let file = folder.path().join("test.json");
        std::fs::write(&file, test.to_string()).expect("written");
        run(Path::new(promtool.trim()), &file).await.expect("promtool runs")
    }

    #[tokio::test]
    async fn a_missing_alert_a_forbidden_alert_and_an_unexpected_page_each_fail() {
        let outage = scrape(0, &[("sh-1", STALLED)]);
        let cut_off = scrape(0, &[("sh-1", STALLED), ("wh-1", SERVING)]);
        let stall = BTreeSet::from(["RegistryCommitsStall"]);
        let pages = Expectation { must_page: stall.clone(), ..Expectation::default() };
        let ticket = Expectation { must_fire: stall.clone(), ..Expectation::default() };
        let forbids =
            Expectation { must_not_fire: stall.clone(), may_page: stall, ..Expectation::default() };
        let silent = Expectation::default();
        for (scrape, expected, passes) in [
            (&outage, &pages, true),
            (&outage, &ticket, false),
            (&outage, &forbids, false),
            (&outage, &silent, false),
            (&cut_off, &pages, false),
            (&cut_off, &silent, true),
        ] {
            match complaint(&extended_test(scrape, scrape, expected)).await {
                None => assert!(passes, "{expected:?} of {scrape:?}"),
                Some(why) => assert!(!passes && why.contains("RegistryCommitsStall"), "{why}"),
            }
        }
    }

    #[tokio::test]
    async fn a_recording_fails_on_a_page_that_has_ended_but_not_on_a_short_stall() {
        let recording = |stalled_scrapes: usize| {
            let mut scrapes = vec![scrape(0, &[("sh-1", STALLED)]); stalled_scrapes];
            scrapes.extend(vec![scrape(0, &[("wh-1", SERVING)]); 3]);
            recording_test(&scrapes, &Expectation::default())
        };
        assert_eq!(complaint(&recording(2)).await, None);
        let why = complaint(&recording(9)).await.expect("a stall of 45 s pages");
        assert!(why.contains("RegistryCommitsStall"), "{why}");
    }

    #[tokio::test]
    async fn counters_keep_growing_and_timestamps_are_relative_to_the_scrape() {
        let at = |seconds: i64, requests: u32| {
            let text = format!(
                "{SERVING}registry_request_errors_total{{kind=\"failed\"}} {requests}\n\
                 registry_request_duration_seconds_count {requests}\n\
                 registry_certificate_expiry_timestamp_seconds 1800086400\n"
            );
            scrape((1_800_000_000 + seconds) * 1_000, &[("sh-1", &text)])
        };
        let must_page = ["RegistryRequestsFail", "RegistryOutageAhead"].into();
        let expected = Expectation { must_page, ..Expectation::default() };
        assert_eq!(complaint(&extended_test(&at(0, 5), &at(2, 9), &expected)).await, None);
    }
}
