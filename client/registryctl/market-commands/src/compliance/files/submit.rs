//! `year submit`: uploads one step's file, reviews it, and proposes its approval.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use clap::Args;
use registry_client::proto::{
    ComplianceFile, ComplianceStep, Consistency, DiscardFileRequest, FileHeader, FileState,
    RowFindingKind,
};
use registry_client::{RegistryClient, hex};
use registry_command_context::global::Global;
use registry_command_context::{exit, files, notes, own};
use registry_presentation::language::say;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::words::grouped;
use registry_support::errors::{Alarm, Usage};
use registry_tables::Options;

use super::approved::wait_until_applied;
use super::content::Content;
use super::proposal::{OpenProposal, open_proposals, propose_once};
use super::review::{self, Kind, Review, ReviewedRow};
use super::step::Step;
use super::{prefill, read, results, upload, verification_reports};

const FRESH: Consistency = Consistency::Linearizable;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct Submit {
    /// The step of the compliance year.
    step: Step,
    /// The step's file, as a workbook or as text such as CSV. `year prepare` writes one to
    /// fill in.
    #[arg(required_unless_present = "from_registry")]
    file: Option<PathBuf>,
    /// For verified emissions: a firm's verification report, or a folder of reports. Each file's
    /// name must contain the firm's credit code or full name. Only its hash is sent.
    #[arg(long, value_name = "PATH", conflicts_with = "from_registry")]
    reports: Vec<PathBuf>,
    /// Submit the rows that `year prepare` would write, without a file. This works for the final
    /// allocation, the notices, the surrender decisions and the certificates. It approves every
    /// pending surrender application.
    #[arg(long, conflicts_with = "file")]
    from_registry: bool,
    /// The compliance year, such as 2025. It is also the vintage that is allocated.
    #[arg(long)]
    year: u32,
    /// Reference of the decision, such as its document number. At most 200 letters or 66 Chinese
    /// characters.
    #[arg(long)]
    document: String,
    /// Code of the province, such as 42. Default for a province: its own code.
    #[arg(long)]
    province: Option<u32>,
    /// Propose the file although rows differ from the registry's figures, or replace recorded
    /// figures.
    #[arg(long)]
    accept_differences: bool,
    /// Upload the rows and show their results, but propose nothing.
    #[arg(long)]
    check: bool,
    /// Only show how the file is parsed; nothing is sent.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Workbook to write, with the result of each row. Its name must end in .xlsx.
    #[arg(long, value_name = "FILE", value_parser = files::workbook_name)]
    out: Option<PathBuf>,
}

