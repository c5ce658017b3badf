//! The meaning and remedy of each reason code, parsed from `docs/reference/errors.md`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::language::{self, Language};
use crate::pages;

const PAGE: &str = include_str!("../../../../docs/reference/errors.md");
const PAGE_ZH: &str = include_str!("../../../../docs/zh/reference/errors.md");

/// The documentation of one reason code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explained {
    /// The gRPC status code, or `None` for a reason code that only the client programs produce.
    pub code: Option<&'static str>,
    pub meaning: String,
    /// The remedy for the error. It is empty for a reason code that only client programs produce,
    /// because their `meaning` already includes the remedy.
    pub remedy: String,
}

/// The documentation by reason code, in the user's language.
static EXPLAINED: LazyLock<BTreeMap<&str, Explained>> = LazyLock::new(|| {
    let page = match language::chosen() {
        Language::En => PAGE,
        Language::Zh => PAGE_ZH,
    };
    given_by_nodes(page).chain(given_by_programs(page)).collect()
});

/// Parses the table in `errors.md` that lists the nodes' reason codes. Its columns are the reason
/// code, the gRPC code, the meaning and the remedy.
fn given_by_nodes(page: &'static str) -> impl Iterator<Item = (&'static str, Explained)> {
    page.lines().filter_map(|line| {
        let mut cells = line.strip_prefix("| `")?.trim_end_matches(" |").split(" | ");
        let reason = cells.next()?.trim_end_matches('`');
        let (code, meaning) = (cells.next(), pages::sentence(cells.next()?));
        Some((reason, Explained { code, meaning, remedy: pages::sentence(cells.next()?) }))
    })
}

/// Parses the bullet lists in `errors.md`, which describe the reason codes of the client library
/// and of this program. A code that nodes also return is skipped, because its table row takes
/// precedence.
fn given_by_programs(page: &'static str) -> impl Iterator<Item = (&'static str, Explained)> {
    let is_given_by_nodes = |reason: &str| page.contains(&format!("\n| `{reason}` | "));
    page.lines().filter_map(move |line| {
        let (reason, meaning) = line.strip_prefix("- `")?.split_once('`')?;
        let meaning = meaning.strip_prefix(": ").or_else(|| meaning.strip_prefix('：'))?;
        let is_code = reason.bytes().all(|b| b.is_ascii_uppercase() || b == b'_');
        let meaning = pages::sentence(meaning);
        let explained = Explained { code: None, meaning, remedy: String::new() };
        (is_code && !is_given_by_nodes(reason)).then_some((reason, explained))
    })
}

/// Returns the remedy for a reason code from a node.
pub fn remedy(reason: &str) -> Option<&'static str> {
    let remedy = EXPLAINED.get(reason)?.remedy.as_str();
    (!remedy.is_empty()).then_some(remedy)
}

/// Returns the documentation of one reason code.
pub fn explained(reason: &str) -> Option<(&'static str, &'static Explained)> {
    EXPLAINED.get_key_value(reason).map(|(reason, explained)| (*reason, explained))
}

/// Returns every documented reason code, in alphabetical order.
pub fn all() -> impl Iterator<Item = (&'static str, &'static Explained)> {
    EXPLAINED.iter().map(|(reason, explained)| (*reason, explained))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_row_of_the_page_is_found() {
        let table_rows = PAGE.lines().filter(|line| line.starts_with("| `")).count();
        assert!(table_rows > 100, "{table_rows} rows");
        assert_eq!(given_by_nodes(PAGE).count(), table_rows);
    }

    #[test]
    fn what_the_page_says_is_said() {
        let plain = "Approve, decline or withdraw some open proposals first.";
        assert_eq!(remedy("TOO_MANY_PROPOSALS"), Some(plain));
        let linked =
            "Use a valid TLS certificate. For its requirements, see `registryctl runbook access`.";
        assert_eq!(remedy("NO_IDENTITY"), Some(linked));
        assert_eq!(remedy("NO_SUCH_REASON"), None);
    }
}
