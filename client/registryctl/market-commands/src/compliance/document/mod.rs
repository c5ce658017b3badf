//! Saves a firm's yearly compliance notice (履约通知书) or certificate (履约证书) from a node to a file, and
//! verifies such files offline.

mod file;
#[cfg(test)]
mod tests;
mod text;

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use prost::Message as _;
use registry_client::ClientError;
use registry_client::proto::{
    ComplianceDocumentKind as Kind, ComplianceStatement, GetComplianceDocumentRequest,
    SignedDocument,
};
use registry_client::signed::PeerAuthority;
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::message::columns;
use registry_presentation::views::stamp;
use registry_support::errors::{Coded, Usage};

use super::view;
use text::Fulfilment;

#[derive(Debug, Args)]
pub struct Save {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    /// Code of your own province, such as 42. Default for a province: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    /// Text file to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE", value_parser = registry_command_context::files::plain_name)]
    out: PathBuf,
}

#[derive(Debug, Args)]
pub struct Verify {
    /// File that `compliance notice` or `compliance certificate` made.
    pub file: PathBuf,
    /// PEM file of the CA that issues the nodes' certificates (the peer CA). Get it from the
    /// registry, never from the person who gave you the document.
    #[arg(long, value_name = "FILE")]
    pub peer_ca: PathBuf,
}

impl Save {
    pub(crate) async fn notice(&self, global: &Global) -> Result<Page> {
        self.run(global, Kind::Notice).await
    }

    pub async fn certificate(&self, global: &Global) -> Result<Page> {
        self.run(global, Kind::Certificate).await
    }

    async fn run(&self, global: &Global, kind: Kind) -> Result<Page> {
        let request = GetComplianceDocumentRequest {
            account_id: own::account(self.account.as_ref(), global).await?,
            year: self.year,
            province: own::province_filter(self.province, global)?,
            kind: kind.into(),
        };
        let reply = global.reads()?.get_compliance_document(request).await?;
        let document = reply.document.unwrap_or_default();
        let (said, text) = signed_text(&document, kind.into())?;
        registry_command_context::files::write_new(&self.out, &text)?;
        let headline = "saved: anyone who has the file can verify it with `compliance verify`";
        let page = Page::default().with_headline(headline.to_owned());
        Ok(signed(page, &self.out, &said, document.signed_at_ms).stamp(stamp(reply.stamp)))
    }
}

/// Returns a document's signed content, and the text of its file. `kind` is the requested kind.
pub(crate) fn signed_text(
    document: &SignedDocument,
    kind: i32,
) -> Result<(ComplianceStatement, String)> {
    // Generate the text from the signed content, not from the response's unsigned fields.
    let said = ComplianceStatement::decode(document.content.clone()).unwrap_or_default();
    if said.kind != kind {
        bail!(ClientError::Protocol(
            "the response does not contain the signed document".to_owned()
        ));
    }
    let text = file::written(&said, document);
    Ok((said, text))
}

impl Verify {
    pub fn run(&self) -> Result<Page> {
        let authority = PeerAuthority::from_file(&self.peer_ca);
        let authority = authority.map_err(|error| Usage(say!("--peer-ca: {error}")))?;
        let (mut bytes, path) = (Vec::new(), self.file.display());
        File::open(&self.file)
            .and_then(|opened| opened.take(file::MAX_FILE_BYTES + 1).read_to_end(&mut bytes))
            .with_context(|| say!("cannot read {path}"))?;
        let (said, signed_at_ms) = file::checked(&bytes, &authority).map_err(|why| Coded {
            reason: "REPORT_BROKEN",
            text: say!("do not rely on {path}: {why}"),
            hint: "check that --peer-ca is the registry's peer CA from the time of signing; if it \
                 is, ask the sender for the original file or for a new file",
        })?;
        let headline = match said.kind() {
            Kind::Certificate => "genuine: a node certified by this CA signed this certificate",
            _ => {
                "genuine: a node certified by this CA signed this notice, which is not a \
                 certificate"
            }
        };
        let page = signed(Page::default(), &self.file, &said, signed_at_ms);
        let note = "the document shows the obligation at the time of signing, and does not reflect \
             later corrections of the emissions";
        Ok(page.with_headline(headline.to_owned()).note(note.to_owned()))
    }
}

/// Adds the signed content to the page.
fn signed(page: Page, path: &Path, said: &ComplianceStatement, signed_at_ms: i64) -> Page {
    let (fulfilment, words) = match Fulfilment::of(said) {
        Fulfilment::InTime => ("MET_IN_TIME", "met in time"),
        Fulfilment::Late => ("MET_LATE", "met, but after the deadline"),
        Fulfilment::Open => ("OPEN", "not met yet"),
        Fulfilment::Arrears => ("ARREARS", "in arrears"),
    };
    let record = Record::default()
        .with("file", path.display().to_string())
        .and(columns(said, &["kind", "holder", "uscc"]))
        .with_words("fulfilment", fulfilment, words.to_owned())
        .and(view::obligation(&said.obligation.clone().unwrap_or_default()))
        .and(columns(
            said,
            &["in_time_tco2e", "last_approved_at_ms", "cluster_id", "log_index", "node_id"],
        ))
        .with("signed_at_ms", signed_at_ms);
    page.one(record)
        .list("surrendered", &said.surrendered, |of| columns(of, &["instrument", "quantity_tco2e"]))
}
