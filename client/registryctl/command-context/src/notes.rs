//! Notes for the user that accompany a command's result.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Result;
use registry_presentation::language::{self, Language, say};
use registry_presentation::output::{self, Format, Page};
use registry_presentation::say;
use registry_support::reporter::Reporter;
use registry_tables::Options;

use crate::global::Global;
use crate::preview::Previewed;

/// Connects a library that reads files to the notes of the running command.
pub const REPORTER: Reporter = Reporter { note: tell, warn, translate: say, options };

/// Whether notes are printed. They are suppressed for machine-readable output.
static NOTES_ENABLED: AtomicBool = AtomicBool::new(false);

tokio::task_local! {
    /// The warnings of the running command. The console runs several commands concurrently.
    static WARNINGS: RefCell<Vec<String>>;
    /// The files whose doubts the user of the running command has confirmed.
    static CONFIRMED_FILES: Vec<PathBuf>;
}

/// Runs a command, and adds every note that it passes to [`warn`] to its result. Scripts and the
/// console read only the result. Other notes are printed only if the output is a table.
pub async fn collect(global: &Global, command: impl Future<Output = Result<Page>>) -> Result<Page> {
    NOTES_ENABLED.store(global.output == Format::Table, Ordering::Relaxed);
    let add_notes = |page: Page| page.with_input_notes(WARNINGS.with(RefCell::take));
    let with_notes = async {
        command.await.map(add_notes).map_err(|mut error| {
            if let Some(Previewed(page)) = error.downcast_mut::<Previewed>() {
                *page = add_notes(std::mem::take(page));
            }
            error
        })
    };
    let with_notes = WARNINGS.scope(RefCell::default(), Box::pin(with_notes));
    CONFIRMED_FILES.scope(global.confirm_file.clone(), with_notes).await
}

/// Returns how the running command reads a file. Confirming a folder or an archive confirms the
/// files in it.
pub fn options(path: &Path) -> Options {
    let confirmed = CONFIRMED_FILES.try_with(|files| files.iter().any(|it| covers(it, path)));
    let is_chinese = language::chosen() == Language::Zh;
    Options { confirmed: confirmed.unwrap_or(false), is_chinese, ..Options::default() }
}

/// Returns whether `path` is the confirmed file or lies in it, however the two paths are spelled.
fn covers(confirmed: &Path, path: &Path) -> bool {
    // A file in an archive has no canonical path, but the archive has one.
    let canonical = || path.ancestors().find_map(|it| it.canonicalize().ok());
    path.starts_with(confirmed)
        || confirmed.canonicalize().is_ok_and(|it| canonical().is_some_and(|of| of.starts_with(it)))
}

/// Prints a note on standard error if notes are enabled. Write errors are ignored.
pub fn tell(note: &str) {
    if NOTES_ENABLED.load(Ordering::Relaxed) {
        output::note(&say!("note: {note}"));
    }
}

/// Prints a note on standard error in every output format, because it warns that an input file may
/// not have been read as intended.
pub fn warn(note: &str) {
    // Outside a command, there is no result to which the note could be added.
    let _ = WARNINGS.try_with(|warnings| warnings.borrow_mut().push(note.to_owned()));
    match NOTES_ENABLED.load(Ordering::Relaxed) {
        true => tell(note),
        false => registry_presentation::warnings::warn(note.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use registry_presentation::output::Record;
    use serde_json::json;

    use super::*;
    use crate::files;

    #[tokio::test]
    async fn a_result_lists_each_note_about_its_files_once() {
        let global = Global::from_flags("--output json");
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("trades.csv");
        let header = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
            seller_bank,quantity_tco2e,price_yuan,traded_at";
        let row = "1,listed,CEA-2020,17,4,102,308,500,43.65,2021-12-16 09:30";
        std::fs::write(&path, format!("{header},colour (info)\n{row},red\n")).expect("a file");
        let note = format!("{}: unneeded columns were ignored: colour (info)", path.display());
        let own = Page::default().one(Record::default().with_detail("notes", json!(["own", note])));
        for (page, expected) in [(Page::default(), json!([note])), (own, json!(["own", note]))] {
            let page =
                collect(&global, async { files::single_trade(&path, "2021-12-16").map(|_| page) })
                    .await;
            assert_eq!(page.expect("a result").json()["notes"], expected);
        }
        let without = collect(&global, async { Ok(Page::default()) }).await.expect("a result");
        assert_eq!(without.json(), json!({}));
    }
}
