//! Records the nodes' metrics during a drill, and has `promtool` evaluate the alert rules against
//! those metrics.
//!
//! Alert rules wait for minutes or hours before they fire, but a drill's fault lasts only seconds.
//! So there are two kinds of check:
//!
//! - The whole recording shows whether the drill itself would have paged anybody.
//! - The metrics of each `Situation` are extended to several hours, which shows the alerts that
//!   would fire if nobody repaired the fault.

mod promtool;
mod scrape;
mod situations;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use registry_client::hex;
use registry_wording::text;
use serde::Serialize;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use self::promtool::{Expectation, RECORDING_INTERVAL, RULES_FILE};
use self::scrape::{NodeMetrics, Scrape, Scraper};
pub(super) use self::situations::Situation;
use self::situations::UNRELATED_PAGES;
use crate::target::Target;

const SHIPPED_RULES: &str = include_str!("../../../../../deploy/prometheus/registry.rules.yml");
/// The subdirectory of the reports in which recordings are stored.
const FOLDER: &str = "alerts";
/// Maximum time to wait for an injected fault to appear in the nodes' metrics. The fault stays in
/// place meanwhile, so this is well below the timeout of the probes' requests.
const SITUATION_TIMEOUT: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of consecutive scrapes that must show a fault before its metrics are recorded.
const STEADY_SCRAPES: usize = 3;

/// The alert rules to evaluate, and the program that evaluates them.
#[derive(Clone, Debug)]
pub struct AlertOptions {
    rules: Arc<str>,
    /// The path given with `--promtool`. If it is set, a drill fails unless its alerts were
    /// evaluated.
    promtool: Option<PathBuf>,
}

/// The results of the alert checks of one session, as included in the report.
#[derive(Clone, Debug, Default, Serialize)]
pub struct AlertReport {
    pub(super) evaluated: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) not_evaluated_because: Option<String>,
    rules_sha256: String,
    pub checks: Vec<Check>,
}

/// One test file for `promtool`, and its result.
#[derive(Clone, Debug, Serialize)]
pub struct Check {
    #[serde(flatten)]
    pub expected: Expectation,
    /// The path of the test file, relative to the directory of the reports.
    pub file: String,
    sha256: String,
    /// Whether the test passed, or `None` if `promtool` did not run.
    pub passed: Option<bool>,
}

/// Records metrics until it is finished or dropped.
pub struct Recorder {
    scraper: Scraper,
    stop: oneshot::Sender<()>,
    recording: JoinHandle<Vec<Scrape>>,
    situations: Vec<&'static Situation>,
    tests: Vec<(Expectation, Value)>,
    failures: Vec<String>,
}

impl AlertOptions {
    pub fn new(rules: Option<&Path>, promtool: Option<PathBuf>) -> Result<Self> {
        let read = |path: &Path| {
            fs::read_to_string(path).with_context(|| text!("reading {}", path.display()))
        };
        let rules = rules.map(read).transpose()?;
        Ok(Self { rules: rules.as_deref().unwrap_or(SHIPPED_RULES).into(), promtool })
    }

    /// Stores the recording below `reports` and evaluates it. Adds any problems to `failures`.
    pub(super) async fn evaluate(
        &self,
        recorder: Result<Recorder>,
        reports: &Path,
        run_id: &str,
        failures: &mut Vec<String>,
    ) -> AlertReport {
        let rules_sha256 = hex(&Sha256::digest(self.rules.as_bytes()));
        let mut report = AlertReport { rules_sha256, ..AlertReport::default() };
        let evaluation = async {
            let tests = recorder?.finish(failures).await?;
            report.checks = self.store(tests, reports, run_id)?;
            self.run(&mut report.checks, reports, failures).await
        };
        match evaluation.await {
            Ok(()) => report.evaluated = true,
            Err(error) => report.not_evaluated_because = Some(format!("{error:#}")),
        }
        failures.extend(report.warning().filter(|_| self.promtool.is_some()));
        report
    }

    fn store(
        &self,
        tests: Vec<(Expectation, Value)>,
        reports: &Path,
        run_id: &str,
    ) -> Result<Vec<Check>> {
        let folder = reports.join(FOLDER).join(run_id);
        fs::create_dir_all(&folder)
            .with_context(|| text!("creating the folder {}", folder.display()))?;
        let write = |path: PathBuf, bytes: &[u8]| {
            fs::write(&path, bytes).with_context(|| text!("writing {}", path.display()))
        };
        write(folder.join(RULES_FILE), self.rules.as_bytes())?;
        let mut checks = Vec::new();
        for (expected, test) in tests {
            let file = format!("{FOLDER}/{run_id}/{}.json", expected.situation);
            let bytes = serde_json::to_vec_pretty(&test)?;
            write(reports.join(&file), &bytes)?;
            checks.push(Check {
                expected,
                file,
                sha256: hex(&Sha256::digest(bytes)),
                passed: None,
            });
        }
        Ok(checks)
    }

