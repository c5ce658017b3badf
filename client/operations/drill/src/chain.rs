//! Stores drill reports as a hash chain. Each report contains the hash of the previous report, and
//! the file `chain.jsonl` lists them all.

use std::fs;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use registry_client::hex;
use registry_client::signed::PeerAuthority;
use registry_support::errors::{Coded, Place};
use registry_support::output_file::{self, Audience};
use registry_wording::text;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use time::OffsetDateTime;
use time::macros::format_description;

use crate::report::{DrillReport, Line};
use crate::{html, signature};

pub const CHAIN: &str = "chain.jsonl";
/// Maximum size of a report file. The report of a one-hour drill is about 13 MB.
const MAX_REPORT_BYTES: u64 = 64 << 20;
const SUMMARY: &str = "report.json";
/// The value of `previous_sha256` in the first report.
const NO_PREVIOUS_HASH: &str = "";

/// One line of the chain file.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Link {
    /// The name of the report file, in the same directory as the chain file.
    file: String,
    sha256: String,
    html_sha256: String,
    previous_sha256: String,
}

/// A directory of reports.
pub struct ReportStore {
    folder: PathBuf,
    newest: String,
    /// The drills that the current command has run.
    drills: Vec<Line>,
    left_out: Vec<LeftOut>,
}

/// A drill that was skipped because it cannot run on the target.
#[derive(Clone, Debug, Serialize)]
pub struct LeftOut {
    pub name: &'static str,
    pub layout: String,
    pub why: String,
}

/// A report that was written.
pub struct StoredReport {
    pub line: Line,
    pub failures: Vec<String>,
    pub sha256: String,
    /// The path of the report's HTML page.
    pub html: String,
}

/// The result of verifying an intact chain.
pub struct VerifiedChain {
    pub reports: usize,
    /// The number of reports that carry a node's signature. The first release did not sign reports.
    pub signed: usize,
    pub newest_sha256: String,
    /// The names of the reports' files, oldest first.
    pub files: Vec<String>,
}

impl VerifiedChain {
    /// Fails if a hash is given and the newest report has a different hash.
    pub fn require_newest(&self, newest: Option<&str>) -> Result<()> {
        let before = &self.newest_sha256;
        if let Some(newest) = newest.filter(|newest| !newest.eq_ignore_ascii_case(before)) {
            bail!(broken(text!("the newest report has the hash {before}, not {newest}")));
        }
        Ok(())
    }
}

impl ReportStore {
    /// Opens the directory, creating it if necessary. Fails unless its chain is intact.
    pub fn open(folder: &Path) -> Result<Self> {
        fs::create_dir_all(folder)
            .with_context(|| text!("creating the folder {}", folder.display()))?;
        let newest = verify(folder, None, None)?.newest_sha256;
        let (drills, left_out) = (Vec::new(), Vec::new());
        Ok(Self { folder: folder.to_owned(), newest, drills, left_out })
    }

    pub fn newest(&self) -> &str {
        &self.newest
    }

    /// Writes the report and its HTML page, extends the chain and updates the command's summary.
    pub fn keep(&mut self, report: DrillReport, language: html::Language) -> Result<StoredReport> {
        let line = report.line();
        let name = format!("{}-{}-{}", stamp(report.began_at_ms), line.name, line.layout);
        let name = self.free(&name);
        let text = serde_json::to_vec_pretty(&report).context("encoding the report")?;
        let drawn = html::page(&report, language);
        self.write(&format!("{name}.json"), &text)?;
        self.write(&format!("{name}.html"), drawn.as_bytes())?;
        let link = Link {
            file: format!("{name}.json"),
            sha256: sha256(&text),
            html_sha256: sha256(drawn.as_bytes()),
            previous_sha256: std::mem::take(&mut self.newest),
        };
        self.newest.clone_from(&link.sha256);
        let mut chained = serde_json::to_vec(&link).context("encoding the chain")?;
        chained.push(b'\n');
        let path = self.folder.join(CHAIN);
        let mut chain = fs::OpenOptions::new().create(true).append(true).open(&path)?;
        chain.write_all(&chained).with_context(|| text!("writing {}", path.display()))?;
        self.drills.push(line.clone());
        self.write_summary()?;
        let html = self.folder.join(format!("{name}.html")).display().to_string();
        Ok(StoredReport { line, failures: report.failures, sha256: link.sha256, html })
    }

    /// Records in the summary that a drill was skipped, and why.
    pub fn leave_out(&mut self, of: LeftOut) -> Result<()> {
        self.left_out.push(of);
        self.write_summary()
    }

    /// Returns the drills that the current command has skipped.
    pub fn left_out(&self) -> &[LeftOut] {
        &self.left_out
    }

    fn write_summary(&self) -> Result<()> {
        let summary = json!({ "drills": self.drills, "left_out": self.left_out });
        self.write(SUMMARY, &serde_json::to_vec_pretty(&summary)?)
    }

    fn write(&self, name: &str, bytes: &[u8]) -> Result<()> {
        output_file::replace(&self.folder.join(name), bytes, Audience::Public)
    }

