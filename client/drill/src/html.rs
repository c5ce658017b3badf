//! Renders a drill report as a self-contained HTML page.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use crate::alerts::AlertReport;
use crate::paperwork::Plan;
use crate::phases::Phases;
use crate::report::{DrillReport, Measure};
use crate::session::Session;
use crate::svg::timeline;

const STYLE: &str = "
body { font: 15px/1.45 system-ui, sans-serif; margin: 2rem auto; max-width: 84rem; padding: 0 1rem;
  color: #1b2430; }
h1 { font-size: 1.5rem; } h2 { font-size: 1.1rem; margin-top: 2rem; }
table { border-collapse: collapse; margin: .6rem 0; }
td, th { padding: .2rem .9rem .2rem 0; text-align: left; border-bottom: 1px solid #d8dee6; }
.passed { color: #136f3a; } .not { color: #a8211b; }
svg { width: 100%; height: auto; font-size: 11px; }
code { font-size: .9em; word-break: break-all; }
.measured { fill: #f4ead1; } .leader { fill: #136f3a; } .follower { fill: #8fb8de; }
.candidate { fill: #d79b2e; } .learner { fill: #c9c3e6; } .down { fill: #3a3f47; }
.waiting { fill: #e3e7ec; } .superseded { fill: #b06a9a; } .fenced { fill: #7a5230; }
.answered { fill: #3f7cb8; } .failed, .gap { fill: #cf3d35; } .gap { fill-opacity: .35; }
.detection { fill: #e8704f; } .decision { fill: #6d4fb3; } .recovery { fill: #2aa5a0; }
.form td { height: 2.2rem; min-width: 9rem; }
.granted { fill: #136f3a; } .refused { fill: #a9b2bd; }
.step { stroke: #1b2430; stroke-width: .5; stroke-dasharray: 2 3; }
.number, .axis { text-anchor: middle; } .axis { fill: #5b6673; }
.key span { display: inline-block; width: .8em; height: .8em; margin: 0 .3em 0 1em; }
";

/// The legend: each node state with the colour of its bars, as in [`STYLE`].
const KEY: [(&str, &str); 12] = [
    ("detection", "#e8704f"),
    ("decision", "#6d4fb3"),
    ("recovery", "#2aa5a0"),
    ("leader", "#136f3a"),
    ("follower", "#8fb8de"),
    ("candidate", "#d79b2e"),
    ("learner", "#c9c3e6"),
    ("down", "#3a3f47"),
    ("not yet a member", "#e3e7ec"),
    ("superseded", "#b06a9a"),
    ("fenced", "#7a5230"),
    ("no answer", "#cf3d35"),
];

/// Returns the report as a complete HTML document.
pub fn page(report: &DrillReport) -> String {
    let mut out = String::new();
    let add = &mut out;
    let verdict = if report.passed { "passed" } else { "failed" };
    let class = if report.passed { "passed" } else { "not" };
    let layout = escaped(&report.conditions.layout);
    let title = format!("Drill {}, {layout}", report.name);
    put(
        add,
        &format!(
            "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>{title}: \
             {verdict}</title><style>{STYLE}</style></head><body><h1>{title}: \
             <span class=\"{class}\">{verdict}</span></h1>"
        ),
    );
    failures(add, report);
    plan(add, &report.conditions.plan);
    put(add, "<h2>Results and targets</h2>");
    measures(add, &report.measures);
    facts(add, report);
    for (number, session) in report.sessions.iter().enumerate() {
        session_of(add, number + 1, session);
    }
    sign_off(add, report);
    put(add, "</body></html>\n");
    out
}

fn put(out: &mut String, text: &str) {
    out.push_str(text);
}

pub fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

fn failures(out: &mut String, report: &DrillReport) {
    if report.failures.is_empty() {
        return;
    }
    put(out, "<ul class=\"not\">");
    for failure in &report.failures {
        put(out, &format!("<li>{}</li>", escaped(failure)));
    }
    put(out, "</ul>");
}

fn list<T: AsRef<str>>(out: &mut String, tag: &str, items: &[T]) {
    let items: Vec<_> =
        items.iter().map(|it| format!("<li>{}</li>", escaped(it.as_ref()))).collect();
    put(out, &format!("<{tag}>{}</{tag}>", items.concat()));
}

fn plan(out: &mut String, plan: &Plan) {
    put(out, &format!("<h2>Plan</h2><p>{}.</p>", plan.purpose));
    if !plan.document.is_empty() {
        put(out, &format!("<p>Decision: {}</p>", escaped(&plan.document)));
    }
    list(out, "ol", plan.steps);
    put(out, "<h2>Participants</h2>");
    list(out, "ul", &plan.participants);
}

/// Adds the forms that the responsible people complete on the printed page.
fn sign_off(out: &mut String, report: &DrillReport) {
    let mut form = |title: &str, columns: [&str; 4], rows: Vec<&str>| {
        put(
            out,
            &format!(
                "<h2>{title}</h2><table class=\"form\"><tr><th>{}</th></tr>",
                columns.join("</th><th>")
            ),
        );
        for row in rows {
            put(out, &format!("<tr><td>{}</td><td></td><td></td><td></td></tr>", escaped(row)));
        }
        put(out, "</table>");
    };
    let findings = report.failures.iter().map(String::as_str).chain([""]).collect();
    form("Corrective actions", ["finding", "action", "owner", "due date"], findings);
    let roles = vec!["Operator 1", "Operator 2", "Head of operations", "Auditor"];
    form("Sign-off", ["role", "name", "signature", "date"], roles);
}

fn phases(out: &mut String, all: &[Phases]) {
    if all.is_empty() {
        return;
    }
    put(
        out,
        "<table><tr><th>event</th><th>fault at</th><th>detection</th><th>decision</th><th>recovery</th><th>total</th></tr>",
    );
    for of in all {
        let spans =
            of.spans().map(|(_, from, until)| format!("<td>{} ms</td>", until - from)).concat();
        let (at, total) = (of.fault_ms as f64 / 1_000.0, of.recovered_ms - of.fault_ms);
        put(
            out,
            &format!("<tr><td>{}</td><td>{at:.3} s</td>{spans}<td>{total} ms</td></tr>", of.event),
        );
    }
    put(out, "</table>");
}

fn measures(out: &mut String, measures: &[Measure]) {
    let limit = |of: Option<u64>| of.map_or_else(|| "–".to_owned(), |ms| format!("{ms} ms"));
    put(
        out,
        "<table><tr><th>event</th><th>runs</th><th>RTO p50</th><th>p99</th><th>p50 excluding \
         stalls of the test machine</th><th>limit</th><th>p99 excluding \
         stalls</th><th>limit</th></tr>",
    );
    for of in measures {
        put(
            out,
            &format!(
                "<tr><td>{}</td><td>{}</td><td>{} ms</td><td>{} ms</td><td>{} ms</td><td>{}</td>\
                 <td>{} ms</td><td>{}</td></tr>",
                of.event,
                of.runs,
                of.rto_ms_p50,
                of.rto_ms_p99,
                of.rto_own_ms_p50,
                limit(of.limit_ms_p50),
                of.rto_own_ms_p99,
                limit(of.limit_ms_p99)
            ),
        );
    }
    put(out, "</table>");
}

fn facts(out: &mut String, report: &DrillReport) {
    let conditions = &report.conditions;
    let rtt = conditions.rtt_ms.map_or("real".to_owned(), |ms| format!("{ms} ms, emulated"));
    let rows = [
        ("Log entries lost (RPO)", report.rpo_entries.to_string()),
        (
            "Acknowledged writes",
            format!("{}, of which {} were lost", report.acknowledged, report.acknowledged_lost),
        ),
        ("Targets for loss", "no log entry, no acknowledged write, no split brain".to_owned()),
        (
            "Events booked by clients",
            report.sessions.iter().map(|it| it.traffic.events).sum::<usize>().to_string(),
        ),
        ("Failed requests", report.failed_requests.to_string()),
        (
            "Split brain",
            format!(
                "{} request ids were sent to both cities with conflicting content; accepted by \
                 both cities: {}",
                report.contested, report.split_brain_writes
            ),
        ),
        ("Alerts", if report.alerts_evaluated { "evaluated" } else { "not evaluated" }.to_owned()),
        ("Cluster", conditions.target.clone()),
        ("Round trip between the cities", rtt),
        ("Time", format!("{} to {}", report.began_at, report.ended_at)),
        ("Versions", report.versions.words()),
        ("Load", report.load.words()),
        ("Machine", conditions.machine()),
        ("Signature", signature(report)),
    ];
    put(out, "<table>");
    for (name, value) in rows {
        put(out, &format!("<tr><th>{name}</th><td>{}</td></tr>", escaped(&value)));
    }
    put(out, "</table>");
}

fn signature(report: &DrillReport) -> String {
    match &report.signature {
        Some(of) => format!(
            "{} signed the report at {}, and attested its state digest {} at log index {}",
            of.node, of.signed_at, of.state_sha256, of.log_index
        ),
        None => format!("none: {}", report.not_signed_because.as_deref().unwrap_or("not asked")),
    }
}

fn alerts(out: &mut String, alerts: &AlertReport) {
    put(out, "<h2>Alerts</h2>");
    if let Some(why) = &alerts.not_evaluated_because {
        put(out, &format!("<p class=\"not\">The alerts were not evaluated: {}</p>", escaped(why)));
    }
    if alerts.checks.is_empty() {
        return;
    }
    put(
        out,
        "<table><tr><th>check</th><th>must page</th><th>must open a ticket</th><th>must not fire</th>\
         <th>may page</th><th>result</th><th>recorded metrics</th></tr>",
    );
    let list = |names: &BTreeSet<&str>| Vec::from_iter(names.iter().copied()).join(", ");
    for check in &alerts.checks {
        let expected = &check.expected;
        let result = match check.passed {
            Some(true) => "passed",
            Some(false) => "failed",
            None => "not evaluated",
        };
        put(
            out,
            &format!(
                "<tr><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{result}</td>\
                 <td><code>{}</code></td></tr>",
                expected.situation,
                list(&expected.must_page),
                list(&expected.must_fire),
                list(&expected.must_not_fire),
                list(&expected.may_page),
                escaped(&check.file)
            ),
        );
    }
    put(out, "</table>");
}

fn session_of(out: &mut String, number: usize, session: &Session) {
    put(out, &format!("<h2>Cluster {number}</h2><p class=\"key\">"));
    for (state, colour) in KEY {
        put(out, &format!("<span style=\"background:{colour}\"></span>{state}"));
    }
    put(out, "</p>");
    put(out, &timeline(session));
    phases(out, &session.phases);
    put(out, "<h2>Steps and observations</h2><table>");
    for (number, step) in session.steps.iter().enumerate() {
        put(
            out,
            &format!(
                "<tr><td>{}</td><td>{:.3} s</td><td>{}</td></tr>",
                number + 1,
                step.at_ms as f64 / 1_000.0,
                escaped(&step.what)
            ),
        );
    }
    put(out, "</table>");
    alerts(out, &session.alerts);
    put(out, "<h2>State digests at the end of the drill</h2><table>");
    for of in &session.digests {
        // Writing to a String cannot fail.
        let _ = write!(
            out,
            "<tr><td>{}</td><td>log index {}</td><td><code>{}</code></td></tr>",
            escaped(&of.node),
            of.log_index,
            of.state_sha256
        );
    }
    put(out, "</table>");
}
