//! The pages that people read in Chinese say what the English ones say.
//!
//! Nobody can test a translation. What is tested is that each page has one, with the same
//! sections, commands, tables and links, and that it was looked at after the English page
//! last changed: its last line has a hash of every English section. When one of them
//! changed, bring the Chinese section up to date, then have the hashes written anew:
//! `WRITE_PAGES=1 make test ARGS=pages`.

use std::fs;
use std::path::{Path, PathBuf};

use registry_client::hex;
use sha2::{Digest as _, Sha256};

/// Below `docs`; the Chinese page has the same path below `docs/zh`.
const PAGES: [&str; 13] = [
    "concepts.md",
    "controls.md",
    "getting-started/desktop.md",
    "getting-started/first-hour.md",
    "guides/bank.md",
    "guides/exchange.md",
    "guides/files.md",
    "guides/firm.md",
    "guides/forms.md",
    "guides/officer.md",
    "guides/province.md",
    "integration/sandbox.md",
    "reference/errors.md",
];
const FOLDERS: [&str; 2] = ["market", "runbooks"];
const MADE_FROM: &str = "<!-- made from ";

fn docs() -> PathBuf {
    PathBuf::from("../../../docs")
}

fn pages() -> Vec<String> {
    let mut pages: Vec<String> = PAGES.iter().map(|page| (*page).to_owned()).collect();
    for folder in FOLDERS {
        let names = fs::read_dir(docs().join(folder)).expect("a folder of pages");
        let names = names.map(|entry| entry.expect("readable").file_name());
        pages.extend(names.map(|name| format!("{folder}/{}", name.to_string_lossy())));
    }
    pages.sort_unstable();
    pages
}

/// What a section has in both languages.
#[derive(Debug, Default, PartialEq, Eq)]
struct Shape {
    level: usize,
    /// Without their comments.
    commands: Vec<String>,
    table_rows: usize,
    items: usize,
    links: Vec<String>,
}

/// Each section with its heading.
fn sections(page: &str) -> Vec<String> {
    let (mut sections, mut is_code) = (vec![String::new()], false);
    for line in page.lines().filter(|line| !line.starts_with(MADE_FROM)) {
        is_code ^= line.trim_start().starts_with("```");
        if line.starts_with('#') && !is_code {
            sections.push(String::new());
        }
        let section = sections.last_mut().expect("there is one");
        section.push_str(line);
        section.push('\n');
    }
    sections.retain(|section| !section.trim().is_empty());
    sections
}

/// A command without the comment behind it.
fn command(line: &str) -> &str {
    let comment = line.find(" # ").or_else(|| line.trim_start().starts_with('#').then_some(0));
    comment.map_or(line, |at| &line[..at]).trim_end()
}

fn shape(section: &str, page: &Path) -> Shape {
    let mut shape = Shape::default();
    let mut is_code = false;
    for line in section.lines() {
        let begun = line.trim_start();
        if begun.starts_with("```") {
            is_code = !is_code;
            continue;
        }
        if is_code {
            shape.commands.extend(Some(command(line).to_owned()).filter(|line| !line.is_empty()));
            continue;
        }
        if begun.starts_with('#') {
            shape.level = begun.chars().take_while(|sign| *sign == '#').count();
        }
        shape.table_rows += usize::from(begun.starts_with('|'));
        let is_numbered = begun.split_once(". ").is_some_and(|(n, _)| n.parse::<u32>().is_ok());
        shape.items += usize::from(begun.starts_with("- ") || is_numbered);
        for link in line.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            shape.links.push(target(link, page));
        }
    }
    shape.links.sort_unstable();
    shape
}

/// The file that a link leads to, in whichever language; headings have other names there.
fn target(link: &str, page: &Path) -> String {
    if link.starts_with("http") {
        return link.to_owned();
    }
    let file = link.split('#').next().unwrap_or_default();
    let file = if file.is_empty() { page.to_owned() } else { page.with_file_name("").join(file) };
    let file = fs::canonicalize(&file).unwrap_or_else(|_| panic!("{}: {link}", page.display()));
    let docs = fs::canonicalize(docs()).expect("there");
    let below = file.strip_prefix(&docs).unwrap_or(&file);
    below.strip_prefix("zh").unwrap_or(below).display().to_string()
}

fn hashes(sections: &[String]) -> String {
    let hashes = sections.iter().map(|section| hex(&Sha256::digest(section)[..4]));
    hashes.collect::<Vec<String>>().join(" ")
}

#[test]
fn every_page_is_there_in_chinese_and_up_to_date() {
    let mut wrong = Vec::new();
    for page in pages() {
        let (en_path, zh_path) = (docs().join(&page), docs().join("zh").join(&page));
        let en = sections(&fs::read_to_string(&en_path).expect("a page"));
        let Ok(text) = fs::read_to_string(&zh_path) else {
            wrong.push(format!("docs/zh/{page} is missing"));
            continue;
        };
        let zh = sections(&text);
        if std::env::var_os("WRITE_PAGES").is_some() {
            let body = text.lines().filter(|line| !line.starts_with(MADE_FROM));
            let body = body.collect::<Vec<&str>>().join("\n");
            let text = format!("{}\n\n{MADE_FROM}{} -->\n", body.trim_end(), hashes(&en));
            fs::write(&zh_path, text).expect("writable");
        }
        if en.len() != zh.len() {
            wrong.push(format!("docs/zh/{page} has {} sections, not {}", zh.len(), en.len()));
            continue;
        }
        let made_from = text.lines().find_map(|line| line.strip_prefix(MADE_FROM));
        let made_from = made_from.and_then(|line| line.strip_suffix(" -->")).unwrap_or_default();
        let made_from: Vec<&str> = made_from.split(' ').collect();
        for (at, (en, zh)) in en.iter().zip(&zh).enumerate() {
            let heading = en.lines().next().unwrap_or_default();
            if made_from.get(at) != Some(&hashes(std::slice::from_ref(en)).as_str()) {
                wrong.push(format!("docs/{page} changed at {heading:?}: see to docs/zh/{page}"));
            }
            let (en, zh) = (shape(en, &en_path), shape(zh, &zh_path));
            if en != zh {
                wrong.push(format!("docs/zh/{page} at {heading:?}:\n{en:?}\n{zh:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