impl Submit {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (content, source) = match &self.file {
            Some(path) => self.read(path)?,
            None => {
                let province = own::province(self.province, global)?;
                let content = prefill::content(global, self.step, province, self.year).await?;
                (content, say("the registry's list").into_owned())
            }
        };
        if self.dry_run {
            return Ok(dry_run(&content, &source));
        }
        let header = FileHeader {
            province: own::province(self.province, global)?,
            step: ComplianceStep::from(self.step).into(),
            year: self.year,
            document: self.document.trim().to_owned(),
            file_sha256: content.sha256().to_vec().into(),
            row_count: u32::try_from(content.rows.len())?,
        };
        let client = global.registry()?;
        if let Some(page) = self.earlier_list(&client, &header, &source, global).await? {
            return Ok(page);
        }
        if content.rows.is_empty() {
            let headline = "nothing was submitted, because the registry has no rows for this step";
            let page = Page::default().with_headline(headline.to_owned());
            return Ok(page.one(Record::default().with("row_count", 0)));
        }
        wait_until_applied(client.reads(), header.province).await?;
        let file = upload::upload(&client, &header, &content).await?;
        let id = file.file_id;
        let Some(review) = Review::read(client.reads(), file, Some(&content), FRESH).await? else {
            bail!(Usage(say!(
                "nothing was proposed, because the registry has other rows under file {id}; \
                 inspect them with `year show`, and remove them with `year discard`"
            )));
        };
        // The workbook is written first, so that a wrong --out fails before anything is proposed.
        let page = results::page(&review, &source, self.out.as_deref(), global)?;
        self.conclude(&client, &review, page).await
    }

    /// Reads the file. Returns its content, and its name for messages.
    fn read(&self, path: &Path) -> Result<(Content, String)> {
        let resolved = |path: &Path| fs::canonicalize(path).ok();
        if self.out.as_deref().and_then(resolved).is_some_and(|out| Some(out) == resolved(path)) {
            bail!(Usage("--out must not be the file that you submit".to_owned()));
        }
        if self.step != Step::VerifiedEmissions && !self.reports.is_empty() {
            bail!(Usage("--reports applies only to verified emissions".to_owned()));
        }
        let reports = verification_reports::load(&self.reports)?;
        let mut content = Content::new([]);
        let table = files::table(path, |input, options| {
            let options = Options { year: self.year.try_into().ok(), ..options };
            let (read, table) = read::read(input, self.step, options, &reports)?;
            content = read;
            Ok(table)
        })?;
        if self.step != Step::Emitters && !self.dry_run {
            let stated =
                grouped(content.rows.iter().map(|it| i128::from(it.quantity_tco2e)).sum::<i128>());
            notes::tell(&say!("the rows of the file add up to {stated} t"));
        }
        Ok((content, table.file))
    }

    /// The registry's own rows change over time, so a repeated command would not find its file by
    /// their hash. This returns the page of the file that is still in progress under the document.
    async fn earlier_list(
        &self,
        client: &RegistryClient,
        header: &FileHeader,
        source: &str,
        global: &Global,
    ) -> Result<Option<Page>> {
        if !self.from_registry || self.check {
            return Ok(None);
        }
        let open = open_proposals(client.reads()).await?;
        let is_in_progress = |file: &ComplianceFile| {
            file.state() == FileState::Applying || open.iter().any(|it| it.is_for(file))
        };
        let is_same_decision = |file: &ComplianceFile| {
            file.header.as_ref().is_some_and(|it| it.document == header.document)
        };
        let mut files = files_of_step(client, header).await?.into_iter();
        let Some(file) = files.rfind(|it| is_in_progress(it) && is_same_decision(it)) else {
            return Ok(None);
        };
        let Some(review) = Review::read(client.reads(), file, None, FRESH).await? else {
            return Ok(None);
        };
        let page = results::page(&review, source, self.out.as_deref(), global)?;
        Ok(Some(match open.iter().find(|it| it.is_for(&review.file)) {
            Some(proposal) if !review.is_approved() => waiting(page, proposal, &review),
            _ => approved(page, &review.file),
        }))
    }

    /// Proposes the file if that is allowed and still necessary, and adds the outcome to the page.
    async fn conclude(&self, client: &RegistryClient, review: &Review, page: Page) -> Result<Page> {
        let (file, province) = (&review.file, review.header.province);
        warn_about_other_files(client, review).await?;
        if review.is_approved() {
            return Ok(repeated(page, review));
        }
        if let Some(open) = open_proposals(client.reads()).await?.iter().find(|it| it.is_for(file))
        {
            return Ok(waiting(page, open, review));
        }
        // An approval since the rows were read would make them all look unchanged.
        let current = || review::file(client.reads(), province, file.file_id, FRESH);
        let now = current().await?;
        if now.state() != FileState::Uploaded {
            return Ok(approved(page, &now));
        }
        if let Some(alarm) = obstacle(review).or_else(|| self.unaccepted(review)) {
            let headline = "nothing was proposed, and nothing was booked";
            return Ok(page.with_headline(headline.to_owned()).with_alarm(alarm));
        }
        if review.count(ReviewedRow::has_effect) == 0 {
            // Such a file is never approved, and would count towards the province's open files.
            let (request_id, file_id) = (String::new(), file.file_id);
            client.discard_file(DiscardFileRequest { request_id, province, file_id }).await?;
            let headline = "nothing was proposed, because the books already agree with every row";
            return Ok(page.with_headline(headline.to_owned()));
        }
        if self.check {
            let headline = "the file can be proposed, but nothing was proposed yet";
            return Ok(page.with_headline(headline.to_owned()));
        }
        Ok(match propose_once(client, file).await? {
            Some(open) => waiting(page, &open, review),
            None => approved(page, &current().await?),
        })
    }

    fn unaccepted(&self, review: &Review) -> Option<Alarm> {
        let needs_acceptance = review
            .findings()
            .iter()
            .any(|it| matches!(it.kind, Kind::Difference | Kind::Correction));
        (needs_acceptance && !self.accept_differences).then(|| Alarm {
            text: "some rows differ from the registry's figures, or replace recorded figures"
                .into(),
            exit_code: exit::REJECTED,
            hint: "correct the file, or add --accept-differences if its figures are right".into(),
        })
    }
}

