//! Shows a readiness report as tables or JSON.

use registry_command_context::exit;
use registry_presentation::output::{Page, Record};
use registry_support::errors::Alarm;

use super::source::{Measure, Source};
use super::summary::{Kind, Outcome, Summary};

pub(super) fn page(summary: &Summary) -> Page {
    let kinds = summary.kinds();
    let times = kinds.iter().flat_map(|kind| {
        kind.worst_measures().into_iter().map(|measure| recovery_time(kind.name, &measure))
    });
    let failures = summary.failed().flat_map(|source| {
        source.failures().into_iter().map(move |why| {
            Record::default()
                .with("drill", source.report.name.as_str())
                .with("signed_at_ms", source.signed_at_ms())
                .with_words("why", why.clone(), why)
                .with_detail("file", source.file.as_str())
        })
    });
    let caveats = summary.caveats();
    let page = Page::default()
        .with_headline(summary.verdict())
        .one(totals(summary).with_detail("caveats", caveats.clone()))
        .many("drills", kinds.iter().map(kind).collect())
        .many("drill_failures", failures.collect())
        .many("recovery_times", times.collect())
        .many("source_reports", summary.sources.iter().map(source).collect())
        .one(
            Record::default()
                .with("reports_outside_period", summary.reports_outside_period)
                .with("peer_ca_sha256", summary.peer_ca_sha256.as_str())
                .with("newest_sha256", summary.newest_sha256.as_str())
                .with("newest_confirmed", summary.is_newest_confirmed),
        );
    let page = caveats.into_iter().fold(page, Page::note);
    if summary.is_ready() {
        return page;
    }
    let hint = "the report is complete; run the missing drills, and correct the cause of each \
         failed drill";
    page.with_alarm(Alarm {
        text: summary.verdict(),
        exit_code: exit::OTHER,
        hint: hint.to_owned(),
    })
}

fn totals(summary: &Summary) -> Record {
    let not_run = summary.not_run();
    Record::default()
        .with("cluster_id", summary.cluster_id())
        .with("from_date", summary.from.as_str())
        .with("to_date", summary.to.as_str())
        .with("drills_passed", summary.passed())
        .with("drills_failed", summary.failed().count())
        .with_words("not_run", not_run.clone(), not_run.join(", "))
        .with("acknowledged_writes", summary.total(|report| report.acknowledged))
        .with("acknowledged_lost", summary.total(|report| report.acknowledged_lost))
        .with("rpo_entries", summary.total(|report| report.rpo_entries))
        .with("split_brain_writes", summary.total(|report| report.split_brain_writes))
        .with_detail("created_at_ms", summary.created_at_ms)
}

fn kind(kind: &Kind<'_>) -> Record {
    let outcome = kind.outcome();
    Record::default()
        .with("drill", kind.name)
        .with_words("result", outcome.code(), outcome.words())
        .with("drills_passed", kind.passed())
        .with("drills_failed", kind.failed())
        .with("last_signed_at_ms", kind.sources.last().map(|source| source.signed_at_ms()))
}

fn recovery_time(drill: &str, measure: &Measure) -> Record {
    Record::default()
        .with_wide("drill", drill)
        .with("event", measure.event.as_str())
        .with("runs", measure.runs)
        .with_wide("rto_own_ms_p50", measure.rto_own_ms_p50)
        .with_wide("limit_ms_p50", measure.limit_ms_p50)
        .with("rto_ms_p99", measure.rto_ms_p99)
        .with("rto_own_ms_p99", measure.rto_own_ms_p99)
        .with("limit_ms_p99", measure.limit_ms_p99)
        .with("within_limits", measure.is_within_limits())
}

fn source(source: &Source) -> Record {
    let (report, outcome) = (&source.report, Outcome::of(source));
    Record::default()
        .with("file", source.file.as_str())
        .with_words("result", outcome.code(), outcome.words())
        .with("sha256", source.sha256.as_str())
        .with_detail("drill", report.name.as_str())
        .with_detail("layout", report.layout.as_str())
        .with_detail("signed_at_ms", source.signed_at_ms())
        .with_detail("signed_by", report.signature.node.as_str())
        .with_detail("rtt_ms", report.rtt_ms)
        .with_detail("alerts_evaluated", report.alerts_evaluated)
        .with_detail("acknowledged_lost", report.acknowledged_lost)
        .with_detail("rpo_entries", report.rpo_entries)
        .with_detail("split_brain_writes", report.split_brain_writes)
}
