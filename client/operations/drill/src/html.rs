//! Renders a drill report as a self-contained HTML page.

use std::collections::BTreeSet;

use maud::{DOCTYPE, Html, html};
use registry_wording::text;

use crate::alerts::AlertReport;
use crate::paperwork::Plan;
use crate::report::{DrillReport, Measure};
use crate::session::Session;
use crate::svg::timeline;

const STYLE: Html = Html::from_already_escaped_const(
    r"
body { font: 15px/1.45 system-ui, sans-serif; margin: 2rem auto; max-width: 84rem; padding: 0 1rem;
  color: #1b2430; }
h1 { font-size: 1.5rem; } h2 { font-size: 1.1rem; margin-top: 2rem; }
table { border-collapse: collapse; margin: .6rem 0; }
td, th { padding: .2rem .9rem .2rem 0; text-align: left; border-bottom: 1px solid #d8dee6; }
.passed { color: #136f3a; } .not { color: #a8211b; }
svg { width: 100%; height: auto; font-size: 11px; }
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
",
);

/// The legend: each phase and node state with the colour of its bars, as in [`STYLE`].
const KEY: [(&str, &str); 12] = [
    ("detection phase", "#e8704f"),
    ("decision phase", "#6d4fb3"),
    ("recovery phase", "#2aa5a0"),
    ("leader node", "#136f3a"),
    ("follower node", "#8fb8de"),
    ("candidate node", "#d79b2e"),
    ("learner node", "#c9c3e6"),
    ("stopped node", "#3a3f47"),
    ("not yet a member", "#e3e7ec"),
    ("superseded node", "#b06a9a"),
    ("fenced node", "#7a5230"),
    ("no response", "#cf3d35"),
];

/// The language of a page.
#[derive(Clone, Copy)]
pub struct Language {
    /// The language's tag, such as `zh`.
    pub code: &'static str,
    /// Translates an English sentence.
    pub translate: fn(&str) -> String,
}

impl Default for Language {
    fn default() -> Self {
        Self { code: "en", translate: str::to_owned }
    }
}

/// Returns the report as a complete HTML document.
pub fn page(report: &DrillReport, language: Language) -> String {
    let mut page = Page { body: Vec::new(), language };
    let (name, layout) = (&report.name, &report.conditions.layout);
    let (class, title) = match report.passed {
        true => ("passed", text!("The drill {name} has passed in the layout {layout}")),
        false => ("not", text!("The drill {name} has failed in the layout {layout}")),
    };
    let title = page.say(&title);
    page.add(html! {
        h1 class=(class) { (title) }
        @if !report.failures.is_empty() { ul.not { (page.items(&report.failures)) } }
    });
    page.plan(&report.conditions.plan);
    page.heading("Results and targets");
    page.measures(&report.measures);
    page.facts(report);
    for (number, session) in (1..).zip(&report.sessions) {
        page.session(number, session);
    }
    page.sign_off(report);
    let document = html! {
        (DOCTYPE)
        html lang=(language.code) {
            head { meta charset="utf-8"; title { (title) } style { (STYLE) } }
            body { @for part in &page.body { (part) } }
        }
    };
    document.into_string() + "\n"
}

fn milliseconds(ms: u64) -> String {
    format!(r"{ms} ms")
}

fn seconds(ms: u64) -> String {
    format!(r"{:.3} s", ms as f64 / 1_000.0)
}

/// A page that is being written. Its methods take English texts.
struct Page {
    body: Vec<Html>,
    language: Language,
}

impl Page {
    fn say(&self, english: &str) -> String {
        (self.language.translate)(english)
    }

    fn add(&mut self, part: Html) {
        self.body.push(part);
    }

    fn heading(&mut self, text: &str) {
        self.add(html! { h2 { (self.say(text)) } });
    }

    fn paragraph(&mut self, text: &str) {
        self.add(html! { p { (self.say(text)) } });
    }

    fn items(&self, items: &[impl AsRef<str>]) -> Html {
        html! { @for item in items { li { (self.say(item.as_ref())) } } }
    }

    /// Adds a table, unless it has no rows.
    fn table<const N: usize>(
        &mut self,
        class: Option<&str>,
        head: &[&str],
        rows: impl Iterator<Item = [String; N]>,
    ) {
        let mut rows = rows.peekable();
        if rows.peek().is_some() {
            self.add(html! {
                table class=[class] {
                    tr { @for title in head { th { (self.say(title)) } } }
                    @for row in rows { tr { @for cell in row { td { (self.say(&cell)) } } } }
                }
            });
        }
    }

    fn plan(&mut self, plan: &Plan) {
        self.heading("Plan of the drill");
        self.paragraph(plan.purpose);
        if !plan.document.is_empty() {
            self.paragraph(&text!("Decision to hold the drill: {}", plan.document));
        }
        self.add(html! { ol { (self.items(plan.steps)) } });
        self.heading("Participants in the drill");
        self.add(html! { ul { (self.items(&plan.participants)) } });
    }

    /// Adds the forms that the responsible people complete on the printed page.
    fn sign_off(&mut self, report: &DrillReport) {
        let row = |first: &str| [first, "", "", ""].map(str::to_owned);
        let findings = report.failures.iter().map(String::as_str).chain([""]);
        let head = ["Finding of the drill", "Corrective action", "Responsible person", "Due date"];
        self.heading("Corrective actions");
        self.table(Some("form"), &head, findings.map(row));
        let roles =
            ["First operator", "Second operator", "Head of operations", "Independent auditor"];
        let head = ["Role in the drill", "Printed name", "Handwritten signature", "Date signed"];
        self.heading("Sign-off of the drill");
        self.table(Some("form"), &head, roles.into_iter().map(row));
    }

    fn measures(&mut self, measures: &[Measure]) {
        let limit = |of: Option<u64>| of.map_or_else(|| "–".to_owned(), milliseconds);
        let head = [
            "Rehearsed event",
            "Times measured",
            "Median RTO",
            "99th percentile of the RTO",
            "Median without stalls of the test machine",
            "Limit of the median",
            "99th percentile without stalls",
            "Limit of the 99th percentile",
        ];
        let rows = measures.iter().map(|of| {
            [
                of.event.to_owned(),
                of.runs.to_string(),
                milliseconds(of.rto_ms_p50),
                milliseconds(of.rto_ms_p99),
                milliseconds(of.rto_own_ms_p50),
                limit(of.limit_ms_p50),
                milliseconds(of.rto_own_ms_p99),
                limit(of.limit_ms_p99),
            ]
        });
        self.table(None, &head, rows);
    }

    fn facts(&mut self, report: &DrillReport) {
        let DrillReport { conditions, acknowledged, acknowledged_lost, contested, .. } = report;
        let emulated = conditions.rtt_ms.map(|ms| text!("{ms} ms, on an emulated link"));
        let booked: usize = report.sessions.iter().map(|it| it.traffic.events).sum();
        let alerts = match report.alerts_evaluated {
            true => "the alerts were evaluated",
            false => "the alerts were not evaluated",
        };
        let rows = [
            ("Log entries lost (RPO)", report.rpo_entries.to_string()),
            (
                "Acknowledged writes",
                text!("{acknowledged}, of which {acknowledged_lost} were lost"),
            ),
            ("Targets for loss", "no log entry, no acknowledged write, no split brain".to_owned()),
            ("Events booked by clients", booked.to_string()),
            ("Failed requests", report.failed_requests.to_string()),
            (
                "Split brain",
                text!(
                    "{contested} request ids were sent to both cities with conflicting content; \
                     accepted by both cities: {}",
                    report.split_brain_writes
                ),
            ),
            ("Alert rules", alerts.to_owned()),
            ("Rehearsed cluster", conditions.target.clone()),
            ("Round trip between the cities", emulated.unwrap_or("the real network".to_owned())),
            ("Time of the drill", [&*report.began_at, &report.ended_at].join(" ~ ")),
            ("Software versions", report.versions.words()),
            ("Load during the drill", report.load.words()),
            ("Test machine", conditions.machine()),
            ("Signature of a node", signature(report)),
        ];
        self.table(None, &[], rows.into_iter().map(|(name, value)| [name.to_owned(), value]));
    }

    fn session(&mut self, number: u32, session: &Session) {
        self.heading(&text!("Timeline of cluster {number}"));
        self.add(html! {
            p.key {
                @for (state, colour) in KEY { span style={ "background:" (colour) } {} (self.say(state)) }
            }
            (Html::from_already_escaped(timeline(session, self.language.translate)))
        });
        let [(detection, _), (decision, _), (recovery, _), ..] = KEY;
        let head =
            ["Rehearsed event", "Time of the fault", detection, decision, recovery, "Whole outage"];
        let phases = session.phases.iter().map(|of| {
            let [first, second, third] =
                of.spans().map(|(_, from, until)| milliseconds(until - from));
            let total = milliseconds(of.recovered_ms - of.fault_ms);
            [of.event.to_owned(), seconds(of.fault_ms), first, second, third, total]
        });
        self.table(None, &head, phases);
        self.paragraph(
            "The phases come from polling the nodes, so they are less exact than the RTO. After \
             the loss of a city, the RTO counts only from the second operator's approval.",
        );
        self.heading("Steps and observations");
        let steps = (1..).zip(&session.steps);
        self.table(
            None,
            &[],
            steps.map(|(at, it): (u32, _)| [at.to_string(), seconds(it.at_ms), it.what.clone()]),
        );
        self.alerts(&session.alerts);
        self.heading("State digests at the end of the drill");
        let digests = session.digests.iter().map(|of| {
            [of.node.clone(), text!("log index {}", of.log_index), of.state_sha256.clone()]
        });
        self.table(None, &[], digests);
    }

    fn alerts(&mut self, alerts: &AlertReport) {
        self.heading("Alert rules");
        if let Some(why) = &alerts.not_evaluated_because {
            let warning = text!("The alerts were not evaluated: {why}");
            self.add(html! { p.not { (self.say(&warning)) } });
        }
        let head = [
            "Checked situation",
            "Must page",
            "Must open a ticket",
            "Must not fire",
            "May page",
            "Result of the check",
            "Recorded metrics",
        ];
        let list = |names: &BTreeSet<&str>| Vec::from_iter(names.iter().copied()).join(", ");
        let rows = alerts.checks.iter().map(|check| {
            let (expected, file) = (&check.expected, check.file.clone());
            let result = match check.passed {
                Some(true) => "as expected",
                Some(false) => "not as expected",
                None => "not evaluated",
            };
            let lists = [
                &expected.must_page,
                &expected.must_fire,
                &expected.must_not_fire,
                &expected.may_page,
            ];
            let [pages, tickets, forbidden, allowed] = lists.map(list);
            [
                expected.situation.to_string(),
                pages,
                tickets,
                forbidden,
                allowed,
                result.to_owned(),
                file,
            ]
        });
        self.table(None, &head, rows);
    }
}

fn signature(report: &DrillReport) -> String {
    match (&report.signature, &report.not_signed_because) {
        (Some(of), _) => text!(
            "{} signed the report at {}, and attested its state digest {} at log index {}",
            of.node,
            of.signed_at,
            of.state_sha256,
            of.log_index
        ),
        (None, Some(why)) => text!("no node has signed the report: {why}"),
        (None, None) => "no node was asked to sign the report".to_owned(),
    }
}
