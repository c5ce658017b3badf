//! The report as a page that needs nothing else.

use std::collections::BTreeMap;

use maud::{DOCTYPE, Html, html};

use super::{Evidence, Findings};

const STYLE: Html = Html::from_already_escaped_const("
body { font: 15px/1.45 Helvetica, Arial, sans-serif; max-width: 76em; margin: 2em auto; padding: 0 1em;
  background: #fbfbf9; color: #223344; }
table { border-collapse: collapse; margin: 1em 0; }
th, td { text-align: left; padding: .25em 1em .25em 0; border-bottom: 1px solid #dfe3e6; }
td.number { text-align: right; font-variant-numeric: tabular-nums; }
.bad { color: #b00020; font-weight: bold; } p.bad { white-space: pre-wrap; max-width: 60em; } .columns { display: flex; gap: 4em; flex-wrap: wrap; }
@media (prefers-color-scheme: dark) { body { background: #14181c; color: #e4e9ee; }
  th, td { border-color: #2b333a; } .bad { color: #ff8a80; } }
");

pub(super) fn of(evidence: &Evidence, timeline: &str) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head { meta charset="utf-8"; title { "Reliability" } style { (STYLE) } }
            body {
                h1 { "Reliability" }
                (findings(evidence))
                div.columns { (runs(evidence)) }
                @if !evidence.planted.is_empty() { (planted(evidence)) }
                (Html::from_already_escaped(timeline.to_owned()))
            }
        }
    };
    page.into_string()
}

fn runs(evidence: &Evidence) -> Html {
    html! {
        @if let Some(part) = &evidence.processes {
            section {
                h2 { "Real processes" }
                p { (part.run) }
                p { (format!("{:.1} minutes, {} questions answered", part.minutes, part.operations)) }
                (outcome(part.failed.as_ref(), &part.faults))
                @for kind in &part.skipped { p { "skipped: " (kind) } }
            }
        }
        @if let Some(part) = &evidence.simulation {
            section {
                h2 { "Simulation" }
                p { (part.run) }
                p {
                    (part.seeds) " seeds, " (part.simulated_s) " s simulated, "
                    (part.operations) " operations compared"
                }
                (outcome(part.failed.as_ref(), &part.faults))
            }
        }
    }
}

fn planted(evidence: &Evidence) -> Html {
    html! {
        h2 { "Faults planted in the registry" }
        table {
            tr { @for title in ["fault", "caught", "seed", "seconds", "shown by"] { th { (title) } } }
            @for planted in &evidence.planted {
                tr {
                    td { (planted.name) }
                    td { @if planted.caught { "yes" } @else { span.bad { "no" } } }
                    td.number { (planted.seed) }
                    td.number { (format!("{:.1}", planted.seconds)) }
                    td { (planted.shown_by) }
                }
            }
        }
    }
}

fn findings(evidence: &Evidence) -> Html {
    let Findings { lost, duplicated, wrong_reads, divergent } = evidence.wrong;
    let rows = [
        ("acknowledged and lost", lost),
        ("done twice", duplicated),
        ("wrong reads", wrong_reads),
        ("divergent states", divergent),
    ];
    html! {
        table {
            @for (what, count) in rows {
                tr {
                    td { (what) }
                    td.number.bad[count > 0] {
                        @if count == 0 && evidence.is_unfinished() { "?" } @else { (count) }
                    }
                }
            }
        }
    }
}

fn outcome(failure: Option<&String>, faults: &BTreeMap<String, u64>) -> Html {
    html! {
        @if let Some(why) = failure { p.bad { "failed: " (why) } }
        table {
            tr { th { "fault" } th { "times" } }
            @for (kind, count) in faults { tr { td { (kind) } td.number { (count) } } }
            tr { th { "all" } td.number { (faults.values().sum::<u64>()) } }
        }
    }
}
