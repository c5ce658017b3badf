//! Requests proof certificates and saves them to files.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::builder::RangedI64ValueParser;
use clap::{Args, Subcommand};
use registry_audit::Event;
use registry_client::ClientError;
use registry_client::proof::{Certificate, ProofClient};
use registry_client::proto::{
    CertifyCancellationRequest, CertifyComplianceRequest, CertifyIntensityRequest,
    CertifyMeasureRequest, CertifyPledgeRequest, CertifyReply, CertifyStatementRequest,
    CertifySurrenderRequest, GetProofRequest, IntensityPeriod,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::exit::UNAVAILABLE;
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::date::Day;
use registry_support::errors::Alarm;
use registry_support::output_file;
use registry_support::text::read_text;

use super::claim::Claim;
use super::{client, paper, text, verify};

/// Proof certificates that anybody can verify.
#[derive(Debug, Subcommand)]
pub enum CertificateCommand {
    /// Certify that a firm has fulfilled a year's obligation (registry, firm).
    Compliance(OfYear),
    /// Certify that allowances were cancelled for a beneficiary (registry, firm).
    Cancellation(OfCancellation),
    /// Certify that a firm surrendered allowances for a year (registry, firm).
    Surrender(OfSurrender),
    /// Certify an account's balances and movements in a period (registry, firm).
    Statement(OfPeriod),
    /// Certify a firm's emission intensity in a period (registry, firm, bank).
    ///
    /// For each class of installation, the certificate shows the tonnes per unit of output, and
    /// compares them with the benchmark and with a base year. A bank needs the firm's consent from
    /// `intensity-consent give`.
    ///
    /// Only a whole year can have verified figures. Other periods use the firm's monthly
    /// declarations, which are not verified. The interest on a loan is a matter between the bank and
    /// the firm.
    Intensity(OfIntensity),
    /// Certify the verified change in intensity since a measure (registry, firm, bank).
    ///
    /// The installation must have verified figures for the measure's base year and for --year. A
    /// bank needs the firm's consent from `intensity-consent give`.
    ///
    /// A measure never creates allowances. Its certificate does not prove that the measure caused
    /// the change in intensity.
    Measure(OfMeasure),
    /// Have a proof certificate signed again with the current keys.
    ///
    /// The certificate's content and the time that it refers to do not change. Anybody who has the
    /// file may request this.
    Renew(Renew),
}

/// The output files of a proof certificate.
#[derive(Debug, Args)]
pub(crate) struct Files {
    /// Text file to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: PathBuf,
    /// Also create this HTML page for printing, in Chinese and English, with a QR code.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    html: Option<PathBuf>,
}

/// The output files of a command that saves a proof certificate only on request.
#[derive(Debug, Args)]
pub(crate) struct OptionalFiles {
    /// Save the proof certificate in this text file. An existing file is never overwritten.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: Option<PathBuf>,
    /// Also create this HTML page for printing, in Chinese and English, with a QR code.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name, requires = "out")]
    html: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Holder {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    files: Files,
}

#[derive(Debug, Args)]
pub struct OfPledge {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
    #[command(flatten)]
    files: Files,
}

#[derive(Debug, Args)]
pub struct OfYear {
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    #[command(flatten)]
    holder: Holder,
}

#[derive(Debug, Args)]
pub struct OfCancellation {
    /// Number of the cancellation, as `compliance cancellations` shows it.
    #[arg(long)]
    cancellation: u64,
    #[command(flatten)]
    holder: Holder,
}

#[derive(Debug, Args)]
pub struct OfSurrender {
    /// Number of the surrender, as `compliance surrenders` shows it.
    #[arg(long)]
    surrender: u64,
    #[command(flatten)]
    holder: Holder,
}

#[derive(Debug, Args)]
pub struct OfPeriod {
    /// First day of the period, YYYY-MM-DD, in Beijing time.
    #[arg(long)]
    from_date: Day,
    /// Last day of the period (included), YYYY-MM-DD, in Beijing time.
    #[arg(long)]
    to_date: Day,
    #[command(flatten)]
    holder: Holder,
}

#[derive(Debug, Args)]
pub struct OfIntensity {
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    /// First month of the period, 1 to 12.
    #[arg(long, value_name = "MONTH", default_value_t = 1, value_parser = month())]
    first_month: u32,
    /// Last month of the period (included), 1 to 12.
    #[arg(long, value_name = "MONTH", default_value_t = 12, value_parser = month())]
    last_month: u32,
    /// Earlier year with which the period is compared.
    #[arg(long, value_name = "YEAR")]
    base_year: u32,
    #[command(flatten)]
    holder: Holder,
}

fn month() -> RangedI64ValueParser<u32> {
    clap::value_parser!(u32).range(1..=12)
}

#[derive(Debug, Args)]
pub struct OfMeasure {
    /// Number of the measure, as `measure list` shows it.
    #[arg(long)]
    measure: u64,
    /// Verified year that is compared with the measure's base year.
    #[arg(long)]
    year: u32,
    #[command(flatten)]
    holder: Holder,
}

#[derive(Debug, Args)]
pub struct Renew {
    /// File of the proof certificate.
    file: PathBuf,
    #[command(flatten)]
    files: Files,
}

#[derive(Debug, Args)]
pub struct OfEvent {
    /// Number of the event, as `events list` shows it.
    #[arg(long)]
    event: u64,
    #[command(flatten)]
    files: Files,
}

impl CertificateCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request_id = global.write_id();
        match self {
            Self::Compliance(OfYear { year, holder }) => {
                let certify = async |proofs: &ProofClient, account_id| {
                    let asked = CertifyComplianceRequest { request_id, account_id, year: *year };
                    proofs.certify_compliance(asked).await
                };
                holder.save(global, certify).await
            }
            Self::Cancellation(of) => {
                let cancellation_id = of.cancellation;
                let certify = async |proofs: &ProofClient, account_id| {
                    let asked =
                        CertifyCancellationRequest { request_id, account_id, cancellation_id };
                    proofs.certify_cancellation(asked).await
                };
                of.holder.save(global, certify).await
            }
            Self::Surrender(of) => {
                let surrender_id = of.surrender;
                let certify = async |proofs: &ProofClient, account_id| {
                    let asked = CertifySurrenderRequest { request_id, account_id, surrender_id };
                    proofs.certify_surrender(asked).await
                };
                of.holder.save(global, certify).await
            }
            Self::Statement(of) => {
                let (from_date, to_date) = (of.from_date.to_string(), of.to_date.to_string());
                let certify = async |proofs: &ProofClient, account_id| {
                    let asked =
                        CertifyStatementRequest { request_id, account_id, from_date, to_date };
                    proofs.certify_statement(asked).await
                };
                of.holder.save(global, certify).await
            }
            Self::Intensity(of) => {
                let &OfIntensity { year, first_month, last_month, base_year, .. } = of;
                let period = Some(IntensityPeriod { year, first_month, last_month, base_year });
                let certify = async |proofs: &ProofClient, account_id| {
                    let request = CertifyIntensityRequest { request_id, account_id, period };
                    proofs.certify_intensity(request).await
                };
                of.holder.save(global, certify).await
            }
            Self::Measure(of) => {
                let (measure_id, year) = (of.measure, of.year);
                let certify = async |proofs: &ProofClient, account_id| {
                    let request =
                        CertifyMeasureRequest { request_id, account_id, measure_id, year };
                    proofs.certify_measure(request).await
                };
                of.holder.save(global, certify).await
            }
            Self::Renew(renew) => renew.run(global).await,
        }
    }
}

