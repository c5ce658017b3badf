//! A test's part of the bucket, its age keys, and the commands that use them.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, registryctl_command};
use registry_chaos_tests::wait::eventually;
use serde_json::Value;
use time::OffsetDateTime;
use tokio::process::Command;

const CLUSTER_ID: &str = "carbon-registry-demo";
/// The objects that the release `bbe6f6ea` stored, with their private key and their peer CA.
const RELEASED: &str = "chaos-tests/tests/released/bbe6f6ea/bucket.tar.gz";

fn variable(name: &str) -> Result<String> {
    std::env::var(name).with_context(|| format!("{name} is not set; run `make test-offsite`"))
}

async fn output(command: &mut Command) -> Result<Vec<u8>> {
    let done = command.output().await?;
    ensure!(done.status.success(), "{command:?}: {}", String::from_utf8_lossy(&done.stderr));
    Ok(done.stdout)
}

/// Asserts that a command failed with this reason code and exit code, and gave advice.
#[track_caller]
pub(super) fn refused(outcome: Result<Value>, reason: &str, exit_code: u8) {
    let text = outcome.expect_err(reason).to_string();
    let error: Value = serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}"));
    assert_eq!(
        (&error["reason"], &error["exit_code"]),
        (&reason.into(), &exit_code.into()),
        "{text}"
    );
    assert!(reason == "USAGE" || error["hint"] != "", "{text}");
}

pub(super) struct Site {
    folder: tempfile::TempDir,
    pub(super) endpoint: String,
    prefix: String,
    recipients: Vec<String>,
    pki: PathBuf,
    nodes: String,
}

impl Site {
    fn empty(plan: &ClusterPlan, endpoint: String) -> Result<Self> {
        Ok(Self {
            folder: tempfile::tempdir()?,
            endpoint,
            prefix: format!("tests/{}", registry_client::new_request_id()?),
            recipients: Vec::new(),
            pki: plan.pki_dir(),
            nodes: plan.endpoints().join(","),
        })
    }

    /// Creates `store.toml` for a mock store, and unpacks the release's files. The recipient is the
    /// release's `backup.key`, so the age tools are not needed.
    pub(super) async fn on_mock(plan: &ClusterPlan, endpoint: &str) -> Result<Self> {
        let mut site = Self::empty(plan, endpoint.to_owned())?;
        let archive = registry_docs::repository().join(RELEASED);
        output(Command::new("tar").current_dir(&site.folder).arg("-xzf").arg(archive)).await?;
        let key = fs::read_to_string(site.path("backup.key"))?;
        let public = key.lines().find_map(|line| line.strip_prefix("# public key: "));
        site.recipients.push(public.context("a public key")?.to_owned());
        fs::write(site.path("s3.env"), "AWS_ACCESS_KEY_ID=mock\nAWS_SECRET_ACCESS_KEY=mock\n")?;
        site.use_endpoint(endpoint)?;
        Ok(site)
    }

    /// Creates `store.toml`, the recipients' keys `a.key` and `b.key`, and an unrelated `c.key`.
    pub(super) async fn new(cluster: &Cluster, keygen_options: &[&str]) -> Result<Self> {
        let mut site = Self::empty(cluster.plan(), variable("OBJECT_STORE_ENDPOINT")?)?;
        for key in ["a.key", "b.key", "c.key"] {
            site.tool("age-keygen", &[keygen_options, &["-o", key]].concat()).await?;
            let public = site.tool("age-keygen", &["-y", key]).await?;
            site.recipients.push(String::from_utf8(public)?.trim().to_owned());
        }
        site.recipients.pop();
        fs::copy(variable("OBJECT_STORE_CREDENTIALS")?, site.path("s3.env"))?;
        site.use_endpoint(&site.endpoint)?;
        Ok(site)
    }

    pub(super) fn use_endpoint(&self, endpoint: &str) -> Result<()> {
        let Self { prefix, recipients, .. } = self;
        let peer_ca = self.pki.join("peer-ca.pem");
        let text = format!(
            "endpoint = {endpoint:?}\nallow_http = true\nbucket = 'registry-backups'\n\
             prefix = {prefix:?}\ncluster_id = {CLUSTER_ID:?}\npeer_ca = {peer_ca:?}\n\
             recipients = {recipients:?}\ncredentials_file = 's3.env'\n"
        );
        Ok(fs::write(self.path("store.toml"), text)?)
    }