    async fn run(
        &self,
        checks: &mut [Check],
        reports: &Path,
        failures: &mut Vec<String>,
    ) -> Result<()> {
        let program = self.promtool.as_deref().unwrap_or(Path::new("promtool"));
        for check in checks {
            let complaint = promtool::run(program, &reports.join(&check.file)).await;
            let complaint = complaint.with_context(|| {
                text!("cannot run {}, a tool that is shipped with Prometheus", program.display())
            })?;
            check.passed = Some(complaint.is_none());
            let situation = check.expected.situation;
            failures.extend(complaint.map(|output| {
                text!("the alerts are not as expected in the check {situation}: {output}")
            }));
        }
        Ok(())
    }
}

impl AlertReport {
    /// Returns a warning for the reader if the alerts were not evaluated.
    pub fn warning(&self) -> Option<String> {
        let why = self.not_evaluated_because.as_ref()?;
        Some(text!("the alerts were not evaluated: {why}"))
    }
}

impl Recorder {
    /// Starts recording the nodes' metrics. Fails if the metrics of any member cannot be read.
    pub async fn start(target: &Target, options: &AlertOptions) -> Result<Self> {
        let scraper = Scraper::connect(target, Arc::clone(&options.rules)).await?;
        let (stop, stopped) = oneshot::channel();
        let recording = tokio::spawn(record(scraper.clone(), stopped));
        Ok(Self { scraper, stop, recording, situations: vec![], tests: vec![], failures: vec![] })
    }

    /// Waits until the nodes show a situation, and records it. Later runs of the same drill do
    /// not wait again, because each wait prolongs the fault.
    pub async fn observe(&mut self, situation: &'static Situation) {
        if self.situations.iter().any(|seen| seen.name == situation.name) {
            return;
        }
        self.situations.push(situation);
        let expected = Expectation {
            situation: situation.name,
            must_page: situation.must_page.iter().copied().collect(),
            must_fire: situation.must_fire.iter().copied().collect(),
            must_not_fire: situation.must_not_fire.iter().copied().collect(),
            may_page: situation.may_page.iter().copied().chain(UNRELATED_PAGES).collect(),
        };
        self.capture(expected, |scrape| situation.is_shown_by(scrape)).await;
    }

    /// Waits until every member serves and the drill's alarms have ended, and records that
    /// state. Every alert that the drill's faults raised must have ended too.
    pub(super) async fn observe_end(&mut self, target: &Target) {
        let situations = self.situations.clone();
        let expected = Expectation {
            situation: "afterwards",
            must_page: BTreeSet::new(),
            must_fire: BTreeSet::new(),
            must_not_fire: situations.iter().flat_map(|of| of.must_fire).copied().collect(),
            may_page: UNRELATED_PAGES.into(),
        };
        let names: Vec<String> = target.members().map(|node| self.scraper.name_of(&node)).collect();
        let is_healthy = |scrape: &Scrape| {
            let serves = |name: &str| scrape.nodes.get(name).is_some_and(NodeMetrics::is_serving);
            names.iter().all(|name| serves(name))
                && situations.iter().all(|situation| situation.is_over_in(scrape))
        };
        self.capture(expected, is_healthy).await;
    }

    async fn capture(&mut self, expected: Expectation, is_reached: impl Fn(&Scrape) -> bool) {
        match self.steady_scrapes(expected.situation, is_reached).await {
            Ok([first, .., last]) => {
                let test = promtool::extended_test(&first, &last, &expected);
                self.tests.push((expected, test));
            }
            // The drill continues, because it has yet to repair the fault.
            Err(error) => self.failures.push(error.to_string()),
        }
    }

    async fn steady_scrapes(
        &self,
        situation: &str,
        is_reached: impl Fn(&Scrape) -> bool,
    ) -> Result<[Scrape; STEADY_SCRAPES]> {
        let deadline = Instant::now() + SITUATION_TIMEOUT;
        let mut steady = Vec::new();
        while Instant::now() < deadline {
            let scrape = self.scraper.scrape().await;
            match is_reached(&scrape) {
                true => steady.push(scrape),
                false => steady.clear(),
            }
            steady = match steady.try_into() {
                Ok(enough) => return Ok(enough),
                Err(too_few) => too_few,
            };
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        let seconds = SITUATION_TIMEOUT.as_secs();
        bail!(text!("the nodes' metrics did not show the situation {situation} within {seconds} s"))
    }

    async fn finish(mut self, failures: &mut Vec<String>) -> Result<Vec<(Expectation, Value)>> {
        failures.append(&mut self.failures);
        drop(self.stop);
        let scrapes = self.recording.await?;
        // In the recording of the whole drill, an alert may page an operator only if one of the
        // drill's situations allows it, or if it is unrelated to the drill.
        let allowed = self.situations.iter().flat_map(|of| of.must_page.iter().chain(of.may_page));
        let may_page = allowed.copied().chain(UNRELATED_PAGES).collect();
        let expected = Expectation { situation: "whole-drill", may_page, ..Expectation::default() };
        let test = promtool::recording_test(&scrapes, &expected);
        self.tests.push((expected, test));
        Ok(self.tests)
    }
}

async fn record(scraper: Scraper, mut stopped: oneshot::Receiver<()>) -> Vec<Scrape> {
    let mut interval = tokio::time::interval(RECORDING_INTERVAL);
    let mut scrapes = Vec::new();
    loop {
        tokio::select! {
            _ = interval.tick() => scrapes.push(scraper.scrape().await),
            _ = &mut stopped => return scrapes,
        }
    }
}
