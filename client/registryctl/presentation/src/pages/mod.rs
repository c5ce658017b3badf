//! The documentation pages that are embedded in the program, so that they are available without the
//! repository.

mod plain;

use self::plain::plain;
use crate::language::{self, Language};

/// A page of the manual.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Page {
    /// The argument of `registryctl runbook` that selects the page.
    pub name: &'static str,
    /// The page's path in the repository.
    path: &'static str,
    markdown: &'static str,
    /// The page's Chinese translation. Only runbooks have one.
    chinese: Option<&'static str>,
}

macro_rules! pages {
    ($($name:literal $path:literal)*) => {
        &[$(Page {
            name: $name,
            path: $path,
            markdown: include_str!(concat!("../../../../../", $path)),
            chinese: None,
        }),*]
    };
}

macro_rules! runbooks {
    ($($name:literal)*) => {
        &[$(Page {
            name: $name,
            path: concat!("docs/runbooks/", $name, ".md"),
            markdown: include_str!(concat!("../../../../../docs/runbooks/", $name, ".md")),
            chinese: Some(include_str!(concat!("../../../../../docs/zh/runbooks/", $name, ".md"))),
        }),*]
    };
}

/// The runbooks, most urgent first, in the order of `docs/runbooks/README.md`.
pub const RUNBOOKS: &[Page] = runbooks! {
    "paged"
    "commits-stall"
    "city-lost"
    "city-cut-off"
    "ledger-split"
    "link-unstable"
    "membership-wrong"
    "restore-from-backup"
    "member-unreachable"
    "member-lags"
    "node-replaced"
    "disk"
    "memory"
    "clock-stepped"
    "ledger-time-ahead"
    "data-damaged"
    "clock-wrong"
    "requests-fail"
    "day-late"
    "calendar-missing"
    "ledger-fault"
    "bank-short"
    "bridge-waits"
    "backup-behind"
    "heartbeat-too-short"
    "switchover"
    "rolling-upgrade"
    "city-maintenance"
    "city-returns"
    "certificates"
    "checkpoints"
    "sealed-override"
};

/// The pages of the manual that are not runbooks, but that runbooks link to.
pub const BACKGROUND: &[Page] = pages! {
    "operation" "docs/operation/two-cities.md"
    "alarms" "docs/reference/alarms.md"
    "configuration" "docs/reference/configuration.md"
    "install" "docs/operation/install.md"
    "topology" "docs/reference/topology.md"
    "limits" "docs/reference/limits.md"
    "backup" "docs/operation/backup.md"
    "drills" "docs/operation/drills.md"
    "damage" "docs/operation/damage.md"
    "access" "docs/reference/access.md"
    "commands" "docs/guides/registryctl.md"
    "formats" "docs/formats.md"
};

impl Page {
    /// Finds a page by its name, by its path as given in alarms and monitoring rules, by an
    /// alarm code, or by the name of an alert.
    pub fn find(asked: &str) -> Option<Self> {
        let name = asked.rsplit('/').next().unwrap_or(asked);
        let name = name.strip_suffix(".md").unwrap_or(name).to_lowercase();
        let all = || RUNBOOKS.iter().chain(BACKGROUND);
        all()
            .find(|page| page.path == asked || page.name == name)
            .copied()
            .or_else(|| of_alarm(asked))
            .or_else(|| of_alert(asked))
    }

    /// Returns the Markdown in the user's language, or in English if there is no translation.
    fn told(self) -> &'static str {
        match language::chosen() {
            Language::En => self.markdown,
            Language::Zh => self.chinese.unwrap_or(self.markdown),
        }
    }

    /// Returns the page's first heading.
    pub fn title(self) -> &'static str {
        self.told().lines().next().unwrap_or_default().trim_start_matches('#').trim()
    }

    /// Returns the page's text, with links replaced by the commands that print their targets.
    pub fn text(self) -> String {
        let text = plain(self.told());
        // Drop HTML comments. They record which English version a page was translated from, which
        // only maintainers need.
        let lines = text.lines().filter(|line| !line.starts_with("<!--"));
        lines.flat_map(|line| [line, "\n"]).collect()
    }
}

/// Returns the runbook that the table of alarms links for an alarm code.
fn of_alarm(code: &str) -> Option<Page> {
    let alarms = BACKGROUND.iter().find(|page| page.name == "alarms")?;
    let row = format!("| `{}` | ", code.to_uppercase());
    let row = alarms.markdown.lines().find_map(|line| line.strip_prefix(&row))?;
    let (_, link) = row.split_once("](../runbooks/")?;
    let (name, _) = link.split_once(".md)")?;
    RUNBOOKS.iter().find(|page| page.name == name).copied()
}

/// Returns the runbook that the rules for Prometheus name for an alert.
fn of_alert(name: &str) -> Option<Page> {
    let rules = include_str!("../../../../../deploy/prometheus/registry.rules.yml");
    let (_, rule) = rules.split_once(&(format!(r"- alert: {name}") + "\n"))?;
    let path = rule.split_once("runbook: ")?.1.lines().next()?;
    RUNBOOKS.iter().find(|page| page.path == path).copied()
}

/// Returns the text of a table cell or a sentence without Markdown links.
pub fn sentence(markdown: &str) -> String {
    plain(markdown)
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