    /// Returns `name`, with a number appended if a report already has that name.
    fn free(&self, name: &str) -> String {
        let taken = |name: &str| self.folder.join(format!("{name}.json")).exists();
        let numbered = (2_u32..).map(|number| format!("{name}-{number}"));
        let mut names = std::iter::once(name.to_owned()).chain(numbered);
        names.find(|name| !taken(name)).unwrap_or_default()
    }
}

/// Verifies the hashes and signatures of every report in the chain.
///
/// A signed report must have been signed by a node that the CA `authority` certified. Without
/// `authority`, the CA included in each report is used.
pub fn verify(
    folder: &Path,
    newest: Option<&str>,
    authority: Option<&PeerAuthority>,
) -> Result<VerifiedChain> {
    let verified = follow(folder, authority, |_, _, _| {})?;
    verified.require_newest(newest)?;
    Ok(verified)
}

/// Passes each valid report to `take`, oldest first, with its hash and whether it is signed.
pub fn follow(
    folder: &Path,
    authority: Option<&PeerAuthority>,
    mut take: impl FnMut(&str, Value, bool),
) -> Result<VerifiedChain> {
    let path = folder.join(CHAIN);
    let bytes = match fs::symlink_metadata(&path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        _ => plain_file(folder, CHAIN)?,
    };
    let text = String::from_utf8(bytes)
        .map_err(|error| broken(text!("{}: the chain is damaged: {error}", path.display())))?;
    let mut before = NO_PREVIOUS_HASH.to_owned();
    let (mut files, mut signed) = (Vec::new(), 0);
    for (number, line) in text.lines().enumerate() {
        let place = || Place(text!("line {} of {}", number + 1, path.display()));
        let (link, report) = checked(folder, line, &before).with_context(place)?;
        let is_signed = signature::check(&report, authority);
        let is_signed = is_signed.map_err(|error| not_signed(&link.file, &error));
        let is_signed = is_signed.with_context(place)?;
        take(&link.sha256, report, is_signed);
        signed += usize::from(is_signed);
        files.push(link.file);
        before = link.sha256;
    }
    Ok(VerifiedChain { reports: files.len(), signed, newest_sha256: before, files })
}

/// Validates one line of the chain against its files. Returns the line and the report.
fn checked(folder: &Path, line: &str, before: &str) -> Result<(Link, Value)> {
    let link: Link = serde_json::from_str(line)
        .map_err(|error| broken(text!("the chain is damaged: {error}")))?;
    if link.previous_sha256 != before {
        bail!(broken(text!("{} does not follow the report before it in the chain", link.file)));
    }
    let stem = link.file.strip_suffix(".json").filter(|stem| is_plain(stem));
    let stem = stem.ok_or_else(|| {
        broken(text!("the chain lists {:?}, which is not a report in this folder", link.file))
    })?;
    let report = plain_file(folder, &link.file)?;
    let drawn = format!("{stem}.html");
    for (file, found, expected) in [
        (&link.file, sha256(&report), &link.sha256),
        (&drawn, sha256(&plain_file(folder, &drawn)?), &link.html_sha256),
    ] {
        if found != *expected {
            bail!(broken(text!("{file} was changed: its hash is {found}, not {expected}")));
        }
    }
    let told: Value = serde_json::from_slice(&report)
        .map_err(|error| broken(text!("{} is not a valid report: {error}", link.file)))?;
    if told["previous_sha256"] != *before {
        bail!(broken(text!("{} names a different previous report than the chain does", link.file)));
    }
    Ok((link, told))
}

/// Returns whether `name` is a valid report name, which cannot refer to a file outside the
/// directory.
fn is_plain(name: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    !name.is_empty() && name.bytes().all(plain)
}

/// Reads a regular file in the directory. Rejects symbolic links, devices and oversized files.
fn plain_file(folder: &Path, name: &str) -> Result<Vec<u8>> {
    let path = folder.join(name);
    let unreadable = |error: std::io::Error| broken(text!("{name} cannot be read: {error}"));
    let found = fs::symlink_metadata(&path).map_err(unreadable)?;
    if !found.is_file() {
        bail!(broken(text!("{name} is not a regular file")));
    }
    if found.len() > MAX_REPORT_BYTES {
        bail!(broken(text!("{name} is longer than {} MiB", MAX_REPORT_BYTES >> 20)));
    }
    let file = fs::File::open(&path).map_err(unreadable)?;
    let mut bytes = Vec::new();
    // The file may have grown since its size was checked.
    file.take(MAX_REPORT_BYTES).read_to_end(&mut bytes).map_err(unreadable)?;
    Ok(bytes)
}

pub fn broken(text: String) -> anyhow::Error {
    let hint =
        "restore the folder from your archive of reports, or start a new folder with --reports";
    Coded { reason: "REPORT_BROKEN", text, hint }.into()
}

fn not_signed(file: &str, error: &anyhow::Error) -> anyhow::Error {
    let hint = "check that --peer-ca is the peer CA that the cluster used at the time of the drill; if \
         it is, do not rely on this report";
    Coded { reason: "REPORT_BROKEN", text: format!("{file}: {error:#}"), hint }.into()
}

