//! `pledge search` and `pledge code`: the two ways in which a bank learns of other banks' pledges.

use anyhow::{Result, bail};
use clap::Args;
use registry_audit::Event;
use registry_client::proto::{
    GetProofRequest, IssueVerificationCodeRequest, SearchEncumbrancesReply,
    SearchEncumbrancesRequest,
};
use registry_client::{ClientError, PledgeSearchClient};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::{exit, own};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::errors::{Alarm, Usage};

use super::borrower::{self, Borrowers};
use crate::proof::certificate::OptionalFiles;
use crate::proof::encumbrances;

#[derive(Debug, Args)]
pub struct Search {
    /// Full name, credit code or account number of the firm.
    #[arg(conflicts_with = "account")]
    firm: Option<String>,
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    files: OptionalFiles,
}

#[derive(Debug, Args)]
pub struct Code {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
}

pub(crate) fn client(global: &Global) -> Result<PledgeSearchClient> {
    Ok(PledgeSearchClient::new(global.connector()?))
}

impl Search {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        self.files.check()?;
        let typed = self.firm.as_deref().map(borrower::parse).transpose()?;
        let firm = typed.as_ref().or(self.account.as_ref());
        let reply = match (own::bank_filter(0, global)?, firm) {
            (0, _) | (_, None) => search(global, own::account(firm, global).await?).await?,
            (bank, Some(firm)) => search_as_bank(global, bank, firm).await?,
        };
        let proof = GetProofRequest { event: reply.event, canonical: reply.canonical.clone() };
        // The report is valid even if it cannot be signed or saved.
        let page = match self.files.save(global, proof, report(&reply)?).await {
            Ok(page) => page,
            Err(error) => report(&reply)?.with_alarm(Alarm {
                text: say!(
                    "the report is complete, but its proof certificate could not be saved: {}",
                    exit::message(&error)
                ),
                exit_code: exit::code(&error),
                hint: "search again once the cause is removed".to_owned(),
            }),
        };
        Ok(page.stamp(stamp(reply.stamp)))
    }
}

async fn search(global: &Global, account_id: u64) -> Result<SearchEncumbrancesReply> {
    let request = SearchEncumbrancesRequest { request_id: global.write_id(), account_id };
    Ok(client(global)?.search_encumbrances(request).await?)
}

async fn search_as_bank(
    global: &Global,
    bank_id: u32,
    firm: &AccountArg,
) -> Result<SearchEncumbrancesReply> {
    let borrowers = Borrowers { reads: global.reads()?, bank_id };
    let account = borrowers.find(firm).await?;
    let reply = match search(global, account).await {
        Ok(reply) => reply,
        Err(error) => return Err(borrowers.explain(error, account).await),
    };
    // The lookup may have been stale, and the name or the code may now belong to another firm.
    if reply.report.as_ref().is_some_and(|it| !borrower::is_meant(firm, &it.uscc, &it.name)) {
        bail!(Usage(say!(
            "the name or credit code of account {account} has changed, so its report is not shown: \
             check the firm with `search-consent list`, and search again"
        )));
    }
    Ok(reply)
}

/// Shows the report from the event's bytes, which the proof certificate also contains.
fn report(reply: &SearchEncumbrancesReply) -> Result<Page, ClientError> {
    let event = Event::from_bytes(&reply.canonical).ok();
    event.as_ref().and_then(encumbrances::page).ok_or_else(|| {
        ClientError::Protocol(
            "the response contains no report that this release of registryctl can read".to_owned(),
        )
    })
}

impl Code {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request =
            IssueVerificationCodeRequest { request_id: global.write_id(), pledge_id: self.pledge };
        let reply = client(global)?.issue_verification_code(request).await?;
        let code = Record::default()
            .with("pledge_id", self.pledge)
            .with("verification_code", reply.verification_code);
        let headline =
            "any bank that has this code can verify the pledge, and earlier codes no longer work";
        Ok(Page::default().one(code).with_headline(headline.to_owned()).stamp(stamp(reply.stamp)))
    }
}
