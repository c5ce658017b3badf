//! `context passphrase`: sets, changes or removes the passphrase of the caller's private keys.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use registry_presentation::language::say;
use registry_presentation::output::{Page, Record};
use registry_support::errors::Usage;

use crate::global::Global;

#[derive(Debug, Args)]
pub struct Passphrase {
    /// File whose first line is the new passphrase. Default: ask on the terminal.
    #[arg(long, value_name = "FILE")]
    new_passphrase_file: Option<PathBuf>,
    /// Remove the passphrase.
    #[arg(long, conflicts_with = "new_passphrase_file")]
    remove: bool,
}

impl Passphrase {
    pub(crate) fn run(&self, global: &Global) -> Result<Page> {
        // This asks for the present passphrase before the new one.
        global.own_identity()?;
        let [_, _, key] = global.connection.caller()?.1.files()?;
        let (new, headline) = match (&self.new_passphrase_file, self.remove) {
            (_, true) => (None, "your keys no longer have a passphrase"),
            (file, false) => (
                Some(file.as_deref().map_or_else(prompt_twice, super::first_line)?),
                "your keys now have this passphrase, and nobody can recover it for you",
            ),
        };
        let changed = super::change(&key, new.as_deref())?;
        let files =
            changed.iter().map(|it| Record::default().with("file", it.display().to_string()));
        Ok(Page::default().with_headline(headline.to_owned()).many("files", files.collect()))
    }
}

fn prompt_twice() -> Result<String> {
    let prompt = |question| {
        let remedy = "run the command in a terminal, or give --new-passphrase-file";
        super::prompt(&say(question)).ok_or_else(|| Usage(remedy.to_owned()))
    };
    let first = prompt("New passphrase:")?;
    if first != prompt("New passphrase again:")? {
        bail!(Usage("the two passphrases differ, so nothing was changed".to_owned()));
    }
    Ok(first)
}
