//! Decodes repo commands: propose, accept, decline and return.

use registry_ledger::{
    AccountId, Command, Quantity, Rejection, RepoCommand, RepoId, RepoTerms, amount,
};
use registry_proto::registry as proto;
use registry_proto::registry::{
    AcceptRepoRequest, DeclineRepoRequest, ProposeRepoRequest, ReturnRepoRequest,
};

use super::fields;

/// Default grace period: one day, which covers the whole return date.
pub(crate) const DEFAULT_GRACE_MS: i64 = 86_400_000;

pub(crate) fn propose_repo(message: &ProposeRepoRequest) -> Result<Command, Rejection> {
    let Some(terms) = &message.terms else { return fields::missing("terms") };
    let terms = Box::new(self::terms(terms)?);
    let time_to_live_ms = fields::time_to_live_ms(message.time_to_live_ms);
    Ok(Command::Repo(RepoCommand::Propose { terms, time_to_live_ms }))
}

fn terms(terms: &proto::RepoTerms) -> Result<RepoTerms, Rejection> {
    let price = |text: &str, field| {
        let price = amount::parse_price(text, field)?;
        if price.0 <= 0 {
            return fields::not_positive(field, text);
        }
        Ok(price)
    };
    let quantity = fields::quantity(terms.quantity_tco2e, "quantity_tco2e")?;
    Ok(RepoTerms {
        seller: fields::account(terms.seller_account, "seller_account")?,
        buyer: fields::account(terms.buyer_account, "buyer_account")?,
        seller_bank: fields::bank(terms.seller_bank, "seller_bank")?,
        buyer_bank: fields::bank(terms.buyer_bank, "buyer_bank")?,
        instrument: fields::instrument(&terms.instrument, "instrument")?,
        quantity: Quantity(quantity.0),
        opening_price: price(&terms.opening_price_yuan, "opening_price_yuan")?,
        return_price: price(&terms.return_price_yuan, "return_price_yuan")?,
        return_date: fields::date(&terms.return_date, "return_date")?,
        grace_ms: match terms.grace_ms {
            0 => DEFAULT_GRACE_MS,
            given => given,
        },
    })
}

pub(crate) fn accept_repo(message: &AcceptRepoRequest) -> Result<Command, Rejection> {
    Ok(Command::Repo(RepoCommand::Accept {
        repo: repo(message.repo_id)?,
        account: fields::account(message.account_id, "account_id")?,
    }))
}

pub(crate) fn decline_repo(message: &DeclineRepoRequest) -> Result<Command, Rejection> {
    Ok(Command::Repo(RepoCommand::Decline {
        repo: repo(message.repo_id)?,
        account: fields::account(message.account_id, "account_id")?,
        reason: fields::text(&message.reason, "reason", fields::LINE_BYTES)?,
    }))
}

pub(crate) fn return_repo(message: &ReturnRepoRequest) -> Result<Command, Rejection> {
    let account: Option<AccountId> = match message.account_id {
        0 => None,
        id => Some(fields::account(id, "account_id")?),
    };
    Ok(Command::Repo(RepoCommand::Return { repo: repo(message.repo_id)?, account }))
}

fn repo(id: u64) -> Result<RepoId, Rejection> {
    if id == 0 { fields::missing("repo_id") } else { Ok(RepoId(id)) }
}
