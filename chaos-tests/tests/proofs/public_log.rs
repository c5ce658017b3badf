//! The published log: the same from both cities, watched by a monitor, and telling nothing.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Context as _;
use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::scratch;
use registry_client::proof::merkle::leaf_hash;
use registry_client::proof::{
    Certificate, KeyKind, NamedKey, Policy, PublicKey, SecretKey, SignedCheckpoint,
};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

use super::{ANYBODY, BANK, OFFICER, ORIGIN, Scene};

const MONITOR: &str = "journal monitor --policy policy.txt --from shanghai --from wuhan --state";

async fn publish(scene: &Scene, city: &str) -> anyhow::Result<()> {
    let nodes = scene.cluster.nodes_in(city).into_iter().map(|id| scene.cluster.endpoint(id));
    let nodes = nodes.collect::<anyhow::Result<Vec<_>>>()?.join(",");
    let line = format!("journal publish --out {city} --endpoints {nodes}");
    scene.ok("operator-1", &line).await.map(drop)
}

fn files_below(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        files.extend(if path.is_dir() { files_below(&path)? } else { vec![path] });
    }
    Ok(files)
}

/// Returns the time for a cosignature. A monitor refuses a checkpoint that was signed long ago.
fn now_s() -> u64 {
    beijing::now().0.unsigned_abs() / 1_000
}

