//! The console's static files, embedded in the program exactly as committed. They need no build
//! step, so even `cargo install` includes them.

use axum::body::Bytes;
use registry_presentation::language::{self, Language};
use serde_json::json;

use crate::Site;

pub(super) const CSV: &str = "text/csv;charset=utf-8";
const SCRIPT: &str = "text/javascript;charset=utf-8";

macro_rules! files {
    ($($path:literal)*) => {
        &[$(($path, include_bytes!(concat!("../../browser/web/", $path)))),*]
    };
}

const FILES: &[(&str, &[u8])] = files! {
    "index.html"
    "style.css"
    "early.js"
    "actions.js"
    "app.js"
    "bands.js"
    "format.js"
    "header.js"
    "line.js"
    "names.js"
    "parts.js"
    "read.js"
    "result.js"
    "route.js"
    "search.js"
    "table.js"
    "words.js"
    "pages/account.js"
    "pages/approvals.js"
    "pages/bank.js"
    "pages/cluster.js"
    "pages/compliance.js"
    "pages/drills.js"
    "pages/drills/timeline.js"
    "pages/emissions.js"
    "pages/emissions/chart.js"
    "pages/events.js"
    "pages/exceptions.js"
    "pages/forms.js"
    "pages/forms/field.js"
    "pages/forms/uploads.js"
    "pages/inbox.js"
    "pages/persons.js"
    "pages/persons/passphrase.js"
    "pages/pledges.js"
    "pages/pledges/verdict.js"
    "pages/portfolio.js"
    "pages/prices.js"
    "pages/prices/chart.js"
    "pages/prices/days.js"
    "pages/requests.js"
    "pages/requests/decision.js"
    "pages/requests/request.js"
    "pages/settlement.js"
    "pages/settlement/trades.js"
    "public/index.html"
    "public/app.js"
    "public/pages.js"
    "public/parts.js"
    "setup/index.html"
    "setup/app.js"
    "setup/apply.js"
    "setup/connect.js"
    "setup/form.js"
    "setup/setup.css"
    "setup/unlock.js"
    "vendor/charts.js"
    "vendor/figures-500.woff2"
    "vendor/figures-600.woff2"
    "vendor/licences.txt"
    "vendor/ui.js"
};

/// Returns the route, content type and content of each file that is served without the access key.
pub(super) fn of(site: &Site) -> impl Iterator<Item = (String, &'static str, Bytes)> {
    let is_served = |path: &str| !path.starts_with("setup/") && site.menu.has_file(path);
    select(is_served, settings(site.language, site.menu.is_wall))
}

/// Returns the same as `of`, for the setup page.
pub(super) fn of_setup(
    language: Option<Language>,
) -> impl Iterator<Item = (String, &'static str, Bytes)> {
    let is_served = |path: &str| path.starts_with("setup/") || !path.ends_with("index.html");
    select(is_served, settings(language, false))
}

fn select(
    is_served: impl Fn(&str) -> bool,
    settings: String,
) -> impl Iterator<Item = (String, &'static str, Bytes)> {
    let files = FILES.iter().filter(move |(path, _)| is_served(path)).map(|(path, bytes)| {
        let route = if path.ends_with("index.html") { "/".to_owned() } else { format!("/{path}") };
        (route, kind(path), Bytes::from_static(bytes))
    });
    files.chain([("/settings.js".to_owned(), SCRIPT, settings.into())])
}

fn kind(path: &str) -> &'static str {
    match path.rsplit('.').next() {
        Some("html") => "text/html;charset=utf-8",
        Some("css") => "text/css;charset=utf-8",
        Some("js") => SCRIPT,
        Some("woff2") => "font/woff2",
        _ => "text/plain;charset=utf-8",
    }
}

/// Generates `settings.js`, which holds the Chinese catalogue and the console's start options.
fn settings(language: Option<Language>, is_wall: bool) -> String {
    let [sentences, fields] = language::for_pages();
    let settings = json!({
        "sentences": sentences,
        "fields": fields,
        "language": language.map(Language::code),
        "isWall": is_wall,
    });
    format!("export default {settings};\n")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    fn files_in(folder: &Path, below: &str, found: &mut BTreeSet<String>) {
        for entry in std::fs::read_dir(folder).expect("a folder").flatten() {
            let name = format!("{below}{}", entry.file_name().display());
            match entry.path().is_dir() {
                true => files_in(&entry.path(), &format!("{name}/"), found),
                false => drop(found.insert(name)),
            }
        }
    }

    #[test]
    fn the_program_carries_every_file_of_the_pages() {
        let mut found = BTreeSet::new();
        files_in(&Path::new("../browser/web").canonicalize().expect("a path"), "", &mut found);
        // Type declarations are only for the type checker.
        found.retain(|path| !path.ends_with(".d.ts"));
        assert_eq!(found, FILES.iter().map(|(path, _)| (*path).to_owned()).collect());
    }
}
