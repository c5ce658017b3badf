//! `pki sign`: has a CA sign approved requests, and writes one reply for each holder.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::{ArgGroup, Args};
use registry_client::proto::ListPersonsRequest;
use registry_command_context::context::Source;
use registry_command_context::global::Global;
use registry_notifier::Contact;
use registry_pki as pki;
use registry_pki::{Applicant, AuthorityOf, Certificates, Layout};
use registry_presentation::language::worded;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;

use super::approved::{self, Approved};
use super::external::Order;
use super::files::{self, LOG_KEY, authority_file};
use super::holders::{self, Approval};
use super::reply::{self, EncryptedLogKey, Reply};
use super::trust::{PORTS, Trust};
use super::{IssueRole, request};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("approval").required(true).args(["holders", "role", "accepted"])))]
#[command(group(
    ArgGroup::new("organisation").multiple(true).args(["openssl_client", "openssl_peer", "external"])
))]
pub struct Sign {
    /// A request file, an application file, or a folder of files named ROLE-NAME.request.
    requests: PathBuf,
    /// PKI folder, which has the CA certificates and records every signed certificate.
    #[arg(long)]
    dir: PathBuf,
    /// Folder in which to write the files ROLE-NAME.reply.
    #[arg(long, value_name = "FOLDER", default_value = ".")]
    out: PathBuf,
    /// File of the holders that you approve, one on each line, such as `node sh-1 11` or `firm 17`.
    /// A line may end with the request's fingerprint.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["name", "id", "fingerprint"])]
    holders: Option<PathBuf>,
    /// Sign the application only if two officers have accepted it. This asks the registry, with an
    /// operator's or an auditor's identity.
    #[arg(long, conflicts_with_all = ["name", "id", "fingerprint"])]
    accepted: bool,
    /// The notifier's contacts file, to which an application's contact details are added.
    #[arg(long, value_name = "FILE")]
    contacts: Option<PathBuf>,
    /// Role of the single holder that you approve.
    #[arg(long, value_enum, requires = "name")]
    role: Option<IssueRole>,
    /// Name of the single holder that you approve.
    #[arg(long)]
    name: Option<String>,
    /// Id of the node, for --role node. The number must never have been used in its cluster.
    #[arg(long, required_if_eq("role", "node"))]
    id: Option<u64>,
    /// Fingerprint that the request must have, as the holder confirmed it to you.
    #[arg(long, value_name = "SHA256", value_parser = holders::fingerprint)]
    fingerprint: Option<String>,
    /// Days until the new certificate expires, 1 to 825.
    #[arg(long, default_value_t = 825, value_parser = clap::value_parser!(i64).range(1..=825))]
    days: i64,
    /// Issue new certificates even to holders whose certificates are still valid.
    #[arg(long)]
    renew: bool,
    /// Allow a request with a new key from a holder that already has a certificate.
    #[arg(long)]
    new_key: bool,
    /// Leave log.key out of the nodes' replies, because a hardware module holds that key.
    #[arg(long)]
    no_log_key: bool,
    /// Create the two built-in CAs in the PKI folder, unless it already has CAs.
    #[arg(long, conflicts_with = "organisation")]
    create_ca: bool,
    /// Certificate of your organisation's issuing CA for the client port. During a rotation, repeat
    /// the option, with the new CA first. Default: the CAs in the PKI folder.
    #[arg(long, value_name = "FILE", requires = "organisation")]
    client_ca: Vec<PathBuf>,
    /// Like --client-ca, for the peer port.
    #[arg(long, value_name = "FILE", requires = "organisation")]
    peer_ca: Vec<PathBuf>,
    /// Configuration file with which `openssl ca` signs certificates for the client port.
    #[arg(long, value_name = "FILE")]
    openssl_client: Option<PathBuf>,
    /// Configuration file with which `openssl ca` signs certificates for the peer port.
    #[arg(long, value_name = "FILE")]
    openssl_peer: Option<PathBuf>,
    /// Further argument for `openssl ca`. Repeat the option for each argument.
    #[arg(long, value_name = "ARGUMENT", allow_hyphen_values = true, requires = "organisation")]
    openssl_arg: Vec<OsString>,
    /// Start of each subject, if the policy of `openssl ca` needs more than a common name, such as
    /// /C=CN/O=Example.
    #[arg(long, value_name = "FIELDS", requires = "organisation")]
    subject: Option<String>,
    /// Folder for exchanging files with any other CA. The command writes a .csr file and an .ext
    /// file for each certificate. Save each certificate under the same name with .pem, and run the
    /// command again.
    #[arg(
        long,
        value_name = "FOLDER",
        conflicts_with_all = ["openssl_client", "openssl_peer", "openssl_arg", "subject"]
    )]
    external: Option<PathBuf>,
}

