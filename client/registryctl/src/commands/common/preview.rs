//! Ends a command early when a form of the console only previews it.

use std::path::Path;

use anyhow::Result;

use super::{dry_run, files};
use crate::args::{Global, Origin};
use crate::output::Page;

/// The effects that a previewed command found before it would have sent its write. They are returned
/// as an error, so that no later step of the command runs.
#[derive(Debug, thiserror::Error)]
#[error("the command was only previewed")]
pub(crate) struct Previewed(pub(crate) Page);

pub(in crate::commands) fn is_wanted(global: &Global) -> bool {
    global.origin == Origin::FormPreview
}

/// Ends the command with the page that describes its effects.
pub(in crate::commands) fn end_with<T>(page: Page) -> Result<T> {
    Err(Previewed(page).into())
}

/// Ends a previewed command with the trade in its file. Does nothing for any other command.
pub(in crate::commands) fn end_with_trade(global: &Global, file: &Path, date: &str) -> Result<()> {
    if !is_wanted(global) {
        return Ok(());
    }
    end_with(dry_run::trades(&files::wire_trade_table(file)?, date)?)
}
