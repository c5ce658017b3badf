//! The holders that a signer approves, from flags or from a file.

use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::ValueEnum as _;
use registry_pki::Applicant;
use registry_presentation::say;
use registry_support::errors::{Place, Usage};

use super::{IssueRole, files};

/// A holder whose request may be signed.
pub(super) struct Approval {
    pub(super) holder: Applicant,
    /// The fingerprint that the holder's request must have.
    pub(super) fingerprint: Option<String>,
}

/// Validates a holder's role, name and node id.
pub(super) fn applicant(role: IssueRole, name: &str, id: Option<u64>) -> Result<Applicant> {
    Ok(match (role.user(), id) {
        (Some(role), None) => Applicant::user(role, name)?,
        (None, Some(id)) => Applicant::node(id, name)?,
        _ => bail!(Usage("a node needs an id, and no other role has an id".to_owned())),
    })
}

/// Like [`applicant`], for a role's name in a file.
pub(super) fn named(role: &str, name: &str, id: Option<u64>) -> Result<Applicant> {
    let known = IssueRole::from_str(role, false).map_err(|_| {
        anyhow!(say!("{role:?} is not a role: `registryctl pki sign --help` lists the roles"))
    })?;
    applicant(known, name, id)
}

/// Parses a SHA-256 fingerprint. OpenSSL prints it in upper case with colons.
pub(super) fn fingerprint(text: &str) -> Result<String, String> {
    let digits = text.replace(':', "").to_ascii_lowercase();
    match digits.len() == 64 && digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        true => Ok(digits),
        false => Err("a fingerprint must be 64 hexadecimal digits".to_owned()),
    }
}

/// Reads a file with one holder on each line: `ROLE NAME [NODE-ID] [FINGERPRINT]`.
pub(super) fn read(path: &Path) -> Result<Vec<Approval>> {
    let text = registry_client::pem::decode(&files::read_bytes(path)?).replace("\r\n", "\n");
    let mut approvals: Vec<Approval> = Vec::new();
    for (index, line) in text.split(['\n', '\r']).enumerate() {
        let words: Vec<_> = line.split('#').next().unwrap_or(line).split_whitespace().collect();
        if words.is_empty() {
            continue;
        }
        let (line, shown) = (index + 1, path.display());
        let approval = parse_line(&words, &approvals);
        approvals.push(approval.with_context(|| Place(say!("line {line} of {shown}")))?);
    }
    Ok(approvals)
}

fn parse_line(words: &[&str], earlier: &[Approval]) -> Result<Approval> {
    let last = words.last().filter(|_| words.len() > 2);
    let fingerprint = last.and_then(|last| fingerprint(last).ok());
    let holder = match words[..words.len() - usize::from(fingerprint.is_some())] {
        [role, name] => named(role, name, None)?,
        [role, name, id] if id.parse::<u64>().is_ok() => named(role, name, id.parse().ok())?,
        _ => bail!(
            "a line must have a role, a name, the id of a node, and optionally the request's \
             fingerprint, separated by spaces, such as `node sh-1 11` or `firm 17`"
        ),
    };
    let repeats = |other: &Approval| {
        other.holder.stem() == holder.stem()
            || (holder.node_id().is_some() && other.holder.node_id() == holder.node_id())
    };
    ensure!(
        !earlier.iter().any(repeats),
        "an earlier line has the same holder or node id: list each holder once"
    );
    Ok(Approval { holder, fingerprint })
}