/// What both cities' operators could sign together: they have all keys.
fn signed_by_all(scene: &Scene, mut signed: SignedCheckpoint) -> anyhow::Result<String> {
    let policy: Policy = scene.read("policy.txt")?.parse()?;
    let (text, dir) = (signed.checkpoint.to_string(), scene.cluster.plan().pki_dir());
    let nodes = policy.witnesses().iter();
    let nodes = nodes.map(|it| (&it.key, dir.join("nodes").join(&it.name).join("cosigner.key")));
    signed.signatures.clear();
    for (key, file) in [(&policy.log_keys()[0], dir.join("log.key"))].into_iter().chain(nodes) {
        signed.signatures.push(key.sign(&SecretKey::from_pem(&fs::read(file)?)?, &text, now_s()));
    }
    Ok(signed.to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_monitor_follows_both_cities_and_shouts_at_a_second_history() -> anyhow::Result<()> {
    let scene = Scene::start("proofs-monitor").await?;
    scene.set_policy("policy.txt").await?;
    let mut earlier = Vec::new();
    for city in ["shanghai", "wuhan", "shanghai", "wuhan"] {
        scene.deposits(300).await?;
        publish(&scene, city).await?;
        earlier.push(scene.read(&format!("{city}/checkpoint"))?);
        match earlier.len() {
            1 => scene.fails(ANYBODY, &format!("{MONITOR} kept"), (4, "wuhan has no")).await?,
            _ => drop(scene.ok(ANYBODY, &format!("{MONITOR} kept --max-age 1h")).await?),
        }
    }
    assert_eq!(scene.read("kept")?, earlier[3]);
    assert_eq!(scene.read("wuhan/policy.txt")?, scene.read("policy.txt")?);
    scene.fails(BANK, "journal publish --out mine", (6, "NOT_AUTHORISED")).await?;
    let put = |file: &str, text: &str| fs::write(scene.path(file), text);

    put("wuhan/checkpoint", &earlier[1])?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "has shrunk")).await?;
    put("wuhan/checkpoint", &earlier[3])?;

    // Damage is told, and is no evidence against anybody.
    scratch::copy(&scene.path("wuhan/tile"), &scene.path("tiles"))?;
    for tile in files_below(&scene.path("wuhan/tile/1"))? {
        fs::write(&tile, vec![7; fs::read(&tile)?.len()])?;
    }
    scene
        .fails(ANYBODY, &format!("{MONITOR} kept"), (7, "do not match the signed checkpoint"))
        .await?;
    assert!(!scene.path("kept.evidence").exists());
    scratch::copy(&scene.path("tiles"), &scene.path("wuhan/tile"))?;

    // A missing, truncated or substituted tile is an outage, and the publisher repairs it.
    let tile = files_below(&scene.path("wuhan/tile/1"))?.into_iter().max().context("a tile")?;
    let page = format!("{:1$}", "<h1>Closed</h1>", fs::read(&tile)?.len());
    for content in ["", &page] {
        fs::write(&tile, content)?;
        scene.fails(ANYBODY, &format!("{MONITOR} kept"), (4, "missing or incomplete")).await?;
    }
    fs::remove_dir_all(scene.path("wuhan/tile"))?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (4, "missing or incomplete")).await?;
    publish(&scene, "wuhan").await?;
    scene.ok(ANYBODY, &format!("{MONITOR} kept")).await?;
    earlier[3] = scene.read("wuhan/checkpoint")?;

    // Every site must serve its tiles, whatever the order of the sites.
    fs::create_dir(scene.path("bare"))?;
    put("bare/checkpoint", &earlier[3])?;
    for sites in ["--from bare --from wuhan", "--from wuhan --from bare"] {
        let line = format!("journal monitor --policy policy.txt {sites} --state kept");
        scene.fails(ANYBODY, &line, (4, "missing or incomplete at bare")).await?;
    }

    // A place that shows something else does not keep the others from being looked at.
    put("shanghai/checkpoint", "<h1>Closed for maintenance</h1>")?;
    scene.fails(ANYBODY, &format!("{MONITOR} anew"), (4, "a maintenance page")).await?;
    assert_eq!(scene.read("anew")?, earlier[3]);

    let mut other: SignedCheckpoint = earlier[2].parse()?;
    other.checkpoint.root[0] ^= 1;
    put("shanghai/checkpoint", &other.to_string())?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "do not rely on shanghai")).await?;
    let other = signed_by_all(&scene, other)?;
    put("shanghai/checkpoint", &other)?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "TWO HISTORIES")).await?;
    assert_eq!(scene.read("kept.evidence")?, format!("{other}\n{}", earlier[3]));
    scene.fails(OFFICER, "journal publish --out shanghai", (7, "is not a continuation of")).await?;
    // Taking it back does not undo it.
    put("shanghai/checkpoint", &earlier[2])?;
    scene.fails(ANYBODY, &format!("{MONITOR} kept"), (7, "TWO HISTORIES")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_publisher_that_is_overtaken_at_a_witness_tries_again_and_says_so() -> anyhow::Result<()>
{
    const HAS_SIGNED_MORE: &[u8] = b"HTTP/1.1 409 Conflict\r\ncontent-length: 7\r\n\r\n999999\n";
    let scene = Scene::start_on("proofs-overtaken", Layout::SingleNode).await?;
    scene.set_policy("policy.txt").await?;
    let witness = TcpListener::bind("127.0.0.1:0").await?;
    let key = NamedKey::new("outside", KeyKind::Cosigner, PublicKey([1; 32]))?;
    let line = format!("witness outside {key} http://{}\n", witness.local_addr()?);
    fs::write(scene.path("wider.txt"), line + &scene.read("policy.txt")?)?;
    let mut asked = Vec::new();
    let answer = async {
        while let Ok((mut call, _)) = witness.accept().await {
            call.read_u8().await?;
            call.write_all(HAS_SIGNED_MORE).await?;
            asked.push(call);
        }
        anyhow::Ok(())
    };
    let publish = "journal publish --out public --witnesses wider.txt";
    tokio::select! {
        done = scene.fails(OFFICER, publish, (4, "signed a newer checkpoint")) => done?,
        done = answer => done?,
    }
    assert_eq!(asked.len(), 3);
    Ok(())
}

/// Serves as a witness that cosigns any checkpoint, after refusing `refusals` requests.
async fn serve_witness(
    listener: TcpListener,
    (key, secret): (NamedKey, SecretKey),
    refusals: Arc<AtomicUsize>,
) -> anyhow::Result<()> {
    loop {
        let mut call = BufReader::new(listener.accept().await?.0);
        let mut head = String::new();
        while call.read_line(&mut head).await? > "\r\n".len() {}
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.context("a length")?.parse()?];
        call.read_exact(&mut body).await?;
        let body = String::from_utf8(body)?;
        let signed: SignedCheckpoint =
            body.split_once("\n\n").context("a checkpoint")?.1.parse()?;
        let (status, text) = match refusals.load(Ordering::SeqCst) {
            0 => (200, format!("{}\n", key.sign(&secret, &signed.checkpoint.to_string(), now_s()))),
            left => {
                refusals.store(left - 1, Ordering::SeqCst);
                (if left % 2 == 1 { 429 } else { 503 }, String::new())
            }
        };
        let response =
            format!("HTTP/1.1 {status} -\r\ncontent-length: {}\r\n\r\n{text}", text.len());
        call.write_all(response.as_bytes()).await?;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_busy_witness_is_retried_and_an_absent_witness_is_an_outage() -> anyhow::Result<()> {
    const PUBLISH: &str = "journal publish --out public --witnesses wider.txt";
    const WATCH: &str = "journal monitor --policy wider.txt --from public --state kept";
    let scene = Scene::start_on("proofs-busy-witness", Layout::SingleNode).await?;
    scene.set_policy("policy.txt").await?;
    let created = scene.ok(ANYBODY, "signing new-key --out witness.key").await?;
    let public: PublicKey = created["public_key"].as_str().context("a key")?.parse()?;
    let key = NamedKey::new("outside", KeyKind::Cosigner, public)?;
    let secret = SecretKey::from_pem(&fs::read(scene.path("witness.key"))?)?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let witness = format!("witness outside {key} http://{}", listener.local_addr()?);
    let wider = format!("{witness}\ngroup both all registry outside\nquorum both");
    fs::write(
        scene.path("wider.txt"),
        scene.read("policy.txt")?.replace("quorum registry", &wider),
    )?;
    let refusals = Arc::new(AtomicUsize::new(0));
    tokio::spawn(serve_witness(listener, (key, secret), Arc::clone(&refusals)));
    scene.deposits(300).await?;

    refusals.store(2, Ordering::SeqCst);
    scene.ok(OFFICER, PUBLISH).await?;
    scene.ok(ANYBODY, WATCH).await?;

    // While the log does not grow, the witness's earlier cosignature remains valid.
    refusals.store(usize::MAX, Ordering::SeqCst);
    scene.fails(OFFICER, PUBLISH, (4, "with the earlier cosignature")).await?;
    scene.ok(ANYBODY, WATCH).await?;
    let witnessed = scene.read("kept")?;

    scene.deposits(1).await?;
    scene.fails(OFFICER, PUBLISH, (4, "without the cosignature of the witness outside")).await?;
    scene.fails(ANYBODY, WATCH, (4, "needs the cosignature of an external witness")).await?;
    assert_eq!(scene.read("kept")?, witnessed);

    // Missing signatures of nodes are not excused, and neither is a second history.
    let mut unsigned: SignedCheckpoint = scene.read("public/checkpoint")?.parse()?;
    let policy: Policy = scene.read("policy.txt")?.parse()?;
    unsigned.signatures.retain(|line| policy.log_keys()[0].is_named_by(line));
    fs::write(scene.path("public/checkpoint"), unsigned.to_string())?;
    scene.fails(ANYBODY, WATCH, (7, "too few signatures")).await?;
    let mut forked: SignedCheckpoint = witnessed.parse()?;
    forked.checkpoint.root[0] ^= 1;
    fs::write(scene.path("public/checkpoint"), signed_by_all(&scene, forked)?)?;
    scene.fails(ANYBODY, WATCH, (7, "TWO HISTORIES")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_policy_saved_on_windows_has_the_hash_that_the_ledger_has() -> anyhow::Result<()> {
    let scene = Scene::start_on("proofs-windows-policy", Layout::SingleNode).await?;
    let draft = format!("journal policy draft --origin {ORIGIN} --out policy.txt");
    scene.ok(OFFICER, &draft).await?;
    let crlf = format!("\u{feff}{}", scene.read("policy.txt")?.replace('\n', "\r\n"));
    let utf16: Vec<u8> = crlf.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(scene.path("crlf.txt"), crlf)?;
    fs::write(scene.path("utf16.txt"), utf16)?;
    let proposed = scene.run(OFFICER, "journal policy set utf16.txt").await?;
    assert!(proposed.said.contains("not by the file's own hash"), "{}", proposed.said);
    scene.by_two("journal policy set crlf.txt").await?;
    let in_force = scene.policies().await?[0]["policy_sha256"].take();
    assert!(in_force.is_string());
    assert_eq!(proposed.answer["policy_sha256"], in_force);
    for file in ["policy.txt", "crlf.txt", "utf16.txt"] {
        let hashed = scene.ok(ANYBODY, &format!("journal policy hash {file}")).await?;
        assert_eq!(hashed["policy_sha256"], in_force, "{file}");
    }
    Ok(())
}

/// One who knows an event but for its tonnes tries them all against what is public. That finds
/// them only with the event's salt, which is in no public file.
#[tokio::test(flavor = "multi_thread")]
async fn no_amount_is_read_or_guessed_from_what_is_public() -> anyhow::Result<()> {
    const SALT_BYTES: usize = 16;
    let scene = Scene::start_on("proofs-public", Layout::SingleNode).await?;
    scene.set_policy("policy.txt").await?;
    scene.deposits(300).await?;
    scene.pledge(4_321).await?;
    scene.ok(BANK, "pledge certificate --pledge 2 --out a.txt").await?;
    scene.ok(BANK, "pledge certificate --pledge 1 --out neighbour.txt").await?;
    publish(&scene, "shanghai").await?;
    let event = scene.read("a.txt")?.parse::<Certificate>()?.event;
    let neighbour: Certificate = scene.read("neighbour.txt")?.parse()?;
    let (known, salt) = event.split_at(event.len() - SALT_BYTES);

    let mut hashes = BTreeSet::new();
    for file in files_below(&scene.path("shanghai"))? {
        let (bytes, name) = (fs::read(&file)?, file.strip_prefix(scene.path("shanghai"))?);
        for secret in [salt, credit_code(1).as_bytes(), b"Firm ", b"CEA-", b"bank/"] {
            assert!(!bytes.windows(secret.len()).any(|it| it == secret), "{}", name.display());
        }
        match name.starts_with("tile") {
            true => hashes.extend(bytes.as_chunks::<32>().0.iter().copied()),
            false => assert!(["checkpoint", "policy.txt"].map(Path::new).contains(&name)),
        }
    }
    let tonnes = |of: u16| [(of << 1).to_le_bytes()[0] | 0x80, (of >> 6).to_le_bytes()[0]];
    let at = known.windows(2).rposition(|it| it == tonnes(4_321)).context("the tonnes")?;
    let guessed = |salt: &[u8]| {
        let with = |of| [&known[..at], &tonnes(of), &known[at + 2..], salt].concat();
        (64..8_192).find(|of| hashes.contains(&leaf_hash(&with(*of))))
    };
    assert_eq!(guessed(salt), Some(4_321), "the search itself works");
    let next_salt = &neighbour.event[neighbour.event.len() - SALT_BYTES..];
    assert_eq!([&[], &[0; SALT_BYTES][..], next_salt].map(guessed), [None; 3]);
    Ok(())
}
