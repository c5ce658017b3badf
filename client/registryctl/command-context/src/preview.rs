//! Ends a command early when a form of the console only previews it.

use anyhow::Result;
use registry_presentation::output::Page;

use crate::global::{Global, Origin};

/// The effects that a previewed command found before it would have sent its write. They are returned
/// as an error, so that no later step of the command runs.
#[derive(Debug, thiserror::Error)]
#[error("the command was only previewed")]
pub struct Previewed(pub Page);

pub fn is_wanted(global: &Global) -> bool {
    global.origin == Origin::FormPreview
}

/// Ends the command with the page that describes its effects.
pub fn end_with<T>(page: Page) -> Result<T> {
    Err(Previewed(page).into())
}
