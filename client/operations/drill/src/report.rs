//! The report of a drill: its results, compared with the limits.

use std::collections::BTreeMap;

use registry_support::clock::now_ms;
use registry_wording::text;
use serde::Serialize;

use crate::conditions::{Conditions, Load, Versions, date_and_time};
use crate::drills::{Drill, limits};
use crate::session::{Interruption, NodeDigest, ProbeLine, Session};
use crate::signature::Signature;
use crate::target::Target;

/// The version of the report format.
pub const FORMAT: u32 = 1;

#[derive(Clone, Debug, Serialize)]
pub struct DrillReport {
    format: u32,
    pub name: &'static str,
    #[serde(flatten)]
    pub conditions: Conditions,
    pub began_at_ms: i64,
    /// The start time in RFC 3339 format. `ended_at` has the same format.
    pub(super) began_at: String,
    pub(super) ended_at: String,
    pub(super) versions: Versions,
    pub load: Load,
    pub passed: bool,
    /// The reasons why the drill failed.
    pub failures: Vec<String>,
    /// The templates and arguments of `failures`, with which a later command translates them.
    #[serde(skip_serializing_if = "String::is_empty")]
    failure_origins: String,
    pub measures: Vec<Measure>,
    /// The number of acknowledged log entries that were lost.
    pub rpo_entries: usize,
    pub acknowledged: usize,
    pub acknowledged_lost: usize,
    pub(super) failed_requests: usize,
    /// The number of request ids that were sent to both cities, with different content for each.
    pub(super) contested: usize,
    /// The number of contested request ids that both cities accepted.
    pub split_brain_writes: usize,
    /// Whether the alert rules were evaluated in every session. If not, the session's `alerts`
    /// field gives the reason.
    pub alerts_evaluated: bool,
    pub sessions: Vec<Session>,
    /// A node's signature over all other fields of the report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signature: Option<Signature>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) not_signed_because: Option<String>,
}

/// The statistics of one event over all runs.
#[derive(Clone, Debug, Serialize)]
pub struct Measure {
    pub event: &'static str,
    pub runs: usize,
    pub rto_ms_p50: u64,
    pub rto_ms_p99: u64,
    /// The median RTO, excluding the time during which the machine itself was stalled.
    pub rto_own_ms_p50: u64,
    pub rto_own_ms_p99: u64,
    pub limit_ms_p50: Option<u64>,
    pub limit_ms_p99: Option<u64>,
}

/// One drill's line in the summary.
#[derive(Clone, Debug, Serialize)]
pub struct Line {
    pub name: &'static str,
    pub layout: String,
    pub rtt_ms: Option<u64>,
    pub runs: u32,
    pub rto_ms_p50: Option<u64>,
    pub rto_ms_p99: Option<u64>,
    pub rpo_entries: usize,
    pub acknowledged_lost: usize,
    pub split_brain_writes: usize,
    pub alerts_evaluated: bool,
    pub passed: bool,
}

impl DrillReport {
    pub fn of(
        drill: Drill,
        conditions: Conditions,
        sessions: Vec<Session>,
        mut failures: Vec<String>,
    ) -> Self {
        let measures = measures(&sessions, &conditions.layout);
        failures.extend(sessions.iter().flat_map(|session| session.failures.iter().cloned()));
        failures.extend(measures.iter().flat_map(Measure::failures));
        failures.extend(sessions.iter().filter_map(|session| differing(&session.digests)));
        let probes: Vec<&ProbeLine> = sessions.iter().flat_map(|session| &session.probes).collect();
        let contests = || sessions.iter().map(|session| &session.contest);
        let began_at_ms = sessions.first().map_or_else(now_ms, |session| session.began_at_ms);
        let ended_at_ms = sessions.last().map_or(began_at_ms, Session::ended_at_ms);
        let report = Self {
            format: FORMAT,
            name: drill.name(),
            began_at_ms,
            began_at: date_and_time(began_at_ms),
            ended_at: date_and_time(ended_at_ms),
            versions: Versions::of(&sessions),
            load: Load::of(&sessions),
            passed: false,
            measures,
            rpo_entries: sessions.iter().map(|session| session.rpo_entries).sum(),
            acknowledged: probes.iter().map(|probe| probe.acknowledged).sum(),
            acknowledged_lost: probes.iter().map(|probe| probe.lost.len()).sum(),
            failed_requests: probes.iter().map(|probe| probe.failed).sum(),
            contested: contests().map(|contest| contest.by_several).sum(),
            split_brain_writes: contests().map(|contest| contest.granted_twice).sum(),
            alerts_evaluated: !sessions.is_empty() && sessions.iter().all(|of| of.alerts.evaluated),
            failures,
            failure_origins: String::new(),
            conditions,
            sessions,
            signature: None,
            not_signed_because: None,
        };
        report.judged()
    }

