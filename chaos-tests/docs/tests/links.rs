//! Every relative link in the repository's Markdown files leads to an existing file and heading.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

/// Folders that hold build output or installed packages.
const SKIPPED: [&str; 3] = ["target", "node_modules", ".git"];

fn find_pages(folder: &Path, pages: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        let path = entry.path();
        let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
        if is_folder && !SKIPPED.iter().any(|name| entry.file_name() == *name) {
            find_pages(&path, pages);
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
}

/// Returns the anchor that GitHub gives a heading.
fn slug(heading: &str) -> String {
    let is_kept = |c: &char| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_');
    heading.to_lowercase().chars().filter(is_kept).collect::<String>().replace(' ', "-")
}

/// Returns a page's anchors and the targets of its links and images.
fn parse(page: &Path) -> (BTreeSet<String>, Vec<String>) {
    let text = fs::read_to_string(page).expect("a page");
    let (mut anchors, mut links) = (BTreeSet::new(), Vec::new());
    let mut occurrences: BTreeMap<String, usize> = BTreeMap::new();
    let mut heading = String::new();
    for event in Parser::new_ext(&text, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                links.push(dest_url.to_string());
            }
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading.push_str(&text),
            Event::End(TagEnd::Heading(_)) => {
                let slug = slug(&heading);
                let earlier = occurrences.entry(slug.clone()).or_default();
                anchors.insert(if *earlier == 0 { slug } else { format!("{slug}-{earlier}") });
                *earlier += 1;
            }
            _ => {}
        }
    }
    (anchors, links)
}

/// Returns the number of relative links below `root`, and the broken links among them.
fn check_links(root: &Path) -> (usize, Vec<String>) {
    let root = root.canonicalize().expect("a folder");
    let mut pages = Vec::new();
    find_pages(&root, &mut pages);
    let pages: BTreeMap<_, _> = pages.iter().map(|page| (page.clone(), parse(page))).collect();
    let (mut count, mut broken) = (0, Vec::new());
    for (page, (_, links)) in &pages {
        for link in links.iter().filter(|link| !link.contains("://")) {
            count += 1;
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            let works = target.canonicalize().is_ok_and(|target| {
                let has_anchor = pages.get(&target).is_some_and(|page| page.0.contains(anchor));
                target.starts_with(&root) && (anchor.is_empty() || has_anchor)
            });
            if !works {
                let name = page.strip_prefix(&root).expect("below the root");
                broken.push(format!("{}: {link}", name.display()));
            }
        }
    }
    (count, broken)
}

#[test]
fn every_link_of_the_manual_works() {
    let (count, broken) = check_links(&registry_docs::repository());
    assert!(count > 500, "only {count} links were found");
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn a_missing_file_or_heading_is_reported() {
    let folder = tempfile::tempdir().expect("a folder");
    let links =
        "[a](b.md#repos-碳回购) [b](b.md#steps-1) [c](b.md#steps-2) [d](c.md) [e](#a) `[f](g)`";
    fs::write(folder.path().join("a.md"), format!("# A\n\n{links}\n")).expect("written");
    fs::write(folder.path().join("b.md"), "# Repos (碳回购)\n## Steps\n## Steps\n")
        .expect("written");
    let (count, broken) = check_links(folder.path());
    assert_eq!(count, 5);
    assert_eq!(broken, ["a.md: b.md#steps-2", "a.md: c.md"]);
}
