//! `pki`: creates and manages TLS certificates.

#![expect(
    deprecated,
    reason = "age deprecates X25519, but a post-quantum recipient is too long for a request's \
              subject, and the Ed25519 key that it protects is not post-quantum either"
)]

mod accept;
mod approved;
mod external;
mod files;
mod holders;
mod inventory;
mod reply;
mod request;
mod sign;
#[cfg(test)]
mod tests;
mod trust;

use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use clap::{Args, Subcommand, ValueEnum};
use registry_command_context::global::Global;
use registry_pki as pki;
use registry_pki::{AuthorityOf, Layout, Renewal, Role};
use registry_presentation::language::titled;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;

#[derive(Debug, Subcommand)]
pub enum PkiCommand {
    /// Create your private keys and a request for TLS certificates.
    ///
    /// Run it on the computer that will use the keys. Existing keys are kept, so you can repeat the
    /// command. The request file contains no secret.
    Request(request::Request),
    /// Sign the requests of approved holders, and write a reply for each holder.
    ///
    /// You decide each holder's role and name, and only the public key is taken from a request. The
    /// built-in CAs or your organisation's CAs sign. With --endpoints and --cluster-id, a user's
    /// reply also sets up a context.
    Sign(Box<sign::Sign>),
    /// Check a reply against your keys and the expected CAs, and install it.
    ///
    /// A running node loads the files without a restart. For a user, the command also saves a
    /// context if the reply has the nodes' addresses.
    Accept(accept::Accept),
    /// List the TLS certificates of any CA with their holders, expiry and status.
    Inventory(inventory::Inventory),
    /// Create a folder with TLS certificates for all nodes and users.
    ///
    /// Nothing is overwritten. The folder contains `client-ca`, `peer-ca`, `nodes/NAME/client`,
    /// `nodes/NAME/peer` and `users/ROLE-NAME`, each as `.pem` and `.key`. A user's --identity is
    /// `FOLDER/ROLE-NAME`.
    ///
    /// All private keys are created in this one folder. For production, use `pki request` instead.
    Init(Init),
    /// Issue a TLS certificate for one user or node; overwrites nothing.
    Issue(Issue),
    /// Replace the TLS certificate of a user or node with a new one.
    ///
    /// Nodes load their new certificates without a restart.
    Renew(Renew),
    /// List all TLS certificates with their expiry, the earliest first.
    List(List),
    /// Create a new CA; the old CA stays trusted until `forget-authority`.
    ReplaceAuthority(OfAuthority),
    /// Stop trusting the previous CA.
    ///
    /// Its certificate stays in the subfolder `issued`, because older backups and reports need it.
    ForgetAuthority(OfAuthority),
    /// Revoke every certificate of a user or node, including earlier ones.
    ///
    /// Copy the listed files to every node, next to the CA files. Within seconds, the node refuses
    /// the certificates and closes their connections. Then renew with --new-key.
    Revoke(Holder),
    /// Create missing keys for signing log checkpoints, or renew such keys.
    SigningKeys(SigningKeys),
}

#[derive(Debug, Args)]
pub struct Init {
    /// Folder to create.
    #[arg(long)]
    out: PathBuf,
    /// Node as ID:NAME, such as 11:sh-1. Repeat the option for each node. Default: six nodes in two
    /// cities.
    #[arg(long = "node", value_parser = node)]
    nodes: Vec<(u64, String)>,
}

/// The flags that identify the holder of a TLS certificate.
#[derive(Debug, Args)]
pub struct Holder {
    /// Folder made by `pki init`.
    #[arg(long)]
    dir: PathBuf,
    /// Role of the certificate's holder.
    #[arg(long, value_enum)]
    role: IssueRole,
    /// Name of the holder: a bank's code, a firm's account number, a province's code, or any name
    /// of letters, digits and hyphens.
    ///
    /// A firm has a certificate for each representative: 17-a and 17-b both act for account 17.
    ///
    /// The staff of a bank or a province are named in the same way, such as 102-li.
    #[arg(long)]
    name: String,
}

#[derive(Debug, Args)]
pub struct Issue {
    #[command(flatten)]
    holder: Holder,
    /// Id of the node, for --role node. The number must never have been used in its cluster.
    #[arg(long, required_if_eq("role", "node"))]
    id: Option<u64>,
}

