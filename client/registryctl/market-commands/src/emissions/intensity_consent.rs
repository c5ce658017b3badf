//! `intensity-consent`: a firm allows a bank to get certificates of its emission intensity.

use anyhow::Result;
use clap::Subcommand;
use registry_client::proto::SetIntensityConsentRequest;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::Page;

use crate::green_finance::client;
use crate::holder::bank_consent::{Give, List, Parties, consent_page, list_page};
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

impl IntensityConsentCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Give(give) => {
                let headline = "the bank can now get certificates of the firm's emission intensity";
                let page = set(&give.parties, global, give.last_day("intensity-consent")?).await?;
                Ok(page.with_headline(headline.to_owned()).with_notice(INTENSITY_NOTICE))
            }
            Self::End(parties) => {
                let headline = "the intensity consent is withdrawn: the bank gets no further \
                                certificates, and keeps the certificates that it has";
                Ok(set(parties, global, "").await?.with_headline(headline.to_owned()))
            }
            Self::List(filter) => Ok(list(filter, global).await?.with_notice(INTENSITY_NOTICE)),
        }
    }
}

async fn set(parties: &Parties, global: &Global, until: &str) -> Result<Page> {
    let request = SetIntensityConsentRequest {
        request_id: global.write_id(),
        account_id: own::account(parties.account.as_ref(), global).await?,
        bank_id: parties.bank,
        until_date: until.to_owned(),
    };
    Ok(consent_page(client(global)?.set_intensity_consent(request).await?))
}

async fn list(filter: &List, global: &Global) -> Result<Page> {
    let bank_id = own::bank_filter(filter.bank.unwrap_or_default(), global)?;
    let request = filter.request(bank_id, global).await?;
    Ok(list_page(global.reads()?.list_intensity_consents(request).await?))
}