    /// Adds a line to the store file.
    pub(super) fn add_setting(&self, line: &str) -> Result<()> {
        let text = fs::read_to_string(self.path("store.toml"))?;
        Ok(fs::write(self.path("store.toml"), format!("{text}{line}\n"))?)
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs `age` or `age-keygen`.
    pub(super) async fn tool(&self, name: &str, arguments: &[&str]) -> Result<Vec<u8>> {
        let program = Path::new(&variable("OBJECT_STORE_TOOLS")?).join(name);
        output(Command::new(program).current_dir(&self.folder).args(arguments)).await
    }

    /// Returns `registryctl backup` with the words of `line` and this site's store file.
    pub(super) fn command(&self, line: &str) -> Result<Command> {
        self.registryctl(&format!("backup {line}"))
    }

    fn registryctl(&self, line: &str) -> Result<Command> {
        let mut command = registryctl_command()?;
        command.current_dir(&self.folder).kill_on_drop(true).args(line.split(' '));
        command.env("NO_PROXY", "127.0.0.1");
        command.args(["--store", "store.toml", "--output", "json", "--endpoints", &self.nodes]);
        command.arg("--identity").arg(self.pki.join("operator-1"));
        Ok(command)
    }

    /// Runs a command. The text of an error is the command's JSON error.
    pub(super) async fn run(&self, line: &str) -> Result<Value> {
        let done = self.command(line)?.output().await?;
        let errors = String::from_utf8_lossy(&done.stderr);
        ensure!(done.status.success(), "{}", &errors[errors.find("{\n").unwrap_or(0)..]);
        Ok(serde_json::from_slice(&done.stdout)?)
    }

    /// Returns the codes of the findings of `doctor` about the store.
    pub(super) async fn store_findings(&self) -> Result<Vec<String>> {
        let done = self.registryctl("doctor")?.output().await?;
        let page: Value =
            serde_json::from_slice(&done.stdout).with_context(|| format!("{done:?}"))?;
        let findings = page["findings"].as_array().context("findings")?;
        let codes = findings.iter().filter_map(|finding| finding["code"].as_str());
        Ok(codes.filter(|code| code.starts_with("STORE_")).map(str::to_owned).collect())
    }

    /// Takes a backup and returns its name. Names have whole seconds, so this waits until the next
    /// backup's name is sure to be greater.
    pub(super) async fn create(&self) -> Result<String> {
        let created = self.run("create").await?;
        let second = || OffsetDateTime::now_utc().unix_timestamp();
        let taken_by = second();
        let is_later = || async { Ok((second() > taken_by).then_some(())) };
        eventually("the next second", Duration::from_secs(10), is_later).await?;
        Ok(created["backup"].as_str().context("a name")?.to_owned())
    }

    /// Sends a request with curl, as a tool other than the product would.
    async fn s3(&self, path: &str, arguments: &[&str]) -> Result<Vec<u8>> {
        let credentials = fs::read_to_string(self.path("s3.env"))?;
        let values: Vec<_> =
            credentials.lines().filter_map(|line| line.split('=').nth(1)).collect();
        let mut curl = Command::new("curl");
        curl.current_dir(&self.folder).args(["-fsS", "--aws-sigv4", "aws:amz:us-east-1:s3"]);
        curl.args(["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-u", &values.join(":")]);
        output(curl.args(arguments).arg(format!("{}/registry-backups{path}", self.endpoint))).await
    }

    fn key(&self, name: &str) -> String {
        format!("/{}/{CLUSTER_ID}/{name}", self.prefix)
    }

    pub(super) async fn get(&self, name: &str) -> Result<Vec<u8>> {
        self.s3(&self.key(name), &[]).await
    }

    /// Stores an object, or one object for each number of a range such as `[1-9]` in the name.
    pub(super) async fn put(&self, name: &str, bytes: &[u8]) -> Result<()> {
        fs::write(self.path("body"), bytes)?;
        self.s3(&self.key(name), &["-T", "body"]).await.map(drop)
    }

    pub(super) async fn delete(&self, name: &str) -> Result<()> {
        self.s3(&self.key(name), &["-X", "DELETE"]).await.map(drop)
    }

    /// Returns the object names on the first page of a folder's listing.
    pub(super) async fn first_page(&self, folder: &str) -> Result<Vec<String>> {
        let root = self.key("");
        let prefix = self.key(folder)[1..].replace('/', "%2F");
        let page =
            String::from_utf8(self.s3(&format!("?list-type=2&prefix={prefix}"), &[]).await?)?;
        let keys = page.split("<Key>").skip(1).filter_map(|rest| rest.split_once("</Key>"));
        Ok(keys.map(|(key, _)| key[root.len() - 1..].to_owned()).collect())
    }
}