pub fn sha256(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}

/// Formats a time in UTC for use in a file name.
fn stamp(unix_ms: i64) -> String {
    let form = format_description!("[year][month][day]T[hour][minute][second]Z");
    let time = OffsetDateTime::from_unix_timestamp(unix_ms / 1_000);
    time.ok().and_then(|time| time.format(form).ok()).unwrap_or_else(|| unix_ms.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conditions::Conditions;
    use crate::drills::Drill;

    fn kept(store: &mut ReportStore) -> StoredReport {
        let conditions = Conditions::here(1, store.newest());
        store
            .keep(
                DrillReport::of(Drill::Switchover, conditions, vec![], vec![]),
                Default::default(),
            )
            .expect("kept")
    }

    #[test]
    fn a_changed_a_missing_and_another_newest_report_break_the_chain() {
        let folder = tempfile::tempdir().expect("a folder");
        let mut store = ReportStore::open(folder.path()).expect("a store");
        let first = kept(&mut store);
        let second = kept(&mut store);
        assert_ne!(first.sha256, second.sha256);
        let verified = verify(folder.path(), Some(&second.sha256), None).expect("it holds");
        assert_eq!((verified.reports, verified.newest_sha256), (2, second.sha256.clone()));
        verify(folder.path(), Some(&first.sha256), None).err().expect("another newest");
        let mut again = ReportStore::open(folder.path()).expect("goes on");
        kept(&mut again);

        let chain = fs::read_to_string(folder.path().join(CHAIN)).expect("a chain");
        let without_second: Vec<&str> = chain.lines().step_by(2).collect();
        fs::write(folder.path().join(CHAIN), without_second.join("\n")).expect("written");
        let error = verify(folder.path(), None, None).err().expect("one is missing");
        assert!(format!("{error:#}").contains("does not follow"), "{error:#}");
        fs::write(folder.path().join(CHAIN), &chain).expect("written");

        for file in [&second.html, &second.html.replace(".html", ".json")] {
            let whole = fs::read(file).expect("a report");
            let mut changed = whole.clone();
            changed[20] ^= 1;
            fs::write(file, &changed).expect("changed");
            let error = verify(folder.path(), None, None).err().expect("it was changed");
            assert!(format!("{error:#}").contains("was changed"), "{error:#}");
            ReportStore::open(folder.path()).err().expect("nothing is added to a broken chain");
            fs::write(file, &whole).expect("as before");
        }
        verify(folder.path(), None, None).expect("as before");
    }

    /// Writes a chain whose only line lists `file`, and returns the verification error.
    fn naming(folder: &Path, file: &str) -> String {
        let line = json!({
            "file": file, "sha256": "00", "html_sha256": "00", "previous_sha256": "",
        });
        fs::write(folder.join(CHAIN), line.to_string()).expect("written");
        let error = verify(folder, None, None).err().expect("it is refused");
        assert_eq!(
            error.downcast_ref::<Coded>().map(|it| it.reason),
            Some("REPORT_BROKEN"),
            "{error:#}"
        );
        format!("{error:#}")
    }

    #[test]
    fn a_chain_reads_nothing_but_plain_files_of_its_folder() {
        let folder = tempfile::tempdir().expect("a folder");
        let within = folder.path().join("reports");
        fs::create_dir(&within).expect("a folder");
        fs::write(folder.path().join("other.json"), "{}").expect("written");
        for file in ["../other.json", "/etc/hostname.json", "a/b.json", "chain.jsonl", ".json", ""]
        {
            let told = naming(&within, file);
            assert!(told.contains("not a report in this folder"), "{file}: {told}");
        }
        std::os::unix::fs::symlink("../other.json", within.join("link.json")).expect("a link");
        assert!(naming(&within, "link.json").contains("not a regular file"));
        fs::create_dir(within.join("folder.json")).expect("a folder");
        assert!(naming(&within, "folder.json").contains("not a regular file"));
        let long = fs::File::create(within.join("long.json")).expect("a file");
        long.set_len(MAX_REPORT_BYTES + 1).expect("a sparse file");
        assert!(naming(&within, "long.json").contains("longer than 64 MiB"));
        assert!(naming(&within, "gone.json").contains("cannot be read"));

        fs::remove_file(within.join(CHAIN)).expect("removed");
        std::os::unix::fs::symlink("/dev/zero", within.join(CHAIN)).expect("a link");
        let error = verify(&within, None, None).err().expect("a device");
        assert!(format!("{error:#}").contains("not a regular file"), "{error:#}");
    }
    #[test]
    fn a_chain_that_the_first_release_began_is_verified_and_goes_on() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = "src/testdata";
        for file in fs::read_dir(path).expect("reports") {
            let file = file.expect("a report");
            fs::copy(file.path(), folder.path().join(file.file_name())).expect("copied");
        }
        let mut store = ReportStore::open(folder.path()).expect("as it was written");
        kept(&mut store);
        let verified = verify(folder.path(), None, None).expect("longer by one");
        assert_eq!((verified.reports, verified.signed), (2, 0));
    }
}
