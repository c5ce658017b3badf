//! Sums up the drill reports of a period. The table, the JSON and the HTML page all show this
//! summary.

use registry_client::BEIJING;
use registry_drill::drills::Drill;
use registry_presentation::language::{self, titled};
use registry_presentation::sentence;
use time::OffsetDateTime;

use super::source::{Measure, Report, Source};

pub(super) struct Summary {
    /// The first day of the period, as `YYYY-MM-DD`.
    pub(super) from: String,
    /// The last day of the period.
    pub(super) to: String,
    pub(super) created_at_ms: i64,
    /// The reports of the period, oldest first.
    pub(super) sources: Vec<Source>,
    pub(super) reports_outside_period: usize,
    pub(super) peer_ca_sha256: String,
    pub(super) newest_sha256: String,
    /// Whether `newest_sha256` was compared with a hash that the user gave.
    pub(super) is_newest_confirmed: bool,
}

/// The reports of one kind of drill.
pub(super) struct Kind<'a> {
    pub(super) name: &'a str,
    /// The drill's description. It is empty for a drill that only a newer release knows.
    pub(super) purpose: &'static str,
    pub(super) sources: Vec<&'a Source>,
}

/// The result of one report, or of all reports of one kind of drill.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    Failed,
    NotRun,
}

impl Outcome {
    pub(super) fn of(source: &Source) -> Self {
        if source.passed() { Self::Passed } else { Self::Failed }
    }

    /// Returns the value for JSON.
    pub(super) fn code(self) -> &'static str {
        match self {
            Self::Passed => "PASSED",
            Self::Failed => "FAILED",
            Self::NotRun => "NOT_RUN",
        }
    }

    /// Returns the result in the selected language. These words are translated as states, because
    /// "failed" has a different translation in other messages.
    pub(super) fn words(self) -> String {
        let state = match self {
            Self::Passed => titled("DRILL_PASSED"),
            Self::Failed => titled("DRILL_FAILED"),
            Self::NotRun => titled("DRILL_NOT_RUN"),
        };
        let english = || self.code().to_lowercase().replace('_', " ");
        language::chosen().field(state).map_or_else(english, str::to_owned)
    }
}

impl Kind<'_> {
    pub(super) fn passed(&self) -> usize {
        self.sources.iter().filter(|source| source.passed()).count()
    }

    pub(super) fn failed(&self) -> usize {
        self.sources.len() - self.passed()
    }

    /// One failed drill decides the result, even if a later drill of this kind passed.
    pub(super) fn outcome(&self) -> Outcome {
        match (self.sources.len(), self.failed()) {
            (0, _) => Outcome::NotRun,
            (_, 0) => Outcome::Passed,
            _ => Outcome::Failed,
        }
    }

    /// Returns the worst figures of each event. Reports with different limits are not merged,
    /// because each figure must be compared with its own limit.
    pub(super) fn worst_measures(&self) -> Vec<Measure> {
        let mut worst: Vec<Measure> = Vec::new();
        for measure in self.sources.iter().flat_map(|source| &source.report.measures) {
            let limits = |of: &Measure| (of.limit_ms_p50, of.limit_ms_p99);
            let is_same =
                |of: &&mut Measure| of.event == measure.event && limits(of) == limits(measure);
            match worst.iter_mut().find(is_same) {
                Some(of) => {
                    of.runs = of.runs.saturating_add(measure.runs);
                    of.rto_ms_p99 = of.rto_ms_p99.max(measure.rto_ms_p99);
                    of.rto_own_ms_p50 = of.rto_own_ms_p50.max(measure.rto_own_ms_p50);
                    of.rto_own_ms_p99 = of.rto_own_ms_p99.max(measure.rto_own_ms_p99);
                }
                None => worst.push(measure.clone()),
            }
        }
        worst
    }
}