impl Holder {
    /// Requests a proof certificate for this account with `certify`, and saves it.
    async fn save(
        &self,
        global: &Global,
        certify: impl AsyncFnOnce(&ProofClient, u64) -> Result<CertifyReply, ClientError>,
    ) -> Result<Page> {
        self.files.check()?;
        let account_id = own::account(self.account.as_ref(), global).await?;
        let proofs = client(global)?;
        let written = certify(&proofs, account_id).await?;
        self.files.save_written(&proofs, written).await
    }
}

impl OfPledge {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        self.files.check()?;
        let proofs = client(global)?;
        let asked = CertifyPledgeRequest { request_id: global.write_id(), pledge_id: self.pledge };
        let written = proofs.issue_pledge_certificate(asked).await?;
        self.files.save_written(&proofs, written).await
    }
}

impl Renew {
    async fn run(&self, global: &Global) -> Result<Page> {
        self.files.check()?;
        let old = text::certificate(&read_text(&self.file)?);
        let old = old.map_err(|why| verify::refused(&self.file, &why))?;
        let asked =
            GetProofRequest { event: old.index.saturating_add(1), canonical: old.event.into() };
        self.files.save(&client(global)?, asked).await
    }
}

impl OfEvent {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        self.files.check()?;
        let asked = GetProofRequest { event: self.event, ..Default::default() };
        self.files.save(&client(global)?, asked).await
    }
}

