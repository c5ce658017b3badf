//! Progress bars, on a terminal only.

use indicatif::{ProgressBar, ProgressStyle};
use registry_client::workflow::{SettleProgress, Stage};

/// Creates a progress bar on standard error. It is drawn only if standard error is a terminal.
pub fn bar(what: &'static str) -> ProgressBar {
    let style =
        ProgressStyle::with_template("{prefix:>12} {wide_bar} {human_pos}/{human_len} {eta}");
    let bar = ProgressBar::new(0).with_prefix(what);
    match style {
        Ok(style) => bar.with_style(style),
        Err(_) => bar,
    }
}

/// The progress bars of a settlement run, one for each stage that processes trades.
#[derive(Default)]
pub struct StageBars {
    current: Option<(Stage, ProgressBar)>,
}

impl StageBars {
    pub fn show(&mut self, progress: SettleProgress) {
        let running = self.current.as_ref().is_some_and(|(stage, _)| *stage == progress.stage);
        if !running {
            self.finish();
            if progress.total > 0 {
                self.current = Some((progress.stage, bar(progress.stage.as_str())));
            }
        }
        if let Some((_, bar)) = &self.current {
            bar.set_length(progress.total);
            bar.set_position(progress.done);
        }
    }

    pub fn finish(&mut self) {
        if let Some((_, bar)) = self.current.take() {
            bar.finish();
        }
    }
}
