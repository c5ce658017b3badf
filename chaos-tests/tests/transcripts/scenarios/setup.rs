//! Starts the cluster that a scenario's `! cluster` step describes.

use anyhow::bail;
use registry_chaos_tests::cluster::{Layout, repository_root};
use registry_chaos_tests::{beijing, opening_market, scratch};

use crate::session::{Programs, Session, parse_time};

/// The evening of a trading day, so that a script can settle that day.
const DEFAULT_TIME: &str = "2026-10-14T18:00:00+08:00";

pub(super) struct Setup {
    layout: Layout,
    has_limits: bool,
    has_market: bool,
    /// `None` means the machine's clock.
    time_ms: Option<i64>,
}

impl Setup {
    pub(super) fn parse(options: &str) -> anyhow::Result<Self> {
        let mut setup = Self {
            layout: Layout::SingleNode,
            has_limits: true,
            has_market: true,
            time_ms: parse_time(DEFAULT_TIME)?,
        };
        for option in options.split_whitespace() {
            match (option, option.split_once('=')) {
                ("six-nodes", _) => setup.layout = Layout::DualCity,
                ("no-limits", _) => setup.has_limits = false,
                ("empty", _) => setup.has_market = false,
                (_, Some(("clock", time))) => setup.time_ms = parse_time(time)?,
                _ => {
                    bail!("unknown option {option}: use empty, no-limits, six-nodes or clock=TIME")
                }
            }
        }
        Ok(setup)
    }

    pub(super) async fn start(&self, name: &str) -> anyhow::Result<Session> {
        let plan = scratch::plan(name, self.layout, |_| {})?.starting_at(self.time_ms);
        let mut session = Session::start_on(plan, Programs::of_this_build()?).await?;
        session.cluster.bootstrap().await?;
        if self.has_market {
            let year = opening_market::open(&session.cluster).await?;
            if self.has_limits {
                opening_market::set_limits(&year).await?;
            }
        }
        if self.time_ms.is_none() {
            beijing::today_with_time_left().await;
        }
        session.variables.start_time_ms = Some(self.time_ms.unwrap_or(beijing::now().0));
        session.variables.set("repository", &repository_root().display());
        session.direct("file document.txt", "A document whose hash is recorded.\n").await?;
        Ok(session)
    }
}
