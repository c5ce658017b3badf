//! Renders a readiness report as a printable page in the selected language.

use registry_drill::html::{element, escaped};
use registry_presentation::language::{self, say};
use registry_presentation::output;
use registry_support::text;

use super::source::{Measure, Source};
use super::summary::{Kind, Outcome, Summary};

const FRAME: &str = include_str!("page.html");
/// The content of a cell that has no value.
const BLANK: &str = "–";

pub(super) fn page(summary: &Summary) -> String {
    let title = sentence("Disaster recovery readiness report");
    let kinds = summary.kinds();
    let body = [
        element("h1", &title),
        overview(summary),
        section("Results of the drills", &results(&kinds)),
        section("Failed drills and their causes", &failures(summary)),
        section("Recovery time (RTO)", &recovery_times(&kinds)),
        section("Data loss (RPO)", &data_loss(summary)),
        section("Scope of this report", &scope(summary)),
        section("Source reports", &sources(summary)),
        section("How to check this report", &verification(summary)),
    ];
    // Fill the template in one pass, because a name could look like a placeholder.
    let filling = [language::chosen().code(), &title, &body.join("\n"), ""];
    FRAME.split("<!--here-->").zip(filling).flat_map(<[&str; 2]>::from).collect()
}

fn overview(summary: &Summary) -> String {
    let facts = facts(&[
        ("Cluster id", summary.cluster_id().map_or(BLANK.to_owned(), text)),
        ("Period (Beijing time)", [text(&summary.from), text(&summary.to)].join(" ~ ")),
        ("Report created at", time(summary.created_at_ms)),
    ]);
    let counts = [
        ("Passed drills", summary.passed(), false),
        ("Failed drills", summary.failed().count(), true),
        ("Kinds of drill not run", summary.not_run().len(), true),
    ];
    let counts = counts.map(|(label, count, is_bad)| {
        let class = if is_bad && count > 0 { "bad" } else { "" };
        element("p", &(styled("b", class, &count.to_string()) + &sentence(label)))
    });
    let verdict = styled("p", "verdict", &sentence(&summary.verdict()));
    [facts, verdict, styled("div", "counts", &counts.concat())].concat()
}

