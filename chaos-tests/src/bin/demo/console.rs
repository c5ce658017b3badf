//! Prints the demo's headings, tables and progress lines.

use std::io::{IsTerminal as _, Write as _};
use std::time::{Duration, Instant};

use comfy_table::{CellAlignment, LineStyle, Table, TableStyle};

/// Minimum time between two redraws of the progress line on a terminal.
const REDRAW_INTERVAL: Duration = Duration::from_millis(80);
/// Minimum time between two progress lines when the output is not a terminal. It keeps logs short.
const LINE_INTERVAL: Duration = Duration::from_secs(2);

/// The demo's standard output, with at most one active progress line.
#[derive(Debug)]
pub(crate) struct Console {
    started: Instant,
    terminal: bool,
    stage: String,
    stage_started: Instant,
    stage_ended: Instant,
    last_shown: Option<Instant>,
}

impl Console {
    pub(crate) fn new() -> Self {
        let now = Instant::now();
        Self {
            started: now,
            terminal: std::io::stdout().is_terminal(),
            stage: String::new(),
            stage_started: now,
            stage_ended: now,
            last_shown: None,
        }
    }

    /// Returns the time since the demo started.
    pub(crate) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    /// Prints one line.
    pub(crate) fn say(&self, line: &str) {
        write(&format!("{line}\n"));
    }

    /// Prints a step's heading, with the time since the demo started.
    pub(crate) fn heading(&mut self, text: &str) {
        self.stage_ended = Instant::now();
        write(&format!("\n[{:5.1} s] {text}\n", self.elapsed().as_secs_f64()));
    }

    /// Prints the progress of a stage. Each new stage starts a new line.
    pub(crate) fn progress(&mut self, stage: &str, done: u64, total: u64) {
        let now = Instant::now();
        if stage != self.stage {
            stage.clone_into(&mut self.stage);
            // A stage may first report when it has already finished, so measure its duration from
            // the end of the previous stage.
            self.stage_started = self.stage_ended;
            self.last_shown = None;
        }
        let ended = done >= total;
        if ended {
            self.stage_ended = now;
        }
        let interval = if self.terminal { REDRAW_INTERVAL } else { LINE_INTERVAL };
        // Limit the update rate. A short stage prints only its final line.
        let since = self.last_shown.unwrap_or(self.stage_started);
        if !ended && now.duration_since(since) < interval {
            return;
        }
        self.last_shown = Some(now);
        let seconds = now.duration_since(self.stage_started).as_secs_f64();
        let counts = match total {
            0 => format!("{stage:<28} {:>22}", ""),
            _ => format!("{stage:<28} {:>9} of {:>9}", grouped(done), grouped(total)),
        };
        match (self.terminal, ended) {
            (true, false) => write(&format!("\r  {counts}\x1b[K")),
            (true, true) => write(&format!("\r  {counts}   {seconds:.1} s\x1b[K\n")),
            (false, false) => write(&format!("  {counts}\n")),
            (false, true) => write(&format!("  {counts}   {seconds:.1} s\n")),
        }
    }

    /// Prints a table. The first column is left-aligned, and the other columns are right-aligned.
    pub(crate) fn table(&self, header: &[&str], rows: Vec<Vec<String>>) {
        let mut table = Table::new();
        table.set_header(header).add_rows(rows);
        table.load_style(
            TableStyle::new().header_separator(LineStyle::none().fill('─').junction('─')),
        );
        for column in table.column_iter_mut().skip(1) {
            column.set_cell_alignment(CellAlignment::Right);
        }
        write(&format!("{table}\n"));
    }
}

/// Formats a number with thousands separators, such as `1,234,567` or `-1,234.50`.
pub(crate) fn grouped(number: impl ToString) -> String {
    let text = number.to_string();
    let (sign, rest) = text.strip_prefix('-').map_or(("", text.as_str()), |rest| ("-", rest));
    let (whole, decimals) =
        rest.split_once('.').map_or((rest, None), |(whole, decimals)| (whole, Some(decimals)));
    let mut out = sign.to_owned();
    for (position, digit) in whole.chars().enumerate() {
        if position > 0 && (whole.len() - position).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    if let Some(decimals) = decimals {
        out.push('.');
        out.push_str(decimals);
    }
    out
}

/// Prints one line to standard error.
pub(crate) fn complain(text: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{text}");
}

fn write(text: &str) {
    let mut out = std::io::stdout().lock();
    // Ignore write errors: a closed pipe must not prevent the demo from cleaning up.
    let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
}

#[cfg(test)]
mod tests {
    use super::grouped;

    #[test]
    fn digits_are_grouped_from_the_point() {
        for (number, text) in
            [("1", "1"), ("123", "123"), ("1234", "1,234"), ("-1234567.80", "-1,234,567.80")]
        {
            assert_eq!(grouped(number), text);
        }
    }
}
