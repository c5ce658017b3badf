//! What anybody reads at the public wall, without a certificate.

use std::fs;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::cluster::{Cluster, Layout, registryctl_command, repository_root};
use registry_chaos_tests::sample_day::{SampleDay, published_days};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::SERVER_NAME;
use registry_pki as pki;
use registry_pki::Renewal;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::process::Child;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::Resumption;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::words;

const DATE: &str = "2026-10-14";
/// How the last request of a connection ends.
const LAST: &str = "HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
const PATIENCE: Duration = Duration::from_secs(60);

struct Wall {
    address: String,
    tls: TlsConnector,
    process: Child,
}

struct Reply {
    status: u16,
    head: String,
    body: String,
}

impl Wall {
    /// It shows a node's certificate, for the test has no other that a client would take.
    async fn start(cluster: &Cluster) -> anyhow::Result<Self> {
        let pki = cluster.plan().pki_dir();
        for kind in ["pem", "key"] {
            fs::copy(
                pki.join(format!("nodes/sh-1/client.{kind}")),
                pki.join(format!("wall.{kind}")),
            )?;
        }
        let mut command = registryctl_command()?;
        command.current_dir(&pki).kill_on_drop(true).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.args(words("console --wall public --listen 127.0.0.1:0"));
        command.args(words("--tls-cert wall.pem --tls-key wall.key"));
        command.arg("--identity").arg(pki.join("display-web"));
        let mut process =
            command.arg("--endpoints").arg(cluster.plan().endpoints().join(",")).spawn()?;
        let mut printed = BufReader::new(process.stdout.take().context("its output")?).lines();
        let link = printed.next_line().await?.context("the wall ended")?;
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(pki.join("client-ca.pem"))?)?;
        let mut config =
            ClientConfig::builder_with_provider(Arc::new(registry_client::crypto_provider()))
                .with_safe_default_protocol_versions()?
                .with_root_certificates(roots)
                .with_no_client_auth();
        // A resumed session would report the certificate of its first handshake.
        config.resumption = Resumption::disabled();
        let address = link.trim_start_matches("https://").trim_end_matches('/').to_owned();
        Ok(Self { address, tls: Arc::new(config).into(), process })
    }

    async fn presented_certificate(&self) -> anyhow::Result<CertificateDer<'static>> {
        let stream = TcpStream::connect(&self.address).await?;
        let stream = self.tls.connect(SERVER_NAME.try_into()?, stream).await?;
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        chain.first().cloned().context("a certificate")
    }

    /// All that is answered on one connection.
    async fn send(&self, requests: &str) -> anyhow::Result<String> {
        let stream = TcpStream::connect(&self.address).await?;
        let mut stream = self.tls.connect(SERVER_NAME.try_into()?, stream).await?;
        stream.write_all(requests.as_bytes()).await?;
        stream.flush().await?;
        let mut text = String::new();
        stream.read_to_string(&mut text).await?;
        Ok(text)
    }

    async fn ask(&self, method: &str, path: &str) -> anyhow::Result<Reply> {
        let text = self.send(&format!("{method} {path} {LAST}")).await?;
        let (head, body) = text.split_once("\r\n\r\n").context("an answer of HTTP")?;
        let status = head.split(' ').nth(1).context("a status")?.parse()?;
        Ok(Reply { status, head: head.to_owned(), body: body.to_owned() })
    }

    /// On a busy machine a quorum may be late, and the wall says so.
    async fn answer(&self, method: &str, path: &str) -> anyhow::Result<Reply> {
        eventually(path, PATIENCE, || async {
            Ok(Some(self.ask(method, path).await?).filter(|reply| reply.status != 503))
        })
        .await
    }

    async fn get(&self, path: &str) -> anyhow::Result<String> {
        let Reply { status, body, .. } = self.answer("GET", path).await?;
        anyhow::ensure!(status == 200, "{path}: {status} {body}");
        Ok(body)
    }

    async fn json(&self, path: &str) -> anyhow::Result<Value> {
        Ok(serde_json::from_str(&self.get(path).await?)?)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_public_reads_the_report_and_the_index_as_they_were_published() -> anyhow::Result<()> {
    let plan = scratch::plan("publication", Layout::DualCity, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let mut days = published_days(&repository_root())?.into_iter();
    let day = days.find(|day| day.figures.date.to_string() == DATE).context("a shipped day")?;
    let day = SampleDay::make(day, 40, 1)?;
    let loaded = day.load(&cluster.officers()?, DATE, |_| {}).await?;
    day.settle_with_banks(
        &cluster.officers()?,
        &cluster.exchange()?,
        &loaded.accounts,
        DATE,
        |_| {},
    )
    .await?;
    pki::issue_user(&cluster.plan().pki_dir(), pki::Role::Display, "web")?;
    let wall = Wall::start(&cluster).await?;

    let report = wall.json("/v1/report.json").await?;
    let total = report["lines"].as_array().and_then(|lines| lines.last()).context("a total")?;
    let told = json!([report["date"], total["day_tco2e"], total["day_yuan"]]);
    assert_eq!(told, json!([DATE, "2861440", "258301176.60"]));
    assert_eq!(report["average_price_yuan"], "90.27");
    let index = wall.json("/v1/index.json").await?;
    let expected = json!([{ "date": DATE, "index_yuan": "98.14", "weights": "2025=100" }]);
    assert_eq!(index["days"], expected);

    let sheet = wall.get(&format!("/v1/report.csv?date={DATE}")).await?;
    let last = format!("TOTAL,ALL,2861440,258301176.60,2861440,258301176.60,{DATE},{DATE},90.27\n");
    assert!(sheet.contains("\nCEA25,BLOCK,1773490,151527181.55,") && sheet.ends_with(&last));
    assert!(!sheet.contains("98.14") && !wall.get("/v1/index.csv").await?.contains("90.27"));
    let printed = cluster.registryctl("display-web", words("publish report --output csv")).await?;
    assert_eq!(sheet, printed);
    let table = cluster.registryctl("bank-102", words("publish report --lang en")).await?;
    assert!(
        table.contains("258,301,176.60") && table.contains("not the composite index"),
        "{table}"
    );

    nothing_else_is_served(&wall).await?;
    ever_new_questions_are_turned_away(&wall).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wall_loads_renewed_certificates_without_a_restart() -> anyhow::Result<()> {
    const LIST: &str = "/v1/cancellations.json";
    let plan = scratch::plan("wall-renewal", Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let pki = cluster.plan().pki_dir();
    pki::issue_user(&pki, pki::Role::Display, "web")?;
    pki::renew_user(&pki, pki::Role::Display, "web", Renewal { days: -1, new_key: false })?;
    let mut wall = Wall::start(&cluster).await?;
    let mut log = BufReader::new(wall.process.stderr.take().context("its log")?).lines();
    let mut wait_for_log = async |text: &str| {
        loop {
            let line = tokio::time::timeout(PATIENCE, log.next_line()).await;
            if line.with_context(|| text.to_owned())??.context("the wall ended")?.contains(text) {
                return anyhow::Ok(());
            }
        }
    };

    assert_eq!(wall.ask("GET", LIST).await?.status, 503, "its identity has expired");
    pki::renew_user(
        &pki,
        pki::Role::Display,
        "web",
        Renewal { new_key: true, ..Renewal::default() },
    )?;
    wait_for_log("loaded the renewed identity").await?;
    wall.get(LIST).await?;

    pki::issue_node(&pki, 12, "sh-2")?;
    // A renewal replaces two files, and the wall may read them in between.
    let before = wall.presented_certificate().await?;
    fs::copy(pki.join("nodes/sh-2/client.key"), pki.join("wall.key"))?;
    wait_for_log("does not match the certificate in --tls-cert").await?;
    assert_eq!(wall.presented_certificate().await?, before);
    fs::copy(pki.join("nodes/sh-2/client.pem"), pki.join("wall.pem"))?;
    wait_for_log("loaded the renewed TLS certificate").await?;
    let renewed = CertificateDer::from_pem_file(pki.join("wall.pem"))?;
    assert_eq!(wall.presented_certificate().await?, renewed);
    Ok(())
}

async fn nothing_else_is_served(wall: &Wall) -> anyhow::Result<()> {
    let cases = [
        ("GET", "/", 200),
        ("GET", "/v1/status.csv?year=2025&province=42", 200),
        ("GET", "/v1/summary.json?year=2025", 200),
        ("GET", "/v1/cancellations.csv", 200),
        ("GET", "/v1/reorganisations.json", 200),
        ("GET", "/v1/report.json?date=2026-10-13", 404),
        ("GET", "/v1/report.json?date=2026-02-30", 400),
        ("GET", "/v1/status.json", 400),
        ("GET", "/v1/status.json?year=2025&page-size=1", 400),
        ("GET", "/v1/cancellations.csv?after=x", 400),
        ("GET", "/v1/days.json", 404),
        ("GET", "/api/now", 404),
        ("GET", "/api/report", 404),
        ("GET", "/pages/account.js", 404),
        ("POST", "/v1/report.json", 405),
    ];
    for (method, path, expected) in cases {
        let Reply { status, head, body } = wall.answer(method, path).await?;
        assert_eq!(status, expected, "{path}: {body}");
        assert!(head.contains("content-security-policy: default-src 'none'"), "{path}: {head}");
        assert!(!head.contains("access-control") && !body.contains("127.0.0.1"), "{path}: {body}");
    }
    Ok(())
}

async fn ever_new_questions_are_turned_away(wall: &Wall) -> anyhow::Result<()> {
    let request = |n| format!("GET /v1/report.json?date={n} HTTP/1.1\r\nhost: a\r\n\r\n");
    let requests: String = (1..=200).map(request).collect();
    let requests = format!("{requests}GET /v1/report.json {LAST}");
    let replies = eventually("a refusal for too many questions", PATIENCE, || async {
        Ok(Some(wall.send(&requests).await?).filter(|replies| replies.contains("HTTP/1.1 429")))
    });
    let replies = replies.await?;
    assert!(replies.contains("retry-after: 5"), "{replies}");
    let plain = replies.rsplit("HTTP/1.1 ").next().unwrap_or_default();
    assert!(plain.starts_with("200") && plain.contains("258301176.60"), "{plain}");
    Ok(())
}
