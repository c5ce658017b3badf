//! Certificates and policies as people bring them: mailed, pasted, saved by an editor. Whatever is
//! made of the bytes here, the signatures decide.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use encoding_rs::{GB18030, UTF_8};
use registry_client::proof::{Certificate, Malformed, Policy};

use crate::exit::Usage;

/// A certificate has 2 KiB; one of the largest event, a policy, has 25.
const MOST_BYTES: u64 = 1 << 20;

/// UTF-8, or what a byte order mark says, or what editors in China write. What is beyond the limit
/// is left unread.
pub(super) fn read(path: &Path) -> Result<String> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(MOST_BYTES).read_to_end(&mut bytes))
        .with_context(|| format!("cannot read {}", path.display()))?;
    Ok(decoded(&bytes))
}

pub(super) fn decoded(bytes: &[u8]) -> String {
    let encoding = if str::from_utf8(bytes).is_ok() { UTF_8 } else { GB18030 };
    // Pages of the web have such blanks.
    encoding.decode(bytes).0.replace('\u{a0}', " ")
}

fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split(['\r', '\n']).map(str::trim).filter(|line| !line.is_empty())
}

/// Its two empty lines stand around the three of the checkpoint, whatever mail has made of them.
pub(super) fn certificate(text: &str) -> Result<Certificate, Malformed> {
    let mut lines: Vec<&str> = lines(text).collect();
    if let Some(signatures @ 3..) = lines.iter().position(|line| line.starts_with('—')) {
        lines.insert(signatures, "");
        lines.insert(signatures - 3, "");
    }
    (lines.join("\n") + "\n").parse()
}

/// The policy, and its text with the same lines as the file.
pub(super) fn policy(path: &Path) -> Result<(Policy, String)> {
    let text = read(path)?.replace("\r\n", "\n").replace('\r', "\n");
    let text: String = text.lines().flat_map(|line| [line.trim(), "\n"]).collect();
    let policy =
        text.parse().map_err(|why| Usage(format!("{} is no policy: {why}", path.display())))?;
    Ok((policy, text))
}
