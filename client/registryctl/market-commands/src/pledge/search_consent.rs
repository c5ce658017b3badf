//! `search-consent`: a firm allows a bank to search its encumbrances, and sees who has searched.

use anyhow::Result;
use clap::Subcommand;
use registry_client::proto::{ListConsentsRequest, ListSearchConsentsRequest, SearchConsent};
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_command_context::paging::paged;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::message::columns;

use super::search::client;
use crate::holder::bank_consent::{Give, List, Parties, consent_page};

/// Search consents that firms give to banks.
#[derive(Debug, Subcommand)]
pub enum SearchConsentCommand {
    /// Let a bank search your allowances and the claims on them until a date (firm).
    ///
    /// The bank can then run `pledge search`, and verify your pledges to other banks by their
    /// numbers. The new consent replaces any earlier search consent to this bank.
    Give(Give),
    /// Withdraw your search consent to a bank immediately (firm).
    End(Parties),
    /// List the search consents, and who searched last (registry, auditor, firm, bank).
    ///
    /// Expired and withdrawn consents are listed too.
    List(List),
}

impl SearchConsentCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Give(give) => {
                let headline = "the bank can now search the firm's encumbrances";
                Ok(set(&give.parties, global, give.last_day("search-consent")?)
                    .await?
                    .with_headline(headline.to_owned()))
            }
            Self::End(parties) => {
                let headline = "the search consent is withdrawn: the bank can no longer search, \
                                and keeps the reports that it has";
                Ok(set(parties, global, "").await?.with_headline(headline.to_owned()))
            }
            Self::List(filter) => list(filter, global).await,
        }
    }
}

async fn set(parties: &Parties, global: &Global, until: &str) -> Result<Page> {
    let request = parties.request(global, until).await?;
    Ok(consent_page(client(global)?.set_search_consent(request).await?))
}

async fn list(filter: &List, global: &Global) -> Result<Page> {
    let bank_id = own::bank_filter(filter.bank.unwrap_or_default(), global)?;
    let ListConsentsRequest { account_id, bank_id, after_account_id, page_size, consistency } =
        filter.request(bank_id, global).await?;
    let text = String::new();
    let request = ListSearchConsentsRequest {
        account_id,
        bank_id,
        text,
        after_account_id,
        page_size,
        consistency,
    };
    let reply = global.reads()?.list_search_consents(request).await?;
    let list = Page::default().list("consents", &reply.consents, row);
    Ok(paged(list, reply.next_after_account_id, reply.stamp))
}

fn row(consent: &SearchConsent) -> Record {
    columns(consent, &["account_id", "name", "bank_id", "until_date"])
        .with("consent_in_force", consent.in_force)
        .with("search_count", consent.search_count)
        .with("last_searched_by", consent.last_searched_by.as_str())
        .with(
            "last_searched_at_ms",
            (consent.search_count > 0).then_some(consent.last_searched_at_ms),
        )
        .with_wide("uscc", consent.uscc.as_str())
        .with_wide("bank_name", consent.bank_name.as_str())
        .narrowed_to(&[
            "name",
            "bank_id",
            "until_date",
            "consent_in_force",
            "last_searched_by",
            "last_searched_at_ms",
        ])
}