fn results(kinds: &[Kind<'_>]) -> String {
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
    table(head, rows)
        + &note(
            "A kind of drill counts as failed if any of its drills in the period failed, even if \
             a later drill passed.",
        )
}

fn failures(summary: &Summary) -> String {
    let rows = summary.failed().map(|source| {
        let causes = source.failures();
        let causes: Vec<String> = causes.iter().map(|why| sentence(why)).collect();
        let file = element("code", &text(&source.file));
        [
            name(&source.report.name),
            time(source.signed_at_ms()),
            causes.join("<br>") + "<br>" + &file,
        ]
    });
    table(["Drill name", "Signed at", "Causes and source report"], rows)
}

fn recovery_times(kinds: &[Kind<'_>]) -> String {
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
    table(head, rows)
        + &note(
            "The recovery time is the longest time without a response to a test client. For the \
             step restore, it is the duration of the restore. Each figure is the worst of the \
             period's reports. The limits are those in force at the time of the drill. They apply \
             to the figures without stalls, which exclude any time in which the machine that ran \
             the drill was itself stalled.",
        )
}

fn recovery_time(drill: &str, measure: &Measure) -> [String; 8] {
    let figure = |ms: u64, limit: Option<u64>| flagged_number(ms, limit.is_some_and(|of| ms > of));
    let limit = |limit: Option<u64>| limit.map_or(styled("span", "number", BLANK), number);
    let step = match measure.event == drill {
        true => name(drill),
        false => [name(drill), name(&measure.event)].join(" / "),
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

fn data_loss(summary: &Summary) -> String {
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
    let blank = styled("span", "number", BLANK);
    let written = [sentence("Writes acknowledged during the drills"), written, blank];
    let head = ["Measured quantity", "Total of the period", "Allowed maximum"];
    table(head, [written].into_iter().chain(losses))
}

fn scope(summary: &Summary) -> String {
    let general = [
        "The operators' program measures each drill. A node's signature shows that a report has \
         not changed since the time of signing. It does not confirm the measurements.",
        "This report covers one folder of drill reports. It cannot show a drill that was \
         interrupted, or whose report was stored in another folder.",
    ];
    let caveats = summary.caveats();
    let all = caveats.iter().map(String::as_str).chain(general);
    element("ul", &all.map(|caveat| element("li", &sentence(caveat))).collect::<String>())
}

fn sources(summary: &Summary) -> String {
    let row = |source: &Source| {
        [
            [text(&source.file), text(&source.sha256)].map(|of| element("code", &of)).join("<br>"),
            [time(source.signed_at_ms()), text(&source.report.signature.node)].join("<br>"),
            outcome(Outcome::of(source)),
        ]
    };
    let head = ["File and its SHA-256", "Signed at, and signing node", "Drill result"];
    table(head, summary.sources.iter().map(row))
}

fn verification(summary: &Summary) -> String {
    let code = |value: &str| element("code", &text(value));
    let Summary { from, to, newest_sha256, .. } = summary;
    let command = format!(
        r"registryctl drill readiness --reports DIR --peer-ca FILE --from {from} --to {to} --newest {newest_sha256}"
    );
    let words: Vec<String> = command.split(' ').map(name).collect();
    let steps = sentence(
        "This page is not signed. To check it, obtain the folder of drill reports (DIR) and the \
         registry's peer CA (FILE), and run the following command. It verifies every signature \
         and the hash chain, and prints the same figures.",
    );
    let facts = facts(&[
        ("SHA-256 of the peer CA's file", code(&summary.peer_ca_sha256)),
        ("SHA-256 of the newest report", code(newest_sha256)),
        ("Verified reports outside the period", summary.reports_outside_period.to_string()),
    ]);
    [element("p", &steps), element("p", &element("code", &words.join(" "))), facts].concat()
}

/// Escapes a text that came from a report or from the user.
fn text(value: &str) -> String {
    escaped(&text::plain(value))
}

/// Translates and escapes a sentence.
fn sentence(english: &str) -> String {
    text(&say(english))
}

/// Returns a text that is not broken across lines.
fn name(value: &str) -> String {
    styled("span", "name", &text(value))
}

fn time(unix_ms: i64) -> String {
    name(&output::moment("signed_at_ms", &unix_ms.into()).unwrap_or_default())
}

fn number(value: u64) -> String {
    flagged_number(value, false)
}

fn flagged_number(value: u64, is_bad: bool) -> String {
    let digits = output::grouped(&value.to_string());
    styled("span", "number", &if is_bad { styled("b", "bad", &digits) } else { digits })
}

fn outcome(outcome: Outcome) -> String {
    let class = if outcome == Outcome::Passed { "good" } else { "bad" };
    styled("span", class, &outcome.words())
}

fn note(english: &str) -> String {
    element("p", &element("small", &sentence(english)))
}

fn nothing() -> String {
    element("p", &sentence("None in this period."))
}

fn section(heading: &str, content: &str) -> String {
    element("h2", &sentence(heading)) + content
}

/// Returns a table of English labels and their values, which are already HTML.
fn facts(rows: &[(&str, String)]) -> String {
    let row = |(label, value): &(&str, String)| {
        element("tr", &(element("th", &sentence(label)) + &element("td", value)))
    };
    element("table", &rows.iter().map(row).collect::<String>())
}

/// Returns a table with English headings, whose cells are already HTML.
fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: String =
        rows.map(|row| element("tr", &row.map(|cell| element("td", &cell)).concat())).collect();
    if rows.is_empty() {
        return nothing();
    }
    let head = element("tr", &head.map(|title| element("th", &sentence(title))).concat());
    element("table", &(element("thead", &head) + &element("tbody", &rows)))
}

fn styled(tag: &str, class: &str, inside: &str) -> String {
    format!(r#"<{tag} class="{class}">{inside}</{tag}>"#)
}