impl OptionalFiles {
    fn requested(&self) -> Option<Files> {
        Some(Files { out: self.out.clone()?, html: self.html.clone() })
    }

    /// Fails if an output file exists or its folder is missing. Call it before sending any request.
    pub(crate) fn check(&self) -> Result<()> {
        self.requested().as_ref().map_or(Ok(()), Files::check)
    }

    /// Saves the requested files. Adds the text file's name and any alarm to `page`.
    pub(crate) async fn save(
        &self,
        global: &Global,
        asked: GetProofRequest,
        mut page: Page,
    ) -> Result<Page> {
        let Some(files) = self.requested() else { return Ok(page) };
        let saved = files.save(&client(global)?, asked).await?;
        if saved.has_value("file") {
            page = page.one(Record::default().with("file", files.out.display().to_string()));
        }
        Ok(saved.alarms.into_iter().fold(page, Page::with_alarm))
    }
}

impl Files {
    /// Fails if an output file exists or its folder is missing. Call it before sending any request.
    fn check(&self) -> Result<()> {
        [&self.out]
            .into_iter()
            .chain(&self.html)
            .try_for_each(|path| output_file::must_be_new(path))
    }

    async fn save_written(&self, proofs: &ProofClient, written: CertifyReply) -> Result<Page> {
        self.save(proofs, GetProofRequest { event: written.event, canonical: written.canonical })
            .await
    }

    async fn save(&self, proofs: &ProofClient, asked: GetProofRequest) -> Result<Page> {
        let reply = proofs.get_proof(asked).await?;
        let read = reply.certificate.parse::<Certificate>().ok();
        // A log checkpoint without any signature is not a valid note, so there is nothing to save.
        if read.is_none() && !reply.lacking.is_empty() {
            return Ok(Page::default().with_alarm(Alarm {
                text: say!(
                    "no node can sign now, so no proof certificate was saved: {}",
                    reply.lacking
                ),
                exit_code: UNAVAILABLE,
                hint: "retry, or call the operators".to_owned(),
            }));
        }
        let Some((event, read)) =
            read.and_then(|it| Some((Event::from_bytes(&it.event).ok()?, it)))
        else {
            bail!(ClientError::Protocol(
                "the response contains no proof certificate that this release of registryctl \
                 can read"
                    .to_owned()
            ));
        };
        let origin = &read.signed.checkpoint.origin;
        let claim = || Claim::of(&event, origin).unwrap_or_else(|| Claim::of_any(&event, origin));
        files::write_new(&self.out, &reply.certificate)?;
        let page =
            Page::default().one(Record::default().with("file", self.out.display().to_string()));
        let page = claim().on(page);
        if !reply.lacking.is_empty() {
            return Ok(page.with_alarm(Alarm {
                text: say!(
                    "the proof certificate is saved, but cannot be verified yet, so no page for \
                     printing was created: {}",
                    reply.lacking
                ),
                exit_code: UNAVAILABLE,
                hint: "keep the file: `certificate renew` adds the missing signatures once enough \
                     nodes can sign"
                    .to_owned(),
            }));
        }
        if let Some(html) = &self.html {
            files::write_new(html, &paper::page(claim, &reply.certificate)?)?;
        }
        Ok(page.with_headline(
            "the proof certificate is saved: anybody who has the file can check it with `verify`"
                .to_owned(),
        ))
    }
}
