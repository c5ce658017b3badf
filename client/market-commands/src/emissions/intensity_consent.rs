//! `intensity-consent`: a firm allows a bank to get certificates of its emission intensity.

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::proto::{ListConsentsRequest, SetIntensityConsentRequest};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_command_context::paging::{Paging, paged};
use registry_presentation::output::Page;
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::errors::Usage;

use crate::compliance;
use crate::green_finance::client;
use crate::pledge::products_view::INTENSITY_NOTICE;

/// Intensity consents that firms give to banks.
#[derive(Debug, Subcommand)]
pub enum IntensityConsentCommand {
    /// Let a bank get certificates of your emission intensity until a date (firm).
    ///
    /// The bank can then run `certificate intensity` and `certificate measure` for any period. The
    /// certificates show tonnes per unit of output, but neither your emissions nor your output. The
    /// new consent replaces any earlier intensity consent to this bank.
    Give(Give),
    /// Withdraw your intensity consent to a bank immediately (firm).
    ///
    /// Certificates that the bank already has stay valid.
    End(Parties),
    /// List the intensity consents (registry, auditor, firm, bank).
    ///
    /// Expired consents are listed, and withdrawn consents are not.
    List(List),
}

#[derive(Debug, Args)]
pub struct Parties {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
}

#[derive(Debug, Args)]
pub struct Give {
    #[command(flatten)]
    parties: Parties,
    /// Last day of the consent (Beijing time), YYYY-MM-DD, at most 1096 days ahead.
    #[arg(long, value_name = "DATE")]
    until: Day,
}

#[derive(Debug, Args)]
pub struct List {
    /// List only the consents of this account. Default: all accounts that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Only consents to this bank. Default: all consents that you may see.
    #[arg(long)]
    bank: Option<u32>,
    #[command(flatten)]
    paging: Paging,
}

impl IntensityConsentCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            // In the request, an empty date would withdraw the consent.
            Self::Give(give) if give.until.is_empty() => {
                bail!(Usage(
                    "--until must be a date, YYYY-MM-DD; to withdraw the consent now, use \
                     `intensity-consent end`"
                        .to_owned()
                ))
            }
            Self::Give(give) => {
                let headline = "the bank can now get certificates of the firm's emission intensity";
                let page = give.parties.set(global, &give.until).await?;
                Ok(page.with_headline(headline.to_owned()).with_notice(INTENSITY_NOTICE))
            }
            Self::End(parties) => {
                let headline = "the intensity consent is withdrawn: the bank gets no further \
                                certificates, and keeps the certificates that it has";
                Ok(parties.set(global, "").await?.with_headline(headline.to_owned()))
            }
            Self::List(list) => Ok(list.run(global).await?.with_notice(INTENSITY_NOTICE)),
        }
    }
}

impl Parties {
    async fn set(&self, global: &Global, until: &str) -> Result<Page> {
        let request = SetIntensityConsentRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            bank_id: self.bank,
            until_date: until.to_owned(),
        };
        let reply = client(global)?.set_intensity_consent(request).await?;
        let consent = compliance::view::consent(&reply.consent.unwrap_or_default());
        Ok(Page::default().one(consent).stamp(stamp(reply.stamp)))
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListConsentsRequest {
            account_id: own::account_or_all(self.account.as_ref(), global).await?,
            bank_id: own::bank_filter(self.bank.unwrap_or_default(), global)?,
            after_account_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_intensity_consents(request).await?;
        let list = Page::default().list("consents", &reply.consents, compliance::view::consent);
        Ok(paged(list, reply.next_after_account_id, reply.stamp))
    }
}
