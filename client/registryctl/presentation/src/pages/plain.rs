//! Adapts Markdown for a terminal. Only links need to change.

use super::{BACKGROUND, RUNBOOKS};
use crate::say;

/// Replaces each link to an embedded page with the command that prints it. Any other link is
/// replaced by its text.
pub(super) fn plain(markdown: &str) -> String {
    let (mut told, mut rest) = (String::with_capacity(markdown.len()), markdown);
    while let Some(at) = rest.find("](") {
        let (words, link) = (&rest[..at], &rest[at + "](".len()..]);
        let (Some(begin), Some(end)) = (words.rfind('['), link.find(')')) else {
            told.push_str(&rest[..at + "](".len()]);
            rest = link;
            continue;
        };
        told.push_str(&words[..begin]);
        told.push_str(&linked(&words[begin + 1..], &link[..end]));
        rest = &link[end + 1..];
    }
    told + rest
}

fn linked(words: &str, target: &str) -> String {
    let words = words.trim_end_matches(".md");
    match command(target) {
        Some(command) if command.ends_with(&format!(" {words}")) => format!("`{command}`"),
        Some(command) => format!("{words} (`{command}`)"),
        None => words.to_owned(),
    }
}

/// Returns the registryctl command that prints the page to which a Markdown link points.
fn command(target: &str) -> Option<String> {
    let path = target.split('#').next().unwrap_or_default();
    let page = path.strip_suffix(".md")?;
    match page.rsplit('/').next()? {
        "README" => Some("registryctl runbook".to_owned()),
        "errors" => Some("registryctl explain".to_owned()),
        stem => {
            let file = format!("/{stem}.md");
            let page = RUNBOOKS.iter().chain(BACKGROUND).find(|page| page.path.ends_with(&file));
            page.map(|page| say!("registryctl runbook {}", page.name))
        }
    }
}
