//! Renders a readiness report as a printable page in the selected language.

use maud::{DOCTYPE, Html, html};
use registry_presentation::language::{self, say};
use registry_presentation::output;
use registry_support::text;

use super::source::{Measure, Source};
use super::summary::{Kind, Outcome, Summary};

const STYLE: Html = Html::from_already_escaped_const(include_str!("page.css"));
/// The content of a cell that has no value.
const BLANK: &str = "–";

pub(super) fn page(summary: &Summary) -> String {
    let title = sentence("Disaster recovery readiness report");
    let kinds = summary.kinds();
    let sections = [
        ("Results of the drills", results(&kinds)),
        ("Failed drills and their causes", failures(summary)),
        ("Recovery time (RTO)", recovery_times(&kinds)),
        ("Data loss (RPO)", data_loss(summary)),
        ("Scope of this report", scope(summary)),
        ("Source reports", sources(summary)),
        ("How to check this report", verification(summary)),
    ];
    let page = html! {
        (DOCTYPE)
        html lang=(language::chosen().code()) {
            meta charset="utf-8";
            meta name="viewport" content=r"width=device-width, initial-scale=1";
            meta http-equiv="Content-Security-Policy"
                content=r"default-src 'none'; style-src 'unsafe-inline'";
            title { (title) }
            style { (STYLE) }
            h1 { (title) }
            (overview(summary))
            @for (heading, content) in sections { h2 { (sentence(heading)) } (content) }
        }
    };
    page.into_string()
}

fn overview(summary: &Summary) -> Html {
    let facts = facts(&[
        ("Cluster id", text(summary.cluster_id().unwrap_or(BLANK))),
        ("Period (Beijing time)", html! { (text(&summary.from)) " ~ " (text(&summary.to)) }),
        ("Report created at", time(summary.created_at_ms)),
    ]);
    let counts = [
        ("Passed drills", summary.passed(), false),
        ("Failed drills", summary.failed().count(), true),
        ("Kinds of drill not run", summary.not_run().len(), true),
    ];
    html! {
        (facts)
        p.verdict { (sentence(&summary.verdict())) }
        div.counts {
            @for (label, count, is_bad) in counts {
                p { b.bad[is_bad && count > 0] { (count) } (sentence(label)) }
            }
        }
    }
}

