//! The manual's pages that the program carries: whoever installed it alone has them too.

mod plain;

use self::plain::plain;
use crate::language::{self, Language};

/// A page of the manual.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Page {
    /// What is typed behind `registryctl runbook`.
    pub(crate) name: &'static str,
    /// Where it is in the repository.
    path: &'static str,
    markdown: &'static str,
    /// Of the runbooks.
    chinese: Option<&'static str>,
}

macro_rules! pages {
    ($($name:literal $path:literal)*) => {
        &[$(Page {
            name: $name,
            path: $path,
            markdown: include_str!(concat!("../../../../", $path)),
            chinese: None,
        }),*]
    };
}

macro_rules! runbooks {
    ($($name:literal)*) => {
        &[$(Page {
            name: $name,
            path: concat!("docs/runbooks/", $name, ".md"),
            markdown: include_str!(concat!("../../../../docs/runbooks/", $name, ".md")),
            chinese: Some(include_str!(concat!("../../../../docs/zh/runbooks/", $name, ".md"))),
        }),*]
    };
}

/// What to do, the most urgent first, as `docs/runbooks/README.md` has it.
pub(crate) const RUNBOOKS: &[Page] = runbooks! {
    "commits-stall"
    "city-lost"
    "city-cut-off"
    "membership-wrong"
    "restore-from-backup"
    "member-unreachable"
    "member-lags"
    "node-replaced"
    "disk"
    "clock-wrong"
    "requests-fail"
    "day-late"
    "calendar-missing"
    "ledger-fault"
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

/// What the runbooks lean on.
pub(crate) const BACKGROUND: &[Page] = pages! {
    "operation" "docs/operation/two-cities.md"
    "configuration" "docs/reference/configuration.md"
    "install" "docs/operation/install.md"
    "limits" "docs/reference/limits.md"
    "backup" "docs/operation/backup.md"
    "drills" "docs/operation/drills.md"
    "access" "docs/reference/access.md"
    "commands" "docs/guides/registryctl.md"
    "formats" "docs/formats.md"
};

impl Page {
    /// By name, by path as alarms and rules of monitoring have it, or by an alarm's code.
    pub(crate) fn find(asked: &str) -> Option<Self> {
        let name = asked.rsplit('/').next().unwrap_or(asked);
        let name = name.strip_suffix(".md").unwrap_or(name).to_lowercase();
        let all = || RUNBOOKS.iter().chain(BACKGROUND);
        all()
            .find(|page| page.path == asked || page.name == name)
            .copied()
            .or_else(|| of_alarm(asked))
    }

    /// In the language that is read, if there is one.
    fn told(self) -> &'static str {
        match language::chosen() {
            Language::En => self.markdown,
            Language::Zh => self.chinese.unwrap_or(self.markdown),
        }
    }

    /// Its first heading.
    pub(crate) fn title(self) -> &'static str {
        self.told().lines().next().unwrap_or_default().trim_start_matches('#').trim()
    }

    /// The page with links that lead to something here.
    pub(crate) fn text(self) -> String {
        let text = plain(self.told());
        // What it was made from is for whoever keeps both up to date.
        let lines = text.lines().filter(|line| !line.starts_with("<!--"));
        lines.flat_map(|line| [line, "\n"]).collect()
    }
}

/// The runbook of an alarm, as the table of alarms has it.
fn of_alarm(code: &str) -> Option<Page> {
    let operation = BACKGROUND.iter().find(|page| page.name == "operation")?;
    let row = format!("| `{}` | ", code.to_uppercase());
    let row = operation.markdown.lines().find_map(|line| line.strip_prefix(&row))?;
    let (_, link) = row.split_once("](../runbooks/")?;
    let (name, _) = link.split_once(".md)")?;
    RUNBOOKS.iter().find(|page| page.name == name).copied()
}

/// The roles that may make a call, as the table of access has them.
pub(crate) fn roles_of(rpc: &str) -> Option<Vec<&'static str>> {
    let table = Page::find("access")?.markdown;
    let cells = |begin: &str| {
        let row = table.lines().find(|line| line.starts_with(begin))?;
        Some(row.split('|').skip(2).map(str::trim))
    };
    let row = cells("| RPC ")?.zip(cells(&format!("| `{rpc}`"))?);
    Some(
        row.filter(|(_, may)| may.starts_with(char::is_alphabetic)).map(|(role, _)| role).collect(),
    )
}

/// The text of a cell or sentence without its marks of a link.
pub(crate) fn sentence(markdown: &str) -> String {
    plain(markdown)
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
