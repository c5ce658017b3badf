//! Certificates and policies as people bring them: mailed, pasted, saved by an editor. Whatever is
//! made of the bytes here, the signatures decide.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use encoding_rs::{GB18030, UTF_8};
use registry_client::proof::{Certificate, Malformed, Policy};

use crate::commands::files::output_file::{self, Audience};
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

/// Those that are not empty, with their numbers, and without the marks of a quoted mail.
fn lines(text: &str) -> Vec<(usize, String)> {
    let text = text.replace("\r\n", "\n");
    let is_margin = |letter: char| letter == '>' || letter.is_whitespace();
    let bare = text.split(['\r', '\n']).map(|line| line.trim_start_matches(is_margin).trim_end());
    (1..).zip(bare).filter(|(_, line)| !line.is_empty()).map(|(at, it)| (at, it.into())).collect()
}

/// What follows the dash of a signature, whatever an encoding or a keyboard has made of that.
fn behind_dash(line: &str) -> Option<&str> {
    let rest = line.trim_start_matches(['—', '–', '―', '－', '-', '?', '\u{fffd}']);
    rest.strip_prefix(' ').map(str::trim_start)
}

fn is_base64(line: &str) -> bool {
    line.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte))
}

/// Only the event and the signatures are so long that mail breaks their lines.
fn unwrapped(lines: Vec<(usize, String)>) -> Vec<(usize, String)> {
    let mut whole: Vec<(usize, String)> = Vec::new();
    for (number, line) in lines {
        let unfinished = whole.last_mut().map(|(_, last)| last).filter(|_| is_base64(&line));
        match unfinished.map(|last| (last.split(' ').count(), last)) {
            Some((1, last)) if last == "extra" => *last += &[" ", &line].concat(),
            Some((2, last)) if last.starts_with('—') => *last += &[" ", &line].concat(),
            Some((2, last)) if last.starts_with("extra ") => *last += &line,
            Some((3, last)) if last.starts_with('—') && (!last.ends_with('=') || line == "=") => {
                *last += &line;
            }
            _ => {
                let signature = behind_dash(&line).map(|rest| ["—", rest].join(" "));
                whole.push((number, signature.unwrap_or(line)));
            }
        }
    }
    whole
}

/// Text around a certificate is refused: nobody has signed it, and a reader would take it for genuine
/// too.
pub(super) fn certificate(text: &str) -> Result<Certificate, String> {
    let lines = unwrapped(lines(text));
    let first = lines.iter().position(|(_, line)| line.starts_with("c2sp.org/tlog-proof@"));
    if let Some((number, _)) = first.filter(|first| *first > 0).map(|first| &lines[first]) {
        return Err(format!(
            "the text before line {number} is no part of the certificate, and is not signed: delete it"
        ));
    }
    let is_signature = |(_, line): &(usize, String)| line.starts_with("— ");
    let mut kept: Vec<&str> = lines.iter().map(|(_, line)| line.as_str()).collect();
    if let Some(signatures @ 3..) = first.and(lines.iter().position(is_signature)) {
        if let Some((number, _)) = lines[signatures..].iter().find(|line| !is_signature(line)) {
            return Err(format!(
                "the text from line {number} on is no part of the certificate, and is not signed: delete it"
            ));
        }
        // Its two empty lines stand around the three of the checkpoint.
        kept.insert(signatures, "");
        kept.insert(signatures - 3, "");
    }
    (kept.join("\n") + "\n").parse().map_err(|why: Malformed| why.to_string())
}

/// The policy, and its text with the same lines as the file.
pub(super) fn policy(path: &Path) -> Result<(Policy, String)> {
    let text = read(path)?.replace("\r\n", "\n").replace('\r', "\n");
    let text: String = text.lines().flat_map(|line| [line.trim(), "\n"]).collect();
    let policy =
        text.parse().map_err(|why| Usage(format!("{} is no policy: {why}", path.display())))?;
    Ok((policy, text))
}

/// Saves a policy in a new file. Policies are public.
pub(super) fn save_policy(path: &Path, policy: &str) -> Result<()> {
    output_file::create_new(path, policy.as_bytes(), Audience::Public)
}
