//! Draws the timeline of a session: the nodes' states, the responses and the drill's steps.

use registry_wording::text;
use svg::node::element::{Circle, Line, Rectangle, Text, Title};
use svg::{Document, Node as _};

use crate::phases::Phases;
use crate::session::{BUCKET_MS, ContestLine, NodeLine, ProbeLine, Session};

const WIDTH: f64 = 1_160.0;
const LABEL: f64 = 150.0;
const ROW: f64 = 22.0;
const BAR: f64 = 14.0;
/// Height reserved for the step numbers.
const TOP: f64 = 38.0;
/// The number of responses per 100 ms at which a bar has its full height.
const FULL: f64 = 40.0;

struct Chart {
    out: Document,
    lasted_ms: f64,
    y: f64,
    translate: fn(&str) -> String,
}

/// Returns the timeline as an SVG element.
pub(super) fn timeline(session: &Session, translate: fn(&str) -> String) -> String {
    let rows = session.nodes.len() + session.probes.len() + session.contest.sides.len();
    let height = TOP + ROW * (rows as f64 + 4.0);
    let lasted_ms = (session.lasted_ms.max(1)) as f64;
    let out = Document::new().set("viewBox", (0, 0, WIDTH + LABEL + 10.0, height));
    let mut chart = Chart { out, lasted_ms, y: TOP, translate };
    chart.measured(session, height);
    chart.phases(session);
    for node in &session.nodes {
        chart.node(node);
    }
    for probe in &session.probes {
        chart.probe(probe);
    }
    chart.traffic(session);
    chart.contest(&session.contest);
    chart.steps(session, height);
    chart.axis(height);
    chart.out.set("role", "img").set("aria-label", "timeline").to_string()
}

impl Chart {
    fn x(&self, at_ms: u64) -> f64 {
        rounded(LABEL + WIDTH * (at_ms as f64 / self.lasted_ms).min(1.0))
    }

    fn span(&self, class: &str, from_ms: u64, until_ms: u64, title: &str) -> Rectangle {
        let x = self.x(from_ms);
        rectangle(class, x, self.x(until_ms) - x).add(Title::new((self.translate)(title)))
    }

    fn bar(&mut self, class: &str, from_ms: u64, until_ms: u64, title: &str) {
        let bar = self.span(class, from_ms, until_ms, title);
        self.out.append(bar.set("y", self.y).set("height", BAR));
    }

    fn label(&mut self, text: &str) {
        self.out.append(Text::new((self.translate)(text)).set("x", 0).set("y", self.y + BAR - 3.0));
    }

    /// Draws a background band for each period in which an interruption was measured.
    fn measured(&mut self, session: &Session, height: f64) {
        for of in &session.measured {
            let title = text!("{}: the service was interrupted for {} ms", of.event, of.rto_ms);
            let band = self.span("measured", of.from_ms, of.until_ms, &title);
            self.out.append(band.set("y", 14).set("height", height - ROW - 14.0));
        }
    }

    fn phases(&mut self, session: &Session) {
        self.label("fault to recovery");
        for (phase, from_ms, until_ms) in session.phases.iter().flat_map(Phases::spans) {
            self.bar(phase, from_ms, until_ms, &format!(r"{} ms", until_ms - from_ms));
        }
        self.y += ROW;
    }

    fn traffic(&mut self, session: &Session) {
        self.label("clients' bookings");
        for (at_ms, events) in &session.traffic.arrived {
            self.bar("granted", *at_ms, at_ms + BUCKET_MS, &events.to_string());
        }
        self.y += ROW;
    }

    fn node(&mut self, node: &NodeLine) {
        self.label(&format!("{} ({})", node.name, node.city));
        let ends = node.changes.iter().skip(1).map(|change| change.at_ms);
        let ends = ends.chain([self.lasted_ms as u64]);
        for (change, until_ms) in node.changes.iter().zip(ends) {
            self.bar(change.state, change.at_ms, until_ms, &change.more);
        }
        self.y += ROW;
    }

    fn probe(&mut self, probe: &ProbeLine) {
        self.label(&text!("probe in {}", probe.city));
        let width = WIDTH * BUCKET_MS as f64 / self.lasted_ms;
        for (at_ms, writes, reads, failed) in &probe.answered {
            let height = BAR * (f64::from(writes + reads) / FULL).min(1.0);
            let class = if *failed > 0 { "failed" } else { "answered" };
            let height = if *failed > 0 { BAR } else { height.max(1.0) };
            let bar = rectangle(class, self.x(*at_ms), width).set("height", rounded(height));
            self.out.append(bar.set("y", rounded(self.y + BAR - height)));
        }
        for (from_ms, until_ms) in &probe.gaps_ms {
            let title = text!("no write was acknowledged for {} ms", until_ms - from_ms);
            self.bar("gap", *from_ms, *until_ms, &title);
        }
        self.y += ROW;
    }

    fn contest(&mut self, contest: &ContestLine) {
        for side in &contest.sides {
            self.label(&text!("same ids in {}", side.city));
            for (at_ms, granted) in &side.asked {
                let (x, y) = (self.x(*at_ms), self.y + BAR / 2.0);
                let class = if *granted { "granted" } else { "refused" };
                let dot = Circle::new().set("class", class).set("r", 1.6);
                self.out.append(dot.set("cx", x).set("cy", y));
            }
            self.y += ROW;
        }
    }

    fn steps(&mut self, session: &Session, height: f64) {
        for (number, step) in session.steps.iter().enumerate() {
            let (x, number) = (self.x(step.at_ms), number + 1);
            // Alternate between three heights, so that adjacent numbers do not overlap.
            let y = 11 + (number % 3) * 10;
            let line = Line::new().set("class", "step").set("x1", x).set("x2", x);
            self.out.append(line.set("y1", y).set("y2", height - ROW));
            let text = Text::new(number.to_string()).add(Title::new((self.translate)(&step.what)));
            self.out.append(text.set("class", "number").set("x", x).set("y", y));
        }
    }

    fn axis(&mut self, height: f64) {
        let seconds = self.lasted_ms / 1_000.0;
        let every = [0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 300.0, 900.0];
        let every = every.into_iter().find(|every| seconds / every <= 12.0).unwrap_or(3_600.0);
        let mut at = 0.0;
        while at <= seconds {
            let x = rounded(LABEL + WIDTH * at / seconds);
            let text = Text::new(format!("{at} s")).set("class", "axis");
            self.out.append(text.set("x", x).set("y", height - 6.0));
            at += every;
        }
    }
}

/// Creates a rectangle that is at least one unit wide, so that it stays visible.
fn rectangle(class: &str, x: f64, width: f64) -> Rectangle {
    Rectangle::new().set("class", class).set("x", x).set("width", rounded(width.max(1.0)))
}

/// Rounds to one decimal place, because more digits would only enlarge the page.
fn rounded(length: f64) -> f64 {
    (length * 10.0).round() / 10.0
}
