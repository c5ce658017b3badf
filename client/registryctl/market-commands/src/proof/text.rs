//! Parses proof certificates and policies that were mailed, pasted or saved by an editor. Lenient
//! parsing is safe, because the signatures are verified afterwards.

use std::path::Path;

use anyhow::Result;
use registry_client::proof::{Certificate, Malformed, Policy};
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use registry_support::text::read_text;

/// Returns the non-empty lines with their line numbers, without email quotation marks (`>`).
fn lines(text: &str) -> Vec<(usize, String)> {
    let text = text.replace("\r\n", "\n");
    let is_margin = |letter: char| letter == '>' || letter.is_whitespace();
    let bare = text.split(['\r', '\n']).map(|line| line.trim_start_matches(is_margin).trim_end());
    (1..).zip(bare).filter(|(_, line)| !line.is_empty()).map(|(at, it)| (at, it.into())).collect()
}

/// Returns the text after the leading dash of a signature line, even if an encoding or a keyboard
/// has altered the dash.
fn after_signature_dash(line: &str) -> Option<&str> {
    let rest = line.trim_start_matches(['—', '–', '―', '－', '-', '?', '\u{fffd}']);
    rest.strip_prefix(' ').map(str::trim_start)
}

fn is_base64(line: &str) -> bool {
    line.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte))
}

/// Rejoins lines that an email program has wrapped. Only the event and the signatures are long
/// enough to be wrapped.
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
                let signature = after_signature_dash(&line).map(|rest| ["—", rest].join(" "));
                whole.push((number, signature.unwrap_or(line)));
            }
        }
    }
    whole
}

/// Parses a proof certificate. Surrounding text is rejected, because it is not signed and a reader
/// might assume that it is.
pub(super) fn certificate(text: &str) -> Result<Certificate, String> {
    let lines = unwrapped(lines(text));
    let first = lines.iter().position(|(_, line)| line.starts_with("c2sp.org/tlog-proof@"));
    if let Some((number, _)) = first.filter(|first| *first > 0).map(|first| &lines[first]) {
        return Err(say!(
            "the text before line {number} is not part of the certificate, and is not signed: \
             delete it"
        ));
    }
    let is_signature = |(_, line): &(usize, String)| line.starts_with("— ");
    let mut kept: Vec<&str> = lines.iter().map(|(_, line)| line.as_str()).collect();
    if let Some(signatures @ 3..) = first.and(lines.iter().position(is_signature)) {
        if let Some((number, _)) = lines[signatures..].iter().find(|line| !is_signature(line)) {
            return Err(say!(
                "the text from line {number} on is not part of the certificate, and is not \
                 signed: delete it"
            ));
        }
        // Restore the two empty lines around the three lines of the checkpoint.
        kept.insert(signatures, "");
        kept.insert(signatures - 3, "");
    }
    (kept.join("\n") + "\n").parse().map_err(|why: Malformed| why.to_string())
}

/// Returns a policy's text with Unix line endings and trimmed lines.
pub(super) fn normalized(policy: &str) -> String {
    let text = policy.replace("\r\n", "\n").replace('\r', "\n");
    text.lines().flat_map(|line| [line.trim(), "\n"]).collect()
}

/// Reads a policy file. Returns the policy and its normalized text, which keeps the line numbers.
pub(super) fn policy(path: &Path) -> Result<(Policy, String)> {
    let text = normalized(&read_text(path)?);
    let policy = text
        .parse()
        .map_err(|why| Usage(say!("{} is not a valid policy: {why}", path.display())))?;
    Ok((policy, text))
}

/// Saves a policy in a new file. Policies are public.
pub(super) fn save_policy(path: &Path, policy: &str) -> Result<()> {
    output_file::create_new(path, policy.as_bytes(), Audience::Public)
}