    /// Asks a node of the drilled cluster to sign the report. Records the reason if that fails.
    pub async fn signed_at(mut self, target: &Target, note: fn(&str)) -> Self {
        let digests = self.sessions.last().and_then(|session| session.digests.first());
        let log_index = digests.map_or(0, |of| of.log_index);
        match Signature::ask(&self, target, log_index).await {
            Ok(signature) => self.signature = Some(signature),
            Err(error) => {
                let why = format!("{error:#}");
                note(&text!("  the report is not signed: {why}"));
                self.not_signed_because = Some(why);
            }
        }
        self
    }

    fn judged(mut self) -> Self {
        let (lost, failed) = (self.acknowledged_lost, self.failed_requests);
        let twice = self.split_brain_writes;
        for (count, failure) in [
            (lost, text!("{lost} acknowledged writes are lost")),
            (failed, text!("{failed} requests failed")),
            (twice, text!("{twice} request ids were accepted by both cities (split brain)")),
        ] {
            if count > 0 {
                self.failures.push(failure);
            }
        }
        // Fail the drill if a check had nothing to examine, because such a check proves nothing.
        for (count, what) in [
            (self.measures.len(), "no event was measured"),
            (self.acknowledged, "no write was acknowledged"),
            (self.contested, "the split-brain test sent no request to both cities"),
        ] {
            if count == 0 {
                self.failures.push(what.to_owned());
            }
        }
        self.passed = self.failures.is_empty();
        self.failure_origins = registry_wording::export(&self.failures.join("; "));
        self
    }

    pub fn line(&self) -> Line {
        let own = self.measures.iter().find(|measure| measure.event == self.name);
        let event = own.or(self.measures.first());
        Line {
            name: self.name,
            layout: self.conditions.layout.clone(),
            rtt_ms: self.conditions.rtt_ms,
            runs: self.conditions.runs,
            rto_ms_p50: event.map(|measure| measure.rto_ms_p50),
            rto_ms_p99: event.map(|measure| measure.rto_ms_p99),
            rpo_entries: self.rpo_entries,
            acknowledged_lost: self.acknowledged_lost,
            split_brain_writes: self.split_brain_writes,
            alerts_evaluated: self.alerts_evaluated,
            passed: self.passed,
        }
    }
}

impl Measure {
    fn failures(&self) -> impl Iterator<Item = String> {
        let half = ("p50", self.rto_own_ms_p50, self.limit_ms_p50);
        let most = ("p99", self.rto_own_ms_p99, self.limit_ms_p99);
        let over = [half, most].into_iter().filter_map(|(name, ms, limit)| {
            let limit = limit.filter(|limit| ms > *limit)?;
            Some(text!("{}: RTO {name} was {ms} ms, above the limit of {limit} ms", self.event))
        });
        over.collect::<Vec<String>>().into_iter()
    }
}

/// Returns the statistics of each event, in the order in which the events were first measured.
fn measures(sessions: &[Session], layout: &str) -> Vec<Measure> {
    let all = || sessions.iter().flat_map(|session| &session.measured);
    let mut by_event: BTreeMap<&str, (Vec<u64>, Vec<u64>)> = BTreeMap::new();
    let mut order: Vec<&'static str> = Vec::new();
    for Interruption { event, rto_ms, rto_own_ms, .. } in all() {
        if !order.contains(event) {
            order.push(event);
        }
        let (rtos, own) = by_event.entry(event).or_default();
        rtos.push(*rto_ms);
        own.push(*rto_own_ms);
    }
    let measure = |event: &'static str| {
        let (mut rtos, mut own) = by_event.remove(event).unwrap_or_default();
        rtos.sort_unstable();
        own.sort_unstable();
        let limits = limits(event, layout);
        Measure {
            event,
            runs: rtos.len(),
            rto_ms_p50: nearest_rank(&rtos, 50),
            rto_ms_p99: nearest_rank(&rtos, 99),
            rto_own_ms_p50: nearest_rank(&own, 50),
            rto_own_ms_p99: nearest_rank(&own, 99),
            limit_ms_p50: limits.p50_ms,
            limit_ms_p99: limits.p99_ms,
        }
    };
    order.into_iter().map(measure).collect()
}

/// Returns the nearest-rank percentile `per_cent` of the sorted values, or 0 if there are no
/// values.
fn nearest_rank(sorted: &[u64], per_cent: usize) -> u64 {
    let rank = (sorted.len() * per_cent).div_ceil(100).max(1);
    sorted.get(rank - 1).copied().unwrap_or_default()
}

