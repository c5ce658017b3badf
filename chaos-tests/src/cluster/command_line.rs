//! `registryctl`, as a person runs it against a cluster.

use std::ffi::{OsStr, OsString};

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::process::find_binary;
use super::running::Cluster;

/// The program without arguments, identity or context.
///
/// # Errors
/// When it is not built.
pub fn registryctl_command() -> anyhow::Result<tokio::process::Command> {
    let mut command = tokio::process::Command::new(find_binary("registryctl", "REGISTRYCTL_BIN")?);
    // Tests look for sentences, which would be wrapped.
    command.env("COLUMNS", "10000");
    // A context of whoever runs this may mean another cluster.
    command.env("REGISTRYCTL_CONFIG", "/dev/null");
    // Each command gets its own state folder in the build's folder, so that no command affects another.
    let states = std::env::current_exe()?.with_file_name("test-state");
    command.env("XDG_STATE_HOME", states.join(registry_client::new_request_id()?));
    Ok(command)
}

impl Cluster {
    /// What a command prints, run by one of the certificates' users.
    ///
    /// # Errors
    /// When the command fails; says what it complained of.
    pub async fn registryctl(
        &self,
        user: &str,
        arguments: impl IntoIterator<Item = impl AsRef<OsStr>>,
    ) -> anyhow::Result<String> {
        let endpoints = self.plan().endpoints().join(",");
        let arguments: Vec<_> = arguments.into_iter().map(|of| of.as_ref().to_owned()).collect();
        let given = [OsString::from("--endpoints"), endpoints.into()];
        self.registryctl_alone(user, arguments.into_iter().chain(given)).await
    }

    /// Runs a command with `--output json`, and parses its output.
    ///
    /// # Errors
    /// As [`Cluster::registryctl`], or when the output is not JSON.
    pub async fn registryctl_json(&self, user: &str, arguments: &[&str]) -> anyhow::Result<Value> {
        let output = self.registryctl(user, [arguments, &["--output", "json"]].concat()).await?;
        Ok(serde_json::from_str(&output)?)
    }

    /// Returns the path of a file in the cluster's folder, for use as an argument.
    #[must_use]
    pub fn path_argument(&self, name: &str) -> String {
        self.plan().work_dir().join(name).display().to_string()
    }

    /// Returns the path of the peer CA's certificate, for use as an argument.
    #[must_use]
    pub fn peer_ca(&self) -> String {
        self.plan().pki_dir().join("peer-ca.pem").display().to_string()
    }

    /// Has two operators issue an override to a city, and writes it to `file`, not yet sealed.
    ///
    /// # Errors
    /// As [`Cluster::registryctl`].
    pub async fn issue_override(
        &self,
        city: &str,
        document: &str,
        file: &str,
    ) -> anyhow::Result<()> {
        let issue = ["failover", "override", "--city", city, "--document", document, "--out", file];
        self.by_two_operators(&issue).await
    }

    /// One operator proposes, the other approves.
    ///
    /// # Errors
    /// As [`Cluster::registryctl`].
    pub async fn by_two_operators(&self, arguments: &[&str]) -> anyhow::Result<()> {
        self.by_two(["operator-1", "operator-2"], arguments).await
    }

    /// One user proposes, another approves.
    ///
    /// # Errors
    /// As [`Cluster::registryctl`].
    pub async fn by_two(&self, users: [&str; 2], arguments: &[&str]) -> anyhow::Result<()> {
        let [maker, checker] = users;
        let proposed = self.registryctl_json(maker, arguments).await?;
        let id = proposed["proposal_id"].to_string();
        let sha256 = proposed["content_sha256"].as_str().unwrap_or_default().to_owned();
        let approve = ["control", "approve", "--proposal", &id, "--sha256", &sha256];
        self.registryctl(checker, approve).await?;
        Ok(())
    }

    /// Lets a planned node join in a city.
    ///
    /// # Errors
    /// As [`Cluster::registryctl`]; or when there is no such node.
    pub async fn admit(&self, id: u64, city: &str) -> anyhow::Result<()> {
        let node = &self.config(id)?.node;
        let (peer, client) = (node.peer_listen.to_string(), node.client_listen.to_string());
        let id = node.id.to_string();
        let arguments = [
            "cluster",
            "admit",
            "--node-id",
            &id,
            "--name",
            &node.name,
            "--city",
            city,
            "--peer-address",
            &peer,
            "--client-address",
            &client,
        ];
        self.registryctl("operator-1", arguments).await?;
        Ok(())
    }

    /// Runs a command whose arguments already name the endpoints.
    ///
    /// # Errors
    /// As [`Cluster::registryctl`].
    pub async fn registryctl_alone(
        &self,
        user: &str,
        arguments: impl IntoIterator<Item = impl AsRef<OsStr>>,
    ) -> anyhow::Result<String> {
        let mut command = registryctl_command()?;
        command.args(arguments).arg("--identity").arg(self.plan().pki_dir().join(user));
        let done = command.output().await.context("running registryctl")?;
        let complaint = String::from_utf8_lossy(&done.stderr);
        ensure!(done.status.success(), "{:?}: {complaint}", command.as_std());
        Ok(String::from_utf8(done.stdout)?)
    }
}
