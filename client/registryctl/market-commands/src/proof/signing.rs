//! `signing`: manages the participants' signing keys, and the roles that must sign.

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use registry_client::proof::PublicKey;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    ListSigningKeysRequest, SignatureDemand, SigningKeyRegistration, SigningKeyRevocation,
};
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::views::message::columns;
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::errors::Usage;

use super::client;
use super::key_files::{CheckKey, LinkKey, NewKey};
use crate::controls::control;

/// Participants' signatures.
#[derive(Debug, Subcommand)]
pub enum SigningCommand {
    /// Create a signing key; works offline.
    ///
    /// Give the printed public key to the registry. Once the key is registered, put its file next
    /// to the key of your TLS certificate, for example bank-102.signing.key next to bank-102.key.
    /// All your binding requests are then signed automatically.
    NewKey(NewKey),
    /// Write a key file for an existing key in a hardware module; works offline.
    ///
    /// The file contains the public key and the URI, but no secret. Use it wherever a signing key
    /// file is expected.
    LinkKey(LinkKey),
    /// Print a key file's public keys, and test its hardware modules; works offline.
    ///
    /// Run this after you have corrected a wrong PIN. Its login lets nodes and clients use the
    /// token again.
    CheckKey(CheckKey),
    /// Propose to register a participant's signing key (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Register(Register),
    /// Propose to revoke a key; its earlier signatures stay valid (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Revoke(Key),
    /// Propose that a role must sign its requests from a given day (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Demand(Demand),
    /// Propose to stop requiring a role's signatures (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Waive(OfRole),
    /// List signing keys and requirements (registry, auditor; participants see their own).
    List,
}

#[derive(Debug, Args)]
pub struct Key {
    /// The public key, 64 hexadecimal digits, as `signing new-key` shows it.
    #[arg(long, value_name = "DIGITS")]
    public_key: PublicKey,
    /// Reference number of the decision, stored for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Register {
    /// Holder of the key, as the holder's `whoami` shows it, such as bank/102.
    #[arg(long)]
    holder: String,
    #[command(flatten)]
    key: Key,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Role {
    /// Registry officers sign their approvals.
    Registry,
    /// The exchange signs each batch of trades and each day's manifest.
    Exchange,
    /// Banks sign when they accept or release a pledge, or declare a default.
    Bank,
    /// Firms' representatives sign their approvals.
    Firm,
}

#[derive(Debug, Args)]
pub struct OfRole {
    /// Role to which the signature requirement applies.
    #[arg(long, value_enum)]
    role: Role,
    /// Reference number of the decision, stored for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Demand {
    #[command(flatten)]
    of: OfRole,
    /// First day on which signatures are required, YYYY-MM-DD, in Beijing time.
    #[arg(long)]
    from_date: Day,
}

impl OfRole {
    fn demand(&self, from_date: String) -> Command {
        let role = self.role.to_possible_value().map(|it| it.get_name().to_owned());
        let (role, document) = (role.unwrap_or_default(), self.document.clone());
        Command::SignatureDemand(SignatureDemand { role, from_date, document })
    }
}

impl SigningCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let proposed = match self {
            Self::NewKey(command) => return command.run().await,
            Self::LinkKey(command) => return command.run().await,
            Self::CheckKey(command) => return command.run().await,
            Self::List => return list(global).await,
            Self::Register(Register { holder, key }) => {
                Command::SigningKeyRegistration(SigningKeyRegistration {
                    holder: holder.trim().to_owned(),
                    public_key: key.public_key.to_string(),
                    document: key.document.clone(),
                })
            }
            Self::Revoke(key) => Command::SigningKeyRevocation(SigningKeyRevocation {
                public_key: key.public_key.to_string(),
                document: key.document.clone(),
            }),
            // Refuse an empty date. The registry reads it as cancelling the requirement, and an
            // unset variable in a script could produce it.
            Self::Demand(Demand { from_date, .. }) if from_date.is_empty() => {
                return Err(Usage("--from-date is empty".to_owned()).into());
            }
            Self::Demand(Demand { of, from_date }) => of.demand(from_date.to_string()),
            Self::Waive(of) => of.demand(String::new()),
        };
        control::propose(global, proposed).await
    }
}

async fn list(global: &Global) -> Result<Page> {
    let (proofs, mut keys, mut after_public_key) = (client(global)?, Vec::new(), String::new());
    loop {
        let consistency = global.consistency();
        let asked = ListSigningKeysRequest { after_public_key, page_size: 1_000, consistency };
        let reply = proofs.list_signing_keys(asked).await?;
        keys.extend(reply.keys);
        after_public_key = reply.next_after_public_key;
        if after_public_key.is_empty() {
            keys.sort_by_key(|it| (it.holder.clone(), it.registered_event));
            let shown = ["holder", "public_key", "registered_event", "revoked_event"];
            return Ok(Page::default()
                .list("keys", &keys, |it| columns(it, &shown))
                .list("demands", &reply.demands, |it| columns(it, &["role", "from_date"]))
                .stamp(stamp(reply.stamp)));
        }
    }
}
