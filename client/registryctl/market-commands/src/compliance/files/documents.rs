//! `year documents`: saves the signed notice or certificate of every firm in an applied file.

use std::io::{Cursor, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use futures::{StreamExt as _, stream};
use registry_client::ClientError;
use registry_client::proto::{
    ComplianceDocumentKind as Kind, ComplianceStep, FileState, GetComplianceDocumentRequest,
};
use registry_command_context::global::Global;
use registry_command_context::{exit, files, own, progress};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::{Alarm, Usage};
use registry_support::output_file::{self, Audience};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::stored::FileRef;
use crate::compliance::document::signed_text;

const CONCURRENT_REQUESTS: usize = 8;

#[derive(Debug, Args)]
pub struct Documents {
    #[command(flatten)]
    which: FileRef,
    /// Folder for the documents, or a zip archive if the name ends in .zip. Earlier copies of the
    /// documents are replaced.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

impl Documents {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let review = self.which.review(global).await?;
        let (kind, word) = match (review.header.step(), review.file.state()) {
            (ComplianceStep::Notices, FileState::Applied) => (Kind::Notice, "notice"),
            (ComplianceStep::Certificates, FileState::Applied) => {
                (Kind::Certificate, "certificate")
            }
            _ => bail!(Usage("choose an applied file of notices or of certificates".to_owned())),
        };
        let (reads, year) = (global.reads()?, review.header.year);
        let (province, kind) = (own::province_filter(0, global)?, kind.into());
        let firms: Vec<_> = review.rows.iter().filter(|it| !it.is_refused()).collect();
        let requests = firms.iter().map(|it| it.result.account_id).collect::<Vec<_>>();
        let requests = requests.into_iter().map(|account_id| {
            let request = GetComplianceDocumentRequest { account_id, year, province, kind };
            reads.get_compliance_document(request)
        });
        let mut replies = stream::iter(requests).buffered(CONCURRENT_REQUESTS);
        let (mut documents, mut left_out) = (Vec::new(), Vec::new());
        let bar = progress::bar("documents");
        bar.set_length(u64::try_from(firms.len())?);
        for firm in firms {
            let why = match replies.next().await.context("a response is missing")? {
                Err(ClientError::Rejected(refused)) => refused.message,
                reply => {
                    let (said, text) = signed_text(&reply?.document.unwrap_or_default(), kind)?;
                    let obligation = said.obligation.unwrap_or_default().obligation_tco2e;
                    if obligation == firm.row.quantity_tco2e {
                        // The code comes from a node, and must not name another folder.
                        let code = firm.row.uscc.replace(|c: char| !c.is_ascii_alphanumeric(), "");
                        documents.push((format!("{year}-{word}-{code}.txt"), text));
                        bar.inc(1);
                        continue;
                    }
                    "the firm's verified emissions were corrected after this file".to_owned()
                }
            };
            let record = Record::default().with("uscc", firm.row.uscc.as_str());
            left_out.push(record.with("name", firm.name.as_str()).with_words(
                "finding",
                why.clone(),
                why,
            ));
        }
        bar.finish_and_clear();
        save(&self.out, &documents)?;
        let record = Record::default()
            .with("file", self.out.display().to_string())
            .with("document_count", documents.len());
        let headline = "saved: anyone who has the file can verify it with `compliance verify`";
        let page = Page::default().with_headline(headline.to_owned()).one(record);
        Ok(match left_out.is_empty() {
            true => page,
            false => page.many("findings", left_out).with_alarm(Alarm {
                text: "the documents of the listed firms were not saved".to_owned(),
                exit_code: exit::REJECTED,
                hint: "check these firms with `compliance obligation`".to_owned(),
            }),
        })
    }
}

fn save(out: &Path, documents: &[(String, String)]) -> Result<()> {
    if files::is_called(out, "zip") {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, text) in documents {
            archive.start_file(name, SimpleFileOptions::default())?;
            archive.write_all(text.as_bytes())?;
        }
        return output_file::replace(out, &archive.finish()?.into_inner(), Audience::Owner);
    }
    registry_client::backup::create_private_folder(out)
        .with_context(|| say!("cannot write {}", out.display()))?;
    documents.iter().try_for_each(|(name, text)| {
        output_file::replace(&out.join(name), text.as_bytes(), Audience::Owner)
    })
}
