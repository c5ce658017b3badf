//! `consent`: a firm allows a bank to see its figures for a limited time.

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::proto::{
    Consent, GetConsentedObligationsRequest, ListConsentsReply, ListConsentsRequest,
    ListSearchConsentsRequest, SetConsentReply, SetConsentRequest, SetIntensityConsentRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_command_context::paging::{Paging, paged};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_presentation::{say, sentence};
use registry_support::date::Day;
use registry_support::errors::Usage;

use crate::pledge::search;
use crate::{compliance, green_finance};

/// Consents that firms give to banks.
#[derive(Debug, Subcommand)]
pub enum ConsentCommand {
    /// Let a bank see your compliance, intensity or encumbrances until a date (firm).
    ///
    /// Choose one or more scopes. Without a choice, the scope is compliance. Each replaces any
    /// earlier consent of that scope to this bank.
    Give {
        #[command(flatten)]
        give: Give,
        #[command(flatten)]
        scopes: Scopes,
    },
    /// End your consent to a bank immediately (firm).
    ///
    /// Choose one or more scopes. Without a choice, the scope is compliance.
    End {
        #[command(flatten)]
        parties: Parties,
        #[command(flatten)]
        scopes: Scopes,
    },
    /// List the firms' consents to banks (registry, auditor, firm, bank).
    ///
    /// The table has all three scopes, and CSV has only the scope compliance. Consents that a firm has
    /// ended are not listed.
    List(List),
    /// Show a consenting firm's yearly emissions and shortfall (bank).
    Show(Show),
}

#[derive(Debug, Args)]
pub struct Parties {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    pub(crate) account: Option<AccountArg>,
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long)]
    pub(crate) bank: u32,
}

#[derive(Debug, Args)]
pub struct Scopes {
    /// Scope: your emissions, surrenders and shortfall.
    #[arg(long)]
    compliance: bool,
    /// Scope: certificates of your emission intensity and reduction measures.
    #[arg(long)]
    intensity: bool,
    /// Scope: searches of your allowances and the claims on them.
    #[arg(long)]
    search: bool,
}

#[derive(Debug, Args)]
pub struct Give {
    #[command(flatten)]
    pub(crate) parties: Parties,
    /// Last day of the consent (Beijing time), YYYY-MM-DD, at most 1096 days ahead.
    #[arg(long, value_name = "DATE")]
    until: Day,
}

impl Give {
    /// Returns the consent's last day. Rejects an empty date, which would end the consent.
    pub(crate) fn last_day(&self, group: &str) -> Result<&str> {
        if self.until.is_empty() {
            bail!(Usage(say!(
                "--until must be a date, YYYY-MM-DD; to end the consent now, use `{group} end`"
            )));
        }
        Ok(&self.until)
    }
}

#[derive(Debug, Args)]
pub struct List {
    /// List only the consents of this account. Default: all accounts that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Only consents to this bank. Default: all consents that you may see.
    #[arg(long)]
    pub(crate) bank: Option<u32>,
    #[command(flatten)]
    paging: Paging,
}

#[derive(Debug, Args)]
pub struct Show {
    /// Account of the firm, as `consent list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Code of your own bank. Default: the code in your TLS certificate.
    #[arg(long)]
    bank: Option<u32>,
}

impl ConsentCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Give { give, scopes } => {
                scopes.set(&give.parties, global, give.last_day("consent")?).await
            }
            Self::End { parties, scopes } => {
                let told = match scopes.intensity || scopes.search {
                    true => {
                        "the chosen consents have ended: the bank keeps the documents that it has"
                    }
                    false => {
                        "the consent has ended: the bank can no longer see the firm's emissions"
                    }
                };
                let page = scopes.set(parties, global, "").await?.with_headline(told.to_owned());
                // The consents have ended, so a failed read must not fail the command.
                let left = parties.other_consents(global).await.unwrap_or_default();
                Ok(left.into_iter().map(str::to_owned).fold(page, Page::note))
            }
            Self::List(list) => list.run(global).await,
            Self::Show(show) => show.run(global).await,
        }
    }
}

impl Scopes {
    /// Sets each chosen consent with a request of its own. Setting a consent twice does no harm, so
    /// the command can be repeated after a failure.
    async fn set(&self, parties: &Parties, global: &Global, until: &str) -> Result<Page> {
        let request = parties.request(global, until).await?;
        let of_scope = |scope: &str| {
            let id = global.request_id.as_ref().map(|id| format!("{id}-{scope}"));
            SetConsentRequest { request_id: id.unwrap_or_default(), ..request.clone() }
        };
        let (mut reply, mut scopes) = (SetConsentReply::default(), Vec::new());
        if self.compliance || !(self.intensity || self.search) {
            reply = global.firm()?.set_consent(request.clone()).await?;
            scopes.push("compliance");
        }
        if self.intensity {
            let SetConsentRequest { request_id, account_id, bank_id, until_date } =
                of_scope("intensity");
            let request =
                SetIntensityConsentRequest { request_id, account_id, bank_id, until_date };
            reply = green_finance::client(global)?.set_intensity_consent(request).await?;
            scopes.push("intensity");
        }
        if self.search {
            reply = search::client(global)?.set_search_consent(of_scope("search")).await?;
            scopes.push("search");
        }
        let words: Vec<String> = scopes.iter().map(|scope| scope_name(scope)).collect();
        let scopes = Record::default().with_words("scopes", scopes, words.join(", "));
        let consent = compliance::view::consent(&reply.consent.unwrap_or_default());
        Ok(Page::default().one(consent.and(scopes)).stamp(stamp(reply.stamp)))
    }
}

