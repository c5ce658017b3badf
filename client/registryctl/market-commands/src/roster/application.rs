//! `application`: applies for an account, a person or daily limits, and decides such an application.

use std::io::{Cursor, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::{ArgGroup, Args, Subcommand};
use registry_client::amount::{format_fen, parse_fen};
use registry_client::hex;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{AccountKind, ApplicationApproval, DailyLimits};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::{language, say};
use registry_support::application::{
    Application, ApplicationFile, Document, Limits, NewAccount, Person, Returned,
};
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use sha2::{Digest as _, Sha256};

use super::reply::Reply;
use super::{applicant, own_identity, participant_of, view};
use crate::controls::control;

/// Applications for an account, a person or daily limits.
#[derive(Debug, Subcommand)]
pub enum ApplicationCommand {
    /// Apply for a new account, or as a new person of a participant.
    ///
    /// The command creates your private keys on this computer, and needs no connection. The console's
    /// first page does the same.
    Create(Create),
    /// Apply for a new TLS certificate for your present key (firm, bank, province).
    ///
    /// If you have no signing key, the application also registers one.
    Renew(Renew),
    /// Apply for other daily limits (firm).
    Limits(NewLimits),
    /// Install the reply to your application (firm, bank, province).
    Install(Install),
    /// Show an application, and save its documents.
    Show(Show),
    /// Write a reply that returns an application to the applicant (registry).
    Return(Return),
    /// Propose to accept an application (registry).
    ///
    /// This command only creates a proposal. Another registry officer compares it with the
    /// application, and approves it with `control approve`.
    Accept(Accept),
}

#[derive(Debug, Args)]
struct Contact {
    /// Your full name, as your documents give it.
    #[arg(long)]
    full_name: String,
    /// The e-mail address to which the registry sends your notices.
    #[arg(long, value_parser = applicant::email)]
    email: String,
    /// The mobile number to which the registry sends your notices. Without it, you get only e-mails.
    #[arg(long)]
    phone: Option<String>,
}

#[derive(Debug, Args)]
struct Papers {
    /// A document that supports the application. Repeat the flag for each document.
    #[arg(long, value_name = "FILE", required = true)]
    attach: Vec<PathBuf>,
    /// The application file to write, which you then send to the registry.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("applicant").required(true).args(["participant", "uscc"])))]
pub struct Create {
    /// The participant for which you will act, such as firm/17, bank/102 or province/42.
    #[arg(long)]
    participant: Option<String>,
    /// Unified social credit code of the new account's holder.
    #[arg(long, requires = "name")]
    uscc: Option<String>,
    /// Legal name of the new account's holder.
    #[arg(long, conflicts_with = "participant")]
    name: Option<String>,
    /// Two-digit code of a new emitter's province. Omit it for an institution.
    #[arg(long, conflicts_with = "participant")]
    province: Option<u32>,
    /// Your short name, which ends your identity, such as li for firm/17-li.
    #[arg(long, value_parser = applicant::short_name)]
    short_name: String,
    #[command(flatten)]
    contact: Contact,
    #[command(flatten)]
    papers: Papers,
}

#[derive(Debug, Args)]
pub struct Renew {
    #[command(flatten)]
    contact: Contact,
    #[command(flatten)]
    papers: Papers,
}

#[derive(Debug, Args)]
pub struct NewLimits {
    /// Tonnes that one person may commit per day without a second person.
    #[arg(long, value_parser = clap::value_parser!(i64).range(0..))]
    daily_tonnes: i64,
    /// Yuan that one person may commit per day without a second person.
    #[arg(long)]
    daily_yuan: String,
    #[command(flatten)]
    papers: Papers,
}

#[derive(Debug, Args)]
pub struct Install {
    /// The reply file from the registry.
    file: PathBuf,
    /// Fingerprint of the registry's CA, as the registry has published it. Give it for the first reply
    /// on this computer, which is then saved as a context.
    #[arg(long, value_name = "SHA256")]
    ca_fingerprint: Option<String>,
}

#[derive(Debug, Args)]
pub struct Show {
    /// The application file.
    file: PathBuf,
    /// Save the application's documents in this zip file.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct Return {
    /// The application file.
    file: PathBuf,
    /// Reason for the return, which tells the applicant what to correct.
    #[arg(long)]
    reason: String,
    /// The reply file to write, which you then send to the applicant.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

#[derive(Debug, Args)]
pub struct Accept {
    /// The application file.
    file: PathBuf,
    /// Reference of the document that authorises this.
    #[arg(long)]
    document: String,
}

impl ApplicationCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Create(create) => create.run(),
            Self::Renew(renew) => renew.run(global),
            Self::Limits(limits) => limits.run(global),
            Self::Install(Install { file, ca_fingerprint }) => {
                let reply = Reply::parse(&read(file)?)?;
                match ca_fingerprint {
                    Some(fingerprint) => reply.install_first(global, fingerprint),
                    None => reply.install_renewal(global),
                }
            }
            Self::Show(show) => show.run(),
            Self::Return(returned) => returned.run(global),
            Self::Accept(Accept { file, document }) => {
                let order = approval(&ApplicationFile::read(file)?, document)?;
                control::propose(global, Command::ApplicationApproval(order)).await
            }
        }
    }
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| say!("cannot read {}", path.display()))
}

