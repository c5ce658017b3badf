//! The way in which a library that does not print informs its user.

use std::borrow::Cow;
use std::path::Path;

use registry_tables::Options;

/// The functions through which a library reports to the user.
#[derive(Clone, Copy, Debug)]
pub struct Reporter {
    /// Reports progress, or a fact that the result also contains.
    pub note: fn(&str),
    /// Reports that a file may not have been read as the user intended.
    pub warn: fn(&str),
    /// Translates a text that becomes part of a file's name or of a position in a file.
    pub translate: fn(&str) -> Cow<'_, str>,
    /// Returns the user's language, and whether the user has confirmed the doubts about a file.
    pub options: fn(&Path) -> Options,
}

impl Reporter {
    /// Reports nothing and translates nothing.
    pub const SILENT: Self = Self {
        note: |_| {},
        warn: |_| {},
        translate: |text| Cow::Borrowed(text),
        options: |_| Options::default(),
    };
}