fn scope_name(scope: &str) -> String {
    match scope {
        "intensity" => sentence!("emission intensity"),
        "search" => sentence!("searches of encumbrances"),
        _ => sentence!("compliance figures"),
    }
}

impl Parties {
    /// Returns a sentence for each intensity or search consent that the bank still has.
    async fn other_consents(&self, global: &Global) -> Result<Vec<&'static str>> {
        let SetConsentRequest { account_id, bank_id, .. } = self.request(global, "").await?;
        let reads = global.reads()?;
        let request = ListConsentsRequest { account_id, bank_id, ..Default::default() };
        let has_intensity = !reads.list_intensity_consents(request).await?.consents.is_empty();
        let request = ListSearchConsentsRequest { account_id, bank_id, ..Default::default() };
        let has_search =
            reads.list_search_consents(request).await?.consents.iter().any(|it| it.in_force);
        let left = [
            has_intensity
                .then_some("the bank still has your intensity consent: end it with --intensity"),
            has_search.then_some("the bank still has your search consent: end it with --search"),
        ];
        Ok(left.into_iter().flatten().collect())
    }

    pub(crate) async fn request(&self, global: &Global, until: &str) -> Result<SetConsentRequest> {
        Ok(SetConsentRequest {
            request_id: global.write_id(),
            account_id: own::account(self.account.as_ref(), global).await?,
            bank_id: self.bank,
            until_date: until.to_owned(),
        })
    }
}

/// Shows a consent of any kind after it was given or withdrawn.
pub(crate) fn consent_page(reply: SetConsentReply) -> Page {
    let consent = compliance::view::consent(&reply.consent.unwrap_or_default());
    Page::default().one(consent).stamp(stamp(reply.stamp))
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        // For a caller that is not a bank, the default 0 selects all banks.
        let bank_id = own::bank(self.bank, global).unwrap_or_default();
        let request = self.request(bank_id, global).await?;
        let ListConsentsRequest { account_id, after_account_id, page_size, consistency, .. } =
            request;
        let text = String::new();
        let of_searches = ListSearchConsentsRequest {
            account_id,
            bank_id,
            text,
            after_account_id,
            page_size,
            consistency,
        };
        let reads = global.reads()?;
        let (compliance, intensity, search) = futures::try_join!(
            reads.list_consents(request),
            reads.list_intensity_consents(request),
            reads.list_search_consents(of_searches),
        )?;
        // The page ends where the shortest of the three pages ends.
        let ends = [
            compliance.next_after_account_id,
            intensity.next_after_account_id,
            search.next_after_account_id,
        ];
        let next = ends.into_iter().filter(|end| *end > 0).min();
        let searches = search.consents.into_iter().filter(|it| it.in_force).map(|it| Consent {
            account_id: it.account_id,
            bank_id: it.bank_id,
            until_date: it.until_date,
        });
        let mut lists = [compliance.consents, intensity.consents, searches.collect()];
        for list in &mut lists {
            list.retain(|it| next.is_none_or(|last| it.account_id <= last));
        }
        let rows = |first: usize| -> Vec<Record> {
            let scoped = ["compliance", "intensity", "search"].into_iter().zip(&lists).skip(first);
            let rows = scoped.flat_map(|(scope, list)| {
                let row = move |it| {
                    compliance::view::consent(it).with_words("scope", scope, scope_name(scope))
                };
                list.iter().map(row)
            });
            rows.collect()
        };
        let ended = |page| paged(page, next.unwrap_or_default(), compliance.stamp);
        // Programs take every item of `consents`, and every CSV row, for a consent to compliance figures.
        let others: Vec<_> = rows(1).into_iter().map(Record::into_json).collect();
        let page = Page::default().list("consents", &lists[0], compliance::view::consent);
        let page = page.one(Record::default().with_detail("other_consents", others));
        Ok(ended(page).shown_as(ended(Page::default().many("consents", rows(0)))))
    }

    pub(crate) async fn request(
        &self,
        bank_id: u32,
        global: &Global,
    ) -> Result<ListConsentsRequest> {
        Ok(ListConsentsRequest {
            account_id: own::account_or_all(self.account.as_ref(), global).await?,
            bank_id,
            after_account_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
        })
    }
}

/// Shows one page of consents or of intensity consents.
pub(crate) fn list_page(reply: ListConsentsReply) -> Page {
    let list = Page::default().list("consents", &reply.consents, compliance::view::consent);
    paged(list, reply.next_after_account_id, reply.stamp)
}

impl Show {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = GetConsentedObligationsRequest {
            account_id: self.account.number(global).await?,
            bank_id: own::bank(self.bank, global)?,
        };
        let reply = global.reads()?.get_consented_obligations(request).await?;
        Ok(Page::default()
            .one(compliance::view::consent(&reply.consent.unwrap_or_default()))
            .list("obligations", &reply.obligations, compliance::view::obligation)
            .stamp(stamp(reply.stamp)))
    }
}