impl Contact {
    fn person(&self, name: &str) -> Person {
        Person {
            name: name.to_owned(),
            full_name: self.full_name.clone(),
            email: self.email.clone(),
            phone: self.phone.clone().unwrap_or_default(),
            language: language::chosen().code().to_owned(),
            ..Person::default()
        }
    }
}

impl Papers {
    /// Returns an application that has only its documents.
    fn application(&self) -> Result<Application> {
        output_file::must_be_new(&self.out)?;
        let document = |path: &PathBuf| {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            Ok(Document::new(name, &read(path)?))
        };
        let documents = self.attach.iter().map(document).collect::<Result<_>>()?;
        Ok(Application { documents, ..Application::default() })
    }

    fn write(&self, bytes: &[u8]) -> Result<Page> {
        output_file::create_new(&self.out, bytes, Audience::Owner)?;
        let headline = "the application is ready: save its file, and send it to the registry";
        let record = view::application(&ApplicationFile::parse(bytes)?);
        Ok(Page::default().with_headline(headline.to_owned()).one(record))
    }
}

/// Returns the caller's participant and short name.
fn own_names(global: &Global) -> Result<(String, Option<String>)> {
    let identity = own_identity(global)?;
    let Some(participant) = participant_of(&identity) else {
        bail!(Usage("only a person of a firm, a bank or a province can apply".to_owned()));
    };
    Ok((participant.to_owned(), identity.split_once('-').map(|(_, name)| name.to_owned())))
}

impl Create {
    fn run(&self) -> Result<Page> {
        let new_account = self.uscc.clone().zip(self.name.clone());
        let application = Application {
            participant: self.participant.clone().unwrap_or_default(),
            new_account: new_account.map(|(uscc, name)| NewAccount {
                uscc,
                name,
                province: self.province,
            }),
            person: Some(self.contact.person(&self.short_name)),
            ..self.papers.application()?
        };
        let next = "when the reply arrives, open it on this computer with `registryctl application install` \
                    or on the console's first page";
        Ok(self.papers.write(&applicant::with_new_keys(application)?)?.note(next.to_owned()))
    }
}

impl Renew {
    fn run(&self, global: &Global) -> Result<Page> {
        let (participant, Some(name)) = own_names(global)? else {
            bail!(Usage(
                "your TLS certificate names no person: apply as a new person of your participant"
                    .to_owned()
            ));
        };
        let (papers, [_, _, key]) =
            (self.papers.application()?, global.connection.caller()?.1.files()?);
        let person = Some(applicant::with_present_keys(self.contact.person(&name), &key)?);
        self.papers.write(&applicant::finished(&mut Application { participant, person, ..papers })?)
    }
}