fn differing(digests: &[NodeDigest]) -> Option<String> {
    let first = digests.first()?;
    let other = digests.iter().find(|of| of.state_sha256 != first.state_sha256)?;
    Some(text!("{} and {} have different state digests", first.node, other.node))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alerts::AlertReport;
    use crate::session::ContestLine;

    fn session(rtos_ms: &[u64]) -> Session {
        let measured = rtos_ms.iter().map(|rto_ms| Interruption {
            event: "leader-kill",
            from_ms: 0,
            until_ms: 9_000,
            rto_ms: *rto_ms,
            rto_own_ms: *rto_ms,
            machine_stalled_ms: 0,
        });
        let probe = ProbeLine {
            city: "wuhan".to_owned(),
            account_id: 1,
            acknowledged: 5,
            reads: 5,
            failed: 0,
            lost: vec![],
            gaps_ms: vec![],
            answered: vec![],
        };
        let digest = |node: &str| NodeDigest {
            node: node.to_owned(),
            log_index: 1,
            state_sha256: "aa".to_owned(),
            version: "0.1.0".to_owned(),
            rules_version: 5,
        };
        Session {
            began_at_ms: 1,
            lasted_ms: 10,
            steps: vec![],
            measured: measured.collect(),
            phases: vec![],
            traffic: Default::default(),
            nodes: vec![],
            probes: vec![probe],
            contest: ContestLine {
                by_several: 1,
                granted_once: 1,
                granted_twice: 0,
                sides: vec![],
            },
            digests: vec![digest("sh-1"), digest("wh-1")],
            rpo_entries: 0,
            log_entries: 12,
            load_averages: ["0.10 0.20 0.30".to_owned(), "0.50 0.20 0.30".to_owned()],
            alerts: AlertReport::default(),
            failures: vec![],
        }
    }

    fn judged(session: Session) -> DrillReport {
        let mut conditions = Conditions::here(1, "");
        conditions.layout = "dual-city".to_owned();
        DrillReport::of(Drill::LeaderKill, conditions, vec![session], vec![])
    }

    #[test]
    fn a_report_says_when_by_what_and_under_which_load() {
        let report = serde_json::to_value(judged(session(&[1_000]))).expect("encoded");
        let nodes = serde_json::json!({ "sh-1": "0.1.0", "wh-1": "0.1.0" });
        assert_eq!(
            (&report["versions"]["nodes"], &report["versions"]["rules"]),
            (&nodes, &5.into())
        );
        assert_eq!(report["began_at"], "1970-01-01T00:00:00Z");
        // Five writes, five reads and one contested request, in 10 ms.
        let load = &report["load"];
        assert_eq!(
            (&load["writes_per_second"], &load["requests_answered"]),
            (&500.into(), &11.into())
        );
        assert_eq!(
            (&load["log_entries"], &load["load_average_after"]),
            (&12.into(), &"0.50 0.20 0.30".into())
        );
    }

    #[test]
    fn percentiles_are_values_that_were_seen() {
        let values: Vec<u64> = (1..=200).collect();
        assert_eq!((nearest_rank(&values, 50), nearest_rank(&values, 99)), (100, 198));
        assert_eq!((nearest_rank(&[7], 50), nearest_rank(&[7], 99)), (7, 7));
        assert_eq!(nearest_rank(&[1, 2, 3], 50), 2);
        assert_eq!(nearest_rank(&[], 99), 0);
    }

    #[test]
    fn a_drill_passes_only_within_the_limits_and_with_nothing_lost() {
        let passed = judged(session(&[1_000, 1_500, 3_000]));
        assert!(passed.passed, "{:?}", passed.failures);
        assert_eq!(passed.line().rto_ms_p50, Some(1_500));
        // The machine's own stalls are reported, but do not count towards the limits.
        let mut stalled = session(&[1_000, 1_500, 9_000]);
        stalled.measured[2].rto_own_ms = 3_000;
        let passed = judged(stalled);
        assert!(passed.passed, "{:?}", passed.failures);
        assert_eq!(passed.line().rto_ms_p99, Some(9_000));
        type Spoil = fn(&mut Session);
        let spoilt: [(&str, Spoil); 7] = [
            ("p50 was 2500 ms, above the limit of 2000", |of| of.measured[0].rto_own_ms = 2_500),
            ("p99 was 4001 ms, above the limit of 4000", |of| of.measured[2].rto_own_ms = 4_001),
            ("1 acknowledged writes are lost", |of| of.probes[0].lost.push("x".to_owned())),
            ("2 requests failed", |of| of.probes[0].failed = 2),
            ("accepted by both cities", |of| of.contest.granted_twice = 1),
            ("sent no request to both cities", |of| of.contest.by_several = 0),
            ("sh-1 and wh-1 have different", |of| of.digests[1].state_sha256 = "bb".to_owned()),
        ];
        for (expected, spoil) in spoilt {
            let mut of = session(&[1_000, 2_000, 3_000]);
            spoil(&mut of);
            let report = judged(of);
            assert!(!report.passed && report.failures.join("; ").contains(expected), "{expected}");
        }
    }

    #[test]
    fn a_report_stores_the_templates_of_its_failures() {
        registry_wording::remember(1 << 20);
        let mut failed = session(&[1_000]);
        failed.probes[0].failed = 2;
        let report = serde_json::to_value(judged(failed)).expect("encoded");
        assert_eq!(report["failure_origins"], "{failed} requests failed\tfailed=2");
    }
}