/// Returns why the registry would refuse the file's approval now.
fn obstacle(review: &Review) -> Option<Alarm> {
    let (text, hint) = match (review.count_of(Kind::Refusal), review.shortage()) {
        (0, None) => return None,
        (0, Some(shortage)) => (
            shortage,
            "have the registry issue the allowances to the province, and then run the same command again",
        ),
        (refused, _) => (
            say!("the registry would refuse {} of the rows", grouped(refused)),
            "remove the causes, and then run the same command again; if you change the file, \
             remove this upload with `year discard`",
        ),
    };
    Some(Alarm { text, exit_code: exit::REJECTED, hint: hint.to_owned() })
}

fn waiting(page: Page, open: &OpenProposal, review: &Review) -> Page {
    let (proposal, file) = (open.id, review.file.file_id);
    let page = page.one(open.record()).with_headline(say!(
        "proposal {proposal} waits for a registry officer, and file {file} has no effect before \
         the approval"
    ));
    obstacle(review).into_iter().fold(page, Page::with_alarm)
}

/// Reports on a file that was submitted again after its approval.
fn repeated(page: Page, review: &Review) -> Page {
    let (id, is_applied) = (review.file.file_id, review.file.state() == FileState::Applied);
    let Some(first) = review.rows.iter().find(|it| is_applied && it.review.books_differ) else {
        return contested(review).into_iter().fold(approved(page, &review.file), Page::with_alarm);
    };
    let (count, line) = (grouped(review.count(|it| it.review.books_differ)), first.row.line);
    page.with_headline("nothing was proposed, and nothing was booked".to_owned()).with_alarm(Alarm {
        text: say!(
            "file {id} was approved earlier, but the books now differ from {count} of its rows, \
             first in line {line}"
        ),
        exit_code: exit::REJECTED,
        hint: "to restore the figures of this file, submit it under a new --document".to_owned(),
    })
}

/// A repeated command is no new decision, so it cannot supersede a newer file that is waiting. Such a
/// file is the only cause of a notice about an applied row.
fn contested(review: &Review) -> Option<Alarm> {
    let mut findings = review.rows.iter().flat_map(|it| &it.review.findings);
    let is_contested = review.file.state() == FileState::Applied
        && findings.any(|it| it.kind() == RowFindingKind::Notice);
    is_contested.then(|| Alarm {
        text: "a newer file with other figures can still be approved".to_owned(),
        exit_code: exit::REJECTED,
        hint: "if the newer file is wrong, remove it with `year discard`".to_owned(),
    })
}

fn approved(page: Page, file: &ComplianceFile) -> Page {
    let id = file.file_id;
    page.with_headline(match file.state() {
        FileState::Applied => {
            say!("file {id} was already applied, and nothing was booked again")
        }
        _ => say!("file {id} is approved, and the registry is applying it"),
    })
}

/// Returns the province's files of the same step and year.
async fn files_of_step(
    client: &RegistryClient,
    header: &FileHeader,
) -> Result<Vec<ComplianceFile>> {
    let mut files = client.reads().all_files(header.province, FRESH).await?;
    let is_of_step = |it: &FileHeader| (it.step, it.year) == (header.step, header.year);
    files.retain(|file| file.header.as_ref().is_some_and(is_of_step));
    Ok(files)
}

/// Warns about other files of the step whose rows may overwrite this file's figures.
async fn warn_about_other_files(client: &RegistryClient, review: &Review) -> Result<()> {
    let own = review.file.file_id;
    for other in files_of_step(client, &review.header).await? {
        let id = other.file_id;
        match other.state() {
            FileState::Uploading | FileState::Uploaded if id != own => notes::warn(&say!(
                "file {id} of the same step is not approved; if this file replaces it, remove it \
                 with `year discard --file {id}`"
            )),
            FileState::Applied if id > own && review.is_approved() => notes::warn(&say!(
                "the later file {id} of the same step may have changed these figures"
            )),
            _ => {}
        }
    }
    Ok(())
}

fn dry_run(content: &Content, source: &str) -> Page {
    let rows = || content.rows.iter();
    let installations: usize = rows().map(|it| it.installations.len() + it.verified.len()).sum();
    let tonnes: i128 = rows().map(|it| i128::from(it.quantity_tco2e)).sum();
    let record = Record::default()
        .with("file", source)
        .with("row_count", content.rows.len())
        .with("installation_count", installations)
        .with("quantity_tco2e", tonnes.to_string())
        .with("file_sha256", hex(&content.sha256()));
    Page::default().with_headline("the file can be read, and nothing was sent".into()).one(record)
}
