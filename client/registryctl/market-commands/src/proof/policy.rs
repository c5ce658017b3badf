//! `journal policy`: manages the policy, which lists the keys that must sign a log checkpoint.

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::hex;
use registry_client::proof::{Policy, draft_policy};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{GetStatusReply, ListPoliciesRequest, PolicyChange, SigningPolicy};
use registry_cluster::health::{Health, most_specific_error};
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::errors::Usage;
use sha2::{Digest as _, Sha256};

use super::verifier_page::VerifierPage;
use super::{client, text};
use crate::controls::control;

/// The subcommands of `journal policy`.
#[derive(Debug, Subcommand)]
pub enum PolicyCommand {
    /// Draft a policy with the newest keys of all voters (registry).
    ///
    /// A policy lists the keys that must sign a log checkpoint. The draft requires signatures from
    /// a majority of the nodes of each city. Before you set the policy, have each city's operators
    /// confirm the keys of their nodes.
    Draft(Draft),
    /// Propose to put a policy (file of verification keys) in force (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Set(Set),
    /// List all policies (files of verification keys); --out saves the current one.
    Show(Show),
    /// Print the hash by which nodes identify a policy; works offline.
    ///
    /// Append the printed line to `accepted-policies.txt`. Unlike the output of `sha256sum`, this
    /// hash does not depend on the file's line endings or encoding.
    Hash(Hash),
    /// Write an HTML page that verifies proof certificates offline.
    ///
    /// The page contains the policy in force, and trusts no other keys. A court opens it in a
    /// browser and drops a certificate on it. The court must get the page from the registry, never
    /// from the holder of the certificate.
    Page(VerifierPage),
}

#[derive(Debug, Args)]
pub struct Draft {
    /// Name of the public log, such as ets.example/registry. Use a URL that you control, without
    /// https://.
    #[arg(long)]
    origin: String,
    /// Name of the issuing body, which pledge certificates and search reports state. Default: the
    /// name in the previous policy.
    #[arg(long, value_name = "NAME", value_parser = issuer_name)]
    issuer: Option<String>,
    /// Text file to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: PathBuf,
}

#[derive(Debug, Args)]
pub struct Set {
    /// Policy file, which lists the keys that must sign log checkpoints.
    file: PathBuf,
    /// Propose the policy even if the newest keys of the responding nodes cannot provide the
    /// signatures that it requires.
    #[arg(long)]
    force: bool,
}

#[derive(Debug, Args)]
pub struct Show {
    /// Text file to create. An existing file is never overwritten.
    #[arg(long, value_name = "FILE", value_parser = files::plain_name)]
    out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct Hash {
    /// Policy file, which lists the keys that must sign log checkpoints.
    file: PathBuf,
}

impl PolicyCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Draft(draft) => draft.run(global).await,
            Self::Set(set) => set.run(global).await,
            Self::Show(show) => show.run(global).await,
            Self::Hash(hash) => hash.run(),
            Self::Page(page) => page.run(global).await,
        }
    }
}

/// The prefix of the comment in a policy file that gives the event number of the previous policy.
///
/// Every earlier policy is also in the journal, so the current keys sign a valid proof for it too.
/// Without this number, an attacker could present an old policy with compromised keys as the next
/// policy.
const FOLLOWS: &str = "# follows-event ";

/// The prefix of the comment in a policy file that names the issuing body.
const ISSUER: &str = "# issuer ";

/// Parses --issuer. A line break would add a line to the policy.
fn issuer_name(text: &str) -> Result<String, String> {
    let name = text.trim();
    if !(1..=200).contains(&name.len()) || name.contains(char::is_control) {
        return Err("must be one line of 1 to 200 bytes".to_owned());
    }
    Ok(name.to_owned())
}

/// Returns the event of the previous policy, if the text names it.
pub(super) fn follows(policy: &str) -> Option<u64> {
    policy.lines().filter_map(|line| line.strip_prefix(FOLLOWS)?.trim().parse().ok()).max()
}

pub(super) fn sha256(policy: &str) -> String {
    hex(&Sha256::digest(policy))
}

/// Returns the statuses of the responding nodes, sorted by node id.
async fn answering(global: &Global) -> Result<Vec<GetStatusReply>> {
    let all = global.operator()?.statuses_of_all(0).await;
    let health = Health::new(&all);
    if let ([], Some(why)) = (health.responding(), most_specific_error(&all)) {
        bail!(why.clone());
    }
    let mut nodes: Vec<_> = health.responding().iter().map(|(_, of)| (*of).clone()).collect();
    nodes.dedup_by_key(|node| node.node_id);
    Ok(nodes)
}