fn results(kinds: &[Kind<'_>]) -> Html {
    let head = ["Drill name", "Rehearsed event", "Drill result", "Passed drills", "Failed drills"];
    let rows = kinds.iter().map(|kind| {
        [
            name(kind.name),
            sentence(kind.purpose),
            outcome(kind.outcome()),
            number(kind.passed() as u64),
            flagged_number(kind.failed() as u64, kind.failed() > 0),
        ]
    });
    with_note(
        table(head, rows),
        "A kind of drill counts as failed if any of its drills in the period failed, even if \
             a later drill passed.",
    )
}

fn failures(summary: &Summary) -> Html {
    let rows = summary.failed().map(|source| {
        let causes =
            html! { @for why in source.failures().iter() { (sentence(why)) br; } (code(&source.file)) };
        [name(&source.report.name), time(source.signed_at_ms()), causes]
    });
    table(["Drill name", "Signed at", "Causes and source report"], rows)
}

fn recovery_times(kinds: &[Kind<'_>]) -> Html {
    let head = [
        "Drill and measured step",
        "Times measured",
        "Median, ms",
        "Limit of the median, ms",
        "99th percentile, ms",
        "99th percentile with stalls, ms",
        "Limit of the 99th percentile, ms",
        "Within the limits",
    ];
    let rows = kinds.iter().flat_map(|kind| {
        kind.worst_measures().into_iter().map(|measure| recovery_time(kind.name, &measure))
    });
    with_note(
        table(head, rows),
        "The recovery time is the longest time without a response to a test client. For the \
             step restore, it is the duration of the restore. Each figure is the worst of the \
             period's reports. The limits are those in force at the time of the drill. They apply \
             to the figures without stalls, which exclude any time in which the machine that ran \
             the drill was itself stalled.",
    )
}

fn recovery_time(drill: &str, measure: &Measure) -> [Html; 8] {
    let figure = |ms: u64, limit: Option<u64>| flagged_number(ms, limit.is_some_and(|of| ms > of));
    let limit = |limit: Option<u64>| limit.map_or(blank(), number);
    let step = match measure.event == drill {
        true => name(drill),
        false => html! { (name(drill)) " / " (name(&measure.event)) },
    };
    [
        step,
        number(measure.runs),
        figure(measure.rto_own_ms_p50, measure.limit_ms_p50),
        limit(measure.limit_ms_p50),
        figure(measure.rto_own_ms_p99, measure.limit_ms_p99),
        number(measure.rto_ms_p99),
        limit(measure.limit_ms_p99),
        match measure.is_within_limits() {
            Some(true) => outcome(Outcome::Passed),
            Some(false) => outcome(Outcome::Failed),
            None => name(&say("no limit is set")),
        },
    ]
}

fn data_loss(summary: &Summary) -> Html {
    if summary.sources.is_empty() {
        return nothing();
    }
    let written = number(summary.total(|report| report.acknowledged));
    let losses = [
        ("Acknowledged writes that were lost", summary.total(|report| report.acknowledged_lost)),
        ("Log entries that were lost", summary.total(|report| report.rpo_entries)),
        (
            "Conflicting writes that both cities accepted (split brain)",
            summary.total(|report| report.split_brain_writes),
        ),
    ];
    let losses =
        losses.map(|(label, count)| [sentence(label), flagged_number(count, count > 0), number(0)]);
    let written = [sentence("Writes acknowledged during the drills"), written, blank()];
    let head = ["Measured quantity", "Total of the period", "Allowed maximum"];
    table(head, [written].into_iter().chain(losses))
}

fn scope(summary: &Summary) -> Html {
    let general = [
        "The operators' program measures each drill. A node's signature shows that a report has \
         not changed since the time of signing. It does not confirm the measurements.",
        "This report covers one folder of drill reports. It cannot show a drill that was \
         interrupted, or whose report was stored in another folder.",
    ];
    let caveats = summary.caveats();
    let all = caveats.iter().map(String::as_str).chain(general);
    html! { ul { @for caveat in all { li { (sentence(caveat)) } } } }
}

fn sources(summary: &Summary) -> Html {
    let row = |source: &Source| {
        [
            html! { (code(&source.file)) br; (code(&source.sha256)) },
            html! { (time(source.signed_at_ms())) br; (text(&source.report.signature.node)) },
            outcome(Outcome::of(source)),
        ]
    };
    let head = ["File and its SHA-256", "Signed at, and signing node", "Drill result"];
    table(head, summary.sources.iter().map(row))
}

fn verification(summary: &Summary) -> Html {
    let Summary { from, to, newest_sha256, .. } = summary;
    let command = format!(
        r"registryctl drill readiness --reports DIR --peer-ca FILE --from {from} --to {to} --newest {newest_sha256}"
    );
    let steps = sentence(
        "This page is not signed. To check it, obtain the folder of drill reports (DIR) and the \
         registry's peer CA (FILE), and run the following command. It verifies every signature \
         and the hash chain, and prints the same figures.",
    );
    let facts = facts(&[
        ("SHA-256 of the peer CA's file", code(&summary.peer_ca_sha256)),
        ("SHA-256 of the newest report", code(newest_sha256)),
        ("Verified reports outside the period", html! { (summary.reports_outside_period) }),
    ]);
    html! {
        p { (steps) }
        p { code { @for word in command.split(' ') { (name(word)) " " } } }
        (facts)
    }
}

/// Shows a text that came from a report or from the user.
fn text(value: &str) -> Html {
    html! { (text::plain(value)) }
}

fn sentence(english: &str) -> Html {
    text(&say(english))
}

fn code(value: &str) -> Html {
    html! { code { (text(value)) } }
}

/// Returns a text that is not broken across lines.
fn name(value: &str) -> Html {
    html! { span.name { (text(value)) } }
}

fn time(unix_ms: i64) -> Html {
    name(&output::moment("signed_at_ms", &unix_ms.into()).unwrap_or_default())
}

fn blank() -> Html {
    html! { span.number { (BLANK) } }
}

fn number(value: u64) -> Html {
    flagged_number(value, false)
}

fn flagged_number(value: u64, is_bad: bool) -> Html {
    let digits = output::grouped(&value.to_string());
    html! { span.number { @if is_bad { b.bad { (digits) } } @else { (digits) } } }
}

fn outcome(outcome: Outcome) -> Html {
    let class = if outcome == Outcome::Passed { "good" } else { "bad" };
    html! { span class=(class) { (outcome.words()) } }
}

fn with_note(table: Html, english: &str) -> Html {
    html! { (table) p { small { (sentence(english)) } } }
}

fn nothing() -> Html {
    html! { p { (sentence("None in this period.")) } }
}

/// Returns a table of English labels and their values.
fn facts(rows: &[(&str, Html)]) -> Html {
    html! { table { @for (label, value) in rows { tr { th { (sentence(label)) } td { (value) } } } } }
}

/// Returns a table with English headings.
fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [Html; N]>) -> Html {
    let mut rows = rows.peekable();
    if rows.peek().is_none() {
        return nothing();
    }
    html! {
        table {
            thead { tr { @for title in head { th { (sentence(title)) } } } }
            tbody { @for row in rows { tr { @for cell in row { td { (cell) } } } } }
        }
    }
}