impl Summary {
    /// Returns every drill of this release that applies to the reports' layouts, followed by any
    /// other drill that the reports name.
    pub(super) fn kinds(&self) -> Vec<Kind<'_>> {
        let mut kinds = Vec::from(Drill::ALL.map(|drill| Kind {
            name: drill.name(),
            purpose: drill.purpose(),
            sources: Vec::new(),
        }));
        let applies = |drill: &Drill| {
            self.sources.is_empty()
                || self.sources.iter().any(|it| drill.applies_to(&it.report.layout))
        };
        kinds.retain(|kind| {
            Drill::ALL.iter().any(|drill| drill.name() == kind.name && applies(drill))
        });
        for source in &self.sources {
            let name = source.report.name.as_str();
            match kinds.iter_mut().find(|kind| kind.name == name) {
                Some(kind) => kind.sources.push(source),
                None => kinds.push(Kind { name, purpose: "", sources: vec![source] }),
            }
        }
        kinds
    }

    pub(super) fn passed(&self) -> usize {
        self.sources.len() - self.failed().count()
    }

    pub(super) fn failed(&self) -> impl Iterator<Item = &Source> {
        self.sources.iter().filter(|source| !source.passed())
    }

    pub(super) fn not_run(&self) -> Vec<&str> {
        let kinds = self.kinds().into_iter();
        kinds.filter(|kind| kind.sources.is_empty()).map(|kind| kind.name).collect()
    }

    /// Returns the sum of a count over all reports of the period.
    pub(super) fn total(&self, count: fn(&Report) -> u64) -> u64 {
        self.sources.iter().map(|source| count(&source.report)).fold(0, u64::saturating_add)
    }

    /// Returns `None` if the period has no report.
    pub(super) fn cluster_id(&self) -> Option<&str> {
        self.sources.first().map(Source::cluster_id)
    }

    pub(super) fn is_ready(&self) -> bool {
        self.failed().next().is_none() && self.not_run().is_empty()
    }

    pub(super) fn verdict(&self) -> String {
        match (self.failed().count(), self.not_run().len()) {
            (0, 0) => "every kind of drill was run in the period, and no drill failed",
            (0, _) => "no drill failed, but some kinds of drill were not run in the period",
            (_, 0) => "every kind of drill was run in the period, but some drills failed",
            _ => "some drills failed, and some kinds of drill were not run in the period",
        }
        .to_owned()
    }

    /// Returns the circumstances that limit what these particular reports show.
    pub(super) fn caveats(&self) -> Vec<String> {
        let count = |is: fn(&Report) -> bool| {
            self.sources.iter().filter(|source| is(&source.report)).count()
        };
        let emulated = count(|report| report.rtt_ms.is_some());
        let without_alerts = count(|report| !report.alerts_evaluated);
        let has = |layout: &str, drill: Drill| {
            let mut reports = self.sources.iter().map(|source| &source.report);
            reports.any(|report| report.layout == layout && report.name == drill.name())
        };
        let created = OffsetDateTime::from_unix_timestamp(self.created_at_ms / 1_000);
        let is_over = created.is_ok_and(|at| at.to_offset(BEIJING).date().to_string() > self.to);
        let caveats = [
            (!is_over, "The period had not ended when this report was created.".to_owned()),
            (
                !self.is_newest_confirmed,
                "The newest report was not compared with a hash that is stored elsewhere \
                 (--newest), so the deletion of the latest reports would not be detected."
                    .to_owned(),
            ),
            (
                self.failed().next().is_some(),
                "A failed drill may have ended before it measured its recovery time and data loss."
                    .to_owned(),
            ),
            (
                emulated > 0,
                sentence!("Drills on an emulated network between the cities: {emulated}"),
            ),
            (
                without_alerts > 0,
                sentence!("Drills that did not test the alerts: {without_alerts}"),
            ),
            (
                has("dual-city", Drill::CityLoss),
                "The recovery time of city-loss is measured from the approval of the failover. \
                 Each drill's report shows the time to detect the loss and to decide."
                    .to_owned(),
            ),
            (
                has("dual-city", Drill::CityIsolation),
                "The recovery time of city-isolation is measured from the repair of the link. The \
                 registry accepts no writes while the link is down."
                    .to_owned(),
            ),
        ];
        caveats.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text).collect()
    }
}