impl NewLimits {
    fn run(&self, global: &Global) -> Result<Page> {
        let invalid =
            || Usage("the daily amount must be in yuan, with at most two decimals".to_owned());
        let fen = parse_fen(&self.daily_yuan).ok().filter(|fen| *fen >= 0).ok_or_else(invalid)?;
        let limits = Some(Limits { daily_tco2e: self.daily_tonnes, daily_yuan: format_fen(fen) });
        let (participant, _) = own_names(global)?;
        let mut application = Application { participant, limits, ..self.papers.application()? };
        self.papers.write(&applicant::finished(&mut application)?)
    }
}

impl Show {
    fn run(&self) -> Result<Page> {
        let file = ApplicationFile::read(&self.file)?;
        let (mut archive, mut documents) =
            (zip::ZipWriter::new(Cursor::new(Vec::new())), Vec::new());
        for (number, document) in (1..).zip(&file.application.documents) {
            let (name, content) = (safe_name(number, &document.name), document.content()?);
            archive.start_file(&name, zip::write::SimpleFileOptions::default())?;
            archive.write_all(&content)?;
            let record = Record::default().with("name", name).with("bytes", content.len());
            documents.push(record.with_wide("sha256", hex(&Sha256::digest(&content))));
        }
        if let Some(out) = &self.out {
            output_file::create_new(out, archive.finish()?.get_ref(), Audience::Owner)?;
        }
        Ok(Page::default().one(view::application(&file)).many("documents", documents))
    }
}

/// Returns a file name that cannot leave its folder or name a device. The applicant chose `name`.
fn safe_name(number: usize, name: &str) -> String {
    let is_safe = |letter: &char| letter.is_alphanumeric() || ['.', '-', '_'].contains(letter);
    let kept: Vec<char> = name.chars().filter(is_safe).collect();
    format!("{number}-{}", String::from_iter(&kept[kept.len().saturating_sub(80)..]))
}

impl Return {
    fn run(&self, global: &Global) -> Result<Page> {
        let file = ApplicationFile::read(&self.file)?;
        let returned = Returned {
            application_sha256: file.hash(),
            returned_by: own_identity(global)?,
            reason: self.reason.clone(),
        };
        let text = toml_edit::ser::to_string_pretty(&returned)?;
        output_file::create_new(&self.out, text.as_bytes(), Audience::Public)?;
        let headline = "the reply is ready: save its file, and send it to the applicant";
        Ok(Page::default().with_headline(headline.to_owned()).one(view::application(&file)))
    }
}

/// Returns the proposal that accepts an application. It has no document and no contact detail.
fn approval(file: &ApplicationFile, document: &str) -> Result<ApplicationApproval> {
    let Application { participant, new_account, person, limits, .. } = file.application.clone();
    let mut order = ApplicationApproval {
        application_sha256: file.sha256.to_vec().into(),
        document: document.to_owned(),
        participant,
        limits: limits
            .map(|it| DailyLimits { daily_tco2e: it.daily_tco2e, daily_yuan: it.daily_yuan }),
        ..Default::default()
    };
    if let Some(NewAccount { uscc, name, province }) = new_account {
        order.set_kind(province.map_or(AccountKind::Institution, |_| AccountKind::Emitter));
        (order.uscc, order.name, order.province) = (uscc, name, province.unwrap_or_default());
    }
    if let Some(person) = person {
        order.tls_key_sha256 = person.tls_key_sha256()?.to_vec().into();
        (order.person, order.signing_key) = (person.name, person.signing_key);
    }
    Ok(order)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_documents_name_cannot_leave_the_archives_folder() {
        assert_eq!(safe_name(2, "..\\../营业 执照:1.pdf"), "2-....营业执照1.pdf");
        assert!(safe_name(1, &("长".repeat(500) + ".pdf")).ends_with("长.pdf"));
    }
}
