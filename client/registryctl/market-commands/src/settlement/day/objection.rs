//! Objections to statements.

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::{RaiseObjectionRequest, ResolveObjectionRequest};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::Page;
use registry_support::date::Day;

use super::view;

/// Objections to statements.
#[derive(Debug, Subcommand)]
pub enum ObjectionCommand {
    /// Object to an account's statement for a day (registry, firm).
    ///
    /// The day cannot be finalized until the registry has responded with `day objection resolve`.
    Raise(ObjectionArgs),
    /// Resolve an objection, so that the day can be finalized (registry).
    #[command(mut_arg("account", own::of_another))]
    Resolve(ObjectionArgs),
}

#[derive(Debug, Args)]
pub struct ObjectionArgs {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Text of the objection or of its answer.
    ///
    /// At most 1000 letters or 333 Chinese characters.
    #[arg(long)]
    text: String,
}

impl ObjectionCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let registry = global.registry()?;
        let reply = match self {
            Self::Raise(letter) => {
                let request = RaiseObjectionRequest {
                    request_id: global.write_id(),
                    date: letter.date.to_string(),
                    account_id: own::account(letter.account.as_ref(), global).await?,
                    text: letter.text.clone(),
                };
                registry.raise_objection(request).await?
            }
            Self::Resolve(letter) => {
                let request = ResolveObjectionRequest {
                    request_id: global.write_id(),
                    date: letter.date.to_string(),
                    account_id: own::account(letter.account.as_ref(), global).await?,
                    resolution: letter.text.clone(),
                };
                registry.resolve_objection(request).await?
            }
        };
        let done = match self {
            Self::Raise(_) => "the objection is recorded, and an officer will answer it",
            Self::Resolve(_) => "the objection is resolved",
        };
        Ok(view::day_page(&reply).with_headline(done.to_owned()))
    }
}
