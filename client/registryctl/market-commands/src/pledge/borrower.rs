//! Finds the firm that a bank wants to search, among the firms that gave it a search consent.
//!
//! A part of a name never selects a firm. A subsidiary's name often contains its parent's name, and
//! the subsidiary's report could otherwise pass for the parent's clean record.

use std::collections::BTreeMap;

use anyhow::{Error, Result, bail};
use registry_client::proto::{Consistency, ListSearchConsentsRequest, SearchConsent};
use registry_client::{ClientError, ReadClient, RejectedError};
use registry_command_context::account_arg::{AccountArg, comparable};
use registry_command_context::exit::client_error;
use registry_presentation::say;
use registry_support::errors::{Advice, Malformed, Usage};
use registry_support::text::plain;

/// The maximum number of firms that an error lists.
const MAX_CANDIDATES: usize = 10;

/// Reads a name, a credit code or an account number. A single Latin word counts as a name.
pub(super) fn parse(typed: &str) -> Result<AccountArg> {
    if typed.trim().is_empty() {
        bail!(Usage("give the firm's full name, credit code or account number".to_owned()));
    }
    match typed.parse::<AccountArg>() {
        Ok(firm) => Ok(firm),
        Err(error) if error.is::<Malformed>() => bail!(Usage(error.to_string())),
        Err(_) => Ok(AccountArg::Name(typed.trim().to_owned())),
    }
}

/// Returns whether a firm's credit code and name agree with the text that the bank typed.
pub(super) fn is_meant(firm: &AccountArg, uscc: &str, name: &str) -> bool {
    match firm {
        AccountArg::Number(_) => true,
        AccountArg::Code(code) => code == uscc,
        AccountArg::Name(typed) => comparable(typed) == comparable(name),
    }
}

/// The firms that have ever given one bank a search consent.
pub(super) struct Borrowers {
    pub(super) reads: ReadClient,
    pub(super) bank_id: u32,
}

impl Borrowers {
    /// Returns the firm's account. The ledger decides whether its consent is in force.
    pub(super) async fn find(&self, firm: &AccountArg) -> Result<u64> {
        let text = match firm {
            AccountArg::Number(account) => return Ok(*account),
            AccountArg::Code(text) | AccountArg::Name(text) => text,
        };
        resolve(firm, |consistency| self.consents(0, text, consistency)).await
    }

    /// Adds to a rejected search how the consent ended, if the firm ever gave one.
    pub(super) async fn explain(&self, error: Error, account: u64) -> Error {
        if client_error(&error).and_then(ClientError::reason) != Some("NO_CONSENT") {
            return error;
        }
        let consents = self.consents(account, "", Consistency::Linearizable).await;
        let Some(ended) = consents.into_iter().flatten().find(|it| !it.in_force) else {
            return error;
        };
        let advice = match ended.until_date.as_str() {
            "" => {
                "nothing was searched, because the firm has withdrawn its consent; it can give a \
                   new one with `search-consent give`"
                    .to_owned()
            }
            until => say!(
                "nothing was searched, because the consent until {until} is no longer in force; \
                 the firm can give a new one with `search-consent give`"
            ),
        };
        error.context(Advice(advice))
    }

    async fn consents(
        &self,
        account_id: u64,
        text: &str,
        consistency: Consistency,
    ) -> Result<Vec<SearchConsent>, ClientError> {
        let (mut found, mut after_account_id) = (Vec::new(), 0);
        loop {
            let request = ListSearchConsentsRequest {
                account_id,
                bank_id: self.bank_id,
                text: text.to_owned(),
                after_account_id,
                page_size: 1_000,
                consistency: consistency.into(),
            };
            let reply = self.reads.list_search_consents(request).await?;
            found.extend(reply.consents);
            if reply.next_after_account_id <= after_account_id {
                return Ok(found);
            }
            after_account_id = reply.next_after_account_id;
        }
    }
}

