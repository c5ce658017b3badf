//! Notes for the user that accompany a command's result.

use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Result;
use registry_presentation::language::say;
use registry_presentation::output::{self, Format, Page};
use registry_presentation::say;
use registry_support::reporter::Reporter;

/// Connects a library that reads files to the notes of the running command.
pub const REPORTER: Reporter = Reporter { note: tell, warn, translate: say };

/// Whether notes are printed. They are suppressed for machine-readable output.
static NOTES_ENABLED: AtomicBool = AtomicBool::new(false);

tokio::task_local! {
    /// The warnings of the running command. The console runs several commands concurrently.
    static WARNINGS: RefCell<Vec<String>>;
}

/// Runs a command, and adds every note that it passes to [`warn`] to its result. Scripts and the
/// console read only the result. Other notes are printed only if `format` is a table.
pub async fn collect(format: Format, command: impl Future<Output = Result<Page>>) -> Result<Page> {
    NOTES_ENABLED.store(format == Format::Table, Ordering::Relaxed);
    let with_notes = async { Ok(command.await?.with_input_notes(WARNINGS.with(RefCell::take))) };
    WARNINGS.scope(RefCell::default(), with_notes).await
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
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("trades.csv");
        let header = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
            seller_bank,quantity_tco2e,price_yuan,traded_at";
        let row = "1,listed,CEA-2020,17,4,102,308,500,43.65,2021-12-16 09:30";
        std::fs::write(&path, format!("{header},colour\n{row},red\n")).expect("a file");
        let note = format!("{}: unneeded columns were ignored: colour", path.display());
        let own = Page::default().one(Record::default().with_detail("notes", json!(["own", note])));
        for (page, expected) in [(Page::default(), json!([note])), (own, json!(["own", note]))] {
            let page =
                collect(Format::Json, async { files::single_trade(&path).map(|_| page) }).await;
            assert_eq!(page.expect("a result").json()["notes"], expected);
        }
        let without = collect(Format::Json, async { Ok(Page::default()) }).await.expect("a result");
        assert_eq!(without.json(), json!({}));
    }
}
