//! The notifier keeps running through failovers, and loses no notice.

use std::process::Stdio;
use std::sync::{Arc, Mutex, MutexGuard};

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, registryctl_command};
use registry_chaos_tests::market::INSTRUMENT;
use registry_chaos_tests::wait::eventually;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Child;

use super::{DEADLINE, lose, recover, start};

/// The notices that a webhook gateway on the loopback interface has received.
#[derive(Default)]
struct Received {
    is_down: bool,
    accepted: Vec<Value>,
    refused: Vec<Value>,
}

#[derive(Clone, Default)]
struct Gateway(Arc<Mutex<Received>>);

impl Gateway {
    fn received(&self) -> MutexGuard<'_, Received> {
        self.0.lock().expect("no holder of the lock panics")
    }

    async fn respond(&self, stream: TcpStream) -> Result<()> {
        let (mut stream, mut line, mut length) = (BufReader::new(stream), String::new(), 0);
        while stream.read_line(&mut line).await? > "\r\n".len() {
            if let Some(value) = line.strip_prefix("content-length:") {
                length = value.trim().parse()?;
            }
            line.clear();
        }
        let mut body = vec![0; length];
        stream.read_exact(&mut body).await?;
        let status = self.record(serde_json::from_slice(&body)?);
        let response =
            format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
        Ok(stream.write_all(response.as_bytes()).await?)
    }

    /// Stores a notice, and returns the status of the response.
    fn record(&self, notice: Value) -> &'static str {
        let mut received = self.received();
        if received.is_down {
            received.refused.push(notice);
            return "503 Service Unavailable";
        }
        received.accepted.push(notice);
        "200 OK"
    }

    /// Waits until a list has a notice that quotes `reason`, and returns the notice's id.
    async fn await_notice(&self, list: fn(&Received) -> &[Value], reason: &str) -> Result<Value> {
        let quotes =
            |notice: &&Value| notice["text"].as_str().is_some_and(|it| it.contains(reason));
        eventually(reason, DEADLINE, || async {
            Ok(list(&self.received()).iter().find(quotes).map(|notice| notice["id"].clone()))
        })
        .await
    }
}

/// Starts a gateway, and a notifier that sends the first officer's notices to it.
async fn start_notifier(cluster: &Cluster) -> Result<(Gateway, Child)> {
    let (gateway, listener) = (Gateway::default(), TcpListener::bind("127.0.0.1:0").await?);
    let settings = format!(
        "contacts = 'contacts.csv'\nstate = 'notices'\nsweep_seconds = 5\n\
         [webhook]\nurl = 'http://{}/'\nsecret_file = 'secret.txt'\n",
        listener.local_addr()?
    );
    let contacts = "identity,email,phone,language\nregistry/officer-1,,13800000000,en\n";
    std::fs::write(cluster.path_argument("notifier.toml"), settings)?;
    std::fs::write(cluster.path_argument("contacts.csv"), contacts)?;
    std::fs::write(cluster.path_argument("secret.txt"), "A".repeat(32))?;
    let server = gateway.clone();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            server.respond(stream).await.expect("a complete webhook");
        }
    });
    let mut notifier = registryctl_command()?;
    notifier
        .args(["notify", "--timeout", "5", "--config", &cluster.path_argument("notifier.toml")])
        .args(["--endpoints", &cluster.plan().endpoints().join(","), "--identity"])
        .arg(cluster.plan().pki_dir().join("auditor-1"));
    Ok((gateway, notifier.stdin(Stdio::null()).kill_on_drop(true).spawn()?))
}

/// Lets the second officer decline a new proposal of the first officer, and returns its number.
async fn decline(cluster: &Cluster, reason: &str) -> Result<u64> {
    let issue = format!("instrument issue --account 1 --instrument {INSTRUMENT} --quantity 5");
    let issue: Vec<&str> = issue.split(' ').chain(["--document", reason]).collect();
    let proposal = cluster.registryctl_json("registry-officer-1", &issue).await?;
    let number = proposal["proposal_id"].as_u64().context("a proposal")?;
    let decline = ["control", "decline", "--proposal", &number.to_string(), "--reason", reason];
    cluster.registryctl("registry-officer-2", decline).await?;
    Ok(number)
}

#[tokio::test(flavor = "multi_thread")]
async fn each_notice_is_sent_once_across_failovers_with_and_without_loss() -> Result<()> {
    let mut cluster = start("notices", &[]).await?;
    let sealed = cluster.path_argument("sealed.json");
    cluster.issue_override("shanghai", "vault", &sealed).await?;
    cluster.registryctl("operator-1", ["failover", "seal", &sealed]).await?;
    let (gateway, _notifier) = start_notifier(&cluster).await?;
    decline(&cluster, "sent-before").await?;
    gateway.await_notice(|it| &it.accepted, "sent-before").await?;

    gateway.received().is_down = true;
    decline(&cluster, "queued-before").await?;
    let queued = gateway.await_notice(|it| &it.refused, "queued-before").await?;
    let shanghai = lose(&mut cluster, "shanghai")?;
    gateway.received().is_down = false;
    assert_eq!(gateway.await_notice(|it| &it.accepted, "queued-before").await?, queued);
    recover(&cluster, "shanghai", &[]).await?;
    let lost_proposal = decline(&cluster, "decided-in-wuhan").await?;
    gateway.await_notice(|it| &it.accepted, "decided-in-wuhan").await?;

    // Shanghai never saw Wuhan's last proposal, so other events get the same numbers there.
    lose(&mut cluster, "wuhan")?;
    cluster.start_all(&shanghai).await?;
    recover(&cluster, "wuhan", &["--override", &sealed, "--accept-loss"]).await?;
    assert_ne!(decline(&cluster, "decided-in-shanghai").await?, lost_proposal);
    gateway.await_notice(|it| &it.accepted, "decided-in-shanghai").await?;
    let accepted = gateway.received().accepted.clone();
    let declined = accepted.iter().filter(|notice| notice["kind"] == "proposal_declined");
    assert_eq!(declined.count(), 4, "{accepted:#?}");
    Ok(())
}