#[derive(Debug, Args)]
pub struct Renew {
    #[command(flatten)]
    holder: Holder,
    /// Days until the new certificate expires, 1 to 825.
    #[arg(long, default_value_t = 825, value_parser = clap::value_parser!(i64).range(1..=825))]
    days: i64,
    /// Also create a new key, for example if the old key was compromised.
    #[arg(long)]
    new_key: bool,
}

#[derive(Debug, Args)]
pub struct List {
    /// Folder made by `pki init`.
    #[arg(long)]
    dir: PathBuf,
}

#[derive(Debug, Args)]
pub struct SigningKeys {
    /// Folder made by `pki init`.
    #[arg(long)]
    dir: PathBuf,
    /// Comma-separated names of the nodes that get a new key, or `log` for the key that all nodes
    /// share.
    ///
    /// The nodes continue to sign with the old keys until a policy (the published file of
    /// verification keys) lists the new keys.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = registry_command_context::lists::item::<String>)]
    renew: Vec<String>,
}

#[derive(Debug, Args)]
pub struct OfAuthority {
    /// Folder made by `pki init`.
    #[arg(long)]
    dir: PathBuf,
    /// Which of the two CAs to change.
    #[arg(long, value_enum)]
    of: Port,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Port {
    /// The CA for users and for the nodes' client ports.
    Client,
    /// The CA for connections between nodes.
    Peer,
}

impl Port {
    fn authority(self) -> AuthorityOf {
        match self {
            Self::Client => AuthorityOf::Client,
            Self::Peer => AuthorityOf::Peer,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum IssueRole {
    /// The exchange, which submits trades and confirms the clearing.
    Exchange,
    /// Registry officer.
    Registry,
    /// Settlement bank. The certificate's name is the bank's code.
    Bank,
    /// Account holder. The certificate's name is the account number.
    Firm,
    /// Person who runs the nodes.
    Operator,
    /// Person with read-only access to everything.
    Auditor,
    /// Provincial authority, which allocates allowances. The certificate's name is the province's
    /// code.
    Province,
    /// Platform for inclusive credits (碳普惠), which credits individuals for their emission
    /// reductions.
    Platform,
    /// Public display that shows prices.
    Display,
    /// Bridge to the CCER registry.
    Bridge,
    /// Clearing house. The certificate's name is its account number.
    Clearing,
    /// Node of the cluster; needs --id.
    Node,
}

impl IssueRole {
    fn user(self) -> Option<Role> {
        match self {
            Self::Exchange => Some(Role::Exchange),
            Self::Registry => Some(Role::Registry),
            Self::Bank => Some(Role::Bank),
            Self::Firm => Some(Role::Firm),
            Self::Operator => Some(Role::Operator),
            Self::Auditor => Some(Role::Auditor),
            Self::Province => Some(Role::Province),
            Self::Platform => Some(Role::Platform),
            Self::Display => Some(Role::Display),
            Self::Bridge => Some(Role::Bridge),
            Self::Clearing => Some(Role::Clearing),
            Self::Node => None,
        }
    }
}

fn node(text: &str) -> Result<(u64, String), String> {
    let (id, name) = text.split_once(':').ok_or("must be ID:NAME, e.g. 11:sh-1")?;
    let id = id.parse().map_err(|_| say!("node id {id:?} is not a number"))?;
    Ok((id, name.to_owned()))
}

impl PkiCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        self.check_keys_are_here()?;
        if cfg!(windows) && matches!(self, Self::Init(_) | Self::Issue(_)) {
            registry_presentation::output::note(
                "new keys are encrypted for your Windows account: to create keys for nodes or for \
                 other users, run this command on Linux",
            );
        }
        match self {
            Self::Request(request) => request.run(),
            Self::Sign(sign) => sign.run(global).await,
            Self::Accept(accept) => accept.run(global),
            Self::Inventory(inventory) => inventory.run(),
            Self::Init(init) => init.run(),
            Self::Issue(issue) => issue.run(),
            Self::Renew(renew) => renew.run(),
            Self::List(list) => list.run(),
            Self::Revoke(holder) => holder.revoke(),
            Self::SigningKeys(SigningKeys { dir, renew }) => {
                Ok(listed(&pki::add_signing_keys(dir, renew)?))
            }
            Self::ReplaceAuthority(asked) => written(
                titled("trusted"),
                &pki::replace_authority(&asked.dir, asked.of.authority())?,
            ),
            Self::ForgetAuthority(asked) => written(
                titled("trusted"),
                &pki::forget_authority(&asked.dir, asked.of.authority())?,
            ),
        }
    }

    /// Explains why a command cannot work in a folder that `pki sign` filled, which has no keys of
    /// holders, and possibly no keys of CAs.
    fn check_keys_are_here(&self) -> Result<()> {
        let dir = match self {
            Self::Issue(Issue { holder, .. })
            | Self::Renew(Renew { holder, .. })
            | Self::Revoke(holder) => &holder.dir,
            Self::ReplaceAuthority(authority) => &authority.dir,
            _ => return Ok(()),
        };
        let has_no_key = |pem: &Path| pem.exists() && !pem.with_extension("key").exists();
        ensure!(
            !trust::PORTS.iter().all(|port| has_no_key(&files::authority_file(dir, *port))),
            say!(
                "{} has no CA keys: if your organisation's CA signs, use `pki sign` and revoke at \
             that CA, as `registryctl runbook certificates` describes",
                dir.display()
            )
        );
        if let Self::Renew(Renew { holder: Holder { role, name, .. }, new_key: false, .. }) = self
            && let Ok(holder) =
                holders::applicant(*role, name, (*role == IssueRole::Node).then_some(1))
        {
            ensure!(
                !has_no_key(&holder.file_in(dir, AuthorityOf::Client)),
                "the holder's private key is not in this folder: renew the certificate from the \
                 holder's request, with `pki sign --renew`"
            );
        }
        Ok(())
    }
}

impl Init {
    fn run(&self) -> Result<Page> {
        let mut layout = Layout::dual_city();
        if !self.nodes.is_empty() {
            layout.nodes.clone_from(&self.nodes);
        }
        pki::init(&self.out, &layout)?;
        let nodes = layout.nodes.iter().map(|(id, name)| {
            let folder = self.out.join("nodes").join(name);
            Record::default()
                .with("node_id", *id)
                .with("node_name", name.as_str())
                .with("folder", folder.display().to_string())
        });
        let users = layout.users.iter().map(|(role, name)| {
            let user = format!("{}-{name}", role.as_str());
            Record::default()
                .with("role", role.as_str())
                .with("name", name.as_str())
                .with("identity", self.out.join(user).display().to_string())
        });
        Ok(Page::default()
            .one(Record::default().with("pki", self.out.display().to_string()))
            .many("nodes", nodes.collect())
            .many("users", users.collect()))
    }
}

impl Issue {
    fn run(&self) -> Result<Page> {
        let Holder { dir, role, name } = &self.holder;
        let path = match (role.user(), self.id) {
            (Some(role), _) => pki::issue_user(dir, role, name)?,
            (None, Some(id)) => pki::issue_node(dir, id, name)?,
            (None, None) => bail!(Usage("--role node requires --id".to_owned())),
        };
        // The Chinese title of `issued` is the term for allowances, so tables use another key.
        Ok(written(titled("issued"), &path)?
            .shown_as(written(titled("issued_certificate"), &path)?))
    }
}

fn written(what: &'static str, path: &Path) -> Result<Page> {
    Ok(Page::default().one(Record::default().with(what, path.display().to_string())))
}

fn listed(paths: &[PathBuf]) -> Page {
    let row = |path: &PathBuf| Record::default().with("file", path.display().to_string());
    Page::default().many("written", paths.iter().map(row).collect())
}

impl Holder {
    fn revoke(&self) -> Result<Page> {
        Ok(listed(&match self.role.user() {
            Some(role) => vec![pki::revoke_user(&self.dir, role.as_str(), &self.name)?],
            None => pki::revoke_node(&self.dir, &self.name)?,
        }))
    }
}

impl Renew {
    fn run(&self) -> Result<Page> {
        let renewal = Renewal { days: self.days, new_key: self.new_key };
        let Holder { dir, role, name } = &self.holder;
        let path = match role.user() {
            Some(role) => pki::renew_user(dir, role, name, renewal)?,
            None => pki::renew_node(dir, name, renewal)?,
        };
        written(titled("renewed"), &path)
    }
}

impl List {
    fn run(&self) -> Result<Page> {
        let certificates = pki::list(&self.dir)?.into_iter().map(|issued| {
            Record::default()
                .with("certificate", issued.path.display().to_string())
                .with("role", issued.holder.role)
                .with("name", issued.holder.name)
                .with("expires_at_ms", issued.holder.expires_at_ms)
                .with("authority", issued.of.as_str())
                .with("by_former_authority", issued.by_former)
        });
        Ok(Page::default().many("certificates", certificates.collect()))
    }
}