impl Draft {
    async fn run(&self, global: &Global) -> Result<Page> {
        let mut nodes = answering(global).await?;
        let latest = nodes.iter().max_by_key(|node| node.applied_log_index);
        let recorded = latest.and_then(|node| node.topology.clone()).unwrap_or_default().nodes;
        let voters: BTreeSet<u64> =
            recorded.iter().filter(|it| it.standing == "voter").map(|it| it.node_id).collect();
        nodes.retain(|node| voters.contains(&node.node_id));
        if let Some(id) = voters.iter().find(|id| nodes.iter().all(|node| node.node_id != **id)) {
            bail!(say!(
                "node {id} does not respond, so its key is not known: restart or replace that \
                 node"
            ));
        }
        let mut text = draft_policy(&self.origin, &nodes)?;
        let policies =
            client(global)?.list_policies(ListPoliciesRequest::default()).await?.policies;
        let previous =
            || policies.last()?.policy.lines().find_map(|line| line.strip_prefix(ISSUER));
        if let Some(name) = self.issuer.as_deref().or_else(previous) {
            text = format!("{ISSUER}{name}\n{text}");
        }
        if let Some(before) = policies.last() {
            text = format!("{FOLLOWS}{}\n{text}", before.event);
        }
        text.parse::<Policy>().map_err(|why| {
            anyhow::anyhow!(say!("the nodes' keys do not form a valid policy: {why}"))
        })?;
        text::save_policy(&self.out, &text)?;
        let record = Record::default().with("file", self.out.display().to_string());
        let headline =
            "the policy is drafted: review the file, then propose it with `journal policy set`"
                .to_owned();
        Ok(Page::default().with_headline(headline).one(record.with("policy_sha256", sha256(&text))))
    }
}

impl Set {
    async fn run(&self, global: &Global) -> Result<Page> {
        let (read, policy) = text::policy(&self.file)?;
        if !self.force {
            check_satisfiable(&read, &answering(global).await?)?;
        }
        let policy_sha256 = sha256(&policy);
        // Compare with the file's own hash only for a regular file. A pipe cannot be read twice,
        // and nobody would run `sha256sum` on it.
        let bytes = self.file.is_file().then(|| std::fs::read(&self.file).ok()).flatten();
        let file_sha256 = bytes.map(|bytes| hex(&Sha256::digest(bytes)));
        if let Some(file_sha256) = file_sha256.filter(|hash| *hash != policy_sha256) {
            output::note(&say!(
                "the policy is converted to UTF-8 with Unix line endings and trimmed lines, so \
                 nodes identify it by the hash {policy_sha256}, not by the file's own hash \
                 {file_sha256}; use `journal policy hash` to get the line for the nodes' list \
                 of accepted policies"
            ));
        }
        let page = control::propose(global, Command::PolicyChange(PolicyChange { policy })).await?;
        Ok(page.one(Record::default().with("policy_sha256", policy_sha256)))
    }
}

impl Hash {
    fn run(&self) -> Result<Page> {
        let (_, policy) = text::policy(&self.file)?;
        let policy_sha256 = sha256(&policy);
        // The line has the format of `sha256sum`. Nodes read only its first word.
        let line = format!("{policy_sha256}  {}\n", self.file.display());
        let record = Record::default().with("policy_sha256", policy_sha256);
        Ok(Page::default().one(record).verbatim("line", line))
    }
}

/// Rejects a policy that the nodes cannot satisfy, because it would block all proof certificates.
fn check_satisfiable(policy: &Policy, nodes: &[GetStatusReply]) -> Result<(), Usage> {
    let has_log_key = |node: &&GetStatusReply| {
        policy.log_keys().iter().any(|key| key.public().to_string() == node.log_key)
    };
    let keys: Vec<_> = nodes.iter().filter(has_log_key).map(|node| &node.cosigner_key).collect();
    let able = policy.witnesses().iter().filter(|it| keys.contains(&&it.key.public().to_string()));
    policy.is_met_by(&able.map(|it| it.name.as_str()).collect()).map_err(|why| {
        Usage(say!(
            "the responding nodes cannot provide the signatures that this policy requires \
             ({why}); draft the policy again, or use --force"
        ))
    })
}

impl Show {
    async fn run(&self, global: &Global) -> Result<Page> {
        let asked = ListPoliciesRequest { consistency: global.consistency() };
        let reply = client(global)?.list_policies(asked).await?;
        let row = |it: &SigningPolicy| {
            Record::default()
                .with("event", it.event)
                .with("origin", it.origin.as_str())
                .with("handed_over", it.handed_over)
                .with("ended", it.ended)
                .with("policy_sha256", sha256(&it.policy))
                .with_detail("policy", it.policy.as_str())
        };
        if let Some(out) = &self.out {
            let Some(last) = reply.policies.last() else {
                bail!("no policy (file of verification keys) has been set yet")
            };
            text::save_policy(out, &last.policy)?;
        }
        Ok(Page::default().list("policies", &reply.policies, row).stamp(stamp(reply.stamp)))
    }
}