/// Tries the nearest node's own state first, which saves a round trip between the cities. Only a
/// linearizable read can show that the firm is missing or ambiguous.
async fn resolve<F>(firm: &AccountArg, read: impl Fn(Consistency) -> F) -> Result<u64>
where
    F: Future<Output = Result<Vec<SearchConsent>, ClientError>>,
{
    let local = match read(Consistency::StaleOk).await {
        // A lagging node may still be under older rules.
        Err(ClientError::Rejected(_)) => Vec::new(),
        other => other?,
    };
    if let Some(consent) = only_match(firm, &local).filter(|it| it.in_force) {
        return Ok(consent.account_id);
    }
    let current = read(Consistency::Linearizable).await?;
    match only_match(firm, &current) {
        Some(consent) => Ok(consent.account_id),
        None if current.is_empty() => Err(not_found(firm)),
        None => Err(ambiguous(firm, &current)),
    }
}

fn only_match<'a>(firm: &AccountArg, found: &'a [SearchConsent]) -> Option<&'a SearchConsent> {
    let mut meant = found.iter().filter(|it| is_meant(firm, &it.uscc, &it.name));
    meant.next().filter(|_| meant.next().is_none())
}

fn not_found(firm: &AccountArg) -> Error {
    let rejected = ClientError::Rejected(Box::new(RejectedError {
        reason: "NO_CONSENT".to_owned(),
        field: "account_id".to_owned(),
        message: say!(
            "nothing was searched, because no firm that gave your bank a search consent matches \
             {firm}; the firm may still have pledges"
        ),
        code: tonic::Code::FailedPrecondition,
        metadata: BTreeMap::new(),
    }));
    let advice = "check the spelling, or ask the firm for its consent with `search-consent give`";
    Error::from(rejected).context(Advice(advice.to_owned()))
}

fn ambiguous(firm: &AccountArg, found: &[SearchConsent]) -> Error {
    let listed = found.iter().take(MAX_CANDIDATES);
    let mut names: Vec<_> = listed.map(|it| format!("{} ({})", plain(&it.name), it.uscc)).collect();
    names.extend((found.len() > MAX_CANDIDATES).then(|| "…".to_owned()));
    let names = names.join(", ");
    Error::from(Usage(say!(
        "nothing was searched, because {firm} is not the full name of exactly one consenting firm; \
         if you mean one of these firms, give its credit code: {names}"
    )))
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::ready;

    use futures::FutureExt as _;

    use super::*;

    /// Resolves "Firm 1". Also returns whether that needed a linearizable read.
    fn resolved(stale: &[(u64, &str)], current: &[(u64, &str)]) -> (Result<u64>, bool) {
        let used_quorum = Cell::new(false);
        let read = |consistency: Consistency| {
            let is_stale = consistency == Consistency::StaleOk;
            used_quorum.set(used_quorum.get() || !is_stale);
            let firms = if is_stale { stale } else { current };
            let consents = firms.iter().map(|&(account_id, name)| SearchConsent {
                account_id,
                name: name.to_owned(),
                uscc: format!("C{account_id}"),
                in_force: true,
                ..Default::default()
            });
            ready(Ok(consents.collect::<Vec<_>>()))
        };
        let firm = AccountArg::Name("Firm 1".to_owned());
        let account = resolve(&firm, read).now_or_never().expect("the reads are ready");
        (account, used_quorum.get())
    }

    #[test]
    fn a_firm_that_the_nearest_node_knows_needs_no_quorum() {
        assert!(matches!(resolved(&[(10, "Firm 10"), (1, "FIRM 1")], &[]), (Ok(1), false)));
    }

    #[test]
    fn a_stale_read_never_decides_that_a_firm_is_missing() {
        assert!(matches!(resolved(&[], &[(1, "Firm 1")]), (Ok(1), true)));
        assert!(matches!(resolved(&[(10, "Firm 10")], &[(1, "Firm 1")]), (Ok(1), true)));
    }

    #[test]
    fn namesakes_and_longer_names_are_listed_instead_of_searched() {
        let refusal =
            |firms: &[(u64, &str)]| resolved(firms, firms).0.expect_err("refused").to_string();
        assert!(refusal(&[(10, "Firm 10")]).ends_with("Firm 10 (C10)"));
        assert!(refusal(&[(1, "Firm 1"), (2, "Firm 1")]).ends_with("Firm 1 (C1), Firm 1 (C2)"));
    }
}