const EXPIRED_CA: &str = "the CA has expired, so its certificates cannot be used: rotate the CA, as \
                          `registryctl runbook certificates` describes";

/// A holder's certificates, in the order of its ports.
struct Signed {
    chains: Vec<Certificates>,
    is_new: bool,
}

/// The parts of a reply that do not depend on the holder.
struct Common {
    trust: Trust,
    log_key: Option<String>,
    endpoints: Vec<String>,
    cluster_id: Option<String>,
}

impl Sign {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let approvals = match self.accepted {
            true => vec![self.accepted_person(global).await?],
            false => self.approvals()?,
        };
        let (all, missing) = approved::read(&self.requests, approvals)?;
        let (endpoints, cluster_id) = given_cluster(global)?;
        let _lock = files::lock(&self.dir)?;
        let trust = self.check(&all)?;
        for port in PORTS {
            if trust.replaces(&self.dir, port) {
                registry_pki::keep_authorities(&self.dir, port)?;
            }
            trust.install(&self.dir, port)?;
        }
        let mut signed = Vec::new();
        for approved in &all {
            let result = self.obtain(approved, &trust).with_context(|| approved.place())?;
            // Record at once what a CA has issued, so that a later failure does not lose it.
            if let (Some(result), None) = (&result, &self.external) {
                self.record(approved, result)?;
            }
            signed.push(result);
        }
        if let Some(page) = self.waiting(&all, &signed) {
            return Ok(page);
        }
        let common = Common { trust, log_key: self.log_key(&all)?, endpoints, cluster_id };
        let mut rows = Vec::new();
        for (approved, signed) in all.iter().zip(signed.iter().flatten()) {
            self.record(approved, signed)?;
            self.add_contact(approved)?;
            rows.push(self.reply(approved, signed, &common)?);
        }
        let newest = common.log_key.as_deref().map(reply::public_keys).transpose()?;
        let summary = Record::default()
            .with("client_ca_fingerprint", common.trust.of(AuthorityOf::Client).fingerprint())
            .with("peer_ca_fingerprint", common.trust.of(AuthorityOf::Peer).fingerprint())
            .with("log_public_key", newest.and_then(|keys| keys.into_iter().next()))
            .with("without_request", missing.iter().map(Applicant::stem).collect::<Vec<_>>());
        let page = Page::default().many("replies", rows).one(summary);
        let warning = "the reply has no addresses, so the applicant must type them: to include them, \
                       run the command again with --endpoints";
        let lacks_addresses = self.accepted && common.endpoints.is_empty();
        Ok(if lacks_addresses { page.with_warning(warning.to_owned()) } else { page })
    }

    /// Returns the person and the key that the officers accepted with this application.
    async fn accepted_person(&self, global: &Global) -> Result<Approval> {
        let Some((sha256, _)) = approved::person_of_application(&self.requests)? else {
            bail!(Usage("--accepted needs a file that ends in .apply".to_owned()));
        };
        let request =
            ListPersonsRequest { application_sha256: sha256.to_vec().into(), ..Default::default() };
        let persons = global.reads()?.list_persons(request).await?.persons;
        let person = persons.iter().find(|person| person.suspended_by.is_empty()).context(
            "two officers have not accepted this application, or its person is suspended or has a \
             later application: ask the officers",
        )?;
        let (role, name) = person.identity.split_once('/').unwrap_or_default();
        let fingerprint = Some(registry_client::hex(&person.tls_key_sha256));
        Ok(Approval { holder: holders::named(role, name, None)?, fingerprint })
    }

    fn add_contact(&self, Approved { holder, file, .. }: &Approved) -> Result<()> {
        let Some(path) = &self.contacts else { return Ok(()) };
        let Some((_, person)) = approved::person_of_application(file)? else { return Ok(()) };
        let contact = Contact {
            identity: format!("{}/{}", holder.role(), holder.name()),
            email: person.email,
            phone: person.phone,
            is_english: person.language == "en",
        };
        registry_notifier::append_contact(path, &contact)
    }

    fn approvals(&self) -> Result<Vec<Approval>> {
        if let (Some(role), Some(name)) = (self.role, &self.name) {
            let holder = holders::applicant(role, name, self.id)?;
            return Ok(vec![Approval { holder, fingerprint: self.fingerprint.clone() }]);
        }
        self.holders.as_deref().map_or(Ok(Vec::new()), holders::read)
    }

    fn gets_log_key(&self, approved: &Approved) -> bool {
        !self.no_log_key && approved.holder.node_id().is_some()
    }

    /// Checks all requests and the CAs before the first certificate is issued.
    fn check(&self, all: &[Approved]) -> Result<Trust> {
        for approved in all {
            approved
                .check_history(&self.dir, self.new_key || self.accepted)
                .with_context(|| approved.place())?;
            if self.gets_log_key(approved) {
                approved.recipient().with_context(|| approved.place())?;
            }
        }
        approved::check_node_ids(&self.dir, all)?;
        if self.create_ca && !authority_file(&self.dir, AuthorityOf::Client).exists() {
            pki::init(&self.dir, &Layout { nodes: Vec::new(), users: Vec::new() })?;
        }
        let trust = Trust::read(&self.dir, &self.client_ca, &self.peer_ca)?;
        trust.check_nobody_is_locked_out(&self.dir)?;
        Ok(trust)
    }

    /// Returns a holder's certificates, or `None` if an external CA has not returned them all yet.
    fn obtain(&self, approved: &Approved, trust: &Trust) -> Result<Option<Signed>> {
        let (holder, mut chains, mut is_new) = (&approved.holder, Vec::new(), false);
        for (port, request) in approved.by_port() {
            let check = |chain: &Certificates| {
                ensure!(
                    chain.is_for_key(&request.public_key),
                    "the CA returned a certificate for another key: have it sign the current \
                     request"
                );
                holder.check_certificate(port, chain, trust.of(port)).map_err(|why| anyhow!(why))
            };
            let current = Certificates::read(&holder.file_in(&self.dir, port)).ok();
            // An application for the present key is a renewal.
            let renews = self.renew || self.accepted;
            if let Some(current) = current.filter(|it| !renews && check(it).is_ok()) {
                chains.push(current);
                continue;
            }
            // Check before the CA issues anything, and again for the CA that it has really used.
            let unexpired = trust.of(port).unexpired();
            ensure!(!unexpired.to_pem().is_empty(), EXPIRED_CA);
            if let Some(chain) = self.issue(&Order { holder, port, request })? {
                check(&chain)?;
                ensure!(chain.is_below(&unexpired), EXPIRED_CA);
                chains.push(chain);
                is_new = true;
            }
        }
        Ok((chains.len() == holder.ports().len()).then_some(Signed { chains, is_new }))
    }

    fn issue(&self, order: &Order<'_>) -> Result<Option<Certificates>> {
        let Order { holder, port, request } = *order;
        if let Some(folder) = &self.external {
            return order.exchange(folder, &holder.history(&self.dir, port)?);
        }
        let config = match port {
            AuthorityOf::Client => &self.openssl_client,
            AuthorityOf::Peer => &self.openssl_peer,
        };
        if let Some(config) = config {
            let subject = self.subject.as_deref().unwrap_or_default();
            return order.run_openssl(config, subject, self.days, &self.openssl_arg).map(Some);
        }
        let key = authority_file(&self.dir, port).with_extension("key");
        if !key.exists() {
            bail!(Usage(say!(
                "there is no CA key {}: to sign with your organisation's CA, add --openssl-client \
                 and --openssl-peer, or --external",
                key.display()
            )));
        }
        Ok(Some(holder.certify(&self.dir, port, request, self.days)?))
    }

    /// Lists the holders for which an external CA has not returned all certificates, if any.
    fn waiting(&self, all: &[Approved], signed: &[Option<Signed>]) -> Option<Page> {
        let folder = self.external.as_ref()?.display();
        let waiting = all.iter().zip(signed).filter(|(_, signed)| signed.is_none());
        let rows: Vec<_> = waiting.map(|(approved, _)| row(approved)).collect();
        let headline = say!(
            "no reply was written yet: have your CA sign the .csr files in {folder} with the \
             extensions in the .ext files, save each certificate there under the same name with \
             .pem, and run this command again"
        );
        (!rows.is_empty()).then(|| Page::default().with_headline(headline).many("waiting", rows))
    }

    fn record(&self, approved: &Approved, signed: &Signed) -> Result<()> {
        for (&port, chain) in approved.holder.ports().iter().zip(&signed.chains) {
            let stored = Certificates::read(&approved.holder.file_in(&self.dir, port));
            if !stored.is_ok_and(|stored| stored == *chain) {
                approved.holder.record(&self.dir, port, chain)?;
            }
        }
        Ok(())
    }

    /// Returns the log key if a node needs it. The key is created on first use.
    fn log_key(&self, all: &[Approved]) -> Result<Option<String>> {
        if !all.iter().any(|approved| self.gets_log_key(approved)) {
            return Ok(None);
        }
        let path = self.dir.join(LOG_KEY);
        if !path.exists() {
            pki::new_signing_key(&path)?;
        }
        files::read_text(&path).map(Some)
    }

    fn reply(&self, approved: &Approved, signed: &Signed, common: &Common) -> Result<Record> {
        let (holder, mut chains) = (&approved.holder, signed.chains.iter());
        let log_key = common.log_key.as_ref().filter(|_| self.gets_log_key(approved));
        let log_key = log_key.map(|pem| EncryptedLogKey::encrypt(pem, &approved.recipient()?));
        let reply = Reply {
            reply_format: reply::FORMAT,
            role: holder.role().to_owned(),
            name: holder.name().to_owned(),
            node_id: holder.node_id(),
            cluster_id: common.cluster_id.clone(),
            endpoints: common.endpoints.clone(),
            client_ca: common.trust.of(AuthorityOf::Client).to_pem(),
            peer_ca: common.trust.of(AuthorityOf::Peer).to_pem(),
            client_certificate: chains.next().map(Certificates::to_pem).unwrap_or_default(),
            peer_certificate: chains.next().map(Certificates::to_pem),
            log_key: log_key.transpose()?,
        };
        let path = self.out.join(holder.stem()).with_extension("reply");
        reply.write(&path)?;
        let expiries = signed.chains.iter().flat_map(Certificates::holder);
        let words = if signed.is_new { worded("newly issued") } else { worded("unchanged") };
        Ok(row(approved)
            .with_words("certificate", if signed.is_new { "issued" } else { "unchanged" }, words)
            .with("expires_at_ms", expiries.map(|holder| holder.expires_at_ms).min())
            .with("reply_file", path.display().to_string()))
    }
}

fn row(approved: &Approved) -> Record {
    Record::default()
        .with("role", approved.holder.role())
        .with("name", approved.holder.name())
        .with_wide("fingerprint", request::fingerprint(&approved.requests))
}

/// Returns the endpoints and the cluster id for the holders' contexts. The signer's current context
/// is ignored, because it may have internal addresses.
fn given_cluster(global: &Global) -> Result<(Vec<String>, Option<String>)> {
    let is_given = |source: &Source| !matches!(source, Source::Current(_));
    let endpoints = global.connection.endpoints()?.filter(|(source, _)| is_given(source));
    let endpoints = endpoints.map(|(_, endpoints)| endpoints).unwrap_or_default();
    reply::check_endpoints(&endpoints)?;
    let cluster_id = global.connection.cluster_id()?.filter(|(source, _)| is_given(source));
    Ok((endpoints, cluster_id.map(|(_, id)| id)))
}
