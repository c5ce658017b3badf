//! Faults above the latency of the same time, as one SVG drawing. It follows the reader's
//! choice of light or dark.

use std::collections::BTreeMap;
use std::time::Duration;

use registry_chaos_tests::latency::percentile_ms;
use svg::node::element::{Path, Rectangle, Style, Text};
use svg::{Document, Node as _};

/// What happened when, since the beginning.
#[derive(Clone, Debug, Default)]
pub struct Timeline {
    /// Faults.
    pub spans: Vec<Span>,
    /// When each answer came, and how long it took.
    pub answers: Vec<(Duration, Duration)>,
}

/// A fault from its beginning to its end.
#[derive(Clone, Debug)]
pub struct Span {
    pub kind: String,
    pub from: Duration,
    pub to: Duration,
    /// Whether it was felt.
    pub bit: bool,
}

const WIDTH: f64 = 1_200.0;
/// Kinds are named on the left of it.
const LEFT: f64 = 230.0;
const RIGHT: f64 = 1_180.0;
const TOP: f64 = 60.0;
/// Of a kind.
const ROW: f64 = 16.0;
/// Of the latencies.
const PLOT: f64 = 220.0;
/// Latencies from a tenth of a millisecond to a hundred seconds.
const POWERS: (i32, i32) = (-1, 5);

const STYLE: &str = "
svg { font-family: Helvetica, Arial, sans-serif; font-size: 12px; }
.ground { fill: #fbfbf9; } .ink { fill: #223344; } .soft { fill: #556677; }
.title { font-size: 15px; font-weight: bold; }
.grid { stroke: #dfe3e6; } .fault { fill: #c24e00; } .unfelt { fill: none; stroke: #c24e00; }
.line { fill: none; stroke-width: 1.2; } .p50 { stroke: #00795a; } .p99 { stroke: #0067b1; }
@media (prefers-color-scheme: dark) {
.ground { fill: #14181c; } .ink { fill: #e4e9ee; } .soft { fill: #a3b0bc; }
.grid { stroke: #2b333a; } .fault { fill: #f29a4a; } .unfelt { stroke: #f29a4a; }
.p50 { stroke: #3cc79b; } .p99 { stroke: #5cb3f2; }
}
";

impl Timeline {
    /// The text of an SVG file; empty when nothing happened.
    #[must_use]
    pub fn draw(&self) -> String {
        if self.spans.is_empty() && self.answers.is_empty() {
            return String::new();
        }
        let ends = self.spans.iter().map(|span| span.to);
        let last = ends.chain(self.answers.iter().map(|(at, _)| *at)).max().unwrap_or_default();
        let x =
            |at: Duration| LEFT + (RIGHT - LEFT) * at.as_secs_f64() / last.as_secs_f64().max(1.0);
        let mut kinds: BTreeMap<&str, Vec<&Span>> = BTreeMap::new();
        for span in &self.spans {
            kinds.entry(&span.kind).or_default().push(span);
        }
        let plot_top = TOP + ROW * kinds.len() as f64 + 40.0;
        let bottom = plot_top + PLOT;
        let mut out = Document::new()
            .set("viewBox", (0, 0, WIDTH, bottom + 50.0))
            .set("role", "img")
            .set("aria-label", "Faults and latency over time")
            .add(Style::new(STYLE))
            .add(
                Rectangle::new().set("class", "ground").set("width", "100%").set("height", "100%"),
            );
        text(&mut out, (20.0, 30.0), "title ink", "start", "Faults, and how long answers took");
        for (row, (kind, spans)) in kinds.iter().enumerate() {
            let y = TOP + ROW * row as f64;
            text(&mut out, (LEFT - 10.0, y + 9.0), "soft", "end", kind);
            for span in spans {
                let (from, to) = (x(span.from), x(span.to));
                let class = if span.bit { "fault" } else { "unfelt" };
                let bar = Rectangle::new().set("class", class).set("y", y).set("height", 10);
                let width = format!("{:.1}", (to - from).max(1.0));
                out.append(bar.set("x", format!("{from:.1}")).set("width", width));
            }
        }
        let y = |ms: f64| {
            let (low, high) = (f64::from(POWERS.0), f64::from(POWERS.1));
            let share = (ms.max(1e-9).log10().clamp(low, high) - low) / (high - low);
            bottom - PLOT * share
        };
        for power in POWERS.0..=POWERS.1 {
            let ms = 10_f64.powi(power);
            line(&mut out, "grid", &[(LEFT, y(ms)), (RIGHT, y(ms))]);
            text(&mut out, (LEFT - 10.0, y(ms) + 4.0), "soft", "end", &format!("{ms} ms"));
        }
        for tenth in 0..=10 {
            let at = last * tenth / 10;
            text(&mut out, (x(at), bottom + 20.0), "soft", "middle", &clock(at));
        }
        let by_second = self.by_second();
        for (class, share) in [("p99", 0.99), ("p50", 0.5)] {
            let points = by_second.iter().map(|(second, took)| {
                let at = Duration::from_secs(*second) + Duration::from_millis(500);
                (x(at), y(percentile_ms(&mut took.clone(), share)))
            });
            line(&mut out, &format!("line {class}"), &Vec::from_iter(points));
        }
        let legend =
            "a hollow fault was not felt; p50 green, p99 blue, of the answers of each second";
        text(&mut out, (RIGHT, bottom + 40.0), "soft", "end", legend);
        format!("{out}\n")
    }

    fn by_second(&self) -> BTreeMap<u64, Vec<Duration>> {
        let mut by_second: BTreeMap<u64, Vec<Duration>> = BTreeMap::new();
        for (at, took) in &self.answers {
            by_second.entry(at.as_secs()).or_default().push(*took);
        }
        by_second
    }
}

fn clock(at: Duration) -> String {
    format!("{}:{:02}", at.as_secs() / 60, at.as_secs() % 60)
}

fn line(out: &mut Document, class: &str, points: &[(f64, f64)]) {
    let points: Vec<String> = points.iter().map(|(x, y)| format!("{x:.1} {y:.1}")).collect();
    if !points.is_empty() {
        out.append(Path::new().set("class", class).set("d", format!("M{}", points.join(" L"))));
    }
}

fn text(out: &mut Document, (x, y): (f64, f64), class: &str, anchor: &str, text: &str) {
    let text = Text::new(text).set("class", class).set("text-anchor", anchor);
    out.append(text.set("x", format!("{x:.1}")).set("y", format!("{y:.1}")));
}
